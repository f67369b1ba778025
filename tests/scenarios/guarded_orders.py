"""Orders that would lose blocks or stop the chain are refused, and a halt lets op-batcher post its last blocks."""
import time

from operate_discover import Described
from orders import halt, refusal, wait_level
from scene import cl, scenario, wall_ms

NO_SYNC = ["--sim=no_sync=1"]


def codes(node):
    return node.ctl("doctor", "--json", code=None)


def active_nodes(s):
    """The nodes from which an op-batcher with all URLs would load blocks."""
    return [n for n in s.c.nodes if n.running() and cl.answers(n, "admin_sequencerActive")]


def halt_with_unposted_blocks(s, kind):
    """Returns the leader and the last block."""
    wait_level(s)
    lead = s.c.wait_sequencer()
    s.switch_all(safe_after_blocks=2, last_batched=s.el_head(lead))
    s.wait_moving(5)
    halt(s, kind)
    return lead, s.el_head(lead)


def assert_withholds(s, lead, top):
    cl.wait_for(lambda: lead.status()["halt"]["withholds"] and not active_nodes(s), 10, "the halt to withhold")
    for block in (hex(top), "latest", "pending"):
        assert "withholds" in refusal(lead, "eth_getBlockByNumber", block, True)
    assert lead.call("eth_getBlockByNumber", hex(lead.status()["safe_head"]["number"]), False)


def assert_posts(s, node, top):
    cl.wait_for(lambda: active_nodes(s) == [node], 20, f"{node.name} to stand in for the sequencer")
    assert int(node.call("eth_getBlockByNumber", hex(top), True)["number"], 16) == top


@scenario()
def an_ordered_halt_posts_its_blocks(s):
    """The leader stands in for the sequencer until the last block is safe."""
    lead, top = halt_with_unposted_blocks(s, "ordered")
    assert_posts(s, lead, top)
    s.switch_all(last_batched=top, safe_after_blocks=0)
    cl.wait_for(lambda: not active_nodes(s), 20, "the blocks to become safe")


@scenario()
def a_halt_by_pausing_posts_its_blocks(s):
    """So does the next leader."""
    lead, top = halt_with_unposted_blocks(s, "paused")
    assert_posts(s, lead, top)
    lead.kill_tree()
    assert_posts(s, s.c.wait_leader(40, not_this=lead), top)


@scenario()
def a_follower_posts_for_a_halted_leader_without_op_node(s):
    lead, top = halt_with_unposted_blocks(s, "ordered")
    s.switch(lead, hang=1)
    cl.wait_for(lambda: any(cl.answers(n, "admin_sequencerActive") for n in s.others(lead)), 30, "a stand-in")


@scenario()
def withholding_is_set_and_lifted_during_a_halt(s):
    """A plain halt does not lift it, and neither does a restart of all members."""
    lead, top = halt_with_unposted_blocks(s, "ordered")
    said = " ".join(lead.ctl("halt", "--yes", "--withhold").split())
    assert "already loaded" in said and "replaces them with empty ones in about" in said, said
    assert_withholds(s, lead, top)
    lead.ctl("halt", "--yes")
    for n in s.c.nodes:
        s.node_sim[n.index] = [f"--sim=last_batched={top - 2}"]
        n.stop()
    for n in s.c.nodes:
        s.start(n)
    lead = s.c.wait_leader()
    cl.wait_for(lambda: (lead.status()["node_head"] or {}).get("number") == top, 20, "the leader's op-node")
    assert_withholds(s, lead, top)
    lead.ctl("halt", "--yes", "--post")
    assert_posts(s, lead, top)
    assert lead.status()["halt"]["reason"] == "an exploit"


@scenario(form=False, flags=["--paused"])
def a_drain_before_the_first_block_needs_no_force(s):
    """No voter is ready until the first resume, but there is no chain to stop. The quorum is still protected."""
    s.start_all()
    lead, second, third = s.c.nodes
    lead.wait_leading(30)
    for n in (second, third):
        n.wait_consensus()
        lead.call("conductor_addServerAsVoter", n.name, n.consensus_addr, 0)
    for n in (second, third):
        s.wait_seen(n, "paused")
    lead.ctl("drain", second.name)
    lead.ctl("undrain", second.name)
    third.kill_tree()
    cl.wait_for(lambda: "quorum_at_risk" in codes(lead), 10, "the leader to notice")
    assert f"{third.name} is unreachable" in refusal(lead, "conductor_drain", second.name)


