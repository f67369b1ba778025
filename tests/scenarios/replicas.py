"""Three voters and a replica whose op-node cannot fetch blocks from peers (docs/replicas.md)."""
import json
import re
import time

import pytest

from publishing import findings
from scene import cl, scenario
from self_repair import voters
from shadow import UNMANAGED, fetch, shadowing

pytestmark = pytest.mark.block_times(200, 12_000)

NO_SYNC = ["--sim=no_sync=1"]


class ReplicaNode(cl.Node):
    role = ("--raft.replica",)

    def command(self, bootstrap=False, extra=(), sim_extra=()):
        return super().command(bootstrap, [*self.role, *extra], sim_extra)


def with_replica(**options):
    return {"nodes": 4, "kinds": {3: ReplicaNode}, "form": False, "sim": NO_SYNC, **options}


def join(s, replica, through):
    s.start(replica)
    replica.wait_consensus()
    assert "conductorctl add-nonvoter" in " ".join(replica.ctl("doctor", code=4).split())
    through.ctl("add-nonvoter", replica.name, replica.consensus_addr)


def begin(s):
    """Forms the cluster and adds the replica. Returns the leader and the replica."""
    everybody, s.c.nodes = s.c.nodes, s.c.nodes[:-1]
    for n in s.c.nodes:
        s.node_sim[n.index] = ["--peer", f"http://{everybody[-1].host}:{everybody[-1].node_port}"]
    try:
        s.begin()
    finally:
        s.c.nodes = everybody
    lead, replica = s.c.wait_sequencer(), everybody[-1]
    join(s, replica, lead)
    s.wait_caught_up(replica)
    s.wait_seen(replica, "replica")
    for n in s.others(replica):
        s.wait_seen(n, "ready")
    return lead, replica


def holes(s):
    """Returns the first block of each hole that a running member has recorded."""
    return sorted(e["count"] for n in s.c.nodes if n.running()
                  for e in map(json.loads, n.ctl("events", "--json").splitlines()) if e["kind"] == "hole")


def entry(observer, node):
    return next(m for m in observer.status()["servers"] if m["id"] == node.name)


def drop_one_block(s, lead):
    """Keeps the next block from being gossiped, and returns its number."""
    before = s.el_head(lead)
    cl.wait_for(lambda: s.el_head(lead) > before, 10, "a block")
    time.sleep(s.c.block_time_ms / 4000)
    s.switch(lead, gossip_drop_out=100)
    number = s.el_head(lead) + 1
    cl.wait_for(lambda: s.el_head(lead) >= number, 10, "the next block")
    time.sleep(s.c.block_time_ms / 4000)
    s.switch(lead, gossip_drop_out=0)
    return number


@pytest.mark.production_timing
@scenario(**with_replica(block_time_ms=1000))
def a_replica_fills_holes_and_each_is_counted_once(s):
    """One block is not gossiped, and later op-node exits between a commit and its gossip. A transfer leaves no hole."""
    lead, replica = begin(s)
    s.wait_moving(3)
    dropped = drop_one_block(s, lead)
    cl.wait_for(lambda: s.el_head(replica) > dropped, 10, "the replica to pass the hole")
    cl.wait_for(lambda: holes(s), 10, "the event")
    assert re.search(rf"probably no follower received blocks? {dropped} ", replica.ctl("timeline"))

    lead.ctl("transfer")
    lead = s.c.wait_sequencer(not_this=lead)
    s.wait_moving(4)
    assert holes(s) == [dropped]

    s.switch(lead, exit_after_bytes=50_000, payload_bytes=60_000)
    s.c.wait_sequencer(not_this=lead)
    lost = s.events(lead, "acknowledged")[-1]["number"]
    cl.wait_for(lambda: s.el_head(replica) > lost, 10, "the replica to pass the hole")
    cl.wait_for(lambda: len(holes(s)) > 1, 10, "the second event")
    assert holes(s) == [dropped, lost]


@scenario(**with_replica())
def a_replica_has_a_missing_block_before_the_next(s):
    """It gets no gossip at all. A busy machine may delay single blocks, so only most of them must be in time."""
    lead, replica = begin(s)
    s.cut_gossip(replica)
    first = s.el_head(lead) + 2
    cl.wait_for(lambda: s.el_head(replica) > first + 10, 20, "the replica to get the blocks")
    acknowledged = {e["number"]: e["t"] for e in s.c.journal_events("acknowledged")}
    posted = {e["number"]: e["t"] for e in s.events(replica, "adopted") if e["via"] == "posted"}
    late = [number for number in range(first, first + 10) if posted[number] > acknowledged[number + 1]]
    assert len(late) <= 3, f"these blocks came after the next one: {late}"


