"""Plays in which an operator halts the chain. Nothing may start or commit until resume."""
import contextlib
import math
import shutil
import signal
import time

import failures
from commands import member
from console import USER, name
from network import SEQUENCERS, call, head, sync_status
from stack import MACHINE

REASON = "an exploit"
RESUME_MAX_S = failures.FAILOVER_MAX_S


def kind_at(op, n):
    return (op.status(n).get("halt") or {}).get("kind")


class Halt:
    """Made when the sequencer should have stopped."""

    def __init__(self, op, kind):
        self.op, self.kind = op, kind
        op.expect("the sequencer to stop", lambda: not op.stack.active())
        op.cast()
        self.head, self.starts = op.stack.committed(op.leader), op.outcome.count("started")

    def holds(self, after, seconds=3):
        op, top = self.op, self.head["number"]
        op.expect(f"all to know the halt after {after}", lambda: all(kind_at(op, n) == self.kind for n in op.up()), 30)
        # Only an op-node that is ready could be started.
        op.settle(("ready",) if self.kind == "ordered" else ("paused",))
        # A paused conductor leaves its op-node alone, so that one does not get the blocks that it has lost.
        least = top if self.kind == "ordered" else 1
        op.expect(f"all op-nodes to have block {least} after {after}",
                  lambda: all((s := sync_status(n)) and s["unsafe_l2"]["number"] >= least for n in op.up()), 60)
        time.sleep(seconds)
        op.require(op.outcome.count("started") == self.starts and not op.stack.active(),
                   f"a sequencer was started after {after}")
        # kona-node gives a block to its own client before it commits it.
        op.require(op.stack.committed(op.stack.leader()) == self.head and
                   sorted(map(head, SEQUENCERS))[-2 if op.stack.settings.is_kona() else -1] <= top,
                   f"the chain grew after {after}")


def order(op):
    done = op.ctl("halt", "--reason", REASON, says=[REASON, USER, "the sequencer has stopped"])
    op.require(not op.stack.active(), "halt has returned while a sequencer runs")
    halted = Halt(op, "ordered")
    op.require(halted.head["hash"] in done.out, "halt names another last block")
    return halted


def pause_and_stop(op):
    """As with the Go op-conductor."""
    for n in op.up():
        op.stack.call(n, "conductor_pause")
    call("node", op.leader, "admin_stopSequencer", timeout=10)
    return Halt(op, "paused")


@contextlib.contextmanager
def halted_by(op, how):
    with op.may_stall(math.inf):
        yield how(op)
        op.cast()
        begin, top = time.time(), max(map(head, SEQUENCERS))
        op.ctl("resume", says=["the halt has ended"])
        op.expect("a block after resume", lambda: max(map(head, SEQUENCERS)) > top, RESUME_MAX_S)
        op.outcome.figures["resume"] = time.time() - begin


def halt(op):
    """halt, for longer than a head may be old; resume"""
    with halted_by(op, order) as halted:
        op.ctl("status", says=[f"HALTED: {REASON}"])
        op.bring_back()
        halted.holds("a wait", op.stack.settings.unsafe_interval + 2)


def halt_beside_kona(op):
    """the same beside kona-node"""
    halt(op)


def halt_cut(op):
    """halt: conductorctl is killed, then the leader dies; resume: the asked node dies"""
    def cut(then, code):
        op.cut("halt", "--reason", REASON, when=lambda _: kind_at(op, op.leader), then=then, code=code)
        return Halt(op, "ordered")

    with halted_by(op, lambda _: cut(signal.SIGKILL, -signal.SIGKILL)) as halted:
        halted.holds("the end of conductorctl")
    op.settle()
    with op.may_stall(math.inf):
        halted = cut(lambda: op.kill(op.leader), (0, 1))  # 1: it died before it had told that its sequencer has stopped
        op.bring_back()
        halted.holds("the leader's death")
        # The answer may have been on its way.
        op.cut("resume", when=lambda _: not kind_at(op, op.leader), then=lambda: op.kill(op.asked), code=(0, 1, 3))


def rolling(op):
    """node restart --rolling during a halt"""
    with halted_by(op, order) as halted:
        done = op.ctl("node", "restart", "--rolling", "--grace", "3", "--json", says=["the chain is halted"])
        op.require(len(done.json()["restarted"]) == len(SEQUENCERS), "not all were restarted")
        halted.holds("the restarts")


def lose_disk(op, n, *parts):
    op.kill(n, parts=MACHINE)
    for what in parts:
        shutil.rmtree(op.stack.dir / f"data/{what}-{n}")
    op.bring_back()


def outlast_everything(op, halted):
    halted.holds("the halt", 0)
    op.stack.processes.stop("con", op.third)
    op.stack.start_machines([op.third])
    halted.holds("a follower's restart")
    op.kill(op.leader, parts=MACHINE)
    op.expect("another leader", op.stack.leaders)
    op.bring_back()
    halted.holds("the leader's death")
    op.kill(*SEQUENCERS, parts=MACHINE)
    op.bring_back()
    halted.holds("a restart of everything")
    emptied = op.third
    lose_disk(op, emptied, "con", "el")
    if halted.kind == "paused":  # a paused leader takes nobody back by itself
        op.ctl("remove", name(emptied))
        op.ctl("add-voter", *member(emptied))
    halted.holds("a lost disk")
    new = next(n for n in (op.asked, op.third) if n != emptied)
    op.asked = emptied
    op.ctl("remove", name(new))
    lose_disk(op, new, "con")
    op.ctl("add-voter", *member(new))
    halted.holds("a new member")
    op.ctl("transfer", *member(new))
    halted.holds("a transfer to it")
    op.require(op.leader == new, "the new member does not lead")


def order_lasts(op):
    """a halt outlasts restarts, the leader's death, a power cut, a lost disk, and a new member that leads"""
    with halted_by(op, order) as halted:
        outlast_everything(op, halted)
        for n in SEQUENCERS:
            op.stack.call(n, "conductor_resume")
        halted.holds("conductor_resume")


def pauses_last(op):
    """the same for conductor_pause on all nodes and admin_stopSequencer"""
    with halted_by(op, pause_and_stop) as halted:
        outlast_everything(op, halted)
    op.ctl("resume", "--all")
