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
