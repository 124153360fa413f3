#!/usr/bin/env bash
# pair6.sh: a pair without IPv4. It leases no address of a member, and a server that was declared
# down learns that from the DHCPv6 port of the survivor.
#
# Environment: LEASEHOLD_BIN, default: debug/ in the target folder; KEEP=1 keeps the work folder.
# Exit status: 0 all checks passed, or nothing could be checked here; 1 a check failed.
set -euo pipefail
cd "$(dirname "$0")"
export LAB=lhp6$$
SUITE="a pair without IPv4"
# shellcheck source=clients.sh
. ./clients.sh
take_down() { ./lab.sh down; }
story() { tail -n 20 "$WORK"/*.out "$WORK/errors"; }
prepare_lab pair6
./lab.sh up
./lab.sh ipv6

at() { LEASEHOLD_DATA=$STATE/$1 inside "server$1" "$LEASEHOLD_BIN" "${@:2}"; } # NUMBER COMMAND...
says() { at "$1" "${@:3}" 2>&1 | grep -- "$2"; }                               # NUMBER PATTERN COMMAND...
start() {
  cat >"$STATE/$1.toml" <<TOML
member = { id = $1, name = "server$1", data_dir = "$STATE/$1" }
peer.listen = "[2001:db8:ff::$1]:6747"
dhcp6 = { listen = ["[::]:547"], interfaces = ["eth0"] }
TOML
  at "$1" serve --config "$STATE/$1.toml" >"$WORK/server$1.out" 2>&1 &
  disown
  within 30 at "$1" console &>>"$WORK/errors"
}
is_off() { [ -z "$(./lab.sh pids "server$1")" ]; }
stop() { ./lab.sh pids "server$1" | xargs kill && within 30 is_off "$1"; }

start 1
start 2
at 1 cluster init
at 1 cluster token | at 2 cluster join --peer '[2001:db8:ff::1]:6747'
check "a pool over both servers gets a warning" within 10 says 1 'ff::2, the address of a member' \
  subnet add 2001:db8:ff::/64 --pool 2001:db8:ff::1-2001:db8:ff::2
# The servers read the list of members once a second.
sleep 2
inside load dhclient -6 -nw -sf /bin/true -lf "$WORK/leases" -pf "$WORK/pid" eth0
mac=$(inside load cat /sys/class/net/eth0/address)
check "and has nothing for a client" within 30 says 1 no_address why --family ipv6 --mac "$mac"

# proves [AV-I7]
stop 2
inside server2 nft 'add table ip6 cut; add chain ip6 cut in { type filter hook input priority 0; }
  add rule ip6 cut in tcp dport 6747 drop; add rule ip6 cut in tcp sport 6747 drop'
check "the survivor goes on alone" within 30 at 1 cluster partner-down --yes
start 2
check "the other one learns it without the peer port" within 30 grep -q dhcp_address "$WORK/server2.out"
