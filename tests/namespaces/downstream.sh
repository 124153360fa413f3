#!/usr/bin/env bash
# downstream.sh: what the access concentrator learns from its server without a subscriber's help.
#
# Usage: downstream.sh
# Checks: with active leasequery, a subscriber that is released or blocked at the server is cut off
# within 2 s, and with leasequery over UDP alone within a minute, while another server is off.
# A new device without bulk leasequery
# finds a silent subscriber within 2 s and without ARP, with and without host routes. promtool finds
# nothing wrong with the metrics.
# Environment: LEASEHOLD_BIN, RELAY_BIN (leasehold-relay), default: debug/ in the target folder;
# KEEP=1 keeps the work folder. Exit status: 0 all checks passed, or nothing could be checked here
# (not root, no namespaces: it says so); 1 a check failed.
set -euo pipefail
cd "$(dirname "$0")"
export LAB=lhdown$$ MODE=single LEASE=3600
SUITE="downstream"
# shellcheck source=clients.sh
. ./clients.sh
server() { servers/leasehold.sh "$@"; }
relay() { ./relay.sh "$@"; }
story() { tail -n 10 "$STATE"/*.out "$STATE/relay.log" "$WORK/errors"; }
prepare_lab downstream
../install-packages.sh monitoring
chmod 711 "$WORK" # The concentrator is not root.
export NETWORK_MORE=$WORK/network_more.toml
printf '\n[leasequery.active]\nenabled = true\ninsecure = true\n' >"$NETWORK_MORE"
./lab.sh up
server fresh

servers='"192.0.2.1"'
new_device() { # MORE OF relay.toml
  cat >"$STATE/relay.toml" <<TOML
relay = { servers = [$servers], state_dir = "$STATE/relay" }
interface = [{ name = "eth1", gateway = "10.16.0.1", networks = ["10.16.0.0/12"] }]
metrics = { listen = "127.0.0.1:9467" }
$1
TOML
  relay start
  within 10 relay ask status &>>"$WORK/errors"
}
passes() { inside "$1" ping -q -c 1 -W 0.3 192.0.2.1; }
is_refused() { ! passes "$1" && ! passes "$1"; }
in_table() { inside relay nft list set ip leasehold taken | grep -Fw "$(address_of "$1")"; }
# leaves_table PLACE SECONDS COMMAND...: the command of the server cuts the host off in this time
leaves_table() {
  server admin server1 "${@:3}"
  local end=$((${EPOCHREALTIME/./} + $(deadline "$2") * 1000000))
  while in_table "$1"; do
    [ "${EPOCHREALTIME/./}" -lt $end ] || return 1
    sleep 0.1
  done
  is_refused "$1"
}
mac_of() { inside "$1" cat /sys/class/net/eth0/address; }

new_device ""
for place in client1 client2 client3; do
  start_client $place udhcpc 12 10.16.0.1
  check "$place gets an address and passes" within 20 passes $place
done
# The end of a lease that is younger than 2 s may need a second query.
sleep 2
check "with active leasequery, a release cuts off within $(deadline 2) s" \
  leaves_table client1 2 lease release --yes "$(address_of client1)"
check "and so does a block" leaves_table client2 2 host add thief --mac "$(mac_of client2)" --blocked
check "the third host still passes" passes client3
is_clean() { inside relay curl -fs http://127.0.0.1:9467/metrics >"$WORK/metrics" && promtool check metrics <"$WORK/metrics"; }
check "promtool accepts the metrics" is_clean

# finds_silent NUMBER MORE: a device with another relay-id gets one packet for client3, which sends nothing
finds_silent() {
  relay kill
  relay forget
  inside relay ip link set eth1 address "02:00:00:00:00:7$1"
  inside client3 ip neigh replace 10.16.0.1 dev eth0 lladdr "02:00:00:00:00:7$1" nud permanent
  new_device "leasequery = { tcp = false }"$'\n'"$2"
  ip netns exec "$LAB-client3" tcpdump -n -l -Q in -i eth0 arp >"$WORK/arp" 2>"$WORK/tcpdump$1" &
  local tcpdump=$!
  mine+=("$tcpdump")
  within 5 grep -qs listening "$WORK/tcpdump$1"
  inside server1 ping -q -c 1 -W 1 10.31.255.200 >/dev/null || true
  check "a silent subscriber is reachable within $(deadline 2) s ($3)" \
    inside server1 ping -q -c 1 -i 0.5 -w "$(deadline 2)" "$(address_of client3)"
  sleep 1
  kill $tcpdump
  check "no ARP request was sent ($3)" sh -c "! grep Request '$WORK/arp'"
}
finds_silent 1 "" "a link with a subnet"
inside relay ip addr flush dev eth1
inside relay ip addr add 10.16.0.1/32 dev lo
# Without a route, the kernel would refuse the first packet, and ping would give up.
inside relay ip route add blackhole 10.16.0.0/12
servers+=', "192.0.2.2"'
finds_silent 2 "guard = { host_routes = true }" "host routes"

check "with UDP alone and a server that is off, a block cuts off within $(deadline 60) s" \
  leaves_table client3 60 host add line --subnet 10.16.0.0/12 --circuit-id eth1 --blocked
