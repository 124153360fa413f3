#!/usr/bin/env bash
# lower_bound.sh: a server that only logs, replicates and replies (leasehold-load lower-bound), in the lab.
#
# Verbs: see driver.sh. Settings: MODE=single|pair; LOAD_BIN (default: debug/leasehold-load in the target folder).
set -euo pipefail
# shellcheck source=driver.sh
. "$(dirname "$0")/driver.sh"
MODE=${MODE:-single}
LOAD_BIN=${LOAD_BIN:-${CARGO_TARGET_DIR:-$(dirname "$0")/../../../target}/debug/leasehold-load}

names() { if [ "$MODE" = single ]; then echo server1; else echo server1 server2; fi; }

launch() {
  local options=(--listen "$(address "$1"):67" --log "$STATE/$1/records")
  case $MODE-$1 in
    pair-server1) options+=(--lead "$(address server1):6747") ;;
    pair-server2) options+=(--follow "$(address server1):6747") ;;
  esac
  rm -f "$STATE/$1/records"
  exec ip netns exec "$LAB-$1" "$LOAD_BIN" lower-bound "${options[@]}"
}

is_ready() {
  local name
  for name in $(names); do inside "$name" ss -uln | grep -q ':67 ' || return 1; done
}

leases() { :; }

drive "$@"
