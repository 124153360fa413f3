#!/usr/bin/env bash
# guard.sh: the source guard of the access concentrator (server/guard) with real packets. Two hosts
# in network namespaces are behind the ports sub0 and sub1 of a bridge with the address 10.9.0.1.
#
# Usage: guard.sh
# Checks: the host that has an address passes with IP and ARP; the same address from another
# interface or another MAC address does not, nor in a frame with a VLAN tag. DHCP passes without an
# entry, but not with a neighbour's address or a giaddr. Refused sources are reported, and thousands
# of them cause few reports. A reload under traffic loses no packet. A removed table is noticed, and
# new interfaces are guarded. A new process finds the table. Errors say what to do. Prints how long
# 10,000 subscribers take.
# Environment: GUARD_BIN (the example `guard` of server-guard), default: debug/examples/ in the
# target folder; KEEP=1 keeps the work folder. Exit status: 0 all checks passed, or nothing could be
# checked here (not root, no namespaces: it says so); 1 a check failed.
set -euo pipefail
cd "$(dirname "$0")"

SUITE="source guard"
# shellcheck source=checks.sh
. ./checks.sh
if [ "${1:-}" != inside ]; then
  [ "$(id -u)" = 0 ] || skip "it needs root"
  unshare --mount --net true 2>/dev/null || skip "this machine does not permit namespaces"
  ../install-packages.sh peers
  export GUARD_BIN
  # The names of namespaces are files in /run/netns: in a mount namespace they are this run's own.
  exec unshare --mount --net --propagation private "$PWD/$(basename "$0")" inside
fi
mount -t tmpfs tmpfs /run

