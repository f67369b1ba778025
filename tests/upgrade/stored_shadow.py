"""Opens what each release has stored at feature level 6, which only shadow mode uses.

stored/COMMIT-on.tar.xz has the storage of three members after a hand-back, and stored/COMMIT-off.tar.xz after a further
takeover. `run --record` makes the missing files.
"""
import contextlib
import fcntl
import importlib
import json
import sys

import stored
from releases import HERE, RELEASES, ROOT, cl, use

sys.path.insert(0, str(ROOT / "tests/scenarios"))
scene, shadow = map(importlib.import_module, ("scene", "shadow"))

pytestmark = stored.pytestmark

SWITCHES = {"on": ["take-over", "hand-back"], "off": ["take-over", "hand-back", "take-over"]}


def archive_of(release, mode):
    return HERE / f"stored/{release.commit}-{mode}.tar.xz"


def knowledge(node):
    """Reads only the status, because a shadow forwards the methods of the Go op-conductor."""
    cl.wait_for(lambda: (s := node.try_status()) and s["leader"]["id"] and s["applied_index"] == s["last_index"] > 0,
                40, f"{node.name} to apply its log")
    status = node.status()
    return {**{key: status[key] for key in ("cluster_id", "unsafe_head", "window", "halt", "drained")},
            "retained": status["kept"]["blocks"], "mode": (status["shadow"] or {"mode": "off"})["mode"],
            "members": [[server["id"], server["addr"], server["suffrage"]] for server in status["servers"]]}


def has_all_of(known, told):
    """A later release may add fields to an object, but must keep each field that an earlier one has told."""
    if isinstance(known, dict) and isinstance(told, dict):
        return all(key in known and has_all_of(known[key], told[key]) for key in told)
    return known == told


@contextlib.contextmanager
def shadowing(clusters, programs, ports=()):
    """Yields a trial beside the stand-in for Go, in which each conductor runs its entry of `programs`."""
    s = scene.Scene(clusters.bin_dir, "upgrade", clusters.directory(), payload_bytes=300, flags=stored.SNAPSHOTS,
                    **shadow.UNMANAGED)
    for node, own in zip(s.c.nodes, programs):
        use(node, own)
    for node, port in zip(s.c.nodes, ports):
        node.consensus_port = port
    with clusters.managing(s.c), shadow.shadowing(s) as trial:
        yield trial
        s.finish()


def record(release, old_bin, clusters):
    for mode, switches in SWITCHES.items():
        if archive_of(release, mode).exists():
            continue
        with open(stored.PORTS_LOCK, "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            with shadowing(clusters, [old_bin] * 3, stored.PORTS) as trial:
                record_switches(trial, switches, archive_of(release, mode))


def record_switches(trial, switches, archive):
    """A snapshot holds the first takeover, and the log the later switches. One member is killed at the end."""
    c = trial.s.c
    for command in switches:
        trial.switch(command)
        cl.wait_for(lambda: all(list(stored.storage(n).glob("*.snap")) for n in c.nodes), 60, "snapshots")
    trial.ctl(c.nodes[0], "drain", trial.s.others(trial.active())[0].name)
    if switches[-1] == "take-over":
        trial.ctl(c.nodes[0], "halt", "--yes", "--reason", "an exploit")
    cl.wait_for(lambda: len({json.dumps(knowledge(n)) for n in c.nodes}) == 1, 20, "all to agree")
    (c.dir / "told.json").write_text(json.dumps(knowledge(c.nodes[0])))
    c.nodes[2].kill_tree()
    c.stop()
    stored.pack(archive, c.dir, ["told.json", *(f"{n.name}/raft" for n in c.nodes)])


def test_opens_whole(clusters):
    for release, mode in ((release, mode) for release in RELEASES if release.level >= 6 for mode in SWITCHES):
        with stored.cluster(clusters) as c:
            stored.unpack(archive_of(release, mode), c.dir)
            told, voters = json.loads((c.dir / "told.json").read_text()), c.nodes[:3]
            assert told["mode"] == mode and [stored.format_of(n) for n in voters] == [6] * 3
            stored.start(*voters)
            for node in voters:
                cl.wait_for(lambda n=node: has_all_of(knowledge(n), told), 20,
                            f"{release.name}: {node.name} to know {told}")
                assert "log tail is lost" not in node.log_text()
