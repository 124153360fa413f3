# lines.sh: a dual-stack leasehold-relay with one unnumbered interface for each subscriber; sourced, not run.
#
# Before: SUITE, LAB. Line N is the interface sN of the relay, and cN of client1.
# shellcheck shell=bash
export MODE=single IPV6=1
# shellcheck source=clients.sh
. ./clients.sh
server() { servers/leasehold.sh "$@"; }
relay() { ./relay.sh "$@"; }
story() { tail -n 20 "$STATE"/*.out "$STATE/relay.log" "$WORK/errors"; }
# A relay agent that is killed closes its packet sockets one by one, which takes much longer.
take_down() {
  relay stop
  server stop &>/dev/null || true
  ./lab.sh down
}
prepare_lab lines
chmod 711 "$WORK" # The relay agent is not root.
./lab.sh up
inside relay sysctl -qw net.ipv6.conf.default.accept_dad=0
inside client1 sysctl -qw net.ipv6.conf.default.disable_ipv6=1

add_lines() { # FIRST LAST
  seq "$1" "$2" | sed "s/.*/link add s& up type veth peer name c& netns $LAB-client1/" | inside relay ip -batch -
  seq -f 'link set c%.0f up' "$1" "$2" | inside client1 ip -batch -
}
line_section() { # NAME [KEYS]
  printf '%s\n' '[[interface]]' "name = '$1'" 'gateway = "10.16.0.1"' 'networks = ["10.16.0.0/12"]' \
    'link_address = "2001:db8:1::1"' "${2-guard6 = 'filter'}"
}
start_lines() { # COUNT [MORE OF relay.toml]
  {
    echo "relay = { servers = ['192.0.2.1', '2001:db8:ff::1'], state_dir = '$STATE/relay' }"
    echo 'guard = { host_routes = true, when_no_server = "closed" }'
    echo 'metrics = { listen = "127.0.0.1:9467" }'
    for number in $(seq "$1"); do line_section "s$number"; done
    echo "${2:-}"
  } >"$STATE/relay.toml"
  relay start
  within 300 says guard6 status &>>"$WORK/errors"
}
says() { relay ask "${@:2}" 2>&1 | grep -E "$1"; } # PATTERN COMMAND...
lease_lines() { seq -f 'c%.0f' "$1" | inside client1 xargs python3 lines.py 46 >"$WORK/leases"; } # COUNT
# has_entries route|neighbour COUNT [SELECTOR...]: each family has this many from the relay agent
has_entries() {
  for family in -4 -6; do
    [ "$(inside relay ip $family "$1" show proto 67 "${@:3}" | grep -cE 'scope link|via|PERMANENT')" = "$2" ] || return 1
  done
}
has_unserved() { # COUNT, in each family
  [ "$(inside relay curl -fs http://127.0.0.1:9467/metrics | grep -c "^leasehold_relay_unserved_interfaces.* $1\$")" = 2 ]
}
