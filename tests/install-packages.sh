#!/usr/bin/env bash
# install-packages.sh: installs what the build and the tests need and this machine lacks.
#
# Usage: install-packages.sh GROUP...      (default: build peers)
# These groups look for working tools, and install the missing ones with apt-get or dnf:
#   build       compilers, libclang, CA certificates, time zone data; curl if Rust must be downloaded
#   test        what `make test` runs in addition
#   demo        the tools for the access concentrator that `leasehold demo` starts as root
# These groups are lists of Debian packages. Their services are neither started nor enabled:
#   peers       third-party DHCP clients, relays and servers, and network tools
#   monitoring  Prometheus
#   console     the browser that tests the console
#   kea-api     Kea with its control agent and kea-shell
#   netbox      the databases of NetBox
#   radius      FreeRADIUS
#   kerberos, samba  BIND, MIT Kerberos and Samba, for the tests of GSS-TSIG
#   rpm         the packaging tools and the image's Kerberos library, for ops/deploy/package.sh
#   python, shellcheck  for tests/lint/run.sh
# No package is removed, and one is upgraded only if a new package requires that. Without root or
# passwordless sudo, the script prints the command to run. It never prompts.
# Exit status: 0 nothing is missing now, 1 something is, 2 unknown group.
set -euo pipefail
shopt -s nullglob
# shellcheck source=../storage/build-env.sh
. "$(dirname "$0")/../storage/build-env.sh"

PEERS=(iproute2 nftables ethtool procps socat curl jq iputils-ping iputils-arping tcpdump tshark
  isc-dhcp-relay isc-dhcp-client udhcpc dhcpcd-base systemd systemd-container mmdebstrap skopeo
  podman openssl expect isc-dhcp-server kea-dhcp4-server kea-admin kea-common kea-doc knot
  knot-dnsutils age dnsmasq-base python3 lintian e2fsprogs dpkg-dev rpm kea-dhcp6-server
  wide-dhcpv6-client dibbler-client ansible-core)
KEA_API=(iproute2 python3-venv kea-dhcp4-server kea-dhcp6-server kea-ctrl-agent)
CONSOLE=(chromium chromium-driver python3-selenium python3-pytest fonts-open-sans ieee-data)
KERBEROS=(iproute2 bind9 bind9-dnsutils krb5-kdc krb5-admin-server libgssapi-krb5-2 libfaketime)
SAMBA=(samba samba-ad-provision samba-dsdb-modules samba-vfs-modules winbind)

say() { printf 'install-packages.sh: %s\n' "$@" >&2; }
fail() {
  say "$@"
  exit 1
}
have() { command -v "$1" >/dev/null; }

# Probes

c_compiler_works() {
  local compiler
  read -ra compiler <<<"${CC:-cc}"
  # rustc links with `cc`, whatever CC says.
  have cc && printf '#include <stdio.h>\nint main(void) { return puts(""); }\n' |
    "${compiler[@]}" -x c - -o "$work/c"
}

cxx_compiler_works() {
  local compiler
  read -ra compiler <<<"${CXX:-c++}"
  "${compiler[@]}" -std=c++20 -x c++ - -o "$work/c++" <<'END'
#include <concepts>
enum class Status { ok };
int main() { using enum Status; std::integral auto code = int(ok); delete new int; return code; }
END
}

