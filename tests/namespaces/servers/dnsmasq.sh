#!/usr/bin/env bash
# dnsmasq.sh: a dnsmasq in the lab, as a DHCP server only.
#
# Verbs: see driver.sh. Settings: LEASE=7200 (seconds); LAST=10.16.255.255 (the first address is 10.16.1.0).
set -euo pipefail
# shellcheck source=driver.sh
. "$(dirname "$0")/driver.sh"
LAST=${LAST:-10.16.255.255}

names() { echo server1; }

launch() {
  exec ip netns exec "$LAB-$1" dnsmasq --keep-in-foreground --conf-file=/dev/null --port=0 --user=root \
    --pid-file= --no-ping --quiet-dhcp --log-facility=- --dhcp-authoritative --dhcp-lease-max=65536 \
    --dhcp-leasefile="$STATE/$1/leases" --dhcp-option=3,10.16.0.1 \
    --dhcp-range="10.16.1.0,$LAST,255.240.0.0,$LEASE"
}

is_ready() { inside server1 ss -uln | grep -q ':67 '; }

leases() { awk '{ print $3, $2 }' "$STATE/$1/leases"; }

drive "$@"
