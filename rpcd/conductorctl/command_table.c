/* After changing this table, run packaging/generate. The help texts mark literals with backticks, as Markdown
 * does. */
#include "rpcd/conductorctl/command_table.h"

const struct command command_table[] = {
    {"status", "", 0, 0, 0, METHOD_STATUS, NULL, .summary = "show the state of the cluster and of this node",
     .description = "Shows the leader, the consensus head, and the role, readiness and unsafe head of every member, as "
                    "this node sees them. It also works without a quorum.",
     .examples = "conductorctl status\n"
                 "conductorctl status --verbose\n"
                 "conductorctl status --watch\n"
                 "conductorctl status seq-2 --json",
     .manual = "troubleshooting.md#readiness-reasons"},
    {"leader", "", 0, 0, 0, METHOD_LEADER_WITH_ID, NULL, .summary = "show the current leader",
     .description = "Prints the name and consensus address of the Raft leader. Exits with 1 if no leader is known.",
     .examples = "conductorctl leader", .manual = "everyday.md#check-cluster-health"},
    {"active", "", 0, 0, 0, METHOD_ACTIVE, NULL, .summary = "print false if paused, stopped or halted, otherwise true",
     .description = "Prints `false` if this conductor is paused or stopped, or if the chain is halted. Otherwise it "
                    "prints `true`, on followers too. The exit status is 0 in both cases.",
     .examples = "conductorctl active", .manual = "everyday.md#node-maintenance"},
    {"members", "", 0, 0, 0, METHOD_CLUSTER_MEMBERSHIP, NULL, .summary = "list the members of the cluster",
     .description = "Lists the name and consensus address of every member, whether it is a voter or a non-voter (shown "
                    "as `standby`), and the membership version, which increases with each membership change.",
     .examples = "conductorctl members", .manual = "everyday.md#add-or-remove-a-member"},
    {"history", "", 0, 0, 0, METHOD_CLUSTER_HISTORY, ctl_history,
     .summary = "show failovers, stalls and lost blocks, with a verdict",
     .description = "Prints a line for each incident, change and order of the last 24 hours, or between `--since` and "
                    "`--until`. It ends with a verdict, and names each member whose records are missing. The exit code "
                    "is 0 whatever the verdict.",
     .examples = "conductorctl history --since 12h\n"
                 "conductorctl history --since 7d --until 1d --json",
     .manual = "history.md"},
    {"timeline", "", 0, 0, 0, METHOD_EVENTS, ctl_timeline, .summary = "show the events of all members, sorted by time",
     .description = "Merges the events of all reachable members by time, and shows who typed each command. The order "
                    "depends on the machines' clocks, so the command warns about clock skew.",
     .examples = "conductorctl timeline --since 30m", .manual = "history.md#see-the-details"},
    {"events", "", 0, 0, 0, METHOD_EVENTS, ctl_events, .summary = "show the events of this node",
     .description = "Shows elections, sequencer starts and stops, process restarts and operator commands, each with "
                    "its time and cause. A node keeps its last 1024 events across restarts.",
     .examples = "conductorctl events --limit 20\n"
                 "conductorctl events --follow",
     .manual = "history.md#see-the-details"},
    {"report", "[FILE]", 0, 1, COMMAND_ONE_FORMAT, METHOD_COUNT, ctl_report,
     .summary = "write a diagnostic bundle for a bug report",
     .description = "Writes the status, events, settings and `doctor` findings of every member to one JSON file. FILE "
                    "defaults to a timestamped name in the current directory, and `-` means standard output.",
     .risks = "The report contains no tokens, keys or op-node output, but it does contain host names, user names and "
              "halt reasons.",
     .examples = "conductorctl report incident.json", .manual = "everyday.md#investigate-an-incident"},
    {"settings", "", 0, 0, 0, METHOD_SETTINGS, NULL, .summary = "show the settings that are in effect",
     .description = "Lists the settings of the running conductor, and whether changing each one requires a restart. "
                    "Secrets are hidden.",
     .examples = "conductorctl settings seq-2", .manual = "reference/configuration.md"},
    {"reload", "", 0, 0, 0, METHOD_RELOAD, ctl_reload, .task = TASK_MAINTENANCE,
     .summary = "reload the configuration without a restart",
     .description = "Rereads the configuration file, the JWT secret and the certificates. It applies the reloadable "
                    "settings and lists the changed settings that require a restart. An invalid file changes nothing.",
     .risks =
         "Stricter health thresholds can trigger a failover. Removing a JWT secret invalidates its tokens immediately.",
     .examples = "conductorctl reload\n"
                 "conductorctl reload --all",
     .manual = "everyday.md#change-and-reload-the-configuration"},
    {"payload", "", 0, 0, COMMAND_ONE_FORMAT, METHOD_LATEST_PAYLOAD, NULL,
     .summary = "print the payload of the consensus head as JSON",
     .description = "Prints the execution payload envelope of the newest committed block that this node knows.",
     .examples = "conductorctl payload", .manual = "reference/rpc.md#conductor_latestunsafepayload"},
    {"flashblocks", "[WS-URL...]", 0, CTL_WORDS_MAX, 0, METHOD_COUNT, ctl_flashblocks,
     .summary = "show the flashblocks relay, or follow its stream",
     .description =
         "Shows the state of this node's flashblocks relay. With `--follow`, it prints each flashblock that the relay "
         "sends. If you also pass WebSocket URLs, it merges their streams as a WebSocket proxy would.",
     .examples = "conductorctl flashblocks\n"
                 "conductorctl flashblocks --follow ws://10.0.0.1:8546/ws ws://10.0.0.2:8546/ws",
     .manual = "flashblocks.md"},
    {"batcher", "", 0, 0, 0, METHOD_COUNT, ctl_batcher, .summary = "show where op-batcher runs, and whether it works",
     .description = "Shows where op-batcher runs and why, the candidates, when it last loaded and posted blocks, how "
                    "far the safe head is behind, and how long its funds last. It also shows an unmanaged op-batcher "
                    "that calls the conductors. The subcommands `move`, `restart`, `stop`, `start` and `flush` "
                    "control the managed one.",
     .examples = "conductorctl batcher\n"
                 "conductorctl batcher --json",
     .manual = "batcher.md"},
    {"doctor", "[NAME|URL...]", 0, CTL_WORDS_MAX, COMMAND_NAME_FIRST, METHOD_COUNT, ctl_doctor,
     .summary = "diagnose problems and suggest fixes",
     .description = "Checks the cluster and this node, and prints each problem with its fix, the worst first. Pass "
                    "member names or RPC "
                    "URLs to check those conductors as well.\n\n"
                    "Exits with 4 if it finds an error, with 5 if it finds only warnings, and with 3 if the conductor "
                    "is unreachable. Advice does not affect the exit status.",
     .risks = "Only `--dir` has a side effect: its benchmark slows down a node that uses the same disk.",
     .examples = "conductorctl doctor\n"
                 "conductorctl doctor seq-2 seq-3 --json",
     .manual = "troubleshooting.md"},
    {"bench-disk", "DIR", 1, 1, COMMAND_LOCAL, METHOD_COUNT, ctl_bench_disk, .task = TASK_SETUP,
     .summary = "check whether a disk is fast enough for the Raft log",
     .description = "Measures write and fsync latency in DIR. The 99th percentile must be below a quarter of the block "
                    "time, and the median below half the election timeout. "
                    "Exits with 4 for an error and 5 for a warning.",
     .risks = "The benchmark slows down a running node that uses the same disk.",
     .examples = "sudo conductorctl bench-disk /var/lib/op-conductor --block-time 1000",
     .manual = "planning.md#sizing"},
    {"wait-ready", "", 0, 0, 0, METHOD_COUNT, ctl_wait_ready, .task = TASK_MAINTENANCE,
     .summary = "wait until this node is ready to take over",
     .description =
         "Waits until this node knows a leader and is ready to take over sequencing. Once the chain has begun, its "
         "op-node must also have a head, which it may lack for a while after a start. A witness passes too, as does a "
         "replica that follows the chain. Use it between the steps of a rolling upgrade. On timeout it exits with 4, "
         "or with 3 if the conductor is unreachable.\n\n"
         "It also waits while this node, or a voter that the others cannot do without, fetches the payloads of unsafe "
         "blocks, because the next step of a procedure could lose them.\n\n"
         "A ready node can still have a wrong sequencer key. To test that, transfer leadership to it and use "
         "`--publishing`, which also exits with 4 if the node loses leadership.",
     .examples = "conductorctl wait-ready\n"
                 "conductorctl wait-ready seq-2 --publishing\n"
                 "conductorctl wait-ready --leading --timeout 120",
     .manual = "upgrading.md"},
    {"halt", "", 0, 0, COMMAND_CONFIRMS, METHOD_COUNT, ctl_halt, .task = TASK_EMERGENCY,
     .summary = "halt block production until resume",
     .description = "Records a halt in the Raft log, waits until no sequencer is running, and prints the last block. "
                    "The halt survives restarts and failovers. It requires a quorum, and feature level 4 on every "
                    "member. Exits with 1 if a member that was sequencing is unreachable. op-batcher keeps posting the "
                    "last blocks, and `batcher flush` waits for that. With `--withhold`, a managed op-batcher is "
                    "stopped, and an unmanaged one can load no further blocks. The exit code is then also 1 if a "
                    "member that ran op-batcher is unreachable.",
     .risks = "No block is committed until you run `resume`. A halt stops neither derivation from L1 nor an op-node "
              "that bypasses its conductor. Withheld blocks are replaced when the sequencing window ends.",
     .examples = "conductorctl halt --reason maintenance\n"
                 "conductorctl halt --withhold --reason \"bridge exploit\"",
     .manual = "emergencies.md#halt-the-chain"},
    {"pause", "", 0, 0, 0, METHOD_PAUSE, ctl_pause, .task = TASK_MAINTENANCE,
     .summary = "suspend automatic control of the sequencer",
     .description =
         "A paused conductor leaves op-node alone, so that you can work on it manually. It starts no sequencer, and "
         "stops a running one only during a halt or once another node sequences. It still votes and replicates blocks. "
         "`unpause` ends the pause. So does a restart, except with `--paused`, in a new cluster, or in a halt by "
         "pausing.",
     .risks = "A paused node does not take over sequencing. A paused leader keeps leadership while its op-node answers "
              "and builds blocks, even if it is unhealthy. If all members are paused and the sequencer stops, the "
              "chain is halted until `resume`, even across restarts.",
     .examples = "conductorctl pause seq-2\n"
                 "conductorctl pause --all",
     .manual = "concepts.md#drain-pause-stop-and-halt"},
    {"unpause", "", 0, 0, COMMAND_CONFIRMS_ITSELF, METHOD_RESUME, ctl_unpause, .task = TASK_MAINTENANCE,
     .summary = "end the pause of this node, but no ordered halt",
     .description = "Ends the pause of this conductor, including the initial pause of a new cluster, and a halt by "
                    "pausing. A halt that `halt` has ordered stays in force. The command is refused while a member has "
                    "blocks from outside the cluster that no quorum has.",
     .risks = "The node can start sequencing, and stops a sequencer that runs on it while another node leads. With "
              "`--force`, the blocks from outside the cluster are replaced, which is an unsafe reorg.",
     .examples = "conductorctl unpause seq-2\n"
                 "conductorctl unpause --all",
     .manual = "concepts.md#drain-pause-stop-and-halt"},
    {"resume", "", 0, 0, COMMAND_CONFIRMS_ITSELF, METHOD_RESUME, ctl_resume, .task = TASK_EMERGENCY,
     .summary = "end a halt of the chain and the pause of this node",
     .description = "Ends a halt of the chain, and ends the pause of this conductor, including the initial pause of a "
                    "new cluster. It is refused if another sequencer or cluster has continued the chain. Exits with 1 "
                    "if no voter may sequence after the halt.",
     .risks = "It ends a halt for the whole cluster, even with `--node`, which asks first on a terminal. To end only a "
              "pause, use `unpause`. With `--force`, it can fork the chain.",
     .examples = "conductorctl resume\n"
                 "conductorctl resume --all",
     .manual = "concepts.md#drain-pause-stop-and-halt"},
    {"drain", "NAME", 1, 1, COMMAND_FOR_LEADER | COMMAND_NAME_FIRST, METHOD_COUNT, ctl_drain, .task = TASK_MAINTENANCE,
     .summary = "exclude a member from leadership for maintenance",
     .description =
         "Transfers leadership away from member NAME, and keeps it from sequencing until `undrain`. The member still "
         "votes and replicates blocks. The drain is stored in the Raft log, so it survives restarts. It is refused if "
         "the chain would stop without the member.",
     .risks = "A drained member does not take over even if the chain stalls.", .examples = "conductorctl drain seq-3",
     .manual = "everyday.md#node-maintenance"},
    {"undrain", "NAME", 1, 1, COMMAND_FOR_LEADER | COMMAND_NAME_FIRST, METHOD_COUNT, ctl_undrain,
     .task = TASK_MAINTENANCE, .summary = "make a drained member eligible for leadership again",
     .description = "Ends the drain of member NAME.",
     .risks = "The member can become the leader at the next failover, so finish its maintenance first.",
     .examples = "conductorctl undrain seq-3", .manual = "everyday.md#node-maintenance"},
    {"stop", "", 0, 0, COMMAND_CONFIRMS, METHOD_STOP, NULL, .task = TASK_MAINTENANCE,
     .summary = "disable sequencing on this node until it restarts",
     .description = "Transfers leadership away and keeps this node from sequencing. The conductor keeps running and "
                    "voting. A paused node neither transfers leadership nor stops a running sequencer. To stop the "
                    "whole chain, use `halt`.",
     .risks = "Only a restart of op-conductor undoes this command. The chain stalls if this node is the leader and no "
              "other voter is ready.",
     .examples = "conductorctl stop seq-3", .manual = "everyday.md#node-maintenance"},
    {"transfer", "", 0, 0, COMMAND_FOR_LEADER | COMMAND_NAME_FIRST, METHOD_TRANSFER_LEADER, ctl_transfer,
     .task = TASK_MAINTENANCE, .summary = "transfer leadership to another voter (switchover)",
     .description =
         "Performs a planned leadership transfer (switchover) after the leader has finished its current block.\n\n"
         "Without arguments, it picks the best-ranked voter, and fails if that would stall a chain that is running. "
         "With NAME, it fails unless that voter is ready. With the voter's consensus address HOST:PORT as well, it "
         "transfers even to a voter that is paused or not ready.\n\n"
         "--if-healthy is for a timer that returns leadership to a preferred voter. If the transfer is not advisable "
         "now, the command says why and exits with 0.",
     .risks = "If the transfer target cannot sequence, the chain stalls until leadership moves again.",
     .examples = "conductorctl transfer\n"
                 "conductorctl transfer seq-2 --reason 'kernel update'",
     .manual = "everyday.md#transfer-leadership-switchover"},
    {"transfer", "NAME", 1, 1, COMMAND_FOR_LEADER, METHOD_TRANSFER_LEADER_TO, ctl_transfer,
     .summary = "transfer leadership to this voter if it is ready"},
    {"transfer", "NAME HOST:PORT", 2, 2, COMMAND_FOR_LEADER, METHOD_TRANSFER_LEADER_TO, ctl_transfer,
     .summary = "transfer leadership even if the voter is not ready"},
    {"bootstrap", "NAME=HOST:PORT[@RPC]...", 1, CTL_WORDS_MAX, COMMAND_ONE_FORMAT, METHOD_COUNT, ctl_bootstrap,
     .task = TASK_MEMBERSHIP, .summary = "form a cluster from running conductors",
     .description = "Adds the listed nodes as voters. NAME is a node's `--raft.server.id`, HOST:PORT its consensus "
                    "address, and RPC its optional RPC address. Start exactly one node with `--raft.bootstrap` and run "
                    "the command there. You can repeat the command to complete an interrupted run.",
     .risks = "This node and the nodes with an RPC address are resumed, so sequencing can start.",
     .examples = "conductorctl bootstrap a=vm1:50050 b=vm2:50050@vm2:8547 c=vm3:50050@vm3:8547",
     .manual = "reference/deployment.md#cluster-bootstrap"},
    {"migrate", "[NAME]", 0, 1, COMMAND_CONFIRMS_ITSELF | COMMAND_ONE_FORMAT | COMMAND_NAME_FIRST, METHOD_COUNT,
     ctl_migrate, .task = TASK_SETUP, .summary = "switch the chain from a single sequencer to this cluster",
     .description =
         "Run it on the host whose op-node sequences without a conductor. It checks that the voter NAME is ready and "
         "follows that sequencer's blocks, transfers leadership to NAME, stops that sequencer, and waits until the new "
         "blocks arrive by gossip. Without NAME, it picks the first ready voter. You can repeat the command after an "
         "interruption.\n\n"
         "If the cluster commits no block, the command pauses the other voters and starts the old sequencer again. It "
         "does so only once every other voter has confirmed that it does not sequence, and a leader that the cluster "
         "has no block. Otherwise it starts nothing, and names the next step. Either way it exits with 1.",
     .risks =
         "An old op-node that restarts without `--sequencer.stopped` sequences again and forks the chain. Add that "
         "flag to its unit first. The chain stalls if the command is interrupted, until you repeat it.",
     .examples = "sudo conductorctl migrate seq-2\n"
                 "sudo conductorctl migrate --abort",
     .manual = "migrate.md#from-a-single-sequencer"},
    {"shadow take-over", "", 0, 0, COMMAND_CONFIRMS, METHOD_TAKE_OVER, ctl_switch_control, .task = TASK_SETUP,
     .summary = "take over the chain from the Go op-conductor",
     .description = "Makes this shadowing cluster commit the chain's blocks from the next one on, and pauses the Go "
                    "conductors. It refuses unless all members of both clusters answer, all voters are ready, and each "
                    "paused Go conductor is beside a drained member. "
                    "`status` shows whether it would work. You can repeat the command.",
     .risks = "A Go conductor that restarts afterwards can stop the sequencer for a moment, so remove them once you no "
              "longer need to hand back.",
     .examples = "conductorctl shadow take-over", .manual = "migrate.md#from-the-go-op-conductor"},
    {"shadow hand-back", "", 0, 0, COMMAND_CONFIRMS, METHOD_HAND_BACK, ctl_switch_control, .task = TASK_SETUP,
     .summary = "hand the chain back to the Go op-conductor",
     .description = "Commits the consensus head to the Go cluster, resumes its conductors, and returns this cluster to "
                    "shadow mode. It refuses unless all members of both clusters answer, and the op-nodes of a quorum "
                    "have the consensus head or its parent. It also refuses during a halt, and while a member is "
                    "drained, paused or stopped. You can repeat the command.",
     .risks = "This cluster forgets its blocks, including the retained payloads. With `--force`, the blocks that no "
              "op-node has are lost, which is an unsafe reorg.",
     .examples = "conductorctl shadow hand-back", .manual = "migrate.md#from-the-go-op-conductor"},
    {"add-voter", "NAME [HOST:PORT [VERSION]]", 1, 3, COMMAND_FOR_LEADER | COMMAND_NAME_FIRST, METHOD_ADD_VOTER,
     ctl_change_member, .task = TASK_MEMBERSHIP, .summary = "add a voter, or promote a non-voter",
     .description = "Adds the running conductor NAME at the consensus address HOST:PORT. It becomes a voter when it "
                    "has caught up with the Raft log. Omit the address to promote an existing non-voter.\n\n"
                    "VERSION is the membership version that `members` prints. If you pass it, the change is rejected "
                    "when the membership has changed since.",
     .risks = "An additional voter can increase the quorum size.",
     .examples = "conductorctl add-voter seq-4 10.0.0.4:50050", .manual = "everyday.md#add-or-remove-a-member"},
    {"add-nonvoter", "NAME [HOST:PORT [VERSION]]", 1, 3, COMMAND_FOR_LEADER | COMMAND_NAME_FIRST, METHOD_ADD_NONVOTER,
     ctl_change_member, .task = TASK_MEMBERSHIP, .summary = "add a non-voter (standby)",
     .description = "Adds the running conductor NAME at the consensus address HOST:PORT. It replicates blocks but "
                    "neither votes nor leads. An existing voter stays a voter; use `demote` to change that.\n\n"
                    "VERSION is the membership version that `members` prints. If you pass it, the change is rejected "
                    "when the membership has changed since.",
     .risks = "A non-voter does not improve fault tolerance until you promote it.",
     .examples = "conductorctl add-nonvoter seq-4 10.0.0.4:50050", .manual = "everyday.md#add-or-remove-a-member"},
    {"demote", "NAME [VERSION]", 1, 2, COMMAND_CONFIRMS | COMMAND_FOR_LEADER | COMMAND_NAME_FIRST, METHOD_DEMOTE_VOTER,
     ctl_change_member, .task = TASK_MEMBERSHIP, .summary = "demote a voter to a non-voter",
     .description = "Makes voter NAME a non-voter, unless the remaining working voters would not form a quorum, or "
                    "have yet to fetch payloads of unsafe blocks.\n\n"
                    "VERSION is the membership version that `members` prints. If you pass it, the change is rejected "
                    "when the membership has changed since.",
     .risks = "The cluster may tolerate fewer failures. If `--force` leaves it without a quorum, it can neither commit "
              "blocks nor undo the change.",
     .examples = "conductorctl demote seq-3", .manual = "everyday.md#add-or-remove-a-member"},
    {"remove", "NAME [VERSION]", 1, 2, COMMAND_CONFIRMS | COMMAND_FOR_LEADER | COMMAND_NAME_FIRST, METHOD_REMOVE_SERVER,
     ctl_change_member, .task = TASK_MEMBERSHIP, .summary = "remove a member from the cluster",
     .description = "Removes member NAME, unless the remaining working voters would not form a quorum, or have yet to "
                    "fetch payloads of unsafe blocks. Also delete "
                    "the member from `--raft.initial-members`, or it can rejoin with empty storage.\n\n"
                    "VERSION is the membership version that `members` prints. If you pass it, the change is rejected "
                    "when the membership has changed since.",
     .risks = "The cluster may tolerate fewer failures. If `--force` leaves it without a quorum, it can neither commit "
              "blocks nor undo the change.",
     .examples = "conductorctl remove seq-3 --dry-run\n"
                 "conductorctl remove seq-3",
     .manual = "everyday.md#add-or-remove-a-member"},
    {"node start", "", 0, 0, 0, METHOD_START_NODE, NULL, .task = TASK_MAINTENANCE,
     .summary = "start the managed op-node",
     .description = "Starts the managed op-node after `node stop`. op-node always starts with its sequencer stopped.",
     .risks = "The node can become the leader as soon as it is ready.", .examples = "conductorctl node start",
     .manual = "everyday.md#rolling-restart-or-upgrade-of-op-node"},
    {"node stop", "", 0, 0, COMMAND_CONFIRMS, METHOD_STOP_NODE, NULL, .task = TASK_MAINTENANCE,
     .summary = "stop the managed op-node",
     .description = "Stops the managed op-node and keeps it down until `node start`. A leader transfers leadership. "
                    "The conductor keeps voting.",
     .risks = "The chain stalls if this node is the leader and no other voter is ready.",
     .examples = "conductorctl node stop seq-3", .manual = "everyday.md#rolling-restart-or-upgrade-of-op-node"},
    {"node restart", "", 0, 0, COMMAND_CONFIRMS, METHOD_RESTART_NODE, NULL, .task = TASK_MAINTENANCE,
     .summary = "restart the managed op-node",
     .description = "Restarts the managed op-node. A leader transfers leadership.\n\n"
                    "With `--rolling`, it restarts the followers' op-nodes one at a time, transfers leadership, checks "
                    "that the new leader's blocks are accepted and arrive by gossip, and then restarts the former "
                    "leader's op-node. It aborts at the first step that fails, and leaves replicas out.",
     .risks = "Without `--rolling`, the chain stalls if this node is the leader and no other voter is ready.",
     .examples = "conductorctl node restart seq-2\n"
                 "conductorctl node restart --rolling",
     .manual = "everyday.md#rolling-restart-or-upgrade-of-op-node"},
    {"node logs", "", 0, 0, 0, METHOD_NODE_LOGS, ctl_node_logs,
     .summary = "show the recent output of the managed op-node",
     .description = "Shows the recent output of the managed op-node, including output from before its last crash. The "
                    "output can contain secrets, so the command works only through the local admin socket.",
     .examples = "conductorctl node logs -n 500\n"
                 "conductorctl node logs --follow",
     .manual = "everyday.md#check-cluster-health"},
    {"batcher move", "[NAME]", 0, 1, COMMAND_FOR_LEADER | COMMAND_NAME_FIRST, METHOD_MOVE_BATCHER, ctl_batcher_start,
     .task = TASK_MAINTENANCE, .summary = "move the managed op-batcher to another candidate",
     .description = "Moves op-batcher to the candidate NAME, or to the best other one, and waits until it runs there. "
                    "It also ends the cluster's wait for an unmanaged op-batcher. Exits with 4 on timeout.",
     .risks = "The new op-batcher reloads all unsafe blocks, and may pay again for a channel that was half sent.",
     .examples = "conductorctl batcher move\n"
                 "conductorctl batcher move seq-3",
     .manual = "batcher.md"},
    {"batcher restart", "", 0, 0, COMMAND_FOR_LEADER, METHOD_RESTART_BATCHER, ctl_batcher_start,
     .task = TASK_MAINTENANCE, .summary = "restart the managed op-batcher",
     .description = "Restarts op-batcher on its holder, and waits until it runs again. Exits with 4 on timeout.",
     .risks = "The new op-batcher reloads all unsafe blocks, and may pay again for a channel that was half sent.",
     .examples = "conductorctl batcher restart", .manual = "batcher.md"},
    {"batcher stop", "", 0, 0, COMMAND_CONFIRMS | COMMAND_FOR_LEADER, METHOD_STOP_BATCHER, ctl_batcher_stop,
     .task = TASK_MAINTENANCE, .summary = "stop the managed op-batcher until batcher start",
     .description = "Stops op-batcher, and keeps it stopped on every member. The stop is stored in the Raft log, so it "
                    "survives restarts. Exits with 1 if the holder is unreachable or op-batcher is unmanaged, and with "
                    "4 on timeout.",
     .risks = "Blocks that do not reach L1 within the sequencing window are replaced with empty ones.",
     .examples = "conductorctl batcher stop", .manual = "batcher.md"},
    {"batcher start", "", 0, 0, COMMAND_FOR_LEADER, METHOD_START_BATCHER, ctl_batcher_start, .task = TASK_MAINTENANCE,
     .summary = "start the managed op-batcher",
     .description = "Ends `batcher stop`, and waits until op-batcher runs. Exits with 4 on timeout. Without a quorum, "
                    "nobody can replace a lost holder, so `--here` starts op-batcher on this candidate.",
     .risks = "With `--here`, two instances run if the holder is only cut off, which wastes fees.",
     .examples = "conductorctl batcher start\n"
                 "conductorctl batcher start --here",
     .manual = "batcher.md"},
    {"batcher flush", "", 0, 0, COMMAND_FOR_LEADER, METHOD_FLUSH_BATCHER, ctl_batcher_flush, .task = TASK_MAINTENANCE,
     .summary = "post the blocks, and wait until they are safe",
     .description = "Makes op-batcher close its channel, and waits until the present consensus head is safe. Before a "
                    "planned shutdown of the chain, run it after `halt`. For an unmanaged op-batcher, it only waits, "
                    "and you call `admin_flushBatcher` yourself. Exits with 4 on timeout.",
     .risks = "A batch that is not full costs more for each block.",
     .examples = "conductorctl batcher flush --timeout 300", .manual = "batcher.md"},
    {"restart", "WORKER", 1, 1, COMMAND_CONFIRMS, METHOD_RESTART_WORKER, NULL, .task = TASK_MAINTENANCE,
     .summary = "restart a worker process of the conductor",
     .description = "Restarts one worker process. WORKER is `consensus` (Raft), `healthd` (health checks and op-node "
                    "control), `rpcd` (the RPC server) or `relay` (flashblocks).",
     .risks = "Restarting `consensus` on the leader stalls the chain until the next election. Restarting `rpcd` or "
              "`relay` disconnects its clients.",
     .examples = "conductorctl restart healthd", .manual = "internals/architecture.md"},
    {"note-deploy", "TEXT", 1, 1, 0, METHOD_NOTE_DEPLOY, NULL, .task = TASK_MAINTENANCE,
     .summary = "record a step of a deployment in the history",
     .description = "Adds a `deploy` line with TEXT and your name to `history`. `deploy` does so when it begins and "
                    "ends, and other deployment tools can do the same.",
     .risks = "A member keeps 1,024 records, so very many notes push older incidents out of the history.",
     .examples = "conductorctl note-deploy 'the upgrade of op-node has begun'", .manual = "history.md"},
    {"override", "true|false", 1, 1, COMMAND_CONFIRMS, METHOD_OVERRIDE_LEADER, NULL, .task = TASK_EMERGENCY,
     .summary = "make this node claim leadership regardless of Raft",
     .description =
         "With `true`, this conductor reports itself as the leader and serves op-batcher through its RPC proxy. "
         "Commits still require a quorum, so the override alone produces no blocks. `false` ends the override.",
     .risks = "op-batcher and flashblocks clients may see two leaders. Together with op-node's `admin_overrideLeader`, "
              "it risks a split brain. Use this command only as a step of the "
              "disaster recovery runbook.",
     .examples = "conductorctl override true\n"
                 "conductorctl override false",
     .manual = "emergencies.md#temporary-quorum-loss"},
    {"adopt-head", "NUMBER HASH", 2, 2, COMMAND_CONFIRMS | COMMAND_CONFIRMS_TWICE | COMMAND_FOR_LEADER,
     METHOD_ADOPT_HEAD, NULL, .task = TASK_EMERGENCY, .summary = "set the consensus head to this block",
     .description = "Makes the block with this decimal NUMBER and HASH the consensus head. The block must be the "
                    "unsafe head of a member's op-node. Run `doctor` first, and see also `adopt-head majority`.",
     .risks = "Unless the block descends from the consensus head, committed blocks are discarded, which is an unsafe "
              "reorg. That requires `--force`, except for a rewind that `doctor` recommends.",
     .examples = "conductorctl adopt-head 1042 \"$HASH\" --dry-run",
     .manual = "emergencies.md#heads-differ-after-an-override"},
    {"adopt-head majority", "", 0, 0, COMMAND_CONFIRMS | COMMAND_CONFIRMS_TWICE | COMMAND_FOR_LEADER, METHOD_ADOPT_HEAD,
     NULL, .task = TASK_EMERGENCY, .summary = "rewind the consensus head as doctor advises",
     .description =
         "Rewinds the consensus head to the block from which the op-nodes can continue. Use it when `doctor` "
         "recommends it: either the next block is not available from L1, a member's op-node or the retained payloads, "
         "or a quorum of op-nodes rejects that block.",
     .risks = "Committed blocks are discarded, which is an unsafe reorg. With `--force`, this includes blocks that "
              "could still be recovered.",
     .examples = "conductorctl adopt-head majority --dry-run\n"
                 "conductorctl adopt-head majority",
     .manual = "emergencies.md#unrecoverable-blocks"},
    {"discarded", "", 0, 0, COMMAND_ONE_FORMAT, METHOD_COUNT, ctl_discarded,
     .summary = "print the payloads that adopt-head discarded",
     .description = "Prints the discarded payloads that this node has quarantined, newest first, as one JSON envelope "
                    "per line. Save the output soon, because these payloads are evicted first when space runs out.",
     .examples = "conductorctl discarded", .manual = "emergencies.md#read-discarded-blocks"},
    {"accept-loss", "", 0, 0, COMMAND_CONFIRMS | COMMAND_CONFIRMS_TWICE, METHOD_ACCEPT_LOSS, NULL,
     .task = TASK_EMERGENCY, .summary = "let a node with a lost log tail vote again",
     .description = "A node whose disk has lost acknowledged Raft entries does not vote for a log that is shorter than "
                    "its own was. This command lifts that restriction so that a leader can be elected.",
     .risks = "Committed blocks that only the unreachable voters have can be reorged out. Use it only if the voters "
              "that `doctor` names are permanently lost, with their disks.",
     .examples = "conductorctl accept-loss --dry-run\n"
                 "conductorctl accept-loss",
     .manual = "emergencies.md#lost-log-tail"},
    {"backup", "DIR TO", 2, 2, COMMAND_LOCAL | COMMAND_ONE_FORMAT, METHOD_COUNT, ctl_run_offline_tool,
     .task = TASK_MAINTENANCE, .summary = "back up the Raft storage of a node",
     .description = "Copies the node's storage directory DIR to the directory TO. The conductor may be running, as "
                    "leader or follower. The command verifies the copy's log and the payload of every unsafe block. If "
                    "the copy is not whole, the command fails and names the blocks that it lacks.",
     .risks = "Never start a node from a backup or a disk snapshot of its storage; use `restore`.",
     .examples = "sudo conductorctl backup /var/lib/op-conductor/seq-3 /srv/backup/seq-3",
     .manual = "everyday.md#backups"},
    {"restore", "FROM DIR", 2, 2, COMMAND_LOCAL | COMMAND_ONE_FORMAT, METHOD_COUNT, ctl_run_offline_tool,
     .task = TASK_EMERGENCY, .summary = "restore the Raft storage of a node from a backup",
     .description =
         "Creates the storage directory DIR from the backup FROM. Stop the conductor and move its old storage away "
         "first. The restored node gets a new storage ID, so it cannot vote twice in a term. If its cluster is "
         "still running, the leader adds it again. Otherwise continue with `force-new-cluster`. The backup is "
         "verified as by `backup`. `--dry-run` tests a backup in that way, also while the conductor runs.",
     .risks = "If no other node survives, blocks that were committed after the backup can be lost.",
     .examples = "sudo conductorctl restore /srv/backup/seq-3 /var/lib/op-conductor/seq-3",
     .manual = "everyday.md#backups"},
    {"force-new-cluster", "DIR", 1, 1, COMMAND_CONFIRMS_ITSELF | COMMAND_LOCAL | COMMAND_ONE_FORMAT, METHOD_COUNT,
     ctl_run_offline_tool, .task = TASK_EMERGENCY, .summary = "recover from a permanent loss of quorum",
     .description = "Makes the stopped node whose storage directory is DIR the only member of a new, paused cluster. "
                    "Run it on one node only: the survivor whose Raft log is most recent according to `--dry-run`.",
     .risks = "Committed blocks that only the other nodes have are lost. If the old cluster is still running, you risk "
              "a split brain. The lost machines may also have op-batcher and its key, and the first branch on L1 "
              "wins. The new cluster therefore flushes a managed op-batcher after its first block. To revoke that key, "
              "the owner of the chain's SystemConfig calls `setBatcherHash`.",
     .examples = "sudo conductorctl force-new-cluster /var/lib/op-conductor/seq-1 --dry-run",
     .manual = "emergencies.md#permanent-quorum-loss"},
    {"token", "read|node|batcher|operate", 1, 1, COMMAND_LOCAL | COMMAND_ONE_FORMAT, METHOD_COUNT, ctl_token,
     .task = TASK_SETUP, .summary = "print an access token for the RPC port",
     .description =
         "Prints the token that a client needs when `--rpc.jwt-secret` is set: `read` for monitoring and browsers, "
         "`node` for op-node, `batcher` for op-batcher, or `operate` for full access.\n\n"
         "The JWT secret is read from the file that `OP_CONDUCTOR_RPC_JWT_SECRET` names, or from "
         "`/etc/op-conductor/jwt.hex`. conductorctl authenticates with the same secret, so it needs no token.",
     .risks = "A token is valid until you rotate the JWT secret. Anyone with the `operate` token can halt the chain.",
     .examples = "sudo conductorctl token batcher", .manual = "access.md#jwt-authentication"},
    {"pki init", "[DIR]", 0, 1, COMMAND_LOCAL | COMMAND_ONE_FORMAT, METHOD_COUNT, ctl_pki_init, .task = TASK_SETUP,
     .summary = "create a CA for mTLS between conductors",
     .description = "Creates `ca.crt` and `ca.key` in DIR, which defaults to `/etc/op-conductor/tls`. An existing CA "
                    "is never overwritten.",
     .risks = "Anyone with `ca.key` can impersonate any member. Back the key up, because no certificate can be issued "
              "without it.",
     .examples = "sudo conductorctl pki init", .manual = "access.md#mtls-between-conductors"},
    {"pki issue", "NAME[,HOST...] [DIR]", 1, 2, COMMAND_LOCAL | COMMAND_ONE_FORMAT, METHOD_COUNT, ctl_pki_issue,
     .task = TASK_SETUP, .summary = "issue or renew the certificate of a member",
     .description = "Issues an mTLS certificate and key for the member whose `--raft.server.id` is NAME. DIR holds the "
                    "CA and receives the files, and defaults to `/etc/op-conductor/tls`. With a list of hosts, it "
                    "issues a certificate for the member's RPC port instead, from a separate CA in `DIR/rpc`.",
     .risks = "The member's existing certificate and key in DIR are replaced. The old certificate is not revoked.",
     .examples = "sudo conductorctl pki issue seq-2\n"
                 "sudo conductorctl pki issue seq-2,seq-2.example.net,10.0.0.2",
     .manual = "access.md#mtls-between-conductors"},
    {"pki renew-rpc", "NAME [DIR]", 1, 2, COMMAND_LOCAL | COMMAND_ONE_FORMAT, METHOD_COUNT, ctl_pki_renew_rpc,
     .task = TASK_SETUP, .summary = "renew the RPC certificate of a member",
     .description = "Replaces `DIR/rpc/NAME.crt` and its key, and keeps all subject alternative names. DIR defaults to "
                    "`/etc/op-conductor/tls`.",
     .risks = "The old certificate is not revoked.", .examples = "sudo conductorctl pki renew-rpc seq-2",
     .manual = "access.md#mtls-between-conductors"},
    {"invite", "NAME [DIR]", 1, 2, COMMAND_LOCAL | COMMAND_ONE_FORMAT, METHOD_COUNT, ctl_invite, .task = TASK_SETUP,
     .summary = "print an invitation for a new machine",
     .description = "Prints this node's RPC address and the credentials that `op-conductor-install --join` needs to "
                    "set up member NAME. Run "
                    "it as root on the machine that has the CA key in DIR, which defaults to `/etc/op-conductor/tls`.",
     .risks = "The invitation contains the member's private key and any JWT secret. Transfer it securely and delete it "
              "after use.",
     .examples = "sudo conductorctl invite seq-4", .manual = "access.md#mtls-between-conductors"},
    {"rollout guard", "STATEFULSET", 1, 1, COMMAND_LOCAL | COMMAND_ONE_FORMAT, METHOD_COUNT, ctl_rollout_guard,
     .task = TASK_SETUP, .summary = "preserve the quorum during Kubernetes rollouts",
     .description = "Holds the rollout of the StatefulSet while stopping a pod would endanger the quorum, and gives "
                    "an update to the unready pods first. If it may not patch the StatefulSet's status, it switches to "
                    "the OnDelete strategy for that. The Helm chart runs this command in a Deployment.",
     .risks = "The command deletes outdated pods. If it ends during a hold, the rollout remains held.",
     .examples = "conductorctl rollout guard op-conductor", .manual = "containers.md#the-rollout-guard"},
    {"rollout prepare", "STATEFULSET COUNT", 2, 2, COMMAND_LOCAL | COMMAND_ONE_FORMAT, METHOD_COUNT,
     ctl_rollout_prepare, .task = TASK_SETUP, .summary = "hold a Kubernetes rollout before an unsafe update",
     .description = "Holds the rollout of the StatefulSet if an update with COUNT replicas would endanger the quorum. "
                    "The Helm chart runs this command before each upgrade and rollback.",
     .risks = "Only `rollout guard` ends the hold.", .examples = "conductorctl rollout prepare op-conductor 3",
     .manual = "containers.md#the-rollout-guard"},
    {"call", "METHOD [PARAMS-JSON]", 1, 2, 0, METHOD_COUNT, NULL, .task = TASK_EMERGENCY,
     .summary = "call any JSON-RPC method",
     .description = "Calls METHOD and prints its result. PARAMS-JSON is a JSON array, and defaults to `[]`. With "
                    "`--rpc`, you can also call op-node.",
     .risks = "The call skips the confirmation prompts, and the checks that `transfer` makes. The conductor's own "
              "refusals still apply.",
     .examples = "conductorctl call conductor_leader\n"
                 "conductorctl call conductor_events '[null, 10]'",
     .manual = "reference/rpc.md"},
    {"help", "[COMMAND]", 0, CTL_WORDS_MAX, COMMAND_LOCAL | COMMAND_ONE_FORMAT, METHOD_COUNT, NULL,
     .summary = "show the help of a command",
     .description = "Shows the help of a command or of a command group, as `--help` after the command does. Without an "
                    "argument, it lists all commands. `help options` explains the global options, the connection and "
                    "the exit codes.",
     .examples = "conductorctl help halt\n"
                 "conductorctl help node stop",
     .manual = "reference/conductorctl.md"},
};

const size_t command_count = sizeof command_table / sizeof command_table[0];
