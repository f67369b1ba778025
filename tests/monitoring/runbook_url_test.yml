# Tests the annotation runbook_url with a base URL. The other unit tests have none, and expect an empty annotation.
rule_files: [../../packaging/prometheus/op-conductor-alerts.yml]
evaluation_interval: 5s
tests:
  - name: an alert links to its runbook below the recorded base URL
    interval: 5s
    input_series:
      - {series: 'op_conductor:runbooks{base_url="https://git.example/conductor/docs"}', values: '1x70'}
      - {series: 'op_conductor_leader{job="conductors",instance="a"}', values: '0x10'}
      - {series: 'op_conductor_finding{job="other",instance="a",code="clock_skew",member="b",own="false",response="ticket"}', values: '1x70'}
    alert_rule_test:
      - eval_time: 5m
        alertname: OpConductorFindingTicket
        exp_alerts:
          - exp_labels: {severity: warning, job: other, code: clock_skew, member: b, response: ticket}
            exp_annotations:
              summary: "other has the finding clock_skew on b"
              description: "`conductorctl doctor` on b, or else on another member, describes the finding and its fix."
              runbook: docs/runbooks.md#clock_skew
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#clock_skew
              runbook_url: https://git.example/conductor/docs/runbooks.md#clock_skew
      - eval_time: 30s
        alertname: OpConductorNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, code: no_leader, job: conductors}
            exp_annotations:
              summary: "Cluster conductors has no leader"
              description: "No block can be committed. An election takes about a second, so quorum is probably lost."
              runbook: docs/runbooks.md#opconductornoleader
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductornoleader
              runbook_url: https://git.example/conductor/docs/runbooks.md#opconductornoleader
