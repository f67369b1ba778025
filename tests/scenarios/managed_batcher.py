"""The cluster runs op-batcher (docs/batcher.md), here a stand-in. The scenarios look at its processes and at the safe
head, not at what the conductors say about them."""
import contextlib
import os
import pathlib
import re
import signal
import time

import pytest

import batchers
import replicas
from orders import refusal
from scene import cl, scenario, variants, wall_ms
from superseded import TIMING, boot_without_peers, force, wait_superseded

RESTART_S, MOVE_S, RETURN_S = 5, 30, 10
FAST_L1 = ["--l1-block-time-ms=1000"]
USUAL = {"batchers": {}, "sim": FAST_L1}
LONG_CHANNELS = {"batchers": {"channel_duration": None}}


def wait_working(s, timeout=MOVE_S, not_this=None):
    """Returns the holder, once its op-batcher has made the present head safe."""
    holder = s.c.batchers.wait_holder(timeout, not_this)
    s.c.batchers.wait_safe(holder)
    return holder


def starts(s):
    return s.c.batchers.events("started")


@contextlib.contextmanager
def restarted_in_place(s, holder, timeout=RESTART_S):
    count = len(s.c.batchers.events("configured"))
    yield
    cl.wait_for(lambda: len(s.c.batchers.events("configured")) > count, timeout, "op-batcher to be restarted")
    assert s.c.batchers.wait_holder() is holder


def wait_none(s, timeout=RESTART_S):
    cl.wait_for(lambda: not s.c.batchers.running(), timeout, "op-batcher to be stopped")


def limits(s, node):
    status = s.sim(node)
    return status["max_da_tx_bytes"], status["max_da_block_bytes"]


@pytest.mark.smoke
@scenario(flags=["--rpc.enable-proxy=false"], **USUAL)
def op_batcher_stays_and_is_restarted(s):
    """It outlasts changes of leader and restarts of its host's workers, and is restarted in place after any exit.

    It needs no proxy for other callers.
    """
    b, holder = s.c.batchers, wait_working(s)
    for _ in range(3):
        lead = s.c.wait_sequencer()
        heir = s.c.nodes[(lead.index + 1) % 3]
        s.wait_seen(heir, "ready")
        assert s.transfer(lead, heir) is None
    for worker in ("healthd", "consensus", "rpcd"):
        pid = holder.kill_child(worker)
        cl.wait_for(lambda: holder.try_status() and holder.child_pid(worker) not in (0, pid), 10, f"a new {worker}")
    s.c.wait_sequencer()
    assert wait_working(s) is holder and len(starts(s)) == 1

    with restarted_in_place(s, holder):
        os.kill(b.running()[holder.name], signal.SIGKILL)
    with restarted_in_place(s, holder):
        b.tell_to_exit(holder, 0)
    wait_working(s)


def read_process(pid, name):
    with contextlib.suppress(OSError):
        return pathlib.Path(f"/proc/{pid}/{name}").read_bytes().decode(errors="replace")
    return ""


@scenario(form=False, **USUAL)
def op_batchers_secrets_stay_with_it(s):
    """Its key and token reach no worker, op-node or log, and it does not outlive a killed supervisor."""
    s.c.use_tokens()
    s.begin()
    holder = wait_working(s)
    pid = s.c.batchers.running()[holder.name]
    environment = read_process(pid, "environ")
    token = re.search(r"OP_BATCHER_ROLLUP_RPC=http://[^:@]*:([^@]+)@", environment)[1]
    others = [p for p in cl.descendants(holder.process.pid) if p != pid]
    texts = {"log": holder.log_text(), "settings": holder.ctl("settings"), "status": holder.ctl("status", "--json")}
    texts |= {f"command line of {p}": read_process(p, "cmdline") for p in (holder.process.pid, pid, *others)}
    # The guardians are forks of the supervisor, which was given the key in its environment.
    children = (holder.child_pid(name) for name in ("consensus", "healthd", "rpcd"))
    texts |= {f"environment of {p}": read_process(p, "environ") for p in (*children, s.sim(holder)["pid"])}
    assert batchers.KEY in environment and "[op-batcher] " in texts["log"] and "rollup_rpc=" in texts["log"]
    assert not [where for where, text in texts.items() if batchers.KEY in text or token in text]
    if os.getuid() == 0:
        assert starts(s)[-1]["uid"] != 0
    else:
        print("skipped: only root can give op-batcher a user of its own")

    holder.note_pids()
    holder.process.kill()
    cl.wait_for(lambda: holder.process.poll() is not None and not holder.leftovers(), 10, "its processes to end")
    assert not cl.is_running(pid)


