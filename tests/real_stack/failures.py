"""Plays in which a part or a machine fails. No acknowledged block may go, and the chain may stand only for a while."""
import shutil
import time

import traffic
from network import SEQUENCERS, ask, block, hash_at, head, need, sync_status, until
from stack import MACHINE
from watch import longest

# Without a block, beyond one block time.
HANDOVER_MAX_S = 2
FAILOVER_MAX_S = 5
HANG_MAX_S = 10  # a hang shows only when calls time out
RESTART_MAX_S = 30  # the real programs have to start
FIRST_BLOCK_MAX_S = 20
TAKEOVER_MAX_S = 15  # from a leader that catches up: its heir has to be fed first

CONDUCTOR_HANG_S = 8
HANG_TIMEOUT_S = 60  # the default of --node.hang-timeout
BEYOND_GOSSIP_S = 66  # gossip drops blocks after 60 s, and the Raft state keeps 64
POST_MAX_BYTES = 5 << 20  # op-node's limit for a request
LARGE_COUNT, LARGE_BYTES, LARGE_TRIES = 25, 120_000, 3
LOST_BLOCKS = 1000
CATCH_UP_S = 600


def begin(stack, outcome):
    """Returns the leader and the followers."""
    need("the nodes to be in step", stack.in_step, outcome.patience_s)
    outcome.restart()
    leader = stack.leader()
    return leader, [n for n in SEQUENCERS if n != leader]


def goes_on(outcome, nodes, blocks=2):
    """One block may have been on its way, so only the second one proves it."""
    top = max(map(head, nodes))
    return outcome.wait("goes_on", lambda: max(map(head, nodes)) >= top + blocks, time.time(), "no new blocks")


def takes_over(stack, outcome, n):
    """Returns whether the chain goes on. Blocks from before its start say nothing about that node."""
    has_started = until(lambda: stack.active() == [n], FAILOVER_MAX_S)
    if not goes_on(outcome, [n]):
        return False
    outcome.require(has_started and stack.active() == [n], f"seq-{n} did not take over, or gave up again")
    return True


def judge(stack, outcome, limit_s):
    """When the fault is over. The part that returns must also have had the time to do harm."""
    over = time.time()

    def is_whole():
        statuses = stack.in_step()
        return statuses and all(s["unsafe_l2"]["timestamp"] > over + 1 for s in statuses) and \
            stack.active() == stack.leaders()

    if not outcome.wait("in_step", is_whole, over, "not in step"):
        return
    limit_s += stack.settings.block_time
    outcome.require(stack.watch.stall_s(outcome.begin, time.time()) <= limit_s,
                    f"more than {limit_s} s without a higher block")
    outcome.require(not outcome.replaced(), "acknowledged blocks were replaced")
    if stack.flashblocks:
        outcome.require(until(lambda: stack.flashblocks.came_after(over), outcome.patience_s), "no more flashblocks")
    stack.resume_batches()


def new_chain(stack, outcome):
    outcome.figures["first_block"] = stack.first_block_s
    outcome.require(not stack.settings.by_hand, "the first sequencer was started by hand")
    outcome.require(stack.first_block_s <= FIRST_BLOCK_MAX_S, f"no first block within {FIRST_BLOCK_MAX_S} s")
    judge(stack, outcome, FAILOVER_MAX_S)


# ---- the leader ----

def kill(stack, outcome, what):
    leader, followers = begin(stack, outcome)
    stack.power_off([leader], MACHINE if what == "machine" else [what])
    if goes_on(outcome, followers):
        stack.start_machines([leader])
        judge(stack, outcome, FAILOVER_MAX_S)


def hang(stack, outcome, what):
    leader, followers = begin(stack, outcome)
    stack.processes.freeze(what, leader)
    end = time.monotonic() + (CONDUCTOR_HANG_S if what == "con" else 0)
    went_on = goes_on(outcome, followers)
    time.sleep(max(0, end - time.monotonic()))
    stack.processes.thaw(what, leader)
    if went_on:
        judge(stack, outcome, FAILOVER_MAX_S if what == "con" else HANG_MAX_S)


def hang_in_turn(stack, outcome):
    """Nobody thaws them."""
    begin(stack, outcome)
    frozen = []
    for _ in SEQUENCERS:
        leader = need("another sequencer", lambda: [n for n in stack.active() if n not in frozen], HANG_MAX_S)[0]
        if not goes_on(outcome, [leader]):
            return
        stack.processes.freeze("node", leader)
        frozen.append(leader)
    judge(stack, outcome, HANG_TIMEOUT_S + RESTART_MAX_S)
    for n in frozen if not stack.settings.is_rust() else ():
        outcome.require("SIGQUIT: quit" in stack.processes.log_path("node", n).read_text(errors="replace"),
                        f"the log of seq-{n} has no goroutine dump")


def transfers(stack, outcome):
    """Each node hands over once."""
    begin(stack, outcome)
    for _ in SEQUENCERS:
        need("the nodes to be in step", stack.in_step, outcome.patience_s)
        heir = (stack.leader() + 1) % len(SEQUENCERS)
        error = stack.transfer()
        outcome.require(error is None, f"a transfer failed: {error}")
        if not takes_over(stack, outcome, heir):
            return
    judge(stack, outcome, HANDOVER_MAX_S)
    if stack.flashblocks and goes_on(outcome, SEQUENCERS):  # the figures leave the newest blocks out
        outcome.require(stack.flashblocks.figures(outcome.begin, time.time())["void"] == 0, "flashblocks were void")


