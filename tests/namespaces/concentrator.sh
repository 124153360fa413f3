#!/usr/bin/env bash
# concentrator.sh: the access concentrator between subscribers and servers, in network namespaces.
#
# Usage: concentrator.sh [leasehold|draft|isc|kea3]...     (default: $CONCENTRATOR_SERVERS, or else all)
# draft: Leasehold, asked in the dialect of the drafts of 2001 and 2008.
# Checks, with the sample file ops/deploy/relay.toml:
#   a host that gets its address by DHCP (udhcpc) reaches the servers' side; one that takes an address
#   by hand does not, until it asks for one by DHCP; after its release it does not either; a restart of
#   the program is not noticed; after one of the device the table comes from a file; with neither, it comes
#   from the servers by leasequery.
#   Then 10,000 subscribers send packets all the time, and the concentrator is replaced by one without
#   a table: all of them pass again within 2 s, and forged packets do not: with all servers, with one
#   of a pair down, and while the two servers of a pair are cut off from each other and know different
#   leases. dhcpd has no bulk leasequery: 1,000 subscribers, and the time is printed only.
# Environment: LEASEHOLD_BIN, RELAY_BIN (leasehold-relay), LOAD_BIN (leasehold-load), default: debug/ in
# the target folder; KEEP=1 keeps the work folder. Exit status: 0 all checks passed, or nothing could be
# checked here (not root, no namespaces: it says so); 1 a check failed.
set -euo pipefail
cd "$(dirname "$0")"
[ $# -gt 0 ] || set -- ${CONCENTRATOR_SERVERS:-leasehold draft isc kea3}
if [ $# -gt 1 ]; then
  status=0
  for each in "$@"; do "./$(basename "$0")" "$each" || status=1; done
  exit $status
fi
DRIVER=$1
export LAB=lhconc$$ LEASE=${LEASE:-3600} LAST=10.16.100.255
SUBSCRIBERS=10000 AFTER=5s DIALECT=rfc
case $DRIVER in
  leasehold) export MODE=pair ;;
  draft) export MODE=pair DRIVER=leasehold DIALECT=draft ;;
  isc) export MODE=single SUBSCRIBERS=1000 AFTER=15s ;;
  kea3) ;;
  *) sed -n '2,/^set -eu/p' "$0" | sed '$d; s/^# \{0,1\}//' >&2; exit 2 ;;
esac

SUITE="access concentrator ($DRIVER, $DIALECT)"
# shellcheck source=clients.sh
. ./clients.sh
[ "$DRIVER" != kea3 ] || ./kea3.sh there ||
  skip "Kea 3 is not installed: tests/namespaces/kea3.sh install"
