#!/usr/bin/env bash
# build.sh: builds `leasehold` of a released commit from this clone's history, and prints its path.
#
# Usage: build.sh COMMIT
# The program is kept in leasehold/released of $XDG_CACHE_HOME (default ~/.cache). It is optimized
# only a little, which is enough for tests.
set -euo pipefail
cd "$(dirname "$0")/../.."
. storage/build-env.sh
commit=$(git rev-parse --quiet --verify "${1:?name a commit}^{commit}") || {
  echo "build.sh: this clone has no commit $1; run: git fetch --unshallow" >&2
  exit 1
}
folder=${XDG_CACHE_HOME:-$HOME/.cache}/leasehold/released/$commit

rocksdb_of() { grep -A 1 '^name = "librocksdb-sys"$' "$1/Cargo.lock"; }

if [ ! -x "$folder/leasehold" ]; then
  mkdir -p "$folder/source"
  git archive "$commit" | tar -x -C "$folder/source"
  # With another version of RocksDB, the old program must read its files with its own.
  if [ "$(rocksdb_of .)" = "$(rocksdb_of "$folder/source")" ]; then
    with_rocksdb=("$PWD/storage/with-rocksdb.sh")
  else
    with_rocksdb=(env -u ROCKSDB_LIB_DIR -u ROCKSDB_STATIC)
  fi
  (cd "$folder/source" && CARGO_TARGET_DIR=$folder/target CARGO_PROFILE_RELEASE_OPT_LEVEL=1 \
    "${with_rocksdb[@]}" cargo build --release --locked --package ops --bin leasehold) >&2
  mv "$folder/target/release/leasehold" "$folder/leasehold"
  rm -rf "$folder/source" "$folder/target"
fi
echo "$folder/leasehold"
