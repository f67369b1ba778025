"""Plays faults of a managed op-batcher, of its machine and of its account."""
import contextlib
import signal
import time

import batcher_account
from batcher_watch import Starts, processes
from network import SEQUENCERS, need, until
from processes import proc, send
from stack import MACHINE

RESTART_MAX_S, MOVE_MAX_S, TWINS_MAX_S, NAMED_MAX_S = 5, 30, 10, 120
TRANSFERS = 20
WORKERS = ("oc-consensus", "oc-healthd", "oc-rpcd")
DRY_S = 150  # A conductor that blamed the holder would have moved op-batcher by then.


def exits(op):
    """op-batcher is killed, and then exits with 0; each time it runs again in place within 5 s"""
    holder = op.holder()
    for number in signal.SIGKILL, signal.SIGTERM:
        op.safe_passes(time.time(), "posted")
        pid, starts = processes(op.stack)[holder], Starts(op.stack)
        send(number, [pid])
        # After SIGTERM, op-batcher first waits for its transaction.
        need("op-batcher to end", lambda pid=pid: processes(op.stack).get(holder) != pid, 30, 0.05)
        op.within("running_again", RESTART_MAX_S, time.time(), starts.first_time)
        op.require(op.holder() == holder, "op-batcher has moved")


def stays(op):
    """twenty changes of leader, and a restart of each worker on the holder and on the leader, restart no op-batcher"""
    holder = op.holder()
    op.safe_passes(time.time(), "posted")
    before = processes(op.stack)
    for _ in range(TRANSFERS):
        op.lead_from((op.stack.leader() + 1) % len(SEQUENCERS))
        op.goes_on()
    for is_holder in True, False:
        for worker in WORKERS:
            op.lead_from((holder + 1) % len(SEQUENCERS))
            pids = op.stack.processes.pids("con", holder if is_holder else op.leader)
            send(signal.SIGKILL, [next(pid for pid in pids if proc(pid, "comm").strip() == worker)])
            op.goes_on()
            op.settle()
    op.safe_passes(time.time(), "posted")
    op.require(processes(op.stack) == before, "op-batcher was restarted")


@contextlib.contextmanager
def dead(op, n):
    op.kill(n, parts=MACHINE)
    yield
    op.bring_back()


@contextlib.contextmanager
def frozen(op, n):
    for what in MACHINE:
        op.stack.processes.freeze(what, n)
    yield
    for what in MACHINE:
        op.stack.processes.thaw(what, n)


def cut_from_members(op, n):
    """Its op-batcher still reaches L1, so two of them can send."""
    return op.stack.distant_hosts.cut_off(n)


@contextlib.contextmanager
def cut_off(op, n):
    op.stack.beacon.gates[n] = "hangs"
    with cut_from_members(op, n):
        yield
    op.stack.beacon.gates[n] = "open"


def machine_fails(op, fault, is_pending):
    """With a pending blob, the holder also leads, and L1 includes nothing until its successor has tried to post."""
    stack, holder = op.stack, op.holder()
    others = [n for n in SEQUENCERS if n != holder]
    op.lead_from(holder if is_pending else others[0])
    op.safe_passes(time.time(), "posted")
    if is_pending:
        stack.beacon.is_congested = True
        time.sleep(stack.settings.l1_period)  # The block that is being built may still take one.
        need("a pending blob", batcher_account.has_pending)
    starts, begin = Starts(stack), time.time()
    with fault(op, holder):
        op.within("another_runs", MOVE_MAX_S, begin, lambda: starts.first_time(others))
        if is_pending:
            op.expect("the successor to post", lambda: any(starts.logs[n].count("batcher_sends") for n in others), 60)
            op.require(batcher_account.has_pending(), "no blob is pending")
            stack.beacon.is_congested = False
        op.safe_passes(begin)
        successor = {n: pid for n, pid in processes(stack).items() if n != holder}
    back = time.time()
    op.within("one_instance", TWINS_MAX_S, back, lambda: len(processes(stack)) == 1 and time.time())
    op.settle()
    op.require(not until(lambda: processes(stack) != successor, TWINS_MAX_S), "the return has disturbed op-batcher")


def runs_dry(op):
    """the account runs dry: doctor names it within two minutes, op-batcher stays, and a refill alone repairs it"""
    def name_funds():
        return [f for f in op.stack.problems(op.asked) if f["code"] == "batcher_funds_empty"]

    holder, op.may_stand = op.holder(), True
    op.safe_passes(time.time(), "posted")
    op.require(not name_funds(), "doctor complains of a full account")
    batcher_account.empty()
    begin = time.time()
    op.within("named", NAMED_MAX_S, begin, lambda: name_funds() and time.time())
    for finding in op.stack.problems(op.asked):
        print(f"   doctor, {finding['code']}: {finding['text']}")
    time.sleep(max(0, begin + DRY_S - time.time()))
    op.require(not op.safe.passed_at(begin), "batches land without funds")
    op.require(not op.starts.count(set(SEQUENCERS) - {holder}), "op-batcher has moved")
    batcher_account.refill()
    op.safe_passes(time.time(), "recovered")
    op.expect("doctor to notice the refill", lambda: not name_funds(), NAMED_MAX_S)
    op.require(op.holder() == holder, "op-batcher has moved after the refill")
