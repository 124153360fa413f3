# machines.sh: clean Debian machines with systemd, in containers on one link. Other scripts source it.
#
# The caller sets `packages`, the folder with our Debian packages, and `suite`, its name in messages.
# Environment: DEBIAN_TREE, a folder for the clean tree, made with mmdebstrap if it is not there (needs
# Debian's mirror); default: debian/ in the cache folder of Leasehold. KEEP=1 keeps the work folder.
trap 'line="$LINENO ${BASH_LINENO[*]}"' ERR

tree=${DEBIAN_TREE:-${XDG_CACHE_HOME:-$HOME/.cache}/leasehold/debian}
lab=lh$suite$$
work=$(mktemp -d)

skip() { echo "SKIPPED $suite: $1" >&2; exit 0; }
[ "$(id -u)" = 0 ] || skip "needs root"
for program in systemd-nspawn mmdebstrap ip nsenter skopeo podman udhcpc openssl expect; do
  command -v $program >/dev/null || skip "needs $program"
done
ip netns add "$lab" 2>/dev/null || skip "there are no network namespaces here"

# The control groups of this script, in the hierarchies in which systemd tracks processes.
cgroups=()
for mount in $(findmnt -nlo TARGET -t cgroup2); do
  cgroups+=("$mount$(sed -n 's/^0:://p' /proc/self/cgroup)")
done
for mount in $(findmnt -nlo TARGET -t cgroup -O name=systemd); do
  cgroups+=("$mount$(sed -n 's/.*:name=systemd://p' /proc/self/cgroup)")
done

