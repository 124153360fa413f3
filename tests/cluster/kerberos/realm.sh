#!/usr/bin/env bash
# realm.sh: the realm AD.TEST with the account `dhcp`, and DNS zones that require GSS-TSIG.
#
# Usage: realm.sh bind|samba create|kdc|dns|zones|aging|register
# realm.rs runs it in an empty directory and in private namespaces, with PASSWORD set.
set -euo pipefail
PATH=$PATH:/usr/sbin
export KRB5_CONFIG=$PWD/krb5.conf KRB5_KDC_PROFILE=/dev/null KRB5RCACHEDIR=$PWD
REVERSE_ZONES=(10.in-addr.arpa 8.b.d.0.1.0.0.2.ip6.arpa)

configure_kerberos() {
  cat >krb5.conf <<CONF
[libdefaults]
default_realm = AD.TEST
dns_lookup_kdc = false
[logging]
kdc = STDERR
[realms]
AD.TEST = {
  kdc = 127.0.0.1
  database_name = $PWD/principals
  key_stash_file = $PWD/stash
}
CONF
}

create_bind() {
  kdb5_util create -s -P "$PASSWORD"
  kadmin.local addprinc +requires_preauth -pw "$PASSWORD" dhcp
  kadmin.local addprinc -randkey DNS/dc.ad.test
  kadmin.local ktadd -k dns.keytab DNS/dc.ad.test
  cat >named.conf <<CONF
controls {};
options {
  directory "$PWD"; tkey-gssapi-keytab "$PWD/dns.keytab";
  recursion no; notify no; dnssec-validation no;
};
CONF
  for zone in ad.test "${REVERSE_ZONES[@]}"; do
    printf '%s\n' '@ 60 SOA dc.ad.test. admin 1 60 60 60 60' '@ 60 NS dc.ad.test.' 'dc 60 A 192.0.2.1' >"$zone"
    echo "zone $zone { type primary; file \"$zone\"; update-policy { grant \"dhcp@AD.TEST\" zonesub ANY; }; };"
  done >>named.conf
}

create_samba() {
  local options=('server services=kdc dns rpc' interfaces=lo 'bind interfaces only=yes' 'dns forwarder='
    'vfs objects=dfs_samba4 acl_xattr xattr_tdb' "log file=$PWD/samba.log")
  samba-tool domain provision --targetdir="$PWD" --realm=AD.TEST --domain=AD --host-name=dc \
    --host-ip=192.0.2.1 --adminpass="$PASSWORD" "${options[@]/#/--option=}"
  samba-tool user create dhcp "$PASSWORD" -s etc/smb.conf
}

samba_dns() {
  samba-tool dns "$1" 127.0.0.1 "${@:2}" -s etc/smb.conf --use-kerberos=off -U "Administrator%$PASSWORD"
}

# Adds pc1 as Windows DHCP does without name protection: with its account, and without an owner record.
register() {
  export KRB5CCNAME=$PWD/tickets
  kinit dhcp <<<"$PASSWORD"
  # nsupdate cannot verify Samba's replies, so the caller checks the result.
  printf '%s\n' 'server 127.0.0.1' 'zone ad.test' 'update add pc1.ad.test 60 A 10.16.0.99' send | nsupdate -g || true
}

case "$1 $2" in
  'bind create') configure_kerberos; create_bind ;;
  'bind kdc') exec krb5kdc -n ;;
  'bind dns') exec named -g -c named.conf ;;
  'samba create') configure_kerberos; create_samba ;;
  'samba dns') exec samba -F --no-process-group --debug-stdout -d '1 auth_audit:2' -M single -s etc/smb.conf ;;
  'samba zones')
    for zone in "${REVERSE_ZONES[@]}"; do
      samba_dns zonecreate "$zone"
    done
    ;;
  'samba aging')
    for zone in ad.test "${REVERSE_ZONES[@]}"; do
      samba_dns zoneoptions "$zone" --aging=1 --norefreshinterval=168 --refreshinterval=168
    done
    ;;
  *' register') register ;;
  # Samba's KDC is in the same process as its DNS server, and BIND's zones are in its files.
  'samba kdc' | 'bind zones') ;;
  *) exit 2 ;;
esac
