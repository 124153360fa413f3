#!/usr/bin/env bash
# setup6.sh: `leasehold setup` for both families, and on a machine without IPv4.
#
# Each new server must answer a Solicit: the next `setup` on its link finds it, and refuses to go on.
# Environment: LEASEHOLD_BIN, default: debug/ in the target folder; KEEP=1 keeps the work folder.
# Exit status: 0 all checks passed, or nothing could be checked here; 1 a check failed.
set -euo pipefail
cd "$(dirname "$0")"
export LAB=lhset$$
SUITE="setup with IPv6"
# shellcheck source=clients.sh
. ./clients.sh
take_down() { ./lab.sh down; }
story() { tail -n 20 "$WORK"/*.out "$WORK/errors"; }
prepare_lab setup6
./lab.sh up
./lab.sh ipv6
for number in 1 2; do inside "client$number" ip addr add "fd00:5::$number/64" dev eth0 nodad; done

has_link_local() { [ -n "$(inside "$1" ip -6 addr show dev eth0 scope link -tentative)" ]; }
# setup_says WORDS PLACE [ARGUMENT]...
setup_says() {
  within 10 has_link_local "$2"
  inside "$2" "$LEASEHOLD_BIN" setup --yes --config "$STATE/$2.toml" --data "$STATE/$2" "${@:3}" \
    >"$WORK/$2.out" 2>&1 || true
  grep -q -- "$1" "$WORK/$2.out"
}
# found PROTOCOLS PLACE [ARGUMENT]...: without systemd, the operator starts the member and repeats the command
found() {
  setup_says "toml: written" "${@:2}" || return
  inside "$2" "$LEASEHOLD_BIN" serve --config "$STATE/$2.toml" >"$WORK/$2-serve.out" 2>&1 &
  disown
  within 60 setup_says "is serving $1 clients on eth0" "${@:2}"
}

check "a server for both families" found "DHCP and DHCPv6" server1 --family all
check "it answers in both" setup_says "is answering on .*192.0.2.1 and fe80:" server2 --family all
check "a machine without IPv4 needs no flag" found DHCPv6 client1
check "it answers" setup_says "is answering on .*fe80:" client2
check "a family that member.toml lacks is not ignored" setup_says 'add a \[dhcp\]' client1 --family all
check "an interface without IPv6 gets advice" setup_says "ip address add fd00" client3 eth0 --family ipv6
