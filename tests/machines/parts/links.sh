# The packaged concentrator under systemd, on the links that access networks have. guest.sh sources this.
# shellcheck shell=bash

# Interface of the concentrator, namespace and interface of its client, and number of its network.
LINKS=(
  "sub0 plain eth0 1"
  "sub0.20 tagged eth0.20 2"
  "sub0.40.7 stacked eth0.40.7 3"
  "bond1.50 bonded eth0.50 4"
  "br0 bridged eth0 5"
)
export LEASEHOLD_DATA=/root/data
passes() { inside "$1" ping -q -c 1 -W 2 192.0.2.1 >/dev/null; }
is_refused() { ! inside "$1" ping -q -c 2 -i 0.3 -W 1 192.0.2.1 >/dev/null; }
says() { leasehold-relay status | tee status.out | grep -q "$1" || { cat status.out; return 1; }; }
# use PLACE INTERFACE ADDRESS
use() {
  ip -n "$1" address flush dev "$2"
  ip -n "$1" address add "$3/24" dev "$2"
  ip -n "$1" route replace default via "${3%.*}.1"
}
# Moves an interface of the namespace `plain` into a new one.
move() { ip netns add "$2" && ip -n plain link set "$1" netns "$2" up; }
# apply_network TEXT: the subnets of the links, and this text
apply_network() {
  for number in {1..5}; do
    printf '[[subnet]]\nprefix = "10.9.%s.0/24"\npools = ["10.9.%s.10-10.9.%s.250"]\n' "$number"{,,}
    printf 'options = { routers = ["10.9.%s.1"] }\n' "$number"
  done >network.toml
  echo "$1" >>network.toml
  with_quorum config apply network.toml
}

check "the concentrator starts on a plain link, VLANs, QinQ, a bond and a bridge"
sysctl -q net.ipv4.ip_forward=1
cable up0 server
ip address add 192.0.2.20/24 dev up0
ip -n server address add 192.0.2.1/24 dev eth0
ip -n server route add default via 192.0.2.20
cable sub0 plain
for in in "" plain; do
  parent=${in:+eth0}
  vlan "${parent:=sub0}" 20
  vlan "$parent" 99
  vlan "$parent" 40 802.1ad
  vlan "$parent.40" 7
done
unset in
move eth0.20 tagged
move eth0.40.7 stacked
move eth0.99 intruder
ip address add 10.9.99.1/24 dev sub0.99
cable port1 bonded
ip link set port1 down
ip link add bond1 up type bond mode active-backup
ip link set port1 master bond1
vlan bond1 50
in=bonded vlan eth0 50
cable port2 bridged
ip link add br0 up type bridge
ip link set port2 master br0

cat >member.toml <<END
member = { data_dir = "data" }
peer = { listen = "127.0.0.1:6747" }
dhcp = { listen = ["192.0.2.1:67"], server_id = "192.0.2.1" }
leasequery = { listen_tcp = ["192.0.2.1:67"] }
END
server serve --config member.toml >server.log 2>&1 &
server cluster init --if-needed --wait 5m >/dev/null
apply_network ""

dpkg --install /mnt/leasehold-relay_*.deb >/dev/null
{
  printf '[relay]\nservers = ["192.0.2.1", "192.0.2.2", "192.0.2.3"]\n[[interface]]\nname = "sub0.40"\n'
  for link in "${LINKS[@]}"; do
    read -r interface _ _ number <<<"$link"
    ip address add "10.9.$number.1/24" dev "$interface"
    printf '[[interface]]\nname = "%s"\n' "$interface"
  done
} >/etc/leasehold/relay.toml
systemctl --quiet enable --now leasehold-relay
within 20 says "OPEN, all packets pass: no server is responding"

for link in "${LINKS[@]}"; do
  read -r interface place port number <<<"$link"
  check "a client on $interface gets a lease and passes"
  lease "$place" "$port" >"$place.address"
  use "$place" "$port" "$(cat "$place.address")"
  passes "$place"
done

check "the guard closes although no server answers leasequeries, and the status says so"
within 30 says "only subscriber traffic is permitted"
within 30 says "192.0.2.1:67: answers DHCP requests, but NOT LEASEQUERIES"

for link in "${LINKS[@]}"; do
  read -r interface place port number <<<"$link"
  check "a forged address on $interface does not pass"
  use "$place" "$port" "10.9.$number.254"
  is_refused "$place"
  use "$place" "$port" "$(cat "$place.address")"
  passes "$place"
done

check "a VLAN that relay.toml does not name is refused and counted"
use intruder eth0.99 10.9.99.5
is_refused intruder
says " [1-9][0-9]* frames from other VLANs"