@pytest.mark.production_timing
@scenario(block_time_ms=1000, sim=NO_SYNC)
def a_hole_has_its_range(s):
    """The leader's gossip is dropped until it loses leadership, so it reports the end of the hole as a follower."""
    lead = s.c.wait_sequencer()
    s.wait_moving(2)
    time.sleep(0.25)
    s.switch(lead, gossip_drop_out=100)
    s.c.wait_sequencer(30, not_this=lead)

    def ended_holes():
        return [line for line in json.loads(lead.ctl("history", "--json"))["lines"]
                if line["kind"] == "hole" and line["last_block"]]

    [hole] = cl.wait_for(ended_holes, 15, "the end of the hole")
    built = {e["number"] for e in s.events(lead, "acknowledged")}
    missed = sorted(built - {e["number"] for e in s.c.journal_events("adopted") if e["via"] == "gossip"})
    # The first blocks were built before the followers had joined.
    missed = [number for number in missed if set(range(number, max(built))) <= set(missed)]
    assert hole["first_block"] == missed[0] and len(missed) > 1
    # A follower's replay can include the next blocks, although gossip has delivered them (docs/history.md).
    assert missed[-1] <= hole["last_block"] <= missed[-1] + 2


@pytest.mark.smoke
@scenario(**with_replica(flags=["--raft.replace-voter-after=1s"]))
def a_replica_never_gets_a_vote(s):
    lead, replica = begin(s)
    assert replica.status()["replica"] and not lead.status()["replica"]
    assert re.search(r" replica .* follows the chain", lead.ctl("status"))
    replica.ctl("wait-ready")
    assert findings(replica) == {} == findings(lead)
    assert "is a replica, which never gets a vote" in lead.ctl("add-voter", replica.name, code=1)
    assert "is a replica" in lead.ctl("transfer", replica.name, code=1)
    assert "is a replica" in s.transfer(lead, replica)
    assert "is a replica" in replica.ctl("override", "true", "--yes", code=1)

    # It keeps the role if its flag is lost.
    cl.wait_for(lambda: (lead.raft_dir / lead.name / "identity").read_bytes()[8] == 7, 10, "the role to be stored")
    replica.stop()
    assert "is a replica, which never gets a vote" in lead.ctl("add-voter", replica.name, code=1)
    replica.role = ()
    s.start(replica)
    s.wait_seen(replica, "ready")
    s.others(lead, replica)[0].kill_tree()
    time.sleep(5)
    assert replica.name not in voters(lead.status()) and len(voters(lead.status())) == 3
    assert "standby_available" not in findings(lead)


@scenario(**with_replica())
def a_dead_replica_is_only_a_warning(s):
    """The voters still know its role after they have all restarted without it."""
    lead, replica = begin(s)
    cl.wait_for(lambda: (lead.raft_dir / lead.name / "identity").read_bytes()[8] == 7, 10, "the role to be stored")
    replica.ctl("stop", "--yes")
    assert f"warning: replica {replica.name}" in lead.ctl("unpause", "--all")
    replica.kill_tree()
    s.c.stop()
    for n in s.others(replica):
        s.start(n)
    lead = s.c.wait_sequencer()
    s.wait_ready(*s.others(replica))
    assert entry(lead, replica)["replica"] and lead.status()["level"] == 7
    cl.wait_for(lambda: findings(lead) == {"replica_not_following": "warning"}, 15, "a single warning", 0.5)
    assert "replicas, not restarted" in lead.ctl("node", "restart", "--rolling", "--yes", "--grace", "1")
    for command in ("pause", "unpause"):
        assert f"warning: replica {replica.name}" in lead.ctl(command, "--all")
    s.c.wait_sequencer().ctl("--yes", "remove", replica.name)
    cl.wait_for(lambda: findings(lead) == {}, 15, "the warning to end", 0.5)


@pytest.mark.production_timing
@scenario(**with_replica(block_time_ms=500))
def a_replica_has_no_say_about_the_signer(s):
    """Its missing gossip causes no failover, even if no follower can tell. Nor does feeding it prevent one."""
    lead, replica = begin(s)
    followers = s.others(lead, replica)
    with s.no_handover():
        for n in followers:
            n.ctl("node", "stop", "--yes")
        s.cut_gossip(replica)
        s.wait_moving(14)
        s.wait_caught_up(replica)
        assert not {"blocks_not_published", "gossip_missing", "replica_not_following"} & set(findings(lead))
    for n in followers:
        n.ctl("node", "start")
    s.switch(replica, gossip_drop_in=0)
    s.wait_ready(*followers)
    s.switch(lead, gossip_drop_out=100)
    assert s.c.wait_sequencer(45, not_this=lead) in followers
    s.wait_caught_up(replica)


