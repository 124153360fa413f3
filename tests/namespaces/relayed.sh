#!/usr/bin/env bash
# relayed.sh: three members behind ISC dhcrelay, as docs/operate/relay-agents.md and scale.md say.
#
# Usage: relayed.sh
# Checks: the subnet, the relay agent and the firewall of these pages work. A burst of replies reaches
# dhcrelay over a veth, with and without its offload for UDP. A flood of DHCPINFORMs for hosts that do
# not answer ARP, or whose gateway does not, delays no relayed client.
# promtool finds nothing wrong with the metrics.
# Environment: LEASEHOLD_BIN, LOAD_BIN (leasehold-load), default: debug/ in the target folder;
# KEEP=1 keeps the work folder. Exit status: 0 all checks passed, or nothing could be checked here
# (not root, no namespaces: it says so); 1 a check failed.
set -euo pipefail
cd "$(dirname "$0")"
export LAB=lhrelayed$$ MODE=witness
SUITE="relayed clients"
# shellcheck source=clients.sh
. ./clients.sh
server() { servers/leasehold.sh "$@"; }
story() { tail -n 10 "$STATE"/*.out "$WORK"/*.json "$WORK/errors"; }
prepare_lab relayed
../install-packages.sh monitoring
./lab.sh up

for place in server1 server2 witness; do example scale nft | inside $place nft --file -; done
export NETWORK=$WORK/network.toml
{
  example relay-agents "toml network"
  printf '[[subnet]]\nprefix = "192.0.2.0/24"\npools = ["192.0.2.240-192.0.2.250"]\n'
} >"$NETWORK"
server fresh
read -ra dhcrelay <<<"$(example relay-agents sh)"
ip netns exec "$LAB-relay" "${dhcrelay[@]}" -d >"$WORK/relay.log" 2>&1 &
mine+=($!)
within 10 sh -c "ip netns exec $LAB-relay ss -uln | grep -q ':67 '"
start_client client1 udhcpc 12 10.16.0.1
check "udhcpc gets an address through the firewall" within 20 events client1 bound

metric() { server metrics "$1" | awk "/^leasehold_$2/"' { sum += $NF } END { print sum + 0 }'; }
# The servers wait meanwhile, so each reads all messages as one batch.
burst() { # FIRST CLIENT
  local servers
  mapfile -t servers < <(awk '/^server/ { print $2 }' "$STATE/pids")
  kill -STOP "${servers[@]}"
  (sleep 0.1 && kill -CONT "${servers[@]}") &
  inside client2 "$LOAD_BIN" run --link eth0 --first-client "$1" --count 30 --outstanding 30 \
    --timeout "$(deadline 5)s" --linger "$(deadline 5)s" >"$WORK/burst.json"
  jq -e '.done == 30' "$WORK/burst.json"
}
check "30 clients at once get addresses" burst 0
for place in server1 server2; do inside $place ethtool -K eth0 tx-udp-segmentation on; done
sleep 0.5
check "also if the veth does not divide datagrams" burst 100

ip netns exec "$LAB-load" python3 -B informs.py 192.0.2.1 192.0.2.100 192.0.2.230 &
flood=$!
mine+=("$flood")
dropped=0
has_dropped() { [ "$(metric server1 'dhcp_drops_total.*send_failed')" -gt "$dropped" ]; }
check "replies that wait for ARP get only a part of the send buffer" within 30 has_dropped
served() {
  inside load "$LOAD_BIN" run --relay 10.16.0.2:67 --server 192.0.2.1:67 --server 192.0.2.2:67 \
    --first-client 200 --count 40 --rate 20 --timeout "$(deadline 2)s" --linger "$(deadline 2)s" >"$WORK/beside.json"
  jq -e '.done == 40' "$WORK/beside.json"
}
check "relayed clients are served meanwhile" served
kill $flood

# The kernel keeps as much for one neighbour as a socket has by default. This socket has more.
inside server1 sysctl -qw net.ipv4.neigh.eth0.unres_qlen_bytes=100000000
inside server1 ip route add 10.16.0.128/25 via 192.0.2.99
sleep 3
dropped=$(metric server1 'dhcp_drops_total.*send_failed')
ip netns exec "$LAB-load" python3 -B informs.py 192.0.2.1 10.16.0.130 10.16.0.250 &
flood=$!
mine+=("$flood")
check "so do replies through a gateway that is off" within 30 has_dropped
check "relayed clients are served meanwhile" served
kill $flood

is_clean() { server metrics "$1" >"$WORK/metrics" && promtool check metrics <"$WORK/metrics"; }
for place in server1 witness; do check "promtool accepts the metrics of $place" is_clean $place; done
check "they have those of the process" grep '^process_resident_memory_bytes [1-9]' "$WORK/metrics"