# ---- a follower ----
# op-batcher is off, or L1 would bring the blocks back.

def follower_returns(stack, outcome, n):
    """It must be able to lead with what it has got."""
    stack.start_clients([n])
    behind = outcome.figures["behind"] = max(map(head, SEQUENCERS)) - head(n)
    outcome.require(behind > 1, "the follower lacked too few blocks")
    stack.start_machines([n])
    if not outcome.wait("back", stack.in_step, time.time(), "the follower is not back"):
        return
    # With execution-layer sync, op-node shows its first head and then resets once.
    until(lambda: int(((sync_status(n) or {}).get("current_l1") or {}).get("hash", "0"), 16), outcome.patience_s)
    if not goes_on(outcome, [n]) or not outcome.wait("steady", stack.in_step, time.time(), "the follower left again"):
        return
    outcome.require(stack.leaders() == outcome.first_leaders, "a follower's fault moved leadership")
    # The leader learns a moment later that it is ready.
    outcome.require(until(lambda: stack.transfer() is None, 10), "no transfer to the follower was accepted")
    if takes_over(stack, outcome, n):
        judge(stack, outcome, FAILOVER_MAX_S)


def follower_away(stack, outcome, seconds):
    n = (begin(stack, outcome)[0] + 1) % len(SEQUENCERS)
    stack.processes.kill("batcher")
    stack.power_off([n])
    time.sleep(seconds)
    follower_returns(stack, outcome, n)


def follower_loses_blocks(stack, outcome, parts=MACHINE, blocks=4):
    """By an older copy of its client's data, because op-reth ignores debug_setHead."""
    n = (begin(stack, outcome)[0] + 1) % len(SEQUENCERS)
    if stack.settings.follow and not stack.settings.managed and parts != MACHINE:
        # In this mode, op-node ignores a reset, and notices the loss at the next safe block.
        stack.processes.start("batcher")
    else:
        stack.processes.kill("batcher")
    until(lambda last=head(n): head(n) > last, FAILOVER_MAX_S, 0.02)
    stack.processes.freeze("el", n)
    stack.run("cp", "-a", f"data/el-{n}", "data/copy")
    stack.processes.thaw("el", n)
    need("more blocks", lambda last=head(n): head(n) >= last + blocks, outcome.patience_s, 0.02)
    stack.power_off([n], parts)
    time.sleep(2)
    shutil.rmtree(stack.dir / f"data/el-{n}")
    (stack.dir / "data/copy").rename(stack.dir / f"data/el-{n}")
    follower_returns(stack, outcome, n)


# ---- all ----

def restart_all(stack, outcome, parts):
    begin(stack, outcome)
    stack.power_off(SEQUENCERS, parts)
    stack.start_machines(SEQUENCERS)
    judge(stack, outcome, RESTART_MAX_S)


# ---- a large block ----

def build_large_block(stack, leader, others):
    """Returns the block, with the others' nodes frozen since before it. None: the transactions did not share one."""
    first, *rest = traffic.large_transactions(leader, LARGE_COUNT, LARGE_BYTES)
    pools = ["el", "builder"] if stack.settings.boost else ["el"]
    # They wait for the first nonce, so all become ready at once.
    hashes = [ask(pool, leader, "eth_sendRawTransaction", tx, timeout=10) for tx in rest for pool in pools]
    last = next(filter(None, reversed(hashes)), None)
    if last is None:
        raise ValueError("the execution client takes no large transaction")
    top = head(leader)
    need("a block", lambda: head(leader) > top, 30, 0.05)
    for n in others:
        stack.processes.freeze("node", n)
    for pool in pools:
        ask(pool, leader, "eth_sendRawTransaction", first, timeout=10)
    found = need("the large transactions to be in a block",
                 lambda: ask("el", leader, "eth_getTransactionReceipt", last), 30, 0.05)
    large = need("their block", lambda: block("el", leader, found["blockNumber"]), 10)
    if 2 * (len(large["transactions"]) - 2) * LARGE_BYTES > POST_MAX_BYTES:  # two may be small; JSON has hex digits
        return large
    for n in others:
        stack.processes.thaw("node", n)
    return None


def large_block(stack, outcome):
    for _ in range(LARGE_TRIES):
        leader, followers = begin(stack, outcome)
        others = followers  # not the source of follow mode: the leader's op-node would wait for it
        stack.processes.kill("batcher")
        if large := build_large_block(stack, leader, others):
            break
    else:
        raise ValueError("the large transactions never shared a block")
    number = int(large["number"], 16)
    need("its commit", lambda: any((stack.committed(n) or {}).get("number", 0) >= number for n in followers), 20, 0.05)
    if hash_at("el", leader, number) != large["hash"]:  # kona-node imports a block before it commits it
        raise ValueError("the large block's commit timed out, and another block took its place")
    stack.power_off([leader])
    # Its gossip waits in their sockets, and goes with them.
    stack.power_off(others, ["node"])
    outcome.figures.update(block=number, json_mib=2 * int(large["size"], 16) / 2**20)
    outcome.require(all(head(n) < number for n in followers), "a follower had the block already")
    stack.start_machines(others)

    def is_built_on():
        """It makes no admin call, which would keep a restarted base-consensus from sequencing."""
        return any(head(n) > number and hash_at("el", n, number) == large["hash"] for n in followers)

    if outcome.wait("kept", is_built_on, time.time(), "nobody builds on the large block"):
        stack.start_machines([leader])
        judge(stack, outcome, RESTART_MAX_S)


# ---- far behind ----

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
