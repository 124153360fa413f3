#!/usr/bin/env bash
# claim-target-test.sh: two clones with one target folder each get a program of their own source.
set -euo pipefail
script=$(cd "$(dirname "$0")" && pwd)/claim-target.sh
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export CARGO_TARGET_DIR=$work/target

for clone in one two; do
  mkdir -p "$work/$clone"/{src,tests}
  cp "$script" "$work/$clone/tests"
  printf '[package]\nname = "probe"\nedition = "2024"\n' >"$work/$clone/Cargo.toml"
  echo "fn main() { println!(\"$clone\"); }" >"$work/$clone/src/main.rs"
  (cd "$work/$clone" && cargo generate-lockfile --offline --quiet)
done

for clone in one two one; do
  "$work/$clone/tests/claim-target.sh"
  said=$(cd "$work/$clone" && cargo run --offline --quiet)
  if [ "$said" != "$clone" ]; then
    echo "FAIL  clone $clone runs the program of clone $said"
    exit 1
  fi
  echo "ok    clone $clone runs its own program"
done

"$work/one/tests/claim-target.sh"
said=$(cd "$work/one" && cargo build --offline 2>&1)
if [[ $said == *Compiling* ]]; then
  echo "FAIL  the same clone is compiled again"
  exit 1
fi
echo "ok    the same clone is not compiled again"
