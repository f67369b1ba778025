"""Plays of `run` for the protection against a second sequencer, which release 0.5.0 lacks."""
import contextlib
import importlib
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


PLAYS = table_finds_old_forks, old_release_obeys_a_superseded_halt, upgrade_beside_a_single_sequencer
