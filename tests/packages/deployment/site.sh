# shellcheck shell=bash
# shellcheck disable=SC2154 # machines.sh and the caller set the variables.
# site.sh: the network of docs/operate/bootstrap.md, and access to that page. Source it after machines.sh.

repository=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../../..")
members=(dhcp-a dhcp-b witness)
declare -A ipv4=([dhcp-a]=192.0.2.1 [dhcp-b]=192.0.2.2 [witness]=192.0.2.3)

needs() {
  local program
  for program in "$@"; do command -v "$program" >/dev/null || skip "needs $program"; done
}
check() {
  step=$1
  echo "-- $step (at $SECONDS s)"
}
# `! COMMAND` would not end the script.
fails() { if "$@"; then echo "unexpected success: $*" >&2; return 1; fi; }
# same ACTUAL EXPECTED
same() { [ "$1" = "$2" ] || { echo "expected '$2', but got '$1'" >&2; return 1; }; }

# block HEADING [NUMBER]: prints a code block of the page; by default, the first below the heading.
block() {
  awk -v heading="$1" -v wanted="${2:-1}" '
    /^```/ { fenced = !fenced; number += fenced; next }
    !fenced && /^#/ { current = $0; sub(/^#+ /, "", current); number = 0 }
    fenced && current == heading && number == wanted { print; found = 1 }
    END { if (!found) { print "no block " wanted " below " heading >"/dev/stderr"; exit 1 } }
  ' "$repository/docs/operate/bootstrap.md"
}

# connect_host NAME NUMBER [INTERFACE]: connects a namespace with that host number in both families.
connect_host() {
  local device=${3:-eth1}
  connect "$1" ""
  if [ "$device" != eth1 ]; then
    ip -n "$lab-$1" link set eth1 down
    ip -n "$lab-$1" link set eth1 name "$device" up
  fi
  ip -n "$lab-$1" address add "192.0.2.$2/24" dev "$device"
  ip -n "$lab-$1" address add "2001:db8:ff::$(printf %x "$2")/64" dev "$device" nodad
  [ "$1" != router ] || return 0
  ip -n "$lab-$1" route add default via 192.0.2.254
  ip -n "$lab-$1" -6 route add default via 2001:db8:ff::fe
}
# Runs a program of this machine in a namespace.
at() { ip netns exec "$lab-$1" "${@:2}"; }

# Connects the members and the router, which is also the DNS server.
build_site() {
  local name records=()
  needs dnsmasq
  connect_host router 254
  at router sysctl -q net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1
  for name in "${members[@]}"; do
    connect_host "$name" "${ipv4[$name]##*.}"
    records+=("--host-record=$name.example.net,${ipv4[$name]}")
  done
  echo "nameserver 192.0.2.254" >"$work/resolv.conf"
  ip netns exec "$lab-router" dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts --local=/example.net/ \
    "${records[@]}" >"$work/dnsmasq.out" 2>&1 &
}
# Boots these members with newly installed systems.
install_machines() {
  local name
  for name in "$@"; do
    new_disk "$name"
    install -D -m 644 "$work/resolv.conf" "$work/$name.disk/upper/etc/resolv.conf"
    boot "$name"
  done
}
# Cuts the power of these members, and reinstalls them.
lose_disks() {
  local name
  for name in "$@"; do halt "$name" KILL; done
  install_machines "$@"
}
# cluster_shows MEMBER FILTER: applies a jq filter to `cluster status`.
cluster_shows() { on "$1" leasehold cluster status --output json | jq --raw-output "$2"; }
member_names() { cluster_shows "$1" '[.members[].name] | sort | join(" ")'; }
