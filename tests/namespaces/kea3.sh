#!/usr/bin/env bash
# kea3.sh: ISC Kea 3 with all its open hooks, in a tree of its own beside the Kea of this Debian
# release, which lacks most of them.
#
# Usage: kea3.sh install        puts the backports for Debian 13 into the tree (a minute; needs root)
#        kea3.sh there          succeeds if they are there
#        kea3.sh run COMMAND... becomes another program of the tree, such as kea-dhcp6 or kea-shell
#        kea3.sh ARGUMENT...    becomes kea-dhcp4 of the tree
# Environment: KEA3_TREE=/srv/kea3. The tree sees this machine's /tmp, /var/tmp and /run, so that
# configurations, leases and control sockets there have the same names inside. No service is started.
set -euo pipefail
TREE=${KEA3_TREE:-/srv/kea3}
case ${1:-} in
  there) [ -x "$TREE/usr/sbin/kea-dhcp4" ] && [ -x "$TREE/usr/sbin/kea-dhcp6" ] && [ -x "$TREE/usr/sbin/kea-shell" ] ;;
  install)
    ! "$0" there || exit 0
    if ! command -v debootstrap >/dev/null; then
      apt-get update -qq
      apt-get install -y -qq --no-install-recommends debootstrap
    fi
    # The mirror that this machine uses already.
    mirror=$(apt-cache policy | sed -n 's|.* \(https\{0,1\}://[^ ]*/debian\) .*|\1|p' | sed -n 1p)
    if [ -z "$mirror" ]; then
      echo "kea3.sh: apt has no Debian mirror in its sources" >&2
      exit 1
    fi
    if [ ! -x "$TREE/usr/bin/apt-get" ]; then
      debootstrap --variant=minbase trixie "$TREE" "$mirror"
    fi
    echo "deb $mirror trixie-backports main" >"$TREE/etc/apt/sources.list.d/backports.list"
    printf '#!/bin/sh\nexit 101\n' >"$TREE/usr/sbin/policy-rc.d"
    chmod 755 "$TREE/usr/sbin/policy-rc.d"
    # The setup of the package wants a running service manager and fails; its files are there by then.
    chroot "$TREE" sh -c 'apt-get update -qq && DEBIAN_FRONTEND=noninteractive \
      apt-get install -y -qq --no-install-recommends -t trixie-backports \
      kea-dhcp4-server kea-dhcp6-server kea-ctrl-agent' || true
    "$0" there
    ;;
  '' | -h | --help)
    sed -n '2,/^set -eu/p' "$0" | sed '$d; s/^# \{0,1\}//' >&2
    exit 2
    ;;
  run)
    shift
    # The folders are mounted for this process alone.
    export TREE
    exec unshare --mount --propagation private sh -euc '
      for folder in /tmp /var/tmp /run /proc /dev; do
        mkdir -p "$TREE$folder"
        mount --rbind "$folder" "$TREE$folder"
      done
      exec chroot "$TREE" "$@"' kea3 "$@"
    ;;
  # -X: files may lie outside Kea's own folders.
  *) exec "$0" run /usr/sbin/kea-dhcp4 -X "$@" ;;
esac
