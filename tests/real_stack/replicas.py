"""Faults that leave a committed block without gossip, and the limits that replicas must keep in them."""
import collections
import contextlib
import functools
import statistics
import threading
import time

import hole_reports
import load
import reorgs
import replica_nodes
import signer
from network import SEQUENCERS, call, need, until
from replica_watch import PEERED, ReplicaWatch

# In the default sync mode, op-node logs the blocks that it receives by gossip only at the debug level.
SETTINGS = {"batcher": 0, "signer": 1, "unsafe_interval": 5, "replica": 1, "replica_sync": "consensus-layer",
            "replica_flags": "--log.level=debug", "more_replicas": "role_alone,role_a,role_b,behind"}
# Seven execution clients on two cores cannot keep up with more, or with writing the state of every block to disk.
# op-batcher submits all these blocks at once after the last play.
FULL_SETTINGS = SETTINGS | {"full_blocks": 100, "gcmode": "full", "da_type": "calldata",
                            "batcher_flags": "--max-pending-tx=20"}
EXTRA_STALL_MAX_S = 4
SIGNER_FAILOVER_MAX_S = 15
HALT_S = 70  # op-node does not gossip a block that is more than 60 s old
PAUSE_LEAD_S = 0.1  # op-node seals and commits a block 50 ms before its timestamp
REORG_DEPTH = 4
REST_BLOCKS = 4
FULL_SHARE = 0.8

# inject(stack, outcome, leader) is a context manager. The replicas must catch up before its exit repairs the fault.
Fault = collections.namedtuple("Fault", "inject text times leaves_hole")


def fits(settings):
    return settings.conductor == "ours" and not (settings.is_rust() or settings.follow or settings.boost)


def instead_of_signing(stack, leader, action):
    """op-node asks for the signature after the commit and before the gossip."""
    done = threading.Event()

    def answer():
        action()
        done.set()
        return signer.ERROR

    stack.signers[leader].next_block.append(answer)
    need("the leader to ask for a signature", done.is_set, 10, 0.05)


def transfer(stack, outcome, leader):
    error = stack.transfer()
    outcome.require(error is None, f"the transfer failed: {error}")
    yield


def kill(stack, outcome, leader):
    instead_of_signing(stack, leader, lambda: stack.power_off([leader], ["node", "con"]))
    yield
    stack.start_machines([leader])


def fail_one_signature(stack, outcome, leader):
    instead_of_signing(stack, leader, lambda: None)
    yield


def break_signer(stack, outcome, leader):
    stack.signers[leader].fault = "error"
    outcome.require(until(lambda: set(stack.active()) - {leader}, SIGNER_FAILOVER_MAX_S),
                    f"the broken signer caused no failover within {SIGNER_FAILOVER_MAX_S} s")
    yield
    stack.signers[leader].fault = None


def pause_followers(stack, outcome, leader, seconds):
    followers = [n for n in SEQUENCERS if n != leader]
    block_time = stack.settings.block_time
    time.sleep((-PAUSE_LEAD_S - stack.replica_watch.chains[PEERED].head_age_s()) % block_time)
    for n in followers:
        stack.processes.freeze("con", n)
    time.sleep(seconds)
    for n in followers:
        stack.processes.thaw("con", n)
    yield


def halt(stack, outcome, leader):
    stack.conductorctl(leader, "halt")
    time.sleep(HALT_S)
    output = stack.conductorctl(leader, "resume")
    outcome.require("leaves a hole" in output, f"resume does not warn of the hole: {output}")
    yield


def reorg(stack, outcome, leader):
    reorgs.reorg(stack, outcome, REORG_DEPTH)
    yield


def fault(text, function, times=3, leaves_hole=False, **options):
    return Fault(functools.partial(contextlib.contextmanager(function), **options), text, times, leaves_hole)


# The reorg is early, because without batches a reset of op-node walks back through the whole chain.
FAULTS = {
    "replicas_transfer": fault("an operator transfers leadership", transfer),
    "replicas_reorg": fault(f"a reorg of L1, {REORG_DEPTH} deep, which every replica must follow", reorg, times=1),
    "replicas_kill": fault("the leader's op-node and conductor are killed between commit and gossip", kill,
                           leaves_hole=True),
    "replicas_one_signature": fault("one signature fails", fail_one_signature, times=6, leaves_hole=True),
    "replicas_signer": fault("the leader's signer keeps failing, which must cause a failover", break_signer,
                             leaves_hole=True),
    "replicas_short_pause": fault("the followers' conductors pause for 0.7 s at a commit", pause_followers,
                                  seconds=0.7),
    "replicas_long_pause": fault("the same for 1.5 s, so that the commit call times out", pause_followers, seconds=1.5),
    "replicas_halt": fault(f"the chain is halted for {HALT_S} s", halt, times=1, leaves_hole=True),
}
WITH_FULL_BLOCKS = {"replicas_full_transfer": "replicas_transfer", "replicas_full_kill": "replicas_kill",
                    "replicas_full_signer": "replicas_signer"}


