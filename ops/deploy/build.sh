#!/usr/bin/env bash
# build.sh: builds `leasehold` and `leasehold-relay` as they are delivered, into programs/ in the
# target folder.
#
# `leasehold` is compiled twice. The first program counts its branches while tests/training gives it
# work on loopback. The second one is optimized with that profile.
# Environment:
#   TRAINING=no    compiles once, without a profile
#   TRAINING=FILE  compiles once, with the programs/leasehold.profdata of an earlier build. No two
#                  trainings count exactly alike, so keep that file to repeat a build
#   LLVM_PROFDATA  the tool that merges profiles; default: that of rustup's llvm-tools
set -euo pipefail
fail() { echo "build.sh: $*" >&2; exit 1; }
case ${TRAINING:=yes} in
  yes | no) ;;
  *) TRAINING=$(realpath -qe "$TRAINING") || fail "TRAINING must be yes, no, or a profile's file" ;;
esac
cd "$(dirname "$0")/../.."
. storage/build-env.sh
target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
host=$(rustc -vV | sed -n 's/^host: //p')
server=$target/$host/release/leasehold
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# The format of profiles changes with some versions of LLVM. An empty program shows that at once.
find_profdata() {
  local advice="Set LLVM_PROFDATA to the tool of the same LLVM version, or build with TRAINING=no."
  if [ -z "${LLVM_PROFDATA:-}" ]; then
    LLVM_PROFDATA=$(tests/install-llvm-tools.sh)/llvm-profdata || fail "llvm-profdata is missing. $advice"
  fi
  echo 'fn main() {}' | rustc -Cprofile-generate -o "$target/profiles/empty" - &&
    LLVM_PROFILE_FILE=$work/empty "$target/profiles/empty" &&
    "$LLVM_PROFDATA" show "$work/empty" >/dev/null ||
    fail "$LLVM_PROFDATA cannot read the profiles of $(rustc --version). $advice"
}

# build_server FLAGS. With --target, build scripts and macros do not get the flags.
build_server() {
  RUSTFLAGS="${RUSTFLAGS:-} $1" storage/with-rocksdb.sh \
    cargo build --release --locked --target "$host" --package ops --bin leasehold
}

checksum() { cat "$@" | sha256sum | cut -c 1-16; }

# Sets TRAINING to a profile. It is used again while the program and its training stay the same.
train() {
  local trainer=$target/release/leasehold-training
  cargo build --release --locked --package tests --bin leasehold-training
  build_server "-Cprofile-generate --cfg=instrumented"
  TRAINING=$target/profiles/trained-$(checksum "$server" "$trainer")
  [ ! -e "$TRAINING" ] || return 0
  echo "build.sh: training the server, for a minute or two" >&2
  LEASEHOLD_BIN=$server LLVM_PROFILE_FILE=$work/%m.profraw "$trainer"
  "$LLVM_PROFDATA" merge --output "$TRAINING.part" "$work"/*.profraw
  mv "$TRAINING.part" "$TRAINING"
}

mkdir -p "$target/profiles" "$target/programs"
# Clones share the target folder, and both builds of the server write the same file.
exec 9>"$target/programs/.lock"
flock 9
[ "$TRAINING" != yes ] || find_profdata
[ "$TRAINING" != yes ] || train
if [ "$TRAINING" = no ]; then
  build_server ""
  rm -f "$target/programs/leasehold.profdata"
else
  # cargo compiles everything again if the name of the profile changes.
  profile=$target/profiles/$(checksum "$TRAINING").profdata
  cmp -s "$TRAINING" "$profile" || cp "$TRAINING" "$profile"
  build_server "-Cprofile-use=$profile"
  cp "$profile" "$target/programs/leasehold.profdata"
fi
cargo build --release --locked --package server-relay --bin leasehold-relay
install "$server" "$target/release/leasehold-relay" "$target/programs"
