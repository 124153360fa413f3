# faults6.sh: the stages of alerts.sh that need DHCPv6. In each, DHCPv4 has no fault.
# shellcheck shell=bash

# network6 [MORE]: network.toml with plenty of IPv6 addresses on link 2
network6() {
  network 1h 10.48.1.250 '[[subnet6]]
prefix = "2001:db8:2::/64"
pools = ["2001:db8:2::/64"]
'"${1:-}"
}
# clients6 LINK IA FIRST COUNT [ARGUMENT...]: so many new clients ask for an `address` or a `prefix`
clients6() {
  inside load "$LOAD_BIN" run6 --server '[2001:db8:ff::1]:547' --server '[2001:db8:ff::2]:547' \
    --relay '[2001:db8:ff::21]:547' --link-address "2001:db8:$1::1" --ia "$2" --first-client "$3" --clients "$4" \
    --outstanding 1 "${@:5}" >>"$WORK/clients6.out"
}
# Removed pools must leave no alert behind.
over6() {
  network 1h 10.48.1.250
  over
}

stage_pool6() {
  # Link 1 has 128 addresses and 128 prefixes.
  network6 '[[prefix_pool]]
name = "homes"
prefix = "2001:db8:100::/49"
length = 56
[[subnet6]]
prefix = "2001:db8:1::/64"
pools = ["2001:db8:1::100/121"]
prefix_pools = ["homes"]'
  check "the forecast knows the empty pools" within "$LIMIT" has_data 'count(leasehold:free_leases6:hourly == 128) == 2'
  clients6 1 prefix 0 80 --retransmit 200ms
  fires "a prefix pool gets fuller and fuller" LeaseholdPoolFillsUp
  # One server may run out before the other.
  clients6 1 prefix 80 44 --retransmit 200ms
  fires "few prefixes are left" LeaseholdPoolFillsUp LeaseholdPrefixPoolNearlyFull LeaseholdNoIpv6Lease?
  clients6 1 address 1000 124 --retransmit 200ms
  local low=(LeaseholdPoolFillsUp LeaseholdPrefixPoolNearlyFull LeaseholdPoolNearlyFull)
  fires "few IPv6 addresses are left" "${low[@]}" LeaseholdNoIpv6Lease?
  clients6 1 prefix 2000 12
  clients6 1 address 3000 12
  fires "both pools are full" "${low[@]}" LeaseholdNoIpv6Lease
  check "the alert names both reasons" within "$LIMIT" has_data 'count(ALERTS{alertname="LeaseholdNoIpv6Lease"}) == 2'
  board_shows "$QUERIES6"
  over6
}

# restart_with SED_SCRIPT: server2 starts again, with this change of its member.toml
restart_with() {
  end server2
  write_member server2 | sed "$1" >"$STATE/server2/member.toml"
  start server2
}

stage_family() {
  network6
  restart_with '/^\[dhcp6\]/,+2d'
  fires "a server has no [dhcp6]" LeaseholdFamilyMissing
  restart_with ''
  over
  over6
}

stage_link6() {
  inside server2 ip addr del 2001:db8:3::2/64 dev eth1
  fires "an interface with clients has no global IPv6 address" LeaseholdLinkNotServed
  inside server2 ip addr add 2001:db8:3::2/64 dev eth1 nodad
  over
}

stage_relay6() {
  ./relay.sh kill
  cp "$STATE/relay.toml" "$WORK/relay.toml"
  sed -i -e 's/^servers = \[/&"2001:db8:ff::99", /' -e 's/^# guard6 = .*/guard6 = "filter"/' "$STATE/relay.toml"
  ./relay.sh start
  fires "the concentrator has no IPv6 table, and no DHCPv6 server answers" LeaseholdRelayOpen LeaseholdRelayServerSilent?
  check "it is open for IPv6 only" within "$LIMIT" has_data 'leasehold_relay_open6 > leasehold_relay_open'
  ./relay.sh kill
  cp "$WORK/relay.toml" "$STATE/relay.toml"
  ./relay.sh start
  over
}

stage_counted6() {
  network6 'clients = { identify_by = "interface-id" }'
  clients6 2 address 4000 40 --interface-id shared --retransmit 200ms
  fires "many routers have one Interface-Id" LeaseholdDuidsChange
  network6 'clients = { name_suffix = "example.net", dns = { generated = "dhcp-" } }
[[dns.zone]]
name = "example.net"
servers = ["192.0.2.99"]'
  clients6 2 address 5000 20 --retransmit 200ms
  fires "the DNS server takes no AAAA record" LeaseholdDnsUpdatesFail LeaseholdDuidsChange?
  check "IPv6 names are the cause" within "$LIMIT" has_data 'increase(leasehold_dns6_updates_total{result="away"}[1m]) > 0'
  over6
}
