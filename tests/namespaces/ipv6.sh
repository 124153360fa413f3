#!/usr/bin/env bash
# ipv6.sh: five real DHCPv6 clients on each of three links of a pair, as docs/operate/ipv6.md says.
#
# Usage: ipv6.sh [direct] [dhcrelay] [concentrator]     (default: all, side by side)
# The servers have only [dhcp6], the firewall of scale.md, and the privileges of their service.
# Checks: each client gets an address and a prefix. It renews both while either server is killed, while
# the pair is partitioned, and after an interface was replaced. It never rebinds, and never has others.
# tshark accepts every reply. Replies to absent hosts get only a part of the send buffer.
# Environment: LEASEHOLD_BIN, RELAY_BIN (leasehold-relay), default: debug/ in the target folder;
# KEEP=1 keeps the work folder. Exit status: 0 all checks passed, or nothing could be checked here
# (not root, no namespaces: it says so); 1 a check failed.
set -euo pipefail
cd "$(dirname "$0")"
[ $# -gt 0 ] || set -- direct dhcrelay concentrator
export LAB=lhsix$$ MODE=pair
SUITE="DHCPv6 clients"
# shellcheck source=clients.sh
. ./clients.sh
# shellcheck source=clients6.sh
. ./clients6.sh
server() { servers/leasehold.sh "$@"; }
story() { tail -n 10 "$STATE"/*.out "$STATE/relay.log" "$WORK/errors"; }
prepare_lab ipv6
chmod 711 "$WORK"

# --- The network
declare -A BRIDGE=([direct]=links [dhcrelay]=south [concentrator]=clients) program way
places=()
for each in "$@"; do
  for client in "${CLIENTS6[@]}"; do
    place=c$((${#places[@]} + 10))
    places+=("$place")
    program[$place]=$client way[$place]=$each
  done
done
export DIRECT=${places[*]}
./lab.sh up
inside switch ip link add south up type bridge
./lab.sh plug load eth1 south
inside load ip addr add 2001:db8:2::1/64 dev eth1 nodad
for place in "${places[@]}"; do
  inside switch ip link set "$place-eth0" master "${BRIDGE[${way[$place]}]}"
done
./lab.sh ipv6

# --- The servers
cp "$LEASEHOLD_BIN" "$WORK/leasehold"
capabilities=-all,$(sed -n 's/^AmbientCapabilities=//p' ../../ops/deploy/leasehold.service |
  tr 'A-Z ' 'a-z,' | sed 's/cap_/+/g')
export LEASEHOLD_BIN=$WORK/unprivileged NETWORK=$WORK/network.toml
cat >"$LEASEHOLD_BIN" <<SCRIPT
#!/bin/sh
exec setpriv --reuid nobody --regid nogroup --clear-groups --no-new-privs --bounding-set=$capabilities \
  --inh-caps=$capabilities --ambient-caps=$capabilities $WORK/leasehold "\$@"
SCRIPT
chmod +x "$LEASEHOLD_BIN"
for number in 1 2; do
  folder=$STATE/server$number
  install -d -o nobody "$folder"
  example scale nft | inside "server$number" nft --file -
  cat >"$folder/member.toml" <<TOML
member = { id = $number, name = "server$number", data_dir = "$folder/data" }
peer = { listen = "192.0.2.$number:6747" }
admin = { listen = "127.0.0.1:6780" }
$(example ipv6 "toml member")
TOML
done
cat >"$NETWORK" <<TOML
lease6 = { preferred = "5m", valid = "10m", renew = "3s", rebind = "2m" }
leasequery = { permitted = ["2001:db8:ff::20/128"] }
$(example ipv6 "toml network")
[[subnet6]]
prefix = "2001:db8:1::/64"
pools = ["2001:db8:1::1000-2001:db8:1::1fff"]
prefix_pools = ["routers"]
TOML
server unformed
server admin server1 cluster init >/dev/null
server admin server1 cluster token | server admin server2 cluster join --peer 192.0.2.1:6747 >/dev/null
server admin server1 config apply "$NETWORK"
server ready
says() { server admin server1 status >"$WORK/status" && grep "$1" "$WORK/status"; }
check "status names a link without a global address" within 10 says 'global IPv6 address.* eth1'
for number in 1 2; do inside "server$number" ip addr add "2001:db8:3::$number/64" dev eth1; done
check "the link is served as soon as it has one" within 10 says '^All clients are served\.'

# --- The relay agents and the clients
has_link_local() { inside "$1" ip -6 addr show dev "$2" scope link -tentative | grep -q fe80; }
within 10 has_link_local load eth1
read -ra dhcrelay <<<"$(example ipv6 sh | grep ^dhcrelay)"
ip netns exec "$LAB-load" "${dhcrelay[@]}" -d --no-pid >"$STATE/dhcrelay.out" 2>&1 &
mine+=($!)
if [[ $* == *concentrator* ]]; then
  cat >"$STATE/relay.toml" <<TOML
relay = { servers = ["2001:db8:ff::1", "2001:db8:ff::2"], state_dir = "$STATE/relay" }
[[interface]]
name = "eth1"
TOML
  ./relay.sh start
fi
# One line for each message. The types of a relayed one begin with that of its layer.
fields=(frame.time_epoch eth.src eth.dst dhcpv6.msgtype dhcpv6.iaaddr.ip dhcpv6.iaprefix.pref_addr
  dhcpv6.iaaddr.valid_lifetime dhcpv6.iaprefix.valid_lifetime _ws.malformed _ws.expert.message)
TMPDIR=$WORK ip netns exec "$LAB-switch" tshark -l -n -f 'udp port 547 and not net 2001:db8:ff::1000/120' \
  -i links -i south -i clients -i servers \
  -T fields "${fields[@]/#/-e}" >"$WORK/messages" 2>"$WORK/tshark.log" &
mine+=($!)
within 60 grep -qs 'Capture started' "$WORK/tshark.log"
declare -A mac
for place in "${places[@]}"; do
  mac[$place]=$(inside "$place" cat /sys/class/net/eth0/address)
  within 10 has_link_local "$place" eth0
  start_client6 "$place" "${program[$place]}"
done

# renews PLACE MOMENT: since then it has named an address and a prefix in a Renew, which shows that it
# uses them, and a Reply has extended each. Some clients renew each IA in a message of its own.
renews() {
  awk -F '\t' -v mac="${mac[$1]}" -v since="$2" '$1 > since {
    for (ia = 5; ia <= 6; ia++) {
      if ($2 == mac && $4 == 5 && $ia != "") named[ia] = "," $ia ","
      if ($3 == mac && $4 == 7 && index(named[ia], "," $ia ",") && $(ia + 2) > 0) extended[ia] = 1
    }
  } END { exit !(extended[5] && extended[6]) }' "$WORK/messages"
}
all_renew() { # TEXT
  local place since=$EPOCHREALTIME end=$((SECONDS + 50))
  for place in "${places[@]}"; do
    check "${program[$place]} (${way[$place]}) renews an address and a prefix $1" \
      at_most $((end - SECONDS)) renews "$place" "$since"
  done
}
# leases PLACE: all addresses and prefixes that it has ever renewed
leases() {
  awk -F '\t' -v mac="${mac[$1]}" '$2 == mac && $4 == 5 { print $5 "," $6 }' "$WORK/messages" |
    tr , '\n' | grep ^2001 | sort -u
}
metric() { server metrics "$1" | awk "/^leasehold_$2/"' { sum += $NF } END { print sum + 0 }'; }
has() { [ "$(metric "$1" "$2")" -gt 0 ]; }
both_are() { has server1 "mode.*$1" && has server2 "mode.*$1"; }

all_renew "with both servers"
without() { # SERVER
  server kill "$1"
  all_renew "while $1 is killed"
  server again "$1"
  check "the pair is whole again" within 60 both_are quorum
}
without server1

# server1 must then serve alone with a new interface, and with replies that wait for neighbour discovery.
inside server1 ip link del eth1
./lab.sh plug server1 eth1 links
inside server1 ip addr add 2001:db8:3::1/64 dev eth1
check "a replaced interface is served" within 10 has server1 dhcp6_interface_serving
inside server1 sysctl -qw net.ipv6.neigh.eth0.mcast_solicit=120
ip netns exec "$LAB-load" python3 -B absent6.py 2001:db8:ff::1 2001:db8:ff::1000 2001:db8:2::1 &
check "replies to absent hosts get only a part of the send buffer" \
  within 60 has server1 'dhcp6_drops_total.*send_failed'
kill $!
without server2

inside server1 ip route add blackhole 192.0.2.2
check "a partition isolates both servers" within 30 both_are isolated
all_renew "in the partition"
inside server1 ip route del blackhole 192.0.2.2
check "the partition ends" within 60 both_are quorum

server admin server2 lease list --family ipv6 --state active >"$WORK/leases"
has_kept() { [ "$(leases "$1" | wc -l)" = 2 ] && [ "$(grep -cwFf <(leases "$1") "$WORK/leases")" = 2 ]; }
for place in "${places[@]}"; do
  check "${program[$place]} (${way[$place]}) has had two leases, and both are listed" has_kept "$place"
done
check "no two clients share one" [ -z "$(for each in "${places[@]}"; do leases "$each"; done | sort | uniq -d)" ]
never() { awk -F '\t' "$1"' { print > "/dev/stderr"; found = 1 } END { exit found }' "$WORK/messages"; }
# shellcheck disable=SC2016 # The fields are awk's.
{
  check "no client had to rebind" never '$4 == 6'
  check "tshark accepts every reply" never '$4 ~ /^(2|7|13)/ && $9 $10 != ""'
}
first=${mac[${places[0]}]}
shows_first() { server admin server1 "$@" | grep "$first"; }
# The page's history query is for a registered SLAAC address, and these clients register none.
while read -ra words; do
  check "leasehold ${words[*]} shows a client" shows_first "${words[@]}"
done < <(example ipv6 sh | sed -n "/lease history/d; s/00:16:3e:00:00:07/$first/; s/^leasehold \(why\|lease\)/\1/p")