# Prints the library that bindgen loads: the newest in the folders that the crate clang-sys searches.
find_libclang() {
  local folders=() folder file version newest=-1 found=''
  if [ -f "${LIBCLANG_PATH:-}" ]; then
    echo "$LIBCLANG_PATH"
    return
  elif [ -n "${LIBCLANG_PATH:-}" ]; then
    folders=("$LIBCLANG_PATH")
  else
    IFS=: read -ra folders <<<"${LD_LIBRARY_PATH:-}:${LIBRARY_PATH:-}"
    if folder=$("${LLVM_CONFIG_PATH:-llvm-config}" --prefix 2>/dev/null); then
      folders=("$folder"/lib{,64} "${folders[@]}")
    fi
    folders+=(/usr/local/llvm*/lib*/ /usr{/local,}/lib*/{*/*/,*/,})
  fi
  for folder in "${folders[@]}"; do
    for file in "$folder"/libclang{,-[0-9]*}.so*; do
      version=0
      [[ ! ${file##*/} =~ [0-9]+ ]] || version=${BASH_REMATCH[0]}
      # The fifth byte of an ELF file tells 32-bit from 64-bit.
      if ((version > newest)) && [ -f "$file" ] &&
        [ "$(od -An -j4 -N1 "$file")" = "$(od -An -j4 -N1 "$BASH")" ]; then
        newest=$version found=$file
      fi
    done
  done
  [ -n "$found" ] && echo "$found"
}

# Distributions package the library apart from its own headers, so this parses what RocksDB includes.
libclang_works() {
  local library compiler headers
  library=$(find_libclang) || return 1
  read -ra compiler <<<"${CC:-cc}"
  printf '#include <%s.h>\n' stdbool stddef stdint >"$work/header.h"
  "${compiler[@]}" -x c - -o "$work/parse" -ldl <<'END' || return 1
#include <dlfcn.h>
#include <stdio.h>
int main(int count, char **arguments) {
  void *library = dlopen(arguments[1], RTLD_LAZY);
  if (!library) return fprintf(stderr, "%s\n", dlerror()), 1;
  void *(*create)(int, int) = dlsym(library, "clang_createIndex");
  void *(*parse)(void *, char *, char **, int, void *, unsigned, unsigned) =
      dlsym(library, "clang_parseTranslationUnit");
  unsigned (*errors)(void *) = dlsym(library, "clang_getNumDiagnostics");
  if (!create || !parse || !errors) return 1;
  void *unit = parse(create(0, 1), arguments[2], arguments + 3, count - 3, 0, 0, 0);
  return !unit || errors(unit);
}
END
  "$work/parse" "$library" "$work/header.h" && return
  # bindgen also asks the program clang for headers.
  headers=$("${CLANG_PATH:-clang}" -print-resource-dir) &&
    "$work/parse" "$library" "$work/header.h" -isystem "$headers/include"
}

any_exists() {
  local file
  for file; do [ ! -s "$file" ] || return 0; done
  return 1
}

has_certificates() {
  any_exists "${CARGO_HTTP_CAINFO:-}" "${SSL_CERT_FILE:-}" /etc/ssl/certs/ca-certificates.crt \
    /etc/ssl/{cert,ca-bundle}.pem /etc/pki/tls/certs/ca-bundle.crt \
    /etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem
}

has_time_zones() { any_exists {"${TZDIR:-}",/usr/share/zoneinfo,/etc/zoneinfo}/Europe/Berlin; }

# What is missing

package_manager() {
  # Either program can also be installed on the other family of distributions.
  if have apt-get && is_installed_by_dpkg dpkg; then
    echo apt-get
  elif have dnf; then
    echo dnf
  fi
}

# This status does not depend on whether the package is on hold.
is_installed_by_dpkg() {
  [[ $(dpkg-query -W -f '${db:Status-Status} ' "$1" 2>/dev/null) =~ (^| )(installed|triggers-) ]]
}

is_installed() {
  case $manager in
    apt-get) is_installed_by_dpkg "$1" ;;
    dnf) rpm --query --quiet --whatprovides "$1" ;;
    *) false ;;
  esac
}

# Fails if the package is already listed or installed.
add_package() { [[ " ${packages[*]} " != *" $1 "* ]] && ! is_installed "$1" && packages+=("$1"); }

