#!/usr/bin/env bash
# claim-target.sh: makes cargo compile this repository's crates again if another clone built them.
#
# Clones share CARGO_TARGET_DIR, so that dependencies are compiled once. Cargo compares only file
# times, and would take a newer build of another clone for a build of this one.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd -P)
target=${CARGO_TARGET_DIR:?}
marker=$target/last-clone
[ "$(cat "$marker" 2>/dev/null)" != "$root" ] || exit 0

# In Cargo.lock, the packages of this workspace are those without a source.
awk -v RS= -F '"' '/^\[\[package\]\]/ && !/\nsource = / { print $2 }' "$root/Cargo.lock" |
  while read -r name; do
    rm -rf "$target"/{*,*/*}/build/"$name"/*/fingerprint
  done
mkdir -p "$target"
echo "$root" >"$marker"
