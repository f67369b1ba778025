"""What single commands and findings must say or permit, beyond what the table in degraded/ can judge."""
import json
import shutil
import subprocess
import time

import certificates
from degraded import consistency
from degraded.states import slow_disk
from scene import WitnessNode, cl, scenario, variants, wall_ms
from shadow import UNMANAGED, refusal, shadowing

NO_OTHER_SOURCE = ["--sim=safe_after_blocks=4000", "--sim=no_sync=1"]


def wait_finding(node, code, timeout=30):
    def find():
        return next((f for f in json.loads(node.ctl("doctor", "--json", code=None)) if f["code"] == code), None)

    return cl.wait_for(find, timeout, f"doctor on {node.name} to report {code}", 0.2)


@scenario(**UNMANAGED, sim=NO_OTHER_SOURCE)
def a_forced_hand_back_waives_only_the_blocks(s):
    """The command and the method name the blocks that only the leader's op-node has. Force overrides no drain."""
    with shadowing(s) as t:
        t.switch("take-over")
        lead, followers = t.active(), s.others(t.active())
        t.ctl(lead, "drain", followers[0].name)
        for n in followers:
            s.switch(n, el_syncing=1, ignore_posted=1, gossip_drop_in=100)
        s.wait_moving(12)
        assert "is drained" in t.ctl(lead, "shadow", "hand-back", "--yes", "--force", code=1)
        t.ctl(lead, "undrain", followers[0].name)
        assert "acknowledged blocks" in refusal(lambda: lead.call("conductor_handBack"))
        assert "add --force" in t.ctl(lead, "shadow", "hand-back", "--yes", code=1)
        assert "acknowledged blocks" in t.ctl(lead, "shadow", "hand-back", "--yes", "--force")
        t.assert_in_charge("go")


@scenario(**UNMANAGED)
def a_hand_back_waits_for_all_members(s):
    """A follower freezes too shortly before for any check to see it. Under Go, doctor says what its absence risks."""
    with shadowing(s) as t:
        t.switch("take-over")
        t.wait_switchable("off")
        lead, absent = t.active(), s.others(t.active())[0]
        absent.freeze()
        for _ in ("cancelled", "refused"):
            assert "If a switch is not possible" in t.ctl(lead, "shadow", "hand-back", "--yes", "--force", code=1)
            t.assert_in_charge("us")
        absent.kill_tree()
        t.revive(absent)
        t.wait_switchable("off")
        t.switch("hand-back")
        absent.stop()
        assert absent.name in wait_finding(lead, "shadow_down")["text"]


@scenario(**UNMANAGED)
def a_slow_disk_delays_no_hand_back(s):
    """A follower stores the hand-back only after its deadline, and resumes its Go conductor late."""
    disk = slow_disk.SlowDisk(s.c.nodes[2])
    with shadowing(s) as t:
        t.switch("take-over")
        disk.set(1200)
        s.wait_moving(4)
        assert "Go op-conductor is in charge" in t.ctl(t.active(), "shadow", "hand-back", "--yes", code=None)
        disk.set(0)
        t.assert_in_charge("go")


@scenario(**{**UNMANAGED, "block_time_ms": 200})
def switches_on_a_fast_chain(s):
    """The followers' reported heads are several blocks old, which is no obstacle. A demotion is pointed out."""
    with shadowing(s) as t:
        for command in ("take-over", "hand-back") * 4 + ("take-over",):
            t.switch(command)
        t.ctl(t.active(), "demote", s.others(t.active())[0].name, "--yes")
        assert "Demote it in both clusters" in t.ctl(t.active(), "shadow", "hand-back", "--yes")


@variants(**dict.fromkeys(("kept", "taken_back"), {"block_time_ms": 500, "sim": NO_OTHER_SOURCE}))
def an_operators_rewind_is(s):
    """The only op-node with the operator's head is down when the halt ends. The chain waits for it, and doctor prints
    the command that brings the discarded blocks back instead."""
    s.wait_moving(8)
    node = s.c.wait_sequencer()
    node.ctl("halt", "--yes")
    node.ctl("pause")
    old_head = s.c.head()
    s.switch(node, rewind=5)
    head = cl.wait_for(lambda: (h := node.status()["node_head"])["number"] < old_head - 1 and h, 10, "the lower head")
    node.ctl("adopt-head", str(head["number"]), head["hash"], "--force", "--yes")
    node.ctl("node", "stop", "--yes")
    since_ms = wall_ms()
    node.ctl("resume", code=None)
    fix = wait_finding(node, "op_nodes_diverged", 60)["fix"]
    time.sleep(3)
    assert s.c.head() == head["number"] and not s.c.journal_events("acknowledged", since_ms)
    is_kept = s.name.endswith("kept")
    if is_kept:
        node.ctl("node", "start")
    else:
        node.ctl(*fix.partition("look at conductorctl ")[2].partition(" --dry-run")[0].split(), "--yes")
    first = cl.wait_for(lambda: s.c.journal_events("acknowledged", since_ms), 60, "the next block")[0]
    assert first["number"] == (head["number"] if is_kept else old_head) + 1, first


