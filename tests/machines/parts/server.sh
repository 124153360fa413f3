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

# Prints the number of messages that the server has dropped for this reason.
dropped() {
  curl -sf -H @/var/lib/leasehold/authorization http://127.0.0.1:6780/metrics |
    awk -v label="reason=\"$1\"" '/^leasehold_dhcp_drops_total/ && index($1, label) { sum += $2 } END { print sum + 0 }'
}

# A relay agent with 2,000 clients that do not retransmit. The kernel must drop none. An emulated
# server may need more than a second for them, and then drops the rest as a backlog.
burst() {
  ip -n client address replace 10.30.0.2/16 dev eth0.30
  inside client ping -q -c 1 10.30.0.1 >/dev/null
  inside client /mnt/leasehold-load run --server 10.30.0.1:67 --relay 10.30.0.2:67 --count 2000 \
    --first-client "$1" --outstanding 2000 --timeout 15s --linger 15s >burst.json
  offers=$(jq .discover_offer.count burst.json)
  echo "   $offers offers, $(dropped backlog) dropped as a backlog, $(dropped socket_full) by the kernel"
  [ "$(dropped socket_full)" = 0 ] && [ $((offers + $(dropped backlog))) -ge 2000 ] && [ "$offers" -ge 1000 ]
}

if once server; then
  check "the server serves a VLAN of a bond"
  connect
  dpkg --install /mnt/leasehold_*.deb >/dev/null
  leasehold setup bond0.30 --yes >/dev/null
  lease client eth0.30 >address

  check "it takes a burst of 2,000 DHCPDISCOVERs"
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

check "it takes the burst again"
burst 2000

check "a purge leaves no service"
dpkg --purge leasehold >/dev/null 2>&1
not pgrep -x leasehold
not test -L /etc/systemd/system/multi-user.target.wants/leasehold.service
remove_cables bond0
