#!/usr/bin/env bash
# lifecycle.sh: takes the deployment of docs/operate/bootstrap.md through its life, with all features enabled:
# deployment, a second run, reboots, an upgrade, the loss of all disks, and a restore.
#
# Usage: lifecycle.sh FOLDER CERTIFICATES
#   FOLDER        has the packages, as `make package` writes them
#   CERTIFICATES  `cluster` for the cluster's own CA, or `custom` for an operator's certificates
# Environment: see ../machines.sh.
# Exit status: 0 all checks passed, or nothing could be checked here (it says so); 1 a check failed.
set -Eeuo pipefail

[[ $# = 2 && $2 =~ ^(cluster|custom)$ ]] || { sed -n '2,/^set -eu/p' "$0" | sed '$d; s/^# \{0,1\}//' >&2; exit 2; }
packages=$(realpath "$1") certificates=$2 suite=life
here=$(dirname "$(realpath "$0")")
# shellcheck source=../machines.sh
. "$here/../machines.sh"
# shellcheck source=site.sh
. "$here/site.sh"
# shellcheck source=controller.sh
. "$here/controller.sh"
# shellcheck source=clients.sh
. "$here/clients.sh"
# shellcheck source=prometheus.sh
. "$here/prometheus.sh"
# shellcheck source=features.sh
. "$here/features.sh"
# shellcheck source=certificates.sh
. "$here/certificates.sh"

# The queries come first, because a client's next message would restore a forgotten line.
all_is_well() {
  local name
  for name in "${members[@]}"; do on "$name" leasehold cluster can-stop --wait 1m >"$work/can-stop.out"; done
  lines_are_known
  clients_keep_addresses
  members_are_scraped
}
# Prints what changes when a member is restarted.
invocations() {
  local name
  for name in "${members[@]}"; do on "$name" systemctl show --property InvocationID leasehold; done
  on dhcp-b systemctl show --property InvocationID leasehold-exec@billing
}
no_secret_was_shown() {
  local name
  for name in "${members[@]}"; do on "$name" journalctl --no-pager >>"$work/journals.log"; done
  {
    cat "$controller"/*.secret "$controller/backup.password"
    on witness cat /etc/leasehold/tls/cluster.secret
    on dhcp-b cat /etc/leasehold/exec/billing.token
    [ "$certificates" = cluster ] || sed --separate --quiet 2p "$controller"/tls/*.key
  } >"$work/secrets"
  fails grep --files-with-matches --fixed-strings --file "$work/secrets" "$work"/{ansible,journals}.log
}
# The most verbose output, for no_secret_was_shown.
export ANSIBLE_VERBOSITY=3 ANSIBLE_DIFF_ALWAYS=true

check "deploy"
build_site
add_direct_client office
add_relayed_clients one two late new
install_machines "${members[@]}"
block "Deploy with Ansible" 1 >"$controller/inventory.yml"
block "Deploy with Ansible" 2 >"$controller/network.toml"
enable_features
if [ "$certificates" = custom ]; then
  enable_feature "Custom certificates"
  issue_certificates "$controller/tls"
fi
deploy
start_prometheus "$controller"
clients=(office one two)
clients_are_served
[[ ${leased[office 4]} == 192.0.2.1?? && ${leased[office 6]} == 2001:db8:ff:0:1:* ]]
[[ ${leased[one 4]} == 10.16.* && ${leased[one 6]} == 2001:db8:16:0:1:* ]]
all_is_well
features_work one
same "$(query "$(block "Test leasequery")" 2>"$work/query.out" | grep -cwF -e "${leased[one 4]}" -e "${leased[one 6]}")" 2
until_true has_samples 'count(leasehold_backup_last_success_timestamp_seconds{kind="scheduled"} > 0) == 2'
cluster=$(cluster_shows dhcp-a .cluster)

check "a second run changes nothing"
before=$(invocations)
play
changed_nothing
play --check
changed_nothing
same "$(invocations)" "$before"
all_is_well

for name in "${members[@]}"; do
  check "reboot $name"
  halt "$name" RTMIN+4
  clients_are_served
  boot "$name"
  all_is_well
done

check "upgrade while clients are served"
publish_upgrade
[ "$certificates" = cluster ] || issue_certificates "$controller/tls"
play &
playing=$!
while kill -0 $playing 2>/dev/null; do
  clients_keep_addresses
  sleep 2
done
wait $playing
for name in "${members[@]}"; do
  is_upgraded "$name"
  [ "$certificates" = cluster ] || presents "$name" "$controller/tls/$name.pem"
done
all_is_well

check "a client and a reservation arrive around the scheduled backup"
reservation='"subnet-id": 0, "identifier-type": "hw-address", "identifier": "02:00:00:00:00:07"'
same "$(kea dhcp-a 4 reservation-add \
  '{"reservation": {"subnet-id": 0, "hw-address": "02:00:00:00:00:07", "hostname": "printer"}}')" 0
fetch_backup dhcp-b
clients+=(late)
clients_are_served
features_work late
keep_renewing late
no_secret_was_shown
no_critical_alert_has_fired

check "a restore is refused while the members have data"
refuses "Cannot restore: dhcp-a still has data; dhcp-b still has data; witness still has data" \
  --extra-vars leasehold_restore=latest.backup
no_critical_alert_has_fired

check "lose all disks"
lose_disks "${members[@]}"
rm "$work/late.renewed"
refuses "no server has its data.*--extra-vars leasehold_restore=FILE"
for name in "${members[@]}"; do fails on "$name" test -e /etc/leasehold; done
# This shows that the earlier checks would have seen a critical alert.
until_true has_samples 'ALERTS{alertname="LeaseholdNoServerServing", severity="critical", alertstate="firing"}'

check "restore"
control "$(block "Restore a lost cluster" 1)"
said "Clients are not served until you resume"
for name in "${members[@]}"; do
  same "$(cluster_shows "$name" .cluster)" "$cluster"
  same "$(member_names "$name")" "${members[*]}"
done
same "$(cluster_shows dhcp-a 'any(.waits[]; .kind == "unseen_leases")')" true
clients=(office one two) was_restored=yes
lines_are_known

check "a second restore changes nothing"
before=$(invocations)
control "$(block "Restore a lost cluster" 1)"
said "not restored again"
changed_nothing
same "$(invocations)" "$before"

check "resume"
fails test -e "$work/late.renewed"
control "$(block "Restore a lost cluster" 2)"
install_monitoring_files "$controller"
all_is_well
# The backup lacks the leases of `late`, which gets them back by renewing.
until_true grep -qxF "${leased[late 4]}" "$work/late.renewed"
stop_renewing
renew6 late
clients+=(late)
clients_are_served
clients+=(new)
clients_are_served
all_is_well
features_work new
same "$(kea dhcp-b 4 reservation-get "{$reservation}")" 0
same "$(cluster_shows dhcp-a .conflicts)" 0
fetch_backup dhcp-a
no_secret_was_shown
until_true has_samples 'absent(ALERTS{alertname="LeaseholdNoServerServing"})'

echo "lifecycle: all checks passed in $SECONDS s"
