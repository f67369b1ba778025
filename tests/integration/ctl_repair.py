"""conductorctl where containers run: names are long, volumes get lost, and conductors exit."""
import re
import shutil
import time

import pytest

from support import cl

pytestmark = pytest.mark.sanitizers


def test_lost_volume(clusters):
    """The node with --raft.bootstrap loses its volume, and forms a cluster of its own."""
    with clusters.running(payload_bytes=1000) as c:
        first, second, _ = c.nodes
        members = [f"{n.name}={n.consensus_addr}@{n.host}:{n.rpc_port}" for n in c.nodes]
        first.stop()
        c.wait_sequencer(not_this=first)
        begin = time.monotonic()
        assert "If it has exited" in second.ctl("bootstrap", *members, code=3)
        assert time.monotonic() - begin < 20
        shutil.rmtree(first.raft_dir)
        # At another address, so that the leader cannot bring it back by itself.
        first.start(bootstrap=True, extra=["--consensus.port=0"])
        first.wait_leading()
        text = first.ctl("bootstrap", *reversed(members), code=1)
        assert "as it is" in text and "storage" not in text, text
        first.stop()
        first.start(bootstrap=True)
        first.wait_rpc()
        assert "a cluster of 3" in second.ctl("bootstrap", *members)
        # The leader needs only a majority to answer, so this node may hear of the change later.
        cl.wait_for(lambda: len(first.status()["servers"]) == 3, 10, f"{first.name} to know all members")
        first.ctl("wait-ready", "--timeout", "20")
        long_names(c, first)


def long_names(c, node):
    lead = c.wait_sequencer()
    node.stop()
    lead.ctl("remove", node.name, "--yes")
    name = "op-conductor-0.op-conductor.sequencers.svc.cluster.local"
    node.start(extra=[f"--raft.server.id={name}"])
    node.wait_rpc()
    lead.ctl("add-voter", name, node.consensus_addr)
    for command in ("status", "members"):
        rows = [line for line in lead.ctl(command).splitlines() if re.match(r"\S+ +(\S+:\d+ +)?voter\b", line)]
        assert len(rows) == 3 and len({row.index(" voter") for row in rows}) == 1, rows
