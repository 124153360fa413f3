#!/usr/bin/env bash
# moving.sh: docs/operate/moving-in.md, word for word, in network namespaces: an ISC dhcpd or a Kea has
# clients, and a pair with a witness takes over its addresses.
#
# Usage: moving.sh [isc|kea]...     (default: both, one after the other)
# The old server has 1,000 clients of the load generator, udhcpc and dhclient behind ISC dhcrelay, and dhclient
# on its own link. Of these, 256 are in a class with a pool of its own, and 101 are hosts with addresses.
# Checks: the configuration, the hosts and the leases are imported. New clients come before the old ones renew,
# and the pools have little room. Every old client renews with its address, no address has two holders, and
# nobody gets a DHCPNAK. Then the way back: the old server knows every lease that the pair made. The example
# configurations of Debian's packages are imported, too.
# Environment: LEASEHOLD_BIN, LOAD_BIN (leasehold-load), default: debug/ in the target folder; KEEP=1 keeps
# the work folder. Exit status: 0 all checks passed, or nothing could be checked here (not root, no
# namespaces: it says so); 1 a check failed.
set -euo pipefail
cd "$(dirname "$0")"
[ $# -gt 0 ] || set -- isc kea
if [ $# -gt 1 ]; then
  status=0
  for each in "$@"; do "./$(basename "$0")" "$each" || status=1; done
  exit $status
fi
OLD=$1
case $OLD in isc | kea) ;; *) sed -n '2,/^set -eu/p' "$0" | sed '$d; s/^# \{0,1\}//' >&2; exit 2 ;; esac
export LAB=lhmoving$$ MODE=witness DIRECT="old direct"
SUITE="moving in from $OLD"
# shellcheck source=clients.sh
. ./clients.sh
server() { servers/leasehold.sh "$@"; }
story() { tail -n 10 "$WORK"/old.out "$STATE"/*.out "$WORK"/*.log "$WORK/errors"; }
prepare_lab moving
FILES=$STATE/files PAGE=$PWD/../../docs/operate/moving-in.md
mkdir -p "$STATE/old" "$FILES"
# As the page writes it, in a folder with copies of the old server's files.
leasehold() { (cd "$FILES" && LEASEHOLD_DATA=$STATE/server1/data inside server1 "$LEASEHOLD_BIN" "$@"); }

# The old server is at 192.0.2.9 for relay agents, and at 192.0.3.9 for clients on its link.
./lab.sh up
./lab.sh plug old eth1 servers
inside client2 ip link set eth0 address 02:00:00:00:00:02
./lab.sh plug relay eth2 links
inside relay ip addr add 192.0.3.20/24 dev eth2
# addresses PLACE add|del INTERFACE INTERFACE: the old server's, for relay agents and for its link
addresses() {
  inside "$1" ip address "$2" 192.0.2.9/24 dev "$3"
  inside "$1" ip address "$2" 192.0.3.9/24 dev "$4"
}
announce() { # PLACE INTERFACE INTERFACE
  inside "$1" arping -q -U -c 1 -I "$2" 192.0.2.9
  inside "$1" arping -q -U -c 1 -I "$3" 192.0.3.9
}
give_to_old() {
  addresses old add eth1 eth0
  inside old ip route add 10.16.0.0/12 via 192.0.2.20
  inside old ip route add 10.16.0.2/31 via 192.0.2.21
}
give_to_old

old_isc() {
  cat <<'CONF'
authoritative;
ddns-update-style none;
ping-check false;
default-lease-time 3600;
max-lease-time 7200;
option domain-name "example.net";
option dhcp-renewal-time 8;

class "phones" {
  match if substring(option vendor-class-identifier, 0, 5) = "udhcp";
  option domain-name "phones.example.net";
}
class "north" { match if substring(option agent.circuit-id, 2, 1) = 01; }

subnet 192.0.2.0 netmask 255.255.255.0 { }
subnet 192.0.3.0 netmask 255.255.255.0 {
  option routers 192.0.3.20;
  range 192.0.3.100 192.0.3.200;
}
subnet 10.16.0.0 netmask 255.240.0.0 {
  option routers 10.16.0.1;
  pool { allow members of "north"; range 10.17.0.0 10.17.1.63; }
  pool { deny members of "north"; range 10.16.1.0 10.16.4.0; }
}
host printer {
  hardware ethernet 02:00:00:00:00:02;
  fixed-address 10.18.1.2;
  option domain-name "printers.example.net";
}
CONF
  for number in {0..99}; do
    printf 'host line-%d { hardware ethernet 02:5a:00:00:03:%02x; fixed-address 10.18.0.%d; }\n' \
      "$number" "$number" "$number"
  done
}
old_kea() {
  local number
  cat <<CONF
{ "Dhcp4": {
  "interfaces-config": { "interfaces": [ "eth0", "eth1" ] },
  "lease-database": { "type": "memfile", "name": "$STATE/old/kea-leases4.csv" },
  "authoritative": true,
  "valid-lifetime": 3600, "renew-timer": 8, "rebind-timer": 3000,
  "option-data": [ { "name": "domain-name", "data": "example.net" } ],
  "client-classes": [
    { "name": "phones", "test": "substring(option[60].hex, 0, 5) == 'udhcp'",
      "option-data": [ { "name": "domain-name", "data": "phones.example.net" } ] },
    { "name": "north", "test": "substring(relay4[1].hex, 2, 1) == 0x01" },
    { "name": "others", "test": "not member('north')" } ],
  "subnet4": [
    { "id": 1, "subnet": "192.0.3.0/24", "pools": [ { "pool": "192.0.3.100-192.0.3.200" } ],
      "option-data": [ { "name": "routers", "data": "192.0.3.20" } ] },
    { "id": 2, "subnet": "10.16.0.0/12",
      "option-data": [ { "name": "routers", "data": "10.16.0.1" } ],
      "pools": [ { "pool": "10.17.0.0-10.17.1.63", "client-class": "north" },
        { "pool": "10.16.1.0-10.16.4.0", "client-class": "others" } ],
      "reservations": [
CONF
  for number in {0..99}; do
    printf '{ "hw-address": "02:5a:00:00:03:%02x", "ip-address": "10.18.0.%d" },\n' "$number" "$number"
  done
  cat <<'CONF'
        { "hw-address": "02:00:00:00:00:02", "ip-address": "10.18.1.2", "hostname": "printer",
          "option-data": [ { "name": "domain-name", "data": "printers.example.net" } ] } ] } ]
} }
CONF
}
start_old() {
  local run=(ip netns exec "$LAB-old")
  case $OLD in
    isc)
      touch "$STATE/old/dhcpd.leases"
      exec "${run[@]}" dhcpd -f -4 -q -cf "$STATE/old/dhcpd.conf" -lf "$STATE/old/dhcpd.leases" \
        --no-pid eth0 eth1 >>"$WORK/old.out" 2>&1 &
      ;;
    kea)
      export KEA_PIDFILE_DIR=$STATE/old KEA_LOCKFILE_DIR=$STATE/old KEA_LOGGER_DESTINATION=$WORK/old.out
      exec "${run[@]}" kea-dhcp4 -c "$STATE/old/kea-dhcp4.conf" >>"$WORK/old.out" 2>&1 &
      ;;
  esac
  old=$!
  mine+=("$old")
  within 10 sh -c "ip netns exec $LAB-old ss -uln | grep -q ':67 '"
}

# load NAME ARGUMENT...: the load generator; every exchange must end, and without a DHCPNAK
load() {
  inside load "$LOAD_BIN" run "${relays[@]}" --retransmit 1s --duration 60s --linger 20s \
    --acks "$WORK/$1" "${@:2}" >"$WORK/$1.json" 2>>"$WORK/errors" &&
    jq -e '.unfinished == 0 and .duplicates == 0 and .naks == 0' "$WORK/$1.json"
}
relays=(--relay 10.16.0.2:67 --relay 10.16.0.3:67)
# renewed NAME ARGUMENT...: each client of the file "held" renews once, and gets the address that it had. The
# generator takes leases at random, so it goes on with those that are left.
renewed() {
  local all=$WORK/$1 left=$WORK/left
  cp "$WORK/held" "$left"
  head -n 1 "$left" >"$all"
  while [ "$(wc -l <"$left")" -gt 1 ]; do
    load round "${@:2}" --work renew --leases "$left" --count $(($(wc -l <"$left") - 1)) || return 1
    tail -n +2 "$WORK/round" >>"$all"
    awk -F, 'NR == FNR { seen[$5]; next } FNR == 1 || !($5 in seen)' "$WORK/round" "$left" >"$left.next"
    mv "$left.next" "$left"
  done
  [ "$(holders "$all")" = "$(holders "$WORK/held")" ]
}
holders() { awk -F, '$3 == "dora" || $3 == "renew" { print $4, $5 }' "$1" | sort -u; }
# Since `moment`. dhclient renews every 8 s; udhcpc is told to.
real_clients_renew() {
  local place
  kill -USR1 "${pid[client1]}"
  for place in "${real[@]}"; do
    check "$place renews" within 30 events "$place" renew "$moment"
    check "$place has the same address" [ "$(address_of "$place")" = "${before[$place]}" ]
  done
}
domain_of() { awk 'END { print $4 }' "$WORK/$1.events"; }
consistent() { # Every member knows every promise; a machine without spare time may need a moment.
  local member lists=()
  for member in server1 server2 witness; do
    server admin $member lease list --output json >"$WORK/$member.json"
    lists+=(--leases "$WORK/$member.json")
  done
  "$LOAD_BIN" check --acks "$WORK/before" --acks "$WORK/new" --acks "$WORK/renewed" "${lists[@]}"
}
no_nak() { # SERVER
  inside "$1" curl -fs -H "@$STATE/$1/data/authorization" http://127.0.0.1:6780/metrics |
    grep '^leasehold_dhcp_messages_total' >"$WORK/messages" &&
    grep -q 'type="ack".* [1-9]' "$WORK/messages" && ! grep 'type="nak".* [1-9]' "$WORK/messages"
}

# The commands and files of the page that differ between the old servers.
case $OLD in
  isc) format=isc-dhcpd config=dhcpd.conf leases=dhcpd.leases examples=(
    /etc/dhcp/dhcpd.conf /usr/share/doc/isc-dhcp-server/examples/*) ;;
  kea) format=kea config=kea-dhcp4.conf leases=kea-leases4.csv examples=(
    /etc/kea/kea-dhcp4.conf /usr/share/doc/kea/examples/kea4/*) ;;
esac
# from_page FILE: writes a file that the page shows as `# cat > FILE`
from_page() {
  awk -v begin="   # cat > $1 <<'END'" '$0 == begin { on = 1; next } /^   END$/ { on = 0 } on' "$PAGE" >"$FILES/$1"
  [ -s "$FILES/$1" ]
}
# imports ARGUMENT... FOLDER: every statement is carried over
imports() { leasehold import "$format" "$@" && ! grep -A 20 '^NOT CARRIED OVER' "$FILES/${*: -1}/review.txt"; }

"old_$OLD" >"$STATE/old/$config"
start_old
start_relay 192.0.2.9
real=(client1 client2 direct)
start_client client1 udhcpc 12 10.16.0.1
start_client client2 dhclient 12 10.16.0.1
start_client direct dhclient 24 192.0.3.20
check "1,000 clients have leases of the old server" load before --server 192.0.2.9:67 --count 1000
declare -A before
for place in "${real[@]}"; do
  check "$place has one" within 20 events "$place" bound
  before[$place]=$(address_of "$place")
done

# 1. Import the configuration
for each in "${examples[@]}"; do
  check "$(basename "$each") is imported" \
    leasehold import "$format" "$each" --into "examples/$(basename "$each")"
done
cp "$STATE/old/$config" "$FILES"
check "the configuration is imported" imports "$config" --into site

# 2. Start the new servers
NETWORK=$FILES/site/network.toml server fresh
check "the hosts are imported" leasehold host import site/hosts.jsonl

# 3. Change over
kill "$old"
wait "$old" || true
addresses old del eth1 eth0
cp "$STATE/old/$leases"* "$FILES"
check "the leases are imported" imports "$config" --leases "$leases" --into change
check "the new servers have them" leasehold lease import change/leases.jsonl
addresses server1 add eth0 eth1
announce server1 eth0 eth1
sed -i 's/^listen = \["192.0.2.1:67"/&, "192.0.2.9:67", "192.0.3.9:67"/
  s/^server_id = .*/server_id = "192.0.2.9"/' "$STATE/server1/member.toml"
for number in 1 2; do
  sed -i "/^\[dhcp\]/a interfaces = [\"eth1\"]" "$STATE/server$number/member.toml"
  server end server$number
  server again server$number
  server ready
done
moment=$(date +%s.%N)

to=(--server 192.0.2.9:67 --server 192.0.2.2:67)
cp "$WORK/before" "$WORK/held"
check "60 new clients have leases" load new "${to[@]}" --first-client 2000 --count 60
check "the 1,000 clients renew with their addresses" renewed renewed "${to[@]}"
real_clients_renew
check "client1 has the domain of its class" [ "$(domain_of client1)" = phones.example.net ]
check "client2 has the domain that it has as a host" [ "$(domain_of client2)" = printers.example.net ]
check "direct has the domain of everybody" [ "$(domain_of direct)" = example.net ]

# 4. Look after it
for number in 1 2; do
  check "server$number sent no DHCPNAK" no_nak server$number
done
check "no promise is lost, and no address has two holders" within 30 consistent

# Go back
for number in 1 2; do server end server$number; done
addresses server1 del eth0 eth1
# shellcheck disable=SC2016 # eval expands it.
check "the witness exports the leases" eval 'server admin witness lease export >"$FILES/back.jsonl"'
server end witness
case $OLD in
  isc)
    check "to-dhcpd.jq is on the page" from_page to-dhcpd.jq
    (cd "$FILES" && jq -r -f to-dhcpd.jq back.jsonl) >"$STATE/old/dhcpd.leases"
    check "dhcpd accepts the lease file" \
      dhcpd -T -cf "$STATE/old/dhcpd.conf" -lf "$STATE/old/dhcpd.leases"
    ;;
  kea)
    check "to-kea.jq is on the page" from_page to-kea.jq
    sed -i 's/^{ "Dhcp4": {/& "sanity-checks": { "lease-checks": "fix" },/' "$STATE/old/kea-dhcp4.conf"
    rm -f "$STATE/old"/kea-leases4.csv.*
    (
      grep -o 'echo address.*' "$PAGE" | sed 's/^echo //; s/ .$//'
      cd "$FILES" && jq -r -f to-kea.jq back.jsonl
    ) >"$STATE/old/kea-leases4.csv"
    ;;
esac
give_to_old
announce old eth1 eth0
start_old
tail -n +2 "$WORK/new" >>"$WORK/held"
moment=$(date +%s.%N)
check "50 new clients have leases of the old server" load newer --server 192.0.2.9:67 --first-client 3000 --count 50
check "all 1,060 clients renew at the old server" renewed back --server 192.0.2.9:67
real_clients_renew
