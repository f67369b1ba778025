"""The named plays. Each stages faults, waits without an operator, and checks its limits."""
import collections
import functools
import shutil
import time

from network import SEQUENCERS, hash_at, head, need, sync_status, until
from outcome import covered_s, heights
from stack import MACHINE
from watch import longest

BEYOND_MAX_S = 5  # without a block, beyond what op-node alone needs
TAKEOVER_MAX_S = 15  # from a leader that catches up: its heir has to be fed first
LOST_BLOCKS = 1000
TRANSFER_AFTER_S = 1.2  # about when the op-nodes reset
CATCH_UP_S = 600

# Plays with the same settings share a stack, in the order of this file.
Play = collections.namedtuple("Play", "function settings text")
WITH_DEEP_L1 = {"genesis_age": 40}
FAR_BEHIND = {"genesis_age": LOST_BLOCKS, "batcher": 0}


def op_node_needs_s(stack, outcome, reorg_at, old_l1, gap):
    """The part of a gap that the op-node which ended it would have needed without any conductor: until it saw L1's new
    branch, one reset, and the block time that it waits after a reset."""
    ending = [b.hash for b in stack.watch.blocks() if b.seen == gap[1]]
    builder = next((n for n, log in outcome.logs.items() if any(map(log.has_sealed, ending))), None)
    if builder is None:
        return 0.0
    noticing = (reorg_at, stack.watch.saw_other_l1(builder, old_l1, reorg_at) or reorg_at)
    resets = [(begin, end + stack.settings.block_time) for begin, end in outcome.logs[builder].resets()]
    return float(max(covered_s([noticing, reset], *gap) for reset in resets or [noticing]))


def judge_gaps(stack, outcome, reorg_at, old_l1):
    gaps = sorted(stack.watch.gaps(outcome.begin, time.time()), key=lambda gap: gap[0] - gap[1])
    beyond_s = needed_s = 0.0
    for gap in gaps:
        if gap[1] - gap[0] > beyond_s:
            own_s = op_node_needs_s(stack, outcome, reorg_at, old_l1, gap)
            beyond_s, needed_s = max((beyond_s, needed_s), (gap[1] - gap[0] - own_s, own_s))
    outcome.figures.update(op_node=needed_s, beyond=beyond_s)
    outcome.require(beyond_s <= BEYOND_MAX_S, f"more than {BEYOND_MAX_S} s without a block beyond what op-node needs")


def judge_blocks(stack, outcome):
    """Returns whether any block had lost its origin."""
    dead = {b for b in stack.watch.blocks() if not stack.beacon.has(*b.origin)} - outcome.left_before
    replaced = outcome.replaced()
    outcome.figures["lost_origin"] = heights(dead)
    outcome.require(replaced <= dead, f"blocks {heights(replaced - dead)} were replaced, but L1 has their origins")
    outcome.require(dead <= replaced, f"blocks {heights(dead - replaced)} stayed, but L1 has lost their origins")
    return bool(dead)


def reorg(stack, outcome, depth, then=""):
    need("the nodes to be in step", stack.in_step, outcome.patience_s)
    outcome.restart()
    leader = stack.leader()
    old_l1 = stack.beacon.reorg(depth)
    reorg_at, survivors = time.time(), SEQUENCERS
    if then == "transfer":
        time.sleep(TRANSFER_AFTER_S)
        # A refusal is right while no other node can take over. So the operator asks until one can.
        outcome.require(until(lambda: stack.transfer() is None, outcome.patience_s, 0.5), "no transfer was accepted")
    if then == "client":
        need("the leader to see the reorg", lambda: stack.watch.saw_other_l1(leader, old_l1, reorg_at), pause=0.1)
        time.sleep(TRANSFER_AFTER_S)
    if then in ("kill", "client"):
        stack.power_off([leader], MACHINE if then == "kill" else ["el"])
        survivors = [n for n in SEQUENCERS if n != leader]
    over = time.time()

    def goes_on():
        """Also long enough for what the reorg sets off later: the next L1 blocks make op-node look again."""
        return time.time() > reorg_at + 2 * stack.settings.l1_period and any(
            stack.is_fresh(s) and s["unsafe_l2"]["timestamp"] > over + 1 for s in map(sync_status, survivors))

    if not outcome.wait("goes_on", goes_on, reorg_at, "no new chain"):
        return
    if leader not in survivors:
        stack.start_machines([leader])
    if not outcome.wait_in_step():
        return
    judge_gaps(stack, outcome, reorg_at, old_l1)
    if judge_blocks(stack, outcome):
        return
    outcome.require(depth <= stack.settings.l1_confs, "the reorg should have touched an origin")
    outcome.require(outcome.count("asked_to_reset", survivors) == 0, "we reset an op-node, but no origin was lost")
    outcome.require(outcome.count("started") <= bool(then), "we started a sequencer again, but no origin was lost")


