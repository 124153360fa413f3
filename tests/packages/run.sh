#!/usr/bin/env bash
# run.sh: packages built programs, and tests the packages in containers and in QEMU.
#
# Usage: run.sh PROGRAMS [PART...]
#   PROGRAMS  the folder with `leasehold` and `leasehold-relay`
#   PART      the checks in QEMU, as for tests/machines/run.sh; default: all
# Environment:
#   LOAD_BIN        the program `leasehold-load`
#   LEASEHOLD_LONG  if set, adds lintian and the tests in deployment/, and compresses as a release does
# Needs root, or sudo without a password.
set -euo pipefail
programs=$(realpath "${1:?name the folder with the programs}")
cd "$(dirname "$0")/../.."
as_root=()
[ "$(id -u)" = 0 ] || as_root=(sudo -n "--preserve-env=XDG_CACHE_HOME,KEEP,LEASEHOLD_LONG")
"${as_root[@]}" true
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
packages=$work/packages

# check NAME COMMAND...: a suite that skips something is not reported as passed.
check() {
  local start=$SECONDS output=$work/output.$BASHPID
  if ! "${@:2}" 2>&1 | tee "$output"; then
    # CI may show only the summary, which repeats this line.
    echo "FAIL  $1: $(sed -n 's/^FAILED: //p' "$output" | head -n 1 | grep . || tail -n 1 "$output")"
    touch "$work/failed"
  elif ! grep -q ^SKIPPED "$output"; then
    echo "ok    $1 ($((SECONDS - start)) s)"
  fi
}

if [ -n "${LEASEHOLD_LONG:-}" ]; then
  ops/deploy/package.sh "$programs" "$packages"
  check lintian lintian --allow-root --fail-on error --display-level '>=error' "$packages"/*.deb
else
  # The light build is large, and every container unpacks it.
  DEB_COMPRESSION=zstd ops/deploy/package.sh "$programs" "$packages"
fi
# These suites overlap with QEMU, except in the long tier, whose checks there need an idle machine.
(
  # A background job would otherwise ignore Ctrl-C.
  trap - INT
  check "installation in containers" "${as_root[@]}" tests/packages/suite.sh "$packages"
  check "the units with each kind of admin port" "${as_root[@]}" tests/packages/units.sh "$packages"
  check "the Compose file and the playbook" "${as_root[@]}" tests/packages/examples.sh "$packages"
  check "the commands of the manual" "${as_root[@]}" tests/packages/pages.sh "$packages"
  [ -n "${LEASEHOLD_LONG:-}" ] || exit 0
  deployment=tests/packages/deployment
  check "a deployment's life with the cluster's CA" "${as_root[@]}" $deployment/lifecycle.sh "$packages" cluster
  check "a deployment's life with custom certificates" "${as_root[@]}" $deployment/lifecycle.sh "$packages" custom
  check "the playbook with lost and removed members" "${as_root[@]}" $deployment/membership.sh "$packages"
  check "a deployment without Ansible" "${as_root[@]}" $deployment/static.sh "$packages"
) >"$work/containers.log" &
containers=$!
[ -z "${LEASEHOLD_LONG:-}" ] || wait "$containers"
check "Debian's kernel in QEMU" "${as_root[@]}" tests/machines/run.sh "$packages" "$LOAD_BIN" "${@:2}"
wait "$containers"
cat "$work/containers.log"
[ ! -e "$work/failed" ]
