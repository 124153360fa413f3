# guest.sh: runs the parts in /mnt/wanted inside the machine of run.sh, after each start of it.
# shellcheck shell=bash
#
# A part is run again after a reboot, and finds with `once` what it has done.
set -Eeuo pipefail
export HOME=/root DEBIAN_FRONTEND=noninteractive
cd /root
step=start
trap '{ echo "FAILED: $step (${BASH_SOURCE[0]}:$LINENO)"; journalctl --no-pager -n 30 -u "leasehold*"; } >&2' ERR

check() { step=$1; echo "-- $step ($SECONDS s)"; }
once() { [ ! -e "done.$1" ] && touch "done.$1"; }
not() { ! "$@"; }
# within SECONDS COMMAND...: waits until it succeeds
within() {
  local end=$((SECONDS + $1))
  until "${@:2}" >last.out 2>&1; do
    [ $SECONDS -lt $end ] || { cat last.out; return 1; }
    sleep 0.2
  done
}
inside() { ip netns exec "$@"; }
# cable NAME PLACE: a new namespace, whose eth0 is connected to the interface NAME of this machine
cable() {
  ip netns add "$2"
  ip link add name "$1" type veth peer name eth0 netns "$2"
  ip -n "$2" link set lo up
  ip -n "$2" link set eth0 up
  ip link set "$1" up
}
# vlan PARENT NUMBER [PROTOCOL]: adds PARENT.NUMBER; `in=PLACE` does it in that namespace
vlan() {
  ip ${in:+-n $in} link add link "$1" name "$1.$2" up type vlan id "$2" protocol "${3:-802.1Q}"
}
# lease PLACE INTERFACE: prints the address that udhcpc gets there
lease() {
  inside "$1" udhcpc -i "$2" -n -q -t 10 -T 2 -s /bin/true 2>&1 |
    sed -n 's/.*lease of \([0-9.]*\) obtained.*/\1/p' | grep .
}
# Runs the server's program in the namespace `server`.
server() { inside server /mnt/unpacked/usr/bin/leasehold "$@"; }
# Runs a command that needs a quorum. Even a single server is isolated for 5 s or more after its log
# has stood still for 2 s, which happens in a slow emulator [AV-D1].
with_quorum() { within 120 server "$@"; }
# Starts the concentrator as a new device.
forget_subscribers() {
  systemctl stop leasehold-relay
  leasehold-relay unguard >/dev/null
  rm -r /var/lib/leasehold-relay/*
  systemctl start leasehold-relay
}
restart_machine() { touch /mnt/boot && systemctl reboot && sleep infinity; }
remove_cables() {
  ip -all netns delete
  for name in "$@"; do ip link delete "$name" 2>/dev/null || true; done
}

! once greeting || echo "machines: Debian $(cat /etc/debian_version), Linux $(uname -r)"
while read -r -u 3 part; do
  [ ! -e "passed.$part" ] || continue
  # shellcheck source=/dev/null
  . "/mnt/parts/$part.sh"
  touch "passed.$part"
done 3</mnt/wanted
touch /mnt/passed
