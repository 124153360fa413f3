#!/usr/bin/env bash
# side-by-side.sh: runs suites two at a time, and prints the output of each when it has ended.
#
# Usage: side-by-side.sh SUITE...     (the longest first; each is a command for bash)
# Only for suites that mostly wait for timers, and that have ports or network namespaces of their own.
# Exit status: 0 all passed, 1 one failed.
set -euo pipefail

run_one() {
  local output status=0
  output=$(mktemp)
  bash -c "$1" &>"$output" || status=$?
  cat "$output"
  rm "$output"
  if [ $status != 0 ]; then
    echo "FAILED: $1, with status $status"
    return 1
  fi
  echo "passed: $1, in $SECONDS s"
}
export -f run_one

# shellcheck disable=SC2016 # $0 is the inner shell's.
printf '%s\0' "$@" | xargs --null --max-args=1 --max-procs=2 bash -c 'run_one "$0"' || exit 1
