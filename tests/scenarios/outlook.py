"""Warnings of failures that hit every sequencer at once. None of them may change readiness or leadership."""
import json
import re
import shutil
import subprocess
import time

import pytest

from incidents import metric, start_with_metrics
from safeguards import wait_finding
from scene import WitnessNode, cl, scenario, variants

GETH, RETH, OLD_RETH = 1, 2, 3
WEEK_S = 7 * 86400
SHORT_WINDOW = {"form": False, "block_time_ms": 500}
BLAMING_CODES = {"uncommitted_blocks", "leader_forked", "member_forked", "member_lagging", "split_brain"}


def problems(node):
    return {f["code"]: f for f in json.loads(node.ctl("doctor", "--json", code=None)) if f["severity"] != "ok"}


def wait_gone(node, code):
    cl.wait_for(lambda: code not in problems(node), 30, f"the end of {code} on {node.name}", 0.2)


def wait_status(node, words):
    cl.wait_for(lambda: words in node.ctl("status"), 30, f"the status of {node.name} to say {words!r}", 0.2)


@scenario(nodes=4, form=False, kinds={3: WitnessNode})
def members_disagree_about_a_fork(s):
    """Every member names the one that lacks it, even the witness, which itself needs no fork."""
    start_with_metrics(s)
    *sequencers, witness = s.c.nodes
    odd, time_s = sequencers[0], int(time.time()) + WEEK_S
    with s.no_handover():
        for node in sequencers[1:]:
            s.switch(node, jovian_time=time_s, el_jovian_time=time_s, el_kind=GETH)
        wait_status(witness, f"2 of 3 members ready; not ready: {odd.name}")
        for node in s.c.nodes:
            finding = wait_finding(node, "rollup_config_differs")
            assert finding["severity"] == "warning"
            assert f"jovian: not scheduled on {odd.name}; " in finding["text"] and "In 6 d 23 h" in finding["text"]
        assert WEEK_S - 120 < metric(odd, "rollup_config_left_seconds") <= WEEK_S
        assert odd.status()["ready_reason"] == "ready"
        s.switch(odd, jovian_time=time_s)
        wait_status(witness, f"2 of 3 members ready; unchecked: {odd.name}")
        assert "rollup_config_differs" not in problems(witness) and "execution_fork_differs" not in problems(witness)
        assert metric(witness, "rollup_config_differences") == 0


@variants(geth={"sim": [f"--sim=el_kind={GETH}"], "form": False},
          reth={"sim": [f"--sim=el_kind={RETH}"], "form": False})
def all_execution_clients_lack_a_fork(s):
    """The op-nodes agree with each other. A fork within a day is an error."""
    start_with_metrics(s)
    first, time_s = s.c.nodes[0], int(time.time()) + 3600
    with s.no_handover():
        s.switch_all(jovian_time=time_s)
        wait_status(first, "0 of 3 members ready; not ready")
        finding = wait_finding(first, "execution_fork_differs")
        assert finding["severity"] == "error" and "not scheduled in the execution client" in finding["text"]
        assert 0 < metric(first, "execution_fork_left_seconds") <= 3600
        s.switch_all(el_jovian_time=time_s)
        wait_status(first, "3 of 3 members ready")
        assert "execution_fork_differs" not in problems(first)


@scenario(form=False)
def clients_are_upgraded(s):
    """Other members show the new versions without a restart. A version that is garbage stays one short line."""
    start_with_metrics(s)
    asked, upgraded, odd = s.c.nodes
    wait_status(asked, f"{upgraded.name}: v0.0.0-sim on op-node-sim\n")
    s.switch(upgraded, release=2)
    s.switch(odd, release=-1)
    wait_status(asked, f"{upgraded.name}: v0.0.0-sim.2 on op-node-sim.2\n")
    cleaned = "?} 1??[2J?????b?" + 100 * "0"
    expected = [("v0.0.0-sim" + cleaned)[:63], ("op-node-sim" + cleaned)[:95]]
    cl.wait_for(lambda: expected in ([m["record"][f"{client}_client_version"] for client in ("consensus", "execution")]
                                     for m in asked.status()["servers"]), 30, "the cleaned versions", 0.2)
    assert metric(upgraded, 'client_info{client="consensus",version="v0.0.0-sim.2"}') == 1
    assert metric(odd, re.escape(f'client_info{{client="execution",version="{expected[1]}"}}')) == 1


@scenario()
def an_old_op_reth_only_repeats_the_fork(s):
    """Its debug_chainConfig has the fork from the genesis file, but it would not apply it."""
    old, time_s = s.c.nodes[2], int(time.time()) + WEEK_S
    for node in s.c.nodes:
        s.switch(node, jovian_time=time_s, el_jovian_time=time_s, el_kind=OLD_RETH if node is old else RETH)
    wait_status(s.c.nodes[0], f"2 of 3 members ready; not ready: {old.name}")
    assert f"execution client of {old.name}" in wait_finding(s.c.nodes[0], "execution_fork_differs")["text"]


@pytest.mark.nightly
@scenario(sim=[f"--sim=el_kind={GETH}"])
def an_execution_client_stops_telling_its_forks(s):
    """Its last answer stands through a few rejected polls, and then the member is unchecked."""
    node = s.c.nodes[0]
    s.switch(node, jovian_time=int(time.time()) + WEEK_S)
    wait_finding(node, "execution_fork_differs")
    s.switch(node, el_kind=0)
    time.sleep(15)
    assert "execution_fork_differs" in problems(node)
    cl.wait_for(lambda: f"unchecked: {node.name}" in node.ctl("status"), 60, "the last answer to be forgotten", 1)


@scenario(**SHORT_WINDOW)
def the_sequencing_window_closes_and_expires(s):
    """doctor warns before the first block is replaced, and afterwards blames no member."""
    start_with_metrics(s)
    node = s.c.nodes[1]
    s.switch_all(safe_after_blocks=2, seq_window=30)
    cl.wait_for(lambda: (node.status()["sequencing_window"] or {}).get("size") == 30, 30, "the new window")
    assert "sequencing_window_closing" not in problems(node)
    s.switch_all(last_batched=s.c.head())
    finding = wait_finding(node, "sequencing_window_closing", 120)
    assert finding["severity"] == "warning" and "are not on L1 yet" in finding["text"]
    assert metric(node, "sequencing_window_used_ratio") >= 0.66
    cl.wait_for(lambda: problems(node)["sequencing_window_closing"]["severity"] == "error", 60, "the error", 0.2)
    assert "Gave up blocks" not in node.log_text()
    assert "repair op-batcher" in wait_finding(node, "sequencing_window_expired", 60)["fix"]
    for _ in range(10):
        s.wait_moving(2)
        assert not any(BLAMING_CODES & problems(member).keys() for member in s.c.nodes)


@scenario()
def a_halt_names_the_blocks_that_are_not_on_l1(s):
    """halt, status and doctor stop doing so once the blocks are posted."""
    follower, last_batched = s.others(s.c.wait_sequencer())[0], s.c.head() + 1
    s.switch_all(safe_after_blocks=1, last_batched=last_batched)
    cl.wait_for(lambda: (follower.status()["sequencing_window"] or {}).get("safe_number") == last_batched, 30,
                "the last batch")
    s.wait_moving(3)
    said = follower.ctl("halt", "--yes")
    # halt asks the leader. The follower learns that the sequencer has stopped from the leader's next status report.
    wait_status(follower, "not on L1")
    top = follower.status()["unsafe_head"]["number"]
    halted = wait_finding(follower, "halted")
    for text in (said, follower.ctl("status"), halted["text"] + halted["fix"]):
        assert f"{top - last_batched} blocks ({last_batched + 1} to {top}) are not on L1 yet" in text
        assert " in about " in text and "keep it running until they are safe" in text
    s.switch_all(mute=1)
    cl.wait_for(lambda: all(n.status()["node_head"] is None for n in s.c.nodes), 30, "the op-nodes to be silent")
    time.sleep(1)
    assert follower.status()["sequencing_window"]["unsafe_blocks"] == top - last_batched
    s.switch_all(mute=0, last_batched=0)
    cl.wait_for(lambda: "not on L1" not in follower.ctl("status"), 30, "the blocks to be safe", 0.2)
    follower.ctl("resume", "--yes")


@scenario(form=False)
def a_follower_lacks_the_miner_api(s):
    """The leader's doctor names it from op-batcher's first call until a call succeeds, even if rpcd restarts."""
    start_with_metrics(s)
    lead = s.c.wait_sequencer()
    follower = s.others(lead)[0]
    s.switch(follower, no_miner_api=1)
    with s.no_handover():
        with pytest.raises(cl.RpcError, match="does not exist"):
            follower.call("miner_setMaxDASize", "0x0", "0x0")
        assert f"client of {follower.name} " in wait_finding(lead, "miner_api_failing")["text"]
        cl.wait_for(lambda: metric(follower, "miner_api_failing") == 1, 10, "the metric")
        follower.kill_child("rpcd")
        s.wait_moving(15)
        assert "miner_api_failing" in problems(lead)
        s.switch(follower, no_miner_api=0)
        s.wait_ready(follower)
        assert follower.call("miner_setMaxDASize", "0x0", "0x0") is True
        wait_gone(lead, "miner_api_failing")


@scenario(node_flags={2: ["--rpc.enable-proxy=false"]})
def a_follower_lacks_the_proxy(s):
    """op-batcher exits on that member's answer too, so doctor names it."""
    with pytest.raises(cl.RpcError, match="does not exist"):
        s.c.nodes[2].call("miner_setMaxDASize", "0x0", "0x0")
    assert f"of {s.c.nodes[2].name} " in wait_finding(s.c.nodes[0], "miner_api_failing")["text"]


@pytest.mark.namespaces("mount")
@scenario(form=False)
def a_followers_disk_fills(s):
    """Another program fills it, and the conductor has room to go on."""
    full, volume = s.c.nodes[2], s.c.dir / "volume"
    volume.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1g", "tmpfs", volume], check=True)
    try:
        full.raft_dir = volume / "raft"
        start_with_metrics(s)
        assert "disk_space_low" not in problems(s.c.nodes[0])
        for percent, severity in ((8, "warning"), (2, "error")):
            disk = shutil.disk_usage(volume)
            subprocess.run(["fallocate", "-l", str(disk.free - disk.total * percent // 100), volume / severity],
                           check=True)
            cl.wait_for(lambda: problems(s.c.nodes[0]).get("disk_space_low", {}).get("severity") == severity, 30,
                        f"the {severity}")
        assert f"the disk of {full.name} has only" in wait_finding(s.c.nodes[0], "disk_space_low")["text"]
        cl.wait_for(lambda: metric(full, "disk_free_bytes") < 0.03 * metric(full, "disk_capacity_bytes"), 10, "metrics")
        assert full.status()["ready_reason"] == "ready"
        (volume / "warning").unlink()
        wait_gone(s.c.nodes[0], "disk_space_low")
        s.c.stop()
    finally:
        subprocess.run(["umount", "--lazy", volume], check=True)
