#!/usr/bin/env bash
# relay.sh: our access concentrator in the lab's place "relay".
#
# Usage: LAB=NAME STATE=FOLDER relay.sh VERB
#   start        start it with STATE/relay.toml, with all that it stored; it is not root and has the
#                capabilities of ops/deploy/leasehold-relay.service, or CAPABILITIES (+net_raw,...)
#   kill         SIGKILL
#   reboot       delete its nftables tables and IPv6 routes, as a restart of the device does
#   forget       the same, and delete what it stored: as on a new device
#   stop         SIGTERM, and wait until it has ended
#   ask ARGUMENT...  one command of the program to the running one: status, list, ask
# Environment: RELAY_BIN, the program (default: debug/leasehold-relay in the target folder).
# STATE/relay.log has its log, STATE/relay its files.
set -euo pipefail
folder=$(cd "$(dirname "$0")" && pwd)
LAB=${LAB:-lhlab}
STATE=${STATE:?set STATE to a folder}
RELAY_BIN=${RELAY_BIN:-${CARGO_TARGET_DIR:-$folder/../../target}/debug/leasehold-relay}
inside() { ip netns exec "$LAB-relay" "$@"; }
# Its sockets are open until the last thread has ended, which may be after the first has become a zombie.
running() { grep -qs '^State:\s[^ZX]' "/proc/$(cat "$STATE/relay.pid")"/task/*/status; }
end() { # SIGNAL
  [ -e "$STATE/relay.pid" ] || return 0
  kill "-$1" "$(cat "$STATE/relay.pid")" 2>/dev/null || true
  while running; do sleep 0.01; done
  rm "$STATE/relay.pid"
}

case ${1:-} in
  start)
    # Others than root may not see the folder that it was built in.
    cp -u "$RELAY_BIN" "$STATE/leasehold-relay"
    install -d -o nobody "$STATE/relay"
    capabilities=$(sed -n 's/^AmbientCapabilities=//p' "$folder/../../ops/deploy/leasehold-relay.service" |
      tr 'A-Z ' 'a-z,' | sed 's/cap_/+/g')
    capabilities=${CAPABILITIES:-$capabilities}
    # Its own session: it outlives the shell that started it.
    setsid ip netns exec "$LAB-relay" setpriv --reuid nobody --regid nogroup --clear-groups \
      --bounding-set="-all,$capabilities" --inh-caps="-all,$capabilities" \
      --ambient-caps="-all,$capabilities" --no-new-privs \
      "$STATE/leasehold-relay" run "$STATE/relay.toml" >>"$STATE/relay.log" 2>&1 </dev/null &
    echo $! >"$STATE/relay.pid"
    ;;
  kill) end KILL ;;
  stop) end TERM ;;
  reboot | forget)
    [ "$1" = reboot ] || rm -rf "$STATE/relay"
    inside nft list tables | sed -n '/ leasehold/p' | while read -r _ family name; do
      inside nft delete table "$family" "$name"
    done
    inside ip -6 route flush proto 67
    inside ip -6 neighbour flush proto 67 nud permanent
    ;;
  ask) inside "$RELAY_BIN" "$2" --state-dir "$STATE/relay" "${@:3}" ;;
  *)
    sed -n '2,/^set -eu/p' "$0" | sed '$d; s/^# \{0,1\}//' >&2
    exit 2
    ;;
esac
