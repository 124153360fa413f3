#!/usr/bin/env bash
# units.sh: runs the shipped units under systemd with each kind of admin port: on loopback or open to other
# machines, and with the cluster's certificate or a custom one.
#
# Usage: units.sh FOLDER      (FOLDER has the packages, as `make package` writes them)
# Environment: see machines.sh.
# Exit status: 0 all checks passed, or nothing could be checked here (it says so); 1 a check failed.
set -Eeuo pipefail

packages=$(realpath "${1:?name the folder with the packages}") suite=units
# shellcheck source=tests/packages/machines.sh
. "$(dirname "$0")/machines.sh"
connect a 192.168.5.1/24
# The relay agent, and a subscriber behind it.
connect router 192.168.5.20/24
ip netns add "$lab-subscriber"
ip link add sub0 netns "$lab-router" type veth peer name eth1 netns "$lab-subscriber"
ip -n "$lab-router" address add 10.16.0.1/16 dev sub0
ip -n "$lab-router" link set sub0 up
ip -n "$lab-subscriber" link set eth1 up

url=http://127.0.0.1:6780
# metric_is NAME CONDITION: the condition is in jq's syntax.
metric_is() {
  on a curl --silent --fail --insecure --header @/var/lib/leasehold/authorization "$url/metrics" |
    awk -v name="$1" '$1 == name { print $2 }' | jq --exit-status --slurp "length == 1 and (.[0] $2)"
}
timer_enabled=leasehold_backup_timer_enabled_timestamp_seconds
last_success='leasehold_backup_last_success_timestamp_seconds{kind="scheduled"}'

start_unit() {
  on a systemctl reset-failed
  on a systemctl restart "$1" || { on a journalctl --no-pager --lines 5 --unit "$1" >&2; return 1; }
}

clients=0
# check_units LISTEN CERTIFICATE URL CA: restarts the member with this admin port, and uses every unit.
# CERTIFICATE is `cluster` or `custom`. URL and CA are the settings of the lease script.
check_units() {
  local mac address
  check "all units with admin.listen = $1 and the $2 certificate"
  url=$3
  on a sed "s/^listen = \"127.0.0.1:6780\"/listen = \"$1\"/" /root/member.toml >"$work/a/member.toml"
  grep -q "^listen = \"$1\"" "$work/a/member.toml"
  [ "$2" = cluster ] ||
    printf '[admin.tls]\ncertificate = "tls/admin.pem"\nkey = "tls/admin.key"\n' >>"$work/a/member.toml"
  on a cp /exchange/member.toml /etc/leasehold
  start_unit leasehold
  on a systemctl reload leasehold
  until_true on a leasehold status --check

  on a sh -c 'rm -f /var/lib/leasehold-backups/* /var/lib/leasehold/last-scheduled-backup'
  until_true metric_is "$last_success" "== 0"
  start_unit leasehold-backup
  on a sh -c 'leasehold cluster restore --check --password-file /etc/leasehold/backup.password \
    /var/lib/leasehold-backups/*'
  until_true metric_is "$last_success" "> 0"

  [ "$4" != cluster.pem ] ||
    on a sh -c 'umask 022; leasehold cluster certificates --authority >/etc/leasehold/exec/cluster.pem'
  printf '%s\n' PROGRAM=/usr/local/bin/on-lease STYLE=dnsmasq "OPTIONS=--after 0-0-0" "LEASEHOLD_ADMIN=$url" \
    ${4:+"LEASEHOLD_CA=/etc/leasehold/exec/$4"} >"$work/a/test.conf"
  on a cp /exchange/test.conf /etc/leasehold/exec
  start_unit leasehold-exec@test
  on router systemctl restart leasehold-relay
  mac=02:00:00:00:00:0$((++clients))
  ip -n "$lab-subscriber" link set eth1 address "$mac"
  address=$(lease subscriber)
  [[ $address == 10.16.* ]]
  until_true on a grep -qx "add $mac $address" /var/lib/leasehold-exec/test/calls
}

check "install a server and a relay agent"
boot a
boot router
on a sh -c 'apt-get install --yes /packages/leasehold_*.deb' >"$work/install.out" 2>&1
on router sh -c 'apt-get install --yes /packages/leasehold-relay_*.deb' >>"$work/install.out" 2>&1
on a leasehold setup eth1 --yes >"$work/setup.out" 2>&1
on a leasehold subnet add 10.16.0.0/16 --pool 10.16.1.0-10.16.1.250 --yes >>"$work/setup.out"
ip -n "$lab-a" route add 10.16.0.0/16 via 192.168.5.20
printf '[relay]\nservers = ["192.168.5.1"]\n[[interface]]\nname = "sub0"\nguard = "learn"\n' >"$work/router/relay.toml"
on router cp /exchange/relay.toml /etc/leasehold
cat >"$work/a/on-lease" <<'SCRIPT'
#!/bin/sh
echo "$1 $2 $3" >>calls
SCRIPT
on a install /exchange/on-lease /usr/local/bin
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj /CN=dhcp-a \
  -addext subjectAltName=IP:127.0.0.1,IP:192.168.5.1 -addext basicConstraints=critical,CA:FALSE \
  -keyout "$work/a/admin.key" -out "$work/a/admin.pem" 2>/dev/null
on a sh -ec 'cd /etc/leasehold
  cp member.toml /root
  install -m 600 /exchange/admin.pem /exchange/admin.key tls
  install -m 644 /exchange/admin.pem exec/custom.pem
  umask 077
  leasehold token new test --role read >exec/test.token'

check "the member reports an enabled timer whose backups fail"
until_true metric_is "$timer_enabled" "== 0"
on a systemctl enable --now leasehold-backup.timer
# The password file is missing.
if on a systemctl start leasehold-backup 2>/dev/null; then false; fi
until_true metric_is "$timer_enabled" "| now - . | fabs < 600"
until_true metric_is "$last_success" "== 0"
on a systemctl disable --now leasehold-backup.timer
until_true metric_is "$timer_enabled" "== 0"
on a sh -c 'umask 077; echo secret >/etc/leasehold/backup.password'

check_units 127.0.0.1:6780 cluster http://127.0.0.1:6780 ""
check_units 0.0.0.0:6780 cluster https://192.168.5.1:6780 cluster.pem
check_units 127.0.0.1:6780 custom https://127.0.0.1:6780 custom.pem
check_units 192.168.5.1:6780 custom https://192.168.5.1:6780 custom.pem

check "a drop-in selects another backup directory"
printf '[Service]\nEnvironment=BACKUP_FOLDER=/srv/backups\nReadWritePaths=/srv/backups\n' >"$work/a/folder.conf"
on a install -D -m 644 /exchange/folder.conf /etc/systemd/system/leasehold-backup.service.d/folder.conf
on a install -d -m 700 /srv/backups
on a systemctl daemon-reload
start_unit leasehold-backup
on a sh -c 'test -s /srv/backups/*.backup'

echo "units: all checks passed"
