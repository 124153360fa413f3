#!/usr/bin/env bash
# clusters.sh: one access concentrator and one requestor ask two clusters, as docs/operate/scale.md says.
#
# Usage: clusters.sh
# Each cluster has one server, and the subnet of one interface of the concentrator.
# Checks: each subscriber gets its address from its own cluster, and passes; a requestor finds both; a
# concentrator without a table gets both back; the loss of one cluster cuts nobody off.
# Environment: LEASEHOLD_BIN, RELAY_BIN (leasehold-relay), default: debug/ in the target folder;
# KEEP=1 keeps the work folder. Exit status: 0 all checks passed, or nothing could be checked here
# (not root, no namespaces: it says so); 1 a check failed.
set -euo pipefail
cd "$(dirname "$0")"
export LAB=lhtwo$$ MODE=pair
GATEWAY=([1]=10.16.0.1 [2]=10.32.0.1)

SUITE="two clusters"
# shellcheck source=clients.sh
. ./clients.sh
server() { servers/leasehold.sh "$@"; }
relay() { ./relay.sh "$@"; }
story() { tail -n 10 "$STATE"/*.out "$STATE/relay.log" "$WORK/errors"; }
prepare_lab clusters
chmod 711 "$WORK" # The concentrator is not root.
./lab.sh up
inside switch ip link add south up type bridge
inside switch ip link set client2-eth0 master south
./lab.sh plug relay eth2 south
inside relay ip addr add "${GATEWAY[2]}/12" dev eth2

cat >"$WORK/common.toml" <<'TOML'
[leasequery]
permitted = ["10.16.0.1/32", "10.32.0.1/32", "192.0.2.0/24"]
TOML
server unformed
for number in 1 2; do
  network=${GATEWAY[number]%.0.1}
  inside "server$number" ip route add 10.32.0.0/12 via 192.0.2.20
  printf '[[subnet]]\nprefix = "%s.0.0/12"\npools = ["%s.1.0/24"]\n' "$network" "$network" >"$WORK/region.toml"
  server admin "server$number" cluster init
  server admin "server$number" config apply "$WORK/common.toml" "$WORK/region.toml" --replaces any
done
server ready
cat >"$STATE/relay.toml" <<TOML
[relay]
servers = ["192.0.2.1", "192.0.2.2"]
state_dir = "$STATE/relay"
[[interface]]
name = "eth1"
[[interface]]
name = "eth2"
TOML

passes() { inside "$1" ping -q -c 1 -W 1 192.0.2.1; }
refused() { passes "$1" && return 1 || [ $? = 1 ]; }
is_listed() { relay ask list | grep "^$(address_of "$1") .* leased"; }
has_lease() { server leases "$1" | grep "^$(address_of "$2") "; }
is_found() {
  inside load "$LEASEHOLD_BIN" leasequery --server 192.0.2.1 --server 192.0.2.2 \
    --mac "$(inside "$1" cat /sys/class/net/eth0/address)" | grep -wF "$(address_of "$1")"
}
restart() { # VERB of relay.sh, for what is lost
  relay stop
  relay "$1"
  relay start
  within 10 relay ask status &>>"$WORK/errors"
}

restart forget
for number in 1 2; do
  start_client "client$number" udhcpc 12 "${GATEWAY[number]}"
  check "subscriber $number gets an address and passes" within 20 passes "client$number"
  check "cluster $number has its lease" has_lease "server$number" "client$number"
  check "a requestor that asks both clusters finds it" is_found "client$number"
done
inside client3 ip addr add 10.16.2.200/12 dev eth0
inside client3 ip route add default via "${GATEWAY[1]}"

restart forget
for place in client1 client2; do
  check "a concentrator without a table gets the lease of $place" within 10 is_listed $place
  check "and lets it pass" within 5 passes $place
done
check "a host without a lease does not pass" refused client3
check "because the concentrator refuses it" within 5 eval "relay ask list --refused | grep -wF 10.16.2.200"

server kill server2
restart reboot
# This ends when the other cluster has answered "unknown", and the own one has stayed silent.
relay ask ask "$(address_of client2)" >>"$WORK/errors"
for place in client1 client2; do
  check "$place passes after a restart while cluster 2 is down" within 5 passes $place
done

restart forget
check "without a table, the subscriber of the cluster that answers passes" within 5 passes client1
check "the other one does not" refused client2
server again server2
check "until its cluster is back" within 70 passes client2
