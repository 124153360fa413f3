#!/usr/bin/env bash
# outages6.sh: the relay agent's DHCPv6 table after outages of real servers.
#
# Usage: outages6.sh
# Checks: a prefix passes to a new subscriber while a server is off. That server boots without
# contact, and the rebuilt table still has the new subscriber. After a restore, the relay agent keeps
# the subscribers that the backup lacks.
# Environment: LEASEHOLD_BIN, RELAY_BIN, default: debug/ in the target folder; KEEP=1 keeps the work
# folder. Exit status: 0 all checks passed, or nothing could be checked here; 1 a check failed.
set -euo pipefail
cd "$(dirname "$0")"
export LAB=lho6$$
SUITE="DHCPv6 relay agent after server outages"
# shellcheck source=clients.sh
. ./clients.sh
take_down() { ./lab.sh down; }
story() { tail -n 20 "$WORK"/*.out "$STATE/relay.log" "$WORK/errors"; }
prepare_lab outages6
chmod 711 "$WORK" # The relay agent is not root.
./lab.sh up
./lab.sh ipv6
cc -shared -fPIC -O2 -o "$WORK/new_boot.so" ../cluster/new_boot.c

at() { LEASEHOLD_DATA=$STATE/$1 inside "$1" "$LEASEHOLD_BIN" "${@:2}"; } # PLACE COMMAND...
configure() {                                                            # PLACE HOST ID
  cat >"$STATE/$1.toml" <<TOML
member = { id = $3, name = "member$3", data_dir = "$STATE/$1" }
peer.listen = "[2001:db8:ff::$2]:6747"
dhcp6.listen = ["[2001:db8:ff::$2]:547"]
leasequery.listen_tcp = ["2001:db8:ff::$2"]
TOML
}
boot() { # PLACE
  ./lab.sh run "$1" env "LD_PRELOAD=$WORK/new_boot.so" "$LEASEHOLD_BIN" serve --config "$STATE/$1.toml" &>>"$WORK/$1.out" &
  disown
  within 30 at "$1" console &>>"$WORK/errors"
}
is_off() { [ -z "$(./lab.sh pids "$1")" ]; }
power_off() { ./lab.sh pids "$1" | xargs kill -9 && within 30 is_off "$1"; }
# apply POOL...: each pool is a prefix, from which /56 prefixes are delegated
apply() {
  {
    echo 'cluster = { mclt = "10s", margin = "1s" }'
    echo 'leasequery.permitted = ["2001:db8:ff::20/128"]'
    for pool in "$@"; do printf '[[prefix_pool]]\nname = "%s"\nprefix = "%s"\nlength = 56\n' "${pool//[:\/]/-}" "$pool"; done
    printf '[[subnet6]]\nprefix = "2001:db8:1::/64"\npools = ["2001:db8:1::/64"]\n'
    echo "prefix_pools = [$(printf '"%s",' "${@//[:\/]/-}")]"
  } >"$STATE/network.toml"
  within 30 at server1 config apply --replaces any --yes "$STATE/network.toml" &>>"$WORK/errors"
}
has_redundancy() { at server1 status | grep "Redundant"; }

relay() { ./relay.sh "$@"; }
says() { relay ask "${@:2}" | grep -E "$1"; } # PATTERN COMMAND...
start_relay6() {                              # SERVER...
  cat >"$STATE/relay.toml" <<TOML
relay = { servers = [$(printf '"%s",' "$@")], state_dir = "$STATE/relay" }
interface = [{ name = "eth1", guard6 = "filter" }]
TOML
  relay start
  within 10 relay ask status &>>"$WORK/errors"
}

dhclient6() { # PLACE OPTION
  inside "$1" timeout 5 dhclient -6 -N -P -D LL "$2" -sf /bin/true -lf "$WORK/$1.leases" -pf "$WORK/$1.pid" eth0
}
leased() { awk -v key="ia$2" '$1 == key { found = $2 } END { print found }' "$WORK/$1.leases"; } # PLACE addr|prefix
mac() { inside "$1" cat "/sys/class/net/eth0/address"; }
# The client ends without a release, so that no renewal can correct the table.
connect() { # PLACE
  rm -f "$WORK/$1.leases" "$WORK/$1.pid"
  dhclient6 "$1" -1 && within 5 test -s "$WORK/$1.pid" && kill "$(cat "$WORK/$1.pid")" && rm "$WORK/$1.pid" &&
    [ -n "$(leased "$1" prefix)" ] && [ -n "$(leased "$1" addr)" ]
}
# dhclient does not wait for the reply to its Release, so the caller repeats this.
release6() { # PLACE
  local prefix leases
  prefix=$(leased "$1" prefix)
  cp "$WORK/$1.leases" "$WORK/bound.leases"
  dhclient6 "$1" -r
  mv "$WORK/bound.leases" "$WORK/$1.leases"
  leases=$(at server1 lease list --family ipv6) && ! grep "^$prefix  *active" <<<"$leases"
}
link_local() { inside "$1" ip -j -6 addr show dev eth0 scope link | jq -r '.[].addr_info[].local // empty'; }
# is_subscriber PLACE: the table has its address and its prefix, and the prefix is routed to it
is_subscriber() {
  says "^$(leased "$1" addr)[ /].* $(mac "$1") " list && says "^$(leased "$1" prefix) .* $(mac "$1") " list &&
    inside relay ip -6 route show proto 67 | grep -F "$(leased "$1" prefix) via $(link_local "$1") "
}
# reports HOST PLACE: this server says that the only prefix is leased to the client
reports() { says "ff::$1\].* is leased to .*$(mac "$2")" ask "${ONLY_PREFIX%/*}"; }

ONLY_PREFIX=2001:db8:100::/56
configure server1 1 1
configure server2 2 2
cat >"$STATE/witness.toml" <<TOML
member = { id = 3, name = "witness", role = "witness", data_dir = "$STATE/witness" }
peer.listen = "[2001:db8:ff::3]:6747"
TOML
for place in server1 server2 witness; do boot $place; done
at server1 cluster init >>"$WORK/checks.out"
for place in server2 witness; do
  at server1 cluster token | at $place cluster join --peer '[2001:db8:ff::1]:6747' >>"$WORK/checks.out"
done
apply $ONLY_PREFIX
check "the cluster is redundant" within 30 has_redundancy
start_relay6 2001:db8:ff::1 2001:db8:ff::2

# proves [AV-T4]
check "the first subscriber gets the only prefix" within 10 connect client1
check "the second server knows that" within 5 reports 2 client1
power_off server2
inside server2 nft 'add table ip6 cut; add chain ip6 cut in { type filter hook input priority 0; }
  add rule ip6 cut in tcp dport 6747 drop; add rule ip6 cut in tcp sport 6747 drop'
check "the subscriber releases it while that server is off" within 10 release6 client1
check "after the hold-down, a second subscriber gets it" within 30 connect client2
# If ages omitted the outage, the second server's record would now look much newer.
sleep 10
boot server2
relay kill
relay forget
start_relay6 2001:db8:ff::2 2001:db8:ff::1
check "the relay agent rebuilds its table" within 10 says "table recovered" status
check "the second server boots without contact, and sends its leases" within 10 says 'ff::2\].*: answers' status
check "the table has the second subscriber" within 5 is_subscriber client2
check "although that server reports the first one" within 5 reports 2 client1
check "which does not change the table" is_subscriber client2

# proves [AV-I6]
power_off server2
relay stop
start_relay6 2001:db8:ff::1
apply $ONLY_PREFIX 2001:db8:200::/48
at server1 cluster backup "$WORK/backup" --no-password &>>"$WORK/checks.out"
for place in client1 client3; do
  check "$place gets its leases after the backup" within 10 connect $place
done
power_off server1
power_off witness
# The relay agent ignores a denial within 2 s of a lease's transaction.
sleep 3
rm -r "$STATE/server1"
configure server1 1 4
at server1 cluster restore "$WORK/backup" --config "$STATE/server1.toml" --resume --yes &>>"$WORK/checks.out"
boot server1
check "the relay agent's next poll gets an incomplete reply" within 60 says INCOMPLETE status
check "the restored server reports the subscriber in the backup" reports 1 client2
for place in client1 client3; do
  for lease in "$(leased $place addr)" "$(leased $place prefix)"; do
    check "it does not deny $lease" says "cannot tell" ask "${lease%/*}"
  done
done
for place in client1 client2 client3; do check "$place is still a subscriber" is_subscriber $place; done

relay stop
start_relay6 2001:db8:ff::1
check "a restarted relay agent gets an incomplete reply too" within 10 says INCOMPLETE status
for place in client1 client3; do
  prefix=$(leased $place prefix)
  check "and no denial of $prefix" says "cannot tell" ask "${prefix%/*}"
  check "so it keeps the saved leases of $place" is_subscriber $place
done
