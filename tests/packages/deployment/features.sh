# shellcheck shell=bash
# shellcheck disable=SC2154 # The files that lifecycle.sh sources first set the variables.
# features.sh: enables the playbook's optional features as the page describes them, and checks that they work.

mkdir "$controller/group_vars"
enable_feature() { block "$1" >>"$controller/group_vars/leasehold.yml"; }

enable_features() {
  enable_feature "Kea API"
  openssl rand -hex 32 >"$controller/provisioning.secret"
  enable_feature "Lease scripts"
  cat >"$controller/on-lease" <<'END'
#!/bin/sh
echo "$1 $3" >>calls
END
  enable_feature "Other settings"
}

# Prints the status of a command of the Kea API: the server, the family, the command, its arguments.
kea() {
  on_monitor "curl --silent --show-error --fail --noproxy '*' --cacert '$controller/leasehold-ca.pem' \
    --user 'kea:$(<"$controller/provisioning.secret")' --header 'Content-Type: application/json' \
    --data '{\"command\": \"$3\", \"arguments\": $4}' https://$1.example.net:8000/dhcp$2" | jq '[.] | flatten[0].result'
}

# features_work CLIENT: this client got its first leases from the running installation.
features_work() {
  local server family address
  for family in 4 6; do
    address=${leased[$1 $family]}
    for server in dhcp-a dhcp-b; do
      same "$(kea $server $family "lease$family-get" "{\"ip-address\": \"$address\"}")" 0
    done
    until_true on dhcp-b grep -qx "add $address" /var/lib/leasehold-exec/billing/calls
  done
  on dhcp-b systemctl is-active --quiet leasehold-exec@billing
  fails on dhcp-a systemctl is-active --quiet leasehold-exec@billing
  # The effect of `log.leases` in leasehold_settings.
  until_true on dhcp-a journalctl --quiet --unit leasehold --grep "lease_began.* ip=${leased[$1 4]} "
}
