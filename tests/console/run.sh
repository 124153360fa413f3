#!/usr/bin/env bash
# run.sh: tests the web console in Chromium, against real members on loopback.
#
# Usage: run.sh [PYTEST ARGUMENT...]   (for example: run.sh test_leases.py -k release)
# Installs missing Debian packages, and axe-core from npm into leasehold/console of the cache.
# Environment:
#   LEASEHOLD_BIN     the program to test; default: debug/leasehold in the target folder
#   CONSOLE_PICTURES  a folder for screenshots of each checked screen and each failure
#   CONSOLE_TIMEOUT   how many seconds a test waits for each result; default: 60
# Exit status: that of pytest.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
"$here/../install-packages.sh" console
LEASEHOLD_BIN=$(realpath "${LEASEHOLD_BIN:-${CARGO_TARGET_DIR:-$here/../../target}/debug/leasehold}")
CONSOLE_PICTURES=${CONSOLE_PICTURES:+$(realpath -m "$CONSOLE_PICTURES")}
CONSOLE_TOOLS=$("$here/../install-npm-packages.sh" "$here")
export LEASEHOLD_BIN CONSOLE_PICTURES CONSOLE_TOOLS
cd "$here"
# Chromium aborts its requests whenever one of the machine's network interfaces changes.
isolated=()
if unshare --net ip link set lo up 2>/dev/null; then
  isolated=(unshare --net sh -c 'ip link set lo up && exec "$@"' sh)
fi
# Debian's Selenium is installed for Debian's Python.
exec "${isolated[@]}" /usr/bin/python3 -B -m pytest "$@"
