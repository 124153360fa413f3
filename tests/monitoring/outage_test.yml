# A total outage raises a critical alert, although no member is left to report it.
rule_files: [../../ops/deploy/alerts.yml]
evaluation_interval: 15s

tests:
  - name: each cluster without a serving server is reported
    interval: 15s
    input_series:
      - { series: 'up{job="leasehold", cluster="down", instance="a"}', values: 1 0x30 }
      - { series: 'up{job="leasehold", cluster="down", instance="b"}', values: 1 0x30 }
      - { series: 'leasehold_mode{job="leasehold", cluster="down", instance="a", mode="quorum"}', values: 1 stale }
      - { series: 'up{job="leasehold", cluster="removed", instance="a"}', values: 1 stale }
      - { series: 'leasehold_mode{job="leasehold", cluster="removed", instance="a", mode="quorum"}', values: 1 stale }
      - { series: 'up{job="leasehold", cluster="silent", instance="a"}', values: 1x30 }
      - { series: 'leasehold_mode{job="leasehold", cluster="silent", instance="a", mode="silent"}', values: 1x30 }
      - { series: 'leasehold_mode{job="leasehold", cluster="silent", instance="a", mode="quorum"}', values: 0x30 }
      - { series: 'up{job="leasehold", cluster="witness", instance="a"}', values: 1x30 }
      - { series: 'leasehold_mode{job="leasehold", cluster="witness", instance="a", mode="quorum"}', values: 1x30 }
      - { series: 'leasehold_member_info{job="leasehold", cluster="witness", instance="a", role="witness"}', values: 1x30 }
      - { series: 'up{job="leasehold", cluster="failover", instance="a"}', values: 1x30 }
      - { series: 'up{job="leasehold", cluster="failover", instance="b"}', values: 0x30 }
      - { series: 'leasehold_mode{job="leasehold", cluster="failover", instance="a", mode="isolated"}', values: 1x30 }
      - { series: 'up{job="leasehold", cluster="restart", instance="a"}', values: 1x7 0 1x20 }
      - { series: 'leasehold_mode{job="leasehold", cluster="restart", instance="a", mode="sole"}', values: 1x7 stale 1x20 }
    alert_rule_test:
      - eval_time: 2m
        alertname: LeaseholdNoServerServing
        exp_alerts:
          - exp_labels: { severity: critical, cluster: down }
            exp_annotations: &annotations
              summary: No DHCP server is serving clients, or Prometheus cannot reach the active servers
              action: Start any stopped servers, and run `leasehold status` on each server. If the servers are serving clients, check that Prometheus can scrape them.
              description: "Clients cannot get or renew leases."
              page: docs/operate/monitoring.md#leaseholdnoserverserving
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdnoserverserving
          - { exp_labels: { severity: critical, cluster: removed }, exp_annotations: *annotations }
          - { exp_labels: { severity: critical, cluster: silent }, exp_annotations: *annotations }
          - { exp_labels: { severity: critical, cluster: witness }, exp_annotations: *annotations }

  - name: the alert lasts while there is no target at all
    interval: 15s
    input_series:
      - { series: 'up{job="leasehold", instance="a"}', values: 1 0x10 stale }
    alert_rule_test:
      - eval_time: 2m
        alertname: LeaseholdNoServerServing
        exp_alerts: &unlabelled
          - { exp_labels: { severity: critical }, exp_annotations: *annotations }
      - { eval_time: 70m, alertname: LeaseholdNoServerServing, exp_alerts: *unlabelled }

  - name: a site that runs only concentrators is not reported
    interval: 15s
    input_series:
      - { series: 'up{job="leasehold-relay", instance="r"}', values: 1x30 }
    alert_rule_test:
      - { eval_time: 2m, alertname: LeaseholdNoServerServing, exp_alerts: [] }

  - name: a second cluster is reported at once
    interval: 15s
    input_series:
      - { series: 'leasehold_second_cluster{instance="a"}', values: 0 1 }
      - { series: 'leasehold_second_cluster{instance="b"}', values: 0 0 }
    alert_rule_test:
      - eval_time: 15s
        alertname: LeaseholdSecondCluster
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations:
              summary: a has detected that a second copy of its cluster is running (split brain)
              action: Run `leasehold status` on this member. Decide which copy of the cluster to keep, and shut down the other.
              description: "Two copies of the cluster are allocating addresses from the same pools, so two clients may get the same address."
              page: docs/operate/monitoring.md#leaseholdsecondcluster
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdsecondcluster

  - name: a sign that the partner serves separately is reported if it lasts
    interval: 15s
    input_series:
      - { series: 'leasehold_partner_may_serve{instance="a"}', values: 0 1 1 }
      - { series: 'leasehold_partner_may_serve{instance="b"}', values: 0 1 0 }
    alert_rule_test:
      - { eval_time: 15s, alertname: LeaseholdPartnerMayServe }
      - eval_time: 30s
        alertname: LeaseholdPartnerMayServe
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations:
              summary: a started without reaching its failover partner, and the partner may be serving clients independently
              action: Run `leasehold status` on both servers. If the failover partner reports that it is operating as the only server (`sole` mode), stop the server that raised this alert.
              description: "If both servers are running, two clients may get the same address."
              page: docs/operate/monitoring.md#leaseholdpartnermayserve
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdpartnermayserve
