# Records the names in `present` as members, and the other names in `absent` as removed.

- name: Record the members on the controller, so that a restore does not readmit removed ones
  ansible.builtin.copy:
    content: |
      # Written by the playbook. Keep this file with the inventory.
      {{ roster | combine(dict(absent | product(['removed'])), dict(present | product(['member'])))
                | to_nice_yaml | trim }}
    dest: "{{ roster_file }}"
    mode: "0644"
  delegate_to: localhost
  become: false
  run_once: true
