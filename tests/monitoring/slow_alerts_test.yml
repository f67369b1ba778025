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
              runbook_url: ""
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
              runbook_url: ""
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
              runbook_url: ""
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
              runbook_url: ""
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
              runbook_url: ""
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
              runbook_url: ""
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
              runbook_url: ""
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
              runbook_url: ""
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
              runbook_url: ""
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
              runbook_url: ""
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
              runbook_url: ""
  - name: a rolling change for next week's fork takes 50 minutes
    interval: 1m
    input_series:
      - {series: 'op_conductor_rollup_config_differences{job="conductors",instance="a"}', values: '1x50 0x30'}
      - {series: 'op_conductor_rollup_config_left_seconds{job="conductors",instance="a"}', values: '604800-60x50 Inf+0x30'}
      - {series: 'op_conductor_execution_fork_left_seconds{job="conductors",instance="a"}', values: '604800-60x50 Inf+0x30'}
    alert_rule_test:
      - {eval_time: 49m, alertname: OpConductorRollupConfigsDiffer}
      - {eval_time: 49m, alertname: OpConductorExecutionForkDiffers}
      - {eval_time: 49m, alertname: OpConductorForkAtRisk}
      - {eval_time: 70m, alertname: OpConductorRollupConfigsDiffer}
      - {eval_time: 70m, alertname: OpConductorExecutionForkDiffers}
      - {eval_time: 70m, alertname: OpConductorForkAtRisk}
  - name: one op-node keeps lacking a fork that is 26 hours away
    interval: 1m
    input_series:
      - {series: 'op_conductor_rollup_config_differences{job="conductors",instance="a"}', values: '1x130'}
      - {series: 'op_conductor_rollup_config_left_seconds{job="conductors",instance="a"}', values: '93600-60x130'}
      - {series: 'op_conductor_execution_fork_left_seconds{job="conductors",instance="a"}', values: 'Inf+0x130'}
    alert_rule_test:
      - eval_time: 61m
        alertname: OpConductorRollupConfigsDiffer
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors}
            exp_annotations:
              summary: "The op-nodes of conductors have different rollup configs"
              description: "They disagree about a hard fork or another rule, so they may reject each other's blocks. `conductorctl doctor` says who has which value."
              runbook: docs/runbooks.md#opconductorrollupconfigsdiffer
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorrollupconfigsdiffer
              runbook_url: ""
      - {eval_time: 110m, alertname: OpConductorForkAtRisk}
      - {eval_time: 110m, alertname: OpConductorExecutionForkDiffers}
      - eval_time: 125m
        alertname: OpConductorForkAtRisk
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "Clients of conductors apply different hard forks in 23h 55m 0s"
              description: "The chain can then stop or lose committed blocks, and failover does not help. `conductorctl doctor` names the fork and the members."
              runbook: docs/runbooks.md#opconductorforkatrisk
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorforkatrisk
              runbook_url: ""
  - name: an execution client lacks a fork from 100 minutes before it
    interval: 1m
    input_series:
      - {series: 'op_conductor_rollup_config_left_seconds{job="conductors",instance="a"}', values: 'Inf+0x70'}
      - {series: 'op_conductor_execution_fork_left_seconds{job="conductors",instance="a"}', values: '6000-60x70'}
    alert_rule_test:
      - {eval_time: 25m, alertname: OpConductorForkAtRisk}
      - {eval_time: 25m, alertname: OpConductorExecutionForkDiffers}
      - eval_time: 35m
        alertname: OpConductorForkAtRisk
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "Clients of conductors apply different hard forks in 1h 5m 0s"
              description: "The chain can then stop or lose committed blocks, and failover does not help. `conductorctl doctor` names the fork and the members."
              runbook: docs/runbooks.md#opconductorforkatrisk
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorforkatrisk
              runbook_url: ""
      - eval_time: 65m
        alertname: OpConductorExecutionForkDiffers
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "The clients of a disagree about a hard fork in 35m 0s"
              description: "op-node and its execution client schedule different forks. If all members do, the chain stops at that time. `conductorctl doctor` names the fork."
              runbook: docs/runbooks.md#opconductorexecutionforkdiffers
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorexecutionforkdiffers
              runbook_url: ""
  - name: a difference appears ten minutes before the fork
    interval: 1m
    input_series:
      - {series: 'op_conductor_rollup_config_left_seconds{job="conductors",instance="a"}', values: '600-60x10'}
      - {series: 'op_conductor_execution_fork_left_seconds{job="conductors",instance="a"}', values: 'Inf+0x10'}
    alert_rule_test:
      - eval_time: 2m
        alertname: OpConductorForkAtRisk
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "Clients of conductors apply different hard forks in 8m 0s"
              description: "The chain can then stop or lose committed blocks, and failover does not help. `conductorctl doctor` names the fork and the members."
              runbook: docs/runbooks.md#opconductorforkatrisk
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorforkatrisk
              runbook_url: ""
  - name: a batch every five hours is normal, and then op-batcher stops
    interval: 1m
    input_series:
      - {series: 'op_conductor_sequencing_window_used_ratio{job="conductors",instance="a"}', values: '0.42x9 0.7x9 0.9x9 1x9'}
      - {series: 'op_conductor_sequencing_window_left_seconds{job="conductors",instance="a"}', values: '25056x9 12960x9 4320x9 0x9'}
      - {series: 'op_conductor_sequencing_window_expired{job="conductors",instance="a"}', values: '0x29 1x9'}
    alert_rule_test:
      - {eval_time: 8m, alertname: OpConductorSequencingWindowClosing}
      - {eval_time: 8m, alertname: OpConductorSequencingWindowEnds}
      - {eval_time: 8m, alertname: OpConductorSequencingWindowExpired}
      - eval_time: 15m
        alertname: OpConductorSequencingWindowClosing
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors}
            exp_annotations:
              summary: "Blocks of conductors must reach L1 within 3h 36m 0s"
              description: "The oldest block that is not safe has used two thirds of its sequencing window. Check op-batcher, and whether a halt withholds the blocks."
              runbook: docs/runbooks.md#opconductorsequencingwindowclosing
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorsequencingwindowclosing
              runbook_url: ""
      - {eval_time: 15m, alertname: OpConductorSequencingWindowEnds}
      - eval_time: 25m
        alertname: OpConductorSequencingWindowEnds
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "Blocks of conductors are replaced in 1h 12m 0s unless they reach L1"
              description: "The oldest block that is not safe has used five sixths of its sequencing window. op-node then replaces it and all later blocks with empty ones."
              runbook: docs/runbooks.md#opconductorsequencingwindowends
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorsequencingwindowends
              runbook_url: ""
      - eval_time: 35m
        alertname: OpConductorSequencingWindowExpired
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "The sequencing window of conductors has expired"
              description: "The cluster sequences in op-node's recover mode, so blocks have no user transactions until op-batcher works again."
              runbook: docs/runbooks.md#opconductorsequencingwindowexpired
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorsequencingwindowexpired
              runbook_url: ""
      - {eval_time: 35m, alertname: OpConductorSequencingWindowClosing}
      - {eval_time: 35m, alertname: OpConductorSequencingWindowEnds}
  - name: blocks that are not safe matter only in a halt, and until they are posted
    interval: 1m
    input_series:
      - {series: 'op_conductor_unsafe_blocks{job="conductors",instance="a"}', values: '12x79 0x9'}
      - {series: 'op_conductor_halted{job="conductors",instance="a"}', values: '0x39 1x49'}
    alert_rule_test:
      - {eval_time: 35m, alertname: OpConductorHaltKeepsBlocks}
      - eval_time: 75m
        alertname: OpConductorHaltKeepsBlocks
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors}
            exp_annotations:
              summary: "The halt of conductors keeps 12 blocks from L1"
              description: "The halt withholds these blocks, or op-batcher has not posted them yet. op-node replaces them when the sequencing window ends. `conductorctl status` says when."
              runbook: docs/runbooks.md#opconductorhaltkeepsblocks
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorhaltkeepsblocks
              runbook_url: ""
      - {eval_time: 85m, alertname: OpConductorHaltKeepsBlocks}
  - name: op-batcher fails on each candidate in turn, and then has no funds, which pages once
    interval: 1m
    input_series:
      - {series: 'op_conductor_batcher_state{job="conductors",instance="a",state="not_running"}', values: '0x1 1x2 0 1x2 0x30'}
      - {series: 'op_conductor_batcher_state{job="conductors",instance="a",state="no_funds"}', values: '0x8 1x15 0x12'}
      - {series: 'op_conductor_batcher_funds_low{job="conductors",instance="a"}', values: '0x8 1x15 0x12'}
      - {series: 'op_conductor_batcher_state{job="conductors",instance="b",state="not_running"}', values: '0x1 1x2 0 1x2 0x30'}
      - {series: 'op_conductor_batcher_state{job="conductors",instance="b",state="no_funds"}', values: '0x8 1x15 0x12'}
      - {series: 'op_conductor_batcher_funds_low{job="conductors",instance="b"}', values: '0x8 1x15 0x12'}
      - {series: 'op_conductor_batcher_state{job="conductors",instance="c",state="unknown"}', values: '1x37'}
      - {series: 'op_conductor_batcher_state{job="conductors",instance="c",state="not_running"}', values: '0x37'}
      - {series: 'op_conductor_batcher_state{job="conductors",instance="d",state="unknown"}', values: '1x37'}
      - {series: 'op_conductor_batcher_state{job="conductors",instance="d",state="not_running"}', values: '0x37'}
      - {series: 'op_conductor_batcher_state{job="conductors",instance="e",state="unknown"}', values: '1x37'}
      - {series: 'op_conductor_batcher_state{job="conductors",instance="e",state="not_running"}', values: '0x37'}
      - {series: 'op_conductor_node_safe_lag_seconds{job="conductors",instance="a"}', values: '0x8 2000x15 0x12'}
      - {series: 'op_conductor_node_safe_interval_seconds{job="conductors",instance="a"}', values: '1200x37'}
    alert_rule_test:
      - {eval_time: 6m, alertname: OpConductorBatcherFails}
      - eval_time: 7m
        alertname: OpConductorBatcherFails
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "op-batcher of conductors gets no blocks to L1"
              description: "It does not run, load blocks or land its batches, or it has no funds. `conductorctl batcher` says which. op-node replaces the unsafe blocks when the sequencing window ends."
              runbook: docs/runbooks.md#opconductorbatcherfails
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorbatcherfails
              runbook_url: ""
      - eval_time: 24m
        alertname: OpConductorBatcherFails
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "op-batcher of conductors gets no blocks to L1"
              description: "It does not run, load blocks or land its batches, or it has no funds. `conductorctl batcher` says which. op-node replaces the unsafe blocks when the sequencing window ends."
              runbook: docs/runbooks.md#opconductorbatcherfails
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorbatcherfails
              runbook_url: ""
      - {eval_time: 24m, alertname: OpConductorBatcherFundsLow}
      - {eval_time: 24m, alertname: OpConductorSafeHeadStandsStill}
      - {eval_time: 28m, alertname: OpConductorBatcherFails}
  - name: op-batcher is down for two minutes, and later a partitioned member cannot see the holder
    interval: 1m
    input_series:
      - {series: 'op_conductor_batcher_state{job="conductors",instance="a",state="not_running"}', values: '0 1x1 0x2 1x20'}
      - {series: 'op_conductor_batcher_state{job="conductors",instance="b",state="not_running"}', values: '0 1x1 0x23'}
      - {series: 'op_conductor_batcher_state{job="conductors",instance="c",state="not_running"}', values: '0 1x1 0x23'}
    alert_rule_test:
      - {eval_time: 6m, alertname: OpConductorBatcherFails}
      - {eval_time: 25m, alertname: OpConductorBatcherFails}
  - name: op-batcher is stopped while all blocks are safe, and then the chain continues
    interval: 1m
    input_series:
      - {series: 'op_conductor_batcher_state{job="conductors",instance="a",state="stopped"}', values: '1x75 0x5'}
      - {series: 'op_conductor_unsafe_blocks{job="conductors",instance="a"}', values: '0x39 30+30x41'}
    alert_rule_test:
      - {eval_time: 39m, alertname: OpConductorBatcherStopped}
      - eval_time: 71m
        alertname: OpConductorBatcherStopped
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors}
            exp_annotations:
              summary: "An operator has stopped op-batcher of conductors"
              description: "op-node replaces the unsafe blocks when the sequencing window ends. Run `conductorctl batcher start` before then."
              runbook: docs/runbooks.md#opconductorbatcherstopped
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorbatcherstopped
              runbook_url: ""
      - {eval_time: 78m, alertname: OpConductorBatcherStopped}
      - {eval_time: 71m, alertname: OpConductorBatcherFails}
  - name: the lesser faults of op-batcher, and a sequencer that no proxy polls
    interval: 1m
    input_series:
      - {series: 'op_conductor_batcher_funds_low{job="conductors",instance="a"}', values: '0 1x34 0x5'}
      - {series: 'op_conductor_batcher_duplicated{job="conductors",instance="a"}', values: '0 1x34 0x5'}
      - {series: 'op_conductor_batcher_refused{job="conductors",instance="a"}', values: '0 1x34 0x5'}
      - {series: 'op_conductor_batcher_lacks_spare{job="conductors",instance="a"}', values: '0 1x34 0x5'}
      - {series: 'op_conductor_unpolled{job="conductors",instance="a"}', values: '0 1x34 0x5'}
    alert_rule_test:
      - {eval_time: 1m, alertname: OpConductorBatcherFundsLow}
      - eval_time: 33m
        alertname: OpConductorBatcherFundsLow
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors}
            exp_annotations:
              summary: "op-batcher of conductors is low on funds"
              description: "`conductorctl batcher` shows its L1 account, and how long the balance lasts."
              runbook: docs/runbooks.md#opconductorbatcherfundslow
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorbatcherfundslow
              runbook_url: ""
      - {eval_time: 38m, alertname: OpConductorBatcherFundsLow}
      - {eval_time: 1m, alertname: OpConductorBatcherDuplicated}
      - eval_time: 33m
        alertname: OpConductorBatcherDuplicated
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors}
            exp_annotations:
              summary: "Two instances of op-batcher post for conductors"
              description: "They compete for the same nonces, which wastes fees and can hold up the safe head. `conductorctl batcher` says where they run."
              runbook: docs/runbooks.md#opconductorbatcherduplicated
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorbatcherduplicated
              runbook_url: ""
      - {eval_time: 38m, alertname: OpConductorBatcherDuplicated}
      - {eval_time: 1m, alertname: OpConductorBatcherRefused}
      - eval_time: 33m
        alertname: OpConductorBatcherRefused
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors}
            exp_annotations:
              summary: "A conductor of conductors refuses op-batcher's calls"
              description: "op-batcher has a wrong token, does not use TLS, or lists a witness. `conductorctl batcher` names the member and the cause."
              runbook: docs/runbooks.md#opconductorbatcherrefused
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorbatcherrefused
              runbook_url: ""
      - {eval_time: 38m, alertname: OpConductorBatcherRefused}
      - {eval_time: 1m, alertname: OpConductorBatcherLacksSpare}
      - eval_time: 33m
        alertname: OpConductorBatcherLacksSpare
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors}
            exp_annotations:
              summary: "Only one member of conductors can run op-batcher"
              description: "No block reaches L1 while that machine is down. Give another member --batcher.command and op-batcher's key."
              runbook: docs/runbooks.md#opconductorbatcherlacksspare
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorbatcherlacksspare
              runbook_url: ""
      - {eval_time: 38m, alertname: OpConductorBatcherLacksSpare}
      - {eval_time: 1m, alertname: OpConductorMemberUnpolled}
      - eval_time: 33m
        alertname: OpConductorMemberUnpolled
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "No proxy polls a, although other sequencers are polled"
              description: "Users' transactions may not reach it when it leads. Add it to the proxy's configuration."
              runbook: docs/runbooks.md#opconductormemberunpolled
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductormemberunpolled
              runbook_url: ""
      - {eval_time: 38m, alertname: OpConductorMemberUnpolled}
  - name: an execution client lacks the miner API
    interval: 1m
    input_series:
      - {series: 'op_conductor_miner_api_failing{job="conductors",instance="a"}', values: '0x2 1x5'}
    alert_rule_test:
      - {eval_time: 1m, alertname: OpConductorMinerApiFailing}
      - eval_time: 4m
        alertname: OpConductorMinerApiFailing
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "The execution client of a rejects op-batcher's throttling"
              description: "It has answered miner_setMaxDASize with an error. An unmanaged op-batcher exits on that, and a managed one cannot throttle this node. Make it serve the miner API."
              runbook: docs/runbooks.md#opconductorminerapifailing
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorminerapifailing
              runbook_url: ""
  - name: a disk fills, beside a large one with 5 % free and one of unknown size
    interval: 1m
    input_series:
      - {series: 'op_conductor_disk_capacity_bytes{job="conductors",instance="a"}', values: '100000000000x40'}
      - {series: 'op_conductor_disk_free_bytes{job="conductors",instance="a"}', values: '50000000000x9 8000000000x19 2000000000x9'}
      - {series: 'op_conductor_disk_left_seconds{job="conductors",instance="a"}', values: '3600x9 Inf+0x9 3600x9 Inf+0x9'}
      - {series: 'op_conductor_disk_capacity_bytes{job="conductors",instance="b"}', values: '4000000000000x40'}
      - {series: 'op_conductor_disk_free_bytes{job="conductors",instance="b"}', values: '200000000000x40'}
      - {series: 'op_conductor_disk_capacity_bytes{job="conductors",instance="c"}', values: '0x40'}
      - {series: 'op_conductor_disk_free_bytes{job="conductors",instance="c"}', values: '0x40'}
    alert_rule_test:
      - {eval_time: 8m, alertname: OpConductorDiskSpaceLow}
      - {eval_time: 8m, alertname: OpConductorDiskAlmostFull}
      - eval_time: 18m
        alertname: OpConductorDiskSpaceLow
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "The disk of a has only 8GB free"
              description: "The Raft storage is on that disk, and often the execution client's data too. All sequencers store the same chain, so their disks fill together."
              runbook: docs/runbooks.md#opconductordiskspacelow
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductordiskspacelow
              runbook_url: ""
      - {eval_time: 18m, alertname: OpConductorDiskAlmostFull}
      - eval_time: 25m
        alertname: OpConductorDiskAlmostFull
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors, instance: a}
            exp_annotations:
              summary: "The disk of a is almost full, with 8GB free"
              description: "Less than 3 % is free, or it will be full within a day. Enlarge it or free space, and check the other members' disks."
              runbook: docs/runbooks.md#opconductordiskalmostfull
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductordiskalmostfull
              runbook_url: ""
      - eval_time: 35m
        alertname: OpConductorDiskAlmostFull
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors, instance: a}
            exp_annotations:
              summary: "The disk of a is almost full, with 2GB free"
              description: "Less than 3 % is free, or it will be full within a day. Enlarge it or free space, and check the other members' disks."
              runbook: docs/runbooks.md#opconductordiskalmostfull
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductordiskalmostfull
              runbook_url: ""
  - name: nothing lies ahead of a halted chain whose blocks are all on L1
    interval: 1m
    input_series:
      - {series: 'op_conductor_rollup_config_differences{job="conductors",instance="a"}', values: '0x70'}
      - {series: 'op_conductor_rollup_config_left_seconds{job="conductors",instance="a"}', values: 'Inf+0x70'}
      - {series: 'op_conductor_execution_fork_left_seconds{job="conductors",instance="a"}', values: 'Inf+0x70'}
      - {series: 'op_conductor_unsafe_blocks{job="conductors",instance="a"}', values: '0x70'}
      - {series: 'op_conductor_halted{job="conductors",instance="a"}', values: '1x70'}
      - {series: 'op_conductor_sequencing_window_used_ratio{job="conductors",instance="a"}', values: '0x70'}
      - {series: 'op_conductor_sequencing_window_left_seconds{job="conductors",instance="a"}', values: 'Inf+0x70'}
      - {series: 'op_conductor_sequencing_window_expired{job="conductors",instance="a"}', values: '0x70'}
      - {series: 'op_conductor_miner_api_failing{job="conductors",instance="a"}', values: '0x70'}
      - {series: 'op_conductor_disk_capacity_bytes{job="conductors",instance="a"}', values: '100000000000x70'}
      - {series: 'op_conductor_disk_free_bytes{job="conductors",instance="a"}', values: '10000000000x70'}
      - {series: 'op_conductor_disk_left_seconds{job="conductors",instance="a"}', values: 'Inf+0x70'}
    alert_rule_test:
      - {eval_time: 65m, alertname: OpConductorRollupConfigsDiffer}
      - {eval_time: 65m, alertname: OpConductorExecutionForkDiffers}
      - {eval_time: 65m, alertname: OpConductorForkAtRisk}
      - {eval_time: 65m, alertname: OpConductorSequencingWindowClosing}
      - {eval_time: 65m, alertname: OpConductorSequencingWindowEnds}
      - {eval_time: 65m, alertname: OpConductorSequencingWindowExpired}
      - {eval_time: 65m, alertname: OpConductorHaltKeepsBlocks}
      - {eval_time: 65m, alertname: OpConductorMinerApiFailing}
      - {eval_time: 65m, alertname: OpConductorDiskSpaceLow}
      - {eval_time: 65m, alertname: OpConductorDiskAlmostFull}
