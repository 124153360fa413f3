#!/usr/bin/env bash
# irregular.sh: Kea, dhcpd, dnsmasq and Leasehold get the same messages that are not as the RFCs want them.
#
# Usage: irregular.sh
# Checks: Leasehold gives a lease to every client that two of the others give one to, unless
# docs/reference/irregular-messages.md has the reason why not.
# Environment: SEED=1 and CLIENTS=600 choose the messages; LEASEHOLD_BIN, default: debug/ in the target
# folder; KEEP=1 keeps the work folder. Exit status: 0 all checks passed, or nothing could be checked here
# (not root, no namespaces: it says so); 1 a check failed.
set -euo pipefail
cd "$(dirname "$0")"
export LAB=lhodd$$ MODE=single LAST=10.16.255.255
SEED=${SEED:-1} CLIENTS=${CLIENTS:-600}

SUITE="irregular messages"
# shellcheck source=clients.sh
. ./clients.sh
server() { "servers/${driver:-leasehold}.sh" "$@"; }
story() { tail -n 40 "$WORK/errors"; }
prepare_lab irregular
./lab.sh up

play() { inside load python3 irregular.py play "$SEED" "$CLIENTS" >"$WORK/$driver.served"; }
for driver in kea isc dnsmasq leasehold; do
  server fresh
  check "$driver serves regular clients, before and after the others" play
  server stop
done
check "Leasehold serves whom two others serve" \
  python3 irregular.py judge "$SEED" "$CLIENTS" "$WORK"/{leasehold,kea,isc,dnsmasq}.served
cat "$WORK/checks.out"