mine=()
take_down() {
  exec 3>&-
  [ ${#mine[@]} = 0 ] || kill "${mine[@]}" 2>/dev/null || true
  wait 2>/dev/null || true
}
story() { tail -n 20 "$WORK"/*.out "$WORK/errors"; }
work_folder guard

MAC1=02:00:00:00:00:01 MAC2=02:00:00:00:00:02 OTHER_MAC=02:00:00:00:00:99
not() { ! "$@"; }
inside() { ip netns exec "$1" "${@:2}"; }

# cable HOST PORT MAC: connects a host's eth0 to a port of the bridge
cable() {
  ip link add "$2" type veth peer name eth0 address "$3" netns "$1"
  ip link set "$2" master bridge up
  inside "$1" ip link set eth0 up
}
# becomes HOST MAC ADDRESS: the host's only addresses from now on
becomes() {
  inside "$1" ip addr flush dev eth0
  inside "$1" ip link set eth0 address "$2"
  inside "$1" ip addr add "$3/24" dev eth0
  inside "$1" ip neigh replace 10.9.0.1 lladdr "$BRIDGE_MAC" dev eth0
  # This machine asks nobody, so that only packets from the host decide.
  ip neigh replace "$3" lladdr "$2" dev bridge
}
passes_ip() { inside "$1" busybox ping -q -c 3 -i 0.1 -W 1 10.9.0.1; }
passes_arp() { inside "$1" busybox arping -q -f -c 2 -w 2 -I eth0 -s "$2" 10.9.0.1; }

# start_guard: the program, with the file guard.out and commands from descriptor 3
start_guard() {
  rm -f "$WORK/commands"
  mkfifo "$WORK/commands"
  : >"$WORK/guard.out"
  "$GUARD_BIN" leasehold sub0 sub1 sub2 <"$WORK/commands" >>"$WORK/guard.out" 2>&1 &
  mine+=($!)
  exec 3>"$WORK/commands"
  within 10 answered 0
}
answered() { [ "$(grep -c '^=' "$WORK/guard.out" || true)" -gt "$1" ]; }
# guard COMMAND...: fails if the program does; its answer is in the file `answer`
guard() {
  local before
  before=$(grep -c '^=' "$WORK/guard.out" || true)
  echo "$@" >&3
  within 30 answered "$before"
  grep '^=' "$WORK/guard.out" | tail -n 1 >"$WORK/answer"
  not grep '^= error' "$WORK/answer" >&2
}
# says TEXT COMMAND...: the answer has this text
says() {
  guard "${@:2}" || true
  grep -q -- "$1" "$WORK/answer"
}
changed() { grep -q "^load again: .*${1:-}" "$WORK/guard.out"; }
reported() { grep -q "^refused $1\$" "$WORK/guard.out"; }

# Messages that this machine receives at the ports 67 and 9999.
heard() { grep -qa "$1" "$WORK/received"; }
# dhcp HOST GIADDR TEXT: a message to port 67 with this giaddr
dhcp() {
  { head -c 24 /dev/zero; printf '%b' "$2"; head -c 200 /dev/zero; echo "$3"; } >"$WORK/message"
  inside "$1" socat -u "OPEN:$WORK/message" UDP4-SENDTO:10.9.0.1:67,sourceport=68,reuseaddr
}
# frame TAG TEXT: an Ethernet frame of host2 with 7 octets of text for port 9999
frame() {
  {
    printf '%b' '\x02\0\0\0\0\xff' '\x02\0\0\0\0\x02' "$1" '\x08\0' \
      '\x45\0\0\x23\0\0\0\0\x40\x11\x66\xa4\x0a\x09\0\x14\x0a\x09\0\x01' \
      '\x27\x0f\x27\x0f\0\x0f\0\0' "$2"
    head -c 20 /dev/zero
  } >"$WORK/message"
  inside host2 socat -u "OPEN:$WORK/message" INTERFACE:eth0
}
VLAN_0='\x81\0\0\0'
NO_GIADDR='\0\0\0\0' GIADDR='\012\011\0\005'

ip link set lo up
ip link add bridge type bridge
# Without an address of its own the bridge takes one of its ports.
BRIDGE_MAC=02:00:00:00:00:ff
ip link set bridge address $BRIDGE_MAC up
ip addr add 10.9.0.1/16 dev bridge
for host in host1 host2; do ip netns add $host; done
cable host1 sub0 $MAC1
cable host2 sub1 $MAC2
becomes host1 $MAC1 10.9.0.10
becomes host2 $MAC2 10.9.0.20
for port in 67 9999; do
  socat -u UDP4-RECV:$port "OPEN:$WORK/received,creat,append" &
  mine+=($!)
done

start_guard
check "without a table everything passes" passes_ip host1
guard load 20000
for family in netdev ip; do nft list table $family leasehold; done |
  awk '/^table/ { shown = 0 } /^\tchain/ { shown = $2 !~ /^(on|to)_/ } shown && /^\t/' >"$WORK/rules.nft"
check "the kernel has the rules of rules.nft" diff ../../server/guard/rules.nft "$WORK/rules.nft"
check "a host without an entry is refused" not passes_ip host1
check "its source is reported" within 5 reported "10.9.0.10 sub0 $MAC1"
check "it is refused with ARP too" not passes_arp host1 10.9.0.10
guard add 10.9.0.10 sub0 $MAC1
check "the host that has the address passes" passes_ip host1
check "it passes with ARP" passes_arp host1 10.9.0.10
inside host1 ip addr add 10.9.0.20/32 dev eth0
check "it is refused with a neighbour's address in ARP" not passes_arp host1 10.9.0.20
inside host1 ip addr del 10.9.0.20/32 dev eth0

becomes host2 $MAC2 10.9.0.10
check "a neighbour who takes the address is refused" not passes_ip host2
check "and with ARP" not passes_arp host2 10.9.0.10
check "he is counted and reported" says 'spoofed: [1-9]' counters
check "with his interface and MAC address" within 5 reported "10.9.0.10 sub1 $MAC2"
becomes host2 $MAC1 10.9.0.10
check "also with the MAC address of the host, from another interface" not passes_ip host2
becomes host1 $OTHER_MAC 10.9.0.10
check "another MAC address on the same interface is refused" not passes_ip host1
becomes host1 $MAC1 10.9.0.10
becomes host2 $MAC2 10.9.0.20
check "the host itself still passes" passes_ip host1

dhcp host2 "$NO_GIADDR" from-unknown
check "DHCP messages of hosts without an entry pass" within 5 heard from-unknown
dhcp host2 "$GIADDR" with-giaddr
becomes host2 $MAC2 10.9.0.10
dhcp host2 "$NO_GIADDR" from-neighbour
becomes host2 $MAC2 10.9.0.20
becomes host1 $MAC1 10.9.0.10
dhcp host2 "$NO_GIADDR" after-forged
check "later messages arrive" within 5 heard after-forged
check "those with a giaddr do not" not heard with-giaddr
check "nor those with a neighbour's address" not heard from-neighbour
check "they are counted" says 'forged_dhcp: 2' counters
guard trust sub1
guard load 20000
dhcp host2 "$GIADDR" from-relay
check "a relay agent behind a trusted interface may set giaddr" within 5 heard from-relay
check "the counters go on after a reload" says 'forged_dhcp: 2' counters

guard add 10.9.0.20 sub1 $MAC2
frame "$VLAN_0" tagged1
frame '' plain_1
check "frames of a host that passes arrive" within 5 heard plain_1
check "but not those with the VLAN tag 0" not heard tagged1

# link_frame DESTINATION TYPE: a frame without an IP packet
link_frame() {
  {
    printf '%b' '\x01\x80\xc2\0\0' "$1" '\x02\0\0\0\0\x02' "$2"
    head -c 50 /dev/zero
  } >"$WORK/message"
  inside host2 socat -u "OPEN:$WORK/message" INTERFACE:eth0
}
refused_frames() { nft list chain netdev leasehold refuse | grep "counter packets $1 "; }
nft insert rule netdev leasehold refuse iifname sub1 counter
link_frame '\0' '\0\x26'
link_frame '\x03' '\x88\x8e'
link_frame '\x0e' '\x88\xcc'
check "spanning tree, 802.1X and LLDP pass" refused_frames 0
link_frame '\x0e' '\0\x26'
link_frame '\x0e' '\x88\x63'
check "other frames are refused" refused_frames 2

guard remove 10.9.0.20 sub1 $MAC2
check "a host whose entry was removed is refused" not passes_ip host2

guard learn sub1
check "on an interface that learns everything passes" passes_ip host2
guard enforce sub1
check "and no longer when it enforces again" not passes_ip host2

# host2 plays 5,000 hosts.
inside host2 ip route add local 10.9.128.0/17 dev lo
before=$(grep -c ^refused "$WORK/guard.out") start=$SECONDS
inside host2 "$GUARD_BIN" flood 10.9.128.1 5000 10.9.0.1:9999
sleep 1
reports=$(($(grep -c ^refused "$WORK/guard.out") - before))
echo "      5,000 forged sources caused $reports reports"
check "forged sources are reported" [ $reports -gt 0 ]
check "but few of them" [ $reports -le $((200 + 100 * (SECONDS - start + 2))) ]

inside host1 busybox ping -q -A -c 20000 -w 60 10.9.0.1 >"$WORK/flood.out" &
pings=$!
reloads=0
while kill -0 $pings 2>/dev/null; do
  guard reload 100
  reloads=$((reloads + 100))
done
wait $pings || true
echo "      $reloads reloads, $(grep transmitted "$WORK/flood.out")"
check "reloads under traffic lose no packet" \
  grep -q '^20000 packets transmitted, 20000 packets received' "$WORK/flood.out"

check "nobody else has changed the table" not changed
nft flush ruleset
check "a removed table is noticed" within 5 changed 'removed rules'
check "a change says so too" says 'must be reloaded' add 10.9.0.30 sub0 $MAC1
guard load 20000
guard add 10.9.0.10 sub0 $MAC1
check "the host passes again" passes_ip host1
check "and its neighbour does not" not passes_ip host2

ip link del sub1
cable host2 sub1 $MAC2
becomes host2 $MAC2 10.9.0.20
# Some kernels guard a new interface without that.
load_for() { if at_most 1 changed "$1 has appeared"; then guard load 20000; fi; }
load_for sub1
check "an interface that was made again is guarded" not passes_ip host2
ip link set sub1 down name sub2
ip link set sub2 up
load_for sub2
check "and one that did not exist before" not passes_ip host2
ip link set sub2 down name sub1
ip link set sub1 up
load_for sub1

{ kill -9 "${mine[-1]}" && wait "${mine[-1]}"; } 2>/dev/null || true
check "without the program the host passes" passes_ip host1
check "and its neighbour does not" not passes_ip host2
start_guard
check "a new process finds the table" says "^= 10.9.0.10 sub0 $MAC1\$" read
guard load 1
check "a full table says so" says 'limit of 1 ' add 10.9.0.20 sub1 $MAC2
check "and who was there still passes" passes_ip host1
guard load 20000

guard many 10000
sed 's/^=/     /' "$WORK/answer"
guard route 10.9.0.40 sub0 $MAC1
check "a subscriber has a route" sh -c 'ip route show dev sub0 | grep -q "^10.9.0.40 "'
check "and a permanent neighbour entry" \
  sh -c "ip neigh show dev sub0 | grep -q '^10.9.0.40 lladdr $MAC1 PERMANENT'"
guard route 10.9.0.40 sub1 $MAC2
check "the route moves with the subscriber" says "10.9.0.40 sub1 $MAC2" routes
guard unroute 10.9.0.40 sub0 $MAC1
guard unroute 10.9.0.40 sub1 $MAC2
check "and is removed" says '^= $' routes

check "without the capability the program says so" sh -c \
  "setpriv --bounding-set -all '$GUARD_BIN' other sub0 </dev/null 2>&1 | grep -q CAP_NET_ADMIN"
check "a log group that is in use is named" sh -c \
  "'$GUARD_BIN' other sub0 </dev/null 2>&1 | grep -q 'group 100'"
guard remove_table
check "without the table everything passes again" passes_ip host2
frame "$VLAN_0" tagged2
check "also frames with the VLAN tag 0" within 5 heard tagged2
