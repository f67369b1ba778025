# Alerts on the metrics of op-conductor (docs/metrics.md). docs/troubleshooting.md says what to do about each.
#
# Scrape each cluster under its own job. "critical" means that the chain has stopped or two nodes sequence, "warning" that
# the next failure may stop it.
groups:
  - name: op-conductor
    rules:
      # Has a value only during a halt. OpConductorHalted then fires, and the alerts on what a halt causes do not. A member that
      # is cut off may not know that the halt has ended, so most must report it. The second half is for earlier releases.
      - record: job:op_conductor_halted
        expr: count by (job) (avg by (job) (op_conductor_halted) >= 0.5 or (min by (job) (op_conductor_paused) == 1 and sum by (job) (op_conductor_sequencing) < 1))

      - alert: OpConductorHalted
        expr: job:op_conductor_halted
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "The chain of {{ $labels.job }} is halted"
          description: "An operator has halted it, or has paused all conductors. `conductorctl doctor` says who and why, and how to go on. Silence this only for as long as the halt is planned."

      - alert: OpConductorGone
        expr: up{job=~".*conductor.*"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped"
          description: "The conductor, its machine or the network to it is down. A cluster of three voters survives the loss of one."

      - alert: OpConductorNoLeader
        expr: sum by (job) (op_conductor_leader) < 1
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "No conductor of {{ $labels.job }} leads"
          description: "No block can be committed. An election takes about a second, so a majority of the voters is probably down."

      - alert: OpConductorTwoLeaders
        expr: sum by (job) (op_conductor_leader) > 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} conductors of {{ $labels.job }} say that they lead"
          description: "The job scrapes two clusters, or several scrapes in a row fell into a handover."

      - alert: OpConductorNobodySequences
        expr: sum by (job) (op_conductor_sequencing) < 1 unless on (job) job:op_conductor_halted
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "No op-node of {{ $labels.job }} sequences"
          description: "No blocks are built, even if a node leads."

      - alert: OpConductorTwoSequence
        expr: sum by (job) (op_conductor_sequencing) > 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} op-nodes of {{ $labels.job }} sequence"
          description: "One of them does not lead and did not stop when told to. The cluster refuses its blocks."

      - alert: OpConductorHeadStandsStill
        expr: max by (job) (op_conductor_unsafe_head_number) - max by (job) (op_conductor_unsafe_head_number offset 1m) <= 0 unless on (job) job:op_conductor_halted
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "The unsafe head of {{ $labels.job }} has not moved for a minute"
          description: "No block was committed in this time."

      - alert: OpConductorSafeHeadStandsStill
        expr: op_conductor_node_safe_lag_seconds > op_conductor_node_safe_interval_seconds
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The safe head of {{ $labels.instance }} is {{ $value | humanizeDuration }} behind its unsafe head"
          description: "op-batcher has stopped, op-node does not see L1, or the chain builds on L1 blocks that a reorg removed. The limit is --healthcheck.safe-interval."

      - alert: OpConductorL1StandsStill
        expr: op_conductor_node_l1_lag_seconds > 180
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "op-node of {{ $labels.instance }} has seen no L1 block for {{ $value | humanizeDuration }}"
          description: "Its L1 endpoint is down or behind. Without new L1 blocks, the node cannot sequence for long."

      - alert: OpConductorForked
        expr: max by (job) (op_conductor_forked_members) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The op-nodes of {{ $labels.job }} are on different branches of the chain"
          description: "Perhaps one of their L1 endpoints shows blocks that a reorg removed. `conductorctl doctor` names the nodes."

      - alert: OpConductorUnsafeReorg
        expr: max by (job) (increase(op_conductor_rewinds_total[10m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "The conductors of {{ $labels.job }} gave up acknowledged blocks"
          description: "The chain continues from an older block. The log line \"Gave up blocks of the unsafe chain\" names the blocks, the L1 block and the reason."

      - alert: OpConductorBlockRefused
        expr: max by (job) (op_conductor_refused_block_number) > 0
        labels: {severity: critical}
        annotations:
          summary: "Most op-nodes of {{ $labels.job }} refuse block {{ $value }}"
          description: "Only the leader's op-node builds on it, and nobody can take over. `conductorctl doctor` names the nodes, and the command that goes back to the block before."

      - alert: OpConductorReorgUnproven
        expr: max by (job) (op_conductor_unproven_reorg) > 0
        labels: {severity: critical}
        annotations:
          summary: "The chain of {{ $labels.job }} waits for proof of a reorg of L1"
          description: "An op-node went back, and no majority can tell whether L1 has reorganised. `conductorctl doctor` on the leader says how to check L1, and how to go on."

      - alert: OpConductorStateMismatch
        expr: op_conductor_state_mismatches_total > 0
        labels: {severity: warning}
        annotations:
          summary: "The replicated state of {{ $labels.instance }} failed a consistency check"
          description: "A log entry was invalid, or left the state machine inconsistent. The node keeps running. Save the output of `conductorctl report`, and report the defect."

      - alert: OpConductorL1EndpointUseless
        expr: op_conductor_l1_endpoint{state=~"silent|other_chain"} == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The L1 endpoint of {{ $labels.instance }} is in the state {{ $labels.state }}"
          description: "It does not answer, or serves another network. Without it, a reorg of L1 is harder to prove. Check --l1.rpc."

      - alert: OpConductorL1EndpointBehind
        expr: op_conductor_l1_endpoint_lag_blocks > 5
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The L1 endpoint of {{ $labels.instance }} is {{ $value }} blocks behind"
          description: "While it is behind, it proves no reorg of L1. Repair that L1 node, or set --l1.rpc to another one."

      - alert: OpConductorKeptBlocksCapped
        expr: op_conductor_kept_capped == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} no longer keeps all blocks that are not safe"
          description: "The chain goes on, but the oldest of them are lost if all execution clients lose them. Check op-batcher, then --raft.keep-bytes and the free space."

      - alert: OpConductorNoSpare
        expr: sum by (job) (op_conductor_ready) < 2 unless on (job) job:op_conductor_halted
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Fewer than two nodes of {{ $labels.job }} can sequence"
          description: "If the leader fails, no other node can take over."

      - alert: OpConductorUnhealthy
        expr: op_conductor_healthy == 0 unless on (job) job:op_conductor_halted
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "op-node of {{ $labels.instance }} is unhealthy"
          description: "The log and the label `error` of op_conductor_healthchecks_count give the reason."

      - alert: OpConductorPeerLost
        expr: op_conductor_peer_contact_age_seconds > 5
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not heard {{ $labels.server }} for {{ $value | humanizeDuration }}"
          description: "That conductor or the network between the two is down."

      - alert: OpConductorWorkerDown
        expr: op_conductor_worker_up{worker!="relay"} == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.worker }} of {{ $labels.instance }} does not come up"
          description: "It dies again after each restart. `conductorctl events` shows its last output."

      - alert: OpConductorWorkerRestarted
        expr: increase(op_conductor_worker_restarts_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.worker }} of {{ $labels.instance }} died and was restarted"
          description: "`conductorctl events` shows its last output."

      - alert: OpConductorLeadershipUnsettled
        expr: changes(op_conductor_raft_term[10m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} saw {{ $value }} changes of the Raft term in ten minutes"
          description: "Leadership keeps changing. Likely causes are packet loss, a slow disk, a busy processor, or timeouts that are too short for the distance."

      - alert: OpConductorCommitsFail
        expr: increase(op_conductor_commits_failed_total[5m]) > 3 unless on (job) max_over_time(job:op_conductor_halted[5m])
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} failed to commit {{ $value | humanize }} blocks in five minutes"
          description: "The log line `Commit failed` names each block and the reason."

      - alert: OpConductorCommitsSlow
        expr: histogram_quantile(0.99, sum by (job, le) (rate(op_conductor_commit_duration_seconds_bucket[5m]))) > 0.25
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "One in a hundred commits of {{ $labels.job }} takes {{ $value | humanizeDuration }} or more"
          description: "op-node gives up after a second. op_conductor_commit_stage_duration_seconds shows where the time goes."

      - alert: OpConductorDiskBehind
        expr: op_conductor_raft_last_index - op_conductor_raft_durable_index > 8
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is {{ $value }} log entries behind"
          description: "The disk writes the Raft log more slowly than blocks arrive."

      - alert: OpConductorNoSnapshot
        expr: changes(op_conductor_raft_snapshot_index[5m]) == 0 and op_conductor_raft_applied_index > op_conductor_raft_snapshot_index
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has written no snapshot for ten minutes"
          description: "Without snapshots the Raft log grows. When the disk is full, the chain stops as soon as the log's last allocated file is full. The log line `Cannot write a snapshot now` names the reason."

      - alert: OpConductorCertificateExpires
        expr: 0 < op_conductor_certificate_expiry_timestamp_seconds < time() + 14 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires on {{ $value | humanizeTimestamp }}"
          description: "After that, other conductors refuse its new connections. Replace the files of --consensus.tls.cert and --consensus.tls.key. It needs no restart."

      - alert: OpConductorNoFlashblocks
        expr: op_conductor_sequencing == 1 and (op_conductor_flashblocks_silence_seconds > 5 or op_conductor_flashblocks_source_down == 1)
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} leads, but relays no flashblocks"
          description: "Blocks go on, but users get no preconfirmations. `conductorctl doctor` on that node says why."

      - alert: OpConductorFlashblocksSourceDown
        expr: op_conductor_flashblocks_source_down == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not connected to its source of flashblocks"
          description: "It could not relay any as leader. `conductorctl flashblocks` on that node says why."

      - alert: OpConductorPaused
        expr: op_conductor_paused == 1 unless on (job) job:op_conductor_halted
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has been paused for half an hour"
          description: "It leaves its op-node alone and will not take over. Perhaps somebody forgot `conductorctl resume`."

      - alert: OpConductorDrained
        expr: op_conductor_drained == 1
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has been drained for two hours"
          description: "It votes, but will not take over, even after a restart. Perhaps somebody forgot `conductorctl undrain`."

      - alert: OpConductorStopped
        expr: op_conductor_stopped == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} was stopped by conductor_stop"
          description: "It still votes, but will not sequence until its service is restarted."

      - alert: OpConductorOverridden
        expr: op_conductor_leader_overridden == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Leadership is overridden on {{ $labels.instance }}"
          description: "It claims to lead, whatever the cluster says. `conductorctl override false` ends this."

      - alert: OpConductorVersionsDiffer
        expr: count by (job) (count by (job, version) (op_conductor_info)) > 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} versions of op-conductor run in {{ $labels.job }}"
          description: "Perhaps an upgrade was not finished."

      - alert: OpConductorLogLost
        expr: increase(op_conductor_log_lines_dropped_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lost log lines"
          description: "The reader of its standard output is too slow, and the conductor does not wait for it."
