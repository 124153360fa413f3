# The packaged concentrator routes and guards a delegated prefix. guest.sh sources this.
# shellcheck shell=bash

export LEASEHOLD_DATA=/root/data6
passes6() { inside home ping -q -c 1 -W 2 -I "$1" 2001:db8:ff::1 >/dev/null; }
has_route6() { ip -6 route show proto 67 | grep -q "2001:db8:100::/56 via fe80:"; }
# The machine has no DHCPv6 client. This is a Solicit with a DUID, Rapid Commit and an IA_PD.
printf '\1abc\0\1\0\6\0\2duid\0\16\0\0\0\31\0\14\0\0\0\1\0\0\0\0\0\0\0\0' >solicit
gets_route6() { inside home bash -c 'cat solicit >/dev/udp/ff02::1:2%eth0/547' && has_route6; }

check "a router gets a prefix, and the concentrator a route"
sysctl -q net.ipv6.conf.all.forwarding=1
cable up6 server
cable sub6 home
ip address add 2001:db8:ff::20/64 dev up6 nodad
ip address add 2001:db8:1::1/64 dev sub6 nodad
ip -n server address add 2001:db8:ff::1/64 dev eth0 nodad
ip -n server route add default via 2001:db8:ff::20
cat >member.toml <<END
member = { data_dir = "data6" }
peer = { listen = "[::1]:6747" }
dhcp6 = { listen = ["[2001:db8:ff::1]:547"] }
leasequery = { listen_tcp = ["[2001:db8:ff::1]:547"] }
END
cat >network.toml <<END
clients6 = { rapid_commit = true }
prefix_pool = [{ name = "homes", prefix = "2001:db8:100::/56", length = 56 }]
subnet6 = [{ prefix = "2001:db8:1::/64", prefix_pools = ["homes"] }]
leasequery = { permitted = ["2001:db8:ff::20/128"] }
END
server serve --config member.toml >server.log 2>&1 &
server cluster init --if-needed --wait 5m >/dev/null
with_quorum config apply network.toml
dpkg --install /mnt/leasehold-relay_*.deb >/dev/null
cat >/etc/leasehold/relay.toml <<END
relay = { servers = ["2001:db8:ff::1"] }
interface = [{ name = "sub6", guard6 = "filter" }]
guard = { when_no_server = "closed" }
END
systemctl start leasehold-relay
within 60 gets_route6

check "only sources in its prefix pass"
for source in 2001:db8:100::1 2001:db8:200::1; do ip -n home address add $source/128 dev lo; done
ip -n home route add default via 2001:db8:1::1 dev eth0 onlink
within 20 passes6 2001:db8:100::1
refused6() { nft -j list counter netdev leasehold6 no_lease | jq '.nftables[].counter.packets // empty'; }
before=$(refused6)
not passes6 2001:db8:200::1
[ "$(refused6)" -gt "$before" ]

check "a new device gets the route from the server"
systemctl stop leasehold-relay
ip -6 route flush proto 67
forget_subscribers
within 30 has_route6
within 20 passes6 2001:db8:100::1
dpkg --purge leasehold-relay >/dev/null
pkill -x leasehold
remove_cables
