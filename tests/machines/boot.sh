#!/usr/bin/env bash
# boot.sh: boots Debian's OVMF and iPXE over IPv6 in QEMU, with the configuration from the manual.
#
# Needs Debian's mirror. Environment: KEEP=1 keeps the work folder, which has the console's output.
# Exit status: 0 the machine booted, or the test was skipped; 1 it did not boot.
set -euo pipefail

# shellcheck source=prepare.sh
. "$(dirname "$0")/prepare.sh"

# Installing the ipxe package would add an entry to this machine's boot menu.
(cd "$work" && apt-get -qq -o APT::Sandbox::User=root download ovmf ipxe)
for package in "$work"/*.deb; do dpkg-deb --extract "$package" "$work/unpacked"; done
cp "$work"/unpacked/{usr/share/ovmf/OVMF.fd,boot/ipxe.efi} "$work"
python3 -B "$here/../differential/boot.py" "$machine/tree" "$work"
