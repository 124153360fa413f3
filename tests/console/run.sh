#!/usr/bin/env bash
# run.sh: uses the console in Chromium as people do, with a cluster that loses its leader meanwhile, and as the
# help desk of a campus and of a dual-stack provider. Then it measures the first view of a member with
# a million leases.
#
# Usage: run.sh [FOLDER]   (writes a picture of each screen into FOLDER)
# Needs Debian's packages chromium, chromium-driver, python3-selenium and ieee-data, and installs them if they are missing.
# UPDATE_DOCS=1 writes the pictures in docs/pictures.
# Environment: LEASEHOLD_BIN, default: debug/ in the target folder. CONSOLE_URL and CONSOLE_DATA use the
# member there, with that data directory, instead of a new cluster.
# Exit status: 0 everything worked.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
"$here/../install-packages.sh" console
bin=${LEASEHOLD_BIN:-${CARGO_TARGET_DIR:-$here/../../target}/debug/leasehold}
# Debian's Selenium belongs to Debian's Python.
/usr/bin/python3 "$here/console.py" "$bin" "$@"
if [ -z "${CONSOLE_URL:-}" ]; then
  /usr/bin/python3 "$here/campus.py" "$bin" "$@"
  /usr/bin/python3 "$here/dual_stack.py" "$bin" "$@"
  /usr/bin/python3 "$here/large_site.py" "$bin"
fi
