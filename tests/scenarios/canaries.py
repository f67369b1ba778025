"""A changed op-node must prove by gossip that it works, before the last unchanged one is given up."""
import json
import signal
import subprocess
import time

import pytest

from local_deploy import deploy
from scene import WitnessNode, cl, scenario

OPTIONS = {"block_time_ms": 500, "sim": ["--sim=no_sync=1"]}
WRONG_KEY, NEW_KEY = ["--sim=gossip_drop_out=100"], ["--sim=gossip_drop_out=0"]


def expect_deploy(s, key, code, nodes=None, **options):
    actual, said, restarted = deploy(s, dict.fromkeys(nodes or s.c.nodes, key), **options)
    assert actual == code, said
    return said, restarted


@scenario(**OPTIONS)
def deploy_stops_a_wrong_key_at_the_first_host(s):
    """A rerun tests the same host again, and a corrected key reaches all."""
    lead = s.c.wait_sequencer()
    said, [first] = expect_deploy(s, WRONG_KEY, 1)
    assert f"the canary {first.name} has failed" in said and s.c.wait_sequencer() is lead, said
    said, restarted = expect_deploy(s, WRONG_KEY, 1)
    assert f"the canary {first.name} has failed" in said and not restarted and s.c.wait_sequencer() is lead, said
    said, restarted = expect_deploy(s, NEW_KEY, 0)
    assert restarted[0] is first and len(restarted) == 3 and said.count("has passed") == 1, said
    with s.no_handover():
        assert expect_deploy(s, NEW_KEY, 0)[1] == []


@pytest.mark.smoke
@scenario(**OPTIONS)
def deploy_tests_a_single_changed_host(s):
    """Leadership returns afterwards, and a rerun tests a failed host again. A drained host changes without a test."""
    lead = s.c.wait_sequencer()
    node = s.others(lead)[0]
    assert f"{node.name}: has passed" in expect_deploy(s, NEW_KEY, 0, [node])[0] and s.c.wait_sequencer() is lead
    for restarted in ([node], []):
        assert expect_deploy(s, WRONG_KEY, 1, [node])[1] == restarted and s.c.wait_sequencer() is lead
    lead.ctl("drain", node.name)
    with s.no_handover():
        assert "because it may not lead" in expect_deploy(s, NEW_KEY, 0, [node])[0]


@scenario(**{**OPTIONS, "block_time_ms": 2000}, node_sim={1: WRONG_KEY}, kinds={2: WitnessNode})
def deploy_is_interrupted_while_its_canary_leads(s):
    """Nobody publishes when the second run begins, but that is no reason to change the only other sequencer."""
    good, changed, _ = s.c.nodes
    for _ in range(2):
        changed.ctl("transfer", changed.name)
        s.c.wait_sequencer(not_this=good)
        assert expect_deploy(s, WRONG_KEY, 1, [good, changed])[1] == [] and s.c.wait_sequencer() is good


@scenario(**OPTIONS)
def deploy_repairs_a_cluster_that_publishes_nothing(s):
    """Without the canary, a wrong key reaches every host. Nothing then keeps the right one out."""
    assert len(expect_deploy(s, WRONG_KEY, 0, needs_canary=False)[1]) == 3
    said, restarted = expect_deploy(s, NEW_KEY, 0)
    assert len(restarted) == 3, said
    s.c.wait_sequencer().ctl("wait-ready", "--publishing")


@scenario(**OPTIONS, node_sim={1: WRONG_KEY, 2: WRONG_KEY})
def a_rolling_restart_needs_gossip(s):
    """The restarted op-nodes commit blocks for the whole grace period, but publish none."""
    lead = s.c.nodes[0]
    lead.ctl("transfer", lead.name)
    pid = s.sim(lead)["pid"]
    said = lead.ctl("node", "restart", "--rolling", "--yes", "--grace", "0", code=1)
    assert "received its blocks by gossip" in said and s.sim(lead)["pid"] == pid, said
    assert s.c.wait_sequencer() is lead


@scenario(**OPTIONS)
def an_interrupted_rolling_restart_is_repeated(s):
    """The second run restarts no op-node before the new leader has passed a grace period."""
    old = s.c.wait_sequencer()
    pid = s.sim(old)["pid"]
    words = [s.c.bin_dir / "conductorctl", "--rpc", f"http://127.0.0.1:{old.rpc_port}", "node", "restart", "--rolling",
             "--yes", "--grace", "60"]
    for _ in range(2):
        s.wait_ready(*s.c.nodes)
        with subprocess.Popen(words, stdout=subprocess.PIPE, text=True) as command:
            assert any("leads, and must" in line for line in command.stdout)
            command.send_signal(signal.SIGINT)
            command.communicate(timeout=30)
        assert s.sim(old)["pid"] == pid
    old.ctl("node", "restart", "--rolling", "--yes", "--grace", "1")
    assert s.sim(old)["pid"] != pid


@scenario(**OPTIONS)
def a_broken_signer_is_reported_until_its_repair(s):
    """Neither time nor a resume ends the report, and it blocks nothing. Publishing or a restart of op-node ends it."""
    broken = s.c.wait_sequencer()
    other = s.others(broken)[0]

    def advice():
        report = json.loads(other.ctl("doctor", "--json", code=None))
        return next((f["fix"] for f in report if f["code"] == "publishing_suspected"), "")

    def break_signer():
        broken.ctl("wait-ready", "--publishing")
        s.switch(broken, gossip_drop_out=100)
        assert "lost leadership" in broken.ctl("wait-ready", "--publishing", code=4)
        cl.wait_for(advice, 15, "doctor to name the signer")

    break_signer()
    other.ctl("resume", "--all")
    time.sleep(40)
    assert f"conductorctl transfer {broken.name}" in advice()
    assert f"not {broken.name} (did not publish" in " ".join(other.ctl("status").split())
    broken.ctl("wait-ready")
    s.switch(broken, gossip_drop_out=0)
    assert "nothing to do" not in other.ctl("transfer", broken.name, "--if-healthy")
    cl.wait_for(lambda: not advice(), 15, "a published block to end the report")
    break_signer()
    broken.ctl("node", "restart", "--yes")
    cl.wait_for(lambda: not advice(), 15, "the restart to end the report")
