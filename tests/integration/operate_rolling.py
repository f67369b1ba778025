"""conductorctl node restart --rolling: when all goes well, and at each point where it must stop."""
import contextlib
import json
import signal
import subprocess
import time

import pytest

from operate_commands import roles
from support import cl, freeze

pytestmark = pytest.mark.sanitizers

ROLL = ("node", "restart", "--rolling", "--yes")


def pids(*nodes):
    return [n.child_pid("op-node") for n in nodes]


@contextlib.contextmanager
def in_grace_period(c, asked, grace_s=60):
    """Yields the command and the new leader."""
    command = [c.bin_dir / "conductorctl", "--rpc", f"127.0.0.1:{asked.rpc_port}", *ROLL, f"--grace={grace_s}"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
        try:
            seen = []
            while not seen or "must commit blocks" not in seen[-1]:
                seen.append(process.stdout.readline())
                assert seen[-1], seen
            yield process, c.node(seen[-1].split(":")[0])
        except subprocess.TimeoutExpired:
            process.kill()
            print("".join(seen) + process.communicate()[0])
            raise
        finally:
            process.kill()


def all_goes_well(c):
    lead, asked, third = roles(c)
    before = pids(*c.nodes)
    assert "on 3 members" in asked.ctl(*ROLL[:-1], code=2) and pids(*c.nodes) == before
    asked.ctl("drain", asked.name)
    text = asked.ctl(*ROLL, "--grace=1")
    steps = [line.split(":")[0] for line in text.splitlines() if "restarting op-node" in line or "must commit" in line]
    assert steps == [asked.name, third.name, third.name, lead.name], text
    assert not set(before) & set(pids(*c.nodes)) and c.leader() is third
    assert lead.status()["ready_reason"] == "ready"
    asked.ctl("undrain", asked.name)


def the_new_leader_fails(c):
    lead, asked, _ = roles(c)
    before = pids(lead)
    with in_grace_period(c, asked) as (process, heir):
        heir.kill_child("op-node")
        text = process.communicate(timeout=60)[0]
    assert process.returncode == 1 and f"{heir.name} failed in the grace period: its op-node has exited" in text, text
    assert f"left to restart: {lead.name}\n" in text and c.wait_sequencer() is lead and pids(lead) == before, text


def the_new_op_node_exits_between_two_polls(c):
    """No failover shows this exit, because the new leader has nobody to yield to until its op-node is back."""
    lead, asked, _ = roles(c)
    before = pids(lead)
    with in_grace_period(c, asked) as (process, heir):
        freeze(process.pid)
        others = [n for n in c.nodes if n is not heir]
        for n in others:
            heir.ctl("drain", n.name, "--force")
        killed = heir.kill_child("op-node")
        cl.wait_for(lambda: pids(heir)[0] not in (0, killed), 20, "the next op-node")
        c.wait_blocks(2, 20)
        for n in others:
            heir.ctl("undrain", n.name)
        process.send_signal(signal.SIGCONT)
        text = process.communicate(timeout=45)[0]
    assert process.returncode == 1 and f"{heir.name} failed in the grace period: its op-node has exited" in text, text
    assert f"left to restart: {lead.name}\n" in text and c.wait_sequencer() is lead and pids(lead) == before, text


def the_untouched_op_node_exits(c):
    """It comes back with the new version, so no old op-node is left to judge the new leader's blocks."""
    lead, asked, _ = roles(c)
    with in_grace_period(c, asked, grace_s=3) as (process, heir):
        lead.kill_child("op-node")
        text = process.communicate(timeout=60)[0]
    assert process.returncode == 1 and f"grace period: the op-node of {lead.name} has exited" in text, text
    assert f"left to restart: {lead.name}\n" in text, text


def the_untouched_op_node_refuses_the_blocks(c):
    lead, asked, _ = roles(c)
    before = pids(lead)
    with in_grace_period(c, asked) as (process, heir):
        # A majority takes these blocks, as it would if it shared the new version's mistake.
        for n in (*[n for n in c.nodes if n not in (lead, heir)], heir):
            n.node_call("sim_set", {"build_invalid": 1})
        text = process.communicate(timeout=45)[0]
    assert process.returncode == 1 and f"{heir.name} failed in the grace period: {lead.name}" in text, text
    assert f"left to restart: {lead.name}\n" in text and pids(lead) == before, text


def interrupted(c):
    lead, asked, third = roles(c)
    before = pids(lead)
    with in_grace_period(c, asked) as (process, heir):
        process.send_signal(signal.SIGINT)
        text = process.communicate(timeout=20)[0]
    assert process.returncode == 1 and "interrupted" in text and f"{lead.name} was not restarted" in text, text
    assert f"restarted: {asked.name}, {third.name}\nleft to restart: {lead.name}\n" in text, text
    assert roles(c)[0] is heir and pids(lead) == before and heir.status()["drained"] == []
    c.wait_blocks(2, 20)


def an_op_node_stays_away(c):
    lead, first, second = roles(c)
    before = pids(lead, second)
    data = first.dir / "node"
    away = data.rename(first.dir / "away")
    data.touch()  # the next op-node cannot start
    text = second.ctl(*ROLL, "--timeout=30", code=1)
    assert f"{first.name} failed to restart" in text and f"not seen ready: {first.name}\n" in text, text
    assert pids(lead, second) == before and c.leader() is lead
    assert "add --force" in second.ctl(*ROLL, code=1) and pids(lead, second) == before
    data.unlink()
    away.rename(data)
    first.ctl("node", "restart", "--yes")


def halted_and_one_down(c):
    lead, asked, third = roles(c)
    asked.ctl("halt", "--yes")
    third.kill_tree()
    before, head = pids(lead, asked), c.head()
    text = asked.ctl(*ROLL, code=1)
    assert f"{third.name}: not reached" in text and "add --force" in text and pids(lead, asked) == before, text
    cl.wait_for(lambda: "unreachable for" in lead.ctl("status"), 10, "its silence")
    # With nobody to take over, even --force leaves the leader alone.
    asked.ctl("pause")
    done = json.loads(asked.ctl(*ROLL, "--force", "--json", "--timeout=2", code=1))
    assert (done["restarted"] + done["not_ready"], done["left"]) == ([asked.name], [lead.name]), done
    assert pids(lead) == before[:1]
    asked.call("conductor_resume")
    asked.ctl("wait-ready")
    done = json.loads(asked.ctl(*ROLL, "--force", "--json", "--grace=0", code=1))
    assert sorted(done["restarted"]) == sorted([lead.name, asked.name]) and done["skipped"] == [third.name], done
    assert c.head() == head and asked.status()["halt"]
    third.start()
    asked.ctl("resume")
    c.wait_blocks(2, 30)
    third.wait_rpc()


def let_the_oldest_lead(c):
    """Otherwise the next step would begin by completing the grace period that the last one has cut short."""
    roles(c)
    oldest = min(c.nodes, key=lambda n: cl.start_of(n.child_pid("op-node")))
    oldest.ctl("transfer", oldest.name)


def test_rolling(clusters):
    with clusters.running(block_time_ms=300, payload_bytes=2000) as c:
        for step in (all_goes_well, interrupted, an_op_node_stays_away, halted_and_one_down, the_new_leader_fails,
                     the_new_op_node_exits_between_two_polls, the_untouched_op_node_exits,
                     the_untouched_op_node_refuses_the_blocks):
            begin = time.monotonic()
            let_the_oldest_lead(c)
            step(c)
            print(f"{step.__name__}: {time.monotonic() - begin:.1f} s", flush=True)
