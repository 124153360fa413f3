# Schedules the nightly backup on a server.

- name: Create the directories for backups and their settings
  ansible.builtin.file:
    path: "{{ item.path }}"
    state: directory
    mode: "{{ item.mode }}"
  loop:
    - {path: "{{ folder }}", mode: "0700"}
    - {path: /etc/systemd/system/leasehold-backup.service.d, mode: "0755"}

- name: Set the backup directory and retention
  ansible.builtin.copy:
    content: |
      # Written by Ansible.
      [Service]
      Environment="BACKUP_FOLDER={{ folder }}" BACKUP_KEEP={{ leasehold_backup_keep | default(14) }}
      ReadWritePaths="{{ folder }}"
    dest: /etc/systemd/system/leasehold-backup.service.d/ansible.conf
    mode: "0644"

- name: Enable the backup timer
  ansible.builtin.systemd:
    name: leasehold-backup.timer
    state: started
    enabled: true
    daemon_reload: true

- name: Take the first backup
  ansible.builtin.command:
    cmd: systemctl start leasehold-backup.service
    creates: /var/lib/leasehold/last-scheduled-backup
