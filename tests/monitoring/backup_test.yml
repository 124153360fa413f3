# This test covers 38 hours, so it has its own, longer evaluation interval.
rule_files: [../../ops/deploy/alerts.yml]
evaluation_interval: 4m

tests:
  - name: backups are overdue only if they were scheduled and no server has a recent one
    interval: 4m
    input_series:
      - { series: 'leasehold_backup_last_success_timestamp_seconds{cluster="stopped", instance="a", kind="scheduled"}', values: 1x600 }
      - { series: 'leasehold_backup_last_success_timestamp_seconds{cluster="stopped", instance="b", kind="scheduled"}', values: 0x600 }
      - { series: 'leasehold_backup_last_success_timestamp_seconds{cluster="down", instance="f", kind="scheduled"}', values: 1x10 }
      - { series: 'leasehold_backup_last_success_timestamp_seconds{cluster="reinstalled", instance="g", kind="scheduled"}', values: 1x10 0x590 }
      - { series: 'leasehold_backup_last_success_timestamp_seconds{cluster="moved", instance="c", kind="scheduled"}', values: 1x600 }
      - { series: 'leasehold_backup_last_success_timestamp_seconds{cluster="moved", instance="d", kind="scheduled"}', values: 86400x600 }
      - { series: 'leasehold_backup_last_success_timestamp_seconds{cluster="once", instance="e", kind="manual"}', values: 1x600 }
      - { series: 'leasehold_backup_last_success_timestamp_seconds{cluster="once", instance="e", kind="scheduled"}', values: 0x600 }
    promql_expr_test:
      - { expr: 'ALERTS{alertname="LeaseholdBackupOverdue"}', eval_time: 35h, exp_samples: [] }
      - expr: count by (cluster) (ALERTS{alertname="LeaseholdBackupOverdue"})
        eval_time: 38h
        exp_samples:
          - { labels: '{cluster="down"}', value: 1 }
          - { labels: '{cluster="reinstalled"}', value: 1 }
          - { labels: '{cluster="stopped"}', value: 1 }
