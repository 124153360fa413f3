#!/usr/bin/env bash
# run.sh: installs the peers if they are missing, builds, and measures our server beside them.
#
# Usage: run.sh [OPTION...]     options of leasehold-bench; see `leasehold-bench --help`
# The programs are those of `make package`; TRAINING=no builds them sooner.
# Needs root for network namespaces (it uses sudo). All goals take about half an hour.
# With --goals, or a case whose name begins with "old", an earlier commit of ours is measured, too.
# The first time, building it takes some minutes. OLD_BIN names a binary of it that exists already.
set -euo pipefail
cd "$(dirname "$0")/../.."

OLD_COMMIT=9961a72
target=${CARGO_TARGET_DIR:-$PWD/target}

build_old_commit() {
  local library folder=${XDG_CACHE_HOME:-$HOME/.cache}/leasehold/$OLD_COMMIT
  if ! git cat-file -e "$OLD_COMMIT^{commit}" 2>/dev/null; then
    echo "run.sh: this clone lacks commit $OLD_COMMIT, so nothing is compared with it" >&2
    return
  fi
  # The source has the script that configures this version.
  export OLD_SOURCE=$folder/source OLD_BIN=${OLD_BIN:-$folder/target/release/leasehold}
  if [ ! -e "$OLD_SOURCE" ]; then
    rm -rf "$OLD_SOURCE.part"
    mkdir -p "$OLD_SOURCE.part"
    git archive "$OLD_COMMIT" | tar -x -C "$OLD_SOURCE.part"
    mv "$OLD_SOURCE.part" "$OLD_SOURCE"
  fi
  [ ! -x "$OLD_BIN" ] || return 0
  # RocksDB takes longest to compile. If both versions have the same one, it is not compiled again.
  library=$(ls -t "$target"/*/build/librocksdb-sys-*/out/librocksdb.a | head -n 1)
  if [ -n "$library" ] && [ "$(rocksdb_of .)" = "$(rocksdb_of "$OLD_SOURCE")" ]; then
    export ROCKSDB_STATIC=1 ROCKSDB_LIB_DIR=${library%/*}
  fi
  CARGO_TARGET_DIR=$folder/target cargo build --release --locked --package ops \
    --manifest-path "$OLD_SOURCE/Cargo.toml"
}

rocksdb_of() { grep -A 1 'name = "librocksdb-sys"' "$1/Cargo.lock"; }

tests/install-packages.sh build peers
ops/deploy/build.sh
export LEASEHOLD_BIN=${LEASEHOLD_BIN:-$target/programs/leasehold}
export RELAY_BIN=${RELAY_BIN:-$target/programs/leasehold-relay}
cargo build --profile delivery --locked --package tests --bin leasehold-bench --bin leasehold-load
case " $* " in *" --goals"* | *" old"* | *"=old"*) build_old_commit ;; esac
bench=$target/delivery/leasehold-bench
if [ "$(id -u)" = 0 ]; then exec "$bench" "$@"; fi
exec sudo --preserve-env=LEASEHOLD_BIN,RELAY_BIN,OLD_BIN,OLD_SOURCE "$bench" "$@"
