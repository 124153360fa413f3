#!/usr/bin/env bash
# incomplete.sh: the relay agent with a server that may lack leases (incomplete.py), in both families.
#
# Usage: incomplete.sh
# Checks: the records of an incomplete bulk reply are used, and an open guard closes. Neither absence
# from such a reply nor silence removes a subscriber. Ignored queries do not block others. No recovery
# is claimed until a reply is complete.
# Environment: RELAY_BIN, default: debug/leasehold-relay in the target folder; KEEP=1 keeps the work
# folder. Exit status: 0 all checks passed, or nothing could be checked here (not root, no namespaces:
# it says so); 1 a check failed.
set -euo pipefail
cd "$(dirname "$0")"

SUITE="incomplete leasequery replies"
# shellcheck source=checks.sh
. ./checks.sh
if [ "${1:-}" != inside ]; then
  [ "$(id -u)" = 0 ] || skip "it needs root"
  unshare --net true 2>/dev/null || skip "this machine does not permit namespaces"
  exec unshare --net "$PWD/$(basename "$0")" inside
fi

mine=()
take_down() {
  [ ${#mine[@]} = 0 ] || kill "${mine[@]}" 2>/dev/null || true
  wait 2>/dev/null || true
}
story() { tail -n 30 "$WORK"/*.out "$WORK/errors"; }
work_folder incomplete

not() { ! "$@"; }
relay() { "$RELAY_BIN" "$1" --state-dir "$WORK/state" "${@:2}"; }
logged() { grep "$1" "$WORK/relay.out"; }
# shows COUNT TEXT: `status` has this many lines with the text
shows() { [ "$(relay status | grep -c "$2")" = "$1" ]; }
# has COUNT NUMBER: the table has the lease in this many families
has() { [ "$(relay list --family all | grep -cE "^(10\.9\.0\.|2001:db8:1::)$2[ /]")" = "$1" ]; }
answer_has() { relay ask "$1" | grep "$2"; } # ADDRESS TEXT

ip link set lo up
ip link add sub0 type veth peer name home
ip address add 10.9.0.1/24 dev sub0
ip address add 2001:db8:1::1/64 dev sub0 nodad
ip link set home up
ip link set sub0 up
mkdir "$WORK/state"
cat >"$WORK/relay.toml" <<TOML
[relay]
servers = ["127.0.0.1:1067", "[::1]:1547"]
state_dir = "$WORK/state"

[leasequery]
tcp_port = 1067
tcp_port6 = 1547

[[interface]]
name = "sub0"
guard6 = "filter"
TOML
"$RELAY_BIN" run "$WORK/relay.toml" &>"$WORK/relay.out" &
mine+=($!)
check "without a table and a server, both guards open" within 10 shows 2 OPEN

python3 incomplete.py "$WORK/complete" &>"$WORK/server.out" &
mine+=($!)
check "the status shows that the replies are incomplete" within 10 shows 2 INCOMPLETE
check "so does the log" logged bulk_leasequery_incomplete
check "their records are in the table" has 2 2
check "the server ignores a DHCPv4 query about a lease that it lacks" answer_has 10.9.0.4 "no answer"
check "and cannot tell in DHCPv6" answer_has 2001:db8:1::4 "cannot tell"
for address in 10.9.0.3 2001:db8:1::3; do
  check "the next query, about $address, is answered" answer_has $address "leased to"
done
check "which recovers that lease" has 2 3
check "both guards close" within 11 shows 0 OPEN
check "a lease that later replies omit stays" has 2 4
check "the status claims no recovery" shows 2 "not yet recovered"
check "nor does the log" not logged _recovered
check "the server is not taken for misconfigured" not logged leasequeries_ignored

touch "$WORK/complete"
check "a complete reply ends the recovery" within 60 shows 2 "table recovered"
check "and the warning" shows 0 INCOMPLETE
check "now the server's denial removes the lease that it knew" within 5 has 0 4
check "the others stay" has 2 2