def catch_up(stack, outcome):
    """Returns whether all replicas follow the chain, and continue to for a few blocks."""
    watch = stack.replica_watch
    follow = until(lambda: not until(watch.lagging, REST_BLOCKS * stack.settings.block_time), outcome.patience_s)
    outcome.is_whole = outcome.require(follow, f"{', '.join(watch.lagging())} did not follow the chain within "
                                               f"{outcome.patience_s} s")
    return outcome.is_whole


def judge_replaced(stack, outcome, replaced_before):
    """A replica may lose only blocks whose L1 origin is gone. It has lost all of those if it follows the chain."""
    orphaned = {b.hash for b in stack.watch.blocks() if not stack.beacon.has(*b.origin)}
    for name, chain in stack.replica_watch.chains.items():
        wrong = set(chain.replaced[replaced_before[name]:]) - orphaned
        outcome.require(not wrong, f"{len(wrong)} blocks were replaced at {name}, but L1 has their origins")


def judge_stalls(stack, outcome, stalls):
    """A node without a conductor notices a hole only at the next gossiped block, so its measure is the peered one."""
    for name in replica_nodes.names(stack.settings.more_replicas):
        reference = "commits" if replica_nodes.REPLICAS[name].has_conductor else PEERED
        extra_s = stalls[name] - stalls[reference]
        outcome.require(extra_s <= EXTRA_STALL_MAX_S, f"{name} stalled {extra_s:.1f} s longer than {reference}")


def judge_peers(stack, outcome):
    """A replica that found another execution peer would prove nothing about the role."""
    replicas = stack.commands.replicas
    identities = {call("el", n, "admin_nodeInfo")["id"] for n in replicas}
    for name in replica_nodes.names(stack.settings.more_replicas):
        peers = {peer["id"] for peer in call("el", replica_nodes.NODES[name], "admin_peers")}
        allowed = set() if name == "role_alone" else identities
        outcome.require(peers <= allowed, f"{name} has an execution peer that the topology does not give it")


def play_once(stack, outcome, fault):
    """Returns the figures, or None if the stack did not recover."""
    watch, leader = stack.replica_watch, stack.leader()
    reports = hole_reports.HoleReports(stack)
    begin, first = time.time(), len(watch.commits)
    with fault.inject(stack, outcome, leader):
        if not catch_up(stack, outcome):
            return None
        stalls = watch.stalls(begin, time.time())
        holes = watch.never_gossiped(range(first, len(watch.chains[PEERED].chain) - 1))
        reports.judge(outcome, holes)
    print(f"   {time.strftime('%T', time.localtime(begin))} never gossiped: {hole_reports.describe(holes)}; stall:",
          *(f"{name}={seconds:.1f}" for name, seconds in stalls.items()))
    judge_stalls(stack, outcome, stalls)
    outcome.require(holes or not fault.leaves_hole, "every block was gossiped, so the fault was not staged")
    return {"never_gossiped": len(holes), **stalls} if outcome.wait_in_step() else None


def prepare(stack, outcome):
    stack.replica_watch = stack.replica_watch or ReplicaWatch(stack)
    return outcome.wait_in_step() and catch_up(stack, outcome)


def play(stack, outcome, fault):
    """The figures are the mean and the maximum over the repetitions."""
    if not prepare(stack, outcome):
        return
    outcome.restart()
    replaced_before = {name: len(chain.replaced) for name, chain in stack.replica_watch.chains.items()}
    samples = []
    while len(samples) < fault.times and (sample := play_once(stack, outcome, fault)):
        samples.append(sample)
    for name in samples[0] if samples else ():
        values = [sample[name] for sample in samples]
        outcome.figures[name] = f"{statistics.mean(values):.1f}/{max(values):.1f}"
    judge_replaced(stack, outcome, replaced_before)
    judge_peers(stack, outcome)


def play_with_full_blocks(stack, outcome, fault):
    if not prepare(stack, outcome):
        return
    chain, wanted = stack.replica_watch.chains[PEERED].chain, stack.settings.full_blocks
    with load.Load(stack.settings.block_time, wanted):
        need("a full block", lambda: len(chain[-1]["transactions"]) >= wanted)
        first = len(chain) - 1
        play(stack, outcome, fault)
        blocks = chain[first:]
    transactions = statistics.mean(len(b["transactions"]) for b in blocks)
    outcome.figures.update(transactions=round(transactions),
                           block_kb=round(statistics.mean(int(b["size"], 16) for b in blocks) / 1000))
    outcome.require(transactions >= FULL_SHARE * wanted, "the blocks were not full")
