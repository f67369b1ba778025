"""A play of `run` for the protection against a second sequencer."""
import signal

from releases import cl, use
from staging import NEW, scene, staged, superseded


def upgrade_beside_a_stray_node(old):
    """Release 0.6.0 has stored that it ignores a stray node, which then gets ahead. The upgrade forgets that, and
    still must not halt the chain."""
    with staged(nodes=4, sim=superseded.NO_PEERS, **superseded.TIMING) as s:
        for node in s.c.nodes:
            use(node, old)
        s.begin()
        stray = s.others(s.c.wait_sequencer())[0]
        main = s.others(stray)

        def wait_for_blocks(nodes, count):
            since_ms = scene.wall_ms()
            cl.wait_for(lambda: superseded.acknowledged(s, nodes, since_ms) >= count, 60, "new blocks")

        for node in main:
            node.kill_tree(signal.SIGSTOP)
        superseded.force(s, stray)
        cl.wait_for(lambda: cl.try_resume(stray), 30, "the stray node to be resumed")
        wait_for_blocks([stray], 2)
        stray.stop()
        for node in main:
            node.kill_tree(signal.SIGCONT)
        cl.wait_for(lambda: s.sim(main[0])["head_slot_ms"] > scene.wall_ms() - 1500 or
                    s.sim(main[1])["head_slot_ms"] > scene.wall_ms() - 1500, 60, "timely blocks")
        s.start(stray)
        cl.wait_for(lambda: all((n.raft_dir / n.name / "dismissed").exists() for n in main), 30, "the stored lists")

        for node in main:  # The chain then falls behind with each failover, and does not catch up.
            s.node_sim[node.index] = ["--sim=slow_commit_ms=700"]
            s.switch(node, slow_commit_ms=700)
        for node in main:
            node.stop()
            use(node, NEW)
            s.start(node)
            node.wait_consensus()
            wait_for_blocks(main, 4)
            leader = next(n for n in main if n.status()["role"] == "leader")
            if leader is not node:
                leader.ctl("transfer", node.name, node.consensus_addr)
            wait_for_blocks([node], 2)
        assert stray.status()["unsafe_head"]["number"] > main[-1].status()["unsafe_head"]["number"]
        assert all(n.status()["other_cluster"] and not n.status()["halt"] for n in main)


PLAYS = [upgrade_beside_a_stray_node]