# need TOOL APT_PACKAGES DNF_PACKAGES [PROBE]: without a probe, TOOL is a program in PATH.
need() {
  local names=$2 package
  if [ $# = 3 ]; then have "$1" && return; else "$4" 2>>"$work/errors" && return; fi
  [[ $missing, == *", $1,"* ]] || missing+=", $1"
  [ "$manager" != dnf ] || names=$3
  for package in $names; do add_package "$package" || true; done
}

need_debian_packages() {
  local package
  [ "$manager" = apt-get ] || fail "the group \"$group\" needs Debian's packages: $*"
  for package; do
    if add_package "$package"; then missing+=", $package" may_have_services=yes; fi
  done
}

need_build_tools() {
  need "C compiler and linker" "gcc libc6-dev" "gcc glibc-devel" c_compiler_works
  need "C++20 compiler" g++ gcc-c++ cxx_compiler_works
  need libclang "clang libclang-dev" "clang clang-devel" libclang_works
  need "CA certificates" ca-certificates ca-certificates has_certificates
  need "time zone data" tzdata tzdata has_time_zones
  need ar binutils binutils
  need make make make
  need awk mawk gawk
  need diff diffutils diffutils
  need find findutils findutils
  need xargs findutils findutils
  need flock util-linux util-linux
  rust_is_usable || need curl curl curl
}

# Sets `missing` to a list for the user, and `packages` to what would provide it.
find_missing() {
  local group
  missing='' packages=() may_have_services=''
  : >"$work/errors"
  for group; do
    case $group in
      build) need_build_tools ;;
      test)
        need setpriv util-linux util-linux
        need prlimit util-linux util-linux
        need tar tar tar
        need gzip gzip gzip
        ;;
      demo)
        need ip iproute2 iproute
        need setpriv util-linux util-linux
        need unshare util-linux util-linux
        ;;
      peers) need_debian_packages "${PEERS[@]}" ;;
      console) need_debian_packages "${CONSOLE[@]}" ;;
      kea-api) need_debian_packages "${KEA_API[@]}" ;;
      kerberos) need_debian_packages "${KERBEROS[@]}" ;;
      samba) need_debian_packages "${SAMBA[@]}" ;;
      rpm) need_debian_packages dpkg-dev rpm libgssapi-krb5-2 ;;
      shellcheck) need_debian_packages shellcheck ;;
      python) need_debian_packages python3-venv ;;
      monitoring) need_debian_packages prometheus ;;
      netbox) need_debian_packages iproute2 postgresql libpq-dev redis-server ;;
      radius) need_debian_packages iproute2 nftables freeradius freeradius-utils python3 ;;
      *)
        sed -n '2,/^set -eu/p' "$0" | sed '$d; s/^# \{0,1\}//' >&2
        exit 2
        ;;
    esac
  done
  missing=${missing#, }
}

# Installation

# Runs a package manager without questions, and with the English output that this script parses.
# Ubuntu's needrestart would otherwise restart unrelated services.
run_as_root() {
  "${as_root[@]}" env LC_ALL=C DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 "$@" </dev/null 9<&-
}

apt_get() { run_as_root apt-get -o DPkg::Lock::Timeout=300 -o Dpkg::Options::=--force-confold "$@"; }

unfinished_packages() {
  dpkg-query -W -f '${db:Status-Status} ${Package}\n' |
    sed -E '/^(installed|not-installed|config-files) /d; s/.* //' | paste -sd ' '
}

# apt-get would configure every half-installed package along with ours.
refuse_unfinished_installation() {
  local unfinished
  [ -n "$(unfinished_packages)" ] || return 0
  # An installation may still be running. This waits for its lock.
  apt_get check >/dev/null 2>&1 || true
  unfinished=$(unfinished_packages)
  [ -z "$unfinished" ] || fail "an earlier installation is unfinished: $unfinished" \
    "nothing was installed. Finish it with \`${sudo}dpkg --configure -a\`, and then try again."
}

enabled_services() {
  printf '%s\n' /etc/systemd/{system,user}/*.{wants,requires}/* /etc/rc[2-5S].d/S* | sort
}

POLICY=/usr/sbin/policy-rc.d
OUR_POLICY=$'#!/bin/sh\n# Temporary, from install-packages.sh of Leasehold.\nexit 101'

# Debian starts and enables a DHCP server on installation, and it would answer on the real network.
block_services() {
  # Concurrent runs share the policy file.
  exec 9</etc/apt
  flock 9
  enabled_before=$(enabled_services)
  trap 'unblock_services; rm -rf "$work"' EXIT
  if [ ! -e $POLICY ]; then
    "${as_root[@]}" tee $POLICY <<<"$OUR_POLICY" >/dev/null
    "${as_root[@]}" chmod 755 $POLICY
  fi
}

unblock_services() {
  local link
  comm -13 <(echo "$enabled_before") <(enabled_services) | while read -r link; do
    case $link in
      /etc/rc*) "${as_root[@]}" mv "$link" "${link%/*}/K01${link##*/S??}" ;;
      *) "${as_root[@]}" rm "$link" ;;
    esac
  done
  # This also removes the file of a run that was killed.
  [ "$(cat $POLICY 2>/dev/null)" != "$OUR_POLICY" ] || "${as_root[@]}" rm $POLICY
}

announce_upgrades() { [ -z "$1" ] || say "the new packages require an upgrade of: $1"; }

try_apt() {
  refuse_unfinished_installation
  apt_get --simulate "${install[@]}" >"$work/log" 2>&1 || return 1
  announce_upgrades "$(sed -n 's/^Inst \([^ ]*\) \[.*/\1/p' "$work/log" | paste -sd ' ')"
  apt_get --yes "${install[@]}" >"$work/log" 2>&1
}

install_with_apt() {
  [ -z "$may_have_services" ] || block_services
  try_apt && return
  # The package lists may be absent or stale. One unreachable source need not stop us.
  apt_get update >/dev/null || true
  try_apt
}

# dnf has no --no-remove, and replaces obsoleted packages by itself, so this reads its plan first.
install_with_dnf() {
  local line name replaced previous='' section='' upgrades=() removals=()
  # It exits with 1 after showing the plan.
  run_as_root dnf --assumeno "${install[@]}" >"$work/log" 2>&1 || true
  grep -q '^Transaction Summary' "$work/log" || return 1
  while IFS= read -r line && [[ $line != "Transaction Summary"* ]]; do
    read -r name replaced _ <<<"$line"
    if [[ $line != " "* ]]; then
      section=$name
    elif [ "$name" = replacing ]; then
      # dnf5 also lists the old version of an upgraded package this way.
      [ "$replaced" = "$previous" ] || removals+=("$replaced")
    elif [[ $line == " "[!\ ]* ]]; then
      previous=$name
      case $section in
        Upgrading*) upgrades+=("$name") ;;
        Removing* | Downgrading*) removals+=("$name") ;;
      esac
    fi
  done <"$work/log"
  [ ${#removals[@]} = 0 ] || fail "dnf would remove or replace: ${removals[*]}" \
    "nothing was installed. To accept that, run \`${sudo}dnf ${install[*]}\`, and then try again."
  announce_upgrades "${upgrades[*]}"
  run_as_root dnf --assumeyes "${install[@]}" >"$work/log" 2>&1
}

fail_as_unusable() {
  cat "$work/errors" >&2
  fail "the packages are installed, but this still does not work: $missing" \
    "check PATH, CC, CXX and LIBCLANG_PATH. RocksDB needs GCC 11 or Clang 13, or later."
}

[ $# -gt 0 ] || set -- build peers
# The probes run programs that they compile, which /tmp may forbid. Other groups also run under
# sudo, and must leave nothing of root's in the user's cache.
if [[ " $* " == *" build "* ]]; then
  mkdir -p "$LEASEHOLD_CACHE"
  work=$(mktemp -d "$LEASEHOLD_CACHE/probe.XXXXXX")
else
  work=$(mktemp -d)
fi
trap 'rm -rf "$work"' EXIT

manager=$(package_manager)
find_missing "$@"
[ -n "$missing" ] || exit 0
say "missing: $missing"
[ -n "$manager" ] || fail "this system has neither apt-get nor dnf. Install what is missing, and then try again."
[ ${#packages[@]} -gt 0 ] || fail_as_unusable

as_root=() sudo=''
if [ "$(id -u)" != 0 ]; then
  as_root=(sudo -n)
  ! have sudo || sudo='sudo '
fi
if [ "$manager" = apt-get ]; then
  install=(install --no-remove --no-upgrade --no-install-recommends "${packages[@]}")
  command="${sudo}sh -c 'apt-get update; apt-get ${install[*]}'"
else
  install=(install --setopt=install_weak_deps=False "${packages[@]}")
  command="${sudo}dnf ${install[*]}"
fi
if ! "${as_root[@]}" true 2>/dev/null; then
  say "installing needs root. Run this command as an administrator, and then try again:"
  printf '\n  %s\n\n' "$command" >&2
  exit 1
fi

say "installing with $manager: ${packages[*]}"
"install_with_${manager%-get}" || {
  tail -n 30 "$work/log" >&2
  fail "$manager could not install the packages. Fix the error above, and then try again."
}
find_missing "$@"
[ -z "$missing" ] || fail_as_unusable
