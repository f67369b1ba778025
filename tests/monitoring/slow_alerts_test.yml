# Continues alerts_test.yml with the tests that span half an hour or more. Evaluating them every 5 s would take too long.
rule_files: [../../packaging/prometheus/op-conductor-alerts.yml]
evaluation_interval: 1m
tests:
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
          - exp_labels: {severity: critical, code: halted, job: conductors}
            exp_annotations:
              summary: "The chain of conductors is halted"
              description: "An operator halted the chain or paused all conductors. `conductorctl doctor` shows who, why, and how to resume. Silence this alert only for the planned duration of the halt."
              runbook: docs/runbooks.md#opconductorhalted
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductorhalted
              runbook_url: ""
      - {eval_time: 35m, alertname: OpConductorNobodySequences}
      - {eval_time: 35m, alertname: OpConductorHeadStandsStill}
      - {eval_time: 35m, alertname: OpConductorNoSpare}
      - {eval_time: 35m, alertname: OpConductorCommitsFail}
  - name: an op-node that was stopped and forgotten
    interval: 1m
    input_series:
      - {series: 'op_conductor_node_stopped{job="conductors",instance="a"}', values: '1x40'}
    alert_rule_test:
      - {eval_time: 29m, alertname: OpConductorNodeStopped}
      - eval_time: 31m
        alertname: OpConductorNodeStopped
        exp_alerts:
          - exp_labels: {severity: warning, code: process_down, job: conductors, instance: a}
            exp_annotations:
              summary: "op-node on a has been stopped for 30 minutes"
              description: "The node is not a failover target. Run `conductorctl node start` there when maintenance is finished."
              runbook: docs/runbooks.md#opconductornodestopped
              runbook_file: /usr/share/doc/op-conductor/runbooks.md#opconductornodestopped
              runbook_url: ""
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
  - name: nothing lies ahead of a halted chain whose blocks are all on L1
    interval: 1m
    input_series:
      - {series: 'op_conductor_rollup_config_left_seconds{job="conductors",instance="a"}', values: 'Inf+0x70'}
      - {series: 'op_conductor_execution_fork_left_seconds{job="conductors",instance="a"}', values: 'Inf+0x70'}
      - {series: 'op_conductor_unsafe_blocks{job="conductors",instance="a"}', values: '0x70'}
      - {series: 'op_conductor_halted{job="conductors",instance="a"}', values: '1x70'}
    alert_rule_test:
      - {eval_time: 65m, alertname: OpConductorHaltKeepsBlocks}
