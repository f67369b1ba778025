"""Plays an operator's tasks on a cluster that manages op-batcher."""
import collections
import json
import os
import re
import shutil
import time

import failures
import fork_plays
import keys
import manual
from batcher_watch import SAFE_STANDS_MAX_S, Starts, processes
from commands import member
from console import name
from network import L2_ID, SEQUENCERS, ask, block, call, call_each, head, need, until
from procedure import execute
from processes import children, proc
from stack import MACHINE

BLOCK_DA_BYTES, LARGE_BYTES, LARGE_COUNT = 7000, 2000, 12
THROTTLED = {"batcher_flags": f"--throttle.block-size-upper-limit={BLOCK_DA_BYTES}"}
FORK_AFTER_S = 240
FORK = {"last_fork": "jovian", "forks": f"jovian={FORK_AFTER_S}", "batcher_signer": 1}
QUIET_S = 25  # Several short channels would close in this time.


def family(pid):
    return [pid, *(member_pid for child in children(pid) for member_pid in family(child))]


def secrets(op):
    """op-batcher is not root, and its key and token are in no other process, log or answer"""
    stack, holder = op.stack, op.holder()
    op.safe_passes(time.time(), "posted")
    batcher = processes(stack)[holder]
    given = dict(item.split("=", 1) for item in proc(batcher, "environ").split("\0") if item)
    hidden = {"key": given["OP_BATCHER_PRIVATE_KEY"],
              "token": max(re.findall(r"[\w.-]+", given["OP_BATCHER_ROLLUP_RPC"]), key=len)}
    places = {path.name: path.read_text(errors="replace") for path in (stack.dir / "log").iterdir()}
    for n in SEQUENCERS:
        supervisor = stack.processes.pids("con", n)[0]
        for pid in family(supervisor):
            title = f"{proc(pid, 'comm').strip()} of {name(n)}"
            places[f"the command line of {title}"] = proc(pid, "cmdline")
            if pid != batcher and batcher not in children(pid):
                places[f"the environment of {title}"] = proc(pid, "environ")
        for method in "conductor_settings", "conductor_status":
            places[f"{method} of {name(n)}"] = json.dumps(stack.call(n, method))
    for place, text in places.items():
        for what, secret in hidden.items():
            op.require(secret not in text, f"the {what} is in {place}")
    op.require(re.search(r"Uid:\s+[1-9]", proc(batcher, "status")), "op-batcher runs as root")


def throttle(op):
    """op-batcher's limit on a block's size holds under each leader, also after its execution client has restarted"""
    stack, sender = op.stack, keys.address(keys.LARGE_USER)
    op.safe_passes(time.time(), "posted")
    for n in SEQUENCERS:
        op.lead_from((n + 1) % len(SEQUENCERS))
        stack.processes.stop("el", n)  # It forgets the limit.
        stack.start_clients([n])
        need("the nodes to be in step", stack.in_step)
        op.settle()
        op.lead_from(n)
        nonce = int(call("el", n, "eth_getTransactionCount", sender, "latest"), 16)
        sent = call_each("el", n, "eth_sendRawTransaction", [
            keys.transaction(keys.LARGE_USER, L2_ID, nonce + i, os.urandom(LARGE_BYTES))
            for i in range(LARGE_COUNT)])
        need("the transactions", lambda n=n, sent=sent: ask("el", n, "eth_getTransactionReceipt", sent[-1]), 30)
        counts = collections.Counter(r["blockNumber"] for r in call_each("el", n, "eth_getTransactionReceipt", sent))
        op.require(max(counts.values()) <= BLOCK_DA_BYTES // LARGE_BYTES + 1,
                   f"{name(n)} has put {max(counts.values())} large transactions into one block")


def restart_member(op, n):
    op.stack.processes.stop("con", n)
    op.stack.start_machines([n])
    need("the nodes to be in step", op.stack.in_step)
    op.settle()


def rolling(op):
    """every conductor is restarted with its programs, as in an upgrade, and always the holder if it is still due"""
    due = set(SEQUENCERS)
    while due:
        n = holder if (holder := op.holder()) in due else min(due)
        due.remove(n)
        restart_member(op, n)


def new_member(op):
    """the holder is removed; a member with empty storage joins after op-batcher's start, and takes the lead"""
    stack, n = op.stack, op.holder()
    op.lead_from((n + 1) % len(SEQUENCERS))
    op.asked = op.leader
    op.ctl("remove", name(n))
    op.expect("op-batcher to move", lambda: list(processes(stack)) not in ([], [n]) and n not in processes(stack), 30)
    op.kill(n)
    shutil.rmtree(stack.dir / manual.storage(n))
    op.safe_passes(time.time(), "posted")
    before, stack.commands.lists_members = processes(stack), False
    op.bring_back()
    op.ctl("add-voter", *member(n))
    need("the nodes to be in step", stack.in_step)
    op.settle()
    op.lead_from(n)
    op.safe_passes(time.time())
    op.require(processes(stack) == before, "op-batcher was restarted")


