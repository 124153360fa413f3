# shellcheck shell=bash
# shellcheck disable=SC2154 # machines.sh and site.sh set the variables.
# clients.sh: dual-stack ISC dhclient clients, on the servers' link or behind ISC dhcrelay on the router.
# Source it after site.sh.

needs dhclient dhcrelay
clients=()
# `lines` has the router's interface of each relayed client. `leased` has the addresses, by "CLIENT FAMILY".
declare -A lines leased
dpkg-deb --extract "$packages"/leasehold_*.deb "$work/requestor"
requestor=$work/requestor/usr/bin

cat >"$work/dhclient-script" <<'END'
#!/bin/sh
[ "$reason" = "${WANTED:-$reason}" ] || exit 0
case $reason in
  BOUND | REBOOT | RENEW)
    ip address replace "$new_ip_address/$new_subnet_mask" dev "$interface"
    echo "$new_ip_address" >"$RESULT"
    ;;
  BOUND6 | RENEW6)
    ip address replace "$new_ip6_address/128" dev "$interface" nodad
    echo "$new_ip6_address" >"$RESULT"
    ;;
esac
END
chmod +x "$work/dhclient-script"
printf 'timeout 40;\nbackoff-cutoff 2;\ninitial-interval 1;\n' >"$work/dhclient.conf"

has_link_local() { ip -n "$lab-$1" -6 address show dev "$2" scope link -tentative | grep -q inet6; }

line_number() { at router cat "/sys/class/net/$1/ifindex"; }

add_direct_client() {
  connect "$1" ""
  until_true has_link_local "$1" eth1
}
# Gives each client a subscriber line of its own, and starts the relay agents for all of them.
add_relayed_clients() {
  local name line down4=() down6=()
  for name in "$@"; do
    line=line-$name
    lines[$name]=$line
    ip netns add "$lab-$name"
    ip link add "$line" netns "$lab-router" type veth peer name eth1 netns "$lab-$name"
    ip -n "$lab-router" address add 10.16.0.1/24 dev "$line"
    ip -n "$lab-router" address add 2001:db8:16::1/64 dev "$line" nodad
    ip -n "$lab-router" link set "$line" up
    ip -n "$lab-$name" link set eth1 up
    down4+=(-id "$line") down6+=(-l "$line#$(line_number "$line")")
  done
  for name in "$@"; do
    until_true has_link_local "$name" eth1
    until_true has_link_local router "${lines[$name]}"
  done
  # Veth interfaces leave checksums incomplete, and ISC's programs drop such packets.
  for name in router dhcp-a dhcp-b "$@"; do at "$name" ethtool --offload eth1 tx off >/dev/null; done
  ip netns exec "$lab-router" dhcrelay -4 -d --no-pid -a "${down4[@]}" -iu eth1 192.0.2.1 192.0.2.2 \
    >"$work/dhcrelay4.out" 2>&1 &
  ip netns exec "$lab-router" dhcrelay -6 -d --no-pid -I "${down6[@]}" -u 2001:db8:ff::1%eth1 -u 2001:db8:ff::2%eth1 \
    >"$work/dhcrelay6.out" 2>&1 &
}

