# checks.sh: what every suite of this folder shares: checks that are counted, a folder for the work, and
# an end that tells the count; sourced, not run.
#
# Before: SUITE, its name. The suite defines take_down (ends and removes what it started) and story
# (the last of its logs; called when something failed). It gives: skip, work_folder, check, within, at_most.
# shellcheck shell=bash
programs=${CARGO_TARGET_DIR:-$PWD/../../target}/debug
export LEASEHOLD_BIN=${LEASEHOLD_BIN:-$programs/leasehold} RELAY_BIN=${RELAY_BIN:-$programs/leasehold-relay}
export LOAD_BIN=${LOAD_BIN:-$programs/leasehold-load} GUARD_BIN=${GUARD_BIN:-$programs/examples/guard}
export PYTHONDONTWRITEBYTECODE=1
passed=0 failed=0
skip() {
  echo "SKIPPED $SUITE: $*" >&2
  exit 0
}
# work_folder NAME: makes WORK; from here on the end of the suite takes everything down and tells
work_folder() {
  WORK=$(mktemp -d "/var/tmp/leasehold-$1.XXXXXX")
  trap finish EXIT
}
finish() {
  local status=$? last=$BASH_COMMAND
  trap - EXIT
  take_down
  if [ $status != 0 ] || [ $failed != 0 ]; then story 2>/dev/null || true; fi
  if [ -n "${KEEP:-}" ]; then
    echo "kept: $WORK"
  else
    ! mountpoint -q "$WORK/servers" || umount "$WORK/servers"
    rm -rf "$WORK"
  fi
  if [ $status != 0 ]; then
    failed=$((failed + 1))
    echo "FAIL  the suite ended early, with status $status, at: $last"
  elif [ $failed != 0 ]; then
    status=1
  fi
  echo "$SUITE: $passed checks passed, $failed failed"
  exit $status
}
check() { # TEXT COMMAND...
  if "${@:2}" >>"$WORK/checks.out" 2>>"$WORK/errors"; then
    passed=$((passed + 1))
    echo "ok    $1"
  else
    failed=$((failed + 1))
    echo "FAIL  $1"
  fi
}
# deadline SECONDS: prints them if LEASEHOLD_DEADLINES is set, and otherwise a time that only a hang exceeds
deadline() { if [ -n "${LEASEHOLD_DEADLINES:-}" ]; then echo "$1"; else echo $(($1 + 60)); fi; }
# within SECONDS COMMAND...: the command succeeds before this deadline
within() { at_most "$(deadline "$1")" "${@:2}"; }
# at_most SECONDS COMMAND...: the same in every tier, for limits that follow from a lease time
at_most() {
  local end=$((SECONDS + $1))
  until "${@:2}"; do
    [ $SECONDS -lt $end ] || return 1
    sleep 0.1
  done
}
