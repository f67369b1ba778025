"""Opens what each release has stored at feature level 7, which only a cluster with a replica uses.

stored/COMMIT-replica.tar.xz has the storage of three voters and a replica. `run --record` makes a missing file.
"""
import json

import stored
import stored_shadow
from releases import HERE, RELEASES, cl, use

pytestmark = stored.pytestmark


def archive_of(release):
    return HERE / f"stored/{release.commit}-replica.tar.xz"


def knowledge(node):
    known = stored_shadow.knowledge(node)
    return {**known, "replicas": [server["id"] for server in node.status()["servers"] if server["replica"]]}


def record(release, old_bin, clusters):
    """A snapshot holds the list of replicas, and the log holds a drain and a halt. One voter is killed at the end."""
    with stored.cluster(clusters, block_time_ms=250, flags=stored.SNAPSHOTS) as c:
        for node in c.nodes:
            use(node, old_bin)
        replica = c.nodes.pop()
        c.start()
        c.form()
        c.nodes.append(replica)
        replica.start(extra=["--raft.replica"])
        replica.wait_consensus()
        leader = c.wait_sequencer(30)
        leader.call("conductor_addServerAsNonvoter", replica.name, replica.consensus_addr, 0)
        cl.wait_for(lambda: all(stored.format_of(n) == 7 for n in c.nodes), 20, "format 7")
        index = leader.status()["last_index"]
        cl.wait_for(lambda: all(int(snapshot) >= index for snapshot in map(newest_snapshot, c.nodes)), 60, "snapshots")
        leader.ctl("drain", next(n.name for n in c.nodes if n is not leader))
        leader.ctl("halt", "--yes", "--reason", "an exploit")
        cl.wait_for(lambda: len({json.dumps(knowledge(n)) for n in c.nodes}) == 1, 20, "all to agree")
        (c.dir / "told.json").write_text(json.dumps(knowledge(leader)))
        c.nodes[2].kill_tree()
        c.stop()
        stored.pack(archive_of(release), c.dir, ["told.json", *(f"{n.name}/raft" for n in c.nodes)])


def newest_snapshot(node):
    return max((path.stem for path in stored.storage(node).glob("*.snap")), default="0")


def test_opens_whole(clusters):
    """The replica starts last, so the voters can know its role only from their storage."""
    for release in (release for release in RELEASES if release.level >= 7):
        with stored.cluster(clusters) as c:
            stored.unpack(archive_of(release), c.dir)
            told, (*voters, replica) = json.loads((c.dir / "told.json").read_text()), c.nodes
            assert told["replicas"] == [replica.name] and [stored.format_of(n) for n in c.nodes] == [7] * 4
            stored.start(*voters)
            for node in c.nodes:
                if node is replica:
                    node.start(extra=["--paused", "--raft.replica"])
                cl.wait_for(lambda n=node: stored_shadow.has_all_of(knowledge(n), told), 20,
                            f"{release.name}: {node.name} to know {told}")
                assert "log tail is lost" not in node.log_text()
