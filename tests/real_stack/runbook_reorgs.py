"""Stages the runbooks that end in a deliberate unsafe reorg."""
import json
import re
import time

import advice
import reorgs
from failures import begin
from network import SEQUENCERS, block, hash_at, need, sync_status, until, url
from procedure import Procedure
from recovery import wait_safe

REFUSED_BLOCK = "invalid-block"
LATE_FORK = {"forks": "jovian=999999"}
BASE_ON_RETH = {"node": "base-consensus", "client": "reth", "genesis_age": 40}
REORG_DEPTH = 6
STOP_MAX_S = 15  # Until then, the conductors may acknowledge orphaned blocks.
FORK_IN_S = 60  # Two machines must restart before the fork.


def wait_for_advice(stack, outcome, n):
    need("doctor to recommend adopt-head", lambda: any(words[0] == "adopt-head" for words in advice.given(stack, n)),
         outcome.patience_s, 1)


def unproven_reorg(stack, outcome, procedure):
    """L1 reorgs while only one sequencer and a witness run, both without --l1.rpc"""
    leader, (witness, absent) = begin(stack, outcome)
    stack.power_off([witness])
    stack.commands.witnesses.add(witness)
    stack.processes.start("con", witness)
    need("the witness", lambda: stack.committed(witness))
    stack.power_off([absent])
    wait_safe(stack, outcome, [leader], "before")
    need("an L1 origin that the reorg will remove", lambda: (s := sync_status(leader)) and
         s["unsafe_l2"]["l1origin"]["number"] > len(stack.beacon.chain) - REORG_DEPTH)
    stack.beacon.reorg(REORG_DEPTH)
    wait_for_advice(stack, outcome, leader)
    text = " ".join(procedure.step("doctor", [leader])[leader].split())
    origins = [b.origin for b in stack.watch.blocks() if b.origin[1] in text and hex(b.origin[0]) in text]
    target = re.search(r"adopt-head (\d+) (0x[0-9a-f]{64})", text)
    if not origins or not target:
        raise ValueError(f"doctor does not name the L1 origin and the block to adopt: {text}")
    answer = procedure.step("curl", [leader], L1_URL=url("l1"), ORIGIN=hex(origins[-1][0]))[leader]
    outcome.require(json.loads(answer)["result"]["hash"] != origins[-1][1], "L1 still has the origin that doctor names")
    procedure.step("adopt-head", [leader], NUMBER=target[1], HASH=target[2])
    adopted = time.time()
    continues = until(lambda: stack.watch.blocks()[-1].seen > adopted, 10)
    outcome.require(continues or stack.settings.follow, "the chain did not continue within 10 s")
    # Only follow mode needs the restart, but it must be harmless in every mode.
    procedure.step("node restart", [leader])
    wait_safe(stack, outcome, [leader], "alone")
    stack.start_machines([absent])
    need("the second sequencer", lambda: stack.is_fresh(sync_status(absent)), outcome.patience_s)
    stack.processes.stop("con", witness)
    stack.commands.witnesses.remove(witness)
    stack.start_machines([witness])
    need("the nodes to be in step", stack.in_step, outcome.patience_s)
    outcome.require(reorgs.judge_blocks(stack, outcome), "the reorg removed no L1 origin")
    return int(target[1])


def orphaned_blocks(stack, outcome, procedure):
    """L1 reorgs, and base-consensus stays on the orphaned blocks"""
    leader, _ = begin(stack, outcome)
    wait_safe(stack, outcome, SEQUENCERS, "before")
    need("an L1 origin that the reorg will remove", lambda: (s := sync_status(leader)) and
         s["unsafe_l2"]["l1origin"]["number"] > len(stack.beacon.chain) - REORG_DEPTH)
    stack.beacon.reorg(REORG_DEPTH)
    reorg_at = time.time()
    time.sleep(3 * STOP_MAX_S)
    outcome.figures["stopped"] = stack.watch.blocks()[-1].seen - reorg_at
    outcome.require(outcome.figures["stopped"] <= STOP_MAX_S, "the cluster kept acknowledging orphaned blocks")
    text = " ".join(procedure.step("doctor", [leader])[leader].split())
    if not (target := re.search(r"rewind its execution client to block (\d+)", text)):
        raise ValueError(f"doctor does not name the last valid block: {text}")
    procedure.step("node stop", SEQUENCERS)
    for n in SEQUENCERS:
        stack.processes.stop("el", n)
    procedure.step("unwind", [])
    for n in SEQUENCERS:
        procedure.repeat([n], NUMBER=target[1], DATADIR=f"data/el-{n}", GENESIS="l2-genesis.json")
    stack.start_clients(SEQUENCERS)
    procedure.step("node start", SEQUENCERS)
    need("the nodes to be in step", stack.in_step, outcome.patience_s)
    outcome.require(reorgs.judge_blocks(stack, outcome), "the reorg removed no L1 origin")
    return int(target[1])


def schedule_fork(stack, n, timestamp):
    for what in "con", "el":
        stack.processes.stop(what, n)
    stack.commands.client_flags[n] = f"--override.jovian={timestamp}"
    stack.start_machines([n])
    need("the conductor to return", lambda: stack.ask(n, "conductor_status"))


def refused_block(stack, outcome, procedure):
    """the leader misses a hard fork, so both followers reject its blocks"""
    leader, followers = begin(stack, outcome)
    # A batch would make the followers derive their own version of the block, which needs no operator.
    stack.processes.kill("batcher")
    fork = int(time.time()) + FORK_IN_S
    for n in followers:
        schedule_fork(stack, n, fork)
        need("the nodes to be in step", stack.in_step, outcome.patience_s)
    if time.time() >= fork or stack.leader() != leader:
        raise ValueError("the followers were not upgraded in time, or one of them took over")
    last_valid = (fork - 1 - int(block("el", leader, 0)["timestamp"], 16)) // stack.settings.block_time
    time.sleep(max(0, fork - time.time()))
    wait_for_advice(stack, outcome, leader)
    refused = block("el", leader, last_valid + 1)["hash"]
    outcome.require(refused in procedure.step("doctor", [leader])[leader], "doctor does not name the rejected block")
    procedure.step("adopt-head", [leader])
    wait_safe(stack, outcome, followers, "after_failover")
    schedule_fork(stack, leader, fork)
    procedure.step("wait-ready", [leader])
    outcome.require(all(hash_at("el", n, last_valid + 1) != refused for n in SEQUENCERS), "the rejected block stayed")
    return last_valid


def read_discarded(stack, outcome, procedure):
    """after that rewind and a restart, every node still has the discarded payloads"""
    last_valid = refused_block(stack, outcome, Procedure(stack, REFUSED_BLOCK))
    need("the nodes to be in step", stack.in_step, outcome.patience_s)
    # The faulty client later derives its own block at one of those heights. That block was never committed.
    lost = set({b.number: b.hash for b in sorted(outcome.replaced(), reverse=True)}.values())
    for n, text in procedure.step("discarded", SEQUENCERS).items():
        printed = {json.loads(line)["executionPayload"]["blockHash"] for line in text.splitlines()}
        outcome.require(lost and lost <= printed, f"seq-{n} prints {len(lost & printed)} of {len(lost)} payloads")
    return last_valid
