# Installs a Leasehold cluster on Debian, upgrades it one member at a time, or restores it from a backup.
# Usage: ansible-playbook --inventory inventory.yml leasehold.yml
# See docs/operate/bootstrap.md.

- name: Write the files, and start the members that are not running
  hosts: leasehold
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars_files: [vars.yml]
  environment: &local_member
    # Otherwise, a connection profile of root could direct the commands to another member.
    LEASEHOLD_DATA: /var/lib/leasehold
  tasks:
    - ansible.builtin.import_tasks: tasks/inspect.yml

    - ansible.builtin.import_tasks: tasks/install.yml

    - name: Record pending restart requests before anything can fail
      ansible.builtin.meta: flush_handlers

    - ansible.builtin.import_tasks: tasks/restore.yml
      when: leasehold_restore and not leasehold_restored_on

    - ansible.builtin.import_tasks: tasks/start.yml

  handlers:
    # The file survives a run that fails before the restart.
    - name: Request a restart
      listen: Settings changed
      ansible.builtin.file:
        path: /run/leasehold-restart-needed
        state: touch
        mode: "0644"
      when: in_service

    - name: Restart a member that is still waiting for a cluster
      listen: Settings changed
      ansible.builtin.systemd:
        name: leasehold
        state: restarted
      when: leasehold_found.state == 'waiting'

- name: Upgrade or restart one member at a time
  hosts: leasehold:&leasehold_joined
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars_files: [vars.yml]
  environment: *local_member
  tasks:
    - ansible.builtin.import_tasks: tasks/restart.yml

- name: Set up tokens, backups and lease scripts
  hosts: leasehold:&leasehold_joined
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars_files: [vars.yml]
  environment: *local_member
  tasks:
    - ansible.builtin.import_tasks: tasks/access.yml

    - ansible.builtin.import_tasks: tasks/backups.yml
      vars:
        folder: "{{ leasehold_backup_folder | default('/var/lib/leasehold-backups') }}"
      when: leasehold_backup_password is defined and inventory_hostname in servers

    - ansible.builtin.import_tasks: tasks/scripts.yml
      when: inventory_hostname in servers

- name: Report what is left to do
  hosts: leasehold
  gather_facts: false
  vars_files: [vars.yml]
  tasks:
    - name: Report the restore
      ansible.builtin.debug:
        msg: >-
          {{ 'An earlier run has restored this backup on ' ~ leasehold_restored_on ~ ', so it was not restored again.'
             if leasehold_restored_on else 'The backup was restored on ' ~ restore_server ~ '.' }}
          The members are {{ groups.leasehold_joined | default([]) | sort | join(', ') }}.
          {{ 'Service has resumed. Check `leasehold lease conflicts`.' if leasehold_resume | bool else
             'Clients are not served until you resume service, or the longest lease time has passed.
             To resume, run the playbook with --extra-vars leasehold_resume=true.' }}
      run_once: true
      when: leasehold_restore | length > 0 and not ansible_check_mode

    - name: Fail for a member that was removed
      ansible.builtin.fail:
        msg: >-
          {{ inventory_hostname }} was removed from the cluster, and the playbook does not readmit it.
          Delete it from the inventory, or follow the advice of `leasehold status` on that machine.
      when: "'leasehold_removed' in group_names"