@scenario()
def a_voter_that_becomes_a_replica_never_sequences(s):
    """It keeps its vote until an operator demotes it. Elected, it starts nothing, and denies leadership to op-node."""
    lead = s.c.wait_sequencer()
    node, third = s.others(lead)
    node.stop()
    s.node_flags[node.index] = ["--raft.replica"]
    s.start(node)
    s.wait_seen(node, "replica")
    assert findings(lead)["replica_votes"] == "warning"

    third.kill_tree()  # It misses the next entries, so only the replica can win the election.
    s.c.wait_blocks(2, 20)
    lead.kill_tree()
    s.node_flags[third.index] = ["--paused"]
    s.start(third)
    cl.wait_for(lambda: node.status()["leader_ready"], 30, f"{node.name} to lead")
    time.sleep(2)
    assert not node.call("conductor_leader")
    third.ctl("unpause")
    assert s.c.wait_sequencer(30) is third
    assert not s.events(node, "sequencer_started")


@scenario(**with_replica(l1_rpc=True))
def a_replica_follows_an_l1_reorg(s):
    """Its op-node does not notice the reorg by itself."""
    if s.added_s:  # A chain whose blocks are slower than L1's never reaches the newest L1 origin.
        s.c.sim_extra.append(f"--l1-block-time-ms={s.c.block_time_ms}")
    lead, replica = begin(s)
    s.wait_moving(20)
    s.c.reorg_l1(2, {replica: -1})
    cl.wait_for(lambda: any(n.rewinds() for n in s.others(replica)), 30, "the rewind")
    s.wait_moving(5)
    s.wait_caught_up(replica, 60)
    s.wait_reason(replica, "replica", 60)


@scenario(**with_replica(node_flags={1: ["--raft.max-level=6"]}))
def a_replica_needs_level_7(s):
    with pytest.raises(AssertionError, match=f"needs level 7 on every member, and {s.c.nodes[1].name} has a lower one"):
        begin(s)
    assert len(s.c.wait_sequencer().status()["servers"]) == 3


@pytest.mark.block_times(200)  # The stand-in for Go replaces a leader after 3 s without a block.
@scenario(**{**UNMANAGED, "nodes": 4, "kinds": {**UNMANAGED["kinds"], 3: ReplicaNode}})
def a_dead_replica_prevents_no_shadow_switch(s):
    """The first block of a takeover does not wait for it either, although the restarted voters never saw its head."""
    replica = s.c.nodes.pop()
    with shadowing(s) as t:
        s.c.nodes = [*t.nodes, replica]
        replica.start()
        replica.wait_consensus()
        t.ctl(t.nodes[0], "add-nonvoter", replica.name, replica.consensus_addr)
        cl.wait_for(lambda: all((n.raft_dir / n.name / "identity").read_bytes()[8] == 7 for n in t.nodes), 10,
                    "the role to be stored")
        assert "go_unreachable" not in findings(replica)
        replica.kill_tree()
        for n in t.nodes:
            if n is t.active():
                t.go.elect()
            n.stop()
            s.start(n)
            n.wait_consensus()
        # Restarted voters have forgotten their lease grants, so the new leader waits longer than the command does.
        cl.wait_for(lambda: any((n.try_status() or {}).get("leader_ready") for n in t.nodes), 20, "a ready leader")
        for command, mode in (("take-over", "on"), ("hand-back", "off")):
            t.wait_switchable(mode)
            t.switch(command)


@pytest.mark.nightly
@pytest.mark.production_timing
@scenario(**with_replica(block_time_ms=1000))
def resume_warns_of_the_hole_after_a_long_halt(s):
    lead, replica = begin(s)
    [port] = cl.free_ports(1)
    replica.stop()
    s.node_flags[replica.index] = ["--metrics.enabled", "--metrics.addr=127.0.0.1", f"--metrics.port={port}"]
    s.start(replica)
    for seconds, warns in ((2, False), (63, True)):
        lead.ctl("halt", "--yes")
        time.sleep(seconds)
        assert ("That leaves a hole" in lead.ctl("resume")) == warns
        s.wait_moving(3)
    s.wait_caught_up(replica)
    assert "op_conductor_replica 1" in fetch(port, "/metrics").splitlines()


