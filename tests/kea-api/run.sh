#!/usr/bin/env bash
# run.sh: compares the Kea API of a pair with Kea 2.2 and Kea 3, and runs unmodified Kea clients against it.
#
# Usage: run.sh [OPTION...]   (as root; options of pytest)
# Environment: LEASEHOLD_BIN, default: debug/ in the target folder.
# Exit status: 0 if all tests passed.
set -euo pipefail
PACKAGES=(pykeadhcp==0.6.0 kea-exporter==0.7.1 pytest==8.3.5)
NETBOX_KEA=netbox-kea==2.0.1
NETBOX_KEA_NG=netbox-kea-ng==3.8.4
here=$(cd "$(dirname "$0")" && pwd)
export LEASEHOLD_BIN=${LEASEHOLD_BIN:-${CARGO_TARGET_DIR:-$here/../../target}/debug/leasehold}
"$here/../install-packages.sh" kea-api
"$here/../namespaces/kea3.sh" install
tools=${XDG_CACHE_HOME:-$HOME/.cache}/leasehold/kea-clients-$(sha256sum <<<"${PACKAGES[*]} $NETBOX_KEA $NETBOX_KEA_NG" | cut -c1-8)
if [ ! -e "$tools/complete" ]; then
  python3 -m venv "$tools"
  "$tools/bin/pip" install --quiet --no-compile "${PACKAGES[@]}"
  "$tools/bin/pip" install --quiet --no-compile --no-deps "$NETBOX_KEA"
  # Its module has the same name as that of netbox-kea.
  "$tools/bin/pip" install --quiet --no-compile --no-warn-conflicts --upgrade --target "$tools/netbox-kea-ng" "$NETBOX_KEA_NG"
  touch "$tools/complete"
fi

# All servers end with the PID namespace, and their files with its /run.
# shellcheck disable=SC2016 # The inner shell expands the variables.
no_proxy='*' exec unshare --net --pid --mount-proc --kill-child bash -ec '
  mount -t tmpfs none /run
  mkdir -p /run/lock/kea
  mkdir -m 750 /run/kea
  ip link set lo up
  for address in 192.0.2.1 198.51.100.2 127.0.0.3 2001:db8:ff::3; do ip address add $address dev lo; done
  "$@"' - "$tools/bin/python" -B -m pytest -q -p no:cacheprovider --basetemp /run/tests "$here" "$@"
