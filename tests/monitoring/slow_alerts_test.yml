# Continues alerts_test.yml with the tests that span half an hour or more. Evaluating them every 5 s would take too long.
rule_files: [../../packaging/prometheus/op-conductor-alerts.yml]
evaluation_interval: 1m
tests:
  - name: a certificate that expires within days, one that has time, and a node without TLS
    interval: 1m
    input_series:
      - {series: 'op_conductor_certificate_expiry_timestamp_seconds{job="conductors",instance="a"}', values: '1000000x100'}
      - {series: 'op_conductor_certificate_expiry_timestamp_seconds{job="conductors",instance="b"}', values: '2000000x100'}
      - {series: 'op_conductor_certificate_expiry_timestamp_seconds{job="conductors",instance="c"}', values: '0x100'}
    alert_rule_test:
      - {eval_time: 50m, alertname: OpConductorCertificateExpires}
      - eval_time: 70m
        alertname: OpConductorCertificateExpires
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "The mTLS certificate of a expires on 1970-01-12 13:46:40 +0000 UTC"
              description: "After expiry, the other conductors reject new connections from this node. Replace the --consensus.tls.cert and --consensus.tls.key files, or rotate the CA if conductorctl doctor says that it expires. No restart is needed."
              runbook: docs/runbooks.md#opconductorcertificateexpires
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorcertificateexpires
  - name: short-lived certificates raise no alert until they are due
    interval: 1m
    input_series:
      - {series: 'op_conductor_certificate_expiry_timestamp_seconds{job="conductors",instance="a"}', values: '14400x130'}
      - {series: 'op_conductor_certificate_renewal_timestamp_seconds{job="conductors",instance="a"}', values: '7200x130'}
      - {series: 'op_conductor_rpc_certificate_expiry_timestamp_seconds{job="conductors",instance="a"}', values: '14400x130'}
      - {series: 'op_conductor_rpc_certificate_renewal_timestamp_seconds{job="conductors",instance="a"}', values: '7200x130'}
    alert_rule_test:
      - {eval_time: 110m, alertname: OpConductorCertificateExpires}
      - {eval_time: 110m, alertname: OpConductorRpcCertificateExpires}
      - {eval_time: 110m, alertname: OpConductorCertificateExpiryImminent}
      - eval_time: 125m
        alertname: OpConductorCertificateExpiryImminent
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors, instance: a}
            exp_annotations:
              summary: "A certificate of a is valid only until 1970-01-01 04:00:00 +0000 UTC"
              description: "Renew it now, and restart nothing: only established connections survive the expiry. `conductorctl doctor` names the certificate."
              runbook: docs/runbooks.md#opconductorcertificateexpiryimminent
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorcertificateexpiryimminent
  - name: renewed certificate files that stay unusable
    interval: 1m
    input_series:
      - {series: 'op_conductor_certificates_refused{job="conductors",instance="a"}', values: '1x10'}
      - {series: 'op_conductor_certificates_refused{job="conductors",instance="b"}', values: '1 0x9'}
    alert_rule_test:
      - {eval_time: 4m, alertname: OpConductorCertificateUnusable}
      - eval_time: 6m
        alertname: OpConductorCertificateUnusable
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "The certificate files of a cannot be used"
              description: "The conductor still uses the previous certificates, but a restart would fail. Its log says what is wrong with the files."
              runbook: docs/runbooks.md#opconductorcertificateunusable
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorcertificateunusable
  - name: switches that an operator forgot
    interval: 5s
    input_series:
      - {series: 'op_conductor_paused{job="conductors",instance="a"}', values: '1x500'}
      - {series: 'op_conductor_stopped{job="conductors",instance="b"}', values: '1x500'}
      - {series: 'op_conductor_leader_overridden{job="conductors",instance="c"}', values: '1x500'}
    alert_rule_test:
      - {eval_time: 29m, alertname: OpConductorPaused}
      - eval_time: 31m
        alertname: OpConductorPaused
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "a has been paused for 30 minutes"
              description: "The conductor neither starts nor stops its sequencer, so it is not a failover target. Run `conductorctl unpause` there when maintenance is finished."
              runbook: docs/runbooks.md#opconductorpaused
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorpaused
      - {eval_time: 4m, alertname: OpConductorStopped}
      - eval_time: 6m
        alertname: OpConductorStopped
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: b}
            exp_annotations:
              summary: "b was stopped by conductor_stop"
              description: "The node still votes, but will not sequence until its service is restarted."
              runbook: docs/runbooks.md#opconductorstopped
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorstopped
      - {eval_time: 4m, alertname: OpConductorOverridden}
      - eval_time: 6m
        alertname: OpConductorOverridden
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: c}
            exp_annotations:
              summary: "A leader override is active on c"
              description: "The conductor reports itself as leader regardless of Raft. Run `conductorctl override false` when disaster recovery is finished."
              runbook: docs/runbooks.md#opconductoroverridden
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductoroverridden
  - name: a halt of a release without the metric
    interval: 5s
    input_series:
      - {series: 'op_conductor_sequencing{job="conductors",instance="a"}', values: '0x500'}
      - {series: 'op_conductor_unsafe_head_number{job="conductors",instance="a"}', values: '100x500'}
      - {series: 'op_conductor_healthy{job="conductors",instance="a"}', values: '0x500'}
      - {series: 'op_conductor_ready{job="conductors",instance="a"}', values: '0x500'}
      - {series: 'op_conductor_paused{job="conductors",instance="a"}', values: '1x500'}
      - {series: 'op_conductor_sequencing{job="conductors",instance="b"}', values: '0x500'}
      - {series: 'op_conductor_unsafe_head_number{job="conductors",instance="b"}', values: '100x500'}
      - {series: 'op_conductor_healthy{job="conductors",instance="b"}', values: '0x500'}
      - {series: 'op_conductor_ready{job="conductors",instance="b"}', values: '0x500'}
      - {series: 'op_conductor_paused{job="conductors",instance="b"}', values: '1x500'}
    alert_rule_test:
      - eval_time: 35m
        alertname: OpConductorHalted
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "The chain of conductors is halted"
              description: "An operator halted the chain or paused all conductors. `conductorctl doctor` shows who, why, and how to resume. Silence this alert only for the planned duration of the halt."
              runbook: docs/runbooks.md#opconductorhalted
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorhalted
      - {eval_time: 35m, alertname: OpConductorNobodySequences}
      - {eval_time: 35m, alertname: OpConductorHeadStandsStill}
      - {eval_time: 35m, alertname: OpConductorUnhealthy}
      - {eval_time: 35m, alertname: OpConductorNoSpare}
      - {eval_time: 35m, alertname: OpConductorPaused}
      - {eval_time: 35m, alertname: OpConductorCommitsFail}
  - name: a drain that was forgotten
    interval: 5s
    input_series:
      - {series: 'op_conductor_drained{job="conductors",instance="a"}', values: '1x1500'}
      - {series: 'op_conductor_drained{job="conductors",instance="b"}', values: '0x1500'}
    alert_rule_test:
      - {eval_time: 119m, alertname: OpConductorDrained}
      - eval_time: 121m
        alertname: OpConductorDrained
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "a has been drained for two hours"
              description: "The node votes, but is not a failover target, even after a restart. Run `conductorctl undrain NAME` when maintenance is finished."
              runbook: docs/runbooks.md#opconductordrained
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductordrained
  - name: an upgrade that was not finished
    interval: 5s
    input_series:
      - {series: 'op_conductor_info{job="conductors",instance="a",version="v1"}', values: '1x900'}
      - {series: 'op_conductor_info{job="conductors",instance="b",version="v2"}', values: '1x900'}
    alert_rule_test:
      - {eval_time: 50m, alertname: OpConductorVersionsDiffer}
      - eval_time: 70m
        alertname: OpConductorVersionsDiffer
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors}
            exp_annotations:
              summary: "Cluster conductors runs 2 versions of op-conductor"
              description: "A rolling upgrade or rollback may be unfinished."
              runbook: docs/runbooks.md#opconductorversionsdiffer
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorversionsdiffer
  - name: the RPC certificate expires within days
    interval: 1m
    input_series:
      - {series: 'op_conductor_rpc_certificate_expiry_timestamp_seconds{job="conductors",instance="a"}', values: '1000000x70'}
    alert_rule_test:
      - {eval_time: 50m, alertname: OpConductorRpcCertificateExpires}
      - eval_time: 61m
        alertname: OpConductorRpcCertificateExpires
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "The RPC certificate of a expires on 1970-01-12 13:46:40 +0000 UTC"
              description: "After expiry, HTTPS clients such as op-batcher cannot connect. Replace the --rpc.tls.cert and --rpc.tls.key files. No restart is needed."
              runbook: docs/runbooks.md#opconductorrpccertificateexpires
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorrpccertificateexpires
  - name: an op-node that was stopped and forgotten
    interval: 1m
    input_series:
      - {series: 'op_conductor_node_stopped{job="conductors",instance="a"}', values: '1x40'}
    alert_rule_test:
      - {eval_time: 29m, alertname: OpConductorNodeStopped}
      - eval_time: 31m
        alertname: OpConductorNodeStopped
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "op-node on a has been stopped for 30 minutes"
              description: "The node is not a failover target. Run `conductorctl node start` there when maintenance is finished."
              runbook: docs/runbooks.md#opconductornodestopped
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductornodestopped
