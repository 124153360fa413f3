#!/usr/bin/env bash
# install-packages-test.sh: tests install-packages.sh on simulated machines. Scripts stand in for
# the compilers, the package managers and sudo. packages/first-run.sh uses a real Debian.
# shellcheck disable=SC2016 # The stand-ins expand their own variables.
set -euo pipefail
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
failed=0

mkdir "$work"/{base,tools}
for tool in bash sh env true make sed grep sort cat cp rm mkdir touch chmod dirname mktemp nproc \
  paste tail awk; do
  ln -s "$(type -P $tool)" "$work/base"
done

# stub FILE LINE...
stub() {
  printf '%s\n' '#!/bin/sh' "${@:2}" >"$1"
  chmod +x "$1"
}
for tool in ar diff find xargs flock setpriv prlimit unshare tar gzip ip curl cargo libclang; do
  stub "$work/tools/$tool"
done
stub "$work/tools/rustc" 'echo rustc 1.1000.0'
# The only compiled program that is ever run is the probe of libclang.
stub "$work/tools/cc" 'cat >/dev/null; while [ "$1" != -o ]; do shift; done; cp "$M/parse" "$2"'
cp "$work/tools/cc" "$work/tools/c++"

# machine NAME apt-get|dnf|none [MISSING_TOOL...]: an installation restores all tools.
machine() {
  local tool restore="cp $work/tools/* \$M/bin"
  name=$1 M=$(mktemp -d "$work/XXXXXX")
  cp -r "$work/tools" "$M/bin"
  for tool in "${@:3}"; do rm "$M/bin/$tool"; done
  touch "$M"/{calls,said,plan}
  echo "installed dpkg" >"$M/status"
  stub "$M/parse" 'test -e "$M/bin/libclang"'
  stub "$M/bin/id" 'echo 0'
  case $2 in
    apt-get)
      stub "$M/bin/dpkg" 'echo "dpkg $*" >>"$M/calls"'
      stub "$M/bin/dpkg-query" '[ -n "$4" ] || exec cat "$M/status"' \
        'case $3 in *Abbrev*) exec echo "hi " ;; esac' 'sed -n "s/ $4\$/ /p" "$M/status"'
      stub "$M/bin/apt-get" 'echo "apt-get $*" >>"$M/calls"' 'case " $* " in' \
        '*" update "*) rm -f "$M/stale" ;;' \
        '*" check "*) [ ! -e "$M/running" ] || echo "installed dpkg" >"$M/status" ;;' \
        '*" --simulate "*) cat "$M/plan"; ! grep -q ^E: "$M/plan" ;;' \
        "*) [ ! -e \$M/stale ] && $restore ;;" "esac"
      ;;
    dnf)
      printf 'Installing:\n gcc x86_64 15 fedora 1 M\n\n' >"$M/plan"
      stub "$M/bin/rpm" 'exit 1'
      stub "$M/bin/dnf" 'echo "dnf $*" >>"$M/calls"' \
        '[ "$1" != --assumeno ] || { cat "$M/plan"; echo "Transaction Summary"; exit 1; }' "$restore"
      ;;
  esac
}
user() { stub "$M/bin/id" 'echo 1000'; }
sudo_allows() { stub "$M/bin/sudo" '[ "$1" = -n ] || echo prompt >>"$M/calls"' 'shift; exec "$@"'; }
sudo_refuses() { stub "$M/bin/sudo" '[ "$1" = -n ] || echo prompt >>"$M/calls"' 'exit 1'; }

run() {
  env -i M="$M" HOME="$M" PATH="$M/bin:$work/base" LIBCLANG_PATH="$M/parse" \
    CARGO_TARGET_DIR="$M/target" SSL_CERT_FILE="$M/parse" TZDIR="${TZDIR:-}" "$@" >>"$M/said" 2>&1
}
succeeds() { run tests/install-packages.sh "$@"; }
not() { ! "$@"; }
said() { grep -qE -- "$1" "$M/said"; }
called() { grep -qE -- "$1" "$M/calls"; }
expect() {
  "${@:2}" && return
  failed=1
  echo "FAIL  $name: $1"
  cat "$M/calls" "$M/said"
}

for manager in apt-get dnf none; do
  machine "all tools but no packages, $manager" $manager curl
  expect "succeeds" succeeds build test demo
  expect "does nothing" test ! -s "$M/calls" -a ! -s "$M/said"
done

machine "no package manager" none c++
expect "fails" not succeeds build
expect "names the tool" said 'missing: C\+\+20 compiler$'

