"""Faults, the alerts that they raise, and their repair."""
import resource
import signal

from watched_cluster import LONGEST_RANGE_S, cl, links, scene

scenario = scene.scenario
STALL = ("NobodySequences", "HeadStandsStill")
STALE_HEADS = ("Unhealthy", "NoSpare")  # Unhealthy is a symptom as soon as a member has found the cause of the stall.


@scenario()
def total_outage(s):
    for node in s.c.nodes:
        node.kill_tree()
    s.expect("all scrapes fail", "ClusterDown", within_s=60, may=["Gone"])
    s.expect("the outage lasts", "ClusterDown", "Gone")
    s.bring_back(*s.c.nodes)
    s.expect_clear()
    s.discover([])
    s.c.stop()
    # Prometheus forgets a series after five minutes.
    s.expect("all targets vanish", "ClusterDown", within_s=90, hold_s=330, may=["NoLeader", *STALL])
    s.bring_back(*s.c.nodes)
    s.discover(s.c.nodes)


@scenario()
def lost_members(s):
    leader, second, third = s.roles()
    s.discover(s.c.nodes, unreachable=leader)
    s.expect("the leader cannot be scraped", "Gone", hold_s=30)
    s.discover(s.c.nodes)
    s.expect_clear()
    leader.kill_tree()
    s.expect("the leader's host fails", "Gone", "PeerLost")
    assert s.total("op_conductor_failovers_total") == 1
    second.kill_tree(signal.SIGSTOP)
    s.expect("a second host freezes", "NoLeader", within_s=45, may=[*STALL, "CommitsFail"])
    s.expect("quorum stays lost", "NoLeader", "HeadStandsStill", "NoSpare")
    third.kill_tree()
    s.start(third)
    s.expect("the last member restarts", "HeadStandsStill", hold_s=30)
    s.expect("it has never heard from the others", "NoLeader", "PeerLost")
    second.kill_tree()
    s.bring_back(leader, second)
    s.expect_clear(LONGEST_RANGE_S)


@scenario(form=False)
def partitions(s):
    """Prometheus still reaches every member, so it also sees the minority's view."""
    network = links.ProxyLinks(s.c, cl.free_ports(len(s.c.nodes)))
    s.cleanup.callback(network.close)
    s.begin()
    leader, second, _ = s.roles()
    network.set_around(leader.name, blocked=True)
    s.cut_gossip(leader)
    s.expect("the leader is isolated", "PeerLost", hold_s=90, may=["CommitsFail"])
    network.set_around(second.name, blocked=True)
    s.expect("all members are isolated", "NoLeader", within_s=45, may=[*STALL, "NoSpare"])
    s.expect("the partition lasts", "NoLeader", *STALL)
    network.heal()
    s.join_gossip(leader)
    s.expect_clear(LONGEST_RANGE_S)


@scenario(nodes=4, form=False)
def standby_replaces_a_voter(s):
    s.flags.append("--raft.replace-voter-after=20s")
    s.begin()
    leader, second, _, standby = s.roles()
    s.ctl("demote", standby.name)
    leader.kill_tree()
    s.expect("the replaced voter is still reported", "Gone", "PeerLost")
    assert s.total("op_conductor_ready") == 3
    second.kill_tree()
    s.expect("a second failure does not page", "Gone", "PeerLost", hold_s=90)
    s.expect_pending()
    s.bring_back(leader, second)


def limit_file_size(node, size):
    """A restarted consensus worker inherits the supervisor's limit."""
    for pid in filter(None, (node.process.pid, node.child_pid("consensus"))):
        resource.prlimit(pid, resource.RLIMIT_FSIZE, (size, resource.RLIM_INFINITY))


@scenario(payload_bytes=100_000)
def unwritable_raft_logs(s):
    """A file size limit stands in for full disks, which would need root."""
    for node in s.c.nodes:
        limit_file_size(node, 1 << 20)
    s.expect("no member can append to its log", "HeadStandsStill", "WorkerRestarted", hold_s=45,
             may=[*STALL, *STALE_HEADS, "NoLeader", "WorkerDown", "PeerLost", "CommitsFail", "LeadershipUnsettled"])
    for node in s.c.nodes:
        node.kill_tree()
    s.bring_back(*s.c.nodes)
    s.expect_clear(LONGEST_RANGE_S + 60)


@scenario()
def crashes(s):
    for count, child in enumerate(("op-node", "consensus", "op-node", "consensus"), 1):
        leader = s.roles()[0]
        # If consensus dies just before a block, op-node's commit and its retry fail. Two such crashes on one node
        # raise CommitsFail, so each crash comes just after a block.
        s.wait_moving(1)
        leader.kill_child(child)
        s.expect(f"the leader's {child} crashes", "WorkerRestarted", may=["LeadershipUnsettled"] if count > 3 else [])
        s.wait_available(leader)
    s.expect("four failovers", "LeadershipUnsettled")
    node = s.roles()[1]
    data = node.dir / "node"
    aside = data.rename(node.dir / "aside")
    data.touch()
    node.kill_child("op-node")
    s.expect("a follower's op-node cannot start", "WorkerDown", hold_s=45)
    node.ctl("--yes", "node", "stop")
    data.unlink()
    aside.rename(data)
    node.ctl("node", "start")
    s.expect_clear(LONGEST_RANGE_S + 60)
    s.expect_pending("FindingReminder:process_restarts")
    assert node.stop() == 0
    s.bring_back(node)


