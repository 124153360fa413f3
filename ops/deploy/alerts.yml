# Prometheus: rules for Leasehold. Every alert requires action; see docs/operate/monitoring.md.
#
# Scrape the members as the job `leasehold`, and relay agents as the job `leasehold-relay`. With several
# clusters, add a `cluster` label to each target.
groups:
  - name: leasehold-subnets
    rules:
      # An isolated member reports stale values, so use the maximum across all members.
      - record: leasehold:subnet_free_addresses
        expr: |
          sum by (cluster, vpn, subnet) (
            max by (cluster, vpn, subnet, pool, owner) (leasehold_free_addresses))
      - record: leasehold:subnet_used_addresses
        expr: |
          sum by (cluster, vpn, subnet) (
            max by (cluster, vpn, subnet, pool, state) (leasehold_addresses{state!="free"}))
      - record: leasehold:subnet_free:ratio
        expr: |
          leasehold:subnet_free_addresses
            / (leasehold:subnet_free_addresses + leasehold:subnet_used_addresses)
      # The number of full pools in a subnet. A pool that was removed has neither free nor used addresses.
      - record: leasehold:subnet_full_pools
        expr: |
          count by (cluster, vpn, subnet) (
            max by (cluster, vpn, subnet, pool) (leasehold_free_addresses) == 0
              and max by (cluster, vpn, subnet, pool) (leasehold_addresses) > 0)

  - name: leasehold
    rules:
      - alert: LeaseholdNoServerServing
        # This must not depend on a running member. The range covers targets that service discovery has removed.
        expr: |
          group by (cluster) (max_over_time(up{job="leasehold"}[1h]))
            unless on (cluster) (
              leasehold_mode{mode!="silent"} == 1
                unless on (cluster, instance) leasehold_member_info{role="witness"})
            or absent(up{job=~"leasehold|leasehold-relay"})
              unless on () max_over_time(up{job="leasehold"}[1h])
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "No DHCP server is serving clients, or Prometheus cannot reach the active servers"
          action: "Start any stopped servers, and run `leasehold status` on each server. If the servers are serving clients, check that Prometheus can scrape them."
          description: "Clients cannot get or renew leases."
          page: docs/operate/monitoring.md#leaseholdnoserverserving
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdnoserverserving
      - alert: LeaseholdMemberDown
        expr: up{job="leasehold"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is not responding"
          action: "Check the member's log. If the cluster still has a quorum, the other servers are serving this member's clients."
          description: "The member is down or cannot be scraped. Redundancy is reduced."
          page: docs/operate/monitoring.md#leaseholdmemberdown
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdmemberdown
      - alert: LeaseholdMemberMissing
        # The other members report the missing member. If a target is down, LeaseholdMemberDown fires instead.
        expr: |
          max by (cluster, peer) (leasehold_peer_contact) == 0
            unless on (cluster, peer) label_replace(leasehold_member_info, "peer", "$1", "member", "(.+)")
            unless on (cluster) up{job="leasehold"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Member {{ $labels.peer }} is unreachable from the cluster, and Prometheus is not monitoring it"
          action: "Identify the member with `leasehold cluster status`. Start it, or remove it with `leasehold cluster remove`."
          description: "An unreachable member is still counted when the required majority is calculated, so the cluster tolerates fewer failures."
          page: docs/operate/monitoring.md#leaseholdmembermissing
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdmembermissing
      - alert: LeaseholdMemberReplaced
        expr: sum by (cluster) (increase(leasehold_members_replaced_total[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "A member rejoined the cluster with an empty data directory"
          action: "Find the `predecessor_removed` event in the leader's log. If the member was not reinstalled on purpose, check that its data directory is on persistent storage."
          description: "The cluster automatically removed the old member and added the machine as a new one. If the old member was a server, its share of the free addresses cannot be assigned until the maximum client lead time (MCLT) has passed."
          page: docs/operate/monitoring.md#leaseholdmemberreplaced
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdmemberreplaced
      - alert: LeaseholdMemberDrained
        expr: max by (cluster, member) (leasehold_member_drained) == 1
        for: 2h
        labels: { severity: warning }
        annotations:
          summary: "Member {{ $labels.member }} has been out of service (drained) for more than two hours"
          action: "When the maintenance is finished, run `leasehold cluster undrain {{ $labels.member }}`."
          description: "A drained server will not take over if another server fails. A two-server cluster therefore has no failover while either server is drained."
          page: docs/operate/monitoring.md#leaseholdmemberdrained
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdmemberdrained
      - alert: LeaseholdNotRedundant
        # A single server has no redundancy by design. Drains and missing members have their own alerts.
        expr: |
          max by (cluster) (leasehold_redundant) == 0
            and on (cluster) count by (cluster) (leasehold_member_info{role="server"}) > 1
            unless on (cluster) (leasehold_member_drained == 1 or leasehold_peer_contact == 0)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Some clients would lose service if one member stopped"
          action: "Run `leasehold status` to find out which member is the single point of failure. Then run `leasehold cluster can-stop NAME` to see why clients depend on that member."
          description: "All members are running, but some clients depend on a single server. For example, their relay agent may forward requests only to that server."
          page: docs/operate/monitoring.md#leaseholdnotredundant
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdnotredundant
      - alert: LeaseholdNoQuorum
        expr: max by (cluster) (leasehold_mode{mode=~"quorum|sole"}) == 0
        for: 15s
        labels: { severity: warning }
        annotations:
          summary: "The cluster has no quorum"
          action: "Start the missing members, or restore connectivity to them. Until then, lease times are limited to `cluster.mclt`."
          description: "Clients are getting short leases, and configuration changes are refused. Unless the cluster consists of only two servers, DHCP service will stop when the maximum client lead time (MCLT) has passed."
          page: docs/operate/monitoring.md#leaseholdnoquorum
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdnoquorum
      - alert: LeaseholdIsolated
        expr: leasehold_mode{mode="isolated"} == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is serving without a quorum"
          action: "Check the network between the members. Until this server reconnects, it can grant only short leases and cannot replicate them."
          description: "The server is granting short leases that are stored only on its own disk."
          page: docs/operate/monitoring.md#leaseholdisolated
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdisolated
      - alert: LeaseholdIsolatedServiceEnds
        expr: |
          leasehold_isolated_service_remaining_seconds < 900
            and on (instance) leasehold_mode{mode="isolated"} == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} will stop serving clients in {{ $value | humanizeDuration }}"
          action: "Start or reconnect the other members before this server stops serving clients."
          description: "Clients that can reach only this server are about to lose service."
          page: docs/operate/monitoring.md#leaseholdisolatedserviceends
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdisolatedserviceends
      - alert: LeaseholdPartnerMayServe
        expr: leasehold_partner_may_serve == 1
        # A restarted server reports this briefly, until it has reconnected to its partner.
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} started without reaching its failover partner, and the partner may be serving clients independently"
          action: "Run `leasehold status` on both servers. If the failover partner reports that it is operating as the only server (`sole` mode), stop the server that raised this alert."
          description: "If both servers are running, two clients may get the same address."
          page: docs/operate/monitoring.md#leaseholdpartnermayserve
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdpartnermayserve
      - alert: LeaseholdSecondCluster
        expr: leasehold_second_cluster == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has detected that a second copy of its cluster is running (split brain)"
          action: "Run `leasehold status` on this member. Decide which copy of the cluster to keep, and shut down the other."
          description: "Two copies of the cluster are allocating addresses from the same pools, so two clients may get the same address."
          page: docs/operate/monitoring.md#leaseholdsecondcluster
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdsecondcluster
      - alert: LeaseholdJournalGrows
        expr: leasehold_journal_unmerged_records > 1000
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has granted {{ $value }} leases that have not been replicated"
          action: "Reconnect the server to the other members, and do not delete its data directory, which holds the only copy of the unreplicated leases."
          description: "If this server's disk fails, the records of its unreplicated leases will be lost."
          page: docs/operate/monitoring.md#leaseholdjournalgrows
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdjournalgrows
      - alert: LeaseholdSilent
        expr: leasehold_silent{reason!="disk failed"} == 1
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is not serving clients: {{ $labels.reason }}"
          action: "Run `leasehold cluster status` on this member to see the cause and how to fix it."
          description: "The member is not answering DHCP requests. If the cluster has other servers, they will take over its clients."
          page: docs/operate/monitoring.md#leaseholdsilent
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdsilent
      - alert: LeaseholdDiskFailed
        expr: leasehold_silent{reason="disk failed"} == 1
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot write to its disk and is not serving clients"
          action: "If the disk is full, free some space. Otherwise, repair the disk and restart the member."
          description: "The member cannot store leases. If the cluster has other servers, they will take over its clients."
          page: docs/operate/monitoring.md#leaseholddiskfailed
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholddiskfailed
      - alert: LeaseholdFilesDamaged
        expr: leasehold_damaged_folders > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has quarantined damaged files"
          action: "Check the member's log and disk. Then delete the quarantined files from the `damaged` subdirectory of the member's data directory."
          description: "The member has quarantined corrupt files. Its disk or memory may be failing."
          page: docs/operate/monitoring.md#leaseholdfilesdamaged
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdfilesdamaged
      - alert: LeaseholdBackupOverdue
        # Only the server that took the backup reports it, and that server may be down or reinstalled.
        expr: time() - max by (cluster) (max_over_time(leasehold_backup_last_success_timestamp_seconds{kind="scheduled"}[7d]) > 0) > 36 * 3600
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The last scheduled backup is {{ $value | humanizeDuration }} old"
          action: "Check `journalctl -u leasehold-backup` on the server that takes the backups."
          description: "If all members lose their data, leases and configuration changes made since the last backup cannot be recovered."
          page: docs/operate/monitoring.md#leaseholdbackupoverdue
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdbackupoverdue
      - alert: LeaseholdBackupNeverSucceeded
        # The range keeps a reinstalled member from alerting before its next backup is due.
        expr: |
          time() - (leasehold_backup_timer_enabled_timestamp_seconds > 0) > 36 * 3600
            unless ignoring (kind) max_over_time(leasehold_backup_last_success_timestamp_seconds{kind="scheduled"}[7d]) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The backup timer on {{ $labels.instance }} was enabled {{ $value | humanizeDuration }} ago, but has never succeeded"
          action: "Check `journalctl -u leasehold-backup` on that machine, fix the cause, and run `systemctl start leasehold-backup.timer leasehold-backup.service`."
          description: "This machine has no scheduled backup of the member. If all members lose their data, it may be impossible to recover the leases and the configuration."
          page: docs/operate/monitoring.md#leaseholdbackupneversucceeded
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdbackupneversucceeded
      - alert: LeaseholdDiskSlow
        expr: |
          rate(leasehold_log_fsync_seconds_sum[2m]) / rate(leasehold_log_fsync_seconds_count[2m]) > 0.05
            or leasehold_disk_oldest_write_seconds > 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Disk writes on {{ $labels.instance }} are taking {{ $value | humanizeDuration }}"
          action: "Check whether other processes are causing heavy disk I/O. Each lease must be written to disk before the client gets a reply."
          description: "Slow disk writes delay every lease assignment and renewal. The member stops serving clients whenever a write has been pending for more than 1 second."
          page: docs/operate/monitoring.md#leaseholddiskslow
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholddiskslow
      - alert: LeaseholdDiskNearlyFull
        expr: leasehold_disk_free_bytes < 1e9
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has only {{ $value | humanize1024 }}B of free disk space left"
          action: "Free some disk space. A member with a full disk stops serving clients."
          description: "The member will stop serving clients if its disk fills up."
          page: docs/operate/monitoring.md#leaseholddisknearlyfull
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholddisknearlyfull
      - alert: LeaseholdNoContact
        # A member whose disk has failed disconnects from the others. LeaseholdDiskFailed covers that case.
        expr: |
          leasehold_peer_contact == 0
            unless on (instance) leasehold_silent{reason="disk failed"} == 1
            and on (cluster, peer) label_replace(
              leasehold_member_info unless on (instance) leasehold_silent{reason="disk failed"} == 1,
              "peer", "$1", "member", "(.+)")
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} and member {{ $labels.peer }} are both running, but cannot reach each other"
          action: "Check the network and the firewall between the two members (TCP port 6747)."
          description: "The cluster is partitioned, and may not survive another failure."
          page: docs/operate/monitoring.md#leaseholdnocontact
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdnocontact
      - alert: LeaseholdOneWayContact
        expr: leasehold_peer_one_way_contact == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Connections between {{ $labels.instance }} and member {{ $labels.peer }} can be opened in only one direction"
          action: "Run `leasehold cluster status` to see which direction fails. Check `peer.advertise` and the firewall."
          description: "Clients are still being served, but the next leader election may fail."
          page: docs/operate/monitoring.md#leaseholdonewaycontact
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdonewaycontact
      - alert: LeaseholdMemberFarAway
        expr: max by (cluster) (leasehold_peer_round_trip_seconds and leasehold_peer_contact == 1) > 0.25
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The round-trip time between two members is {{ $value | humanizeDuration }}"
          action: "Run `leasehold cluster status` to identify the affected members. A cluster supports a round-trip time of at most 200 ms."
          description: "Replies to clients are slow, and a failover may not succeed."
          page: docs/operate/monitoring.md#leaseholdmemberfaraway
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdmemberfaraway
      - alert: LeaseholdLinkSlow
        expr: leasehold_peer_slow_link == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The network link from member {{ $labels.peer }} to {{ $labels.instance }} is too slow"
          action: "Run `leasehold cluster status` on the member that raised this alert to see the transfer rate. Links between members need at least 1 Mbit/s."
          description: "Replication is delayed whenever a snapshot or a large configuration change is sent over the slow link."
          page: docs/operate/monitoring.md#leaseholdlinkslow
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdlinkslow
      - alert: LeaseholdClockSkew
        expr: max by (cluster) (abs(leasehold_peer_clock_skew_seconds)) > 5
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The clocks of two members are {{ $value | humanizeDuration }} apart"
          action: "Run `leasehold cluster status` to identify the affected members, and check their time synchronization."
          description: "Leases are not affected, but timestamps in logs and in the lease history are unreliable."
          page: docs/operate/monitoring.md#leaseholdclockskew
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdclockskew
      - alert: LeaseholdCertificateEnds
        expr: leasehold_certificate_end_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The {{ $labels.port }} certificate on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          action: "Replace the certificate file shown by `leasehold cluster status`, and run `systemctl reload leasehold`."
          description: "API clients or leasequery requestors will reject the certificate once it expires."
          page: docs/operate/monitoring.md#leaseholdcertificateends
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdcertificateends
      - alert: LeaseholdPoolNearlyFull
        expr: leasehold:subnet_free:ratio < 0.05 or leasehold:subnet_free6:ratio < 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Subnet {{ $labels.subnet }}{{ with $labels.vpn }} in VPN {{ . }}{{ end }} has {{ $value | humanizePercentage }} of its addresses left"
          action: "Add a pool to the subnet, or shorten the lease times."
          description: "New clients will not get an address once this subnet's pools are exhausted."
          page: docs/operate/monitoring.md#leaseholdpoolnearlyfull
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdpoolnearlyfull
      - alert: LeaseholdNoAddress
        expr: sum by (cluster) (increase(leasehold_dhcp_drops_total{reason="no_address"}[5m])) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: >-
            Clients cannot get an address because their pools are exhausted
            {{- range $i, $full := printf "leasehold:subnet_full_pools{cluster=%q}" $labels.cluster | query | sortByLabel "subnet" }}
            {{- if eq $i 0 }}: {{ else if lt $i 10 }}, {{ else if eq $i 10 }} and more{{ end }}
            {{- if lt $i 10 }}{{ $full.Labels.subnet }}{{ with $full.Labels.vpn }} in VPN {{ . }}{{ end }}{{ end }}
            {{- end }}
          action: "Run `leasehold status` to identify the exhausted pools, and add a pool."
          description: "New DHCPv4 clients in the affected subnets cannot get a lease. Existing leases can still be renewed."
          page: docs/operate/monitoring.md#leaseholdnoaddress
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdnoaddress
      - alert: LeaseholdClientsUnserved
        expr: max by (cluster, kind) (leasehold_problems{kind=~"unserved|unseen_leases|buffer"}) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Some clients are not being served ({{ $labels.kind }})"
          action: "Run `leasehold status` to see the cause and how to fix it."
          description: "Some clients cannot get a lease, even though the configuration allows them to be served."
          page: docs/operate/monitoring.md#leaseholdclientsunserved
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdclientsunserved
      - alert: LeaseholdDefaultLimitRefuses
        expr: |
          sum by (cluster, key) (increase(leasehold_dhcp_default_limit_refusals_total[15m])
            or increase(leasehold_dhcp6_default_limit_refusals_total[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "The default limit for {{ $labels.key }} is preventing clients from getting a lease"
          action: "Find the subscriber line in the `default_limit_reached` log event. If the clients on that line are legitimate, raise the limit."
          description: "A subscriber line or MAC address has reached a default lease limit, and cannot get any more leases."
          page: docs/operate/monitoring.md#leaseholddefaultlimitrefuses
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholddefaultlimitrefuses
      - alert: LeaseholdLeaseConflict
        expr: max by (cluster) (increase(leasehold_lease_conflicts_total[5m])) > 0
        labels: { severity: critical }
        annotations:
          summary: "Two clients have the same address"
          action: "Run `leasehold lease conflicts` to list both clients and the cause. If they share a MAC address, give each its own. Otherwise, release one of the two leases, or restart one of the clients."
          description: "The two clients that share the address may have connectivity problems until one of them gets a different address."
          page: docs/operate/monitoring.md#leaseholdleaseconflict
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdleaseconflict
      - alert: LeaseholdLinkNotServed
        expr: leasehold_dhcp_interface_serving == 0 or leasehold_dhcp6_interface_serving == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is not serving clients on {{ $labels.interface }}"
          action: "See the `interface_not_serving` event in the server's log for the cause."
          description: "Directly attached clients on this interface can get leases only from the other servers."
          page: docs/operate/monitoring.md#leaseholdlinknotserved
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdlinknotserved
      - alert: LeaseholdWebhookFails
        expr: leasehold_hook_failed_requests > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The webhook at {{ $labels.host }} is not accepting events"
          action: "See the `hook_failed` event in the leader's log for the cause. Undelivered events stay queued until their retention period expires."
          description: "Lease events are not being delivered to the webhook. DHCP service is not affected."
          page: docs/operate/monitoring.md#leaseholdwebhookfails
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdwebhookfails
      - alert: LeaseholdDnsUpdatesFail
        # A server that does not answer is tried again after a minute, a refused update after up to an hour.
        expr: |
          sum by (cluster, result) (
            increase(leasehold_dns_updates_total{result="away"}[5m])
              or increase(leasehold_dns_updates_total{result=~"denied|no_zone"}[65m])) > 0
          or sum by (cluster, result) (
            increase(leasehold_dns6_updates_total{result="away"}[5m])
              or increase(leasehold_dns6_updates_total{result=~"denied|no_zone"}[65m])) > 0
          or label_replace(max by (cluster) (leasehold_problems{kind="kerberos"}), "result", "kerberos", "", "") > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Dynamic DNS updates are failing: {{ $labels.result }}"
          action: "Run `leasehold dns list` to see the affected names, and check the leader's log for the cause."
          description: "Some clients' DNS records are missing or outdated. DHCP service is not affected."
          page: docs/operate/monitoring.md#leaseholddnsupdatesfail
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholddnsupdatesfail
      - alert: LeaseholdAdminCallsRefused
        expr: increase(leasehold_admin_refused_calls_total[5m]) > 10
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is rejecting admin API requests"
          action: "Find the API client's address in the `admin_refused` log event. If the client is legitimate, issue it a token. Otherwise, block it in the firewall."
          description: "An API client is sending requests without a valid token. It may be misconfigured, or it may be trying to guess a token."
          page: docs/operate/monitoring.md#leaseholdadmincallsrefused
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdadmincallsrefused

  - name: leasehold-ipv6
    rules:
      - record: leasehold:subnet_free_addresses6
        expr: |
          sum by (cluster, vpn, subnet) (
            max by (cluster, vpn, subnet, pool, owner) (leasehold_free_addresses6))
      - record: leasehold:subnet_free6:ratio
        expr: |
          leasehold:subnet_free_addresses6 / (leasehold:subnet_free_addresses6 + sum by (cluster, vpn, subnet) (
            max by (cluster, vpn, subnet, pool, state) (leasehold_leases6{kind="address", state!="free"})))
      # Both address families. It is in this group because it needs the rule above.
      - record: leasehold:subnet_utilization:ratio
        expr: 1 - (leasehold:subnet_free:ratio or leasehold:subnet_free6:ratio) >= 0
      - record: leasehold:pool_free_prefixes
        expr: sum by (cluster, vpn, pool) (max by (cluster, vpn, pool, owner) (leasehold_free_prefixes))
      - record: leasehold:pool_used_prefixes
        expr: |
          sum by (cluster, vpn, pool) (
            max by (cluster, vpn, pool, state) (leasehold_leases6{kind="prefix", state!="free"}))
            + max by (cluster, vpn, pool) (leasehold_waiting_prefixes)
      - alert: LeaseholdPrefixPoolNearlyFull
        expr: |
          leasehold:pool_free_prefixes / (leasehold:pool_free_prefixes + leasehold:pool_used_prefixes) < 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Prefix pool {{ $labels.pool }}{{ with $labels.vpn }} in VPN {{ . }}{{ end }} has {{ $value | humanizePercentage }} of its prefixes left"
          action: "Add another prefix pool to the subnets that use this pool, or shorten the valid lifetime."
          description: "New routers will not get a delegated prefix once this pool is exhausted."
          page: docs/operate/monitoring.md#leaseholdprefixpoolnearlyfull
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdprefixpoolnearlyfull
      # Subnets of both families, and prefix pools. It is in this group because the alert needs the rules above.
      - record: leasehold:available:ratio
        expr: |
          sum by (cluster, vpn, subnet) (max by (cluster, vpn, subnet, pool) (leasehold_pool_available{kind!="prefix"}))
            / sum by (cluster, vpn, subnet) (max by (cluster, vpn, subnet, pool) (leasehold_pool_size{kind!="prefix"}))
          or max by (cluster, vpn, pool) (leasehold_pool_available{kind="prefix"})
            / max by (cluster, vpn, pool) (leasehold_pool_size{kind="prefix"})
      - alert: LeaseholdAddressesHeld
        expr: |
          count by (cluster) (leasehold:available:ratio < 0.05
            and (leasehold:subnet_free:ratio or leasehold:subnet_free6:ratio
              or leasehold:pool_free_prefixes / (leasehold:pool_free_prefixes + leasehold:pool_used_prefixes)) >= 0.05)
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} subnet(s) or prefix pool(s) are running out of addresses, because free addresses are held"
          action: "Run `leasehold status` to see which ones. Start the server whose addresses are held, or add a pool."
          description: "New clients will not get an address once the available ones are used up."
          page: docs/operate/monitoring.md#leaseholdaddressesheld
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdaddressesheld
      - alert: LeaseholdNoIpv6Lease
        expr: |
          sum by (cluster, reason) (increase(leasehold_dhcp6_refusals_total{reason=~"no_address|no_prefix"}[15m])
            + increase(leasehold_dhcp6_drops_total{reason=~"no_address|no_prefix"}[15m])) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "DHCPv6 clients cannot get a lease because their pools are exhausted ({{ $labels.reason }})"
          action: "Run `leasehold status` to identify the exhausted pools, and add a pool."
          description: "New DHCPv6 clients cannot get an address or prefix. Existing leases can still be renewed."
          page: docs/operate/monitoring.md#leaseholdnoipv6lease
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdnoipv6lease
      - alert: LeaseholdFamilyMissing
        expr: leasehold_problems{kind="missing_family"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is not serving one of the protocols (DHCPv4 or DHCPv6) that the cluster is configured for"
          action: "Run `leasehold status` to see whether the `[dhcp]` or `[dhcp6]` section is missing, and add that section to the server's member.toml."
          description: "Either DHCPv4 or DHCPv6 is not enabled on this server, so it cannot provide failover for that protocol."
          page: docs/operate/monitoring.md#leaseholdfamilymissing
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdfamilymissing
      - alert: LeaseholdDuidsChange
        expr: |
          sum by (cluster) (increase(leasehold_dhcp6_duid_changes_total[15m])) > 20
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "IPv6 leases are frequently being transferred from one client DUID to another"
          action: "Check which client identifier the `clients6.identify_by` setting selects, and make sure that no two devices share it."
          description: "Several devices may be using the same identifier, and therefore receiving the same address or prefix."
          page: docs/operate/monitoring.md#leaseholdduidschange
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdduidschange

  - name: leasehold-radius
    rules:
      - alert: LeaseholdRadiusUnavailable
        expr: max by (cluster) (leasehold_problems{kind="radius_unavailable"}) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "A server cannot authorize new subscribers with RADIUS"
          action: "Run `leasehold status` to see whether the RADIUS servers, the secret or the quorum is the cause."
          description: "New subscribers get no address from that server, or only 5-minute leases. Known subscribers are still served."
          page: docs/operate/monitoring.md#leaseholdradiusunavailable
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdradiusunavailable
      - alert: LeaseholdRadiusServerDown
        expr: max by (cluster) (leasehold_problems{kind="radius_server"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A RADIUS server is not replying"
          action: "Run `leasehold status` to identify the RADIUS server, and check that it is running and reachable."
          description: "An access or accounting server is down. Requests go to the other servers, if there are any."
          page: docs/operate/monitoring.md#leaseholdradiusserverdown
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdradiusserverdown
      - alert: LeaseholdRadiusSignature
        expr: max by (cluster) (leasehold_problems{kind="radius_signature"}) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The replies of a RADIUS server have a wrong or missing signature"
          action: "Run `leasehold status`. Correct the shared secret, or make the RADIUS server send Message-Authenticator."
          description: "The replies are discarded, because they could be forged."
          page: docs/operate/monitoring.md#leaseholdradiussignature
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdradiussignature
      - alert: LeaseholdRadiusRejectsMany
        expr: max by (cluster) (leasehold_problems{kind="radius_rejects"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "A RADIUS server rejects an unusual share of the known subscribers"
          action: "Check the RADIUS server's subscriber database and log."
          description: "Known subscribers are not blocked while this lasts. New subscribers that the server rejects get no address."
          page: docs/operate/monitoring.md#leaseholdradiusrejectsmany
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdradiusrejectsmany
      - alert: LeaseholdRadiusQueueFull
        expr: max by (cluster) (leasehold_problems{kind="radius_queue"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "More new clients are waiting for RADIUS than the queue can hold"
          action: "Check the response time of the RADIUS servers, and run `leasehold why` to look for a flood of invented clients."
          description: "Some new clients must retransmit before they are authorized. Known subscribers are not delayed."
          page: docs/operate/monitoring.md#leaseholdradiusqueuefull
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdradiusqueuefull
      - alert: LeaseholdRadiusReplyIncomplete
        expr: max by (cluster) (leasehold_problems{kind="radius_incomplete"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Some subscribers do not get the address or pool that RADIUS assigns"
          action: "Run `leasehold status` to see an example, and correct the RADIUS database or the configuration."
          description: "An address or pool name in an Access-Accept cannot be used, so the subscriber is served from the ordinary pools."
          page: docs/operate/monitoring.md#leaseholdradiusreplyincomplete
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdradiusreplyincomplete
      - alert: LeaseholdRadiusAccountingDelayed
        expr: max by (cluster) (leasehold_problems{kind="radius_accounting"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "RADIUS accounting records are delayed"
          action: "Run `leasehold status`, and check that the accounting servers reply and that the cluster has a quorum."
          description: "The records stay queued for as long as lease events are kept. DHCP service is not affected."
          page: docs/operate/monitoring.md#leaseholdradiusaccountingdelayed
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdradiusaccountingdelayed
      - alert: LeaseholdRadiusAccountingLost
        expr: max by (cluster) (leasehold_problems{kind="radius_accounting_loss"}) > 0
        labels: { severity: warning }
        annotations:
          summary: "RADIUS accounting records were lost in the last 24 hours"
          action: "Check the accounting servers. `leasehold lease history` shows who had an address."
          description: "Some sessions lack their Start or Stop record. DHCP service is not affected."
          page: docs/operate/monitoring.md#leaseholdradiusaccountinglost
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdradiusaccountinglost
      - alert: LeaseholdRadiusNoWitness
        expr: max by (cluster) (leasehold_problems{kind="radius_no_witness"}) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "RADIUS authorization has no failover in a cluster of two members"
          action: "Add a third member, such as a witness."
          description: "If one member fails, the other has no quorum, and cannot authorize new subscribers."
          page: docs/operate/monitoring.md#leaseholdradiusnowitness
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdradiusnowitness

  # Hourly samples keep a one-week query affordable with thousands of subnets.
  - name: leasehold-forecast
    interval: 1h
    rules:
      - record: leasehold:subnet_free_addresses:hourly
        expr: leasehold:subnet_free_addresses
      - record: leasehold:free_leases6:hourly
        expr: leasehold:subnet_free_addresses6 or leasehold:pool_free_prefixes
      - alert: LeaseholdPoolFillsUp
        expr: |
          predict_linear(leasehold:subnet_free_addresses:hourly[7d], 7 * 86400) < 0
            and leasehold:subnet_free:ratio < 0.5
          or predict_linear(leasehold:free_leases6:hourly[7d], 7 * 86400) < 0
            and (leasehold:subnet_free6:ratio < 0.5 or leasehold:pool_free_prefixes < leasehold:pool_used_prefixes)
        for: 6h
        labels: { severity: warning }
        annotations:
          summary: "{{ with $labels.pool }}Prefix pool {{ . }}{{ else }}Subnet {{ $labels.subnet }}{{ end }}{{ with $labels.vpn }} in VPN {{ . }}{{ end }} is forecast to be exhausted within a week"
          action: "Add a pool to the subnet, or shorten the lease times."
          description: "If usage keeps growing as it has over the last seven days, new clients will be unable to get a lease."
          page: docs/operate/monitoring.md#leaseholdpoolfillsup
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdpoolfillsup

  - name: leasehold-relay
    rules:
      - alert: LeaseholdRelayDown
        expr: up{job="leasehold-relay"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The relay agent {{ $labels.instance }} is not responding"
          action: "Check the relay agent's log. Existing subscribers stay online, but new clients cannot get an address."
          description: "New subscribers behind this relay agent cannot get an address, and lease renewals may fail."
          page: docs/operate/monitoring.md#leaseholdrelaydown
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdrelaydown
      - alert: LeaseholdRelayOpen
        expr: leasehold_relay_open == 1 or leasehold_relay_open6 == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The source guard on {{ $labels.instance }} is not filtering packets"
          action: "See the `guard_opened` and `guard_refused` events in the relay agent's log for the cause."
          description: "Source address validation is off, so subscribers can spoof addresses."
          page: docs/operate/monitoring.md#leaseholdrelayopen
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdrelayopen
      - alert: LeaseholdRelayServerSilent
        expr: leasehold_relay_server_silent == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "DHCP server {{ $labels.server }} is not responding to {{ $labels.instance }}"
          action: "Check that the DHCP server is running and is reachable from the relay agent."
          description: "Subscribers behind this relay agent can get leases only from the remaining DHCP servers."
          page: docs/operate/monitoring.md#leaseholdrelayserversilent
          runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdrelayserversilent
