#!/usr/bin/env bash
# run.sh: installs the peers if they are missing, builds, and measures our server beside them.
#
# Usage: run.sh [OPTION...]     options of leasehold-bench; --help lists them
# Needs root for network namespaces (it uses sudo).
# Environment:
#   LEASEHOLD_BIN  the server to measure; default: build it as `make package` does
#   RELAY_BIN      default: leasehold-relay beside that server
#   TRAINING=no    builds the servers sooner; see ops/deploy/build.sh
#   BASELINE       a commit, which is built in the cache and measured in the same turns
#   BASELINE_BIN   the same with a program that exists already
set -euo pipefail
fail() {
  echo "run.sh: $*" >&2
  exit 1
}

for name in LEASEHOLD_BIN RELAY_BIN BASELINE_BIN; do
  if [ -z "${!name:-}" ]; then
    unset "$name"
    continue
  fi
  [[ -f ${!name} && -x ${!name} ]] || fail "$name: ${!name} is not a program"
  export "$name=$(realpath "${!name}")"
done
cd "$(dirname "$0")/../.."
. storage/build-env.sh
target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
bench=$target/release/leasehold-bench

commit=
if [ -n "${BASELINE:-}" ]; then
  [ -z "${BASELINE_BIN:-}" ] || fail "set either BASELINE or BASELINE_BIN, not both"
  commit=$(git rev-parse --quiet --verify "$BASELINE^{commit}") ||
    fail "BASELINE: this clone has no commit $BASELINE"
fi

# The baseline shares nothing with this tree: it has its own build script, RocksDB and training.
# Otherwise a change in any of them would be on both sides of the comparison.
build_baseline() {
  local folder=${XDG_CACHE_HOME:-$HOME/.cache}/leasehold/baseline/$commit training=yes
  [ "${TRAINING:-}" != no ] || training=no
  export BASELINE_BIN=$folder/leasehold-training-$training
  [ ! -x "$BASELINE_BIN" ] || return 0
  echo "run.sh: building the baseline $BASELINE in $folder" >&2
  mkdir -p "$folder/source"
  git archive "$commit" | tar -x -C "$folder/source"
  env -u ROCKSDB_LIB_DIR -u ROCKSDB_STATIC CARGO_TARGET_DIR="$folder/target" TRAINING=$training \
    "$folder/source/ops/deploy/build.sh"
  mv "$folder/target/programs/leasehold" "$BASELINE_BIN"
}

tests/install-packages.sh build peers
cargo build --release --locked --package tests --bin leasehold-bench --bin leasehold-load
case " $* " in *" --help "* | *" -h "*) exec "$bench" "$@" ;; esac
if [ -z "${LEASEHOLD_BIN:-}" ]; then
  ops/deploy/build.sh
  export LEASEHOLD_BIN=$target/programs/leasehold
fi
export RELAY_BIN=${RELAY_BIN:-$(dirname "$LEASEHOLD_BIN")/leasehold-relay}
[ -z "$commit" ] || build_baseline
if [ "$(id -u)" = 0 ]; then exec "$bench" "$@"; fi
exec sudo --preserve-env=LAB,LEASEHOLD_BIN,RELAY_BIN,BASELINE_BIN "$bench" "$@"
