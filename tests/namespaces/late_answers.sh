#!/usr/bin/env bash
# late_answers.sh: measures which late answers real clients accept. No Leasehold server takes part.
#
# Usage: late_answers.sh
# Checks: the results are those in docs/reference/overload.md, on which the server's limits for deferred
# messages and the clients of the worst-day benchmark are based.
# Environment: KEEP=1 keeps the work folder. Exit status: 0 all checks passed, or nothing could be checked
# here (not root, no namespaces: it says so); 1 a check failed.
set -euo pipefail
cd "$(dirname "$0")"
DIRECT=$(python3 -B late_answers.py places)
# These are udhcpc's own defaults.
export LAB=lhlate$$ DIRECT UDHCPC_TRIES=3 UDHCPC_SECONDS=3

SUITE="late answers"
# shellcheck source=clients.sh
. ./clients.sh
# shellcheck source=clients6.sh
. ./clients6.sh
server() { :; }
story() { tail -n 40 "$WORK/errors"; }
prepare_lab late
./lab.sh up
inside server1 ethtool -K eth1 tx off >/dev/null

for place in $DIRECT; do
  echo "$place $(inside "$place" cat /sys/class/net/eth0/address)"
done >"$WORK/macs"
# DHCPv6 clients need a link-local address. The place that was connected last is the last to get one.
has_link_local() { [ -n "$(inside "$1" ip -6 addr show dev eth0 scope link -tentative)" ]; }
within 10 has_link_local "$place"

inside server1 python3 late_answers.py respond "$WORK" 2>>"$WORK/errors" &
responder=$!
within 10 test -e "$WORK/listening"
for place in $DIRECT; do
  case $place in
    4*) start_client "$place" "$(python3 late_answers.py program "$place")" 24 192.0.3.1 ;;
    6*) start_client6 "$place" "$(python3 late_answers.py program "$place")" ;;
  esac
done
wait $responder
check "the clients behave as documented" python3 late_answers.py judge "$WORK"
cat "$WORK/checks.out"
