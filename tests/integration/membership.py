"""The leader is removed from its own cluster, and a cluster whose majority is lost for good goes on with its last
node."""
import shutil

import pytest

from faults import caught_up
from support import cl, measure

pytestmark = pytest.mark.sanitizers


def servers(node):
    return sorted(s["id"] for s in node.call("conductor_clusterMembership")["servers"])


def op_node_head(node):
    return node.node_call("optimism_syncStatus")["unsafe_l2"]


@pytest.mark.smoke
def test_remove_leader(clusters):
    with clusters.running() as c:
        lead = c.wait_sequencer()
        measure(c, "the leader removes itself", lambda: lead.call("conductor_removeServer", lead.name, 0),
                lambda: c.wait_sequencer(20, not_this=lead))
        cl.wait_for(lambda: not lead.sequencing(), 10, "the removed node's sequencer to be stopped")
        assert lead.call("conductor_leader") is False
        next_lead = c.wait_sequencer()
        assert lead.name not in servers(next_lead)
        next_lead.call("conductor_addServerAsVoter", lead.name, lead.consensus_addr, 0)
        assert servers(next_lead) == sorted(n.name for n in c.nodes)
        caught_up(c, lead)
        c.wait_sequencer()


def test_changes_without_a_version(clusters):
    """The tools of opBNB's conductor send no membership version."""
    with clusters.running() as c:
        lead = c.wait_sequencer()
        other = next(n for n in c.nodes if n is not lead)
        for method in ("conductor_addServerAsNonvoter", "conductor_addServerAsVoter"):
            lead.call("conductor_removeServer", other.name)
            assert other.name not in servers(lead)
            lead.call(method, other.name, other.consensus_addr)
            assert other.name in servers(lead)


@pytest.mark.production_timing
def test_lost_majority(clusters):
    with clusters.running() as c:
        lead = c.wait_sequencer()
        others = [n for n in c.nodes if n is not lead]
        storage = lead.raft_dir / lead.name
        assert "in use by another process" in lead.ctl("force-new-cluster", str(storage), "--yes", code=1)
        # A failed commit would stay in the log, and op-node could build another block in its place.
        lead.call("conductor_pause")
        lead.node_call("admin_stopSequencer")
        for n in others:
            n.kill_tree()
        # Nothing is acknowledged any more; an operator lets the last node go on without consensus.
        for n in others:
            shutil.rmtree(n.raft_dir)
        stuck = c.head()
        lead.node_call("admin_overrideLeader")
        cl.wait_for(lambda: lead.status()["waits_for"] != "stop", 10, "a stop from before the pause to end")
        if not lead.sequencing():
            lead.node_call("admin_startSequencer", op_node_head(lead)["hash"])
        cl.wait_for(lambda: op_node_head(lead)["number"] >= stuck + 3, 20, "blocks under the override")
        lead.kill_tree()
        assert "add --yes" in lead.ctl("force-new-cluster", str(storage), code=2)
        print(lead.ctl("force-new-cluster", str(storage), "--yes").strip())
        lead.start()
        lead.wait_leading()
        assert lead.call("conductor_paused") is True
        cl.wait_for(lambda: servers(lead) == [lead.name], 10, "the only member of its own cluster")
        # Its op-node is ahead of the consensus head, which an operator says is right.
        cl.wait_for(lambda: (s := lead.try_status()) and s.get("node_head"), 20, "op-node's head to be known")
        head = op_node_head(lead)
        assert head["number"] > c.head()
        assert "no member reports" in lead.ctl("adopt-head", str(head["number"]), "0x" + "ab" * 32, "--yes", code=1)
        assert "add --yes" in lead.ctl("adopt-head", str(head["number"]), head["hash"], code=2)
        lead.ctl("adopt-head", str(head["number"]), head["hash"], "--yes")
        cl.wait_for(lambda: c.head() == head["number"], 10, "the adopted head")
        lead.ctl("resume")
        c.wait_sequencer()
        c.wait_blocks(2, 30)
        for n in others:
            n.start()
            n.wait_rpc()
            lead.call("conductor_addServerAsVoter", n.name, n.consensus_addr, 0)
            n.ctl("resume")
            caught_up(c, n)
        measure(c, "the node that was left dies in its turn", lead.kill_tree, lambda: c.wait_sequencer(20, not_this=lead))
        lead.start()
        caught_up(c, lead)
