# The alerts about RADIUS. Each test also has a cluster that must raise none.
rule_files: [../../ops/deploy/alerts.yml]
evaluation_interval: 1m

tests:
  - name: LeaseholdRadiusUnavailable
    interval: 1m
    input_series:
      - { series: 'leasehold_problems{cluster="c", instance="a", kind="radius_unavailable"}', values: 0 1x70 }
      - { series: 'leasehold_problems{cluster="c", instance="b", kind="radius_unavailable"}', values: 0 1x70 }
      - { series: 'leasehold_problems{cluster="healthy", kind="radius_unavailable"}', values: 0x70 }
    alert_rule_test:
      - { eval_time: 2m, alertname: LeaseholdRadiusUnavailable }
      - eval_time: 3m
        alertname: LeaseholdRadiusUnavailable
        exp_alerts:
          - exp_labels: { severity: critical, cluster: c }
            exp_annotations:
              summary: "A server cannot authorize new subscribers with RADIUS"
              action: "Run `leasehold status` to see whether the RADIUS servers, the secret or the quorum is the cause."
              description: "New subscribers get no address from that server, or only 5-minute leases. Known subscribers are still served."
              page: docs/operate/monitoring.md#leaseholdradiusunavailable
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdradiusunavailable

  - name: LeaseholdRadiusServerDown
    interval: 1m
    input_series:
      - { series: 'leasehold_problems{cluster="c", instance="a", kind="radius_server"}', values: 0 1x70 }
      - { series: 'leasehold_problems{cluster="c", instance="b", kind="radius_server"}', values: 0 1x70 }
      - { series: 'leasehold_problems{cluster="healthy", kind="radius_server"}', values: 0x70 }
    alert_rule_test:
      - { eval_time: 5m, alertname: LeaseholdRadiusServerDown }
      - eval_time: 6m
        alertname: LeaseholdRadiusServerDown
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c }
            exp_annotations:
              summary: "A RADIUS server is not replying"
              action: "Run `leasehold status` to identify the RADIUS server, and check that it is running and reachable."
              description: "An access or accounting server is down. Requests go to the other servers, if there are any."
              page: docs/operate/monitoring.md#leaseholdradiusserverdown
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdradiusserverdown

  - name: LeaseholdRadiusSignature
    interval: 1m
    input_series:
      - { series: 'leasehold_problems{cluster="c", instance="a", kind="radius_signature"}', values: 0 1x70 }
      - { series: 'leasehold_problems{cluster="c", instance="b", kind="radius_signature"}', values: 0 1x70 }
      - { series: 'leasehold_problems{cluster="healthy", kind="radius_signature"}', values: 0x70 }
    alert_rule_test:
      - { eval_time: 2m, alertname: LeaseholdRadiusSignature }
      - eval_time: 3m
        alertname: LeaseholdRadiusSignature
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c }
            exp_annotations:
              summary: "The replies of a RADIUS server have a wrong or missing signature"
              action: "Run `leasehold status`. Correct the shared secret, or make the RADIUS server send Message-Authenticator."
              description: "The replies are discarded, because they could be forged."
              page: docs/operate/monitoring.md#leaseholdradiussignature
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdradiussignature

  - name: LeaseholdRadiusRejectsMany
    interval: 1m
    input_series:
      - { series: 'leasehold_problems{cluster="c", instance="a", kind="radius_rejects"}', values: 0 1x70 }
      - { series: 'leasehold_problems{cluster="c", instance="b", kind="radius_rejects"}', values: 0 1x70 }
      - { series: 'leasehold_problems{cluster="healthy", kind="radius_rejects"}', values: 0x70 }
    alert_rule_test:
      - { eval_time: 1m, alertname: LeaseholdRadiusRejectsMany }
      - eval_time: 2m
        alertname: LeaseholdRadiusRejectsMany
        exp_alerts:
          - exp_labels: { severity: critical, cluster: c }
            exp_annotations:
              summary: "A RADIUS server rejects an unusual share of the known subscribers"
              action: "Check the RADIUS server's subscriber database and log."
              description: "Known subscribers are not blocked while this lasts. New subscribers that the server rejects get no address."
              page: docs/operate/monitoring.md#leaseholdradiusrejectsmany
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdradiusrejectsmany

  - name: LeaseholdRadiusQueueFull
    interval: 1m
    input_series:
      - { series: 'leasehold_problems{cluster="c", instance="a", kind="radius_queue"}', values: 0 1x70 }
      - { series: 'leasehold_problems{cluster="c", instance="b", kind="radius_queue"}', values: 0 1x70 }
      - { series: 'leasehold_problems{cluster="healthy", kind="radius_queue"}', values: 0x70 }
    alert_rule_test:
      - { eval_time: 5m, alertname: LeaseholdRadiusQueueFull }
      - eval_time: 6m
        alertname: LeaseholdRadiusQueueFull
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c }
            exp_annotations:
              summary: "More new clients are waiting for RADIUS than the queue can hold"
              action: "Check the response time of the RADIUS servers, and run `leasehold why` to look for a flood of invented clients."
              description: "Some new clients must retransmit before they are authorized. Known subscribers are not delayed."
              page: docs/operate/monitoring.md#leaseholdradiusqueuefull
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdradiusqueuefull

  - name: LeaseholdRadiusReplyIncomplete
    interval: 1m
    input_series:
      - { series: 'leasehold_problems{cluster="c", instance="a", kind="radius_incomplete"}', values: 0 1x70 }
      - { series: 'leasehold_problems{cluster="c", instance="b", kind="radius_incomplete"}', values: 0 1x70 }
      - { series: 'leasehold_problems{cluster="healthy", kind="radius_incomplete"}', values: 0x70 }
    alert_rule_test:
      - { eval_time: 15m, alertname: LeaseholdRadiusReplyIncomplete }
      - eval_time: 16m
        alertname: LeaseholdRadiusReplyIncomplete
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c }
            exp_annotations:
              summary: "Some subscribers do not get the address or pool that RADIUS assigns"
              action: "Run `leasehold status` to see an example, and correct the RADIUS database or the configuration."
              description: "An address or pool name in an Access-Accept cannot be used, so the subscriber is served from the ordinary pools."
              page: docs/operate/monitoring.md#leaseholdradiusreplyincomplete
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdradiusreplyincomplete

  - name: LeaseholdRadiusAccountingDelayed
    interval: 1m
    input_series:
      - { series: 'leasehold_problems{cluster="c", instance="a", kind="radius_accounting"}', values: 0 1x70 }
      - { series: 'leasehold_problems{cluster="c", instance="b", kind="radius_accounting"}', values: 0 1x70 }
      - { series: 'leasehold_problems{cluster="healthy", kind="radius_accounting"}', values: 0x70 }
    alert_rule_test:
      - { eval_time: 10m, alertname: LeaseholdRadiusAccountingDelayed }
      - eval_time: 11m
        alertname: LeaseholdRadiusAccountingDelayed
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c }
            exp_annotations:
              summary: "RADIUS accounting records are delayed"
              action: "Run `leasehold status`, and check that the accounting servers reply and that the cluster has a quorum."
              description: "The records stay queued for as long as lease events are kept. DHCP service is not affected."
              page: docs/operate/monitoring.md#leaseholdradiusaccountingdelayed
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdradiusaccountingdelayed

  - name: LeaseholdRadiusAccountingLost
    interval: 1m
    input_series:
      - { series: 'leasehold_problems{cluster="c", instance="a", kind="radius_accounting_loss"}', values: 0 1x70 }
      - { series: 'leasehold_problems{cluster="c", instance="b", kind="radius_accounting_loss"}', values: 0 1x70 }
      - { series: 'leasehold_problems{cluster="healthy", kind="radius_accounting_loss"}', values: 0x70 }
    alert_rule_test:
      - { eval_time: 0m, alertname: LeaseholdRadiusAccountingLost }
      - eval_time: 1m
        alertname: LeaseholdRadiusAccountingLost
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c }
            exp_annotations:
              summary: "RADIUS accounting records were lost in the last 24 hours"
              action: "Check the accounting servers. `leasehold lease history` shows who had an address."
              description: "Some sessions lack their Start or Stop record. DHCP service is not affected."
              page: docs/operate/monitoring.md#leaseholdradiusaccountinglost
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdradiusaccountinglost

  - name: LeaseholdRadiusNoWitness
    interval: 1m
    input_series:
      - { series: 'leasehold_problems{cluster="c", instance="a", kind="radius_no_witness"}', values: 0 1x70 }
      - { series: 'leasehold_problems{cluster="c", instance="b", kind="radius_no_witness"}', values: 0 1x70 }
      - { series: 'leasehold_problems{cluster="healthy", kind="radius_no_witness"}', values: 0x70 }
    alert_rule_test:
      - { eval_time: 60m, alertname: LeaseholdRadiusNoWitness }
      - eval_time: 61m
        alertname: LeaseholdRadiusNoWitness
        exp_alerts:
          - exp_labels: { severity: warning, cluster: c }
            exp_annotations:
              summary: "RADIUS authorization has no failover in a cluster of two members"
              action: "Add a third member, such as a witness."
              description: "If one member fails, the other has no quorum, and cannot authorize new subscribers."
              page: docs/operate/monitoring.md#leaseholdradiusnowitness
              runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#leaseholdradiusnowitness
