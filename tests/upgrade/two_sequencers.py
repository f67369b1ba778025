"""Plays of `run` for the protection against a second sequencer. `PLAYS` are for release 0.5.0, which lacks it."""
import contextlib
import importlib
import signal
import sys

from releases import ROOT, bin_of, cl, use

sys.path.insert(0, str(ROOT / "tests/scenarios"))
scene, single, superseded, cells, judge = map(
    importlib.import_module, ("scene", "single_sequencer", "superseded", "procedures.cells", "procedures.judge"))
Clusters = importlib.import_module("clusters").Clusters
NEW = bin_of(ROOT)


@contextlib.contextmanager
def staged(**options):
    with Clusters(NEW) as clusters:
        s = scene.Scene(NEW, "upgrade", clusters.directory(), **options)
        with clusters.managing(s.c):
            yield s


def table_finds_old_forks(old):
    """The table of procedures must fail on the release that had these two defects."""
    for cell in "switch.install_others.conductor_stops", "loss_from_voter.unpause.lost_machines_return":
        with Clusters(old) as clusters:
            try:
                cells.play_cell(cell, clusters)
            except judge.Fork as fork:
                print(f"  {cell}: {fork}")
            else:
                raise AssertionError(f"{cell} finds no fork")


def old_release_obeys_a_superseded_halt(old):
    """The old cluster halts, and is then rolled back. The forced storage opens in the old release, too."""
    with staged(**superseded.TIMING) as s:
        s.begin()
        survivor, lost = superseded.recover_on_a_survivor(s)
        superseded.boot_without_peers(s, lost)
        superseded.wait_superseded(lost)
        since_ms = scene.wall_ms()
        for node in s.c.nodes:
            node.stop()
            use(node, old)
        superseded.boot_without_peers(s, lost)
        s.c.wait_leader(30)
        superseded.sequences_alone(s, survivor, 15)
        assert "would fork the chain" in lost[0].status()["halt"]["reason"] and not s.starts(since_ms)
        assert "forks the chain" in lost[0].ctl("resume", "--yes", code=1)

        for node in lost:
            node.stop()
        use(lost[0], NEW)
        lost[0].ctl("force-new-cluster", lost[0].raft_dir / lost[0].name, "--yes")
        assert (lost[0].raft_dir / lost[0].name / "former").exists()
        use(lost[0], old)
        s.start(lost[0])
        cl.wait_for(lambda: (lost[0].try_status() or {}).get("leader_ready"), 30, "the old release to lead")


def upgrade_beside_a_single_sequencer(old):
    """The old host's conductor is the last to be upgraded. Its last report says that its sequencer has stopped."""
    with staged(**single.SINGLE) as s:
        use(s.c.nodes[0], old)
        first, successor, _ = single.install(s)
        superseded.sequences_alone(s, first, 5)
        first.stop()
        superseded.sequences_alone(s, first, 15)
        use(first, NEW)
        s.start(first, bootstrap=True)
        cl.wait_for(lambda: (first.try_status() or {}).get("node_head"), 20, "the upgraded conductor")
        single.migrate(first, successor.name)
        s.finish()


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


PLAYS = table_finds_old_forks, old_release_obeys_a_superseded_halt, upgrade_beside_a_single_sequencer