@scenario(form=False, block_time_ms=500)
def unprintable_names_work_in_commands(s):
    """Both the real name and the one that the status shows select a member."""
    names = ["\u200eone", "tw\udce9", "-th\x9bree\u2028"]  # The second is not UTF-8.
    for node, name in zip(s.c.nodes, names):
        s.node_flags[node.index] = [f"--raft.server.id={name}"]
    s.start_all()
    s.c.nodes[0].wait_leading()
    members = [f"{name}={n.consensus_addr}@127.0.0.1:{n.rpc_port}" for name, n in zip(names, s.c.nodes)]
    s.c.nodes[0].ctl("bootstrap", "--", *members)
    s.wait_moving(2)
    for node, name in zip(s.c.nodes * 2, [*names, "?one", "tw?", "-th?ree?"]):
        asked = s.others(node)[0]
        asked.ctl("wait-ready", f"--node={name}")
        asked.ctl("transfer", "--", name)
        assert s.c.wait_sequencer() is node
        asked.ctl("halt", "--yes")
        assert not node.sequencing()
        asked.ctl("resume", "--all")
        asked.ctl("drain", "--", name)
        assert s.c.wait_sequencer() is not node
        asked.ctl("undrain", "--", name)
        for command, suffrage in (("demote", 1), ("add-voter", 0)):
            asked.ctl(command, "--yes", "--", name)
            servers = s.c.wait_leader().status()["servers"]
            assert [m["suffrage"] for m in servers if m["addr"] == node.consensus_addr] == [suffrage]
    s.wait_ready(*s.c.nodes)
    asked.ctl("node", "restart", "--rolling", "--yes", "--grace", "0")
    asked.ctl("remove", "--yes", "tw?")
    assert len(s.c.wait_sequencer().status()["servers"]) == 2


HUNG_DISK = {"form": False, "flags": ["--raft.snapshot-threshold=8", "--raft.snapshot-interval=1s",
                                      "--raft.trailing-logs=4"]}


@variants(sequencer=HUNG_DISK, witness={**HUNG_DISK, "kinds": {2: WitnessNode}})
def a_voter_with_a_hung_disk_can_be_removed(s):
    """A slow disk blocks nothing. A hung one does, even after the leader has sent it a snapshot."""
    lead, follower, node = s.c.nodes
    disk = slow_disk.SlowDisk(node)
    s.begin()
    lead.ctl("transfer", lead.name)
    disk.set(1500)
    time.sleep(12)
    # The slow node needs a snapshot now and then, and hears of its own lag later than the leader, which decides.
    for words in (["wait-ready", "--node", node.name], ["drain", follower.name], ["undrain", follower.name]):
        cl.wait_for(lambda: lead.status()["servers"][2]["log_lag_ms"] < 8000, 60, "the slow node to catch up")
        assert "warning" not in lead.ctl(*words)
    disk.set(600_000)
    assert node.name in wait_finding(lead, "disk_hangs")["text"]
    with s.no_handover():
        s.wait_moving(25)
        assert "disk hangs" in node.ctl("wait-ready", "--timeout", "1", code=4)
        for command in ("drain", "demote", "remove"):
            assert node.name in lead.ctl(command, follower.name, "--yes", code=1)
        lead.ctl("remove", node.name, "--yes")
        s.wait_moving(2)
    node.kill_tree()


@scenario()
def doctor_names_the_storage_after_a_new_genesis(s):
    """All op-nodes agree on the new chain, so no setting of theirs is wrong."""
    s.c.stop()
    s.c.genesis_time += 1
    for node in s.c.nodes:
        shutil.rmtree(node.dir / "node")
        s.start(node)
    assert "Reuse hosts from an old cluster" in wait_finding(s.c.wait_leader(), "other_chain")["fix"]


