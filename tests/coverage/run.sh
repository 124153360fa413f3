#!/usr/bin/env bash
# run.sh: runs the tests that need no root with coverage counters, and reports the executed lines.
#
# The servers that the tests start are included. The report is written even if a test fails, and the
# exit status is that of the tests. There is no threshold.
set -euo pipefail
cd "$(dirname "$0")/../.."
# A folder of its own, so that no other test gets the instrumented programs.
export CARGO_TARGET_DIR=${CARGO_TARGET_DIR:?run it with: make test-long PARTS=coverage}/coverage
export RUSTC_WORKSPACE_WRAPPER=$PWD/tests/coverage/rustc.sh
unset LEASEHOLD_BIN RELAY_BIN LOAD_BIN GUARD_BIN MAKEFLAGS
llvm=$(tests/install-llvm-tools.sh)
counts=$CARGO_TARGET_DIR/counts
report=$CARGO_TARGET_DIR/report
rm -rf "$counts" "$report"

status=0
# With %m, the processes of one program share a file. With %c, they write to it continuously.
profile=$counts/%m%c.profraw
LLVM_PROFILE_FILE=$profile make test PARTS= TEST_PROFILE= || status=$?
LLVM_PROFILE_FILE=$profile make test-system PARTS='cluster released' TEST_PROFILE= || status=$?

"$llvm/llvm-profdata" merge --sparse --output "$counts/all.profdata" "$counts"/*.profraw
mapfile -t programs < <(
  storage/bin/cargo build --locked --workspace --bins --example guard --tests --message-format=json |
    sed -n 's/.*"executable":"\([^"]*\)".*/--object=\1/p'
)
options=(--instr-profile "$counts/all.profdata" --ignore-filename-regex '(/|_)tests(/|\.rs$)' "${programs[@]}")
"$llvm/llvm-cov" show "${options[@]}" --format html --show-instantiations=false --output-dir "$report" --sources ops replication server storage
"$llvm/llvm-cov" report "${options[@]}" --sources ops replication server storage >"$report/summary.txt"
awk '$1 == "TOTAL" { print "Lines executed: " $10 " of " $8 }' "$report/summary.txt"
echo "The report is in $report/index.html"
exit "$status"
