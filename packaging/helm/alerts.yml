# Alerts on the metrics of op-conductor (docs/reference/metrics.md). Each alert names its runbook three times: the annotation runbook is the
# path in the source tree, runbook_file is the path on a conductor's host, and runbook_url is a link. The link is empty until you
# record the series op_conductor:runbooks with the label base_url (docs/reference/alerts.md).
#
# Scrape each cluster under its own job, at least every 30 s. "critical" means that users are affected or are about to be.
# Planned work raises no fault alert. docs/reference/alerts.md explains both rules.
groups:
  - name: op-conductor
    rules:
      # This series exists only during a halt. It fires OpConductorHalted and suppresses the alerts that a halt would cause.
      # At least half of the members must report the halt, because a partitioned member may not know that it has ended.
      # The second operand of "or" covers releases without op_conductor_halted.
      - record: job:op_conductor_halted
        expr: count by (job) (avg by (job) (op_conductor_halted) >= 0.5 or (min by (job) (op_conductor_paused) == 1 and sum by (job) (op_conductor_sequencing) < 1))

      # Heads stay stale after a halt or a stall, until the sequencer has built the missed blocks.
      - record: job:op_conductor_halted_or_catching_up
        expr: group by (job) (max_over_time(job:op_conductor_halted[1m]) or (delta(op_conductor_node_unsafe_lag_seconds[1m]) < -10 and op_conductor_sequencing == 1))

      # While the Go op-conductor is in charge, this cluster has no blocks, and the chain does not depend on its leader.
      - record: job:op_conductor_shadowing
        expr: min by (job) (op_conductor_shadowing) == 1

      # This series exists while a new chain waits for its genesis time. The lag is also 0 for an op-node without a head, but
      # that node is not healthy.
      - record: job:op_conductor_awaits_genesis
        expr: group by (job) (op_conductor_node_unsafe_head_number == 0 and op_conductor_node_unsafe_lag_seconds == 0 and op_conductor_healthy == 1) unless on (job) op_conductor_unsafe_head_number > 0

      # 1 for every job that has ever had a conductor. The rule reads its own result, so a cluster whose targets have vanished
      # is remembered for as long as the outage lasts. An operator's job:op_conductor_retired series ends that (docs/reference/alerts.md).
      - record: job:op_conductor_expected
        expr: group by (job) (op_conductor_up) or 0 * group by (job) (job:op_conductor_retired) or group by (job) (last_over_time(job:op_conductor_expected[1d]) == 1)

      # Members up to release 0.2.0 do not say whether they follow a leader, but a rising consensus head suggests it. A head
      # also rises when a restarted member reads its log, so this evidence does not count while most targets are down.
      - record: job:op_conductor_old_member_advances
        expr: group by (job) ((delta(op_conductor_unsafe_head_number[15s]) > 0 or idelta(op_conductor_unsafe_head_number[2m]) > 0) and op_conductor_unsafe_head_number unless op_conductor_following) unless avg by (job) (up) < 0.5

      # The second operand estimates the number for releases up to 0.2.0.
      - record: job:op_conductor_failovers:increase10m
        expr: round(sum by (job) (increase(op_conductor_failovers_total[10m])) or max by (job) (changes(op_conductor_raft_term[10m])) - sum by (job) (increase(op_conductor_requested_transfers_total{success="true"}[10m])))

      # A managed op-node has two minutes to answer after a requested restart, as in conductorctl node restart --rolling.
      - record: instance:op_conductor_node_restarting
        expr: group by (job, instance) (op_conductor_worker_up{worker="op-node"} == 0 and increase(op_conductor_worker_failures_total[3m]) == 0 and (max_over_time(op_conductor_worker_up[2m]) == 1 or increase(op_conductor_worker_restarts_total[2m]) > 0))

      # Nodes whose clients an operator has taken out of service.
      - record: instance:op_conductor_maintenance
        expr: group by (job, instance) (op_conductor_drained == 1 or op_conductor_node_stopped == 1 or op_conductor_removed == 1 or instance:op_conductor_node_restarting)

      # A member that has sent nothing since this conductor started has no contact age, so the uptime stands in for it.
      - record: instance_server:op_conductor_silence_seconds
        expr: op_conductor_peer_contact_age_seconds or 0 * op_conductor_peer_queued_bytes + ignoring (server) group_left () (time() - process_start_time_seconds)

      # This series is +Inf unless some clients disagree about a hard fork.
      - record: job:op_conductor_fork_left_seconds
        expr: min by (job) (op_conductor_rollup_config_left_seconds <= op_conductor_execution_fork_left_seconds or op_conductor_execution_fork_left_seconds)

      # This series exists while a fault of op-batcher keeps blocks from L1. At least half of the members that know of an
      # op-batcher must say so, because a partitioned member cannot see the holder.
      - record: job:op_conductor_batcher_fault
        expr: avg by (job) (sum by (job, instance) (op_conductor_batcher_state{state=~"not_running|not_loading|not_landing|no_funds"}) unless on (job, instance) op_conductor_batcher_state{state="unknown"} == 1) >= 0.5

      # The second operand covers a Prometheus that lost its data during the outage, and has only the job name to go by.
      # Replace job!="" to restrict this copy of the alert to one cluster.
      - alert: OpConductorClusterDown
        expr: job:op_conductor_expected{job!=""} == 1 unless on (job) op_conductor_up or (group by (job) (up{job!="",job=~".*conductor.*"} and up{job=~".*conductor.*"} offset 3m) unless on (job) max_over_time(up{job=~".*conductor.*"}[1d]) == 1 unless on (job) job:op_conductor_retired)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No conductor of {{ $labels.job }} can be scraped"
          description: "The chain is stalled, unless only Prometheus has lost its access to the cluster. No other alert can detect a stall meanwhile."
          runbook: docs/runbooks.md#opconductorclusterdown
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorclusterdown
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorclusterdown{{ end }}'

      - alert: OpConductorSuperseded
        expr: max by (job) (op_conductor_superseded) == 1 or max by (job) (op_conductor_other_cluster) == 1
        labels: {severity: critical}
        annotations:
          summary: "Another cluster has continued the chain of {{ $labels.job }}"
          description: "Another cluster of this chain answers at a member's address. If this cluster was not producing blocks, it has halted, and a resume would fork the chain. Run `conductorctl doctor`."
          runbook: docs/runbooks.md#opconductorsuperseded
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorsuperseded
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorsuperseded{{ end }}'

      - alert: OpConductorHalted
        expr: job:op_conductor_halted unless on (job) op_conductor_superseded == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "The chain of {{ $labels.job }} is halted"
          description: "An operator halted the chain or paused all conductors. `conductorctl doctor` shows who, why, and how to resume. Silence this alert only for the planned duration of the halt."
          runbook: docs/runbooks.md#opconductorhalted
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorhalted
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorhalted{{ end }}'

      # A drained or removed node may be down for 30 minutes. A drained one still counts towards the quorum.
      - alert: OpConductorGone
        expr: (up{job=~".*conductor.*"} == 0 or up == 0 and on (job) job:op_conductor_expected == 1) unless on (job, instance) (last_over_time(op_conductor_drained[30m]) == 1 or last_over_time(op_conductor_removed[30m]) == 1)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped"
          description: "The conductor or its host is down, or unreachable from Prometheus. A cluster of three voters tolerates one failure."
          runbook: docs/runbooks.md#opconductorgone
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorgone
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorgone{{ end }}'

      # The followers vouch for a leader that Prometheus cannot scrape.
      - alert: OpConductorNoLeader
        expr: sum by (job) (op_conductor_leader) < 1 unless on (job) (op_conductor_following == 1 or job:op_conductor_old_member_advances) unless on (job) job:op_conductor_shadowing
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.job }} has no leader"
          description: "No block can be committed. An election takes about a second, so quorum is probably lost."
          runbook: docs/runbooks.md#opconductornoleader
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductornoleader
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductornoleader{{ end }}'

      - alert: OpConductorTwoLeaders
        expr: sum by (job) (op_conductor_leader) > 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.job }} reports {{ $value }} leaders"
          description: "The job scrapes two clusters, which may be a split brain, or several consecutive scrapes coincided with leadership transfers."
          runbook: docs/runbooks.md#opconductortwoleaders
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductortwoleaders
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductortwoleaders{{ end }}'

      - alert: OpConductorNobodySequences
        expr: sum by (job) (op_conductor_sequencing) < 1 unless on (job) job:op_conductor_halted unless on (job) (op_conductor_following_sequencer == 1 or job:op_conductor_old_member_advances) unless on (job) job:op_conductor_shadowing
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.job }} has no active sequencer"
          description: "The chain is stalled, even if a leader is elected. Run `conductorctl doctor`."
          runbook: docs/runbooks.md#opconductornobodysequences
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductornobodysequences
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductornobodysequences{{ end }}'

      - alert: OpConductorTwoSequence
        expr: sum by (job) (op_conductor_sequencing) > 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.job }} has {{ $value }} active sequencers"
          description: "A follower's op-node has not stopped sequencing. The cluster rejects its blocks, but a client that bypasses its conductor forks the chain."
          runbook: docs/runbooks.md#opconductortwosequence
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductortwosequence
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductortwosequence{{ end }}'

      # The ranges bridge missing scrapes. Otherwise conductors in a crash loop would reset the "for" of every critical alert.
      - alert: OpConductorHeadStandsStill
        expr: max by (job) (max_over_time(op_conductor_unsafe_head_number[1m])) - max by (job) (max_over_time(op_conductor_unsafe_head_number[1m] offset 1m)) <= 0 unless on (job) job:op_conductor_halted unless on (job) max_over_time(job:op_conductor_awaits_genesis[1m]) unless on (job) job:op_conductor_shadowing
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "The chain of {{ $labels.job }} is stalled"
          description: "The consensus head has not advanced for a minute. Run `conductorctl doctor` on the leader."
          runbook: docs/runbooks.md#opconductorheadstandsstill
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorheadstandsstill
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorheadstandsstill{{ end }}'

      - alert: OpConductorBlocksNotPublished
        expr: max by (job) (op_conductor_blocks_not_published) == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The blocks of {{ $labels.job }} are not published"
          description: "No follower receives the leader's blocks by gossip, so nodes outside the cluster probably see a stalled chain. Check the signer and the P2P network."
          runbook: docs/runbooks.md#opconductorblocksnotpublished
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorblocksnotpublished
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorblocksnotpublished{{ end }}'

      - alert: OpConductorGossipMissing
        expr: op_conductor_gossip_missing == 1 unless on (job) op_conductor_blocks_not_published == 1 unless on (job, instance) instance:op_conductor_maintenance
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "op-node on {{ $labels.instance }} receives no blocks by gossip"
          description: "Its conductor replays the blocks, so the node stays healthy. Check op-node's peers."
          runbook: docs/runbooks.md#opconductorgossipmissing
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorgossipmissing
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorgossipmissing{{ end }}'

      - alert: OpConductorPublishingSuspected
        expr: op_conductor_publishing_suspected == 1 unless on (job) op_conductor_blocks_not_published == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is suspected of not publishing its blocks"
          description: "While it led, no follower received its blocks by gossip. Repair its signer or its peers, and then run conductorctl transfer NAME. The alert ends when it publishes a block or its op-node restarts."
          runbook: docs/runbooks.md#opconductorpublishingsuspected
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorpublishingsuspected
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorpublishingsuspected{{ end }}'

      - alert: OpConductorEmptyBlocks
        expr: max by (job) (op_conductor_empty_blocks) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The leader of {{ $labels.job }} builds empty blocks"
          description: "Its transaction pool is growing, but its blocks contain only deposits. This causes no failover."
          runbook: docs/runbooks.md#opconductoremptyblocks
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductoremptyblocks
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductoremptyblocks{{ end }}'

      - alert: OpConductorFutureBlocks
        expr: increase(op_conductor_future_blocks_rejected_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rejected blocks with future timestamps"
          description: "The clock of its op-node was over 5 s ahead of a quorum's clocks. Check NTP on that machine."
          runbook: docs/runbooks.md#opconductorfutureblocks
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorfutureblocks
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorfutureblocks{{ end }}'

      - alert: OpConductorSafeHeadStandsStill
        expr: op_conductor_node_safe_lag_seconds > op_conductor_node_safe_interval_seconds unless on (job, instance) instance:op_conductor_maintenance unless on (job) job:op_conductor_batcher_fault
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The safe head of {{ $labels.instance }} is {{ $value | humanizeDuration }} behind its unsafe head"
          description: "op-batcher is down, op-node cannot reach L1, or an L1 reorg orphaned the unsafe blocks. The threshold is --healthcheck.safe-interval."
          runbook: docs/runbooks.md#opconductorsafeheadstandsstill
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorsafeheadstandsstill
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorsafeheadstandsstill{{ end }}'

      - alert: OpConductorBelowSafeMark
        expr: op_conductor_node_below_safe_mark_seconds > 0 unless on (job, instance) instance:op_conductor_maintenance
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The safe head of {{ $labels.instance }} stays below the safe mark"
          description: "op-node cannot follow L1 or its follow source. With op-supernode, the cluster may be building on an invalidated block."
          runbook: docs/runbooks.md#opconductorbelowsafemark
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorbelowsafemark
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorbelowsafemark{{ end }}'

      - alert: OpConductorL1StandsStill
        expr: op_conductor_node_l1_lag_seconds > 180 unless on (job, instance) instance:op_conductor_maintenance
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The L1 head of op-node on {{ $labels.instance }} is {{ $value | humanizeDuration }} old"
          description: "op-node's L1 endpoint is down or out of sync. Without new L1 blocks, the node cannot sequence for long."
          runbook: docs/runbooks.md#opconductorl1standsstill
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorl1standsstill
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorl1standsstill{{ end }}'

      - alert: OpConductorSequencerDrift
        expr: op_conductor_node_l1_lag_seconds > 900 and op_conductor_sequencing == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The L1 head of sequencer {{ $labels.instance }} is {{ $value | humanizeDuration }} old"
          description: "At the maximum sequencer drift of 30 minutes, op-node stops including transactions. Repair the op-nodes' L1 endpoints."
          runbook: docs/runbooks.md#opconductorsequencerdrift
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorsequencerdrift
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorsequencerdrift{{ end }}'

      - alert: OpConductorForked
        expr: max by (job) (op_conductor_forked_members) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The op-nodes of {{ $labels.job }} are on different forks"
          description: "The cause can be an invalid block, or an L1 reorg that some op-nodes have not seen. `conductorctl doctor` names the nodes."
          runbook: docs/runbooks.md#opconductorforked
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorforked
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorforked{{ end }}'

      - alert: OpConductorUnsafeReorg
        expr: max by (job) (increase(op_conductor_rewinds_total[10m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Unsafe reorg: cluster {{ $labels.job }} discarded committed blocks"
          description: "The chain continues from an older block. The log line `Gave up blocks of the unsafe chain` and `conductorctl events` show the blocks and the reason."
          runbook: docs/runbooks.md#opconductorunsafereorg
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorunsafereorg
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorunsafereorg{{ end }}'

      - alert: OpConductorBlockRefused
        expr: max by (job) (op_conductor_refused_block_number) > 0
        labels: {severity: critical}
        annotations:
          summary: "Most op-nodes of {{ $labels.job }} reject block {{ $value }}"
          description: "The leader keeps building on a possibly invalid block, and failover is impossible. `conductorctl doctor` names the nodes that reject it."
          runbook: docs/runbooks.md#opconductorblockrefused
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorblockrefused
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorblockrefused{{ end }}'

      - alert: OpConductorReorgUnproven
        expr: max by (job) (op_conductor_unproven_reorg) > 0
        labels: {severity: critical}
        annotations:
          summary: "The chain of {{ $labels.job }} is stalled by an unconfirmed L1 reorg"
          description: "An op-node rewound its unsafe head, but no quorum can confirm an L1 reorg. `conductorctl doctor` on the leader shows how to check L1 and recover."
          runbook: docs/runbooks.md#opconductorreorgunproven
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorreorgunproven
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorreorgunproven{{ end }}'

      - alert: OpConductorOnOrphanedBlocks
        expr: max by (job) (op_conductor_node_on_orphaned_blocks unless op_conductor_replica == 1) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The clients of {{ $labels.job }} stay on blocks that an L1 reorg has orphaned"
          description: "The chain cannot continue until a client rewinds. `conductorctl doctor` names the last valid block."
          runbook: docs/runbooks.md#opconductoronorphanedblocks
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductoronorphanedblocks
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductoronorphanedblocks{{ end }}'

      - alert: OpConductorStateMismatch
        expr: op_conductor_state_mismatches_total > 0
        labels: {severity: warning}
        annotations:
          summary: "The replicated state of {{ $labels.instance }} failed a consistency check"
          description: "A Raft entry was invalid, or left the state machine inconsistent. The node keeps running. File a bug report with the output of `conductorctl report`."
          runbook: docs/runbooks.md#opconductorstatemismatch
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorstatemismatch
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorstatemismatch{{ end }}'

      - alert: OpConductorL1EndpointUseless
        expr: op_conductor_l1_endpoint{state=~"silent|other_chain"} == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The L1 endpoint of {{ $labels.instance }} is unusable (state: {{ $labels.state }})"
          description: "The endpoint is unreachable or serves the wrong network, so it cannot confirm an L1 reorg. Check --l1.rpc."
          runbook: docs/runbooks.md#opconductorl1endpointuseless
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorl1endpointuseless
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorl1endpointuseless{{ end }}'

      - alert: OpConductorL1EndpointBehind
        expr: op_conductor_l1_endpoint_lag_blocks > 5 unless op_conductor_l1_endpoint_lag_seconds <= 30
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The L1 endpoint of {{ $labels.instance }} is {{ $value }} blocks behind"
          description: "A lagging endpoint cannot confirm an L1 reorg. Repair the L1 node, or point --l1.rpc at a different one."
          runbook: docs/runbooks.md#opconductorl1endpointbehind
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorl1endpointbehind
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorl1endpointbehind{{ end }}'

      # Every member counts, and one that is cut off sees too few copies, so the lowest count is taken. The value is the first block.
      - alert: OpConductorPayloadsBelowQuorum
        expr: max by (job) (op_conductor_kept_below_quorum_first_number) and on (job) min by (job) (op_conductor_kept_below_quorum_blocks and (op_conductor_following == 1 or op_conductor_leader == 1)) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Fewer than a quorum of voters have unsafe blocks from {{ printf "%.0f" $value }} to {{ with printf "max(op_conductor_kept_below_quorum_last_number{job=%q})" $labels.job | query }}{{ . | first | value | printf "%.0f" }}{{ end }}'
          description: "The chain continues, but one more lost disk could make these blocks impossible to replay. Do not replace a member or its storage. Run conductorctl doctor, and check op-batcher."
          runbook: docs/runbooks.md#opconductorpayloadsbelowquorum
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorpayloadsbelowquorum
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorpayloadsbelowquorum{{ end }}'

      - alert: OpConductorKeptBlocksCapped
        expr: op_conductor_kept_capped == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has reached its payload retention cap"
          description: "The chain continues, but the oldest unsafe blocks cannot be replayed if all execution clients lose them. Check op-batcher, then --raft.keep-bytes and the free disk space."
          runbook: docs/runbooks.md#opconductorkeptblockscapped
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorkeptblockscapped
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorkeptblockscapped{{ end }}'

      # These two alerts wait, so that a rolling change raises neither.
      - alert: OpConductorRollupConfigsDiffer
        expr: max by (job) (op_conductor_rollup_config_differences) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The op-nodes of {{ $labels.job }} have different rollup configs"
          description: "They disagree about a hard fork or another rule, so they may reject each other's blocks. `conductorctl doctor` says who has which value."
          runbook: docs/runbooks.md#opconductorrollupconfigsdiffer
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorrollupconfigsdiffer
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorrollupconfigsdiffer{{ end }}'

      - alert: OpConductorExecutionForkDiffers
        expr: op_conductor_execution_fork_left_seconds < Inf
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The clients of {{ $labels.instance }} disagree about a hard fork in {{ $value | humanizeDuration }}"
          description: "op-node and its execution client schedule different forks. If all members do, the chain stops at that time. `conductorctl doctor` names the fork."
          runbook: docs/runbooks.md#opconductorexecutionforkdiffers
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorexecutionforkdiffers
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorexecutionforkdiffers{{ end }}'

      # On the last day, a rolling change has half an hour. In the last hour, it has a minute.
      - alert: OpConductorForkAtRisk
        expr: job:op_conductor_fork_left_seconds < 3600 or (job:op_conductor_fork_left_seconds < 86400 and job:op_conductor_fork_left_seconds offset 30m < Inf)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Clients of {{ $labels.job }} apply different hard forks in {{ $value | humanizeDuration }}"
          description: "The chain can then stop or lose committed blocks, and failover does not help. `conductorctl doctor` names the fork and the members."
          runbook: docs/runbooks.md#opconductorforkatrisk
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorforkatrisk
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorforkatrisk{{ end }}'

      - alert: OpConductorSequencingWindowClosing
        expr: min by (job) (op_conductor_sequencing_window_left_seconds and op_conductor_sequencing_window_used_ratio >= 0.666) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Blocks of {{ $labels.job }} must reach L1 within {{ $value | humanizeDuration }}"
          description: "The oldest block that is not safe has used two thirds of its sequencing window. Check op-batcher, and whether a halt withholds the blocks."
          runbook: docs/runbooks.md#opconductorsequencingwindowclosing
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorsequencingwindowclosing
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorsequencingwindowclosing{{ end }}'

      - alert: OpConductorSequencingWindowEnds
        expr: min by (job) (op_conductor_sequencing_window_left_seconds and op_conductor_sequencing_window_used_ratio >= 0.833) unless on (job) max_over_time(op_conductor_sequencing_window_expired[1m]) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Blocks of {{ $labels.job }} are replaced in {{ $value | humanizeDuration }} unless they reach L1"
          description: "The oldest block that is not safe has used five sixths of its sequencing window. op-node then replaces it and all later blocks with empty ones."
          runbook: docs/runbooks.md#opconductorsequencingwindowends
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorsequencingwindowends
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorsequencingwindowends{{ end }}'

      - alert: OpConductorSequencingWindowExpired
        expr: max by (job) (max_over_time(op_conductor_sequencing_window_expired[1m])) == 1
        labels: {severity: critical}
        annotations:
          summary: "The sequencing window of {{ $labels.job }} has expired"
          description: "The cluster sequences in op-node's recover mode, so blocks have no user transactions until op-batcher works again."
          runbook: docs/runbooks.md#opconductorsequencingwindowexpired
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorsequencingwindowexpired
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorsequencingwindowexpired{{ end }}'

      - alert: OpConductorHaltKeepsBlocks
        expr: max by (job) (op_conductor_unsafe_blocks) > 0 and on (job) job:op_conductor_halted
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The halt of {{ $labels.job }} keeps {{ $value }} blocks from L1"
          description: "The halt withholds these blocks, or op-batcher has not posted them yet. op-node replaces them when the sequencing window ends. `conductorctl status` says when."
          runbook: docs/runbooks.md#opconductorhaltkeepsblocks
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorhaltkeepsblocks
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorhaltkeepsblocks{{ end }}'

      # Each move interrupts the fault for a moment, which must not restart the wait.
      - alert: OpConductorBatcherFails
        expr: max_over_time(job:op_conductor_batcher_fault[2m])
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "op-batcher of {{ $labels.job }} gets no blocks to L1"
          description: "It does not run, load blocks or land its batches, or it has no funds. `conductorctl batcher` says which. op-node replaces the unsafe blocks when the sequencing window ends."
          runbook: docs/runbooks.md#opconductorbatcherfails
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorbatcherfails
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorbatcherfails{{ end }}'

      - alert: OpConductorBatcherStopped
        expr: max by (job) (op_conductor_batcher_state{state="stopped"}) == 1 and max by (job) (op_conductor_unsafe_blocks) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "An operator has stopped op-batcher of {{ $labels.job }}"
          description: "op-node replaces the unsafe blocks when the sequencing window ends. Run `conductorctl batcher start` before then."
          runbook: docs/runbooks.md#opconductorbatcherstopped
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorbatcherstopped
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorbatcherstopped{{ end }}'

      - alert: OpConductorBatcherFundsLow
        expr: avg by (job) (op_conductor_batcher_funds_low) >= 0.5 unless max by (job) (op_conductor_batcher_state{state="no_funds"}) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "op-batcher of {{ $labels.job }} is low on funds"
          description: "`conductorctl batcher` shows its L1 account, and how long the balance lasts."
          runbook: docs/runbooks.md#opconductorbatcherfundslow
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorbatcherfundslow
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorbatcherfundslow{{ end }}'

      - alert: OpConductorBatcherDuplicated
        expr: max by (job) (op_conductor_batcher_duplicated) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Two instances of op-batcher post for {{ $labels.job }}"
          description: "They compete for the same nonces, which wastes fees and can hold up the safe head. `conductorctl batcher` says where they run."
          runbook: docs/runbooks.md#opconductorbatcherduplicated
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorbatcherduplicated
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorbatcherduplicated{{ end }}'

      - alert: OpConductorBatcherRefused
        expr: max by (job) (op_conductor_batcher_refused) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A conductor of {{ $labels.job }} refuses op-batcher's calls"
          description: "op-batcher has a wrong token, does not use TLS, or lists a witness. `conductorctl batcher` names the member and the cause."
          runbook: docs/runbooks.md#opconductorbatcherrefused
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorbatcherrefused
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorbatcherrefused{{ end }}'

      - alert: OpConductorBatcherLacksSpare
        expr: max by (job) (op_conductor_batcher_lacks_spare) == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Only one member of {{ $labels.job }} can run op-batcher"
          description: "No block reaches L1 while that machine is down. Give another member --batcher.command and op-batcher's key."
          runbook: docs/runbooks.md#opconductorbatcherlacksspare
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorbatcherlacksspare
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorbatcherlacksspare{{ end }}'

      - alert: OpConductorMemberUnpolled
        expr: op_conductor_unpolled == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "No proxy polls {{ $labels.instance }}, although other sequencers are polled"
          description: "Users' transactions may not reach it when it leads. Add it to the proxy's configuration."
          runbook: docs/runbooks.md#opconductormemberunpolled
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductormemberunpolled
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductormemberunpolled{{ end }}'

      - alert: OpConductorMinerApiFailing
        expr: op_conductor_miner_api_failing == 1
        labels: {severity: warning}
        annotations:
          summary: "The execution client of {{ $labels.instance }} rejects op-batcher's throttling"
          description: "It has answered miner_setMaxDASize with an error. An unmanaged op-batcher exits on that, and a managed one cannot throttle this node. Make it serve the miner API."
          runbook: docs/runbooks.md#opconductorminerapifailing
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorminerapifailing
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorminerapifailing{{ end }}'

      # These limits are those of conductorctl doctor.
      - alert: OpConductorDiskSpaceLow
        expr: op_conductor_disk_free_bytes < 0.1 * clamp_max(op_conductor_disk_capacity_bytes, 1000000000000)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} has only {{ $value | humanize }}B free"
          description: "The Raft storage is on that disk, and often the execution client's data too. All sequencers store the same chain, so their disks fill together."
          runbook: docs/runbooks.md#opconductordiskspacelow
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductordiskspacelow
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductordiskspacelow{{ end }}'

      - alert: OpConductorDiskAlmostFull
        expr: op_conductor_disk_free_bytes < 0.03 * clamp_max(op_conductor_disk_capacity_bytes, 1000000000000) or (op_conductor_disk_free_bytes < 0.1 * clamp_max(op_conductor_disk_capacity_bytes, 1000000000000) and op_conductor_disk_left_seconds <= 86400)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is almost full, with {{ $value | humanize }}B free"
          description: "Less than 3 % is free, or it will be full within a day. Enlarge it or free space, and check the other members' disks."
          runbook: docs/runbooks.md#opconductordiskalmostfull
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductordiskalmostfull
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductordiskalmostfull{{ end }}'

      - alert: OpConductorNoSpare
        expr: sum by (job) (op_conductor_ready) < 2 unless on (job) job:op_conductor_halted_or_catching_up
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.job }} has no ready failover target"
          description: "Fewer than two voters are ready to sequence, so the chain may stall if the leader fails."
          runbook: docs/runbooks.md#opconductornospare
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductornospare
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductornospare{{ end }}'

      - alert: OpConductorUnhealthy
        expr: op_conductor_healthy == 0 unless on (job) job:op_conductor_halted_or_catching_up unless on (job, instance) instance:op_conductor_maintenance
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "op-node on {{ $labels.instance }} is unhealthy"
          description: "`conductorctl doctor` and the `error` label of op_conductor_healthchecks_count name the failing health check."
          runbook: docs/runbooks.md#opconductorunhealthy
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorunhealthy
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorunhealthy{{ end }}'

      - alert: OpConductorPeerLost
        expr: instance_server:op_conductor_silence_seconds > 5 unless (instance_server:op_conductor_silence_seconds < 1800 and op_conductor_peer_drained == 1) unless on (job, instance) op_conductor_removed == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Member {{ $labels.server }} has been unreachable from {{ $labels.instance }} for {{ $value | humanizeDuration }}"
          description: "The member is down, or there is a network partition. Another failure may lose quorum."
          runbook: docs/runbooks.md#opconductorpeerlost
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorpeerlost
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorpeerlost{{ end }}'

      # A failover hides this fault from users. If there is none, the alerts about the chain page.
      - alert: OpConductorWorkerDown
        expr: op_conductor_worker_up{worker!~"relay|op-node"} == 0 or (op_conductor_worker_up{worker="op-node"} == 0 unless on (job, instance) instance:op_conductor_maintenance)
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "Process {{ $labels.worker }} on {{ $labels.instance }} is down"
          description: "The process does not start, or is crash looping. `conductorctl events` shows its last output."
          runbook: docs/runbooks.md#opconductorworkerdown
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorworkerdown
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorworkerdown{{ end }}'

      # Releases up to 0.2.0 count only restarts, including requested ones.
      - alert: OpConductorWorkerRestarted
        expr: (increase(op_conductor_worker_failures_total[10m]) or increase(op_conductor_worker_restarts_total[10m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Process {{ $labels.worker }} on {{ $labels.instance }} exited and was restarted"
          description: "`conductorctl events` shows the exit reason and the last output."
          runbook: docs/runbooks.md#opconductorworkerrestarted
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorworkerrestarted
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorworkerrestarted{{ end }}'

      - alert: OpConductorLeadershipUnsettled
        expr: changes(op_conductor_raft_term[10m]) > 3 unless on (job) job:op_conductor_failovers:increase10m <= 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} saw {{ $value }} Raft term changes in ten minutes"
          description: "Leadership is flapping. Likely causes are packet loss, a slow disk, CPU saturation, or an election timeout that is too short for the network."
          runbook: docs/runbooks.md#opconductorleadershipunsettled
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorleadershipunsettled
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorleadershipunsettled{{ end }}'

      - alert: OpConductorCommitsFail
        expr: increase(op_conductor_commits_failed_total[5m]) > 3 unless on (job) max_over_time(job:op_conductor_halted[5m])
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanize }} commits failed on {{ $labels.instance }} in five minutes"
          description: "The log line `Commit failed` names each block and the reason."
          runbook: docs/runbooks.md#opconductorcommitsfail
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorcommitsfail
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorcommitsfail{{ end }}'

      - alert: OpConductorCommitsSlow
        expr: histogram_quantile(0.99, sum by (job, le) (rate(op_conductor_commit_duration_seconds_bucket[5m]))) > 0.25
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The p99 commit latency of {{ $labels.job }} is {{ $value | humanizeDuration }}"
          description: "op-node times out after one second. op_conductor_commit_stage_duration_seconds shows the latency of each stage."
          runbook: docs/runbooks.md#opconductorcommitsslow
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorcommitsslow
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorcommitsslow{{ end }}'

      - alert: OpConductorDiskBehind
        expr: op_conductor_raft_last_index - op_conductor_raft_durable_index > 8
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is {{ $value }} Raft entries behind"
          description: "The disk writes the Raft log more slowly than blocks arrive. Check its fsync latency with `conductorctl bench-disk`."
          runbook: docs/runbooks.md#opconductordiskbehind
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductordiskbehind
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductordiskbehind{{ end }}'

      - alert: OpConductorLogLags
        expr: op_conductor_log_lag_seconds > 10
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The Raft log of {{ $labels.instance }} lags by {{ $value | humanizeDuration }}"
          description: "The member is not ready. If it is a voter and another one fails, the chain stalls until it has caught up. `conductorctl doctor` names the link or the disk."
          runbook: docs/runbooks.md#opconductorloglags
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorloglags
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorloglags{{ end }}'

      - alert: OpConductorNoSnapshot
        expr: changes(op_conductor_raft_snapshot_index[5m]) == 0 and op_conductor_raft_applied_index > op_conductor_raft_snapshot_index
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has written no Raft snapshot for ten minutes"
          description: "The Raft log grows without snapshots. On a full disk, the node stops storing blocks once its preallocated log files fill up, which can stall the chain. The log line `Cannot write a snapshot now` gives the reason."
          runbook: docs/runbooks.md#opconductornosnapshot
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductornosnapshot
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductornosnapshot{{ end }}'

      # A short-lived certificate is due later than 14 days before its expiry. Releases up to 0.3.0 have no renewal metric.
      - alert: OpConductorCertificateExpires
        expr: 0 < op_conductor_certificate_expiry_timestamp_seconds < time() + 14 * 86400 unless op_conductor_certificate_renewal_timestamp_seconds > time()
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The mTLS certificate of {{ $labels.instance }} expires on {{ $value | humanizeTimestamp }}"
          description: "After expiry, the other conductors reject new connections from this node. Replace the --consensus.tls.cert and --consensus.tls.key files, or rotate the CA if conductorctl doctor says that it expires. No restart is needed."
          runbook: docs/runbooks.md#opconductorcertificateexpires
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorcertificateexpires
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorcertificateexpires{{ end }}'

      - alert: OpConductorRpcCertificateExpires
        expr: 0 < op_conductor_rpc_certificate_expiry_timestamp_seconds < time() + 14 * 86400 unless op_conductor_rpc_certificate_renewal_timestamp_seconds > time()
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The RPC certificate of {{ $labels.instance }} expires on {{ $value | humanizeTimestamp }}"
          description: "After expiry, HTTPS clients such as op-batcher cannot connect. Replace the --rpc.tls.cert and --rpc.tls.key files. No restart is needed."
          runbook: docs/runbooks.md#opconductorrpccertificateexpires
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorrpccertificateexpires
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorrpccertificateexpires{{ end }}'

      # The certificates of a cluster are usually issued together, so they also expire together.
      - alert: OpConductorCertificateExpiryImminent
        expr: (0 < op_conductor_certificate_expiry_timestamp_seconds < time() + 6 * 3600 unless op_conductor_certificate_renewal_timestamp_seconds > time()) or (0 < op_conductor_rpc_certificate_expiry_timestamp_seconds < time() + 6 * 3600 unless op_conductor_rpc_certificate_renewal_timestamp_seconds > time())
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A certificate of {{ $labels.instance }} is valid only until {{ $value | humanizeTimestamp }}"
          description: "Renew it now, and restart nothing: only established connections survive the expiry. `conductorctl doctor` names the certificate."
          runbook: docs/runbooks.md#opconductorcertificateexpiryimminent
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorcertificateexpiryimminent
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorcertificateexpiryimminent{{ end }}'

      - alert: OpConductorCertificateUnusable
        expr: op_conductor_certificates_refused == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The certificate files of {{ $labels.instance }} cannot be used"
          description: "The conductor still uses the previous certificates, but a restart would fail. Its log says what is wrong with the files."
          runbook: docs/runbooks.md#opconductorcertificateunusable
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorcertificateunusable
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorcertificateunusable{{ end }}'

      - alert: OpConductorNoFlashblocks
        expr: op_conductor_sequencing == 1 and (op_conductor_flashblocks_silence_seconds > 5 or op_conductor_flashblocks_source_down == 1) unless on (job) job:op_conductor_halted_or_catching_up unless on (job) job:op_conductor_awaits_genesis unless on (job) job:op_conductor_shadowing
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Leader {{ $labels.instance }} is not relaying flashblocks"
          description: "Block production continues, but users get no preconfirmations. Run `conductorctl doctor` on that node."
          runbook: docs/runbooks.md#opconductornoflashblocks
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductornoflashblocks
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductornoflashblocks{{ end }}'

      - alert: OpConductorFlashblocksSourceDown
        expr: op_conductor_flashblocks_source_down == 1 unless on (job, instance) instance:op_conductor_maintenance
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is disconnected from its flashblocks source"
          description: "The node cannot relay flashblocks as leader. Run `conductorctl flashblocks` on that node."
          runbook: docs/runbooks.md#opconductorflashblockssourcedown
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorflashblockssourcedown
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorflashblockssourcedown{{ end }}'

      - alert: OpConductorPaused
        expr: op_conductor_paused == 1 unless on (job) job:op_conductor_halted
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has been paused for 30 minutes"
          description: "The conductor neither starts nor stops its sequencer, so it is not a failover target. Run `conductorctl unpause` there when maintenance is finished."
          runbook: docs/runbooks.md#opconductorpaused
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorpaused
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorpaused{{ end }}'

      - alert: OpConductorDrained
        expr: op_conductor_drained == 1
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has been drained for two hours"
          description: "The node votes, but is not a failover target, even after a restart. Run `conductorctl undrain NAME` when maintenance is finished."
          runbook: docs/runbooks.md#opconductordrained
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductordrained
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductordrained{{ end }}'

      - alert: OpConductorStopped
        expr: op_conductor_stopped == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} was stopped by conductor_stop"
          description: "The node still votes, but will not sequence until its service is restarted."
          runbook: docs/runbooks.md#opconductorstopped
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorstopped
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorstopped{{ end }}'

      - alert: OpConductorNodeStopped
        expr: op_conductor_node_stopped == 1 unless op_conductor_drained == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "op-node on {{ $labels.instance }} has been stopped for 30 minutes"
          description: "The node is not a failover target. Run `conductorctl node start` there when maintenance is finished."
          runbook: docs/runbooks.md#opconductornodestopped
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductornodestopped
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductornodestopped{{ end }}'

      - alert: OpConductorOverridden
        expr: op_conductor_leader_overridden == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A leader override is active on {{ $labels.instance }}"
          description: "The conductor reports itself as leader regardless of Raft. Run `conductorctl override false` when disaster recovery is finished."
          runbook: docs/runbooks.md#opconductoroverridden
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductoroverridden
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductoroverridden{{ end }}'

      - alert: OpConductorVersionsDiffer
        expr: count by (job) (count by (job, version) (op_conductor_info)) > 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.job }} runs {{ $value }} versions of op-conductor"
          description: "A rolling upgrade or rollback may be unfinished."
          runbook: docs/runbooks.md#opconductorversionsdiffer
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorversionsdiffer
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorversionsdiffer{{ end }}'

      - alert: OpConductorLogLost
        expr: increase(op_conductor_log_lines_dropped_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} dropped log lines"
          description: "The log collector reads too slowly, and the conductor drops lines instead of blocking."
          runbook: docs/runbooks.md#opconductorloglost
          runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorloglost
          runbook_url: '{{ with query "op_conductor:runbooks" }}{{ . | first | label "base_url" }}/runbooks.md#opconductorloglost{{ end }}'
