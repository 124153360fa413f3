#!/usr/bin/env bash
# install-packages.sh: installs, from Debian's own packages, what the build and the tests need
# and this machine lacks. None of their services is started, or left enabled for the next boot.
#
# Usage: install-packages.sh [build] [demo] [peers] [console] [monitoring] [netbox] [kea-api] [kerberos] [samba] [profiles] [rpm] [shellcheck] [python] [node]
#        (none named: build and peers)
#   build  what compiling the workspace needs beside the Rust toolchain (RocksDB: clang, libclang)
#   demo   the network tools with which root gets an access concentrator in `leasehold demo`
#   monitoring  Prometheus, for the suite of the alerts
#   peers  what the network-namespace suite and the bench run: DHCP clients, relays and servers
#          that we did not write, a dissector, and the network tools
#   kea-api  Kea with its control agent and kea-shell, for tests/kea-api
#   profiles  llvm-profdata, for ops/deploy/build.sh
#   rpm    rpmbuild and the image's Kerberos library, for ops/deploy/package.sh
#   console  the browser that tests the console
#   netbox  the databases of NetBox
#   kerberos, samba  BIND, MIT Kerberos and Samba, for the tests of GSS-TSIG
#   `shellcheck`, python, node  for tests/lint/run.sh
# Run by a user who is not root it uses sudo, and says what to do where there is none.
# Exit status: 0 everything named is installed, 1 something is missing and could not be had.
set -euo pipefail

BUILD=(build-essential pkg-config clang libclang-dev curl ca-certificates tzdata)
PEERS=(iproute2 nftables ethtool procps socat jq iputils-ping iputils-arping tcpdump tshark isc-dhcp-relay isc-dhcp-client udhcpc
  dhcpcd-base systemd systemd-container mmdebstrap skopeo podman openssl expect isc-dhcp-server kea-dhcp4-server kea-admin kea-common kea-doc knot knot-dnsutils age
  dnsmasq-base python3 lintian e2fsprogs rpm kea-dhcp6-server wide-dhcpv6-client dibbler-client ansible-core)
KEA_API=(iproute2 python3-venv kea-dhcp4-server kea-dhcp6-server kea-ctrl-agent)
CONSOLE=(chromium chromium-driver python3-selenium python3-pytest fonts-open-sans ieee-data)
KERBEROS=(iproute2 bind9 bind9-dnsutils krb5-kdc krb5-admin-server libgssapi-krb5-2 libfaketime)
SAMBA=(samba samba-ad-provision samba-dsdb-modules samba-vfs-modules winbind)

[ $# -gt 0 ] || set -- build peers
wanted=()
for group in "$@"; do
  case $group in
    build) wanted+=("${BUILD[@]}") ;;
    demo) wanted+=(iproute2) ;;
    peers) wanted+=("${PEERS[@]}") ;;
    console) wanted+=("${CONSOLE[@]}") ;;
    kea-api) wanted+=("${KEA_API[@]}") ;;
    kerberos) wanted+=("${KERBEROS[@]}") ;;
    samba) wanted+=("${SAMBA[@]}") ;;
    profiles) wanted+=(llvm-19) ;;
    rpm) wanted+=(rpm libgssapi-krb5-2) ;;
    shellcheck) wanted+=(shellcheck) ;;
    python) wanted+=(python3-venv) ;;
    node) command -v npm >/dev/null || wanted+=(nodejs npm) ;;
    monitoring) wanted+=(prometheus) ;;
    netbox) wanted+=(iproute2 postgresql libpq-dev redis-server) ;;
    *) sed -n '2,/^set -eu/p' "$0" | sed '$d; s/^# \{0,1\}//' >&2; exit 2 ;;
  esac
done

installed() { [ "$(dpkg-query -W -f '${db:Status-Abbrev}' "$1" 2>/dev/null)" = "ii " ]; }

missing=()
for package in "${wanted[@]}"; do installed "$package" || missing+=("$package"); done
[ ${#missing[@]} -gt 0 ] || exit 0
echo "install-packages.sh: installing ${missing[*]}" >&2

command -v apt-get >/dev/null || {
  echo "install-packages.sh: no apt-get here; install by hand: ${missing[*]}" >&2
  exit 1
}
as_root=()
if [ "$(id -u)" != 0 ]; then
  command -v sudo >/dev/null || {
    echo "install-packages.sh: run as root: apt-get install ${missing[*]}" >&2
    exit 1
  }
  as_root=(sudo)
fi

# Prints the links that start services at boot, for systemd and for init scripts.
enabled_services() {
  printf '%s\n' /etc/systemd/{system,user}/*.{wants,requires}/* /etc/rc[2-5S].d/S* | sort
}
shopt -s nullglob
enabled_before=$(enabled_services)
own_policy=
restore_services() {
  local link
  comm -13 <(echo "$enabled_before") <(enabled_services) | while read -r link; do
    case $link in
      /etc/rc*) "${as_root[@]}" mv "$link" "${link%/*}/K01${link##*/S??}" ;;
      *) "${as_root[@]}" rm "$link" ;;
    esac
  done
  [ -z "$own_policy" ] || "${as_root[@]}" rm -f "$own_policy"
}
trap restore_services EXIT

# A DHCP server that Debian starts on installation would answer on the machine's real network:
# a policy-rc.d that forbids every start stands while apt works, unless the machine has its own.
policy=/usr/sbin/policy-rc.d
if ! [ -e $policy ]; then
  printf '#!/bin/sh\nexit 101\n' | "${as_root[@]}" tee $policy >/dev/null
  "${as_root[@]}" chmod 755 $policy
  own_policy=$policy
fi
# An installation that somebody broke off would make apt refuse everything; finishing it is safe.
"${as_root[@]}" env DEBIAN_FRONTEND=noninteractive dpkg --configure -a >/dev/null 2>&1 || true
install=("${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -o DPkg::Lock::Timeout=300
  install -y --no-install-recommends "${missing[@]}")
"${install[@]}" >/dev/null 2>&1 || {
  "${as_root[@]}" apt-get -o DPkg::Lock::Timeout=300 update >/dev/null
  "${install[@]}"
}
