# Restores the backup on one server. inspect.yml has verified that no member has data.

- name: Verify the backup on the server
  when: inventory_hostname == restore_server
  vars: &restore_command
    command: >-
      leasehold cluster restore /var/cache/leasehold.backup
      {{ '--password-file /etc/leasehold/backup.password' if leasehold_backup_password is defined else '' }}
  block:
    - name: Copy the backup
      ansible.builtin.copy:
        src: "{{ backup_file.stat.path }}"
        dest: /var/cache/leasehold.backup
        mode: "0600"
        decrypt: false
      diff: false

    - name: Verify the backup
      ansible.builtin.command: "{{ command }} --check"
      register: verified
      changed_when: false

    - name: Stop if an operator had removed this server
      ansible.builtin.fail:
        msg: >-
          Cannot restore on {{ inventory_hostname }}, because it was removed from the cluster before the backup
          was taken. Delete it from the inventory, or name another server in leasehold_restore_on.
      when: "'note: ' ~ inventory_hostname ~ ' was removed from the cluster' in verified.stderr | default('')"

# A removal that neither the backup nor the playbook has seen is known only to the operator.
- name: Confirm the members
  ansible.builtin.pause:
    prompt: |-
      The restored cluster will have these members: {{ groups.leasehold | difference(barred) | sort | join(', ') }}.
      If you removed one of them after the backup was taken, abort with Ctrl-C and A, and delete it from the inventory.
      Press Enter to restore
  vars:
    barred: >-
      {{ hostvars[restore_server].verified.stderr | default('')
         | regex_findall('note: (.+) was removed from the cluster') }}
  when: not ansible_check_mode

- name: Restore the backup
  when: inventory_hostname == restore_server
  vars: *restore_command
  block:
    # A member creates its files even while it waits for a cluster, and the restore needs an empty directory.
    - name: Delete the files of a member that has never joined a cluster
      ansible.builtin.shell: |
        set -e
        leasehold cluster status --output json | grep -q '^  "cluster": null,'
        systemctl stop leasehold
        find /var/lib/leasehold/ -mindepth 1 -maxdepth 1 ! -name lost+found -exec rm -r {} +
      when: leasehold_found.state == 'waiting'

    # The checksum is written first, so that a run that is interrupted after the restore can be repeated.
    - name: Create the server's database from the backup
      ansible.builtin.shell: |
        set -e
        echo {{ backup_file.stat.checksum }} >/etc/leasehold/restored-backup
        sync /etc/leasehold/restored-backup /etc/leasehold
        {{ command }} --config /etc/leasehold/member.toml --yes {{ leasehold_restore_options | default('') }} ||
          { rm /etc/leasehold/restored-backup; exit 1; }

    # Not in an `always` section, which would let the other members continue after a failure.
    - name: Delete the copy of the backup
      ansible.builtin.file:
        path: /var/cache/leasehold.backup
        state: absent
