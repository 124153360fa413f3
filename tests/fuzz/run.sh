#!/bin/sh
# Fuzzes targets, each for some seconds: run.sh SECONDS [TARGET...]   (none: all)
# Octets that fail are written to a file, whose name is printed. Put it into corpus/TARGET under a
# name that says what it is, and begin the name with `refused_` if the octets must be refused. `make
# test` replays it.
set -eu
seconds=$1
shift
cd "$(dirname "$0")"
[ $# -gt 0 ] || set -- $(ls corpus)
target_dir=${CARGO_TARGET_DIR:-../../target}
RUSTC_WORKSPACE_WRAPPER=$PWD/rustc.sh ../../storage/bin/cargo build --profile checked --locked \
  --workspace --features tests/fuzz --bin leasehold-fuzz
# A length that octets claim must not reserve memory: 2 GiB are enough for everything.
ulimit -v 2097152
failed=
for target in "$@"; do
  mkdir -p "$target_dir/fuzz/$target"
  echo "== $target"
  FUZZ_TARGET=$target "$target_dir/checked/leasehold-fuzz" -max_total_time="$seconds" \
    -max_len=4096 -timeout=5 -print_final_stats=1 -artifact_prefix="$target_dir/fuzz/$target-" \
    "$target_dir/fuzz/$target" "corpus/$target" || failed="$failed $target"
done
[ -z "$failed" ] || { echo "run.sh: these targets failed:$failed" >&2; exit 1; }
