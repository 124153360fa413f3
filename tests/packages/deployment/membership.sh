#!/usr/bin/env bash
# membership.sh: the playbook with an inventory of release 0.3.0: reinstalled and removed members, unsafe upgrades,
# invalid settings, and restores that it must refuse.
#
# Usage: membership.sh FOLDER      (FOLDER has the packages, as `make package` writes them)
# Environment: see ../machines.sh.
# Exit status: 0 all checks passed, or nothing could be checked here (it says so); 1 a check failed.
set -Eeuo pipefail

[ $# = 1 ] || { sed -n '2,/^set -eu/p' "$0" | sed '$d; s/^# \{0,1\}//' >&2; exit 2; }
packages=$(realpath "$1") suite=members
here=$(dirname "$(realpath "$0")")
# shellcheck source=../machines.sh
. "$here/../machines.sh"
# shellcheck source=site.sh
. "$here/site.sh"
# shellcheck source=controller.sh
. "$here/controller.sh"

restore=(--extra-vars leasehold_restore=latest.backup)
lists_removed="Cannot restore: the inventory lists members that were removed from the cluster"
set_variables() { printf '%s\n' "$@" >"$controller/group_vars/leasehold.yml"; }
# Empties the data directory, but keeps the system. The member then waits for a cluster.
lose_data() {
  local name
  for name in "$@"; do on "$name" sh -c 'systemctl stop leasehold && rm -r /var/lib/leasehold/*'; done
  for name in "$@"; do on "$name" systemctl start leasehold; done
}

check "the old inventory enables nothing new"
build_site
connect client ""
install_machines "${members[@]}"
cp "$here/released-inventory.yml" "$controller/inventory.yml"
sed -i '/^\[\[subnet6\]\]/,/^$/d' "$controller/network.toml"
mkdir "$controller/group_vars"
deploy
until_true on dhcp-a leasehold cluster can-stop
on dhcp-a cat /etc/leasehold/member.toml | diff "$here/released-member.toml" -
fails on dhcp-a systemctl is-enabled --quiet leasehold-backup.timer
fails test -e "$controller/leasehold-ca.pem"
address=$(lease client)
[[ $address == 192.0.2.1?? ]]

check "invalid settings are not installed"
set_variables "leasehold_settings: {log: {colour: true}}"
refuses "colour"
set_variables "leasehold_settings: {bootstrap: {create: true}}"
refuses "leasehold_settings must not contain"

check "a reinstalled first server joins the old cluster; backups and a lease script are added"
backups=('leasehold_backup_password: "{{ inventory_dir }}/backup.password"' "leasehold_backup_folder: /srv/backups")
set_variables "${backups[@]}" "leasehold_scripts: {log: {program: on-lease, host: dhcp-b}}"
printf '#!/bin/sh\ncat >>events\n' >"$controller/on-lease"
lose_disks dhcp-a
play
until_true on dhcp-a leasehold cluster can-stop
on dhcp-a leasehold lease list | grep "$address" >/dev/null
until_true on dhcp-b test -s /var/lib/leasehold-exec/log/cursor

check "an upgrade stops if it is not safe"
cp "$controller/leasehold.deb" "$work"
publish_upgrade
on dhcp-a leasehold cluster drain dhcp-b >"$work/drain.out" 2>&1
fails play --extra-vars leasehold_wait=1s
said "it is not safe to stop dhcp-a"
fails is_upgraded dhcp-a
on dhcp-a leasehold cluster undrain dhcp-b >"$work/drain.out" 2>&1
cp "$work/leasehold.deb" "$controller"

check "a removed member is not readmitted; a deleted lease script is stopped"
set_variables "${backups[@]}"
fetch_backup dhcp-b /srv/backups
mv "$controller/latest.backup" "$controller/earlier.backup"
on dhcp-b leasehold cluster remove dhcp-a --yes
fails play
said "dhcp-a was removed from the cluster, and the playbook does not readmit it"
fails on dhcp-b systemctl is-active --quiet leasehold-exec@log
same "$(member_names dhcp-b)" "dhcp-b witness"

check "a removed member is not readmitted after its reinstallation"
lose_disks dhcp-a
fails play
said "dhcp-a was removed from the cluster, and the playbook does not readmit it"
same "$(member_names dhcp-b)" "dhcp-b witness"
fetch_backup dhcp-b /srv/backups
cluster=$(cluster_shows dhcp-b .cluster)

check "a restore is refused unless all members are known to be empty"
lose_data dhcp-b
refuses "Cannot restore: witness still has data\." "${restore[@]}"
refuses "Cannot restore: every member must be checked .* excludes witness" "${restore[@]}" --limit dhcp-a,dhcp-b
on witness systemctl stop leasehold
refuses "Cannot restore: witness does not answer" "${restore[@]}"
halt witness RTMIN+4
refuses "Cannot restore: witness is unreachable" "${restore[@]}"
install_machines witness
refuses "Cannot restore: gone.backup is not a readable file" --extra-vars leasehold_restore=gone.backup

check "the inventory cannot request a restore"
set_variables "${backups[@]}" "leasehold_restore: latest.backup" "leasehold_resume: true"
refuses "no server has its data"
set_variables "${backups[@]}"

check "a restore does not readmit a member that was removed after the backup"
refuses "$lists_removed: dhcp-a\." --extra-vars leasehold_restore=earlier.backup

check "a restore does not readmit a member that only the backup records as removed"
sed -i '/^dhcp-a: removed$/d' "$controller/cluster-members.yml"
fails play "${restore[@]}"
said "Cannot restore on dhcp-a, because it was removed"
fails on witness systemctl is-active --quiet leasehold
fails play "${restore[@]}" --extra-vars "leasehold_restore_on=dhcp-b leasehold_resume=true"
said "will have these members: dhcp-b, witness\."
said "dhcp-a was removed from the cluster, and the playbook does not readmit it"
same "$(cluster_shows witness .cluster)" "$cluster"
same "$(member_names dhcp-b)" "dhcp-b witness"
same "$(cluster_shows dhcp-a .cluster)" null
same "$(lease client)" "$address"

check "a restore does not readmit a member whose removal only its own data records"
on dhcp-b leasehold cluster remove witness --yes
until_true on witness sh -c 'leasehold cluster status --output json | grep -q \"replaced\"'
lose_data dhcp-b
on witness systemctl restart leasehold
fails play "${restore[@]}"
said "$lists_removed: dhcp-a, witness\."
lose_data witness
refuses "$lists_removed: dhcp-a, witness\." "${restore[@]}"

check "on a terminal, the operator can abort the restore"
sed -i '/^    dhcp-a:/,+1d' "$controller/inventory.yml"
sed -i '/^witness: removed$/d' "$controller/cluster-members.yml"
cat >"$controller/abort.exp" <<'END'
set timeout 300
spawn ansible-playbook --inventory inventory.yml leasehold.yml --extra-vars leasehold_restore=earlier.backup
expect "Press Enter to restore" { sleep 1; send \003 }
expect "to abort" { send a }
expect eof
END
control "expect abort.exp"
said "user requested abort"
same "$(cluster_shows dhcp-b .cluster)" null

check "a member of the backup that is not in the inventory stays out"
play --extra-vars "leasehold_restore=earlier.backup leasehold_resume=true"
said "will have these members: dhcp-b, witness\."
same "$(member_names dhcp-b)" "dhcp-b witness"
same "$(cluster_shows dhcp-a .cluster)" null
same "$(lease client)" "$address"

echo "membership: all checks passed in $SECONDS s"
