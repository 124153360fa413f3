# shellcheck shell=bash
# Sourced by the tests that use QEMU. Sets $work to a temporary folder, and $machine to a cached
# folder with a Debian tree and its disk image. Skips the test if this machine cannot run it.

here=$(realpath "$(dirname "${BASH_SOURCE[0]}")")
GUEST=linux-image-amd64,initramfs-tools,udev,kmod,systemd,systemd-sysv,dbus,libstdc++6,procps
TOOLS=iproute2,nftables,udhcpc,iputils-ping,tcpdump,curl,jq,openssl,rpm,qemu-system-x86

skip() { echo "SKIPPED machines: $1" >&2; exit 0; }
[ "$(id -u)" = 0 ] || skip "needs root"
[ "$(uname -m)" = x86_64 ] || skip "needs x86_64"
for program in systemd-nspawn mmdebstrap mke2fs; do
  command -v $program >/dev/null || skip "needs $program"
done
work=$(mktemp -d)
trap '[ -n "${KEEP:-}" ] || rm -rf "$work"' EXIT

# QEMU runs from the tree of the guest, so this machine needs none of its own.
cache=${XDG_CACHE_HOME:-$HOME/.cache}/leasehold/machine
machine=$cache/$(echo "$GUEST,$TOOLS" | cat - "$here/checks.service" | sha256sum | cut -c 1-16)
if [ ! -e "$machine/disk" ]; then
  rm -rf "$cache"
  # Packing all drivers into the initramfs would take minutes, and unpacking them most of the boot.
  mkdir -p "$machine" "$work"/files/{etc/initramfs-tools/conf.d,usr/share/initramfs-tools/modules.d}
  echo MODULES=list >"$work/files/etc/initramfs-tools/conf.d/small"
  printf '%s\n' virtio_pci virtio_blk crc32c_generic ext4 \
    >"$work/files/usr/share/initramfs-tools/modules.d/small"
  mmdebstrap --variant=minbase --include="$GUEST,$TOOLS" --skip=cleanup/apt/lists \
    --setup-hook="sync-in '$work/files' /" \
    bookworm "$machine/tree" http://deb.debian.org/debian \
    >"$work/mmdebstrap.out" 2>&1 || { tail "$work/mmdebstrap.out" >&2; exit 1; }
  echo debian >"$machine/tree/etc/hostname"
  cp "$here/checks.service" "$machine/tree/etc/systemd/system"
  mke2fs -q -t ext4 -d "$machine/tree" "$machine/disk.new" 4G >/dev/null
  mv "$machine/disk.new" "$machine/disk"
fi
