# shellcheck shell=bash
# shellcheck disable=SC2154 # machines.sh and site.sh set the variables.
# controller.sh: the Ansible controller, which reaches the machines through nsenter in place of ssh.
# Source it after site.sh.

needs ansible-playbook
controller=$work/controller
cp -r "$repository/ops/deploy/ansible" "$controller"
cat >"$work/ssh" <<END
#!/usr/bin/env bash
leader=\$(cat "$work/\${*: -2:1}.leader") || exit 255
exec nsenter --target "\$leader" --all -- env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin sh -c "\${*: -1}"
END
chmod +x "$work/ssh"

# Runs shell commands in the controller's directory. Their output is in ansible.out, and is added to ansible.log.
control() {
  local status=0
  (cd "$controller" && LC_ALL=C.UTF-8 ANSIBLE_HOME=$work/ansible-home ANSIBLE_SSH_EXECUTABLE=$work/ssh \
    ANSIBLE_REMOTE_USER=root ANSIBLE_PIPELINING=true ANSIBLE_SSH_TRANSFER_METHOD=piped \
    ANSIBLE_PYTHON_INTERPRETER=/usr/bin/python3 bash -ec "$1") </dev/null >"$work/ansible.out" 2>&1 || status=$?
  cat "$work/ansible.out" >>"$work/ansible.log"
  return $status
}
# shellcheck disable=SC2120 # The arguments are optional.
play() { control "ansible-playbook --inventory inventory.yml leasehold.yml ${*@Q}"; }
said() { grep -Eq -- "$1" "$work/ansible.out" || { echo "the playbook did not say: $1" >&2; return 1; }; }
changed_nothing() { said "PLAY RECAP" && fails grep -E 'changed=[1-9]' "$work/ansible.out"; }
# refuses PATTERN ARGUMENT...: the playbook fails with this message, and changes nothing.
refuses() { fails play "${@:2}" && said "$1" && changed_nothing; }

# Runs the page's commands for the first deployment.
deploy() {
  local commands package=("$packages"/leasehold_*.deb)
  commands=$(block "Deploy with Ansible" 3)
  control "${commands//\/path\/to\/leasehold_VERSION_amd64.deb/${package[0]}}"
}
# Gives the controller's package a higher version.
publish_upgrade() {
  dpkg-deb --raw-extract "$controller/leasehold.deb" "$work/next"
  sed -i 's/^Version: .*/&+next/' "$work/next/DEBIAN/control"
  dpkg-deb --root-owner-group -Zzstd -z1 --build "$work/next" "$controller/leasehold.deb" >/dev/null
}
is_upgraded() { on "$1" dpkg-query --show leasehold | grep -q next; }
# Starts the scheduled backup's unit on a server, and copies the result to the controller as latest.backup.
fetch_backup() {
  on "$1" systemctl is-active --quiet leasehold-backup.timer
  on "$1" systemctl start leasehold-backup.service
  # shellcheck disable=SC2016 # The machine's shell expands it.
  on "$1" sh -c 'cat "$(ls "$1"/*.backup | tail -n 1)"' - "${2:-/var/lib/leasehold-backups}" >"$controller/latest.backup"
}
