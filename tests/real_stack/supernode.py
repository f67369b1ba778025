"""Plays in which the sequencers follow op-supernode."""
import time

import failures
import genesis
import keys
from network import L2_ID, SEQUENCERS, SOURCE, ask, block, call, hash_at, head, need, until
from outcome import heights

MESSAGE_TRIES = 10
FOLLOW_MAX_S = 15  # from the supernode's replacement until the sequencers build on it
REPORT_MAX_S = 90
OUTAGE_S = 20


def send_invalid_message(leader):
    """Executes a message that no block has sent. Returns the number and the hash of the block that has it."""
    for attempt in range(MESSAGE_TRIES):
        nonce = int(call("el", leader, "eth_getTransactionCount", keys.address(keys.LARGE_USER), "pending"), 16)
        until(lambda top=head(leader): head(leader) > top, 5, 0.02)
        target, sent_at = head(leader) + 1 + attempt % 2, int(block("el", leader, 2)["timestamp"], 16)
        data = b"".join(word.to_bytes(32, "big") for word in (0x1234, 2, 77, sent_at, L2_ID, target))
        fields = [L2_ID, nonce, 10**9, 10**11, 200000, bytes.fromhex(genesis.INBOX[2:]), 0, data, []]
        signature = keys.sign(keys.LARGE_USER, keys.keccak(b"\2" + keys.rlp(fields)))
        sent = call("el", leader, "eth_sendRawTransaction", "0x02" + keys.rlp([*fields, *signature]).hex())
        receipt = need("a receipt", lambda: ask("el", leader, "eth_getTransactionReceipt", sent), 15)
        if receipt["logs"]:
            return int(receipt["blockNumber"], 16), receipt["blockHash"]
    raise ValueError("the message never reached the block that it was meant for")


def invalidate(stack, outcome):
    """Returns the number of the block, when the supernode has replaced it."""
    leader, _ = failures.begin(stack, outcome)
    stack.resume_batches()
    number, invalid = send_invalid_message(leader)
    need("the supernode to replace the block", lambda: hash_at("el", SOURCE, number) not in (invalid, None) and
         len(block("el", SOURCE, number)["transactions"]) == 1, outcome.patience_s)
    outcome.figures["invalid"] = number
    return number


def follows(stack, outcome, number):
    def builds_on_replacement():
        stack.resume_batches()
        replacement = hash_at("el", SOURCE, number)
        return stack.in_step() and all(hash_at("el", n, number) == replacement for n in SEQUENCERS)

    since = time.time()
    if not outcome.wait("in_step", builds_on_replacement, since, "the sequencers have not followed the replacement"):
        return
    longest_s = max(end - begin for begin, end in stack.watch.gaps(since, time.time()))
    outcome.require(longest_s <= FOLLOW_MAX_S, f"more than {FOLLOW_MAX_S} s without a block")
    earlier = [b for b in outcome.replaced() if b.number < number]
    outcome.require(not earlier, f"blocks {heights(earlier)} were replaced, but they precede the invalid one")
    over = time.time()
    outcome.wait("safe", lambda: stack.resume_batches() or stack.is_safe_beyond(over), over, "not safe")


def invalidated(stack, outcome):
    """the supernode replaces a block with an invalid message; the cluster must follow"""
    follows(stack, outcome, invalidate(stack, outcome))


def unpeered(stack, outcome):
    """the same while the supernode's execution client has no peers; doctor must report it, and peering must help"""
    def is_reported():
        return any(finding["code"] == "below_safe_mark" for finding in stack.problems(stack.leader()))

    need("a safe block", lambda: stack.is_safe_beyond(outcome.begin), outcome.patience_s)
    number, since = invalidate(stack, outcome), time.time()
    is_seen = outcome.require(until(is_reported, REPORT_MAX_S, 1), f"doctor is silent after {REPORT_MAX_S} s")
    outcome.figures["reported"] = time.time() - since if is_seen else "NO"
    for n in SEQUENCERS:
        call("el", n, "admin_addPeer", call("el", SOURCE, "admin_nodeInfo")["enode"])
    follows(stack, outcome, number)
    outcome.require(not is_reported(), "doctor still reports it")


def dies(stack, outcome):
    """the supernode is down for 20 s; the leader must stay"""
    failures.begin(stack, outcome)
    stack.processes.kill("node", SOURCE)
    time.sleep(OUTAGE_S)
    stack.processes.start("node", SOURCE)
    failures.judge(stack, outcome, failures.HANDOVER_MAX_S)
    outcome.require(stack.leaders() == outcome.first_leaders, "the supernode's fault moved leadership")
