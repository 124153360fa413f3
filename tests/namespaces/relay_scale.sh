#!/usr/bin/env bash
# relay_scale.sh: leasehold-relay with thousands of dual-stack interfaces, under the limits of its systemd unit.
#
# It prints the cost of a tenth of the interfaces and of all of them, and then flaps links.
# Environment: RELAY_INTERFACES=4000, RELAY_FLAPS=10000; LEASEHOLD_BIN, RELAY_BIN, default: debug/ in the
# target folder; KEEP=1 keeps the work folder.
# Exit status: 0 all checks passed, or nothing could be checked here; 1 a check failed.
set -euo pipefail
cd "$(dirname "$0")"
export LAB=lhscale$$ LEASE=86400
SUITE="relay scale"
ALL=${RELAY_INTERFACES:-4000} FLAPS=${RELAY_FLAPS:-10000}
TENTH=$((ALL / 10))
# shellcheck source=lines.sh
. ./lines.sh
# Without active leasequery, the relay agent polls for all leases, so its cost would depend on the test's duration.
export NETWORK_MORE=$WORK/network_more.toml HEAP_FIFO=$STATE/heap
echo 'active = { enabled = true, insecure = true }' >"$NETWORK_MORE"
server fresh
mkfifo -m 622 "$HEAP_FIFO"
cc -O2 -shared -fPIC -o "$STATE/heap_size.so" heap_size.c
# A machine with a lower hard limit makes the test stricter.
limit=$(sed -n 's/^LimitNOFILE=//p' ../../ops/deploy/leasehold-relay.service)
ulimit -n "$limit" 2>/dev/null || echo "the open file limit is $(ulimit -Hn) instead of $limit"