def withhold(op):
    """halt --withhold stops op-batcher, and halt --post has the last blocks posted"""
    stack, op.may_stand = op.stack, True
    op.safe_passes(time.time(), "posted")
    op.ctl("halt", "--withhold", "--reason", "a drill")
    top = stack.committed(stack.leader())["number"]
    op.expect("op-batcher to stop", lambda: not processes(stack))
    op.require(not until(lambda: op.safe.number() >= top or processes(stack), QUIET_S), "the blocks are not withheld")
    begin = time.time()
    op.ctl("halt", "--post")
    op.within("safe_passed", SAFE_STANDS_MAX_S, begin, lambda: op.safe.number() >= top and time.time())
    op.ctl("resume")


def restart_op_nodes(op):
    for n in sorted(SEQUENCERS, key=op.stack.leaders().count):
        before = op.stack.processes.pids("node", n)
        fork_plays.restart_op_node(op.stack, n)
        need("the new op-node", lambda: op.stack.processes.pids("node", n) != before and op.stack.in_step())
        op.settle()


def hard_fork(op):
    """Jovian is scheduled by a rolling restart of the op-nodes, and op-batcher signs remotely"""
    stack = op.stack
    time_s = json.loads((stack.dir / "rollup.json").read_bytes())["jovian_time"]
    with fork_plays.edited(stack.dir / "rollup.json", lambda config: config.pop("jovian_time")):
        restart_op_nodes(op)
        starts = Starts(stack)
        stack.call(op.leader, "conductor_restartBatcher")
        op.expect("an op-batcher that lacks the fork", starts.count, 30)
        op.safe_passes(time.time(), "posted")
    op.ctl("node", "restart", "--rolling", "--grace", "3")
    op.outcome.figures["spare_s"] = time_s - time.time()
    op.require(time.time() < time_s, "the fork activated before the op-nodes had it")
    time.sleep(max(0, time_s - time.time()))
    op.safe_passes(time_s + stack.settings.l1_period * stack.settings.channel)
    op.require(block("el", 0, "safe")["extraData"].startswith("0x01"), "Jovian is not active")
    op.require(stack.batcher_signer.signatures, "the remote signer was not asked")


def take_over(op):
    """the conductors get a batcher command; they start op-batcher only once the operator's own one has stopped"""
    stack = op.stack
    op.safe_passes(time.time(), "posted")
    stack.settings.managed_batcher = 1
    for n in SEQUENCERS:
        stack.write_config(n)
        restart_member(op, n)
    time.sleep(QUIET_S)
    op.require(stack.processes.pids("batcher"), "the unmanaged op-batcher has exited")
    op.require(not op.starts.count(), "the cluster has started a second op-batcher")
    stack.processes.stop("batcher")
    op.within("managed_runs", SAFE_STANDS_MAX_S, time.time(), op.starts.first_time)
    op.may_stand = True


def flush(op):
    """with a channel of an hour, flush returns when the head is safe, also in a halt"""
    op.may_stand = True
    op.holder()
    op.expect("the flush of the first start", op.safe.number, SAFE_STANDS_MAX_S)
    time.sleep(QUIET_S)  # That flush may have been repeated.
    first = op.safe.number()
    op.require(not until(lambda: op.safe.number() > first, QUIET_S), "op-batcher posts without a flush")
    for is_halted in False, True:
        if is_halted:
            op.goes_on()
            op.ctl("halt", "--reason", "a planned shutdown")
        top, begin = max(map(head, SEQUENCERS)), time.time()
        op.ctl("batcher", "flush")
        op.outcome.figures["flush_halted" if is_halted else "flush"] = time.time() - begin
        op.expect("the head to be safe", lambda top=top: op.safe.number() >= top, 2)
    op.ctl("resume")


def forced_cluster(op):
    """the holder and a second machine are lost; the forced cluster posts its first block before they return"""
    def run(n, *words):
        done = execute(stack, n, list(words))
        op.require(done.returncode == 0, f"'{' '.join(words)}' fails on {name(n)}: {done.stderr.strip()}")

    def is_superseded(n):
        return (op.status(n).get("halt") or {}).get("cause") == "superseded"

    stack, holder, op.may_stand = op.stack, op.holder(), True
    survivor = (holder + 1) % len(SEQUENCERS)
    lost = [n for n in SEQUENCERS if n != survivor]
    op.lead_from(survivor)  # It then has every acknowledged block.
    op.kill(*lost, parts=MACHINE)
    run(survivor, "systemctl", "stop")
    run(survivor, "conductorctl", "force-new-cluster", str(manual.storage(survivor)))
    run(survivor, "systemctl", "start")
    time.sleep(10)  # As in the runbook.
    begin = time.time()
    run(survivor, "conductorctl", "unpause")
    top = stack.committed(survivor)["number"] if not stack.active() else head(survivor)
    op.within("first_block_safe", SAFE_STANDS_MAX_S, begin, lambda: op.safe.number() > top and time.time())
    before = processes(stack)
    op.bring_back()
    op.expect("the old cluster to halt", lambda: all(map(is_superseded, lost)), 60)
    op.within("one_instance", 10, time.time(), lambda: processes(stack) == before and time.time())
    op.require(not until(lambda: processes(stack) != before, QUIET_S), "the old cluster runs op-batcher")
    op.outcome.figures["old_cluster_starts"] = op.starts.count(lost)
    for n in lost:
        run(n, "systemctl", "stop")
        shutil.rmtree(stack.dir / manual.storage(n))
    for n in lost:
        run(n, "systemctl", "start")
        run(survivor, "conductorctl", "add-voter", *member(n))
    failures.goes_on(op.outcome, lost)
