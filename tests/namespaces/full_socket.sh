#!/usr/bin/env bash
# full_socket.sh: a server's link takes fewer DHCPACKs than the server commits, until its socket is full.
#
# Usage: full_socket.sh
# Checks: the log still commits, although its thread sends the DHCPACKs; when the link is quick again,
# the server sends all of them.
# Environment: LEASEHOLD_BIN, LOAD_BIN (leasehold-load), default: debug/ in the target folder;
# KEEP=1 keeps the work folder. Exit status: 0 all checks passed, or nothing could be checked here
# (not root, no namespaces: it says so); 1 a check failed.
set -euo pipefail
cd "$(dirname "$0")"
export LAB=lhsock$$ MODE=single
CLIENTS=2000

SUITE="full socket"
# shellcheck source=clients.sh
. ./clients.sh
server() { servers/leasehold.sh "$@"; }
story() { tail -n 10 "$STATE"/*.out "$WORK/errors"; }
prepare_lab full-socket
./lab.sh up
server fresh

load() { inside load "$LOAD_BIN" run --relay 10.16.0.2:67 --server 192.0.2.1:67 --count $CLIENTS "$@"; }
renew() { load --work renew --leases "$WORK/acks" --rate 5000 --linger 100ms; }
link_rate() { inside server1 tc qdisc replace dev eth0 root tbf rate "$1" burst 64k limit 100m; }
# metric PATTERN: the sum of all series that match
metric() { server metrics server1 | awk "/^leasehold_$1/"' { sum += $NF } END { print sum + 0 }'; }
renew_until_full() {
  renew
  inside server1 nstat -asz UdpSndbufErrors | awk '/Udp/ { exit !$2 }'
}
acks_sent() { metric 'dhcp_messages_total.*"ack"'; }
commits() {
  local before
  before=$(metric raft_applied_index)
  renew
  [ "$(metric raft_applied_index)" -gt "$before" ]
}
all_sent() { server metrics server1 | grep '^leasehold_dhcp_acks_pending 0$'; }

check "clients get leases" load --acks "$WORK/acks"
# ARP would wait in the same queue.
inside server1 ip neigh replace 192.0.2.21 dev eth0 lladdr "$(inside load cat /sys/class/net/eth0/address)"
inside load ip neigh replace 192.0.2.1 dev eth0 lladdr "$(inside server1 cat /sys/class/net/eth0/address)"
link_rate 8kbit || skip "this kernel cannot limit the rate of a link"
check "renewals fill the socket" within 120 renew_until_full
for round in 1 2; do check "the log still commits ($round)" within 10 commits; done
sent=$(acks_sent) pending=$(metric dhcp_acks_pending)
check "DHCPACKs wait" test "$pending" -gt $CLIENTS
link_rate 1gbit
check "with a quick link, none waits" within 30 all_sent
check "all of them were sent" test "$(acks_sent)" -ge $((sent + pending))
