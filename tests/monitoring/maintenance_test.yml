# Maintenance and the failure of one member raise warnings, but no critical alert.
rule_files: [../../ops/deploy/alerts.yml]
evaluation_interval: 15s

tests:
  - name: one server of a pair reboots for five minutes, and starts slowly
    interval: 15s
    input_series:
      - { series: 'up{job="leasehold", instance="a"}', values: 1x40 }
      - { series: 'leasehold_mode{instance="a", mode="quorum"}', values: 1x3 0x27 1x8 }
      - { series: 'leasehold_mode{instance="a", mode="isolated"}', values: 0x3 1x27 0x8 }
      - { series: 'up{job="leasehold", instance="b"}', values: 1x3 0x19 1x16 }
      - { series: 'leasehold_silent{instance="b", reason="starting"}', values: 0x3 stale _x19 1x7 0x8 }
    promql_expr_test:
      - expr: count by (alertname, severity) (max_over_time(ALERTS{alertstate="firing"}[10m]))
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="LeaseholdIsolated", severity="warning"}', value: 1 }
          - { labels: '{alertname="LeaseholdMemberDown", severity="warning"}', value: 1 }
          - { labels: '{alertname="LeaseholdNoQuorum", severity="warning"}', value: 1 }
          - { labels: '{alertname="LeaseholdSilent", severity="warning"}', value: 1 }

  - name: a failed disk is critical only at the last server
    interval: 15s
    input_series:
      - { series: 'up{job="leasehold", cluster="pair", instance="a"}', values: 1x10 }
      - { series: 'leasehold_mode{cluster="pair", instance="a", mode="quorum"}', values: 1x10 }
      - { series: 'leasehold_silent{cluster="pair", instance="b", reason="disk failed"}', values: 1x10 }
      - { series: 'up{job="leasehold", cluster="single", instance="c"}', values: 1x10 }
      - { series: 'leasehold_silent{cluster="single", instance="c", reason="disk failed"}', values: 1x10 }
    promql_expr_test:
      - expr: count by (cluster, alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - { labels: '{cluster="pair", alertname="LeaseholdDiskFailed", severity="warning"}', value: 1 }
          - { labels: '{cluster="single", alertname="LeaseholdDiskFailed", severity="warning"}', value: 1 }
          - { labels: '{cluster="single", alertname="LeaseholdNoServerServing", severity="critical"}', value: 1 }

  - name: a drain is reported once, after two hours
    interval: 1m
    input_series:
      - { series: 'leasehold_member_drained{instance="a", member="1"}', values: 1x30 0x100 }
      - { series: 'leasehold_member_drained{instance="a", member="2"}', values: 1x130 }
      - { series: 'leasehold_member_drained{instance="b", member="2"}', values: 1x60 stale }
    promql_expr_test:
      - { expr: 'ALERTS{alertname="LeaseholdMemberDrained", alertstate="firing"}', eval_time: 110m, exp_samples: [] }
      - expr: count by (alertname, member) (ALERTS{alertname="LeaseholdMemberDrained", alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - { labels: '{alertname="LeaseholdMemberDrained", member="2"}', value: 1 }

  - name: a dead member is reported if no other alert covers it
    interval: 1m
    input_series:
      - { series: 'leasehold_peer_contact{cluster="reinstalled", instance="a", peer="3"}', values: 0x10 }
      - { series: 'leasehold_peer_contact{cluster="reinstalled", instance="b", peer="3"}', values: 0x10 }
      - { series: 'leasehold_peer_contact{cluster="reachable", instance="a", peer="3"}', values: 0x10 }
      - { series: 'leasehold_peer_contact{cluster="reachable", instance="b", peer="3"}', values: 1x10 }
      - { series: 'leasehold_peer_contact{cluster="partitioned", instance="a", peer="3"}', values: 0x10 }
      - { series: 'leasehold_member_info{cluster="partitioned", instance="c", member="3"}', values: 1x10 }
      - { series: 'leasehold_peer_contact{cluster="target", instance="a", peer="3"}', values: 0x10 }
      - { series: 'up{job="leasehold", cluster="target", instance="c"}', values: 0x10 }
      - { series: 'leasehold_peer_contact{cluster="removed", instance="a", peer="3"}', values: 0 NaN NaN NaN NaN NaN NaN NaN }
    promql_expr_test:
      - expr: count by (cluster, peer) (ALERTS{alertname="LeaseholdMemberMissing", alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - { labels: '{cluster="reinstalled", peer="3"}', value: 1 }

  - name: missing redundancy is reported for running pairs only
    interval: 1m
    input_series:
      - { series: 'leasehold_redundant{cluster="single", instance="a"}', values: 0x20 }
      - { series: 'leasehold_member_info{cluster="single", instance="a", role="server"}', values: 1x20 }
      - { series: 'leasehold_redundant{cluster="pair", instance="b"}', values: 0x20 }
      - { series: 'leasehold_member_info{cluster="pair", instance="b", role="server"}', values: 1x20 }
      - { series: 'leasehold_member_info{cluster="pair", instance="c", role="server"}', values: 1x20 }
      - { series: 'leasehold_redundant{cluster="drained", instance="d"}', values: 0x20 }
      - { series: 'leasehold_member_info{cluster="drained", instance="d", role="server"}', values: 1x20 }
      - { series: 'leasehold_member_info{cluster="drained", instance="e", role="server"}', values: 1x20 }
      - { series: 'leasehold_member_drained{cluster="drained", instance="d", member="2"}', values: 1x20 }
    promql_expr_test:
      - expr: count by (alertname, cluster) (ALERTS{alertname="LeaseholdNotRedundant", alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - { labels: '{alertname="LeaseholdNotRedundant", cluster="pair"}', value: 1 }
