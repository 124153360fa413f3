#!/usr/bin/env bash
# examples.sh: runs the Compose file and the Ansible playbook of ops/deploy.
#
# Usage: examples.sh FOLDER      (FOLDER has the packages, as `make package` writes them)
# The services of the Compose file run from our image under systemd-nspawn, without a Docker engine.
# ansible-core reaches its machines through nsenter in place of ssh.
# Environment: see machines.sh. LEASEHOLD_LONG=1 also tests a repeated run, a reinstallation and upgrades.
# Exit status: 0 all checks passed, or nothing could be checked here (it says so); 1 a check failed.
set -Eeuo pipefail

[ $# = 1 ] || { sed -n '2,/^set -eu/p' "$0" | sed '$d; s/^# \{0,1\}//' >&2; exit 2; }
packages=$(realpath "$1") suite=examples
here=$(dirname "$(realpath "$0")")
# shellcheck source=machines.sh
. "$here/machines.sh"
command -v ansible-playbook >/dev/null || skip "needs ansible-core"
cp -r "$here"/../../ops/deploy/{ansible,compose} "$work"
connect client ""

check "Compose: three empty members serve a client"
unpack_image "$work/image"
members=(dhcp-a dhcp-b witness)
(umask 077 && openssl rand -hex 32 >"$work/compose/cluster.secret")
"$work/image/usr/bin/leasehold" cluster witness-secret witness --secret-file "$work/compose/cluster.secret" \
  >"$work/compose/witness.secret"
for index in 0 1 2; do
  name=${members[index]}
  connect "$name-c" "192.0.2.$((index + 1))/24"
  ip -n "$lab-$name-c" link set eth1 down
  ip -n "$lab-$name-c" link set eth1 name eth0 up
  echo "192.0.2.$((index + 1)) $name" >>"$work/image/etc/hosts"
done
up() {
  local name arguments
  for name in "${members[@]}"; do
    mapfile -d '' arguments < <(/usr/bin/python3 "$here/compose_service.py" "$work/compose/compose.yaml" "$name")
    systemd-nspawn --quiet --register=no --keep-unit --directory="$work/image" --volatile=overlay \
      --network-namespace-path="/run/netns/$lab-$name-c" "${arguments[@]}" </dev/null >"$work/$name-c.out" 2>&1 &
    until_true pgrep -P $! -x leasehold
    pgrep -P $! -x leasehold >"$work/$name-c.leader"
  done
}
down() {
  local name
  for name in "${members[@]}"; do
    kill "$(cat "$work/$name-c.leader")"
    rm "$work/$name-c.leader"
  done
  wait
}
inside() { nsenter --target "$(cat "$work/$1-c.leader")" --all -- /usr/bin/leasehold "${@:2}"; }
CREATE=true up
until_true inside dhcp-a cluster can-stop
address=$(lease client)
[[ $address == 192.0.2.1?? ]]

check "Compose: the cluster survives new containers and a lost volume"
down
rm -r "$work/compose/dhcp-a"
up
until_true inside dhcp-a cluster can-stop
inside dhcp-a lease list | grep -q "$address"
down
for name in "${members[@]}"; do ip -n "$lab-$name-c" address flush dev eth0; done

check "Ansible: the first run installs a cluster"
for index in 0 1 2; do
  connect "${members[index]}" "192.0.2.$((index + 1))/24"
  boot "${members[index]}"
done
cat >"$work/ssh" <<END
#!/usr/bin/env bash
exec nsenter --target "\$(cat "$work/\${*: -2:1}.leader")" --all -- env -i HOME=/root \\
  PATH=/usr/sbin:/usr/bin:/sbin:/bin sh -c "\${*: -1}"
END
chmod +x "$work/ssh"
cp "$packages"/leasehold_*.deb "$work/ansible/leasehold.deb"
openssl rand -hex 32 >"$work/ansible/cluster.secret"
play() {
  LC_ALL=C.UTF-8 ANSIBLE_HOME=$work/ansible-home ANSIBLE_SSH_EXECUTABLE=$work/ssh ANSIBLE_PIPELINING=true \
    ANSIBLE_SSH_TRANSFER_METHOD=piped ANSIBLE_PYTHON_INTERPRETER=/usr/bin/python3 \
    ansible-playbook --user root --inventory "$work/ansible/inventory.yml" "$work/ansible/leasehold.yml" "$@" \
    </dev/null >"$work/ansible.out" 2>&1
}
play
until_true on dhcp-a leasehold cluster can-stop
address=$(lease client)
[[ $address == 192.0.2.1?? ]]
on dhcp-a grep -qx "create = false" /etc/leasehold/member.toml

[ -n "${LEASEHOLD_LONG:-}" ] || exit 0

check "Ansible: a second run changes nothing"
play
[ "$(grep -c "changed=0 " "$work/ansible.out")" = 3 ]

check "Ansible: a reinstalled first server joins the old cluster"
on dhcp-a systemctl stop leasehold
on dhcp-a sh -c 'rm -r /var/lib/leasehold/* /etc/leasehold/member.toml'
play
until_true on dhcp-a leasehold cluster can-stop
on dhcp-a leasehold lease list | grep -q "$address"

check "Ansible: an upgrade stops if it is not safe"
dpkg-deb --raw-extract "$work/ansible/leasehold.deb" "$work/next"
sed -i 's/^Version: .*/&+next/' "$work/next/DEBIAN/control"
dpkg-deb --root-owner-group -Zzstd -z1 --build "$work/next" "$work/ansible/leasehold.deb" >/dev/null
is_upgraded() { on "$1" dpkg-query --show leasehold | grep -q next; }
on dhcp-a leasehold cluster drain dhcp-b
if play --extra-vars leasehold_wait=1s; then false; fi
grep -q "it is not safe to stop dhcp-a" "$work/ansible.out"
if is_upgraded dhcp-a; then false; fi
on dhcp-a leasehold cluster undrain dhcp-b

check "Ansible: clients are served throughout a rolling upgrade"
play &
playing=$!
while kill -0 $playing 2>/dev/null; do
  [ "$(lease client)" = "$address" ]
  sleep 1
done
wait $playing
for name in "${members[@]}"; do is_upgraded "$name"; done

echo "examples: all checks passed"
