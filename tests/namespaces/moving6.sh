#!/usr/bin/env bash
# moving6.sh: the clients of a real kea-dhcp6 and of a real dhcpd -6 renew at Leasehold.
#
# Usage: moving6.sh [isc|kea]...     (default: both, one after the other)
# The old server runs with its sample of ops/import/samples. Two dhclients get an address and a prefix:
# one of the pools, and one as a host. After the import, their Renew with the old server's DUID is
# answered with the same leases and options.
# Environment: LEASEHOLD_BIN, default: debug/ in the target folder; KEEP=1 keeps the work folder.
# Exit status: 0 all checks passed, or nothing could be checked here (it says so); 1 a check failed.
set -euo pipefail
cd "$(dirname "$0")"
[ $# -gt 0 ] || set -- isc kea
HERE=$PWD SUITE="moving in with DHCPv6"
export LAB=lhmoving6$$ DIRECT="home printer"
# shellcheck source=checks.sh
. ./checks.sh
unshare -n true 2>/dev/null || skip "no network namespaces"
for program in kea-dhcp6 dhcpd dhclient; do
  command -v $program >/dev/null || skip "$program is not installed (tests/install-packages.sh)"
done
inside() { "$HERE/lab.sh" run "$@"; }
take_down() { "$HERE/lab.sh" down; }
story() { tail -n 15 "$WORK"/*/*.log "$WORK/checks.out" "$WORK/errors"; }
work_folder moving6
leasehold() { LEASEHOLD_DATA=$PWD/data inside server2 "$LEASEHOLD_BIN" "$@"; }
# start PLACE COMMAND...: it runs until the lab is taken down
start() { ("$HERE/lab.sh" run "$@" >"$1.log" 2>&1 &); }
signal() { "$HERE/lab.sh" pids "$2" | xargs kill "-$1"; }
has_ended() { [ -z "$("$HERE/lab.sh" pids "$1")" ]; }
has_link_local() { [ -n "$(inside "$1" ip -6 address show dev "$2" scope link -tentative)" ]; }
# told CLIENT REASON: the leases that dhclient has given its script, with the server and the options
told() { sed -n "s/^$2 //p" "$1.events" | sort -u; }
has_both() { [ "$(told "$1" "$2" | wc -l)" = 2 ]; }

start_old() {
  if [ "$1" = isc ]; then
    cp "$HERE/../../ops/import/samples/dhcpd6/dhcpd6.conf" .
    touch dhcpd6.leases
    start server1 dhcpd -6 -d -cf dhcpd6.conf -lf dhcpd6.leases --no-pid eth1
    files=(isc-dhcpd -6 dhcpd6.conf --leases dhcpd6.leases)
  else
    sed s/eth0/eth1/ "$HERE/../../ops/import/samples/kea6/kea-dhcp6.conf" >kea-dhcp6.conf
    KEA_PIDFILE_DIR=$PWD KEA_LOCKFILE_DIR=$PWD start server1 kea-dhcp6 -c kea-dhcp6.conf
    files=(kea kea-dhcp6.conf --leases kea-leases6.csv)
  fi
}

start_client() {
  cat >"$1.sh" <<SCRIPT
#!/bin/sh
echo "\$reason \$new_ip6_address\$new_ip6_prefix \$new_dhcp6_server_id \$new_dhcp6_name_servers" \
  "\$new_dhcp6_domain_search \$new_preferred_life \$new_max_life" >>$PWD/$1.events
SCRIPT
  chmod +x "$1.sh"
  touch "$1.leases" "$1.events"
  within 20 has_link_local "$1" eth0
  start "$1" dhclient -6 -N -P -d -cf /dev/null -sf "$PWD/$1.sh" -lf "$1.leases" --no-pid eth0
}

take_over() {
  cat >member.toml <<CONF
member = { data_dir = "$PWD/data" }
peer = { listen = "[::1]:6747" }
admin = { listen = "[::1]:6780" }
dhcp6 = { interfaces = ["eth1"] }
CONF
  start server2 "$LEASEHOLD_BIN" serve --config member.toml
  leasehold import "${files[@]}" --into site &&
    within 30 leasehold cluster init &&
    within 30 leasehold config apply --yes site/network.toml &&
    leasehold host import --strict site/hosts.jsonl &&
    leasehold lease import --strict site/leases6.jsonl
}

is_listed() {
  local lease listed
  listed=$(leasehold lease list --family ipv6 --state active)
  for lease in $(told "$1" BOUND6 | cut -d' ' -f1); do [[ $listed == *"$lease"* ]] || return 1; done
}

for old in "$@"; do
  mkdir "$WORK/$old"
  cd "$WORK/$old"
  "$HERE/lab.sh" up
  inside printer ip link set eth0 address 02:00:00:00:00:02
  for number in 1 2; do
    inside server$number ip address add 2001:db8:1:0:ff::$number/64 dev eth1 nodad
    within 20 has_link_local server$number eth1
  done
  start_old "$old"
  for client in $DIRECT; do start_client "$client"; done
  for client in $DIRECT; do
    check "$old: $client gets an address and a prefix" within 60 has_both "$client" BOUND6
  done
  check "$old: printer has its reserved prefix" grep -q 2001:db8:300::/48 printer.events
  # The clients pause, so that none renews between `config apply` and the import of its leases.
  for client in $DIRECT; do signal STOP "$client"; done
  signal TERM server1
  within 20 has_ended server1
  check "$old: Leasehold imports the files" take_over
  check "$old: it has the leases before any renewal" is_listed home
  sed -i /^RENEW6/d ./*.events
  for client in $DIRECT; do signal CONT "$client"; done
  for client in $DIRECT; do
    check "$old: $client renews" within 60 has_both "$client" RENEW6
    check "$old: $client notices no change" diff <(told "$client" BOUND6) <(told "$client" RENEW6)
  done
done
