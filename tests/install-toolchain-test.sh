#!/usr/bin/env bash
# install-toolchain-test.sh: tests install-toolchain.sh and storage/build-env.sh on simulated
# machines. Scripts stand in for Rust, its installer and the download.
# shellcheck disable=SC2016 # The stand-ins expand their own variables.
set -euo pipefail
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
minimum=$(sed -n 's/^rust-version = "\(.*\)"$/\1/p' Cargo.toml)
pinned=$minimum.0
failed=0

mkdir "$work/base"
for tool in bash sh env make sed grep sort cat cp mv rm ln mkdir touch chmod dirname flock sleep \
  mktemp install printenv tail; do
  ln -s "$(type -P $tool)" "$work/base"
done
cat >"$work/rustup-init.sh" <<'END'
echo "installer $*" >>"$M/calls"
case " $* " in *" --no-modify-path "*) ;; *) echo changed >>"$M/home/.profile" ;; esac
[ ! -e "$RUSTUP_HOME" ] || exit 1
while [ "$1" != --default-toolchain ]; do shift; done
mkdir -p "$RUSTUP_HOME" "$CARGO_HOME/bin"
for tool in rustc cargo; do
  printf '#!/bin/sh\necho %s %s\n' $tool "$2" >"$CARGO_HOME/bin/$tool"
  chmod +x "$CARGO_HOME/bin/$tool"
done
[ ! -e "$M/interrupt" ] || exit 130
[ ! -e "$M/slow" ] || sleep 0.5
END

# stub PATH LINE...
stub() {
  mkdir -p "$(dirname "$M/$1")"
  printf '%s\n' '#!/bin/sh' "${@:2}" >"$M/$1"
  chmod +x "$M/$1"
}
# rust FOLDER VERSION
rust() { for tool in rustc cargo; do stub "$1/$tool" "echo $tool $2"; done; }

machine() {
  name=$1 M=$(mktemp -d "$work/XXXXXX")
  private="$M/a cache/leasehold/rust/$pinned"
  mkdir "$M/home"
  : >"$M/calls"
  stub bin/nproc 'echo 16'
  stub bin/curl 'while [ "$1" != --output ]; do shift; done' "cp $work/rustup-init.sh \"\$2\""
  for tool in rustup sudo apt-get; do stub bin/$tool "echo $tool >>$M/calls"; done
}
run() {
  env -i M="$M" HOME="$M/home" XDG_CACHE_HOME="$M/a cache" PATH="$M/bin:$work/base" "$@" 2>>"$M/said"
}
selected() { run "${@:2}" bash -euc ". storage/build-env.sh; $1"; }
fails() { ! "$@"; }
installations() { grep -c '^installer ' "$M/calls"; }
home() { find "$M/home" -printf '%p %s %T@\n' | sort; }
expect() {
  "${@:2}" && return
  failed=1
  echo "FAIL  $name: $1"
  cat "$M/calls" "$M/said"
}

for version in "$pinned" 1.1000.1 2.0.0-nightly; do
  machine "Rust $version in PATH"
  rust bin "$version"
  expect "succeeds" run tests/install-toolchain.sh
  expect "does nothing" test ! -s "$M/calls" -a ! -e "$M/a cache"
  expect "is used as it is" test "$(selected 'cargo; echo "${CARGO_HOME:-}${RUSTUP_HOME:-}"')" = "cargo $version"
done

machine "an old Rust in PATH, and a new one in ~/.cargo"
rust bin 1.85.0
rust home/.cargo/bin "$pinned"
expect "succeeds" run tests/install-toolchain.sh
expect "uses the new one" test ! -s "$M/calls" -a "$(selected cargo)" = "cargo $pinned"

machine "rustup without a toolchain"
stub home/.cargo/bin/rustup 'mkdir -p "$HOME/.rustup"; exit 1'
ln -s rustup "$M/home/.cargo/bin/rustc"
ln -s rustup "$M/home/.cargo/bin/cargo"
expect "succeeds" run tests/install-toolchain.sh
expect "creates no ~/.rustup" test ! -e "$M/home/.rustup"

machine "only old Rust"
rust bin 1.85.0
rust home/.cargo/bin 1.94.1
before=$(home)
expect "succeeds" run RUSTUP_HOME="$M/home/.rustup" CARGO_HOME="$M/home/.cargo" tests/install-toolchain.sh
expect "installs the pinned version" grep -q -- "--default-toolchain $pinned .*clippy.*rustfmt" "$M/calls"
expect "uses no rustup, sudo or apt-get" fails grep -qv '^installer ' "$M/calls"
expect "succeeds again" run tests/install-toolchain.sh
expect "installs once" test "$(installations)" = 1
expect "scripts use it" test "$(selected 'cargo; printenv CARGO_HOME RUSTUP_HOME RUSTUP_TOOLCHAIN' RUSTUP_TOOLCHAIN=old)" = \
  "$(printf '%s\n' "cargo $pinned" "$private/cargo" "$private/rustup" "$pinned")"
