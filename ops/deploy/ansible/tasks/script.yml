# Runs one lease script as a service. `script.key` is its name, and `script.value` has its settings.

- name: Stop if the script cannot verify the admin port
  ansible.builtin.fail:
    msg: The lease script {{ script.key }} needs leasehold_admin_ca, because the admin port has a custom certificate.
  when: leasehold_admin_certificate is defined and leasehold_admin_ca is not defined

- name: Copy the lease script
  ansible.builtin.copy:
    src: "{{ script.value.program }}"
    dest: /usr/local/bin/leasehold-script-{{ script.key }}
    mode: "0755"
  # It may contain credentials.
  diff: false

- name: Write the CA certificate for the script
  ansible.builtin.copy:
    content: "{{ leasehold_authority }}\n"
    dest: /etc/leasehold/exec/{{ script.key }}.pem
    mode: "0644"
  register: script_authority
  when: admin_uses_tls and leasehold_authority | length > 0

- name: Write the script's settings
  ansible.builtin.template:
    src: script.conf.j2
    dest: /etc/leasehold/exec/{{ script.key }}.conf
    mode: "0644"
  register: script_settings

# After a reinstallation or a restore, the cluster has a token of this name whose secret is lost.
- name: Create the script's token
  ansible.builtin.shell: |
    umask 077
    name={{ ('script-' ~ script.key) | quote }} file=/etc/leasehold/exec/{{ script.key | quote }}.token
    create() { leasehold token new "$name" --role read --secret-file "$file" --exit-code; }
    [ -s "$file" ] || head -c 30 /dev/urandom | base64 >"$file"
    create
    status=$?
    [ $status = 1 ] || exit $status
    leasehold token remove "$name" && create
  register: script_token
  changed_when: script_token.rc == 3
  failed_when: script_token.rc not in [0, 3]

- name: Run the lease script
  ansible.builtin.systemd:
    name: leasehold-exec@{{ script.key }}
    state: "{{ 'restarted' if [script_authority, script_settings, script_token] | select('changed') | list else 'started' }}"
    enabled: true
