#!/usr/bin/env bash
# point_to_point.sh: DHCPv6 on TUN interfaces that come and go, on one server of a pair.
#
# Environment: LEASEHOLD_BIN, default: debug/ in the target folder; KEEP=1 keeps the work folder.
# Exit status: 0 all checks passed, or nothing could be checked here; 1 a check failed.
set -euo pipefail
cd "$(dirname "$0")"
export LAB=lhppp$$
SUITE="point-to-point links"
# shellcheck source=clients.sh
. ./clients.sh
take_down() { ./lab.sh down; }
story() { tail -n 20 "$WORK"/*.out "$WORK/errors"; }
[ -c /dev/net/tun ] || skip "this machine has no TUN device"
prepare_lab point-to-point
./lab.sh up

at() { LEASEHOLD_DATA=$STATE/$1 inside "server$1" "$LEASEHOLD_BIN" "${@:2}"; } # NUMBER COMMAND...
status_says() { { at 1 status || true; } | tr -s ' \n' ' ' | grep -- "$1"; }
start() { # NUMBER INTERFACES
  cat >"$STATE/$1.toml" <<TOML
member = { id = $1, name = "server$1", data_dir = "$STATE/$1" }
peer.listen = "192.0.2.$1:6747"
dhcp = { server_id = "192.0.2.$1", listen = ["192.0.2.$1:67"], interfaces = ["eth0", $2] }
dhcp6.interfaces = ["ppp*", $2]
TOML
  at "$1" serve --config "$STATE/$1.toml" >"$WORK/server$1.out" 2>&1 &
  disown
  within 30 at "$1" console &>>"$WORK/errors"
}
number() { inside server1 ip address add "2001:db8:$2::1/128" dev "$1"; } # INTERFACE SUBNET
connect() {                                                               # INTERFACE [SUBNET]
  inside server1 ip tuntap add "$1" mode tun
  inside server1 ip link set "$1" up
  inside server1 ip address add fe80::1/64 dev "$1"
  [ $# = 1 ] || number "$@"
}
request() { inside server1 python3 -B tunnel_client.py "$@"; }
is_served() { request "$1" | grep "2001:db8:${2}00:"; } # INTERFACE SUBNET
is_ignored() { ! request "$1"; }

{
  # The partner's clients must be answered without this delay.
  echo 'cluster.takeover = "10m"'
  for subnet in 1 2; do
    cat <<TOML
[[prefix_pool]]
name = "homes$subnet"
prefix = "2001:db8:${subnet}00::/48"
length = 60
[[subnet6]]
prefix = "2001:db8:$subnet::/64"
prefix_pools = ["homes$subnet"]
TOML
  done
} >"$WORK/network.toml"
connect tun0 1
start 1 '"tun0"'
start 2 ''
at 1 cluster init
at 1 cluster token | at 2 cluster join --peer 192.0.2.1:6747
within 30 at 1 config apply --yes "$WORK/network.toml"

# proves [V-34] [AV-Q7]
check "a named interface is served" within 10 is_served tun0 1
check "status explains why DHCPv4 is not" within 10 status_says 'DHCPv4 requires an Ethernet interface'
for session in ppp{0..7}; do connect "$session" 1; done
check "new sessions are served, whichever server has their bucket" within 10 request ppp{0..7}
inside server1 ip link delete ppp0
connect ppp0
check "status reports a session without an address" within 10 status_says 'Assign a global IPv6 .* to ppp0'
check "the other sessions are still served" within 10 is_served ppp1 1
number ppp0 2
check "the address of a session selects its subnet" within 10 is_served ppp0 2
connect other0 1
check "an interface that is not listed is ignored" is_ignored other0
