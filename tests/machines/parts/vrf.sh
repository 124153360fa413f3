# The packaged server and concentrator, each with its clients in a VRF. guest.sh sources this.
# shellcheck shell=bash

unset LEASEHOLD_DATA
check "the server serves a link in a VRF"
ip link add blue up type vrf table 10
cable port5 blue
ip link set port5 master blue
ip address add 10.50.0.1/24 dev port5
dpkg --install /mnt/leasehold_*.deb >/dev/null
cat >/etc/leasehold/member.toml <<END
member = { data_dir = "/var/lib/leasehold" }
peer = { listen = "127.0.0.1:6747" }
dhcp = { listen = ["10.50.0.1:67"], server_id = "10.50.0.1", interfaces = ["port5"], vrf = "blue" }
END
leasehold setup --yes >/dev/null
[[ $(lease blue eth0) == 10.50.0.* ]]

check "and a relay agent there"
ip -n blue address add 10.50.0.2/24 dev eth0
inside blue /mnt/leasehold-load run --server 10.50.0.1:67 --relay 10.50.0.2:67 --count 5 \
  --retransmit 2s --duration 120s --linger 120s |
  jq -e '.done == 5' >/dev/null
dpkg --purge leasehold >/dev/null 2>&1
rm -r /var/lib/leasehold

check "the concentrator serves and guards a link in a VRF"
cable up5 server
ip address add 192.0.2.20/24 dev up5
ip -n server address add 192.0.2.1/24 dev eth0
export LEASEHOLD_DATA=/root/vrf-data
cat >vrf.toml <<END
member = { data_dir = "vrf-data" }
peer = { listen = "127.0.0.1:6747" }
dhcp = { listen = ["192.0.2.1:67"], server_id = "192.0.2.1" }
END
cat >network.toml <<END
leasequery = { permitted = ["192.0.2.20/32"] }
subnet = [{ prefix = "10.50.0.0/24", vpn = "blue", pools = ["10.50.0.10-10.50.0.99"] }]
END
server serve --config vrf.toml >server.log 2>&1 &
server cluster init --if-needed --wait 5m >/dev/null
with_quorum config apply network.toml
dpkg --install /mnt/leasehold-relay_*.deb >/dev/null
cat >/etc/leasehold/relay.toml <<END
relay = { servers = ["192.0.2.1"], address = "192.0.2.20" }
interface = [{ name = "port5", vpn = "blue" }, { name = "later", vpn = "blue" }]
guard = { when_no_server = "closed" }
END
systemctl start leasehold-relay
reaches_router() { inside blue ping -q -c 1 -W 2 10.50.0.1 >/dev/null; }
not reaches_router
address=$(lease blue eth0)
ip -n blue address flush dev eth0
ip -n blue address add "$address/24" dev eth0
reaches_router

check "a packet in the VRF finds its subscriber after the table was lost"
forget_subscribers
ip vrf exec blue ping -q -c 1 -W 10 "$address" >/dev/null

check "a host route is in the table of the VRF, and returns after a link flap"
has_host_route() { ip route show table "$1" proto 67 | grep -F "$address dev port5" >/dev/null; }
sed -i 's/^guard = {/& host_routes = true,/' /etc/leasehold/relay.toml
systemctl restart leasehold-relay
within 20 has_host_route 10
not has_host_route main
ip link set port5 down
ip link set port5 up
within 20 has_host_route 10

check "an interface that appears is guarded, and again after a visit to another namespace"
both_are_guarded() { nft list chain netdev leasehold_blue on_0 | grep -w port5 | grep -w later; }
ip link add later index 700 type veth peer name spare
within 20 both_are_guarded
systemctl kill --signal STOP leasehold-relay
ip link set later netns blue
ip -n blue link set later netns 1
systemctl kill --signal CONT leasehold-relay
within 20 both_are_guarded
dpkg --purge leasehold-relay >/dev/null
not has_host_route 10
pkill -x leasehold
remove_cables blue later