@scenario(form=False, nodes=1)
def an_expiring_ca_is_named(s):
    """The log, doctor and the commands that issue certificates name the CA, but only if it is what expires."""
    node, keys = s.c.nodes[0], s.c.dir / "keys"
    node.ctl("pki", "init", keys)
    certificates.openssl("req", "-x509", "-key", keys / "ca.key", "-out", keys / "ca.crt", "-days", 3, "-subj", "/CN=a")
    assert "Rotate the CA" in node.ctl("pki", "issue", node.name, keys)
    lasting = certificates.Authority(s.c.dir / "lasting")
    for files, is_ca in (([*lasting.issue(node.name, days=3, age_days=90), lasting.cert], False),
                         ([keys / f"{node.name}.crt", keys / f"{node.name}.key", keys / "ca.crt"], True)):
        node.start(True, certificates.flags(*files))
        node.wait_consensus()
        assert ("Rotate the CA" in wait_finding(node, "certificate_expiring")["fix"]) == is_ca
        assert ("rotate the CA" in node.log_text()) == is_ca
        node.stop()


@scenario(nodes=4, kinds={3: WitnessNode})
def wait_ready_waits_for_the_head_of_op_node(s):
    """A restarted follower is ready before its op-node has a head. During a halt, that does not end by itself."""
    witness = s.c.nodes[3]
    lead = s.c.wait_sequencer()
    node = s.others(lead, witness)[0]
    lead.ctl("halt", "--yes")
    assert node.stop() == 0
    s.node_sim[node.index] = ["--like=elsync", "--sim=ignore_posted=1", "--sim=no_sync=1", "--sim=gossip_drop_in=100"]
    s.start(node)
    s.wait_reason(node, "ready")
    cl.wait_for(lambda: "its op-node has no head" in node.ctl("wait-ready", "--timeout", "0", code=4), 10, "the reason")
    cl.wait_for(lambda: node.status()["client"]["trouble"] == "no_head", 20, "the missing head to count as a fault")
    findings = {f["code"]: f["severity"] for f in json.loads(node.ctl("doctor", "--json", code=None))}
    assert findings.get("client_starting") == "warning" and "client_stuck" not in findings, findings
    assert witness.status()["node_head"] is None
    witness.ctl("wait-ready")
    witness.ctl("pause", "--yes")
    assert "not ready: paused" in witness.ctl("wait-ready", "--timeout", "0", code=4)
    s.switch(node, ignore_posted=0, no_sync=0, gossip_drop_in=0)
    lead.ctl("resume", "--all")
    assert json.loads(node.ctl("wait-ready", "--json"))["node_head"] is not None
    witness.ctl("wait-ready")


@scenario(flags=["--healthcheck.unsafe-interval=3"])
def doctor_agrees_with_itself(s):
    """The table in degraded/ checks one fault at a time. These faults leave no failover target, and then no quorum."""
    lead = s.c.wait_sequencer()
    first, second = s.others(lead)
    lead.ctl("pause", "--all")
    wait_finding(lead, "no_failover_target")
    consistency.check(s.c.nodes)
    lead.ctl("unpause", "--all")
    s.wait_ready(*s.c.nodes)
    lead.ctl("drain", first.name)
    second.ctl("pause")
    wait_finding(second, "no_failover_target")
    consistency.check(s.c.nodes)
    second.ctl("unpause")
    lead.ctl("undrain", first.name)
    first.kill_tree()
    second.kill_tree()
    wait_finding(lead, "quorum_lost")
    wait_finding(lead, "unhealthy")
    consistency.check([lead])


@scenario(block_time_ms=3000, flags=["--healthcheck.unsafe-interval=1"], node_flags={2: ["--rpc.commit-timeout=40s"]})
def time_settings_do_not_fit(s):
    """The conductor makes up for the unsafe interval, so a punctual chain stays healthy. It only names the other."""
    first, _, odd = s.c.nodes
    finding = wait_finding(first, "time_setting")
    assert (finding["severity"], finding["advice"]) == ("ok", "set --healthcheck.unsafe-interval to 5s or more")
    findings = json.loads(odd.ctl("doctor", "--json", code=None))
    assert [f["fix"] for f in findings if f["severity"] != "ok"] == ["set --rpc.commit-timeout to 30s or less"]
    command = odd.command(extra=["--rpc.commit-timeout=40s"])
    checked = subprocess.run([command[0], "--check", *command[1:]], capture_output=True, text=True, check=True)
    assert "set --rpc.commit-timeout to 30s or less" in checked.stdout + checked.stderr
    s.wait_moving(2)
    assert "the unsafe head is" not in first.log_path.read_text().partition("sequencer is healthy")[2]
