# These tests cover 39 hours, so they have their own, longer evaluation interval.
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

  - name: an enabled timer must succeed within 36 hours, on each machine
    interval: 4m
    input_series:
      - { series: 'leasehold_backup_timer_enabled_timestamp_seconds{instance="failing"}', values: 1x600 }
      - { series: 'leasehold_backup_last_success_timestamp_seconds{instance="failing", kind="scheduled"}', values: 0x600 }
      - { series: 'leasehold_backup_last_success_timestamp_seconds{instance="failing", kind="manual"}', values: 86400x600 }
      - { series: 'leasehold_backup_timer_enabled_timestamp_seconds{instance="restarted"}', values: 1x500 stale _x10 1x88 }
      - { series: 'leasehold_backup_last_success_timestamp_seconds{instance="restarted", kind="scheduled"}', values: 0x500 stale _x10 0x88 }
      - { series: 'leasehold_backup_timer_enabled_timestamp_seconds{instance="working"}', values: 1x600 }
      - { series: 'leasehold_backup_last_success_timestamp_seconds{instance="working", kind="scheduled"}', values: 0x360 86400x239 }
      - { series: 'leasehold_backup_timer_enabled_timestamp_seconds{instance="repaired"}', values: 1x600 }
      - { series: 'leasehold_backup_last_success_timestamp_seconds{instance="repaired", kind="scheduled"}', values: 0x575 138000x24 }
      - { series: 'leasehold_backup_timer_enabled_timestamp_seconds{instance="disabled"}', values: 1x575 0x24 }
      - { series: 'leasehold_backup_last_success_timestamp_seconds{instance="disabled", kind="scheduled"}', values: 0x600 }
      - { series: 'leasehold_backup_timer_enabled_timestamp_seconds{instance="reinstalled"}', values: 1x600 }
      - { series: 'leasehold_backup_last_success_timestamp_seconds{instance="reinstalled", kind="scheduled"}', values: 0x360 86400x100 0x138 }
      - { series: 'leasehold_backup_timer_enabled_timestamp_seconds{instance="recent"}', values: 0x360 86400x239 }
      - { series: 'leasehold_backup_last_success_timestamp_seconds{instance="recent", kind="scheduled"}', values: 0x600 }
      - { series: 'leasehold_backup_timer_enabled_timestamp_seconds{instance="never enabled"}', values: 0x600 }
      - { series: 'leasehold_backup_last_success_timestamp_seconds{instance="never enabled", kind="scheduled"}', values: 0x600 }
      - { series: 'leasehold_backup_last_success_timestamp_seconds{instance="0.3.0", kind="scheduled"}', values: 0x600 }
    promql_expr_test:
      - { expr: 'ALERTS{alertname=~"LeaseholdBackup.*"}', eval_time: 35h, exp_samples: [] }
      - expr: count by (instance) (ALERTS{alertname=~"LeaseholdBackup.*", alertstate="firing"})
        eval_time: 38h
        exp_samples:
          - { labels: '{instance="disabled"}', value: 1 }
          - { labels: '{instance="failing"}', value: 1 }
          - { labels: '{instance="repaired"}', value: 1 }
          - { labels: '{instance="restarted"}', value: 1 }
      - expr: count by (instance) (ALERTS{alertname="LeaseholdBackupNeverSucceeded"})
        eval_time: 39h
        exp_samples:
          - { labels: '{instance="failing"}', value: 1 }
          - { labels: '{instance="restarted"}', value: 1 }