@scenario(nodes=4, kinds={3: scene.WitnessNode}, l1_rpc=True)
def no_spare(s):
    _, spare, standby, _ = s.roles()
    s.ctl("demote", standby.name)
    s.expect("two sequencers, a witness and a standby", hold_s=80)
    s.expect_pending()
    s.ctl("drain", spare.name, "--force")
    s.expect("the other sequencer is drained", "NoSpare")
    s.ctl("undrain", spare.name)
    s.expect_clear()
    s.switch(spare, peers_connected=0)
    s.expect("the other sequencer is unhealthy", "NoSpare", "Unhealthy")
    s.switch(spare, peers_connected=5)


@scenario()
def stalled_clients(s):
    s.switch_all(el_hang=1)
    s.expect("all execution clients hang", "HeadStandsStill", "NoSpare",
             may=[*STALL, "Unhealthy", "LeadershipUnsettled"])
    s.switch_all(el_hang=0)
    s.expect_clear(LONGEST_RANGE_S + 60)


@scenario(sim=["--sequencer.max-safe-lag=15", "--sim=safe_after_blocks=5"])
def safe_lag_limit(s):
    """The batcher is down. The leader stays and its sequencer is active, but it builds no blocks."""
    s.switch_all(last_batched=s.chain_head())
    s.expect("op-node has reached its limit", "HeadStandsStill", may=STALE_HEADS)
    s.switch_all(last_batched=0)


@scenario()
def crash_loop(s):
    """No state lasts long enough for OpConductorClusterDown or OpConductorNoLeader, but the stall must still page."""
    for node in s.c.nodes:
        node.kill_tree()
    for node in s.c.nodes * 2:
        s.start(node)
        s.expect(f"only {node.name} runs", hold_s=5, may=["Gone", "NoLeader", "NoSpare", *STALL])
        node.kill_tree()
        s.expect("it crashes again", hold_s=8)
    s.expect("the chain is stalled", "HeadStandsStill", within_s=0, hold_s=0)
    s.bring_back(*s.c.nodes)


@scenario(sim=["--sim=safe_after_blocks=45"])
def invalid_block(s):
    leader = s.roles()[0]
    s.switch(leader, build_invalid=1)
    s.expect("the followers reject a block", "BlockRefused", hold_s=0,
             may=[*STALE_HEADS, "Forked", "UnsafeReorg", "CommitsFail"])
    s.switch(leader, build_invalid=0)
    s.switch_all(refuse_invalid=0)
    s.expect_clear(LONGEST_RANGE_S + 120)


@scenario(sim=["--sim=no_sync=1"])  # a real op-node asks its peers for blocks only after it has received a later one
def failed_signers(s):
    s.switch_all(gossip_drop_out=100)
    s.expect("no signer works", "BlocksNotPublished", may=["PublishingSuspected", "LeadershipUnsettled"])
    s.switch_all(gossip_drop_out=0)
    for node in s.c.nodes:  # A node stays suspected until it has published a block.
        s.wait_available(node)
        s.ctl("transfer", node.name)
        node.ctl("wait-ready", "--publishing")
    s.expect_clear(LONGEST_RANGE_S + 60)


@scenario(flashblocks=True)
def flashblocks_source_down(s):
    node = s.roles()[1]
    assert node.stop() == 0
    s.node_flags[node.index].append(f"--rollupboost.ws-url=ws://127.0.0.1:{s.closed_port}")
    s.bring_back(node)
    s.expect("a follower has no source", "FlashblocksSourceDown", within_s=360)
    s.ctl("transfer", node.name)
    s.expect("the leader has no source", "NoFlashblocks")
    assert node.stop() == 0
    s.node_flags[node.index].pop()
    s.bring_back(node)


@scenario(l1_rpc=True)
def l1_faults(s):
    s.c.reorg_l1(2)
    s.expect("an L1 reorg", "UnsafeReorg", may=["CommitsFail"])
    node = s.roles()[1]
    s.switch(node, l1_rpc_stuck=1)
    s.expect("--l1.rpc is stuck", "L1EndpointBehind", within_s=300)
    s.switch(node, l1_rpc_stuck=0, no_l1=1)
    s.expect("an op-node loses L1", "L1StandsStill", within_s=300, may=["BelowSafeMark"])
    s.switch(node, no_l1=0)
    s.expect_clear(LONGEST_RANGE_S)


@scenario(clock_shift_s={2: 0})
def wrong_clock(s):
    """No named alert covers this fault. Each member sees it, and the one with the wrong clock sees it twice."""
    odd = s.c.nodes[2]
    if s.roles()[0] is odd:
        s.ctl("transfer")
    odd.preloaded.set(-120)
    s.expect("a follower's clock is two minutes behind", "FindingTicket:clock_skew", within_s=360)
    [alert] = s.prometheus.query(f'ALERTS{{job="{s.name}",alertstate="firing"}}')
    assert alert["metric"]["member"] == odd.name
    odd.preloaded.set(0)
