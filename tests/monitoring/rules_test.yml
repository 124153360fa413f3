# What the suite with real members cannot wait for: the time that must pass before an alert, and days of history.
# `promtool test rules` reads it (make test-system PARTS=monitoring).
rule_files: [../../ops/deploy/alerts.yml]
evaluation_interval: 1m
# Otherwise the order is random, and a group may not see what an earlier one records.
group_eval_order: [leasehold-subnets, leasehold, leasehold-forecast, leasehold-relay]

tests:
  - name: a member that is far away is named, and one that is down is not
    interval: 15s
    input_series:
      - series: leasehold_peer_round_trip_seconds{cluster="far", instance="a", peer="2"}
        values: 0.3x40
      - series: leasehold_peer_contact{cluster="far", instance="a", peer="2"}
        values: 1x40
      - series: leasehold_peer_round_trip_seconds{cluster="down", instance="b", peer="2"}
        values: 0.3x40
      - series: leasehold_peer_contact{cluster="down", instance="b", peer="2"}
        values: 0x40
    alert_rule_test:
      - eval_time: 5m
        alertname: LeaseholdMemberFarAway
        exp_alerts:
          - exp_labels: { severity: warning, cluster: far }
            exp_annotations:
              summary: The round-trip time between two members is 300ms
              action: "Run `leasehold cluster status` to identify the affected members. A cluster supports a round-trip time of at most 200 ms."
              description: "Replies to clients are slow, and a failover may not succeed."
              page: docs/operate/monitoring.md#leaseholdmemberfaraway
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdmemberfaraway

  - name: a slow link is named at its receiver
    interval: 15s
    input_series:
      - series: leasehold_peer_slow_link{instance="a", peer="2"}
        values: 1x40
      - series: leasehold_peer_slow_link{instance="b", peer="1"}
        values: 0x40
    alert_rule_test:
      - eval_time: 5m
        alertname: LeaseholdLinkSlow
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, peer: "2" }
            exp_annotations:
              summary: The network link from member 2 to a is too slow
              action: "Run `leasehold cluster status` on the member that raised this alert to see the transfer rate. Links between members need at least 1 Mbit/s."
              description: "Replication is delayed whenever a snapshot or a large configuration change is sent over the slow link."
              page: docs/operate/monitoring.md#leaseholdlinkslow
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdlinkslow

  - name: a member that starts again at once disturbs nobody
    interval: 15s
    input_series:
      - series: up{job="leasehold", instance="a"}
        values: 1x10 0x2 1x100
    alert_rule_test:
      - { eval_time: 3m, alertname: LeaseholdMemberDown, exp_alerts: [] }
      - { eval_time: 10m, alertname: LeaseholdMemberDown, exp_alerts: [] }

  - name: a member that stays down does
    interval: 15s
    input_series:
      - series: up{job="leasehold", instance="a"}
        values: 1x10 0x100
    alert_rule_test:
      - eval_time: 5m
        alertname: LeaseholdMemberDown
        exp_alerts:
          - exp_labels: { severity: warning, job: leasehold, instance: a }
            exp_annotations:
              summary: a is not responding
              action: Check the member's log. If the cluster still has a quorum, the other servers are serving this member's clients.
              description: "The member is down or cannot be scraped. Redundancy is reduced."
              page: docs/operate/monitoring.md#leaseholdmemberdown
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdmemberdown

  - name: members that are only out of reach for Prometheus are not out of contact
    interval: 15s
    input_series:
      - series: leasehold_peer_contact{instance="a", peer="2"}
        values: 0x100
      - series: leasehold_member_info{instance="a", member="1"}
        values: 1x100
    alert_rule_test:
      - { eval_time: 10m, alertname: LeaseholdNoContact, exp_alerts: [] }

  - name: one name that DNS refuses is tried again after an hour, and the alert stays until then
    interval: 1m
    input_series:
      - series: leasehold_dns_updates_total{instance="a", result="no_zone"}
        values: 0x2 1x60 2x60
    alert_rule_test:
      - { eval_time: 5m, alertname: LeaseholdDnsUpdatesFail, exp_alerts: [] }
      - eval_time: 50m
        alertname: LeaseholdDnsUpdatesFail
        exp_alerts: &no_zone
          - exp_labels: { severity: warning, result: no_zone }
            exp_annotations:
              summary: "Dynamic DNS updates are failing: no_zone"
              action: "Run `leasehold dns list` to see the affected names, and check the leader's log for the cause."
              description: "Some clients' DNS records are missing or outdated. DHCP service is not affected."
              page: docs/operate/monitoring.md#leaseholddnsupdatesfail
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholddnsupdatesfail
      - { eval_time: 100m, alertname: LeaseholdDnsUpdatesFail, exp_alerts: *no_zone }

  - name: a Kerberos problem fires the DNS alert, although no update is attempted
    interval: 1m
    input_series:
      - series: leasehold_problems{kind="kerberos"}
        values: 1x10
    promql_expr_test:
      - expr: count by (result) (ALERTS{alertname="LeaseholdDnsUpdatesFail", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{ labels: '{result="kerberos"}', value: 1 }]

  - name: clients without an address fire an alert, and a drained member does not
    interval: 15s
    input_series:
      - series: leasehold_problems{cluster="c", kind="unseen_leases"}
        values: 1x40
      - series: leasehold_problems{cluster="c", kind="drained"}
        values: 1x40
    alert_rule_test:
      - eval_time: 5m
        alertname: LeaseholdClientsUnserved
        exp_alerts:
          - exp_labels: { severity: critical, cluster: c, kind: unseen_leases }
            exp_annotations:
              summary: Some clients are not being served (unseen_leases)
              action: "Run `leasehold status` to see the cause and how to fix it."
              description: "Some clients cannot get a lease, even though the configuration allows them to be served."
              page: docs/operate/monitoring.md#leaseholdclientsunserved
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdclientsunserved

  - name: one refusal by a default limit is enough
    interval: 15s
    input_series:
      - series: leasehold_dhcp_default_limit_refusals_total{cluster="c", key="addresses_per_circuit_id"}
        values: 0x8 1x32
      - series: leasehold_dhcp_default_limit_refusals_total{cluster="c", key="addresses_per_mac"}
        values: 0x40
    alert_rule_test:
      - eval_time: 5m
        alertname: LeaseholdDefaultLimitRefuses
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c, key: addresses_per_circuit_id }
            exp_annotations:
              summary: The default limit for addresses_per_circuit_id is preventing clients from getting a lease
              action: "Find the subscriber line in the `default_limit_reached` log event. If the clients on that line are legitimate, raise the limit."
              description: "A subscriber line or MAC address has reached a default lease limit, and cannot get any more leases."
              page: docs/operate/monitoring.md#leaseholddefaultlimitrefuses
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholddefaultlimitrefuses

  - name: clients without an address are reported with the subnets whose pools are full
    interval: 15s
    input_series:
      - series: leasehold_dhcp_drops_total{cluster="a", reason="no_address"}
        values: 0+1x40
      - series: leasehold_free_addresses{cluster="a", subnet="10.1.0.0/24", pool="full", owner="1"}
        values: 0x40
      - series: leasehold_addresses{cluster="a", subnet="10.1.0.0/24", pool="full", state="active"}
        values: 9x40
      - series: leasehold_free_addresses{cluster="a", subnet="10.1.0.0/24", pool="other", owner="1"}
        values: 5x40
      - series: leasehold_addresses{cluster="a", subnet="10.1.0.0/24", pool="other", state="active"}
        values: 4x40
      - series: leasehold_free_addresses{cluster="a", vpn="blue", subnet="10.2.0.0/24", pool="full", owner="1"}
        values: 0x40
      - series: leasehold_addresses{cluster="a", vpn="blue", subnet="10.2.0.0/24", pool="full", state="active"}
        values: 9x40
      - series: leasehold_free_addresses{cluster="a", subnet="10.3.0.0/24", pool="removed", owner="1"}
        values: 0x40
      - series: leasehold_addresses{cluster="a", subnet="10.3.0.0/24", pool="removed", state="active"}
        values: 0x40
      - series: leasehold_free_addresses{cluster="b", subnet="10.4.0.0/24", pool="full", owner="1"}
        values: 0x40
      - series: leasehold_addresses{cluster="b", subnet="10.4.0.0/24", pool="full", state="active"}
        values: 9x40
    alert_rule_test:
      - eval_time: 5m
        alertname: LeaseholdNoAddress
        exp_alerts:
          - exp_labels: { severity: critical, cluster: a }
            exp_annotations:
              summary: "Clients cannot get an address because their pools are exhausted: 10.1.0.0/24, 10.2.0.0/24 in VPN blue"
              action: "Run `leasehold status` to identify the exhausted pools, and add a pool."
              description: "New DHCPv4 clients in the affected subnets cannot get a lease. Existing leases can still be renewed."
              page: docs/operate/monitoring.md#leaseholdnoaddress
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdnoaddress
