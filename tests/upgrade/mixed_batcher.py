"""A play of `run`. 0.6.0 knows nothing of op-batcher, but must neither disturb it nor lose the order that stops it."""
from releases import cl, use
from staging import NEW, staged


def op_batcher_runs_beside_the_old_release(old):
    def restart(node, programs):
        node.stop()
        use(node, programs)
        s.start(node)
        s.wait_ready(node)

    def lead_from(node):
        s.wait_seen(node, "ready")
        if (lead := s.c.wait_sequencer()) is not node:
            assert s.transfer(lead, node) is None
        node.ctl("wait-ready", "--leading")

    with staged(batchers={"candidates": (0, 1)}, sim=["--l1-block-time-ms=1000"]) as s:
        b, (first, second, last) = s.c.batchers, s.c.nodes
        use(last, old)
        s.begin()
        lead_from(first)
        b.wait_safe(b.wait_holder())
        running = b.running()
        lead_from(last)
        b.wait_safe(last)
        assert b.running() == running

        lead_from(first)
        first.call("conductor_stopBatcher")
        cl.wait_for(lambda: not b.running(), 10, "op-batcher to stop")
        for node in first, second:
            restart(node, old)
        lead_from(last)
        last.ctl("halt", "--yes")  # 0.6.0 writes the orders anew.
        last.ctl("resume", "--yes")
        for node in s.c.nodes:
            restart(node, NEW)
        lead_from(first)
        assert first.status()["batcher"]["state"] == "stopped" and not b.running()
        first.ctl("batcher", "start")
        b.wait_safe(b.wait_holder())


PLAYS = [op_batcher_runs_beside_the_old_release]