machine "apt-get" apt-get c++ libclang
touch "$M/stale"
echo "Inst libc6 [1] (2 Debian)" >"$M/plan"
expect "succeeds after an update" succeeds build
expect "names the tools" said 'missing: C\+\+20 compiler, libclang$'
expect "installs only those, and removes nothing" \
  called '--yes install --no-remove --no-upgrade --no-install-recommends g\+\+ clang libclang-dev$'
expect "names a required upgrade" said 'upgrade of: libc6$'
expect "does not run dpkg" not called ^dpkg
: >"$M/calls"
expect "succeeds again" succeeds build
expect "and does nothing" not called .

machine "a conflict" apt-get c++
echo "E: Packages need to be removed but remove is disabled." >"$M/plan"
expect "fails" not succeeds build
expect "shows why" said 'need to be removed'
expect "installs nothing" not called --yes

machine "packages on hold" apt-get
echo "installed prometheus" >>"$M/status"
expect "count as installed" succeeds monitoring
expect "are left alone" not called .

for status in half-configured unpacked triggers-pending; do
  machine "an unrelated package is $status" apt-get c++
  echo "$status postfix" >>"$M/status"
  expect "fails" not succeeds build
  expect "names it" said 'unfinished: postfix$'
  expect "gives advice" said 'dpkg --configure -a'
  expect "finishes nothing" not called '^dpkg| install '
done
touch "$M/running"
expect "waits if that installation is still running" succeeds build

machine "a compiler that is too old" apt-get
stub "$M/bin/c++" 'echo "unknown option -std=c++20" >&2; exit 1'
echo "installed g++" >>"$M/status"
expect "fails" not succeeds build
expect "shows the compiler's error" said 'unknown option'
expect "installs nothing" not called .

machine "passwordless sudo" apt-get cc
user && sudo_allows
expect "succeeds" succeeds build
expect "never prompts" not called prompt

for manager in apt-get dnf; do
  machine "sudo with a password, $manager" $manager c++ flock prlimit rustc curl
  user && sudo_refuses
  expect "make test fails" not run make test
  expect "neither prompts nor installs" not called .
  expect "prints one command" test "$(grep -c '^  sudo ' "$M/said")" = 1
  command=$(grep '^  sudo ' "$M/said" || true)
  expect "which has all packages" said '^  sudo .* (g\+\+|gcc-c\+\+) util-linux curl'
  stub "$M/bin/sudo" 'exec "$@"'
  expect "the command works" run sh -c "$command"
  sudo_refuses
  expect "nothing is missing then" succeeds build test
done

machine "no sudo" apt-get cc
user
expect "fails" not succeeds build
expect "prints the command" said "^  sh -c .* gcc libc6-dev clang libclang-dev'$"

machine "dnf" dnf c++ libclang ip
printf 'Upgrading:\n glibc x86_64 2 updates 1 M\n   replacing glibc x86_64 1 fedora 1 M\n' >>"$M/plan"
expect "succeeds" succeeds build demo
expect "uses Fedora's names" called '^dnf --assumeyes install [^ ]*weak_deps=False gcc-c\+\+ clang clang-devel iproute$'
expect "names a required upgrade" said 'upgrade of: glibc$'
expect "refuses a group of Debian packages" not succeeds peers

for plan in 'Installing:\n new x86_64 2 fedora 1 M\n     replacing  old.x86_64 1' \
  'Installing:\n new x86_64 2 fedora 1 M\n   replacing old x86_64 1 fedora 1 M' \
  'Removing dependent packages:\n old x86_64 1 @System 1 M' 'Downgrading:\n old x86_64 1 fedora 1 M'; do
  machine "dnf plans $plan" dnf c++
  printf '%b\n' "$plan" >"$M/plan"
  expect "fails" not succeeds build
  expect "names the package" said 'remove or replace: old'
  expect "installs nothing" not called assumeyes
done

machine "ip cannot be installed" none ip
mkdir -p "$M/target/debug"
stub "$M/target/debug/leasehold" 'echo "leasehold $*" >>"$M/calls"'
expect "make demo succeeds" run make demo CARGO=true
expect "says what is missing" said 'missing: ip$'
expect "runs the demo" called '^leasehold demo'

machine "this machine's compilers" apt-get
user
rm "$M"/bin/{cc,c++}
real() { XDG_CACHE_HOME=$M PATH=$M/bin:$PATH tests/install-packages.sh build 2>"$M/said"; }
sudo_refuses
expect "pass the probes" real
echo "not a library" >"$M/libclang.so"
LIBCLANG_PATH=$M/libclang.so expect "reject a broken libclang" not real
expect "and only that" said 'missing: libclang$'

[ $failed = 0 ] && echo "install-packages-test.sh: all cases pass"
