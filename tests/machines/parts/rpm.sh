# The RPMs, with Debian's `rpm`, whose database knows none of the libraries. guest.sh sources this.
# shellcheck shell=bash

unset LEASEHOLD_DATA
check "the server of the RPM serves a client"
rm -rf /var/lib/leasehold /etc/leasehold
cable port6 client
ip address add 10.60.0.1/24 dev port6
rpm --install --nodeps /mnt/*.rpm 2>rpm.out || { cat rpm.out; false; }
leasehold setup port6 --yes >/dev/null
[[ $(lease client eth0) == 10.60.0.* ]]

check "their removal stops the service and keeps the leases"
rpm --erase leasehold leasehold-relay 2>rpm.out || { cat rpm.out; false; }
not pgrep -x leasehold
not test -e /usr/bin/leasehold
test -e /var/lib/leasehold/authorization
remove_cables
