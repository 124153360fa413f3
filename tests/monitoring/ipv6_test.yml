# The alerts about DHCPv6. Each test also has a series that must raise none.
rule_files: [../../ops/deploy/alerts.yml]
evaluation_interval: 1m

tests:
  - name: LeaseholdPrefixPoolNearlyFull
    interval: 1m
    input_series:
      - series: leasehold_free_prefixes{instance="a", pool="homes", owner="1"}
        values: 4x20
      - series: leasehold_free_prefixes{instance="b", pool="homes", owner="1"}
        values: 4x20
      - series: leasehold_free_prefixes{instance="a", pool="shops", owner="1"}
        values: 50x20
      - series: leasehold_leases6{kind="prefix", pool="homes", state="active"}
        values: 60x20
      - series: leasehold_leases6{kind="prefix", pool="shops", state="active"}
        values: 50x20
      - series: leasehold_waiting_prefixes{pool="homes"}
        values: 36x20
      - series: leasehold_waiting_prefixes{pool="shops"}
        values: 0x20
    alert_rule_test:
      - eval_time: 15m
        alertname: LeaseholdPrefixPoolNearlyFull
        exp_alerts:
          - exp_labels: { severity: warning, pool: homes }
            exp_annotations:
              summary: Prefix pool homes has 4% of its prefixes left
              action: "Add another prefix pool to the subnets that use this pool, or shorten the valid lifetime."
              description: "New routers will not get a delegated prefix once this pool is exhausted."
              page: docs/operate/monitoring.md#leaseholdprefixpoolnearlyfull
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdprefixpoolnearlyfull

  - name: LeaseholdNoIpv6Lease
    interval: 1m
    input_series:
      - series: leasehold_dhcp6_refusals_total{reason="no_prefix"}
        values: 0+1x20
      - series: leasehold_dhcp6_drops_total{reason="no_prefix"}
        values: 0x20
      - series: leasehold_dhcp6_refusals_total{reason="no_pool"}
        values: 0+1x20
      - series: leasehold_dhcp6_drops_total{reason="no_pool"}
        values: 0x20
    alert_rule_test:
      - eval_time: 15m
        alertname: LeaseholdNoIpv6Lease
        exp_alerts:
          - exp_labels: { severity: critical, reason: no_prefix }
            exp_annotations:
              summary: DHCPv6 clients cannot get a lease because their pools are exhausted (no_prefix)
              action: "Run `leasehold status` to identify the exhausted pools, and add a pool."
              description: "New DHCPv6 clients cannot get an address or prefix. Existing leases can still be renewed."
              page: docs/operate/monitoring.md#leaseholdnoipv6lease
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdnoipv6lease

  - name: LeaseholdFamilyMissing
    interval: 1m
    input_series:
      - series: leasehold_problems{instance="a", kind="missing_family"}
        values: 1x20
      - series: leasehold_problems{instance="b", kind="missing_family"}
        values: 0x20
    alert_rule_test:
      - eval_time: 15m
        alertname: LeaseholdFamilyMissing
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, kind: missing_family }
            exp_annotations:
              summary: a is not serving one of the protocols (DHCPv4 or DHCPv6) that the cluster is configured for
              action: "Run `leasehold status` to see whether the `[dhcp]` or `[dhcp6]` section is missing, and add that section to the server's member.toml."
              description: "Either DHCPv4 or DHCPv6 is not enabled on this server, so it cannot provide failover for that protocol."
              page: docs/operate/monitoring.md#leaseholdfamilymissing
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdfamilymissing

  - name: LeaseholdDuidsChange
    interval: 1m
    input_series:
      - series: leasehold_dhcp6_duid_changes_total{cluster="shared"}
        values: 0+10x20
      - series: leasehold_dhcp6_duid_changes_total{cluster="usual"}
        values: 0+1x20
    alert_rule_test:
      - eval_time: 15m
        alertname: LeaseholdDuidsChange
        exp_alerts:
          - exp_labels: { severity: warning, cluster: shared }
            exp_annotations:
              summary: IPv6 leases are frequently being transferred from one client DUID to another
              action: "Check which client identifier the `clients6.identify_by` setting selects, and make sure that no two devices share it."
              description: "Several devices may be using the same identifier, and therefore receiving the same address or prefix."
              page: docs/operate/monitoring.md#leaseholdduidschange
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdduidschange

  - name: LeaseholdLinkNotServed
    interval: 1m
    input_series:
      - series: leasehold_dhcp_interface_serving{instance="a", interface="eth1"}
        values: 1x20
      - series: leasehold_dhcp6_interface_serving{instance="a", interface="eth1"}
        values: 0x20
    alert_rule_test:
      - eval_time: 15m
        alertname: LeaseholdLinkNotServed
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, interface: eth1 }
            exp_annotations:
              summary: a is not serving clients on eth1
              action: "See the `interface_not_serving` event in the server's log for the cause."
              description: "Directly attached clients on this interface can get leases only from the other servers."
              page: docs/operate/monitoring.md#leaseholdlinknotserved
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdlinknotserved

  - name: LeaseholdDefaultLimitRefuses
    interval: 1m
    input_series:
      - series: leasehold_dhcp_default_limit_refusals_total{key="addresses_per_mac"}
        values: 0x20
      - series: leasehold_dhcp6_default_limit_refusals_total{key="prefixes_per_line"}
        values: 0+1x20
    alert_rule_test:
      - eval_time: 15m
        alertname: LeaseholdDefaultLimitRefuses
        exp_alerts:
          - exp_labels: { severity: warning, key: prefixes_per_line }
            exp_annotations:
              summary: The default limit for prefixes_per_line is preventing clients from getting a lease
              action: "Find the subscriber line in the `default_limit_reached` log event. If the clients on that line are legitimate, raise the limit."
              description: "A subscriber line or MAC address has reached a default lease limit, and cannot get any more leases."
              page: docs/operate/monitoring.md#leaseholddefaultlimitrefuses
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholddefaultlimitrefuses
