"""doctor and the status page name the step that ends the wait of a node."""
import json
import pathlib
import re
import shutil
import urllib.request

import pytest

from support import cl

pytestmark = pytest.mark.sanitizers


def next_step(node):
    """Of doctor. The status page must have the same."""
    found = [f for f in json.loads(node.ctl("--json", "doctor", code=4)) if f["next_step"]]
    with urllib.request.urlopen(f"http://{node.host}:{node.rpc_port}/status.json", timeout=5) as answer:
        shown = json.load(answer)["next_step"]
    keys = "severity", "check", "text", "fix", "code", "runbook"
    assert [shown] == [{key: f[key] for key in keys} for f in found], (found, shown)
    return shown


def start_empty(node, **how):
    node.kill_tree()
    shutil.rmtree(node.raft_dir / node.name)
    node.start(**how)
    cl.wait_for(lambda: (s := node.try_status()) and s["role"] != "unknown" and
                all(child["state"] == "running" for child in s["children"]), 20, "all processes")


def test_joined_file(clusters):
    """The storage is emptied, and the file beside it keeps --raft.bootstrap from forming a second cluster."""
    with clusters.running(nodes=2, block_time_ms=500) as c:
        node, other = c.nodes
        node.kill_tree()
        start_empty(other)
        assert "NAME.joined" in next_step(other)["fix"]

        start_empty(node, bootstrap=True)
        cl.wait_for(lambda: node.status()["outside"], 10, "the node to say why it waits")
        step = next_step(node)
        mark = pathlib.Path(re.search(r"delete (\S+) and restart", step["text"])[1])
        assert mark == node.raft_dir / f"{node.name}.joined" and "Only if no member has a log" in step["fix"], step
        assert not node.call("conductor_leader")

        mark.unlink()
        assert node.stop() == 0
        node.start(bootstrap=True)
        node.wait_leading()
        assert node.status()["outside"] == ""
