# clients6.sh: five DHCPv6 clients, each of which asks for an address and a prefix; sourced after clients.sh.
#
# It gives: CLIENTS6, start_client6.
# shellcheck shell=bash disable=SC2016,SC2034 # $0 is the inner shell's; who sources it uses the rest.
CLIENTS6=(dhclient dhcpcd wide dibbler networkd)

# start_client6 PLACE PROGRAM: a client on eth0
start_client6() {
  local folder=$WORK/$1 command
  mkdir -p "$folder"
  case $2 in
    dhclient) command='exec dhclient -6 -N -P -d -cf /dev/null -sf /bin/true -lf /var/lib/leases eth0' ;;
    dhcpcd)
      printf '%s\n' ipv6only noipv6rs duid 'script /bin/true' 'interface eth0' 'ia_na 1' \
        'ia_pd 2/::/56 -' >"$folder/conf"
      command='exec dhcpcd -B -6 -d -f "$0/conf" eth0'
      ;;
    wide)
      echo 'interface eth0 { send ia-na 1; send ia-pd 2; }; id-assoc na 1 { }; id-assoc pd 2 { };' \
        >"$folder/conf"
      command='exec dhcp6c -f -D -c "$0/conf" eth0'
      ;;
    dibbler)
      printf '%s\n' 'downlink-prefix-ifaces "none"' 'iface eth0 { ia pd }' >"$folder/client.conf"
      command='mount --bind "$0" /etc/dibbler && exec dibbler-client run'
      ;;
    # /sys is read-only so that it does not wait for udev.
    networkd)
      printf '%s\n' '[Match]' Name=eth0 '[Network]' DHCP=ipv6 IPv6AcceptRA=no '[DHCPv6]' \
        WithoutRA=solicit PrefixDelegationHint=::/56 DUIDType=link-layer IAID=7 >"$folder/eth0.network"
      command='mkdir -p /run/systemd/{network,netif/{leases,links,lldp}} &&
        cp "$0/eth0.network" /run/systemd/network && chown -R systemd-network /run/systemd/netif &&
        mount -o remount,ro,bind /sys && SYSTEMD_LOG_TARGET=console exec /lib/systemd/systemd-networkd'
      ;;
  esac
  # Each keeps its DUID in a fixed place, and Dibbler writes name servers into resolv.conf.
  ip netns exec "$LAB-$1" unshare -m bash -c '
    [ ! -e /etc/resolv.conf ] || mount --bind /dev/null /etc/resolv.conf
    for each in /run /var/lib /var/log; do mount -t tmpfs -o mode=755 tmpfs $each || exit; done
    mkdir /var/lib/{dhcpcd,dhcpv6,dibbler} /var/log/dibbler && '"$command" "$folder" \
    >"$WORK/$1.out" 2>&1 </dev/null &
  # lab.sh kills it. After SIGTERM it would wait for the Reply to its Release.
  disown
}
