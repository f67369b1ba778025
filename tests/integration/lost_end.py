"""Two of three nodes lose the end of their Raft logs while all are down. They wait for the third node, or until an
operator accepts the loss."""
import shutil
import time

import pytest

from membership import op_node_head
from support import cl

pytestmark = pytest.mark.sanitizers

BLOCK = 4096


def stop_chain(c):
    """No block is made any more, and every op-node has the newest."""
    lead = c.wait_sequencer()
    for n in c.nodes:
        n.call("conductor_pause")
    lead.node_call("admin_stopSequencer")
    cl.wait_for(lambda: {op_node_head(n)["number"] for n in c.nodes} == {c.head()}, 20, "all op-nodes to have the newest block")


def cut_end(node):
    """Shortens the newest log file by its last record, or a part of it."""
    log = max((node.raft_dir / node.name).glob("*.log"))
    data, zeros = log.read_bytes(), bytes(BLOCK)
    blocks = [i for i in range(len(data) // BLOCK) if data[i * BLOCK:(i + 1) * BLOCK] != zeros]
    with log.open("r+b") as f:
        f.truncate(blocks[-1] * BLOCK)


@pytest.mark.production_timing
def test_lost_end(clusters):
    with clusters.running() as c:
        c.wait_sequencer()
        c.wait_blocks(3, 30)
        *others, away = c.nodes
        for n in c.nodes:
            n.kill_tree()
        stuck = c.head()
        for n in others:
            cut_end(n)
            n.start()
        for n in others:
            cl.wait_for(lambda n=n: (s := n.try_status()) and s["lost_index"] > s["last_index"], 20,
                        f"{n.name} to know of its loss")
        time.sleep(12)  # no time is long enough
        for n in others:
            status = n.try_status()
            assert status["leader"]["id"] == "", status
            assert away.name in [s["id"] for s in status["servers"] if s["awaited"]], status
            assert f"reaches these nodes: {away.name}" in n.ctl("doctor", code=4)
        assert c.head() == stuck
        away.start()
        c.wait_sequencer(30)
        c.wait_blocks(3, 30)
        assert "nothing is missing" in others[0].ctl("accept-loss", "--yes", code=1)

        stop_chain(c)  # a block that only the third had would be given up, and another one acknowledged in its place
        for n in c.nodes:
            n.kill_tree()
        for n in others:
            cut_end(n)
            n.start()
        for n in others:
            cl.wait_for(lambda n=n: (s := n.try_status()) and s["lost_index"] > 0, 20, f"{n.name} to know of its loss")
            assert "add --yes" in n.ctl("accept-loss", code=2)
            assert "would be discarded" in n.ctl("accept-loss", "--dry-run") and n.status()["lost_index"]
            n.ctl("accept-loss", "--yes")
        cl.wait_for(lambda: any(cl.answers(n, "conductor_leader") for n in others), 20, "a leader without the third")
        shutil.rmtree(away.raft_dir)  # it is lost, as was said; what starts there is another node
        away.start()
        away.wait_rpc()