# run_dhclient CLIENT FAMILY [REASON]: runs dhclient until a server has granted or confirmed its address, or until
# it calls its script for this reason.
run_dhclient() {
  local state=$work/$1-$2 process status=0 options=()
  rm -f "$state.address"
  touch "$state.leases"
  # This DUID does not depend on the lease file.
  [ "$2" = 4 ] || options=(-D LL)
  ip netns exec "$lab-$1" dhclient "-$2" -d -v "${options[@]}" --no-pid -cf "$work/dhclient.conf" -lf "$state.leases" \
    -sf "$work/dhclient-script" -e "RESULT=$state.address" -e "WANTED=${3:-}" eth1 >"$state.log" 2>&1 &
  process=$!
  until_true test -s "$state.address" || status=1
  kill $process
  wait $process || true
  # Without a reply, dhclient falls back to the lease in its file.
  grep -Eq '^DHCPACK|^RCV: Reply' "$state.log" || status=1
  [ $status = 0 ] || { echo "$1 got no IPv$2 lease:"; tail "$state.log"; } >&2
  return $status
}
# Leaves a relayed DHCPv4 client running. It renews by unicast every few seconds, and writes CLIENT.renewed if it can.
keep_renewing() {
  { cat "$work/dhclient.conf"; echo "supersede dhcp-renewal-time 4;"; } >"$work/renewing.conf"
  ip -n "$lab-$1" route replace default via 10.16.0.1
  ip -n "$lab-router" route replace "${leased[$1 4]}" dev "${lines[$1]}"
  ip netns exec "$lab-$1" dhclient -4 -d -v --no-pid -cf "$work/renewing.conf" -lf "$work/$1-4.leases" \
    -sf "$work/dhclient-script" -e "RESULT=$work/$1.renewed" -e WANTED=RENEW eth1 >"$work/renewing.out" 2>&1 &
  renewing=$!
  until_true test -s "$work/$1.renewed"
}
stop_renewing() {
  kill "$renewing"
  wait "$renewing" || true
}
# A DHCPv6 client that restarts only confirms its link. It states its lease at T1, which this brings forward.
renew6() {
  sed -i 's/^\( *renew\) [0-9]*;/\1 1;/' "$work/$1-6.leases"
  run_dhclient "$1" 6 RENEW6
  same "$(<"$work/$1-6.address")" "${leased[$1 6]}"
}
# Starts all clients in both families. Each must get the address that it had before, if any.
clients_are_served() {
  local name family process processes=() address
  for name in "${clients[@]}"; do
    for family in 4 6; do
      run_dhclient "$name" $family &
      processes+=($!)
    done
  done
  for process in "${processes[@]}"; do wait "$process"; done
  for name in "${clients[@]}"; do
    for family in 4 6; do
      address=$(<"$work/$name-$family.address")
      same "$address" "${leased[$name $family]:=$address}"
    done
  done
}
# Clients keep their addresses if they ask for them, and also if only the servers remember them.
clients_keep_addresses() {
  local name
  clients_are_served
  for name in "${clients[@]}"; do rm "$work/$name"-[46].leases; done
  clients_are_served
}

# Runs shell commands on the router, which has `leasehold` as a leasequery requestor.
query() { PATH=$requestor:$PATH at router bash -ec "$1"; }
# line_is_known CLIENT FAMILY SERVER TRANSPORT
line_is_known() {
  local address=${leased[$1 $2]} line=${lines[$1]} request="--ip ${leased[$1 $2]} --source-port 0" reply index
  [ "$4" = udp ] || request="--all --attempts 1"
  if [ "$2" = 6 ]; then
    # dhcrelay's interface-id is the line's number, as four bytes in the machine's order.
    index=$(line_number "$line")
    line=0x$(python3 -c 'import struct, sys; print(struct.pack("=I", int(sys.argv[1])).hex())' "$index")
  fi
  # After a restore, a server sends the leases that it has, and then reports that it may lack others.
  reply=$(query "leasehold leasequery --server $3 --$4 $request --timeout 10s --output json" 2>"$work/query.out") ||
    { [[ ${was_restored:-} && $4 = tcp ]] && grep -q "may lack some leases" "$work/query.out"; } || return
  jq --exit-status --arg ip "$address" --arg line "$line" \
    'any((.ip // .prefix) == $ip and .state == "active" and (.circuit_id // .interface_id) == $line)' \
    <<<"$reply" >/dev/null ||
    { echo "a $4 query to $3 does not show $address on $line: $(grep -F "\"$address\"" <<<"$reply")" >&2; return 1; }
}
# Each server knows the line of each relayed client, in both families, over UDP and TCP.
lines_are_known() {
  local name number transport
  for name in "${clients[@]}"; do
    [ -n "${lines[$name]:-}" ] || continue
    for number in 1 2; do
      for transport in udp tcp; do
        line_is_known "$name" 4 "192.0.2.$number" $transport
        line_is_known "$name" 6 "2001:db8:ff::$number" $transport
      done
    done
  done
}