server() { "servers/$DRIVER.sh" "$@"; }
relay() { ./relay.sh "$@"; }
story() { tail -n 10 "$STATE"/*.out "$STATE/relay.log" "$WORK/errors"; }
prepare_lab concentrator
chmod 711 "$WORK" # The concentrator is not root.
if [ "$DRIVER" = leasehold ]; then
  # As docs/operate/concentrator.md says: the giaddr for UDP, and where TCP connections come from.
  export PERMITTED='"10.16.0.1/32", "192.0.2.20/32"'
  export NETWORK_MORE=$WORK/network_more.toml
  printf '\n[leasequery.active]\nenabled = true\ninsecure = true\n' >"$NETWORK_MORE"
fi
./lab.sh up
# The sample's name for the subscribers' interface.
inside relay ip link set eth1 down
inside relay ip link set eth1 name sub0 up
gateway=$(inside relay cat /sys/class/net/sub0/address)
server fresh
sed "s|^#* *state_dir = .*|state_dir = \"$STATE/relay\"|" ../../ops/deploy/relay.toml >"$STATE/relay.toml"
[ "$DIALECT" = rfc ] || printf '\n[leasequery]\ndialect = "%s"\n' "$DIALECT" >>"$STATE/relay.toml"

passes() { inside "$1" ping -q -c 1 -W 1 192.0.2.1; }
# refused PLACE: no packet comes back (status 1); any other fault is none
refused() {
  local status=0
  inside "$1" ping -q -c 3 -i 0.3 -W 1 192.0.2.1 || status=$?
  [ $status = 1 ]
}
by_hand() { # PLACE ADDRESS
  inside "$1" ip addr flush dev eth0
  inside "$1" ip addr add "$2/12" dev eth0
  inside "$1" ip route replace default via 10.16.0.1 dev eth0
}

check "the sample file has no problems" inside relay "$RELAY_BIN" check "$STATE/relay.toml"
relay start
check "the concentrator answers" within 10 relay ask status
start_client client1 udhcpc 12 10.16.0.1
check "udhcpc gets an address" within 20 events client1 bound
check "its host reaches the servers' side" passes client1
by_hand client2 10.31.255.200
check "a host that takes a free address by hand does not" refused client2
by_hand client2 "$(address_of client1)"
check "nor one that takes the address of the first" refused client2
check "the first still does" passes client1
check "the refused host is listed" sh -c "LAB=$LAB STATE=$STATE RELAY_BIN=$RELAY_BIN \
  ./relay.sh ask list --refused | grep -q '10\.31\.255\.200'"
inside client2 ip addr flush dev eth0
start_client client2 udhcpc 12 10.16.0.1
check "once it asks by DHCP, it passes" within 20 passes client2
release client2 udhcpc
check "after its release it does not" within 10 refused client2

# 300 packets in 3 s; none may be lost.
ip netns exec "$LAB-client1" ping -q -c 300 -i 0.01 -W 1 192.0.2.1 >"$WORK/pings" 2>&1 &
pings=$!
mine+=($pings)
none_lost() { wait $pings && grep ' 0% packet loss' "$WORK/pings"; }
sleep 0.2
relay kill
relay start
within 10 relay ask status &>>"$WORK/errors"
check "a restart after a crash is not noticed" none_lost
relay stop
relay reboot
for each in $(awk '{ print $1 }' "$STATE/pids"); do server kill "$each"; done
relay start
check "after a restart of the device, without any server, the first host passes" within 5 passes client1
check "and a host that has no lease does not" within 5 refused client2
for each in $(awk '{ print $1 }' "$STATE/pids"); do server again "$each"; done
server ready
relay kill
relay forget
relay start
check "without its files and its table, the first host passes" within 5 passes client1
check "and the one that released its address does not" within 5 refused client2
if [ "$DRIVER-$DIALECT" = leasehold-rfc ]; then
  logged() { tail -n "+$first_line" "$STATE/relay.log" | grep "$1"; }
  never_logged() { ! logged "$1"; }
  relay kill
  relay forget
  first_line=$(($(wc -l <"$STATE/relay.log") + 1))
  inside relay nft 'add table ip cut; add chain ip cut out { type filter hook output priority 0; };
    add rule ip cut out ip daddr 192.0.2.0/24 drop'
  CAPABILITIES=+net_bind_service,+net_raw relay start
  check "without CAP_NET_ADMIN and without a server, the guard opens" within 10 logged guard_opened
  inside relay nft delete table ip cut
  check "then a server sends the table" within 60 logged table_recovered
  check "but the log does not say that the guard has closed" never_logged guard_closed
  relay kill
  relay start
  within 10 relay ask status &>>"$WORK/errors"
fi

# subscribers ACKS COUNT ARGUMENT...: the load generator on the subscribers' link; all must be served
subscribers() {
  inside client3 "$LOAD_BIN" run --link eth0 --gateway "$gateway" --retransmit 1s --duration "$(deadline 300)s" \
    --linger "$(deadline 20)s" --acks "$WORK/$1" --count "$2" "${@:3}" >"$WORK/$1.json" &&
    jq -e ".done == $2 and .unfinished == 0 and .duplicates == 0" "$WORK/$1.json"
}
# traffic COMMAND AFTER ACKS...: all hosts send packets, from 1 s before the command until AFTER it
traffic() {
  local acks=() each
  for each in "${@:3}"; do acks+=(--acks "$WORK/$each"); done
  "$LOAD_BIN" traffic "${acks[@]}" --from "$LAB-client3" --gateway "$gateway" \
    --receiver "$LAB-load" --to 192.0.2.21:9999 --free 10.31.255.1 --after "$2" --then "$1" >"$WORK/traffic.json"
}
only_subscribers_passed() {
  jq -e '.kinds | all(.passing_at_end == if .kind == "subscriber" then .senders else 0 end)' "$WORK/traffic.json"
}
only_subscribers_pass() { traffic true 1s "$@" && only_subscribers_passed; } # ACKS...
# On an overloaded machine, the recovery can outlast the measurement.
recovers() { # ACKS...
  only_subscribers_passed || { [ -z "${LEASEHOLD_DEADLINES:-}" ] && within 5 only_subscribers_pass "$@"; }
}
# replaced NAME ACKS...: packets of all subscribers while the concentrator is replaced
replaced() {
  local name=$1 file=$WORK/traffic.json
  check "$name: every subscriber passes before" within 5 only_subscribers_pass "${@:2}"
  traffic './relay.sh kill && ./relay.sh forget && ./relay.sh start' $AFTER "${@:2}"
  jq -r '.kinds[] | "      \(.kind): \(.any_passed_before) of \(.senders) pass before, \(.passing_at_end) at the end; " +
    "last lost after \(.last_lost_ms | round) ms, last passed after \(.last_passed_ms // 0 | round) ms"' "$file"
  check "$name: no other sender does" jq -e '.kinds | all(.kind == "subscriber" or .any_passed_before == 0)' "$file"
  check "$name: every subscriber passes after it, and no other sender" recovers "${@:2}"
  [[ $DRIVER != isc && -n ${LEASEHOLD_DEADLINES:-} ]] || return 0
  check "$name: no packet was lost before" jq -e \
    '.kinds[] | select(.kind == "subscriber") | .all_passed_before == .senders' "$file"
  check "$name: both within 2 s" jq -e '.kinds | all(if .kind == "subscriber"
    then .last_lost_ms <= 2000 else (.last_passed_ms // 0) <= 2000 end)' "$file"
}
check "$SUBSCRIBERS subscribers get leases" subscribers acks "$SUBSCRIBERS"
if [ "$DRIVER-$DIALECT" = leasehold-rfc ]; then
  # Another device makes another relay-id, by which the servers know no lease. No other server and
  # no other dialect has a bulk query about all addresses.
  gateway=02:00:00:00:00:77
  inside relay ip link set sub0 address $gateway
fi
replaced "all servers" acks
if [ "$DRIVER" = isc ]; then
  # The subscribers' interface has no subnet of its own.
  relay stop
  inside relay ip addr flush dev sub0
  inside relay ip link set lo up
  inside relay ip addr add 10.16.0.1/32 dev lo
  cat >"$STATE/relay.toml" <<TOML
[relay]
servers = ["192.0.2.1"]
state_dir = "$STATE/relay"
[[interface]]
name = "sub0"
gateway = "10.16.0.1"
networks = ["10.16.0.0/12"]
[guard]
host_routes = true
[leasequery]
tcp = false
TOML
  relay start
  address=$(address_of client1)
  has_route() { inside relay ip route show dev sub0 | grep "^$address "; }
  has_no_route() { ! has_route; }
  check "a host behind an interface without a subnet passes" within 5 passes client1
  check "and has a route" has_route
  release client1 udhcpc
  check "its route goes with its lease" within 10 has_no_route
fi
[ "$DRIVER" = leasehold ] || exit 0

server kill server2
replaced "one server down" acks
server again server2
check "the pair is complete again" server ready

# From here on each server knows only the leases that it gave itself.
isolated() {
  inside "$1" curl -fs -H "@$STATE/$1/data/authorization" http://127.0.0.1:6780/v1/cluster |
    jq -e '.mode == "isolated"'
}
for number in 1 2; do
  inside server$number nft "add table ip cut; add chain ip cut in { type filter hook input priority 0; };
    add rule ip cut in ip saddr 192.0.2.$((3 - number)) drop"
done
for number in 1 2; do check "server$number is isolated" within 10 isolated server$number; done
released_at() { server admin "$1" lease list --state released --output json | jq -r '.[].ip'; }
# A DHCPRELEASE has no reply, and an overloaded server may drop it. Each call picks the same leases.
release_500() {
  subscribers released 500 --work release --leases "$WORK/acks" &&
    [ "$(grep -cFwf <(released_at server1 && released_at server2) "$WORK/released")" = 500 ]
}
check "500 subscribers of a cut pair release their addresses" within 10 release_500
check "500 others get leases" subscribers new 500 --first-client 20000
replaced "a cut pair" acks released new
