#!/usr/bin/env bash
# isc.sh: an ISC dhcpd, or two as a failover pair, in the lab. It syncs its lease file before each
# ACK, as Debian ships it.
#
# Verbs: see driver.sh. Settings: MODE=single|failover; LEASE=7200 (seconds); LAST=10.19.255.255,
# or 10.16.255.255 for a pair (the first address is 10.16.1.0); POOL=2048, addresses a pool: dhcpd
# walks the lists of a pool lease by lease, so that one large pool makes it crawl and many small ones
# show its best.
set -euo pipefail
# Readiness is read from the lease file, which is long.
PAUSE=${PAUSE:-0.5}
# A new pair balances its pools address by address.
READY_SECONDS=${READY_SECONDS:-300}
# shellcheck source=driver.sh
. "$(dirname "$0")/driver.sh"
MODE=${MODE:-single} POOL=${POOL:-2048}
if [ "$MODE" = single ]; then LAST=${LAST:-10.19.255.255}; else LAST=${LAST:-10.16.255.255}; fi
unsynced=false

names() { if [ "$MODE" = single ]; then echo server1; else echo server1 server2; fi; }

failover() {
  [ "$MODE" = failover ] || return 0
  local role=primary other=192.0.2.2 first="mclt 3600; split 128;"
  [ "$1" = server1 ] || role=secondary other=192.0.2.1 first=
  cat <<CONF
failover peer "lab" {
  $role; address $(address "$1"); port 647; peer address $other; peer port 647;
  max-response-delay 60; max-unacked-updates 10; load balance max seconds 3; $first
}
CONF
}

# dhcpd merges pools with equal permissions, so each denies an empty class of its own.
pools() {
  awk -v last="$LAST" -v size="$POOL" -v mode="$MODE" '
    function number(text, part) {
      split(text, part, ".")
      return ((part[1] * 256 + part[2]) * 256 + part[3]) * 256 + part[4]
    }
    function dotted(n) {
      return int(n / 16777216) "." int(n / 65536) % 256 "." int(n / 256) % 256 "." n % 256
    }
    BEGIN {
      partner = mode == "failover" ? "failover peer \"lab\"; " : ""
      stop = number(last)
      for (first = number("10.16.1.0"); first <= stop; first += size) {
        end = first + size - 1 > stop ? stop : first + size - 1
        class = "pool" ++count
        printf "  class \"%s\" { }\n  pool { deny members of \"%s\"; %srange %s %s; }\n",
          class, class, partner, dotted(first), dotted(end)
      }
    }'
}

# If both servers of a pair try to connect before the other listens, they try again only after 90 s.
wait_for_primary() {
  local end=$((SECONDS + 30))
  until inside server1 ss -Htln | grep -q ':647\b' || [ $SECONDS -ge $end ]; do sleep 0.1; done
}

launch() {
  local folder=$STATE/$1
  # dhcp-cache-threshold 0: every renewal is written, as every renewal of ours is.
  cat >"$folder/dhcpd.conf" <<CONF
authoritative;
ddns-update-style none;
omapi-port 7911;
ping-check false;
allow leasequery;
default-lease-time $LEASE;
max-lease-time $LEASE;
dhcp-cache-threshold 0;
dont-use-fsync $unsynced;
$(failover "$1")
subnet 192.0.2.0 netmask 255.255.255.0 { }
subnet 10.16.0.0 netmask 255.240.0.0 {
  option routers 10.16.0.1;
$(pools)
}
CONF
  touch "$folder/leases"
  [ "$1" != server2 ] || wait_for_primary
  # With a pid file, dhcpd does not start while its killed predecessor is still a zombie.
  exec ip netns exec "$LAB-$1" dhcpd -f -4 -q -cf "$folder/dhcpd.conf" -lf "$folder/leases" \
    --no-pid eth0
}

state_of() {
  awk '/failover peer "lab" state/ { seen = 1 } seen && /my state/ { state = $3 }
    END { print state }' "$STATE/$1/leases"
}

is_ready() {
  local name
  for name in $(names); do
    inside "$name" ss -uln | grep -q ':67 ' || return 1
    [ "$MODE" != single ] || continue
    # After a restart, the lease file still has the state of the previous process.
    inside "$name" ss -Htn state established | grep -q ':647\b' || return 1
    [ "$(state_of "$name")" = normal ] || return 1
  done
}

# A new pair reports "normal" before it has balanced its pools, and with a sync for each address that
# takes minutes. So it runs without syncs until its lease files stop growing, and is then restarted.
form() {
  [ "$MODE" = failover ] || return 0
  local before sizes=
  wait_ready
  until [ "${before-none}" = "$sizes" ]; do
    before=$sizes
    sleep 1
    sizes=$(stat -c %s "$STATE"/server[12]/leases)
  done
  stop_all
  unsynced=false
  start_all
}

leases() {
  awk '$1 == "lease" { address = $2 } $1 == "hardware" { mac = substr($3, 1, 17) }
    $1 == "binding" { state = $3 }
    $1 == "}" && address != "" {
      if (state == "active;") held[address] = mac; else delete held[address]
      address = ""
    }
    END { for (address in held) print address, held[address] }' "$STATE/$1/leases"
}

if [ "${1:-}" = fresh ] && [ "$MODE" = failover ]; then unsynced=true; fi
drive "$@"