@scenario(**replicas.with_replica(**USUAL))
def the_throttle_reaches_every_sequencer(s):
    """Also one whose client has restarted, but no replica. A client without the miner API does not end op-batcher."""
    _, replica = replicas.begin(s)
    holder, sequencers = wait_working(s), s.others(replica)
    s.c.batchers.switch(holder, tx_bytes=150, block_bytes=2000)
    cl.wait_for(lambda: all(limits(s, n) == (150, 2000) for n in sequencers), 10, "the limits on all sequencers")
    other = s.others(replica, holder, s.c.wait_sequencer())[0]
    s.wait_restarted(other, other.kill_child("op-node"))
    s.switch(holder, no_miner_api=1)
    cl.wait_for(lambda: limits(s, other) == (150, 2000), 15, "the limits on the restarted client")
    assert limits(s, replica) == (0, 0) and len(starts(s)) == 1


def lose_the_holder(s, lose, bring_back):
    holder = wait_working(s)
    began = time.monotonic()
    lose(holder)
    successor = cl.wait_for(lambda: [n for n in s.others(holder) if n.name in s.c.batchers.running()], MOVE_S,
                            "another op-batcher")[0]
    print(f"  another op-batcher ran after {time.monotonic() - began:.1f} s")
    s.c.batchers.wait_safe(successor)
    pid = s.c.batchers.running()[successor.name]
    bring_back(holder)
    assert s.c.batchers.wait_holder(RETURN_S) is successor
    s.wait_caught_up(holder)
    s.wait_ready(holder)
    assert s.c.batchers.running() == {successor.name: pid}


@scenario(**USUAL)
def the_holder_freezes_and_returns(s):
    """Another candidate takes op-batcher over, and the former holder ends its own when it thaws."""
    lose_the_holder(s, lambda n: n.kill_tree(signal.SIGSTOP), lambda n: n.kill_tree(signal.SIGCONT))


@pytest.mark.nightly
@scenario(**USUAL)
def the_holder_dies_and_returns(s):
    """Another candidate takes op-batcher over, and keeps it."""
    lose_the_holder(s, lambda n: n.kill_tree(), s.start)


@scenario(nodes=4, **USUAL)
def the_holder_is_drained_stopped_or_removed(s):
    """A planned step moves op-batcher without the wait for a silent holder."""
    first = wait_working(s)
    first.ctl("drain", first.name)
    second = s.c.batchers.wait_holder(RETURN_S, not_this=first)
    first.ctl("undrain", first.name)
    s.wait_seen(first, "ready")
    assert second.stop() == 0
    third = s.c.batchers.wait_holder(RETURN_S, not_this=second)
    s.start(second)
    s.wait_ready(second)
    s.wait_seen(second, "ready")
    s.c.wait_sequencer()
    s.others(third)[0].ctl("remove", third.name, "--yes")
    wait_working(s, RETURN_S, not_this=third)


def fail_from_now_on(s, *nodes):
    for n in nodes:
        s.c.batchers.switch(n, fail_start=True)
    for pid in s.c.batchers.running().values():
        os.kill(pid, signal.SIGKILL)


@pytest.mark.nightly
@variants(exits={**USUAL}, hangs={**USUAL}, does_not_land={**USUAL})
def op_batcher_fails_on_one_candidate(s):
    """It moves, and sequencing does not."""
    holder = wait_working(s)
    with s.no_handover():
        if s.name.endswith("exits"):
            fail_from_now_on(s, holder)
        else:
            s.c.batchers.switch(holder, hang=s.name.endswith("hangs"), not_landing=True)
        wait_working(s, 270, not_this=holder)


@pytest.mark.nightly
@scenario(**USUAL)
def op_batcher_fails_on_all_candidates(s):
    """Each move waits longer than the one before, and it works again once the cause is gone."""
    wait_working(s)
    fail_from_now_on(s, *s.c.nodes)

    def find_moves():
        events = starts(s)
        times = [b["t"] for a, b in zip(events, events[1:]) if a["node"] != b["node"]]
        return len(times) >= 3 and times

    with s.no_handover():
        first, second, third = cl.wait_for(find_moves, 270, "three moves")[:3]
        assert third - second > 1.3 * (second - first)
        assert "could not init signer" in " ".join(s.c.leader().ctl("doctor", code=None).split())
        for n in s.c.nodes:
            s.c.batchers.switch(n)
        s.c.batchers.wait_safe(s.c.leader(), 2 * MOVE_S)