process() { echo "/proc/$(cat "$STATE/relay.pid")"; }
descriptors() { find "$(process)/fd" -mindepth 1 | wc -l; }
memory_kib() { awk '/^RssAnon/ { print $2 }' "$(process)/status"; }
heap_kib() { timeout 60 head -n 1 "$HEAP_FIFO"; }
stat_ms() { awk -v field="$1" -v hertz="$(getconf CLK_TCK)" '{ print int($field * 1000 / hertz) }' "$(process)/stat"; }
user_ms() { stat_ms 14; }
kernel_ms() { stat_ms 15; }
# The relay agent releases its unused memory after 5 s without a link change.
idle_memory_kib() { for _ in {1..12}; do sleep 1 && memory_kib; done | sort -n | sed -n 1p; }
cpu_us() { awk '{ sum += $1 } END { printf "%.0f\n", sum / 1000 }' "$(process)"/task/*/schedstat; }
idle_us_per_second() {
  local before
  before=$(cpu_us) && sleep 10 && echo $((($(cpu_us) - before) / 10))
}
slowly() { sleep 1 && "$@"; } # Frequent polling would add to the measured cost.
has_link_local() { [ "$(inside relay grep -c '^fe80.* s[0-9]*$' /proc/net/if_inet6)" = "$1" ]; } # COUNT
is_at_most() { [ "$("$1")" -le "$2" ]; }

declare -A cost
measure() { # INTERFACES
  # Linux activates about 100 links per second. That would be measured as link changes.
  within 600 slowly has_link_local "$1"
  LD_PRELOAD=$STATE/heap_size.so start_lines "$1"
  check "all $1 interfaces are open" within 300 has_unserved 0
  cost[start_kernel_ms,$1]=$(kernel_ms)
  check "every line gets an address and a prefix" lease_lines "$1"
  cost[user_ms,$1]=$(user_ms)
  cost[lease_kernel_ms,$1]=$(($(kernel_ms) - ${cost[start_kernel_ms,$1]}))
  cost[cpu_ms,$1]=$((${cost[user_ms,$1]} + ${cost[lease_kernel_ms,$1]}))
  check "and its routes" has_entries route "$1"
  check "both families are filtered" test "$(says '^guard6? +only subscriber traffic' status | wc -l)" = 2
  for figure in idle_memory_kib idle_us_per_second heap_kib descriptors; do cost[$figure,$1]=$($figure); done
  for figure in start_kernel_ms lease_kernel_ms user_ms idle_us_per_second idle_memory_kib heap_kib descriptors; do
    echo "      $1 interfaces: $figure ${cost[$figure,$1]}"
  done
}
# flap ROUND: a tenth of the links go down and up, and the relay agent sees both changes
flap() {
  local first=$(($1 % 10 * TENTH + 1)) step
  for step in down:$TENTH up:0; do
    seq -f "link set s%.0f ${step%:*}" $first $((first + TENTH - 1)) | inside relay ip -batch -
    within 300 slowly has_unserved "${step#*:}"
  done
}

add_lines 1 $TENTH
measure $TENTH
relay stop
relay forget
add_lines $((TENTH + 1)) "$ALL"
measure "$ALL"
check "active leasequery was used" test "$(grep -c changes_not_followed "$STATE/relay.log")" = 0
# Linear growth is a factor of 10. The margin of cpu_ms is for timing noise.
# cpu_ms leaves out start_kernel_ms, which is quadratic in Linux: see docs/develop/benchmarks.md.
for bound in descriptors:10 heap_kib:10 idle_memory_kib:10 cpu_ms:14; do
  figure=${bound%:*} factor=${bound#*:}
  check "$figure grows by a factor of at most $factor" test "${cost[$figure,$ALL]}" -le $((factor * ${cost[$figure,$TENTH]}))
done

memory=${cost[idle_memory_kib,$ALL]} heap=${cost[heap_kib,$ALL]} user=$(user_ms) kernel=$(kernel_ms)
for ((round = 0; round * TENTH < FLAPS; round++)); do flap "$round"; done
check "after $FLAPS flaps, all routes are back" within 60 has_entries route "$ALL"
echo "      $FLAPS flaps: user_ms $(($(user_ms) - user)), kernel_ms $(($(kernel_ms) - kernel)), memory_kib $(memory_kib)"
check "no descriptor has leaked" within 60 is_at_most descriptors "${cost[descriptors,$ALL]}"
# The margin is for queues that have grown. The smallest leak in each of 10,000 flaps would be 234 KiB.
check "the allocated heap is within 64 KiB of $heap KiB" within 60 is_at_most heap_kib $((heap + 64))
# Partly used pages cannot be returned to the kernel.
check "resident memory is within 10% of $memory KiB" within 60 is_at_most memory_kib $((memory * 11 / 10))
echo "      after the flaps: descriptors $(descriptors), idle_memory_kib $(idle_memory_kib), heap_kib $(heap_kib)"
check "every line is still served" lease_lines "$ALL"

# The checks below also cover this new interface.
kernel=$(kernel_ms)
inside relay ip link delete "s$ALL"
within 300 slowly has_unserved 1
add_lines "$ALL" "$ALL"
within 300 slowly has_unserved 0
check "a recreated interface gets its routes" within 60 has_entries route "$ALL"
echo "      deleting and creating an interface: kernel_ms $(($(kernel_ms) - kernel))"

# Lines share nftables chains, but not their leases.
mac=$(inside client1 cat /sys/class/net/c1/address)
while read -r _ lease; do
  seq -f 'c%.0f' "$ALL" | inside client1 xargs python3 -B same_source.py "$mac" "${lease%/*}"
done < <(grep -w ^c1 "$WORK/leases")
refused_all_but_one() { inside relay nft list counter netdev "$1" "$2" | grep -w "packets $((ALL - 1))"; } # TABLE COUNTER
check "only one line can use its address, even with the same MAC address" within 5 refused_all_but_one leasehold spoofed
check "and its prefix" within 5 refused_all_but_one leasehold6 no_lease
