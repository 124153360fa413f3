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
GUEST=linux-image-amd64,initramfs-tools,udev,kmod,systemd,systemd-sysv,dbus,libstdc++6,procps
TOOLS=iproute2,nftables,udhcpc,iputils-ping,tcpdump,curl,jq,openssl,rpm,qemu-system-x86
MINUTES_MAX=30

skip() { echo "SKIPPED machines: $1" >&2; exit 0; }
[ "$(id -u)" = 0 ] || skip "needs root"
[ "$(uname -m)" = x86_64 ] || skip "needs x86_64"
for program in systemd-nspawn debootstrap mke2fs; do
  command -v $program >/dev/null || skip "needs $program"
done
work=$(mktemp -d)
trap '[ -n "${KEEP:-}" ] || rm -rf "$work"' EXIT

# QEMU runs from the tree of the guest, so this machine needs none of its own.
cache=${XDG_CACHE_HOME:-$HOME/.cache}/leasehold/machine
machine=$cache/$(echo "$GUEST,$TOOLS" | cat - "$here/checks.service" | sha256sum | cut -c 1-16)
if [ ! -e "$machine/disk" ]; then
  rm -rf "$cache"
  mkdir -p "$machine"
  debootstrap --variant=minbase --include="$GUEST,$TOOLS" bookworm "$machine/tree" \
    >"$work/debootstrap.out" || { tail "$work/debootstrap.out" >&2; exit 1; }
  rm "$machine"/tree/var/cache/apt/archives/*.deb
  echo debian >"$machine/tree/etc/hostname"
  cp "$here/checks.service" "$machine/tree/etc/systemd/system"
  # Unpacking all drivers would take most of the boot.
  printf 'MODULES=list\n' >"$machine/tree/etc/initramfs-tools/conf.d/small"
  printf '%s\n' virtio_pci virtio_blk crc32c_generic ext4 >"$machine/tree/etc/initramfs-tools/modules"
  systemd-nspawn --quiet --register=no --keep-unit --pipe --directory="$machine/tree" \
    update-initramfs -u </dev/null >>"$work/debootstrap.out" 2>&1
  mke2fs -q -t ext4 -d "$machine/tree" "$machine/disk.new" 4G >/dev/null
  mv "$machine/disk.new" "$machine/disk"
fi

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
    -append 'root=/dev/vda rw console=ttyS0 quiet panic=-1 mitigations=off systemd.wants=checks.service' \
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