def dies_catching_up(stack, outcome):
    need("a third of the way", lambda: max(map(head, SEQUENCERS)) > LOST_BLOCKS // 3, CATCH_UP_S, 0.1)
    outcome.restart()
    leader = stack.leader()
    status, survivors = sync_status(leader), [n for n in SEQUENCERS if n != leader]
    stack.power_off([leader])
    top = status["unsafe_l2"]
    outcome.require(top["timestamp"] < time.time() - 120, "the leader had almost caught up")
    outcome.figures["heir_behind"] = top["number"] - max(map(head, survivors))

    def has_heir():
        return any(outcome.logs[n].count("started") and head(n) > top["number"] + 10 for n in survivors)

    if not outcome.wait("takeover", has_heir, outcome.begin, "nobody has taken over"):
        return
    outcome.require(longest(stack.watch.gaps(outcome.begin, time.time())) <= TAKEOVER_MAX_S,
                    f"more than {TAKEOVER_MAX_S} s without a block")
    stack.start_machines([leader])
    until(stack.in_step, CATCH_UP_S, 1)
    if outcome.wait_in_step():
        outcome.require(not outcome.replaced(), "blocks were replaced")


def clients_lose_1000(stack, outcome):
    need("enough blocks", lambda: stack.in_step() and head(0) > LOST_BLOCKS, CATCH_UP_S, 1)
    outcome.restart()
    outcome.require(all(sync_status(n)["safe_l2"]["number"] == 0 for n in SEQUENCERS), "some blocks are on L1")
    stack.power_off(stack.nodes)
    top = stack.watch.blocks()[-1]
    for n in stack.nodes:
        shutil.rmtree(stack.dir / f"data/el-{n}")
    stack.start_clients(stack.nodes)
    outcome.figures["lost"] = top.number - max(map(head, stack.nodes))
    outcome.require(outcome.figures["lost"] >= LOST_BLOCKS, "the clients lost too few blocks")
    stack.start_machines(stack.nodes)
    since = time.time()

    def are_back():
        """The hash of the newest block covers all earlier ones."""
        return all(hash_at("el", n, top.number) == top.hash for n in SEQUENCERS)

    if outcome.wait("back", are_back, since, "the blocks are not back") and outcome.wait_in_step():
        outcome.require(not outcome.replaced(), "blocks were replaced")


PLAYS = {f"reorg_{depth}{'_' if then else ''}{then}":
         Play(functools.partial(reorg, depth=depth, then=then), WITH_DEEP_L1, f"a reorg of L1, {depth} deep{text}")
         for then, text in (("", ""), ("transfer", ", and an operator transfers leadership"),
                            ("kill", ", and the leader's machine dies"))
         for depth in (1, 4, 8)}
PLAYS.update(
    failover_after_reorg=Play(functools.partial(reorg, depth=1, then="client"), WITH_DEEP_L1,
                              "a reorg of L1, 1 deep; when the leader has seen it, its execution client dies"),
    dies_catching_up=Play(dies_catching_up, FAR_BEHIND,
                          f"the leader's machine dies while it catches up; at most {TAKEOVER_MAX_S} s without a block"),
    clients_lose_1000=Play(clients_lose_1000, FAR_BEHIND,
                           "all clients lose 1,000 blocks that are not on L1; every one returns with its hash"))
