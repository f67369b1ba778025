"""A play of `run`. 0.6.0 asks for single payloads and reports no gaps, but payloads must pass both ways."""
import shutil

from releases import cl, use
from staging import NEW, staged

SHORT_LOG = ["--raft.snapshot-threshold=8", "--raft.trailing-logs=4", "--raft.window-payloads=4"]


def payloads_pass_between_the_releases(old):
    def replace_storage(node, programs):
        node.stop()
        shutil.rmtree(node.raft_dir / node.name)
        use(node, programs)
        s.start(node)
        node.wait_consensus()

    def has_all_payloads(node):
        status = node.status()
        return status["unsafe_head"] and status["kept"]["blocks"] >= status["unsafe_head"]["number"] - 2

    with staged(flags=SHORT_LOG, sim=["--sim=last_batched=1"]) as s:
        for n in s.c.nodes:
            use(n, old)
        s.begin()
        s.c.wait_blocks(50, 60)
        for n in s.c.nodes:
            replace_storage(n, NEW)
            n.ctl("wait-ready", "--timeout", "50")
            assert has_all_payloads(n), n.status()["kept"]
            s.wait_seen(n, "ready")
            cl.wait_for(lambda n=n: all(m["suffrage"] == 0 for m in n.status()["servers"]), 30, "its vote")
        node = s.others(s.c.wait_sequencer())[0]
        replace_storage(node, old)
        cl.wait_for(lambda: has_all_payloads(node), 60, "0.6.0 to fetch from this release")


PLAYS = [payloads_pass_between_the_releases]
