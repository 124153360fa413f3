# Installs a Leasehold cluster on Debian, or upgrades it one member at a time.
# Usage: ansible-playbook --inventory inventory.yml leasehold.yml
# See docs/operate/bootstrap.md.

- name: Write the files, and start the members that are not running
  hosts: leasehold
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    servers: "{{ groups.leasehold | sort | reject('in', witnesses) | list }}"
    witnesses: >-
      {{ groups.leasehold | map('extract', hostvars) | selectattr('leasehold_role', 'defined')
         | selectattr('leasehold_role', 'eq', 'witness') | map(attribute='inventory_hostname') | list }}
    # Only the first run may create a cluster. A later one would assign addresses that are in use.
    may_create: >-
      {{ (inventory_dir ~ '/cluster-created') is not exists
         and ansible_play_hosts | map('extract', hostvars, ['locked', 'rc']) | select('eq', 0) | list | length == 0 }}
  tasks:
    - name: Check whether the member is running
      ansible.builtin.command: systemctl is-active leasehold
      register: active
      changed_when: false
      failed_when: false
      check_mode: false

    - name: Check whether an earlier run has created the cluster
      ansible.builtin.command: grep -qx "create = false" /etc/leasehold/member.toml
      register: locked
      changed_when: false
      failed_when: false
      check_mode: false

    - name: Copy the package
      ansible.builtin.copy:
        src: "{{ leasehold_package }}"
        dest: /var/cache/leasehold.deb
        mode: "0644"

    - name: Install the package where no member is running
      ansible.builtin.apt:
        deb: /var/cache/leasehold.deb
      when: active.rc != 0

    - name: Copy the cluster's secret to the servers
      ansible.builtin.copy:
        src: "{{ leasehold_secret }}"
        dest: /etc/leasehold/tls/cluster.secret
        mode: "0600"
      diff: false
      when: inventory_hostname in servers
      notify: Request a restart

    - name: Derive a secret that admits only the witness
      ansible.builtin.command:
        argv: [leasehold, cluster, witness-secret, "{{ inventory_hostname }}",
               --secret-file, /etc/leasehold/tls/cluster.secret]
      delegate_to: "{{ servers | first }}"
      register: derived
      changed_when: false
      check_mode: false
      no_log: true
      when: inventory_hostname in witnesses

    - name: Copy that secret to the witness
      ansible.builtin.copy:
        content: "{{ derived.stdout }}\n"
        dest: /etc/leasehold/tls/cluster.secret
        mode: "0600"
      diff: false
      when: inventory_hostname in witnesses
      notify: Request a restart

    - name: Copy the initial network configuration
      ansible.builtin.copy:
        src: "{{ leasehold_network }}"
        dest: /etc/leasehold/network.toml
        owner: root
        group: leasehold
        mode: "0640"
        validate: leasehold config check %s
      diff: false
      when: inventory_hostname in servers

    - name: Write member.toml
      ansible.builtin.template:
        src: member.toml.j2
        dest: /etc/leasehold/member.toml
        mode: "0644"
      notify: Request a restart

    - name: Record pending restart requests before anything can fail
      ansible.builtin.meta: flush_handlers

    - name: Start the member
      ansible.builtin.systemd:
        name: leasehold
        state: started
        enabled: true

    # A reinstalled server of a pair stops here. The output names the command that admits it.
    - name: Wait until the member has a quorum
      ansible.builtin.shell: >-
        leasehold status; leasehold cluster status --output json | grep -Eq '^  "mode": "(quorum|sole)"'
      register: formed
      until: formed.rc == 0
      retries: 60
      delay: 2
      changed_when: false

    - name: Forbid the creation of another cluster
      ansible.builtin.template:
        src: member.toml.j2
        dest: /etc/leasehold/member.toml
        mode: "0644"
      vars:
        may_create: false

    - name: Record the cluster's creation on the controller, in case all members are lost
      ansible.builtin.copy:
        content: "The cluster exists. Keep this file with the inventory.\n"
        dest: "{{ inventory_dir }}/cluster-created"
        mode: "0644"
      delegate_to: localhost
      become: false
      run_once: true

  handlers:
    # The file survives a run that fails before the restart.
    - name: Request a restart
      ansible.builtin.file:
        path: /run/leasehold-restart-needed
        state: touch
        mode: "0644"
      when: active.rc == 0

- name: Upgrade or restart one member at a time
  hosts: leasehold
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Check whether the package is new
      ansible.builtin.apt:
        deb: /var/cache/leasehold.deb
      check_mode: true
      register: package

    - name: Check whether a restart was requested
      ansible.builtin.stat:
        path: /run/leasehold-restart-needed
      register: requested

    - name: Restart safely
      when: package is changed or requested.stat.exists
      block:
        - name: Wait until the member can be stopped
          ansible.builtin.command: leasehold cluster can-stop --wait {{ leasehold_wait | default('5m') }}
          changed_when: false

        - name: Upgrade the package, which restarts the member
          ansible.builtin.apt:
            deb: /var/cache/leasehold.deb
          when: package is changed

        - name: Restart the member
          ansible.builtin.systemd:
            name: leasehold
            state: restarted
          when: package is not changed

        - name: Wait until all clients are served
          ansible.builtin.command: leasehold status --check
          register: served
          until: served.rc == 0
          retries: 60
          delay: 2
          changed_when: false

        - name: Clear the restart request
          ansible.builtin.file:
            path: /run/leasehold-restart-needed
            state: absent