@scenario(**USUAL)
def orders_stop_op_batcher(s):
    """A withheld halt stops it. So does `stop`, which also outlasts a restart of all members."""
    wait_working(s)
    lead = s.c.wait_sequencer()
    lead.ctl("halt", "--yes", "--withhold")
    wait_none(s)
    lead.ctl("halt", "--yes", "--post")
    wait_working(s)
    lead.ctl("resume")

    s.c.wait_sequencer().call("conductor_stopBatcher")
    wait_none(s)
    count = len(starts(s))
    s.c.stop()
    for n in s.c.nodes:
        s.start(n)
    lead = s.c.wait_sequencer(30)
    s.wait_ready(*s.c.nodes)
    assert "stopped" in refusal(lead, "conductor_restartBatcher") and len(starts(s)) == count
    lead.call("conductor_startBatcher")
    wait_working(s)


@scenario(sim=FAST_L1, **LONG_CHANNELS)
def op_batcher_forgets_discarded_blocks_and_old_forks(s):
    """It is restarted for both. Its channel lasts for a third of the window, so only a flush posts anything."""
    b = s.c.batchers
    holder = b.wait_holder()
    cl.wait_for(lambda: b.events("posted"), 20, "the flush of the first start")
    s.wait_moving(15)
    assert starts(s)[0]["channel_duration"] == 1200 and len(b.events("posted")) <= len(b.events("flushed"))
    with restarted_in_place(s, holder, 30):
        s.c.reorg_l1(2)
    s.wait_moving(5)

    fork_time = int(time.time()) + 86400
    with restarted_in_place(s, holder, 30):
        s.switch(holder, future_time=fork_time)
        holder.ctl("restart", "healthd")  # op-node's config changes only with a restart, after which it is read again.
    assert b.events("configured")[-1]["times"]["future_time"] == fork_time

    lead = s.c.wait_sequencer()
    head = lead.status()["unsafe_head"]["number"]
    lead.call("conductor_flushBatcher")
    cl.wait_for(lambda: lead.node_call("optimism_syncStatus")["safe_l2"]["number"] >= head, 20, "a safe head")


@scenario(**USUAL)
def op_batcher_runs_without_a_quorum(s):
    """The holder keeps it, and an operator can start one on a member that has no leader."""
    b, holder = s.c.batchers, wait_working(s)
    survivor, other = s.others(holder)
    assert "has a leader" in refusal(survivor, "conductor_takeBatcher")
    for n in (survivor, other):
        n.kill_tree()
    cl.wait_for(lambda: not holder.status()["leader"]["id"], 15, "the holder to miss a leader")
    b.wait_safe(holder)
    assert len(starts(s)) == 1

    holder.kill_tree()
    s.start(survivor)
    survivor.wait_consensus()
    survivor.call("conductor_takeBatcher")
    assert b.wait_holder() is survivor
    for n in (holder, other):
        s.start(n)
    s.c.wait_sequencer(30)
    assert wait_working(s) is survivor


@pytest.mark.nightly
@pytest.mark.production_timing
@scenario(**TIMING, **LONG_CHANNELS)
def a_forced_cluster_flushes_op_batcher(s):
    """The first branch on L1 wins, so the new cluster posts at once. The lost members post nothing when they return."""
    b = s.c.batchers
    holder = b.wait_holder()
    survivor = s.others(holder, s.c.wait_sequencer())[0]
    lost = s.others(survivor)
    for n in lost:
        n.kill_tree(signal.SIGSTOP)
    for n in lost:
        n.kill_tree()
    s.c.note_forced()
    top = s.el_head(survivor)
    force(s, survivor)
    survivor.ctl("unpause")
    cl.wait_for(lambda: any(e["last"] > top + 1 for e in b.events("posted")), 60, "a block of the new cluster on L1")

    since_ms = wall_ms()
    boot_without_peers(s, lost)
    wait_superseded(lost)
    s.wait_moving(MOVE_S, 2 * MOVE_S)
    assert list(b.running()) == [survivor.name] and not [e for e in starts(s) if e["t"] >= since_ms]
