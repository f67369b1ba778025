# Unit tests of the alert rules: promtool test rules alerts_test.yml. Every alert fires in one and is silent in another.
rule_files: [../../packaging/prometheus/op-conductor-alerts.yml]
evaluation_interval: 5s
tests:
  - name: a cluster without trouble
    interval: 5s
    input_series:
      - {series: 'up{job="conductors",instance="a"}', values: '1x200'}
      - {series: 'op_conductor_up{job="conductors",instance="a"}', values: '1x200'}
      - {series: 'op_conductor_leader{job="conductors",instance="a"}', values: '1x200'}
      - {series: 'op_conductor_sequencing{job="conductors",instance="a"}', values: '1x200'}
      - {series: 'op_conductor_ready{job="conductors",instance="a"}', values: '1x200'}
      - {series: 'op_conductor_healthy{job="conductors",instance="a"}', values: '1x200'}
      - {series: 'op_conductor_unsafe_head_number{job="conductors",instance="a"}', values: '100+2x200'}
      - {series: 'op_conductor_node_safe_lag_seconds{job="conductors",instance="a"}', values: '0+20x60 60+5x139'}
      - {series: 'op_conductor_node_safe_interval_seconds{job="conductors",instance="a"}', values: '1200x200'}
      - {series: 'op_conductor_node_l1_lag_seconds{job="conductors",instance="a"}', values: '180x200'}
      - {series: 'op_conductor_forked_members{job="conductors",instance="a"}', values: '0x100 1x5 0x95'}
      - {series: 'op_conductor_refused_block_number{job="conductors",instance="a"}', values: '0x200'}
      - {series: 'op_conductor_unproven_reorg{job="conductors",instance="a"}', values: '0x200'}
      - {series: 'op_conductor_l1_endpoint{job="conductors",instance="a",state="none"}', values: '1x200'}
      - {series: 'op_conductor_l1_endpoint{job="conductors",instance="a",state="silent"}', values: '0x185 1x15'}
      - {series: 'op_conductor_l1_endpoint_lag_blocks{job="conductors",instance="a"}', values: '5x200'}
      - {series: 'op_conductor_kept_capped{job="conductors",instance="a"}', values: '0x200'}
      - {series: 'op_conductor_kept_below_quorum_blocks{job="conductors",instance="a"}', values: '0x200'}
      - {series: 'op_conductor_kept_below_quorum_first_number{job="conductors",instance="a"}', values: '0x200'}
      - {series: 'op_conductor_paused{job="conductors",instance="a"}', values: '0x200'}
      - {series: 'op_conductor_certificates_refused{job="conductors",instance="a"}', values: '0x200'}
      - {series: 'op_conductor_stopped{job="conductors",instance="a"}', values: '0x200'}
      - {series: 'op_conductor_leader_overridden{job="conductors",instance="a"}', values: '0x200'}
      - {series: 'op_conductor_raft_term{job="conductors",instance="a"}', values: '3x200'}
      - {series: 'op_conductor_raft_last_index{job="conductors",instance="a"}', values: '100+2x200'}
      - {series: 'op_conductor_raft_durable_index{job="conductors",instance="a"}', values: '98+2x200'}
      - {series: 'op_conductor_raft_applied_index{job="conductors",instance="a"}', values: '98+2x200'}
      - {series: 'op_conductor_raft_snapshot_index{job="conductors",instance="a"}', values: '50x50 150x50 250x50 350x50'}
      - {series: 'op_conductor_commits_failed_total{job="conductors",instance="a"}', values: '1x200'}
      - {series: 'op_conductor_worker_up{job="conductors",instance="a",worker="rpcd"}', values: '1x200'}
      - {series: 'op_conductor_worker_restarts_total{job="conductors",instance="a",worker="rpcd"}', values: '2x200'}
      - {series: 'op_conductor_peer_contact_age_seconds{job="conductors",instance="a",server="b"}', values: '0.1x200'}
      - {series: 'op_conductor_info{job="conductors",instance="a",version="v1"}', values: '1x200'}
      - {series: 'op_conductor_log_lines_dropped_total{job="conductors",instance="a"}', values: '0x200'}
      - {series: 'op_conductor_halted{job="conductors",instance="a"}', values: '0x200'}
      - {series: 'op_conductor_drained{job="conductors",instance="a"}', values: '0x200'}
      - {series: 'up{job="conductors",instance="b"}', values: '1x200'}
      - {series: 'op_conductor_leader{job="conductors",instance="b"}', values: '0x200'}
      - {series: 'op_conductor_sequencing{job="conductors",instance="b"}', values: '0x200'}
      - {series: 'op_conductor_ready{job="conductors",instance="b"}', values: '1x200'}
      - {series: 'op_conductor_healthy{job="conductors",instance="b"}', values: '1x200'}
      - {series: 'op_conductor_unsafe_head_number{job="conductors",instance="b"}', values: '100+2x200'}
      - {series: 'op_conductor_node_safe_lag_seconds{job="conductors",instance="b"}', values: '0+20x60 60+5x139'}
      - {series: 'op_conductor_node_safe_interval_seconds{job="conductors",instance="b"}', values: '1200x200'}
      - {series: 'op_conductor_node_l1_lag_seconds{job="conductors",instance="b"}', values: '12x200'}
      - {series: 'op_conductor_forked_members{job="conductors",instance="b"}', values: '0x100 1x5 0x95'}
      - {series: 'op_conductor_refused_block_number{job="conductors",instance="b"}', values: '0x200'}
      - {series: 'op_conductor_paused{job="conductors",instance="b"}', values: '0x200'}
      - {series: 'op_conductor_stopped{job="conductors",instance="b"}', values: '0x200'}
      - {series: 'op_conductor_leader_overridden{job="conductors",instance="b"}', values: '0x200'}
      - {series: 'op_conductor_raft_term{job="conductors",instance="b"}', values: '3x200'}
      - {series: 'op_conductor_raft_last_index{job="conductors",instance="b"}', values: '100+2x200'}
      - {series: 'op_conductor_raft_durable_index{job="conductors",instance="b"}', values: '98+2x200'}
      - {series: 'op_conductor_log_lag_seconds{job="conductors",instance="b"}', values: '0.2x200'}
      - {series: 'op_conductor_raft_applied_index{job="conductors",instance="b"}', values: '98+2x200'}
      - {series: 'op_conductor_raft_snapshot_index{job="conductors",instance="b"}', values: '50x50 150x50 250x50 350x50'}
      - {series: 'op_conductor_commits_failed_total{job="conductors",instance="b"}', values: '1x200'}
      - {series: 'op_conductor_worker_up{job="conductors",instance="b",worker="rpcd"}', values: '1x200'}
      - {series: 'op_conductor_worker_restarts_total{job="conductors",instance="b",worker="rpcd"}', values: '2x200'}
      - {series: 'op_conductor_peer_contact_age_seconds{job="conductors",instance="b",server="b"}', values: '0.1x200'}
      - {series: 'op_conductor_info{job="conductors",instance="b",version="v1"}', values: '1x200'}
      - {series: 'op_conductor_log_lines_dropped_total{job="conductors",instance="b"}', values: '0x200'}
      - {series: 'up{job="conductors",instance="c"}', values: '1x200'}
      - {series: 'op_conductor_leader{job="conductors",instance="c"}', values: '0x200'}
      - {series: 'op_conductor_sequencing{job="conductors",instance="c"}', values: '0x200'}
      - {series: 'op_conductor_ready{job="conductors",instance="c"}', values: '1x200'}
      - {series: 'op_conductor_healthy{job="conductors",instance="c"}', values: '1x200'}
      - {series: 'op_conductor_unsafe_head_number{job="conductors",instance="c"}', values: '100+2x200'}
      - {series: 'op_conductor_node_safe_lag_seconds{job="conductors",instance="c"}', values: '0+20x60 60+5x139'}
      - {series: 'op_conductor_node_safe_interval_seconds{job="conductors",instance="c"}', values: '1200x200'}
      - {series: 'op_conductor_node_l1_lag_seconds{job="conductors",instance="c"}', values: '12x200'}
      - {series: 'op_conductor_forked_members{job="conductors",instance="c"}', values: '0x100 1x5 0x95'}
      - {series: 'op_conductor_refused_block_number{job="conductors",instance="c"}', values: '0x200'}
      - {series: 'op_conductor_paused{job="conductors",instance="c"}', values: '0x200'}
      - {series: 'op_conductor_stopped{job="conductors",instance="c"}', values: '0x200'}
      - {series: 'op_conductor_leader_overridden{job="conductors",instance="c"}', values: '0x200'}
      - {series: 'op_conductor_raft_term{job="conductors",instance="c"}', values: '3x200'}
      - {series: 'op_conductor_raft_last_index{job="conductors",instance="c"}', values: '100+2x200'}
      - {series: 'op_conductor_raft_durable_index{job="conductors",instance="c"}', values: '98+2x200'}
      - {series: 'op_conductor_raft_applied_index{job="conductors",instance="c"}', values: '98+2x200'}
      - {series: 'op_conductor_raft_snapshot_index{job="conductors",instance="c"}', values: '50x50 150x50 250x50 350x50'}
      - {series: 'op_conductor_commits_failed_total{job="conductors",instance="c"}', values: '1x200'}
      - {series: 'op_conductor_worker_up{job="conductors",instance="c",worker="rpcd"}', values: '1x200'}
      - {series: 'op_conductor_worker_restarts_total{job="conductors",instance="c",worker="rpcd"}', values: '2x200'}
      - {series: 'op_conductor_peer_contact_age_seconds{job="conductors",instance="c",server="b"}', values: '0.1x200'}
      - {series: 'op_conductor_info{job="conductors",instance="c",version="v1"}', values: '1x200'}
      - {series: 'op_conductor_log_lines_dropped_total{job="conductors",instance="c"}', values: '0x200'}
      - {series: 'op_conductor_commit_duration_seconds_bucket{job="conductors",instance="a",le="0.1"}', values: '0+100x200'}
      - {series: 'op_conductor_commit_duration_seconds_bucket{job="conductors",instance="a",le="0.25"}', values: '0+100x200'}
      - {series: 'op_conductor_commit_duration_seconds_bucket{job="conductors",instance="a",le="+Inf"}', values: '0+100x200'}
      - {series: 'op_conductor_flashblocks_silence_seconds{job="conductors",instance="a"}', values: '0.2x200'}
      - {series: 'op_conductor_flashblocks_silence_seconds{job="conductors",instance="b"}', values: '0+5x200'}
      - {series: 'op_conductor_flashblocks_source_down{job="conductors",instance="a"}', values: '0x200'}
      - {series: 'op_conductor_blocks_not_published{job="conductors",instance="a"}', values: '0x200'}
      - {series: 'op_conductor_gossip_missing{job="conductors",instance="a"}', values: '0x200'}
      - {series: 'op_conductor_publishing_suspected{job="conductors",instance="a"}', values: '0x200'}
      - {series: 'op_conductor_empty_blocks{job="conductors",instance="a"}', values: '0x200'}
      - {series: 'op_conductor_future_blocks_rejected_total{job="conductors",instance="a"}', values: '0x200'}
    alert_rule_test:
      - {eval_time: 15m, alertname: OpConductorBlocksNotPublished}
      - {eval_time: 15m, alertname: OpConductorGossipMissing}
      - {eval_time: 15m, alertname: OpConductorPublishingSuspected}
      - {eval_time: 15m, alertname: OpConductorEmptyBlocks}
      - {eval_time: 15m, alertname: OpConductorFutureBlocks}
      - {eval_time: 15m, alertname: OpConductorNoFlashblocks}
      - {eval_time: 15m, alertname: OpConductorFlashblocksSourceDown}
      - {eval_time: 16m, alertname: OpConductorGone}
      - {eval_time: 16m, alertname: OpConductorSuperseded}
      - {eval_time: 16m, alertname: OpConductorHalted}
      - {eval_time: 16m, alertname: OpConductorDrained}
      - {eval_time: 16m, alertname: OpConductorNoLeader}
      - {eval_time: 16m, alertname: OpConductorTwoLeaders}
      - {eval_time: 16m, alertname: OpConductorNobodySequences}
      - {eval_time: 16m, alertname: OpConductorTwoSequence}
      - {eval_time: 16m, alertname: OpConductorHeadStandsStill}
      - {eval_time: 16m, alertname: OpConductorSafeHeadStandsStill}
      - {eval_time: 16m, alertname: OpConductorL1StandsStill}
      - {eval_time: 16m, alertname: OpConductorForked}
      - {eval_time: 16m, alertname: OpConductorUnsafeReorg}
      - {eval_time: 16m, alertname: OpConductorBlockRefused}
      - {eval_time: 16m, alertname: OpConductorReorgUnproven}
      - {eval_time: 16m, alertname: OpConductorOnOrphanedBlocks}
      - {eval_time: 16m, alertname: OpConductorBelowSafeMark}
      - {eval_time: 16m, alertname: OpConductorL1EndpointUseless}
      - {eval_time: 16m, alertname: OpConductorL1EndpointBehind}
      - {eval_time: 16m, alertname: OpConductorKeptBlocksCapped}
      - {eval_time: 16m, alertname: OpConductorPayloadsBelowQuorum}
      - {eval_time: 16m, alertname: OpConductorNoSpare}
      - {eval_time: 16m, alertname: OpConductorUnhealthy}
      - {eval_time: 16m, alertname: OpConductorPeerLost}
      - {eval_time: 16m, alertname: OpConductorWorkerDown}
      - {eval_time: 16m, alertname: OpConductorWorkerRestarted}
      - {eval_time: 16m, alertname: OpConductorLeadershipUnsettled}
      - {eval_time: 16m, alertname: OpConductorCommitsFail}
      - {eval_time: 16m, alertname: OpConductorCommitsSlow}
      - {eval_time: 16m, alertname: OpConductorDiskBehind}
      - {eval_time: 16m, alertname: OpConductorLogLags}
      - {eval_time: 16m, alertname: OpConductorNoSnapshot}
      - {eval_time: 16m, alertname: OpConductorCertificateExpires}
      - {eval_time: 16m, alertname: OpConductorPaused}
      - {eval_time: 16m, alertname: OpConductorStopped}
      - {eval_time: 16m, alertname: OpConductorOverridden}
      - {eval_time: 16m, alertname: OpConductorVersionsDiffer}
      - {eval_time: 16m, alertname: OpConductorLogLost}
      - {eval_time: 16m, alertname: OpConductorClusterDown}
      - {eval_time: 16m, alertname: OpConductorSequencerDrift}
      - {eval_time: 16m, alertname: OpConductorRpcCertificateExpires}
      - {eval_time: 16m, alertname: OpConductorCertificateExpiryImminent}
      - {eval_time: 16m, alertname: OpConductorCertificateUnusable}
      - {eval_time: 16m, alertname: OpConductorNodeStopped}
  - name: one machine is gone
    interval: 5s
    input_series:
      - {series: 'up{job="conductors",instance="a"}', values: '1x20 0x60'}
    alert_rule_test:
      - {eval_time: 2m, alertname: OpConductorGone}
      - eval_time: 4m
        alertname: OpConductorGone
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "a cannot be scraped"
              description: "The conductor or its host is down, or unreachable from Prometheus. A cluster of three voters tolerates one failure."
              runbook: docs/runbooks.md#opconductorgone
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorgone
              runbook_url: ""
  - name: an election is no alarm; a lost majority is
    interval: 5s
    input_series:
      - {series: 'op_conductor_leader{job="conductors",instance="a"}', values: '1x10 0x1 1x10 0x20'}
      - {series: 'op_conductor_leader{job="conductors",instance="b"}', values: '0x60'}
    alert_rule_test:
      - {eval_time: 1m, alertname: OpConductorNoLeader}
      - eval_time: 2m15s
        alertname: OpConductorNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "Cluster conductors has no leader"
              description: "No block can be committed. An election takes about a second, so quorum is probably lost."
              runbook: docs/runbooks.md#opconductornoleader
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductornoleader
              runbook_url: ""
  - name: two clusters under one job
    interval: 5s
    input_series:
      - {series: 'op_conductor_leader{job="conductors",instance="a"}', values: '1x60'}
      - {series: 'op_conductor_leader{job="conductors",instance="b"}', values: '1x60'}
    alert_rule_test:
      - {eval_time: 20s, alertname: OpConductorTwoLeaders}
      - eval_time: 1m
        alertname: OpConductorTwoLeaders
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "Cluster conductors reports 2 leaders"
              description: "The job scrapes two clusters, which may be a split brain, or several consecutive scrapes coincided with leadership transfers."
              runbook: docs/runbooks.md#opconductortwoleaders
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductortwoleaders
              runbook_url: ""
  - name: nobody sequences
    interval: 5s
    input_series:
      - {series: 'op_conductor_sequencing{job="conductors",instance="a"}', values: '1x10 0x20'}
      - {series: 'op_conductor_sequencing{job="conductors",instance="b"}', values: '0x40'}
    alert_rule_test:
      - {eval_time: 1m, alertname: OpConductorNobodySequences}
      - eval_time: 1m30s
        alertname: OpConductorNobodySequences
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "Cluster conductors has no active sequencer"
              description: "The chain is stalled, even if a leader is elected. Run `conductorctl doctor`."
              runbook: docs/runbooks.md#opconductornobodysequences
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductornobodysequences
              runbook_url: ""
  - name: two sequence
    interval: 5s
    input_series:
      - {series: 'op_conductor_sequencing{job="conductors",instance="a"}', values: '1x40'}
      - {series: 'op_conductor_sequencing{job="conductors",instance="b"}', values: '0x10 1x30'}
    alert_rule_test:
      - {eval_time: 1m, alertname: OpConductorTwoSequence}
      - eval_time: 2m
        alertname: OpConductorTwoSequence
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "Cluster conductors has 2 active sequencers"
              description: "A follower's op-node has not stopped sequencing. The cluster rejects its blocks, but a client that bypasses its conductor forks the chain."
              runbook: docs/runbooks.md#opconductortwosequence
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductortwosequence
              runbook_url: ""
  - name: the head stands still, on all nodes or on one
    interval: 5s
    input_series:
      - {series: 'op_conductor_unsafe_head_number{job="conductors",instance="a"}', values: '0+1x60 60x40'}
      - {series: 'op_conductor_unsafe_head_number{job="conductors",instance="b"}', values: '0x100'}
    alert_rule_test:
      - {eval_time: 5m, alertname: OpConductorHeadStandsStill}
      - eval_time: 7m
        alertname: OpConductorHeadStandsStill
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "The chain of conductors is stalled"
              description: "The consensus head has not advanced for a minute. Run `conductorctl doctor` on the leader."
              runbook: docs/runbooks.md#opconductorheadstandsstill
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorheadstandsstill
              runbook_url: ""
  - name: batches stop, an L1 endpoint stands still, and one node is on another branch
    interval: 5s
    input_series:
      - {series: 'op_conductor_node_safe_lag_seconds{job="conductors",instance="a"}', values: '1100+5x60'}
      - {series: 'op_conductor_node_safe_interval_seconds{job="conductors",instance="a"}', values: '1200x60'}
      - {series: 'op_conductor_node_l1_lag_seconds{job="conductors",instance="a"}', values: '0+5x60'}
      - {series: 'op_conductor_forked_members{job="conductors",instance="a"}', values: '0x10 1x50'}
      - {series: 'op_conductor_forked_members{job="conductors",instance="b"}', values: '0x60'}
    alert_rule_test:
      - {eval_time: 2m, alertname: OpConductorSafeHeadStandsStill}
      - eval_time: 3m20s
        alertname: OpConductorSafeHeadStandsStill
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "The safe head of a is 21m 40s behind its unsafe head"
              description: "op-batcher is down, op-node cannot reach L1, or an L1 reorg orphaned the unsafe blocks. The threshold is --healthcheck.safe-interval."
              runbook: docs/runbooks.md#opconductorsafeheadstandsstill
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorsafeheadstandsstill
              runbook_url: ""
      - {eval_time: 3m, alertname: OpConductorL1StandsStill}
      - eval_time: 4m10s
        alertname: OpConductorL1StandsStill
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "The L1 head of op-node on a is 4m 10s old"
              description: "op-node's L1 endpoint is down or out of sync. Without new L1 blocks, the node cannot sequence for long."
              runbook: docs/runbooks.md#opconductorl1standsstill
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorl1standsstill
              runbook_url: ""
      - {eval_time: 1m30s, alertname: OpConductorForked}
      - eval_time: 2m
        alertname: OpConductorForked
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors}
            exp_annotations:
              summary: "The op-nodes of conductors are on different forks"
              description: "The cause can be an invalid block, or an L1 reorg that some op-nodes have not seen. `conductorctl doctor` names the nodes."
              runbook: docs/runbooks.md#opconductorforked
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorforked
              runbook_url: ""
  - name: acknowledged blocks were given up
    interval: 5s
    input_series:
      - {series: 'op_conductor_rewinds_total{job="conductors",instance="a"}', values: '0x12 1x300'}
    alert_rule_test:
      - {eval_time: 55s, alertname: OpConductorUnsafeReorg}
      - eval_time: 2m
        alertname: OpConductorUnsafeReorg
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors}
            exp_annotations:
              summary: "Unsafe reorg: cluster conductors discarded committed blocks"
              description: "The chain continues from an older block. The log line `Gave up blocks of the unsafe chain` and `conductorctl events` show the blocks and the reason."
              runbook: docs/runbooks.md#opconductorunsafereorg
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorunsafereorg
              runbook_url: ""
      - {eval_time: 13m, alertname: OpConductorUnsafeReorg}
  - name: most op-nodes refuse a block
    interval: 5s
    input_series:
      - {series: 'op_conductor_refused_block_number{job="conductors",instance="a"}', values: '0x10 77x50'}
      - {series: 'op_conductor_refused_block_number{job="conductors",instance="b"}', values: '0x10 77x50'}
    alert_rule_test:
      - {eval_time: 50s, alertname: OpConductorBlockRefused}
      - eval_time: 55s
        alertname: OpConductorBlockRefused
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "Most op-nodes of conductors reject block 77"
              description: "The leader keeps building on a possibly invalid block, and failover is impossible. `conductorctl doctor` names the nodes that reject it."
              runbook: docs/runbooks.md#opconductorblockrefused
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorblockrefused
              runbook_url: ""
  - name: nobody can prove a reorg
    interval: 5s
    input_series:
      - {series: 'op_conductor_unproven_reorg{job="conductors",instance="a"}', values: '0x10 1x50'}
    alert_rule_test:
      - {eval_time: 50s, alertname: OpConductorReorgUnproven}
      - eval_time: 55s
        alertname: OpConductorReorgUnproven
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "The chain of conductors is stalled by an unconfirmed L1 reorg"
              description: "An op-node rewound its unsafe head, but no quorum can confirm an L1 reorg. `conductorctl doctor` on the leader shows how to check L1 and recover."
              runbook: docs/runbooks.md#opconductorreorgunproven
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorreorgunproven
              runbook_url: ""
  - name: the clients stay on orphaned blocks, after a reorg that they followed in time
    interval: 5s
    input_series:
      - {series: 'op_conductor_node_on_orphaned_blocks{job="conductors",instance="a"}', values: '1x6 0x5 1x50'}
      - {series: 'op_conductor_node_on_orphaned_blocks{job="conductors",instance="replica"}', values: '1x60'}
      - {series: 'op_conductor_replica{job="conductors",instance="replica"}', values: '1x60'}
    alert_rule_test:
      - {eval_time: 100s, alertname: OpConductorOnOrphanedBlocks}
      - eval_time: 3m
        alertname: OpConductorOnOrphanedBlocks
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "The clients of conductors stay on blocks that an L1 reorg has orphaned"
              description: "The chain cannot continue until a client rewinds. `conductorctl doctor` names the last valid block."
              runbook: docs/runbooks.md#opconductoronorphanedblocks
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductoronorphanedblocks
              runbook_url: ""
  - name: a safe head stays below the safe mark
    interval: 5s
    input_series:
      - {series: 'op_conductor_node_below_safe_mark_seconds{job="conductors",instance="a"}', values: '0x10 30+5x50'}
    alert_rule_test:
      - {eval_time: 100s, alertname: OpConductorBelowSafeMark}
      - eval_time: 3m
        alertname: OpConductorBelowSafeMark
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "The safe head of a stays below the safe mark"
              description: "op-node cannot follow L1 or its follow source. With op-supernode, the cluster may be building on an invalidated block."
              runbook: docs/runbooks.md#opconductorbelowsafemark
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorbelowsafemark
              runbook_url: ""
  - name: the replicated state fails a check
    interval: 5s
    input_series:
      - {series: 'op_conductor_state_mismatches_total{job="conductors",instance="a"}', values: '0x10 1x10 0x10'}
    alert_rule_test:
      - {eval_time: 50s, alertname: OpConductorStateMismatch}
      - eval_time: 55s
        alertname: OpConductorStateMismatch
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "The replicated state of a failed a consistency check"
              description: "A Raft entry was invalid, or left the state machine inconsistent. The node keeps running. File a bug report with the output of `conductorctl report`."
              runbook: docs/runbooks.md#opconductorstatemismatch
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorstatemismatch
              runbook_url: ""
      - {eval_time: 2m, alertname: OpConductorStateMismatch}
  - name: an L1 endpoint is silent, or of another chain
    interval: 5s
    input_series:
      - {series: 'op_conductor_l1_endpoint{job="conductors",instance="a",state="silent"}', values: '0x10 1x50'}
      - {series: 'op_conductor_l1_endpoint{job="conductors",instance="b",state="other_chain"}', values: '0x10 1x50'}
    alert_rule_test:
      - {eval_time: 170s, alertname: OpConductorL1EndpointUseless}
      - eval_time: 175s
        alertname: OpConductorL1EndpointUseless
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a, state: silent}
            exp_annotations:
              summary: "The L1 endpoint of a is unusable (state: silent)"
              description: "The endpoint is unreachable or serves the wrong network, so it cannot confirm an L1 reorg. Check --l1.rpc."
              runbook: docs/runbooks.md#opconductorl1endpointuseless
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorl1endpointuseless
              runbook_url: ""
          - exp_labels: {severity: warning, job: conductors, instance: b, state: other_chain}
            exp_annotations:
              summary: "The L1 endpoint of b is unusable (state: other_chain)"
              description: "The endpoint is unreachable or serves the wrong network, so it cannot confirm an L1 reorg. Check --l1.rpc."
              runbook: docs/runbooks.md#opconductorl1endpointuseless
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorl1endpointuseless
              runbook_url: ""
  - name: an L1 endpoint is stuck
    interval: 5s
    input_series:
      - {series: 'op_conductor_l1_endpoint_lag_blocks{job="conductors",instance="a"}', values: '0x10 6x50'}
      - {series: 'op_conductor_l1_endpoint_lag_seconds{job="conductors",instance="a"}', values: '0x10 72x50'}
      - {series: 'op_conductor_l1_endpoint_lag_blocks{job="conductors",instance="fast_l1"}', values: '16x60'}
      - {series: 'op_conductor_l1_endpoint_lag_seconds{job="conductors",instance="fast_l1"}', values: '4x60'}
    alert_rule_test:
      - {eval_time: 170s, alertname: OpConductorL1EndpointBehind}
      - eval_time: 175s
        alertname: OpConductorL1EndpointBehind
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "The L1 endpoint of a is 6 blocks behind"
              description: "A lagging endpoint cannot confirm an L1 reorg. Repair the L1 node, or point --l1.rpc at a different one."
              runbook: docs/runbooks.md#opconductorl1endpointbehind
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorl1endpointbehind
              runbook_url: ""
  - name: too few voters have some payloads
    interval: 5s
    input_series:
      - {series: 'op_conductor_following{job="conductors",instance="a"}', values: '1x90'}
      - {series: 'op_conductor_kept_below_quorum_blocks{job="conductors",instance="a"}', values: '0x10 2692x80'}
      - {series: 'op_conductor_kept_below_quorum_first_number{job="conductors",instance="a"}', values: '0x10 12000001x80'}
      - {series: 'op_conductor_kept_below_quorum_last_number{job="conductors",instance="a"}', values: '0x10 12002692x80'}
      - {series: 'op_conductor_following{job="other",instance="b"}', values: '1x90'}
      - {series: 'op_conductor_kept_below_quorum_blocks{job="other",instance="b"}', values: '0x90'}
      - {series: 'op_conductor_following{job="other",instance="cut-off"}', values: '0x90'}
      - {series: 'op_conductor_kept_below_quorum_blocks{job="other",instance="cut-off"}', values: '5x90'}
      - {series: 'op_conductor_kept_below_quorum_first_number{job="other",instance="cut-off"}', values: '7x90'}
    alert_rule_test:
      - {eval_time: 350s, alertname: OpConductorPayloadsBelowQuorum}
      - eval_time: 360s
        alertname: OpConductorPayloadsBelowQuorum
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors}
            exp_annotations:
              summary: "Fewer than a quorum of voters have unsafe blocks from 12000001 to 12002692"
              description: "The chain continues, but one more lost disk could make these blocks impossible to replay. Do not replace a member or its storage. Run conductorctl doctor, and check op-batcher."
              runbook: docs/runbooks.md#opconductorpayloadsbelowquorum
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorpayloadsbelowquorum
              runbook_url: ""
  - name: the kept blocks reach their cap
    interval: 5s
    input_series:
      - {series: 'op_conductor_kept_capped{job="conductors",instance="a"}', values: '0x10 1x50'}
    alert_rule_test:
      - {eval_time: 110s, alertname: OpConductorKeptBlocksCapped}
      - eval_time: 115s
        alertname: OpConductorKeptBlocksCapped
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "a has reached its payload retention cap"
              description: "The chain continues, but the oldest unsafe blocks cannot be replayed if all execution clients lose them. Check op-batcher, then --raft.keep-bytes and the free disk space."
              runbook: docs/runbooks.md#opconductorkeptblockscapped
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorkeptblockscapped
              runbook_url: ""
  - name: nobody could take over
    interval: 5s
    input_series:
      - {series: 'op_conductor_ready{job="conductors",instance="a"}', values: '1x60'}
      - {series: 'op_conductor_ready{job="conductors",instance="b"}', values: '1x5 0x60'}
      - {series: 'op_conductor_ready{job="conductors",instance="c"}', values: '0x60'}
    alert_rule_test:
      - {eval_time: 2m, alertname: OpConductorNoSpare}
      - eval_time: 3m
        alertname: OpConductorNoSpare
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors}
            exp_annotations:
              summary: "Cluster conductors has no ready failover target"
              description: "Fewer than two voters are ready to sequence, so the chain may stall if the leader fails."
              runbook: docs/runbooks.md#opconductornospare
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductornospare
              runbook_url: ""
  - name: one node is unhealthy
    interval: 5s
    input_series:
      - {series: 'op_conductor_healthy{job="conductors",instance="b"}', values: '1x5 0x60'}
    alert_rule_test:
      - {eval_time: 1m, alertname: OpConductorUnhealthy}
      - eval_time: 2m
        alertname: OpConductorUnhealthy
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: b}
            exp_annotations:
              summary: "op-node on b is unhealthy"
              description: "`conductorctl doctor` and the `error` label of op_conductor_healthchecks_count name the failing health check."
              runbook: docs/runbooks.md#opconductorunhealthy
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorunhealthy
              runbook_url: ""
  - name: a peer is not heard
    interval: 5s
    input_series:
      - {series: 'op_conductor_peer_contact_age_seconds{job="conductors",instance="a",server="c"}', values: '0+1x60'}
    alert_rule_test:
      - {eval_time: 40s, alertname: OpConductorPeerLost}
      - eval_time: 1m40s
        alertname: OpConductorPeerLost
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a, server: c}
            exp_annotations:
              summary: "Member c has been unreachable from a for 20s"
              description: "The member is down, or there is a network partition. Another failure may lose quorum."
              runbook: docs/runbooks.md#opconductorpeerlost
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorpeerlost
              runbook_url: ""
  - name: a worker is restarted, another stays down
    interval: 5s
    input_series:
      - {series: 'op_conductor_worker_restarts_total{job="conductors",instance="a",worker="rpcd"}', values: '0x20 1x30'}
      - {series: 'op_conductor_worker_up{job="conductors",instance="a",worker="healthd"}', values: '1x20 0x30'}
    alert_rule_test:
      - {eval_time: 1m, alertname: OpConductorWorkerRestarted}
      - {eval_time: 1m, alertname: OpConductorWorkerDown}
      - eval_time: 2m30s
        alertname: OpConductorWorkerRestarted
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a, worker: rpcd}
            exp_annotations:
              summary: "Process rpcd on a exited and was restarted"
              description: "`conductorctl events` shows the exit reason and the last output."
              runbook: docs/runbooks.md#opconductorworkerrestarted
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorworkerrestarted
              runbook_url: ""
      - eval_time: 3m
        alertname: OpConductorWorkerDown
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a, worker: healthd}
            exp_annotations:
              summary: "Process healthd on a is down"
              description: "The process does not start, or is crash looping. `conductorctl events` shows its last output."
              runbook: docs/runbooks.md#opconductorworkerdown
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorworkerdown
              runbook_url: ""
  - name: elections follow each other
    interval: 5s
    input_series:
      - {series: 'op_conductor_raft_term{job="conductors",instance="a"}', values: '1x3 2x10 3x10 4x10 5x20'}
    alert_rule_test:
      - {eval_time: 2m, alertname: OpConductorLeadershipUnsettled}
      - eval_time: 4m
        alertname: OpConductorLeadershipUnsettled
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "a saw 4 Raft term changes in ten minutes"
              description: "Leadership is flapping. Likely causes are packet loss, a slow disk, CPU saturation, or an election timeout that is too short for the network."
              runbook: docs/runbooks.md#opconductorleadershipunsettled
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorleadershipunsettled
              runbook_url: ""
  - name: commits fail
    interval: 5s
    input_series:
      - {series: 'op_conductor_commits_failed_total{job="conductors",instance="a"}', values: '0x20 0+1x40'}
    alert_rule_test:
      - {eval_time: 1m, alertname: OpConductorCommitsFail}
      - eval_time: 4m10s
        alertname: OpConductorCommitsFail
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "29 commits failed on a in five minutes"
              description: "The log line `Commit failed` names each block and the reason."
              runbook: docs/runbooks.md#opconductorcommitsfail
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorcommitsfail
              runbook_url: ""
  - name: commits are slow
    interval: 5s
    input_series:
      - {series: 'op_conductor_commit_duration_seconds_bucket{job="conductors",instance="a",le="0.1"}', values: '0+90x200'}
      - {series: 'op_conductor_commit_duration_seconds_bucket{job="conductors",instance="a",le="0.25"}', values: '0+95x200'}
      - {series: 'op_conductor_commit_duration_seconds_bucket{job="conductors",instance="a",le="0.5"}', values: '0+100x200'}
      - {series: 'op_conductor_commit_duration_seconds_bucket{job="conductors",instance="a",le="+Inf"}', values: '0+100x200'}
    alert_rule_test:
      - {eval_time: 4m, alertname: OpConductorCommitsSlow}
      - eval_time: 8m
        alertname: OpConductorCommitsSlow
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors}
            exp_annotations:
              summary: "The p99 commit latency of conductors is 450ms"
              description: "op-node times out after one second. op_conductor_commit_stage_duration_seconds shows the latency of each stage."
              runbook: docs/runbooks.md#opconductorcommitsslow
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorcommitsslow
              runbook_url: ""
  - name: the disk does not keep up
    interval: 5s
    input_series:
      - {series: 'op_conductor_raft_last_index{job="conductors",instance="a"}', values: '100+2x60'}
      - {series: 'op_conductor_raft_durable_index{job="conductors",instance="a"}', values: '100+1x60'}
    alert_rule_test:
      - {eval_time: 40s, alertname: OpConductorDiskBehind}
      - eval_time: 2m
        alertname: OpConductorDiskBehind
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "The disk of a is 24 Raft entries behind"
              description: "The disk writes the Raft log more slowly than blocks arrive. Check its fsync latency with `conductorctl bench-disk`."
              runbook: docs/runbooks.md#opconductordiskbehind
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductordiskbehind
              runbook_url: ""
  - name: one log keeps lagging, one catches up after a restart, and one lags a little
    interval: 5s
    input_series:
      - {series: 'op_conductor_log_lag_seconds{job="conductors",instance="a"}', values: '0+2x60'}
      - {series: 'op_conductor_log_lag_seconds{job="conductors",instance="b"}', values: '0x15 300x6 0x40'}
      - {series: 'op_conductor_log_lag_seconds{job="conductors",instance="c"}', values: '9x60'}
    alert_rule_test:
      - {eval_time: 1m, alertname: OpConductorLogLags}
      - eval_time: 2m
        alertname: OpConductorLogLags
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "The Raft log of a lags by 48s"
              description: "The member is not ready. If it is a voter and another one fails, the chain stalls until it has caught up. `conductorctl doctor` names the link or the disk."
              runbook: docs/runbooks.md#opconductorloglags
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorloglags
              runbook_url: ""
  - name: a disk without room for snapshots; and one whose newest has all that there is
    interval: 5s
    input_series:
      - {series: 'op_conductor_raft_applied_index{job="conductors",instance="a"}', values: '100+2x200'}
      - {series: 'op_conductor_raft_snapshot_index{job="conductors",instance="a"}', values: '100x200'}
      - {series: 'op_conductor_raft_applied_index{job="conductors",instance="b"}', values: '100x200'}
      - {series: 'op_conductor_raft_snapshot_index{job="conductors",instance="b"}', values: '100x200'}
    alert_rule_test:
      - {eval_time: 4m, alertname: OpConductorNoSnapshot}
      - eval_time: 11m
        alertname: OpConductorNoSnapshot
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "a has written no Raft snapshot for ten minutes"
              description: "The Raft log grows without snapshots. On a full disk, the node stops storing blocks once its preallocated log files fill up, which can stall the chain. The log line `Cannot write a snapshot now` gives the reason."
              runbook: docs/runbooks.md#opconductornosnapshot
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductornosnapshot
              runbook_url: ""
  - name: a halt is no fault, but what stays after it is
    interval: 5s
    input_series:
      - {series: 'op_conductor_sequencing{job="conductors",instance="a"}', values: '0x500'}
      - {series: 'op_conductor_unsafe_head_number{job="conductors",instance="a"}', values: '100x500'}
      - {series: 'op_conductor_healthy{job="conductors",instance="a"}', values: '0x500'}
      - {series: 'op_conductor_ready{job="conductors",instance="a"}', values: '0x500'}
      - {series: 'op_conductor_paused{job="conductors",instance="a"}', values: '0x500'}
      - {series: 'op_conductor_sequencing{job="conductors",instance="b"}', values: '0x500'}
      - {series: 'op_conductor_unsafe_head_number{job="conductors",instance="b"}', values: '100x500'}
      - {series: 'op_conductor_healthy{job="conductors",instance="b"}', values: '0x500'}
      - {series: 'op_conductor_ready{job="conductors",instance="b"}', values: '0x500'}
      - {series: 'op_conductor_paused{job="conductors",instance="b"}', values: '0x500'}
      - {series: 'op_conductor_halted{job="conductors",instance="a"}', values: '1x120 0x380'}
      - {series: 'op_conductor_halted{job="conductors",instance="b"}', values: '1x120 0x380'}
      - {series: 'op_conductor_commits_failed_total{job="conductors",instance="a"}', values: '0+1x110 110x390'}
    alert_rule_test:
      - {eval_time: 10s, alertname: OpConductorHalted}
      - eval_time: 20s
        alertname: OpConductorHalted
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "The chain of conductors is halted"
              description: "An operator halted the chain or paused all conductors. `conductorctl doctor` shows who, why, and how to resume. Silence this alert only for the planned duration of the halt."
              runbook: docs/runbooks.md#opconductorhalted
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorhalted
              runbook_url: ""
      - {eval_time: 9m, alertname: OpConductorNobodySequences}
      - {eval_time: 9m, alertname: OpConductorHeadStandsStill}
      - {eval_time: 9m, alertname: OpConductorUnhealthy}
      - {eval_time: 9m, alertname: OpConductorNoSpare}
      - {eval_time: 9m, alertname: OpConductorPaused}
      - {eval_time: 9m, alertname: OpConductorCommitsFail}
      - {eval_time: 11m, alertname: OpConductorHalted}
      - {eval_time: 11m, alertname: OpConductorCommitsFail}
      - eval_time: 11m
        alertname: OpConductorNobodySequences
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "Cluster conductors has no active sequencer"
              description: "The chain is stalled, even if a leader is elected. Run `conductorctl doctor`."
              runbook: docs/runbooks.md#opconductornobodysequences
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductornobodysequences
              runbook_url: ""
      - eval_time: 11m
        alertname: OpConductorHeadStandsStill
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "The chain of conductors is stalled"
              description: "The consensus head has not advanced for a minute. Run `conductorctl doctor` on the leader."
              runbook: docs/runbooks.md#opconductorheadstandsstill
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorheadstandsstill
              runbook_url: ""
  - name: one paused node, or one that has missed the end of a halt, hides nothing
    interval: 5s
    input_series:
      - {series: 'op_conductor_sequencing{job="conductors",instance="a"}', values: '0x20'}
      - {series: 'op_conductor_paused{job="conductors",instance="a"}', values: '1x20'}
      - {series: 'op_conductor_halted{job="conductors",instance="a"}', values: '1x20'}
      - {series: 'op_conductor_sequencing{job="conductors",instance="b"}', values: '0x20'}
      - {series: 'op_conductor_paused{job="conductors",instance="b"}', values: '0x20'}
      - {series: 'op_conductor_halted{job="conductors",instance="b"}', values: '0x20'}
      - {series: 'op_conductor_sequencing{job="conductors",instance="c"}', values: '0x20'}
      - {series: 'op_conductor_paused{job="conductors",instance="c"}', values: '0x20'}
      - {series: 'op_conductor_halted{job="conductors",instance="c"}', values: '0x20'}
    alert_rule_test:
      - {eval_time: 1m, alertname: OpConductorHalted}
      - eval_time: 1m
        alertname: OpConductorNobodySequences
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "Cluster conductors has no active sequencer"
              description: "The chain is stalled, even if a leader is elected. Run `conductorctl doctor`."
              runbook: docs/runbooks.md#opconductornobodysequences
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductornobodysequences
              runbook_url: ""
  - name: the halt of another cluster hides nothing
    interval: 5s
    input_series:
      - {series: 'op_conductor_sequencing{job="conductors",instance="a"}', values: '0x20'}
      - {series: 'op_conductor_halted{job="other",instance="x"}', values: '1x20'}
    alert_rule_test:
      - eval_time: 1m
        alertname: OpConductorNobodySequences
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "Cluster conductors has no active sequencer"
              description: "The chain is stalled, even if a leader is elected. Run `conductorctl doctor`."
              runbook: docs/runbooks.md#opconductornobodysequences
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductornobodysequences
              runbook_url: ""
  - name: log lines are lost
    interval: 5s
    input_series:
      - {series: 'op_conductor_log_lines_dropped_total{job="conductors",instance="a"}', values: '0x20 7x40'}
    alert_rule_test:
      - {eval_time: 1m, alertname: OpConductorLogLost}
      - eval_time: 3m
        alertname: OpConductorLogLost
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "a dropped log lines"
              description: "The log collector reads too slowly, and the conductor drops lines instead of blocking."
              runbook: docs/runbooks.md#opconductorloglost
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorloglost
              runbook_url: ""
  - name: the leader's builder falls silent, and a follower's relay is down
    interval: 5s
    input_series:
      - {series: 'op_conductor_sequencing{job="conductors",instance="a"}', values: '1x100'}
      - {series: 'op_conductor_flashblocks_silence_seconds{job="conductors",instance="a"}', values: '0+5x100'}
      - {series: 'op_conductor_sequencing{job="conductors",instance="b"}', values: '0x100'}
      - {series: 'op_conductor_flashblocks_source_down{job="conductors",instance="b"}', values: '1x100'}
      - {series: 'op_conductor_worker_up{job="conductors",instance="b",worker="relay"}', values: '0x100'}
    alert_rule_test:
      - {eval_time: 30s, alertname: OpConductorNoFlashblocks}
      - eval_time: 1m
        alertname: OpConductorNoFlashblocks
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors, instance: a}
            exp_annotations:
              summary: "Leader a is not relaying flashblocks"
              description: "Block production continues, but users get no preconfirmations. Run `conductorctl doctor` on that node."
              runbook: docs/runbooks.md#opconductornoflashblocks
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductornoflashblocks
              runbook_url: ""
      - {eval_time: 4m, alertname: OpConductorWorkerDown}
      - {eval_time: 4m, alertname: OpConductorFlashblocksSourceDown}
      - eval_time: 6m
        alertname: OpConductorFlashblocksSourceDown
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: b}
            exp_annotations:
              summary: "b is disconnected from its flashblocks source"
              description: "The node cannot relay flashblocks as leader. Run `conductorctl flashblocks` on that node."
              runbook: docs/runbooks.md#opconductorflashblockssourcedown
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorflashblockssourcedown
              runbook_url: ""
  - name: blocks not published
    interval: 5s
    input_series:
      - {series: 'op_conductor_blocks_not_published{job="conductors",instance="a"}', values: '1x3 0x10 1x20'}
    alert_rule_test:
      - {eval_time: 15s, alertname: OpConductorBlocksNotPublished}
      - eval_time: 2m
        alertname: OpConductorBlocksNotPublished
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "The blocks of conductors are not published"
              description: "No follower receives the leader's blocks by gossip, so nodes outside the cluster probably see a stalled chain. Check the signer and the P2P network."
              runbook: docs/runbooks.md#opconductorblocksnotpublished
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorblocksnotpublished
              runbook_url: ""
  - name: gossip missing
    interval: 5s
    input_series:
      - {series: 'op_conductor_gossip_missing{job="conductors",instance="a"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 4m, alertname: OpConductorGossipMissing}
      - eval_time: 6m
        alertname: OpConductorGossipMissing
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "op-node on a receives no blocks by gossip"
              description: "Its conductor replays the blocks, so the node stays healthy. Check op-node's peers."
              runbook: docs/runbooks.md#opconductorgossipmissing
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorgossipmissing
              runbook_url: ""
  - name: publishing suspected
    interval: 5s
    input_series:
      - {series: 'op_conductor_publishing_suspected{job="conductors",instance="a"}', values: '0x10 1x5'}
    alert_rule_test:
      - {eval_time: 30s, alertname: OpConductorPublishingSuspected}
      - eval_time: 1m
        alertname: OpConductorPublishingSuspected
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "a is suspected of not publishing its blocks"
              description: "While it led, no follower received its blocks by gossip. Repair its signer or its peers, and then run conductorctl transfer NAME. The alert ends when it publishes a block or its op-node restarts."
              runbook: docs/runbooks.md#opconductorpublishingsuspected
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorpublishingsuspected
              runbook_url: ""
  - name: empty blocks
    interval: 5s
    input_series:
      - {series: 'op_conductor_empty_blocks{job="conductors",instance="a"}', values: '30+5x30'}
    alert_rule_test:
      - {eval_time: 30s, alertname: OpConductorEmptyBlocks}
      - eval_time: 2m
        alertname: OpConductorEmptyBlocks
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors}
            exp_annotations:
              summary: "The leader of conductors builds empty blocks"
              description: "Its transaction pool is growing, but its blocks contain only deposits. This causes no failover."
              runbook: docs/runbooks.md#opconductoremptyblocks
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductoremptyblocks
              runbook_url: ""
  - name: future blocks rejected
    interval: 5s
    input_series:
      - {series: 'op_conductor_future_blocks_rejected_total{job="conductors",instance="a"}', values: '0x10 2x20'}
    alert_rule_test:
      - {eval_time: 30s, alertname: OpConductorFutureBlocks}
      - eval_time: 2m
        alertname: OpConductorFutureBlocks
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "a rejected blocks with future timestamps"
              description: "The clock of its op-node was over 5 s ahead of a quorum's clocks. Check NTP on that machine."
              runbook: docs/runbooks.md#opconductorfutureblocks
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorfutureblocks
              runbook_url: ""
  - name: all targets vanish
    interval: 1m
    input_series:
      - {series: 'op_conductor_up{job="conductors",instance="a"}', values: '1x5 stale'}
    alert_rule_test:
      - {eval_time: 6m, alertname: OpConductorClusterDown}
      - eval_time: 7m
        alertname: OpConductorClusterDown
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "No conductor of conductors can be scraped"
              description: "The chain is stalled, unless only Prometheus has lost its access to the cluster. No other alert can detect a stall meanwhile."
              runbook: docs/runbooks.md#opconductorclusterdown
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorclusterdown
              runbook_url: ""
  - name: the sequencer approaches the maximum drift
    interval: 1m
    input_series:
      - {series: 'op_conductor_node_l1_lag_seconds{job="conductors",instance="a"}', values: '0+60x20'}
      - {series: 'op_conductor_sequencing{job="conductors",instance="a"}', values: '1x20'}
    alert_rule_test:
      - {eval_time: 15m, alertname: OpConductorSequencerDrift}
      - eval_time: 17m
        alertname: OpConductorSequencerDrift
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors, instance: a}
            exp_annotations:
              summary: "The L1 head of sequencer a is 17m 0s old"
              description: "At the maximum sequencer drift of 30 minutes, op-node stops including transactions. Repair the op-nodes' L1 endpoints."
              runbook: docs/runbooks.md#opconductorsequencerdrift
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorsequencerdrift
              runbook_url: ""
  - name: both certificates expire within hours
    interval: 1m
    input_series:
      - {series: 'op_conductor_certificate_expiry_timestamp_seconds{job="conductors",instance="a"}', values: '22200x20'}
      - {series: 'op_conductor_rpc_certificate_expiry_timestamp_seconds{job="conductors",instance="a"}', values: '22200x20'}
    alert_rule_test:
      - {eval_time: 10m, alertname: OpConductorCertificateExpiryImminent}
      - eval_time: 12m
        alertname: OpConductorCertificateExpiryImminent
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors, instance: a}
            exp_annotations:
              summary: "A certificate of a is valid only until 1970-01-01 06:10:00 +0000 UTC"
              description: "Renew it now, and restart nothing: only established connections survive the expiry. `conductorctl doctor` names the certificate."
              runbook: docs/runbooks.md#opconductorcertificateexpiryimminent
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorcertificateexpiryimminent
              runbook_url: ""

  - name: a superseded cluster has halted, and a working one only hears another
    interval: 5s
    input_series:
      - {series: 'op_conductor_halted{job="conductors",instance="a"}', values: '1x120'}
      - {series: 'op_conductor_superseded{job="conductors",instance="a"}', values: '1x120'}
      - {series: 'op_conductor_other_cluster{job="conductors",instance="a"}', values: '0x120'}
      - {series: 'op_conductor_superseded{job="working",instance="a"}', values: '0x120'}
      - {series: 'op_conductor_other_cluster{job="working",instance="a"}', values: '0x24 1x96'}
    alert_rule_test:
      - {eval_time: 1m, alertname: OpConductorHalted}
      - eval_time: 1m
        alertname: OpConductorSuperseded
        exp_alerts:
          - &superseded
            exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "Another cluster has continued the chain of conductors"
              description: &other_cluster "Another cluster of this chain answers at a member's address. If this cluster was not producing blocks, it has halted, and a resume would fork the chain. Run `conductorctl doctor`."
              runbook: docs/runbooks.md#opconductorsuperseded
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorsuperseded
              runbook_url: ""
      - eval_time: 5m
        alertname: OpConductorSuperseded
        exp_alerts:
          - *superseded
          - exp_labels: {severity: critical, job: working}
            exp_annotations:
              summary: "Another cluster has continued the chain of working"
              description: *other_cluster
              runbook: docs/runbooks.md#opconductorsuperseded
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorsuperseded
              runbook_url: ""
