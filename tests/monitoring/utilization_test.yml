# The utilization that the dashboard shows.
rule_files: [../../ops/deploy/alerts.yml]
evaluation_interval: 1m

tests:
  - name: utilization covers both families, and omits a subnet without addresses
    interval: 1m
    input_series:
      - { series: 'leasehold_free_addresses{instance="a", subnet="10.0.0.0/24", pool="p", owner="1"}', values: 10x5 }
      - { series: 'leasehold_free_addresses{instance="a", subnet="10.0.0.0/24", pool="p", owner="2"}', values: 15x5 }
      - { series: 'leasehold_addresses{instance="a", subnet="10.0.0.0/24", pool="p", state="active"}', values: 75x5 }
      - { series: 'leasehold_addresses{instance="b", subnet="10.0.0.0/24", pool="p", state="active"}', values: 75x5 }
      - { series: 'leasehold_free_addresses{instance="a", subnet="10.0.1.0/24", pool="q", owner="1"}', values: 0x5 }
      - { series: 'leasehold_addresses{instance="a", subnet="10.0.1.0/24", pool="q", state="active"}', values: 0x5 }
      - { series: 'leasehold_free_addresses6{instance="a", subnet="2001:db8::/64", pool="r", owner="1"}', values: 8x5 }
      - series: leasehold_leases6{instance="a", subnet="2001:db8::/64", pool="r", kind="address", state="active"}
        values: 8x5
    promql_expr_test:
      - expr: leasehold:subnet_utilization:ratio
        eval_time: 4m
        exp_samples:
          - { labels: 'leasehold:subnet_utilization:ratio{subnet="10.0.0.0/24"}', value: 0.75 }
          - { labels: 'leasehold:subnet_utilization:ratio{subnet="2001:db8::/64"}', value: 0.5 }

  - name: held addresses raise one alert, which omits pools that have room or are nearly full anyway
    interval: 1m
    input_series:
      - { series: 'leasehold_pool_size{kind="ipv4", subnet="10.0.0.0/24", pool="p"}', values: 100x5 }
      - { series: 'leasehold_pool_available{kind="ipv4", subnet="10.0.0.0/24", pool="p"}', values: 2x5 }
      - { series: 'leasehold_free_addresses{subnet="10.0.0.0/24", pool="p", owner="1"}', values: 40x5 }
      - { series: 'leasehold_addresses{subnet="10.0.0.0/24", pool="p", state="active"}', values: 60x5 }
      - { series: 'leasehold_pool_size{kind="ipv4", subnet="10.0.1.0/24", pool="p"}', values: 100x5 }
      - { series: 'leasehold_pool_available{kind="ipv4", subnet="10.0.1.0/24", pool="p"}', values: 20x5 }
      - { series: 'leasehold_free_addresses{subnet="10.0.1.0/24", pool="p", owner="1"}', values: 40x5 }
      - { series: 'leasehold_addresses{subnet="10.0.1.0/24", pool="p", state="active"}', values: 60x5 }
      - { series: 'leasehold_pool_size{kind="ipv4", subnet="10.0.2.0/24", pool="p"}', values: 100x5 }
      - { series: 'leasehold_pool_available{kind="ipv4", subnet="10.0.2.0/24", pool="p"}', values: 2x5 }
      - { series: 'leasehold_free_addresses{subnet="10.0.2.0/24", pool="p", owner="1"}', values: 2x5 }
      - { series: 'leasehold_addresses{subnet="10.0.2.0/24", pool="p", state="active"}', values: 98x5 }
      - { series: 'leasehold_pool_size{kind="prefix", pool="homes"}', values: 100x5 }
      - { series: 'leasehold_pool_available{kind="prefix", pool="homes"}', values: 0x5 }
      - { series: 'leasehold_free_prefixes{pool="homes", owner="1"}', values: 50x5 }
      - { series: 'leasehold_leases6{kind="prefix", pool="homes", state="active"}', values: 50x5 }
      - { series: 'leasehold_waiting_prefixes{pool="homes"}', values: 0x5 }
    alert_rule_test:
      - eval_time: 4m
        alertname: LeaseholdAddressesHeld
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: 2 subnet(s) or prefix pool(s) are running out of addresses, because free addresses are held
              action: Run `leasehold status` to see which ones. Start the server whose addresses are held, or add a pool.
              description: New clients will not get an address once the available ones are used up.
              page: docs/operate/monitoring.md#leaseholdaddressesheld
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdaddressesheld
