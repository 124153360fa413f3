# Starts the members, and adds those that belong to the cluster to the group leasehold_joined.

- name: Start the member
  ansible.builtin.systemd:
    name: leasehold
    state: started
    enabled: true

# Clients should not have to wait until the other members have joined.
- name: Resume service
  ansible.builtin.shell: >-
    leasehold cluster status --output json | grep -Eq '^  "mode": "(quorum|sole)"' && leasehold cluster resume --yes
  register: resumed
  until: resumed.rc == 0
  retries: 60
  delay: 2
  changed_when: "'nothing to do' not in resumed.stdout"
  vars:
    with_quorum: "{{ members | selectattr('state', 'eq', 'quorum') | map(attribute='name') | select('in', servers) }}"
    fallback: "{{ leasehold_restored_on | default('') or (restore_server if leasehold_restore else coordinator) }}"
  when: leasehold_resume | bool and inventory_hostname == with_quorum | first | default(fallback)

# A reinstalled server of a pair stops here. The output names the command that admits it.
- name: Wait until the member has a quorum
  ansible.builtin.shell: |
    cluster=$(leasehold cluster status --output json)
    echo "$cluster" | grep -Eq '^  "mode": "(quorum|sole)"' && echo "$cluster" && exit 0
    echo "$cluster" | grep -q '^  "reason": "replaced"' && exit 3
    leasehold status | tee /dev/stderr | grep -q '{{ inventory_hostname }} was removed from the cluster' && exit 3
    exit 1
  register: formed
  until: formed.rc in [0, 3]
  retries: 60
  delay: 2
  failed_when: formed.rc not in [0, 3]
  changed_when: false

- name: Leave removed members out of the remaining steps
  ansible.builtin.group_by:
    key: "{{ 'leasehold_removed' if formed.rc | default(0) == 3 else 'leasehold_joined' }}"
  changed_when: false

- ansible.builtin.import_tasks: roster.yml
  vars:
    present: >-
      {{ groups.leasehold_joined | default([]) | map('extract', hostvars, ['formed', 'stdout']) | map('from_json')
         | map(attribute='members') | flatten | map(attribute='name') | list }}
    # Members that are no longer in the inventory count too, in case an older inventory is used for a restore.
    absent: "{{ groups.leasehold_removed | default([]) + (roster | list if present else []) }}"
  when: not ansible_check_mode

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
