#!/usr/bin/env bash
# leasehold.sh: our server in the lab: one member, a pair, or a pair with a witness.
#
# Verbs: see driver.sh. Settings: MODE=single|pair|witness; LEASE=7200 (seconds);
# LEASEHOLD_BIN, the binary (default: debug/leasehold in the target folder); INTERFACE, where
# clients are served directly (default none); NETWORK_MORE, a file with more of network.toml, or
# NETWORK, a whole one; LAST=10.31.255.0 (the first address is 10.16.1.0); PERMITTED, who may send
# leasequeries. A member.toml that is there stays as it is.
# More verbs:
#   unformed                starts members that belong to no cluster yet
#   admin NAME ARGUMENT...  runs one command of the binary against that member
#   metrics NAME            prints its metrics
#   replace NAME ID         joins a member with an empty disk and this new id in the place of one that
#                           was killed and removed
set -euo pipefail
# shellcheck source=driver.sh
. "$(dirname "$0")/driver.sh"
MODE=${MODE:-witness} LAST=${LAST:-10.31.255.0}
PERMITTED=${PERMITTED:-'"10.16.0.0/12", "192.0.2.0/24"'}
PERMITTED+=${IPV6:+', "2001:db8:ff::/64"'}
LEASEHOLD_BIN=${LEASEHOLD_BIN:-${CARGO_TARGET_DIR:-$(dirname "$0")/../../../target}/debug/leasehold}

names() {
  case $MODE in
    single) echo server1 ;;
    pair) echo server1 server2 ;;
    witness) echo server1 server2 witness ;;
  esac
}

number() { case $1 in server1) echo 1 ;; server2) echo 2 ;; witness) echo 3 ;; esac; }
admin() { LEASEHOLD_DATA=$STATE/$1/data inside "$1" "$LEASEHOLD_BIN" "${@:2}"; }

write_member() {
  local folder=$STATE/$1 at at6 role=server
  at=$(address "$1") at6="\"[$(address6 "$1")]:547\""
  [ "$1" != witness ] || role=witness
  cat >"$folder/member.toml" <<CONF
[member]
id = $(number "$1")
name = "$1"
data_dir = "$folder/data"
role = "$role"
CONF
  if [ "$role" = server ] && [ -n "${INTERFACE:-}" ]; then
    cat >>"$folder/member.toml" <<CONF

[dhcp]
listen = ["$at:67", "192.0.3.$(number "$1"):67"]
interfaces = ["$INTERFACE"]
server_id = "192.0.3.$(number "$1")"
CONF
  elif [ "$role" = server ]; then
    cat >>"$folder/member.toml" <<CONF

[dhcp]
listen = ["$at:67"]
server_id = "$at"

[leasequery]
listen_tcp = ["$at:67"${IPV6:+, $at6}]
CONF
  fi
  if [ "$role" = server ] && [ -n "${IPV6:-}" ]; then
    printf '\n[dhcp6]\nlisten = [%s, "[2001:db8:ff::547]:547"]\n' "$at6" >>"$folder/member.toml"
  fi
  cat >>"$folder/member.toml" <<CONF

[peer]
listen = "$at:6747"
advertise = "$at:6747"

[admin]
listen = "127.0.0.1:6780"
CONF
}

launch() {
  [ -e "$STATE/$1/member.toml" ] || write_member "$1"
  exec ip netns exec "$LAB-$1" "$LEASEHOLD_BIN" serve --config "$STATE/$1/member.toml"
}

alive() { inside "$1" curl -fs -o "$STATE/$1/answer" "http://127.0.0.1:6780/$2"; }

wait_alive() {
  local end=$((SECONDS + READY_SECONDS))
  until alive "$1" livez; do
    if [ $SECONDS -ge $end ] || gone "$(pid_of "$1")"; then
      echo "leasehold.sh: $1 did not start:" >&2
      tail -n 15 "$STATE/$1.out" >&2
      return 1
    fi
    sleep 0.05
  done
}

form() {
  local name token
  for name in $(names); do wait_alive "$name"; done
  admin server1 cluster init
  for name in $(names); do
    [ "$name" != server1 ] || continue
    token=$(admin server1 cluster token)
    admin "$name" cluster join --peer 192.0.2.1:6747 <<<"$token"
  done
  cat >"$STATE/network.toml" <<CONF
[lease]
default = "${LEASE}s"

[[subnet]]
prefix = "10.16.0.0/12"
pools = ["10.16.1.0-$LAST"]
options = { routers = ["10.16.0.1"] }

[leasequery]
permitted = [$PERMITTED]
CONF
  [ -z "${NETWORK_MORE:-}" ] || cat "$NETWORK_MORE" >>"$STATE/network.toml"
  [ -z "${IPV6:-}" ] || cat >>"$STATE/network.toml" <<CONF

[lease6]
preferred = "${LEASE}s"
valid = "${LEASE}s"

[options6]
dns-servers = ["2001:db8::53"]

[[prefix_pool]]
name = "homes"
prefix = "2001:db8:8000::/33"
length = 56

[[subnet6]]
prefix = "2001:db8:1::/64"
pools = ["2001:db8:1:0:1::/80"]
prefix_pools = ["homes"]
CONF
  admin server1 config apply "${NETWORK:-$STATE/network.toml}"
}

is_ready() {
  local name
  for name in $(names); do alive "$name" readyz || return 1; done
}

leases() {
  admin "$1" lease list --state active --output json | jq -r '.[] | "\(.ip) \(.mac)"'
}

leader() {
  local name id=
  for name in $(names); do
    id=$(inside "$name" curl -fs -H "@$STATE/$name/data/authorization" \
      http://127.0.0.1:6780/v1/cluster | jq -r '.leader // empty') || true
    [ -z "$id" ] || break
  done
  for name in $(names); do [ "$(number "$name")" != "$id" ] || echo "$name"; done
}

metrics() {
  inside "$1" curl -fs -H "@$STATE/$1/data/authorization" http://127.0.0.1:6780/metrics
}

replace() {
  local token
  rm -rf "${STATE:?}/$1/data"
  sed -i "s/^id = .*/id = $2/" "$STATE/$1/member.toml"
  launch_in_background "$1"
  wait_alive "$1"
  token=$(admin server1 cluster token)
  admin "$1" cluster join --peer 192.0.2.1:6747 <<<"$token"
}

case "${1:-}" in
  unformed) start_all && for name in $(names); do wait_alive "$name"; done ;;
  admin) admin "${@:2}" ;;
  metrics) metrics "$2" ;;
  replace) replace "$2" "$3" ;;
  *) drive "$@" ;;
esac
