"""Opens what each release has stored.

stored/COMMIT.tar.xz has the storage of three members, and what that release said of it. `run --record` makes the
file of a new release. Never make an old one again: it is the evidence.
"""
import contextlib
import fcntl
import functools
import hashlib
import importlib
import json
import os
import pathlib
import shutil
import struct
import subprocess
import tempfile
import time

import pytest

from releases import HERE, RELEASES, cl, run, use

# Without op-nodes, each election waits for six election timeouts.
# The tests share fixed ports, and waiting for those inside a test would count against its timeout.
pytestmark = [pytest.mark.sanitizers, pytest.mark.production_timing, pytest.mark.xdist_group("stored_ports")]

hard_forks = importlib.import_module("hard_forks")

# The addresses of the members are in the log, so they are fixed. No other test uses these.
PORTS = (14901, 14902, 14903, 14904)
PORTS_LOCK = pathlib.Path(tempfile.gettempdir()) / f"op-conductor-stored-{os.getuid()}"
SNAPSHOTS = ["--raft.snapshot-interval=1s", "--raft.snapshot-threshold=32", "--raft.trailing-logs=4"]
EXIT_CONFIG = 78
BLOCK = 4096


def archive_of(release):
    return HERE / f"stored/{release.commit}.tar.xz"


@functools.cache
def unpacked(archive):
    """Unpacks an archive once. Nearly all of its 250 MB are zeros, which become holes so that copies are cheap."""
    directory = tempfile.TemporaryDirectory(prefix="op-conductor-test-")
    unpack(archive, directory.name)
    subprocess.run(["find", directory.name, "-type", "f", "-size", "+1M", "-exec", "fallocate", "--dig-holes", "{}",
                    ";"], check=True)
    return directory


def pack(archive, directory, names):
    # Holes for the zeros, so that the test need not write them.
    subprocess.run(["find", *names, "-type", "f", "-exec", "fallocate", "--dig-holes", "{}", ";"], cwd=directory,
                   check=True)
    subprocess.run(["tar", "-cJf", archive, "--sparse", "--owner=0", "--group=0", "--numeric-owner", *names],
                   cwd=directory, check=True)


def unpack(archive, directory):
    subprocess.run(["tar", "-xJf", archive, "--no-same-owner", "-C", directory], check=True)


@contextlib.contextmanager
def cluster(clusters, release=None, sparse=True, **options):
    """Three voters and a standby at the fixed addresses, not started, with the storage of that release."""
    with open(PORTS_LOCK, "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        with clusters.unstarted(nodes=4, payload_bytes=300, **options) as c:
            if release and sparse:
                subprocess.run(["cp", "-aT", unpacked(archive_of(release)).name, c.dir], check=True)
            elif release:
                unpack(archive_of(release), c.dir)
            for node, port in zip(c.nodes, PORTS):
                node.consensus_port = port
            c.told = json.loads((c.dir / "told.json").read_text()) if release else None
            yield c
            running = [n for n in c.nodes if n.running()]
            c.stop()
            assert all(n.process.returncode in (0, EXIT_CONFIG) for n in running), "a node did not stop in order"


def storage(node):
    return node.raft_dir / node.name


def format_of(node):
    """The version in the identity file. Formats 1 and 2 both have a 1 there."""
    return struct.unpack_from("<I", (storage(node) / "identity").read_bytes(), 8)[0]


def knowledge(node):
    """What the log holds, once this member has applied all of it."""
    cl.wait_for(lambda: (s := node.try_status()) and s["leader"]["id"] and s["applied_index"] == s["last_index"] > 0,
                40, f"{node.name} to apply its log")
    status = node.status()
    return {"cluster": status["cluster_id"][:16], "head": status["unsafe_head"], "window": status["window"],
            "members": node.call("conductor_clusterMembership"), "payload": node.call("conductor_latestUnsafePayload")}


def events(node):
    """Without the sentence, which is made anew for each answer."""
    return [{k: v for k, v in e.items() if k != "what"} for e in node.call("conductor_events", 0, 1000)["events"]]


def commit_record_v2(leader):
    block = hard_forks.child_of(leader.call("conductor_latestUnsafePayload"), 70_000)
    leader.call("conductor_commitUnsafePayload", block)
    return block


def record(release, old_bin, clusters):
    """The release stores snapshots, a standby, a change of leader and an L1 reorg. One member is killed at the end."""
    with cluster(clusters, block_time_ms=250, flags=SNAPSHOTS, sim_extra=["--l1-block-time-ms=1000"]) as c:
        standby = c.nodes.pop()
        for node in (*c.nodes, standby):
            use(node, old_bin)
        c.start()
        c.form()
        standby.start()
        standby.wait_rpc()
        c.wait_sequencer(30).call("conductor_addServerAsNonvoter", standby.name, standby.consensus_addr, 0)
        standby.stop()
        cl.wait_for(lambda: all(list(storage(n).glob("*.snap")) for n in c.nodes), 60, "snapshots")
        for node in sorted(c.nodes, key=lambda n: n is c.leader()):  # what follows must stay in the log
            node.stop()
            node.start(extra=["--raft.snapshot-threshold=10000"])
            c.wait_blocks(8, 30)
        c.reorg_l1(3)
        cl.wait_for(lambda: all("Gave up blocks" in n.log_text() for n in c.nodes), 60, "a rewind")
        c.wait_blocks(8, 60)
        leader = c.wait_sequencer()
        for node in c.nodes:
            node.call("conductor_pause")
        leader.node_call("admin_stopSequencer")
        commit_record_v2(leader)
        cl.wait_for(lambda: len({json.dumps(knowledge(n)) for n in c.nodes}) == 1, 20, "all to agree")
        told = {"knowledge": knowledge(leader), "events": {n.name: events(n) for n in c.nodes}}
        (c.dir / "told.json").write_text(json.dumps(told))
        c.nodes[0].stop()
        c.nodes[1].stop()
        c.nodes[2].kill_tree()
        assert run(old_bin / "conductorctl", "backup", storage(c.nodes[0]), c.dir / "backup").returncode == 0
        pack(archive_of(release), c.dir, ["told.json", *(f"{n.name}/raft" for n in c.nodes), "backup"])


def start(*nodes):
    """Paused, because the simulated op-nodes are new and know nothing of the stored chain."""
    for node in nodes:
        node.start(extra=["--paused"])


def refusal(node):
    """Starts a node that must end by itself. Returns its log."""
    node.log_path.unlink(missing_ok=True)
    start(node)
    assert node.process.wait(60) == EXIT_CONFIG, node.log_text()
    return node.log_text()


def fingerprint(directory):
    return {p.name: (p.stat().st_size, p.stat().st_mtime_ns, hashlib.sha256(p.open("rb").read(1 << 20)).hexdigest())
            for p in directory.iterdir()}


def patch(path, offset, data):
    with open(path, "r+b") as file:
        file.seek(offset)
        file.write(data)


def record_offsets(log):
    data = log.open("rb").read(1 << 22)
    return [at for at in range(0, len(data), BLOCK) if data[at:at + 4] == data[:4]]


def test_opens_whole(clusters):
    for release in RELEASES:
        with cluster(clusters, release, sparse=False) as c:
            voters = c.nodes[:3]
            for _ in ("as the release has left it", "after the migration"):
                start(*voters)
                for node in voters:
                    knows = knowledge(node)
                    assert knows == c.told["knowledge"], f"{release.name}: {node.name} knows {knows}"
                    before = c.told["events"][node.name]
                    now = [{key: event[key] for key in old} for old, event in zip(before, events(node))]
                    assert now == before, f"{release.name}: {node.name} has lost events"
                    assert "log tail is lost" not in node.log_text(), f"{release.name}: {node.name} misses something"
                assert c.stop()[:3] == [0, 0, 0]
            (storage(voters[0]) / "end").unlink()
            assert "/end (last log position) is missing" in refusal(voters[0])


def test_format_3_comes_with_level_3(clusters):
    """The standby, which never answers, holds the level. Afterwards the old window is kept as blocks."""
    def assert_whole(node):
        knows = knowledge(node)
        assert all(knows[key] == c.told["knowledge"][key] for key in ("head", "window", "payload")), knows
        cl.wait_for(lambda: node.status()["kept"]["blocks"] >= knows["window"]["payloads"], 20, "the kept blocks")

    with cluster(clusters, RELEASES[1], flags=[*SNAPSHOTS, "--raft.max-level=3"]) as c:
        voters, first = c.nodes[:3], c.nodes[0]
        start(*voters)
        assert all(knowledge(n) and format_of(n) == 1 for n in voters)
        leader = next(n for n in voters if n.name == first.status()["leader"]["id"])
        leader.call("conductor_removeServer", c.nodes[3].name, 0)
        cl.wait_for(lambda: all(format_of(n) == 3 for n in voters), 20, "format 3")
        index = leader.status()["last_index"]
        cl.wait_for(lambda: int(max(storage(first).glob("*.snap")).stem) >= index, 20, "a snapshot of level 3")
        assert c.stop()[:3] == [0, 0, 0]
        first.ctl("backup", storage(first), c.dir / "copy")
        shutil.rmtree(storage(first))
        first.ctl("restore", c.dir / "copy", storage(first))
        first.ctl("force-new-cluster", storage(first), "--yes")
        start(first)
        assert_whole(first)


def test_format_4_comes_with_level_4(clusters):
    """From format 3. The blocks stay whole, and a backup has the halt."""
    with cluster(clusters, RELEASES[1], flags=SNAPSHOTS) as c:
        voters, first = c.nodes[:3], c.nodes[0]
        for level in (3, 4):
            for n in voters:
                use(n, clusters.bin_dir, OP_CONDUCTOR_RAFT_MAX_LEVEL=str(level))
            start(*voters)
            assert all(knowledge(n) for n in voters)
            leader = c.wait_leader()
            leader.call("conductor_removeServer", c.nodes[3].name, 0)
            cl.wait_for(lambda: all(format_of(n) == level for n in voters), 20, f"format {level}")
            if level == 4:
                leader.call("conductor_halt", "an exploit")
            index = leader.status()["last_index"]
            cl.wait_for(lambda: int(max(storage(first).glob("*.snap")).stem) >= index, 20, "a snapshot")
            assert c.stop()[:3] == [0, 0, 0]
        first.ctl("backup", storage(first), c.dir / "copy")
        shutil.rmtree(storage(first))
        first.ctl("restore", c.dir / "copy", storage(first))
        first.ctl("force-new-cluster", storage(first), "--yes")
        start(first)
        knows = knowledge(first)
        assert all(knows[key] == c.told["knowledge"][key] for key in ("head", "window", "payload")), knows
        assert first.status()["halt"]["reason"] == "an exploit"


def test_format_5_comes_with_level_5(clusters):
    """From format 4 as dec5e6c stored it. Blocks and halt stay, also in the first snapshot of the new format."""
    with cluster(clusters, RELEASES[2], flags=SNAPSHOTS) as c:
        voters, first = c.nodes[:3], c.nodes[0]
        start(*voters)
        assert all(knowledge(n) and format_of(n) == 4 for n in voters)
        halt, leader = first.status()["halt"], c.wait_leader()
        leader.call("conductor_removeServer", c.nodes[3].name, 0)
        cl.wait_for(lambda: all(format_of(n) == 5 for n in voters), 20, "format 5")
        index = leader.status()["last_index"]
        cl.wait_for(lambda: int(max(storage(first).glob("*.snap")).stem) >= index, 20, "a snapshot of level 5")
        assert c.stop()[:3] == [0, 0, 0]
        start(*voters)
        knows = knowledge(first)
        assert all(knows[key] == c.told["knowledge"][key] for key in ("head", "window", "payload")), knows
        assert halt and first.status()["halt"] == halt
        cl.wait_for(lambda: first.status()["kept"]["blocks"] == knows["head"]["number"], 20, "the retained payloads")


def test_record_2_comes_with_level_5(clusters):
    """On top of the records that dec5e6c stored. The block stays whole in a snapshot and in a backup."""
    with cluster(clusters, RELEASES[2], flags=SNAPSHOTS) as c:
        voters = c.nodes[:3]
        start(*voters)
        assert all(knowledge(n) for n in voters)
        leader = c.wait_leader()
        answer = hard_forks.payloads.commit(leader, hard_forks.child_of(c.told["knowledge"]["payload"], 70_000))
        assert "feature level 4" in answer["error"]["message"] and format_of(leader) == 4, answer
        leader.call("conductor_removeServer", c.nodes[3].name, 0)
        cl.wait_for(lambda: format_of(leader) == 5, 20, "format 5")
        block, index = commit_record_v2(leader), leader.status()["last_index"]
        cl.wait_for(lambda: int(max(storage(leader).glob("*.snap")).stem) >= index, 20, "a snapshot")
        assert c.stop()[:3] == [0, 0, 0]
        leader.ctl("backup", storage(leader), c.dir / "copy")
        shutil.rmtree(storage(leader))
        leader.ctl("restore", c.dir / "copy", storage(leader))
        leader.ctl("force-new-cluster", storage(leader), "--yes")
        start(leader)
        assert knowledge(leader)["payload"] == block


def test_losses_are_noticed(clusters):
    for release in RELEASES:
        with cluster(clusters, release) as c:
            first, second, third = c.nodes[:3]
            (storage(first) / "meta").unlink()
            assert "storage is damaged" in refusal(first)
            for path in storage(second).glob("*.log"):
                path.unlink()
            if release.level >= 2:
                (storage(third) / "end").unlink()
                assert "storage is damaged" in refusal(third)
            start(second)
            cl.wait_for(lambda: "log tail is lost" in second.log_text() or "storage is damaged" in second.log_text(),
                        30, f"{release.name}: the missing log to be noticed")


def test_a_cut_log_elects_no_shorter_one(clusters):
    """Format 1 does not say how much was cut off. The second member stands for one that lagged by three entries."""
    for release, size in ((RELEASES[0], 0), (RELEASES[0], 2 * BLOCK + 100), *((r, 0) for r in RELEASES[1:])):
        with cluster(clusters, release) as c:
            cut, lagging, whole = c.nodes[:3]
            os.truncate(max(storage(cut).glob("*.log")), size)
            if release is RELEASES[0]:
                assert "log tail is lost" in cut.ctl("backup", storage(cut), c.dir / "copy", code=1)
            log = max(storage(lagging).glob("*.log"))
            patch(log, record_offsets(log)[-3], bytes(1 << 20))
            start(cut, lagging)

            def awaited():
                status = cut.try_status() or {"servers": []}
                return [s["id"] for s in status["servers"] if s.get("awaited")]

            def has_refused():
                return awaited() == [whole.name] or cut.process.poll() == EXIT_CONFIG

            cl.wait_for(has_refused, 30, f"{release.name}: the cut log to wait for the whole one")
            time.sleep(1.5)  # five election timeouts
            assert not lagging.status()["leader"]["id"], f"{release.name}: a log without the newest blocks leads"
            start(whole)
            assert knowledge(whole) == c.told["knowledge"]
            for node in (n for n in (cut, lagging) if n.running()):
                cl.wait_for(lambda n=node: knowledge(n) == c.told["knowledge"] and n.status()["lost_index"] == 0, 30,
                            f"{release.name}: {node.name} to get its entries back")


def test_an_interrupted_migration_is_repeated(clusters):
    with cluster(clusters, RELEASES[0]) as c:
        (storage(c.nodes[0]) / "end.tmp").write_bytes(b"half")
        (storage(c.nodes[1]) / "end").write_bytes(bytes(100))
        start(*c.nodes[:2])
        assert knowledge(c.nodes[0]) == knowledge(c.nodes[1]) == c.told["knowledge"]


def test_what_is_too_new_stays_untouched(clusters):
    with cluster(clusters, RELEASES[-1]) as c:
        first, second, third = c.nodes[:3]
        patch(storage(first) / "identity", 8, struct.pack("<I", 73) + bytes(300))  # a later one may be longer
        patch(max(storage(second).glob("*.snap")), 8, struct.pack("<I", 73))
        for node in (first, second):
            (storage(node) / "unknown.tmp").write_text("a later release may need this")
            before = fingerprint(storage(node))
            said = [refusal(node), node.ctl("force-new-cluster", storage(node), "--yes", code=1),
                    node.ctl("backup", storage(node), c.dir / "copy", code=1)]
            for text in said:
                assert "version 73" in text and "later release" in text, text
                assert "empty" not in text and "damaged" not in text, text
            assert fingerprint(storage(node)) == before and not list(c.dir.glob("copy*"))


def test_backups_are_restored(clusters):
    """Of each release: its own backup if it could make one, else one that today's programs make of its storage."""
    for release in RELEASES:
        with cluster(clusters, release) as c:
            node, backup = c.nodes[0], c.dir / "backup"
            if not backup.exists():
                before = fingerprint(storage(node))
                assert "checked" in node.ctl("backup", storage(node), backup)
                assert fingerprint(storage(node)) == before
            assert "exists already" in node.ctl("backup", storage(node), backup, code=2)
            assert "move it away" in node.ctl("restore", backup, storage(node), code=1)
            assert f"DIR/{node.name}" in node.ctl("restore", backup, node.raft_dir / "other", code=2)
            assert "not the storage directory" in node.ctl("restore", node.raft_dir, storage(node), code=2)
            old_uuid = (storage(node) / "identity").read_bytes()[16:32]
            shutil.rmtree(storage(node))
            node.ctl("restore", backup, f"{storage(node)}/")
            assert (storage(node) / "identity").read_bytes()[16:32] != old_uuid, "it could vote twice"
            node.ctl("force-new-cluster", storage(node), "--yes")
            start(node)
            knows = knowledge(node)
            assert all(knows[key] == c.told["knowledge"][key] for key in ("head", "window", "payload")), knows
            assert "checked" in node.ctl("backup", storage(node), c.dir / "copy")
            node.stop()
            log = min(backup.glob("*.log"))  # from format 3 on, recovery skips the entries that a snapshot covers
            patch(log, record_offsets(log)[1 if release.level < 3 else -3] + 70, b"damage")
            shutil.rmtree(storage(node))
            said = node.ctl("restore", backup, storage(node), code=1)
            assert "damaged" in said and f"copy of {backup} " in said, said
            assert not [p for p in node.raft_dir.iterdir() if p.is_dir()], "a damaged copy was left"
