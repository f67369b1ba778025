"""What operators do on purpose: restart, upgrade, transfer, pause, stop, remove and add."""
import json
import pathlib
import re
import shutil
import time
import types

import pytest

from scene import WitnessNode, cl, scenario, wall_ms


def next_release(cluster, version):
    """A copy of the executables with another version number."""
    directory = cluster.dir / "next-release"
    shutil.copytree(cluster.bin_dir, directory)
    following = version[:-1] + ("8" if version[-1] == "9" else "9")
    for path in directory.glob("op-conductor*"):
        path.write_bytes(path.read_bytes().replace(version[1:].encode(), following[1:].encode()))
    return types.SimpleNamespace(bin_dir=directory, env={}, version=following)


@pytest.mark.other_clients("follow", "elsync", "kona", "base")
@pytest.mark.production_timing
@scenario(block_time_ms=500)
def rolling_restart(s):
    """All three nodes are restarted one after the other, then upgraded to another version in the same way. No block is
    missed."""
    s.wait_moving(6)
    s.cost("graceful restart of all three, the leader last", s.restart_in_turn, s.c.wait_sequencer, 60)
    assert s.costs[-1]["missed_slots"] == 0, "a rolling restart cost a slot"
    version = s.c.nodes[0].status()["version"]
    release = next_release(s.c, version)

    def upgrade(node):
        node.preloaded = release

    def wait_told(node):
        wanted = {o.name: o.preloaded.version if o.preloaded else version for o in s.c.nodes}
        cl.wait_for(lambda: {m["id"]: m["version"] for m in s.others(node)[0].status()["servers"]} == wanted, 5,
                    f"the versions to be told: {wanted}")

    s.cost("rolling upgrade of all three to the next release", lambda: s.restart_in_turn(upgrade, wait_told),
           s.c.wait_sequencer, 60)
    assert s.costs[-1]["missed_slots"] == 0, "a rolling upgrade cost a slot"


def refuses_strangers(node):
    """Whether it asks for a token."""
    try:
        cl.rpc(node.rpc_port, "conductor_leader")
        return False
    except OSError as e:
        assert "conductorctl token" in str(e), e
        return True


@pytest.mark.production_timing
@scenario(block_time_ms=500)
def tokens_on_a_running_cluster(s):
    """All three nodes are restarted with --rpc.jwt-secret, one after the other. No block is missed, op-node commits with its own
    token, and strangers are refused."""
    s.c.use_tokens()
    s.cost("restart of all three with a secret, the leader last", s.restart_in_turn, s.c.wait_sequencer, 60)
    assert s.costs[-1]["missed_slots"] == 0, "turning tokens on cost a slot"
    assert all(refuses_strangers(n) for n in s.c.nodes)
    assert s.c.leader().name in s.c.nodes[0].ctl("leader")
    s.wait_moving(3)
    for n in s.c.nodes:
        environment = pathlib.Path(f"/proc/{n.child_pid('op-node')}/environ").read_text(encoding="utf-8")
        url = re.search("OP_NODE_CONDUCTOR_RPC=http://op-node:([0-9a-f]{64})@", environment)
        for secret in (url[1], s.c.secret.hex()):
            assert secret not in n.log_text() + json.dumps(n.status()), f"{n.name} shows a secret"


@pytest.mark.other_clients("follow", "elsync", "kona", "base")
@pytest.mark.smoke
@pytest.mark.production_timing
@scenario(kinds={2: WitnessNode})
def witness_and_two_sequencers(s):
    """Two sequencers and a witness form a cluster. Any one of them may die, and the witness never keeps leadership."""
    witness = s.c.nodes[2]
    first = s.c.wait_sequencer()
    second = s.others(first, witness)[0]
    try:
        raise AssertionError(witness.call("miner_setMaxDASize", "0x1", "0x2"))
    except cl.RpcError as refusal:  # op-batcher exits on the standard JSON-RPC codes
        assert refusal.code == -32000 and "is a witness" in str(refusal), refusal
    s.cost("the leading sequencer dies", first.kill_tree, lambda: s.c.wait_sequencer(20, not_this=first), 10)
    assert s.c.leader() is second
    s.leads_for(second, 2)
    s.start(first)
    s.wait_caught_up(first)
    s.wait_ready(first)
    s.cost("the other one dies", second.kill_tree, lambda: s.c.wait_sequencer(20, not_this=second), 10)
    assert s.c.leader() is first
    s.start(second)
    s.wait_caught_up(second)
    s.wait_ready(second)
    error = s.transfer(first, witness)
    s.cost(f"an operator transfers to the witness ({error or 'it passes leadership on'})", lambda: None,
           s.c.wait_sequencer, 8)
    assert s.c.leader() is not witness
    s.cost("the witness dies", witness.kill_tree, s.c.wait_sequencer, 8)


