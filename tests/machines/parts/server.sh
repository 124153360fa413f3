# The packaged server under systemd, on a VLAN of a bond. guest.sh sources this.
# shellcheck shell=bash

connect() {
  cable port0 client
  ip link set port0 down
  ip link add bond0 type bond mode active-backup
  ip link set port0 master bond0
  ip link set bond0 up
  vlan bond0 30
  ip address add 10.30.0.1/16 dev bond0.30
  ip -n client link set eth0 address 02:00:00:00:30:01
  in=client vlan eth0 30
}

drops() {
  curl -sf -H @/srv/leases/authorization http://127.0.0.1:6780/metrics | grep '^leasehold_dhcp_drops_total.* [1-9]'
}

# A relay agent with 2,000 clients that do not retransmit. It shares one emulated CPU with the server,
# so it sends first and saves CPU time. A burst that takes 2 s to send is a sustained overload.
burst() {
  ip -n client address replace 10.30.0.2/16 dev eth0.30
  inside client ping -q -c 1 10.30.0.1 >/dev/null
  inside client chrt --fifo 1 /mnt/leasehold-load run --server 10.30.0.1:67 --relay 10.30.0.2:67 \
    --count 2000 --first-client "$1" --outstanding 2000 --rate 100000 --joined \
    --timeout 15s --linger 15s >burst.json
  jq -e '.discover_offer.count == 2000' burst.json >/dev/null || { cat burst.json; drops; false; }
}

# issue NAME: a certificate of this name, in files that only root can read and to which links lead
issue() {
  mkdir -p "/root/acme/$1"
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj "/CN=$1" \
    -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=critical,CA:FALSE \
    -keyout "/root/acme/$1/admin.key" -out "/root/acme/$1/admin.pem" 2>/dev/null
  ln -sf "/root/acme/$1"/admin.{key,pem} /etc/leasehold/tls
}
shows() { curl -sf --cacert "/root/acme/$1/admin.pem" https://127.0.0.1:6780/livez; }

if once server; then
  check "the server serves a VLAN of a bond, with its data in /srv"
  connect
  dpkg --install /mnt/leasehold_*.deb >/dev/null
  leasehold setup bond0.30 --data /srv/leases --yes >/dev/null
  lease client eth0.30 >address

  check "it answers all of a burst of 2,000 DHCPDISCOVERs"
  burst 0

  check "it is still enabled after its package was removed and installed again"
  dpkg --remove leasehold >/dev/null
  not systemctl --quiet is-active leasehold
  dpkg --install /mnt/leasehold_*.deb >/dev/null
  systemctl --quiet is-enabled leasehold
  restart_machine
fi

check "after a reboot it starts before its interface, and knows its client"
within 120 systemctl --quiet is-active leasehold
connect
[ "$(within 60 lease client eth0.30 && cat last.out)" = "$(cat address)" ]

check "it answers all of another burst"
burst 2000

check "it reads a linked certificate, and its successor at a reload"
issue first
printf '[admin.tls]\ncertificate = "tls/admin.pem"\nkey = "tls/admin.key"\n' >>/etc/leasehold/member.toml
systemctl restart leasehold
shows first >/dev/null
process=$(pgrep -x leasehold)
issue second
systemctl reload leasehold
within 20 shows second
[ "$(pgrep -x leasehold)" = "$process" ]
not setpriv --reuid nobody --regid nogroup --clear-groups test -r /run/leasehold-tls/admin.key
rm /etc/leasehold/tls/*

check "a purge leaves no service"
dpkg --purge leasehold >/dev/null 2>&1
not pgrep -x leasehold
not test -e /run/leasehold-tls
not test -L /etc/systemd/system/multi-user.target.wants/leasehold.service
remove_cables bond0