finish() {
  status=$?
  for leader in "$work"/*.leader; do
    [ -e "$leader" ] || continue
    [ $status = 0 ] || timeout 20 nsenter --target "$(cat "$leader")" --all -- \
      journalctl --no-pager --unit leasehold >"${leader%.leader}-journal.out" 2>&1 || true
    kill -KILL "$(cat "$leader")" 2>/dev/null || true
  done
  jobs -p | xargs --no-run-if-empty kill 2>/dev/null || true
  wait
  for cgroup in "${cgroups[@]}"; do find "$cgroup/$lab" -type d -delete 2>/dev/null || true; done
  ip netns list | grep -o "^$lab[^ ]*" | xargs --no-run-if-empty -n 1 ip netns delete
  if [ $status != 0 ]; then
    tail -n 40 "$work"/*.out >&2 || true
    echo "FAILED: $step (line ${line:-unknown})" >&2
  fi
  [ -n "${KEEP:-}" ] || rm -rf "$work"
}
trap finish EXIT

step="make the clean tree"
# Beside Debian's smallest system, the machines have what our pages and Ansible use.
if [ ! -e "$tree/usr/bin/tcpdump" ]; then
  rm -rf "$tree.new"
  mkdir -p "$tree.new"
  # The programs need the libraries of the release on which they were built.
  release=$(. /etc/os-release && echo "${VERSION_CODENAME:-}")
  mmdebstrap --variant=minbase --skip=cleanup/apt/lists \
    --include=systemd,systemd-sysv,dbus,iproute2,libstdc++6,curl,openssl,jq,iputils-arping,isc-dhcp-server,python3-apt,tcpdump \
    "$release" "$tree.new" http://deb.debian.org/debian >"$work/mmdebstrap.out" 2>&1
  # It has the name of this machine. Each container has its own.
  rm "$tree.new/etc/hostname"
  rm -rf "$tree"
  mv "$tree.new" "$tree"
fi
systemd-nspawn --quiet --register=no --keep-unit --directory="$tree" --volatile=overlay true 2>"$work/nspawn.out" ||
  skip "systemd-nspawn starts no container here: $(tail -n 1 "$work/nspawn.out")"

# The link of the clients is a bridge in its own namespace.
ip -n "$lab" link add link0 type bridge
ip -n "$lab" link set link0 up
# Connects a new namespace to the link: its name, its address.
connect() {
  ip netns add "$lab-$1"
  ip link add name "$1" netns "$lab" type veth peer name eth1 netns "$lab-$1"
  ip -n "$lab" link set dev "$1" master link0 up
  ip -n "$lab-$1" link set lo up
  ip -n "$lab-$1" link set eth1 up
  [ -z "$2" ] || ip -n "$lab-$1" address add "$2" dev eth1
}

# in_cgroup NAME COMMAND...: replaces this shell with a command in a new control group. Machines that
# shared one would remove the groups of each other's services, which then fail to start.
in_cgroup() {
  for cgroup in "${cgroups[@]}"; do
    mkdir -p "$cgroup/$lab/$1"
    echo $BASHPID >"$cgroup/$lab/$1/cgroup.procs"
  done
  exec "${@:2}"
}
# Gives a machine an empty disk, which keeps its files across boots. Other machines keep them in memory.
new_disk() {
  rm -rf "$work/$1.disk"
  mkdir -p "$work/$1.disk"/{upper,work,root}
}
# Starts a machine, and waits until systemd has started it.
boot() {
  local disk=$work/$1.disk mount=() root=(--directory="$tree" --volatile=overlay)
  if [ -d "$disk" ]; then
    # The mount disappears with its namespace, however the machine ends.
    mount=(unshare --mount sh -c 'mount -t overlay -o "$1" overlay "$2" && shift 2 && exec "$@"' -
      "lowerdir=$tree,upperdir=$disk/upper,workdir=$disk/work" "$disk/root")
    root=(--directory="$disk/root" --machine="$lab-$1" --link-journal=no --resolv-conf=off)
  fi
  mkdir -p "$work/$1"
  in_cgroup "$1" "${mount[@]}" systemd-nspawn --quiet --register=no --keep-unit --boot "${root[@]}" \
    --hostname="dhcp-${1#dhcp-}" --network-namespace-path="/run/netns/$lab-$1" --capability=CAP_NET_ADMIN \
    --bind-ro="$packages:/packages" --bind="$work/$1:/exchange" </dev/null >"$work/$1.out" 2>&1 &
  local nspawn=$!
  for _ in {1..600}; do
    leader=$(pgrep -P $nspawn -x systemd || true)
    if [ -n "$leader" ]; then
      echo "$leader" >"$work/$1.leader"
      # It fails if one service did, such as the DHCP server of Debian, which has no configuration.
      if { on "$1" systemctl is-system-running --wait || true; } 2>/dev/null | grep -Eq 'running|degraded'; then
        return
      fi
    fi
    sleep 0.2
  done
  return 1
}
# halt NAME SIGNAL: stops a machine. RTMIN+4 makes systemd shut down; KILL is a power failure.
halt() {
  local leader nspawn
  leader=$(cat "$work/$1.leader")
  nspawn=$(($(ps -o ppid= -p "$leader")))
  kill -s "$2" "$leader"
  wait $nspawn || true
  rm "$work/$1.leader"
  for cgroup in "${cgroups[@]}"; do [ ! -d "$cgroup/$lab/$1" ] || until_true find "$cgroup/$lab/$1" -type d -delete; done
}
# Writes the files of the container image into a new folder.
unpack_image() {
  local layer
  skopeo copy --quiet "docker-archive:$packages/leasehold-image.tar" "dir:$1.layers"
  mkdir "$1"
  for layer in $(jq -r '.layers[].digest | ltrimstr("sha256:")' "$1.layers/manifest.json"); do
    tar -xf "$1.layers/$layer" -C "$1"
  done
}
# Runs a command on a machine.
on() {
  local machine=$1
  shift
  nsenter --target "$(cat "$work/$machine.leader")" --all -- env -i HOME=/root TERM=dumb \
    PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$@"
}
# Waits until a command succeeds.
until_true() {
  for _ in {1..300}; do
    "$@" >/dev/null 2>&1 && return
    sleep 0.2
  done
  echo "not within a minute: $*" >&2
  return 1
}
check() { step=$1; echo "-- $step"; }
# Prints the address that the client gets, or that the machine named gets.
lease() {
  ip netns exec "$lab-${1:-client}" udhcpc -i eth1 -n -q -t 10 -T 1 -s /bin/true 2>&1 |
    sed -n 's/.*lease of \([0-9.]*\) obtained.*/\1/p'
}
has_mode() { on "$1" leasehold cluster status --output json | grep -q "^  \"mode\": \"$2\""; }