expect "storage/bin/cargo uses it" test "$(run ROCKSDB_LIB_DIR=/given storage/bin/cargo)" = "cargo $pinned"
expect "make shell uses it" test "$(run SHELL=rustc make -s --old-file=compilers shell)" = "rustc $pinned"
stub target/debug/leasehold-tests cargo
expect "the test runner uses it" \
  test "$(run CARGO_TARGET_DIR="$M/target" make -s --old-file=build test)" = "cargo $pinned"
expect "scripts under sudo use it" test "cargo $pinned" = \
  "$(selected "env -u XDG_CACHE_HOME HOME=/none PATH=$M/bin:$work/base bash -c '. storage/build-env.sh; cargo'")"

stub "a cache/leasehold/rust/$pinned/cargo/bin/cargo" '[ "$1" != deny ] || exec cargo-deny' \
  'for root; do :; done; mkdir -p "$root/bin"; echo "#!/bin/sh" >"$root/bin/cargo-deny"'
expect "cargo-deny is installed" run tests/install-cargo-deny.sh
expect "cargo-deny is found" selected "cargo deny"
expect "the home folder is unchanged" test "$(home)" = "$before"

rm "$private/cargo/bin/rustc"
expect "a damaged installation is repaired" run tests/install-toolchain.sh
expect "and works" test "$(selected rustc)" = "rustc $pinned"
rust bin 1.1000.0
expect "the user's Rust wins once it is new enough" test "$(selected cargo)" = "cargo 1.1000.0"

machine "an interrupted installation"
touch "$M/interrupt"
expect "fails" fails run tests/install-toolchain.sh
expect "is not used" fails selected cargo
rm "$M/interrupt"
expect "recovers" run tests/install-toolchain.sh
expect "is then used" test "$(selected cargo)" = "cargo $pinned"

machine "concurrent installations"
touch "$M/slow"
run tests/install-toolchain.sh &
expect "one succeeds" run tests/install-toolchain.sh
expect "the other succeeds" wait $!
expect "only one installs" test "$(installations)" = 1

machine "no network"
stub bin/curl 'exit 7'
expect "fails" fails run tests/install-toolchain.sh
expect "gives advice" grep -q "put Rust $minimum or later in PATH" "$M/said"

machine "16 cores"
# jobs_with GIB [VARIABLE=VALUE]: prints the CARGO_BUILD_JOBS that cargo gets.
jobs_with() {
  stub bin/sed "case \"\$*\" in */proc/meminfo) echo $(($1 << 20)) ;; *) exec $work/base/sed \"\$@\" ;; esac"
  run ROCKSDB_LIB_DIR=/given "${@:2}" storage/bin/cargo build
}
rust bin "$pinned"
stub bin/cargo 'echo "${CARGO_BUILD_JOBS:-unset}"'
expect "3 GiB allow two jobs at most" test "$(jobs_with 3)" -le 2
expect "1 GiB still allows one" test "$(jobs_with 1)" = 1
expect "the user's variable wins" test "$(jobs_with 1 CARGO_BUILD_JOBS=9)" = 9
stub bin/nproc 'echo 1'
expect "cargo's default stays if all cores fit" test "$(jobs_with 64)" = unset
stub bin/nproc 'echo 16'
mkdir "$M/home/.cargo"
printf '[build]\njobs = 9\n' >"$M/home/.cargo/config.toml"
expect "the user's configuration wins" test "$(jobs_with 1)" = unset

# kib_with LINE_OF_PROC_CGROUP FILE LIMIT
kib_with() {
  rm -rf "$M/root"
  mkdir -p "$M/root/proc/self" "$(dirname "$M/root/sys/fs/cgroup/$2")"
  echo "MemAvailable:    8000 kB" >"$M/root/proc/meminfo"
  echo "$1" >"$M/root/proc/self/cgroup"
  echo "$3" >"$M/root/sys/fs/cgroup/$2"
  selected "available_kib $M/root"
}
machine "control groups"
expect "no limit" test "$(kib_with 0::/a a/memory.max max)" = 8000
expect "a limit above the free memory" test "$(kib_with 0::/a a/memory.max 99999999)" = 8000
expect "a container" test "$(kib_with 0::/ memory.max 2048)" = 2
expect "a parent's limit" test "$(kib_with 0::/a/b a/memory.high 2048)" = 2
expect "version 1" test "$(kib_with 4:memory:/a/b memory/a/b/memory.limit_in_bytes 2048)" = 2
expect "version 1 in a container" test "$(kib_with 4:memory:/a memory/memory.limit_in_bytes 2048)" = 2

[ $failed = 0 ] && echo "install-toolchain-test.sh: all cases pass"