@pytest.mark.other_clients("follow", "elsync", "kona", "base")
@pytest.mark.production_timing
@scenario()
def transfers_in_a_row(s):
    """Leadership is transferred six times in a row. No sequencer is refused because its node does not know yet that it
    leads."""
    for _ in range(6):
        lead = s.c.wait_sequencer()
        target = s.others(lead)[0]
        s.cost(f"transfer from {lead.name} to {target.name}", lambda a=lead, b=target: s.transfer(a, b),
               lambda a=lead: s.c.wait_sequencer(20, not_this=a), 5)
    for n in s.c.nodes:
        assert "is not the leader, aborting" not in n.log_text(), f"{n.name}: a start was refused after an election"


@pytest.mark.production_timing
@scenario(block_time_ms=1000, payload_bytes=5_000_000)
def large_payloads_cost_no_leadership(s):
    """Blocks of 5 MB. Heartbeats use connections of their own, so no election follows."""
    lead = s.c.wait_sequencer()
    term = lead.status()["term"]
    s.cost("blocks of 5 MB", lambda: time.sleep(8), s.c.wait_sequencer, 12)
    assert s.c.leader() is lead and lead.status()["term"] == term, "large payloads caused an election"


@pytest.mark.other_clients("follow", "elsync", "kona", "base")
@pytest.mark.production_timing
@scenario()
def leader_paused_and_resumed(s):
    """The leader is paused, and its sequencer keeps running. When an operator stops the sequencer, it stays stopped
    until the leader is resumed."""
    lead = s.c.wait_sequencer()

    def pause():
        lead.call("conductor_pause")
        time.sleep(1.5)

    s.cost("the leader is paused", pause, lambda: s.c.wait_sequencer(5), 5)
    assert s.c.leader() is lead
    for n in s.others(lead):
        n.call("conductor_pause")
        s.wait_seen(n, "paused")
    # An operator stops the sequencer by hand: the paused conductor lets it be, the resumed one starts it.
    lead.node_call("admin_stopSequencer")
    before = wall_ms()
    time.sleep(1)
    assert s.count(lead, "sequencer_started", before) == 0, "a paused conductor started the sequencer"
    s.cost("resumed after the sequencer was stopped by hand", lambda: lead.call("conductor_resume"),
           lambda: s.c.wait_sequencer(10), 5)
    assert s.c.leader() is lead and sum(s.count(n, "sequencer_started", before) for n in s.c.nodes) == 1


@pytest.mark.production_timing
@scenario()
def conductor_stopped_by_rpc(s):
    """conductor_stop on the leader. Another node takes over, and the stopped conductor still answers."""
    lead = s.c.wait_sequencer()
    s.cost("conductor_stop on the leader", lambda: lead.call("conductor_stop"),
           lambda: s.c.wait_sequencer(15, not_this=lead), 6)
    assert lead.call("conductor_stopped") and not lead.call("conductor_leader")
    assert s.sequencing_nodes() == [s.c.leader()]


@scenario(nodes=4)
def removed_leader_is_added_again(s):
    """While one follower is away, the leader is removed, gets an empty disk, is added again and leads. The follower
    comes back and still follows it."""
    first = s.c.wait_sequencer()
    away, second, _ = s.others(first)
    away.kill_tree()
    assert s.transfer(first, second) is None
    s.c.wait_sequencer(10, not_this=first)

    def replace():
        second.call("conductor_removeServer", first.name, 0)
        first.stop()
        shutil.rmtree(first.raft_dir)
        s.start(first)
        first.wait_rpc()
        second.call("conductor_addServerAsVoter", first.name, first.consensus_addr, 0)
        cl.wait_for(lambda: cl.try_resume(first), 20, f"{first.name} to resume")
        s.wait_caught_up(first)
        s.wait_ready(first)

    s.cost("the former leader is replaced by an empty one", replace, s.c.wait_sequencer, 20)
    assert s.transfer(second, first) is None
    assert s.c.wait_sequencer(10, not_this=second) is first
    s.cost("the follower that knew the old one comes back", lambda: s.start(away), lambda: s.wait_caught_up(away, 8), 10)
    assert s.c.leader() is first
    cl.wait_for(lambda: away.status()["leader"]["id"] == first.name, 5, f"{away.name} to know its leader")


@scenario(nodes=1)
def not_the_leader_while_shutting_down(s):
    """A conductor that shuts down does not tell op-node that it leads. A real op-node that has just begun to sequence
    would ignore SIGTERM, and wait for ever for its first block."""
    only = s.c.wait_sequencer()
    s.switch(only, stop_delay_ms=2000)
    only.process.terminate()
    cl.wait_for(lambda: not only.sequencing(), 10, "the sequencer to stop")
    assert not only.call("conductor_leader"), "it still says that it leads"
    assert only.wait_stopped() == 0
