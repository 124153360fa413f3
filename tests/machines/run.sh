#!/usr/bin/env bash
# run.sh: our packages on Debian 12 with its own kernel and default settings, in QEMU.
#
# Usage: run.sh FOLDER LOAD [PART...]
#   FOLDER  has the packages, as `make package` writes them
#   LOAD    the program `leasehold-load`
#   PART    a file of parts/, without its ending; default: all. `concentrator` continues `links`
# The first run installs Debian and QEMU into the cache folder of Leasehold, which needs Debian's mirror.
# Environment: KEEP=1 keeps the work folder, which has the console's output.
# Exit status: 0 all checks passed, or nothing could be checked here (it says so); 1 a check failed.
set -euo pipefail

[ $# -ge 2 ] || { sed -n '2,/^set -eu/p' "$0" | sed '$d; s/^# \{0,1\}//' >&2; exit 2; }
here=$(realpath "$(dirname "$0")")
packages=$1 load=$2
shift 2
[ $# -gt 0 ] || set -- server links concentrator vrf ipv6 rpm
MINUTES_MAX=30
# On a busy host, the first start of a program takes minutes.
SYSTEMD='systemd.wants=checks.service systemd.default_timeout_start_sec=300'

# shellcheck source=prepare.sh
. "$here/prepare.sh"

cp -r "$packages"/*.{deb,rpm} "$here/guest.sh" "$here/parts" "$work"
dpkg-deb --extract "$packages"/leasehold_*.deb "$work/unpacked"
cp "$load" "$work/leasehold-load"
printf '%s\n' "$@" >"$work/wanted"
touch "$work/output"
tail --pid=$$ --follow "$work/output" &
cp --sparse=always "$machine/disk" "$work/disk"
# The machine is emulated, because KVM may hang inside another virtual machine. A new QEMU boots it
# much faster than one that has run it before.
touch "$work/boot"
while rm "$work/boot" 2>/dev/null; do
  timeout ${MINUTES_MAX}m systemd-nspawn --quiet --register=no --keep-unit --pipe --private-network \
    --directory="$machine/tree" --volatile=overlay --bind="$work:/exchange" \
    qemu-system-x86_64 -accel tcg -m 2G -nic none -nographic -no-reboot \
    -drive file=/exchange/disk,format=raw,if=virtio,cache=unsafe \
    -virtfs local,path=/exchange,mount_tag=exchange,security_model=none \
    -kernel /vmlinuz -initrd /initrd.img \
    -append "root=/dev/vda rw console=ttyS0 quiet panic=-1 mitigations=off $SYSTEMD" \
    </dev/null >>"$work/console" 2>&1 || true
done
# `tail` looks once a second.
sleep 1
if [ ! -e "$work/passed" ]; then
  tail -n 20 "$work/console" >&2
  echo "FAILED: machines" >&2
  exit 1
fi
echo "machines: all checks passed"