@pytest.mark.production_timing  # On a busy machine, a slow import rightly counts as no evidence of a hole.
@scenario(**with_replica(block_time_ms=500))
def the_hole_after_a_halt_is_recorded_although_the_head_became_safe(s):
    lead, replica = begin(s)
    s.switch_all(safe_after_blocks=1)
    s.wait_moving(3)
    lead.ctl("halt", "--yes")
    last = s.el_head(lead)
    cl.wait_for(lambda: all(n.node_call("optimism_syncStatus")["safe_l2"]["number"] == last for n in s.c.nodes), 15,
                "the head to become safe")
    time.sleep(2)
    s.switch_all(safe_after_blocks=1000)
    before = holes(s)
    s.switch(lead, gossip_drop_out=100)
    lead.ctl("resume")
    cl.wait_for(lambda: s.el_head(replica) > last, 10, "the replica to pass the hole")
    cl.wait_for(lambda: holes(s) == [*before, last + 1], 15, "the event")


@pytest.mark.nightly
@scenario(**with_replica())
def a_new_cluster_is_forced_from_a_replica(s):
    """The only surviving voter lacks the newest blocks. This follows docs/emergencies.md#permanent-quorum-loss."""
    lead, replica = begin(s)
    survivor, other = s.others(lead, replica)
    survivor.kill_tree()
    s.wait_moving(5)
    s.wait_caught_up(replica)
    lead.kill_tree()
    other.kill_tree()
    newest = replica.node_call("optimism_syncStatus")["unsafe_l2"]
    replica.stop()
    replica.ctl("force-new-cluster", str(replica.raft_dir / replica.name), "--yes")
    (survivor.raft_dir / survivor.name).rename(survivor.raft_dir / "old")
    for n in (replica, survivor):
        s.start(n)
        n.wait_consensus()
    replica.ctl("add-voter", survivor.name, survivor.consensus_addr)
    replica.ctl("unpause", "--all")
    survivor.ctl("wait-ready", "--leading", "--timeout", "50")
    survivor.ctl("demote", replica.name, "--yes")
    cl.wait_for(lambda: s.el_head(replica) > newest["number"] + 3, 15, "the replica to follow the new cluster")
    assert newest["hash"] in [e["hash"] for e in s.events(survivor, "adopted")]


@pytest.mark.block_times()
@scenario(**with_replica(sim=()))
def a_forced_replica_adopts_the_head_of_its_op_node(s):
    """Its op-node is ahead of its log, as in step 5 of docs/emergencies.md#permanent-quorum-loss. No block is lost, so
    adopt-head needs no --force. The replica still denies that it leads. Its proxy serves op-batcher only once the
    head is committed, as that of every paused leader does."""
    def proxy_serves():
        try:
            return replica.call("optimism_syncStatus")["unsafe_l2"] == newest
        except cl.RpcError as error:
            assert "non-leader" in str(error)
            return False

    lead, replica = begin(s)
    replica.stop()
    s.wait_moving(5)
    lead.ctl("halt", "--yes")
    newest = lead.node_call("optimism_syncStatus")["unsafe_l2"]
    replica.ctl("force-new-cluster", str(replica.raft_dir / replica.name), "--yes")
    s.start(replica)
    cl.wait_for(lambda: (now := replica.try_status()) and now["leader_ready"]
                and (now["node_head"] or {}).get("hash") == newest["hash"], 20, "its op-node to get the newest block")
    for node in s.others(replica):
        node.kill_tree()
    cl.wait_for(lambda: not proxy_serves(), 5, "the proxy to refuse while op-node is ahead of the log")
    replica.ctl("adopt-head", str(newest["number"]), newest["hash"], "--yes")
    cl.wait_for(proxy_serves, 5, "the proxy to serve the adopted head")
    assert not replica.call("conductor_leader")


@pytest.mark.block_times()
@scenario(**with_replica(engine_rpc=True, block_time_ms=2000))
def a_replica_lets_gossip_bring_a_block_that_is_too_large_to_post(s):
    """Its replay would go through the Engine API, and restart op-node."""
    lead, replica = begin(s)
    pid = s.sim(replica)["pid"]
    s.switch(lead, gossip_delay_ms=100, payload_bytes=2_900_000)
    s.wait_moving(4)
    s.switch(lead, payload_bytes=2000)
    s.wait_caught_up(replica)
    assert s.sim(replica)["pid"] == pid and not [e for e in s.events(replica, "adopted") if e["via"] == "engine"]
