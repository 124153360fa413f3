# Days of use of a subnet, which the suite with real members cannot wait for.
rule_files: [../../ops/deploy/alerts.yml]
evaluation_interval: 1h
# Otherwise the order is random, and a group may not see what an earlier one records.
group_eval_order: [leasehold-subnets, leasehold, leasehold-forecast, leasehold-relay]

tests:
  # 12 hours have 144 values.
  - name: a subnet of which 400 addresses are used each day and free again each night does not fill up
    interval: 5m
    input_series:
      - series: leasehold_free_addresses{subnet="10.0.0.0/22", pool="p", owner="1"}
        values: 500-2.75x143 107+2.75x143 500-2.75x143 107+2.75x143 500-2.75x143 107+2.75x143 500-2.75x143
          107+2.75x143 500-2.75x143 107+2.75x143 500-2.75x143 107+2.75x143 500-2.75x143 107+2.75x143
          500-2.75x143 107+2.75x143 500-2.75x143 107+2.75x143
      - series: leasehold_addresses{subnet="10.0.0.0/22", pool="p", state="active"}
        values: 500+2.75x143 893-2.75x143 500+2.75x143 893-2.75x143 500+2.75x143 893-2.75x143 500+2.75x143
          893-2.75x143 500+2.75x143 893-2.75x143 500+2.75x143 893-2.75x143 500+2.75x143 893-2.75x143
          500+2.75x143 893-2.75x143 500+2.75x143 893-2.75x143
    alert_rule_test:
      - { eval_time: 8d, alertname: LeaseholdPoolFillsUp, exp_alerts: [] }
      - { eval_time: 8d6h, alertname: LeaseholdPoolFillsUp, exp_alerts: [] }
      - { eval_time: 8d12h, alertname: LeaseholdPoolFillsUp, exp_alerts: [] }
      - { eval_time: 8d18h, alertname: LeaseholdPoolFillsUp, exp_alerts: [] }

  - name: a subnet of which 60 addresses more are used each day does
    interval: 5m
    input_series:
      - series: leasehold_free_addresses{subnet="10.0.0.0/22", pool="p", owner="1"}
        values: 600-0.2083x2000
      - series: leasehold_addresses{subnet="10.0.0.0/22", pool="p", state="active"}
        values: 400+0.2083x2000
    alert_rule_test:
      - { eval_time: 1d, alertname: LeaseholdPoolFillsUp, exp_alerts: [] }
      - eval_time: 5d
        alertname: LeaseholdPoolFillsUp
        exp_alerts:
          - exp_labels: { severity: warning, subnet: 10.0.0.0/22 }
            exp_annotations:
              summary: Subnet 10.0.0.0/22 is forecast to be exhausted within a week
              action: Add a pool to the subnet, or shorten the lease times.
              description: "If usage keeps growing as it has over the last seven days, new clients will be unable to get a lease."
              page: docs/operate/monitoring.md#leaseholdpoolfillsup
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdpoolfillsup
