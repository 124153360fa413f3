# Runs the lease scripts of this server. Every instance receives all events, so each script runs on one server only.

- name: Stop the lease scripts that were deleted or moved to another server
  ansible.builtin.shell: |
    set -e
    cd /etc/leasehold/exec || exit 0
    for file in $(grep -lsx "# Written by Ansible." -- *.conf); do
      name=${file%.conf}
      case {{ (' ' ~ local_scripts | map(attribute='key') | join(' ') ~ ' ') | quote }} in *" $name "*) continue ;; esac
      systemctl disable --now "leasehold-exec@$name"
      rm -f "$name.token" "$name.pem" "/usr/local/bin/leasehold-script-$name" "$file"
      echo "$name"
    done
  register: stopped
  changed_when: stopped.stdout | length > 0

- name: Set up each lease script
  ansible.builtin.include_tasks: script.yml
  loop: "{{ local_scripts }}"
  loop_control:
    loop_var: script
    label: "{{ script.key }}"
