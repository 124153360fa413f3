#!/usr/bin/env bash
# prefixes.sh: the access concentrator with DHCPv6, real clients and the real kernel.
#
# Usage: prefixes.sh [kea] [leasehold]      (none: both)
#   kea        with a server that answers no leasequery: routes, the source guard, a crash, a reboot,
#              a lost carrier, an interface that is set down, a release, the commands, and a client behind
#              ISC dhcrelay
#   leasehold  a replaced device gets its routes back by bulk and by single leasequery, and loses a
#              route that the server ends
# Environment: LEASEHOLD_BIN, RELAY_BIN (leasehold-relay), default: debug/ in the target folder;
# KEEP=1 keeps the work folder. Exit status: 0 all checks passed, or nothing could be checked here
# (not root, no namespaces: it says so); 1 a check failed.
set -euo pipefail
cd "$(dirname "$0")"
[ $# -gt 0 ] || set -- kea leasehold
export LAB=lhpd$$ MODE=single LEASE=3600 IPV6=1
SUITE="prefixes" SERVER=2001:db8:ff::1 kind=$1
# shellcheck source=clients.sh
. ./clients.sh
server() { "servers/$kind.sh" "$@"; }
relay() { ./relay.sh "$@"; }
story() { tail -n 20 "$STATE"/*.out "$STATE/relay.log" "$WORK/errors"; }
prepare_lab prefixes
../install-packages.sh monitoring
chmod 711 "$WORK" # The concentrator is not root.
export NETWORK_MORE=$WORK/network_more.toml
printf '\n[leasequery.active]\nenabled = true\ninsecure = true\n' >"$NETWORK_MORE"
./lab.sh up
inside relay sysctl -qw net.ipv6.conf.eth1.{keep_addr_on_down=1,accept_dad=0}

not() { ! "$@"; }
says() { relay ask "${@:2}" | grep -E "$1"; } # PATTERN COMMAND...
# start_device [MORE OF THE INTERFACE AND THE FILE]
start_device() {
  cat >"$STATE/relay.toml" <<TOML
relay = { servers = [$servers], state_dir = "$STATE/relay" }
metrics = { listen = "127.0.0.1:9467" }
guard = { when_no_server = "closed" }
[[interface]]
name = "eth1"
${1-guard6 = \"filter\"}
TOML
  relay start
  within 10 relay ask status &>>"$WORK/errors"
}

dhclient6() { # PLACE OPTION
  inside "$1" timeout 30 dhclient -6 -N -P "$2" -sf /bin/true -lf "$WORK/$1.$kind" -pf "$WORK/$1.pid" eth0
}
leased() { awk -v key="ia$2" '$1 == key { found = $2 } END { print found }' "$WORK/$1.$kind"; } # PLACE addr|prefix
home() { leased "$1" prefix | sed 's|/.*|1|'; }                                                  # an address in its prefix
link_local() { inside "$1" ip -j -6 addr show dev eth0 scope link | jq -r '.[].addr_info[].local // empty'; }
take() { inside "$1" ip addr replace "$2/128" dev "${3:-eth0}" nodad; }
# The client ends without a release, so that no renewal can bring a route back.
connect() {
  dhclient6 "$1" -1 && within 5 test -s "$WORK/$1.pid" && kill "$(cat "$WORK/$1.pid")" && rm "$WORK/$1.pid" &&
    take "$1" "$(leased "$1" addr)" && take "$1" "$(home "$1")" lo &&
    inside "$1" ip route replace default via 2001:db8:1::1 dev eth0 onlink
}
has_route() { inside relay ip -6 route show proto 67 | grep -F "$(leased "$1" prefix) via ${2:-$(link_local "$1")} dev eth1"; }
has_host_route() { inside relay ip -6 route show proto 67 | grep -F "$(leased "$1" addr) via fe80:"; }
passes() { inside "$1" ping -q -c 1 -W 0.3 -I "$2" "${3:-$SERVER}"; } # PLACE SOURCE [DESTINATION]
is_served() { has_route "$1" && passes "$1" "$(home "$1")" && passes "$1" "$(leased "$1" addr)"; }
count() { inside relay nft -j list counter netdev leasehold6 "$1" | jq '.nftables[].counter.packets // empty'; }
counts() { # COUNTER COMMAND...: the guard counts a packet of the command
  local before
  before=$(count "$1")
  "${@:2}" || true
  [ "$(count "$1")" -gt "$before" ]
}
echoes() { inside server1 grep -w Icmp6InEchos /proc/net/snmp6; }
is_dropped() { # PLACE SOURCE
  local before
  before=$(echoes)
  counts no_lease passes "$@" && [ "$(echoes)" = "$before" ]
}
forges() { counts forged_nd inside client2 python3 -B forged6.py "$@"; }
has_listed_rules() {
  inside relay nft list table netdev leasehold6 |
    awk '/^\tchain/ { shown = $2 !~ /^on_/ } shown && /^\t/' | diff ../../server/guard/rules6.nft - >&2
}
has_clean_metrics() {
  inside relay curl -fs http://127.0.0.1:9467/metrics >"$WORK/metrics" && promtool check metrics <"$WORK/metrics" &&
    grep -Fx 'leasehold_relay_leases6{kind="prefix",state="leased"} 2' "$WORK/metrics"
}

# proves [Z-16] [Z-18]
check_guard() {
  check "the kernel has the rules of rules6.nft" has_listed_rules
  take client2 "$(home client1)" lo
  check "a source in a neighbour's prefix is dropped" is_dropped client2 "$(home client1)"
  check "and listed" within 5 says "$(home client1) .* another client has" list --refused
  inside client2 ip addr del "$(home client1)/128" dev lo
  take client2 2001:db8:1::77
  check "an address without a lease is dropped" is_dropped client2 2001:db8:1::77
  check "a packet into the sender's own prefix is refused" counts looped passes client1 "$(home client1)" "$(home client1)0"
  check "a router advertisement is refused" forges 134
  check "a redirect is refused" forges 137
  check "an advertisement for the router's address is refused" forges 136 2001:db8:1::1
  check "and one for a neighbour's" forges 136 "$(leased client1 addr)"
  check "but none for the sender's own" not forges 136 "$(leased client2 addr)"
  for port in 546 547; do
    check "DHCPv6 to port $port is refused" counts forged_dhcp inside client1 bash -c "echo >/dev/udp/$SERVER/$port"
  done
  inside relay nft flush ruleset
  check "the guard comes back after a flush" within 10 has_listed_rules
}

# client3 becomes a relay agent with a global address, and the place "witness" its client.
# proves [Z-06]
check_second_relay() {
  local agent=2001:db8:1::33
  inside witness ip link del eth0
  for place in client3 witness; do inside $place sysctl -qw net.ipv6.conf.default.accept_dad=0; done
  inside client3 ip link add below up type veth peer name eth0 netns "$LAB-witness"
  inside witness ip link set eth0 up
  inside client3 ip addr add $agent/64 dev eth0 nodad
  take client3 2001:db8:1::34 below
  relay stop
  start_device "guard6 = 'filter'
trust_option_82 = true
[[static]]
interface = 'eth1'
address = '$agent'
mac = '$(inside client3 cat /sys/class/net/eth0/address)'"
  check "a static host passes" within 5 passes client3 $agent 2001:db8:1::1
  ip netns exec "$LAB-client3" dhcrelay -6 -d --no-pid -l below -u 2001:db8:1::1%eth0 &>>"$WORK/errors" &
  mine+=($!)
  check "a client behind a trusted relay agent gets a prefix" within 5 connect witness
  check "which is routed to that agent" has_route witness $agent
}

# proves [Z-15] [Z-17] [Z-19] [Z-20] [Z-21]
with_kea() {
  check_guard
  check "promtool accepts the metrics" has_clean_metrics
  inside relay ip addr del 2001:db8:1::1/64 dev eth1
  check "without the prefix on the link, an address gets a route" within 10 has_host_route client1
  inside relay ip addr add 2001:db8:1::1/64 dev eth1 nodad
  check "with it, it needs none" within 10 not has_host_route client1

  relay kill
  rm -f "$STATE/relay/subscribers6"
  start_device
  check "after a crash, the kernel's leases stay" within 5 is_served client1
  relay stop
  relay reboot
  check "a reboot deletes the routes" not has_route client1
  start_device $'guard6 = "filter"\nslaac = true'
  check "and the file brings them back" within 5 is_served client1
  check "with slaac, a free address of the link passes" within 5 passes client2 2001:db8:1::77
  take client2 "$(leased client1 addr)" lo
  check "but no leased one" is_dropped client2 "$(leased client1 addr)"
  inside client2 ip addr del "$(leased client1 addr)/128" dev lo

  inside switch ip link set relay-eth1 down
  check "a lost carrier keeps the routes" has_route client1
  inside switch ip link set relay-eth1 up
  inside relay ip link set eth1 down
  check "an interface that is down has no routes" not has_route client1
  inside relay ip link set eth1 up
  check "they return when it is up" within 10 is_served client1
  inside relay ip -batch - <<<$'link set eth1 down\nlink set eth1 up'
  check "also if it was down for a moment only" within 10 is_served client1

  check "the list has prefix, next hop and interface" says "$(leased client1 prefix) +$(link_local client1) .* eth1" list
  dhclient6 client1 -r &>>"$WORK/errors"
  check "a release removes the route" within 5 not has_route client1
  check "and the prefix is dropped" within 5 is_dropped client1 "$(home client1)"
  relay stop
  start_device ""
  check "by default it is counted" counts no_lease passes client1 "$(home client1)"
  check "and passes" not is_dropped client1 "$(home client1)"
  check "the operator clears a prefix" says "cleared: 1" clear "$(home client2)"
  check "which loses its route" within 5 not has_route client2
  check_second_relay
}

replace_device() { # NUMBER [MORE]: it gets another Relay-ID
  relay kill
  relay forget
  inside relay ip link set eth1 address "02:00:00:00:00:7$1"
  for place in client1 client2; do inside $place ip -6 neighbour flush dev eth0; done
  start_device "${@:2}"
}

# proves [Z-19]
with_leasehold() {
  check "the servers tell who has an address" says "$(leased client1 prefix) is leased to" ask "$(home client1)"
  check "the list for IPv4 has no IPv6" not says 2001: list
  replace_device 1 $'guard6 = "filter"\n[leasequery]\ntcp = false'
  check "without bulk leasequery, a packet brings its route back" within 10 passes client1 "$(home client1)"
  replace_device 2
  check "with it, a new device gets all leases" within 10 says "2 addresses, 2 prefixes; lease table recovered" status
  for place in client1 client2; do check "and serves $place" within 5 is_served $place; done
  server admin server1 lease release --yes "$(leased client1 prefix)" >>"$WORK/checks.out"
  check "a release at the server removes the route" within 10 not has_route client1
  check "the neighbour keeps its own" is_served client2
  relay stop
  servers='"192.0.2.1"' start_device ""
  check "without IPv6 servers, no route stays" not has_route client2
  check "and no filter for IPv6" not inside relay nft list table netdev leasehold6
}

for kind in "$@"; do
  servers="\"$SERVER\""
  [ "$kind" = kea ] || servers+=', "192.0.2.1"'
  server fresh
  start_device
  for place in client1 client2; do
    check "$kind: $place gets an address and a prefix" connect $place
    check "it has a route, and passes with both" within 5 is_served $place
  done
  case $kind in
    kea) with_kea ;;
    leasehold) with_leasehold ;;
  esac
  relay stop
  relay forget
  server stop
  for place in client1 client2; do inside $place ip -6 addr flush scope global; done
done
