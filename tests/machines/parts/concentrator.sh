# The concentrator of links.sh under load, with a secret, and at its removal. guest.sh sources this.
# shellcheck shell=bash

check "with two of three servers off, the third gets every message"
inside tagged /mnt/leasehold-load run --link eth0.20 --count 200 --outstanding 200 --timeout 60s \
  --linger 60s --acks acks >load.json
inside tagged /mnt/leasehold-load run --link eth0.20 --work renew --leases acks --rate 200 \
  --count 1500 --duration 120s --timeout 60s --linger 60s >load.json
jq -e '.done == 1500' load.json >/dev/null || { cat load.json; false; }

check "traffic towards 200 subscribers causes no ARP request"
inside tagged tcpdump -n -l -Q in -i eth0.20 'arp or udp port 9' >captured 2>tcpdump.out &
tcpdump=$!
within 20 grep listening tcpdump.out
# shellcheck disable=SC2016
awk -F, '$3 == "dora" { print $4 }' acks | inside server bash -c 'while read -r to; do echo >"/dev/udp/$to/9"; done'
has_all() { [ "$(grep -c UDP captured)" = 200 ]; }
within 20 has_all || {
  pkill -P $tcpdump
  wait $tcpdump || true
  echo "captured $(grep -c UDP captured) datagrams and $(grep -c 'ARP, Request' captured) ARP requests"
  cat tcpdump.out
  false
}
pkill -P $tcpdump
not grep "ARP, Request" captured

check "with the secret, its queries are answered"
cat >leasequery.toml <<END
[leasequery]
permitted = ["10.9.1.1/32", "192.0.2.20/32"]
authentication_required = true
[[leasequery.secret]]
id = 7
protocol = "delayed"
secret = "a secret of the tests"
END
apply_network "$(cat leasequery.toml)"
install -g leasehold-relay -m 640 <(echo "a secret of the tests") /etc/leasehold/relay.secret
sed -i 's/^servers = .*/servers = ["192.0.2.1"]/' /etc/leasehold/relay.toml
printf '[leasequery]\nsecret_file = "/etc/leasehold/relay.secret"\nsecret_id = 7\n' >>/etc/leasehold/relay.toml
systemctl restart leasehold-relay
leasehold-relay ask "$(cat tagged.address)" | grep -q "leased to"

check "a subscriber that is released at the server is cut off within a minute"
within 20 says "; lease table recovered"
passes tagged
with_quorum lease release --yes "$(cat tagged.address)"
within 60 is_refused tagged
passes stacked

check "a new device without bulk leasequery finds a silent subscriber on a VLAN, without ARP"
echo "tcp = false" >>/etc/leasehold/relay.toml
forget_subscribers
inside stacked tcpdump -n -l -Q in -i eth0.40.7 'arp or udp port 9' >captured 2>tcpdump.out &
tcpdump=$!
within 20 grep listening tcpdump.out
inside server bash -c "echo >/dev/udp/10.9.3.253/9; echo >/dev/udp/$(cat stacked.address)/9"
within 10 grep UDP captured
pkill -P $tcpdump
not grep "ARP, Request" captured

check "a purge removes the filter and the neighbour entries"
dpkg --purge leasehold-relay >/dev/null
[ -z "$(nft list tables)$(ip neighbour show nud permanent)" ]
passes tagged
pkill -x leasehold
remove_cables bond1 br0
