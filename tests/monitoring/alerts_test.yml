# Unit tests of the alert rules: promtool test rules alerts_test.yml. Every alert fires in one and is silent in another.
rule_files: [../../packaging/prometheus/op-conductor-alerts.yml]
evaluation_interval: 5s
tests:
  - name: a cluster without trouble
    interval: 5s
    input_series:
      - {series: 'up{job="conductors",instance="a"}', values: '1x200'}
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
      - {series: 'op_conductor_paused{job="conductors",instance="a"}', values: '0x200'}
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
    alert_rule_test:
      - {eval_time: 15m, alertname: OpConductorNoFlashblocks}
      - {eval_time: 15m, alertname: OpConductorFlashblocksSourceDown}
      - {eval_time: 16m, alertname: OpConductorGone}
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
      - {eval_time: 16m, alertname: OpConductorL1EndpointUseless}
      - {eval_time: 16m, alertname: OpConductorL1EndpointBehind}
      - {eval_time: 16m, alertname: OpConductorKeptBlocksCapped}
      - {eval_time: 16m, alertname: OpConductorNoSpare}
      - {eval_time: 16m, alertname: OpConductorUnhealthy}
      - {eval_time: 16m, alertname: OpConductorPeerLost}
      - {eval_time: 16m, alertname: OpConductorWorkerDown}
      - {eval_time: 16m, alertname: OpConductorWorkerRestarted}
      - {eval_time: 16m, alertname: OpConductorLeadershipUnsettled}
      - {eval_time: 16m, alertname: OpConductorCommitsFail}
      - {eval_time: 16m, alertname: OpConductorCommitsSlow}
      - {eval_time: 16m, alertname: OpConductorDiskBehind}
      - {eval_time: 16m, alertname: OpConductorNoSnapshot}
      - {eval_time: 16m, alertname: OpConductorCertificateExpires}
      - {eval_time: 16m, alertname: OpConductorPaused}
      - {eval_time: 16m, alertname: OpConductorStopped}
      - {eval_time: 16m, alertname: OpConductorOverridden}
      - {eval_time: 16m, alertname: OpConductorVersionsDiffer}
      - {eval_time: 16m, alertname: OpConductorLogLost}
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
              description: "The conductor, its machine or the network to it is down. A cluster of three voters survives the loss of one."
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
              summary: "No conductor of conductors leads"
              description: "No block can be committed. An election takes about a second, so a majority of the voters is probably down."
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
              summary: "2 conductors of conductors say that they lead"
              description: "The job scrapes two clusters, or several scrapes in a row fell into a handover."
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
              summary: "No op-node of conductors sequences"
              description: "No blocks are built, even if a node leads."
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
              summary: "2 op-nodes of conductors sequence"
              description: "One of them does not lead and did not stop when told to. The cluster refuses its blocks."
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
              summary: "The unsafe head of conductors has not moved for a minute"
              description: "No block was committed in this time."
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
              description: "op-batcher has stopped, op-node does not see L1, or the chain builds on L1 blocks that a reorg removed. The limit is --healthcheck.safe-interval."
      - {eval_time: 3m, alertname: OpConductorL1StandsStill}
      - eval_time: 4m10s
        alertname: OpConductorL1StandsStill
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "op-node of a has seen no L1 block for 4m 10s"
              description: "Its L1 endpoint is down or behind. Without new L1 blocks, the node cannot sequence for long."
      - {eval_time: 1m30s, alertname: OpConductorForked}
      - eval_time: 2m
        alertname: OpConductorForked
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors}
            exp_annotations:
              summary: "The op-nodes of conductors are on different branches of the chain"
              description: "Perhaps one of their L1 endpoints shows blocks that a reorg removed. `conductorctl doctor` names the nodes."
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
              summary: "The conductors of conductors gave up acknowledged blocks"
              description: "The chain continues from an older block. The log line \"Gave up blocks of the unsafe chain\" names the blocks, the L1 block and the reason."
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
              summary: "Most op-nodes of conductors refuse block 77"
              description: "Only the leader's op-node builds on it, and nobody can take over. `conductorctl doctor` names the nodes, and the command that goes back to the block before."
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
              summary: "The chain of conductors waits for proof of a reorg of L1"
              description: "An op-node went back, and no majority can tell whether L1 has reorganised. `conductorctl doctor` on the leader says how to check L1, and how to go on."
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
              description: "A log entry was invalid, or left the state machine inconsistent. The node keeps running. Save the output of `conductorctl report`, and report the defect."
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
              summary: "The L1 endpoint of a is in the state silent"
              description: "It does not answer, or serves another network. Without it, a reorg of L1 is harder to prove. Check --l1.rpc."
          - exp_labels: {severity: warning, job: conductors, instance: b, state: other_chain}
            exp_annotations:
              summary: "The L1 endpoint of b is in the state other_chain"
              description: "It does not answer, or serves another network. Without it, a reorg of L1 is harder to prove. Check --l1.rpc."
  - name: an L1 endpoint is stuck
    interval: 5s
    input_series:
      - {series: 'op_conductor_l1_endpoint_lag_blocks{job="conductors",instance="a"}', values: '0x10 6x50'}
    alert_rule_test:
      - {eval_time: 170s, alertname: OpConductorL1EndpointBehind}
      - eval_time: 175s
        alertname: OpConductorL1EndpointBehind
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "The L1 endpoint of a is 6 blocks behind"
              description: "While it is behind, it proves no reorg of L1. Repair that L1 node, or set --l1.rpc to another one."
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
              summary: "a no longer keeps all blocks that are not safe"
              description: "The chain goes on, but the oldest of them are lost if all execution clients lose them. Check op-batcher, then --raft.keep-bytes and the free space."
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
              summary: "Fewer than two nodes of conductors can sequence"
              description: "If the leader fails, no other node can take over."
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
              summary: "op-node of b is unhealthy"
              description: "The log and the label `error` of op_conductor_healthchecks_count give the reason."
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
              summary: "a has not heard c for 20s"
              description: "That conductor or the network between the two is down."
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
              summary: "rpcd of a died and was restarted"
              description: "`conductorctl events` shows its last output."
      - eval_time: 3m
        alertname: OpConductorWorkerDown
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors, instance: a, worker: healthd}
            exp_annotations:
              summary: "healthd of a does not come up"
              description: "It dies again after each restart. `conductorctl events` shows its last output."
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
              summary: "a saw 4 changes of the Raft term in ten minutes"
              description: "Leadership keeps changing. Likely causes are packet loss, a slow disk, a busy processor, or timeouts that are too short for the distance."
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
              summary: "a failed to commit 29 blocks in five minutes"
              description: "The log line `Commit failed` names each block and the reason."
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
              summary: "One in a hundred commits of conductors takes 450ms or more"
              description: "op-node gives up after a second. op_conductor_commit_stage_duration_seconds shows where the time goes."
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
              summary: "The disk of a is 24 log entries behind"
              description: "The disk writes the Raft log more slowly than blocks arrive."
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
              summary: "a has written no snapshot for ten minutes"
              description: "Without snapshots the Raft log grows. When the disk is full, the chain stops as soon as the log's last allocated file is full. The log line `Cannot write a snapshot now` names the reason."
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
              summary: "The certificate of a expires on 1970-01-12 13:46:40 +0000 UTC"
              description: "After that, other conductors refuse its new connections. Replace the files of --consensus.tls.cert and --consensus.tls.key. It needs no restart."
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
              summary: "a has been paused for half an hour"
              description: "It leaves its op-node alone and will not take over. Perhaps somebody forgot `conductorctl resume`."
      - {eval_time: 4m, alertname: OpConductorStopped}
      - eval_time: 6m
        alertname: OpConductorStopped
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: b}
            exp_annotations:
              summary: "b was stopped by conductor_stop"
              description: "It still votes, but will not sequence until its service is restarted."
      - {eval_time: 4m, alertname: OpConductorOverridden}
      - eval_time: 6m
        alertname: OpConductorOverridden
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: c}
            exp_annotations:
              summary: "Leadership is overridden on c"
              description: "It claims to lead, whatever the cluster says. `conductorctl override false` ends this."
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
              description: "An operator has halted it, or has paused all conductors. `conductorctl doctor` says who and why, and how to go on. Silence this only for as long as the halt is planned."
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
              summary: "No op-node of conductors sequences"
              description: "No blocks are built, even if a node leads."
      - eval_time: 11m
        alertname: OpConductorHeadStandsStill
        exp_alerts:
          - exp_labels: {severity: critical, job: conductors}
            exp_annotations:
              summary: "The unsafe head of conductors has not moved for a minute"
              description: "No block was committed in this time."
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
              description: "An operator has halted it, or has paused all conductors. `conductorctl doctor` says who and why, and how to go on. Silence this only for as long as the halt is planned."
      - {eval_time: 35m, alertname: OpConductorNobodySequences}
      - {eval_time: 35m, alertname: OpConductorHeadStandsStill}
      - {eval_time: 35m, alertname: OpConductorUnhealthy}
      - {eval_time: 35m, alertname: OpConductorNoSpare}
      - {eval_time: 35m, alertname: OpConductorPaused}
      - {eval_time: 35m, alertname: OpConductorCommitsFail}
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
              summary: "No op-node of conductors sequences"
              description: "No blocks are built, even if a node leads."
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
              summary: "No op-node of conductors sequences"
              description: "No blocks are built, even if a node leads."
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
              description: "It votes, but will not take over, even after a restart. Perhaps somebody forgot `conductorctl undrain`."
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
              summary: "2 versions of op-conductor run in conductors"
              description: "Perhaps an upgrade was not finished."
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
              summary: "a lost log lines"
              description: "The reader of its standard output is too slow, and the conductor does not wait for it."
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
          - exp_labels: {severity: warning, job: conductors, instance: a}
            exp_annotations:
              summary: "a leads, but relays no flashblocks"
              description: "Blocks go on, but users get no preconfirmations. `conductorctl doctor` on that node says why."
      - {eval_time: 4m, alertname: OpConductorWorkerDown}
      - {eval_time: 4m, alertname: OpConductorFlashblocksSourceDown}
      - eval_time: 6m
        alertname: OpConductorFlashblocksSourceDown
        exp_alerts:
          - exp_labels: {severity: warning, job: conductors, instance: b}
            exp_annotations:
              summary: "b is not connected to its source of flashblocks"
              description: "It could not relay any as leader. `conductorctl flashblocks` on that node says why."