@scenario()
def a_drain_beside_a_dead_voter_needs_force(s):
    lead = s.c.wait_sequencer()
    dead, other = s.others(lead)
    dead.kill_tree()
    cl.wait_for(lambda: "quorum_at_risk" in codes(lead), 10, "the leader to notice")
    assert f"{dead.name} is unreachable" in refusal(lead, "conductor_drain", other.name)
    assert "--force" in lead.ctl("drain", other.name, code=1) and not lead.status()["drained"]
    lead.ctl("drain", dead.name)
    lead.ctl("drain", other.name, "--force")


def override_ahead_of_the_others(s):
    """Follows "Temporary quorum loss", but the other op-nodes never catch up. Returns the survivor and its head."""
    lead = s.c.wait_sequencer()
    survivor, other = s.others(lead)
    s.switch_all(safe_after_blocks=1000)
    s.node_sim[survivor.index] = ["--sim=safe_after_blocks=1000"]
    survivor.stop()
    s.start(survivor)
    s.wait_ready(survivor)
    lead.ctl("pause", "--all")
    lead.node_call("admin_stopSequencer")
    cl.wait_for(lambda: len({s.el_head(n) for n in s.c.nodes}) == 1, 10, "all to have the last block")
    for n in (lead, other):
        s.switch(n, no_sync=1, gossip_drop_in=100)
    first = s.el_head(survivor)
    survivor.node_call("admin_overrideLeader")
    survivor.node_call("admin_startSequencer", s.sim(survivor)["head_hash"])
    cl.wait_for(lambda: s.el_head(survivor) > first + 6, 20, "blocks outside the cluster")
    survivor.node_call("admin_stopSequencer")
    top, pid = s.el_head(survivor), s.sim(survivor)["pid"]
    cl.wait_for(lambda: all((n.status()["outside_head"] or {}).get("block", {}).get("number") == top
                            for n in s.c.nodes), 10, "all members to know of those blocks")
    survivor.ctl("node", "restart", "--yes")
    s.wait_restarted(survivor, pid)
    return survivor, top


@scenario()
def an_early_unpause_is_refused(s):
    """The chain continues on the override's blocks once the other op-nodes have them."""
    survivor, top = override_ahead_of_the_others(s)
    lead = s.c.leader()
    assert f"to {top} from outside this cluster" in refusal(lead, "conductor_resume")
    assert "outside this cluster" in refusal(lead, "conductor_endHalt")
    assert "--force" in survivor.ctl("unpause", "--all", "--yes", code=1)
    assert "outside_blocks" in codes(lead)
    described = Described(lead)
    described.call(lead, "conductor_status")
    assert "OutsideHead" in described.seen_types
    assert "outside this cluster" in refusal(lead, "conductor_removeServer", survivor.name, 0)
    kept = s.sim(survivor)["head_hash"]
    s.switch_all(no_sync=0, gossip_drop_in=0)
    cl.wait_for(lambda: all(s.el_head(n) == top for n in s.c.nodes), 20, "the op-nodes to catch up")
    cl.wait_for(lambda: lead.status()["outside_head"]["has_quorum"], 10, "the leader to see that")
    survivor.ctl("unpause", "--all")
    s.wait_moving(3, timeout=60)
    assert cl.rpc(lead.el_port, "eth_getBlockByNumber", hex(top), False)["hash"] == kept


@scenario()
def a_restart_does_not_replace_the_blocks_of_an_override(s):
    """The node with those blocks dies, and the others restart in turn, unpaused. Only --force gives them up."""
    survivor, top = override_ahead_of_the_others(s)
    lead = s.c.leader()
    lead.call("conductor_halt", "to forget the pauses")
    survivor.kill_tree()
    since_ms = wall_ms()
    for n in (*s.others(survivor, lead), lead):
        s.node_sim[n.index] = NO_SYNC
        n.stop()
        s.start(n)
        s.c.wait_leader(30)
        cl.wait_for(lambda n=n: (n.try_status() or {}).get("outside_head"), 20, f"{n.name} to hear of the blocks")
        time.sleep(1)  # It passes them on with its next status report.
    lead = s.c.wait_leader()
    time.sleep(3)
    assert "outside this cluster" in lead.ctl("resume", "--yes", code=1) and not s.starts(since_ms)
    assert lead.status()["halt"]["withholds"]
    s.c.note_forced()
    assert "THIS CAN FORK THE CHAIN" in lead.ctl("resume", "--force")
    cl.wait_for(lambda: s.c.head() > top, 60, "the cluster to replace the blocks")
