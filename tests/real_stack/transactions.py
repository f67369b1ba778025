"""Plays the topologies of docs/transactions.md, and counts the accepted transactions that no block includes."""
import time
from concurrent.futures import ThreadPoolExecutor

import failures
import keys
import topology
from network import L2_ID, REPLICA, SEQUENCERS, ask, call, head, need, until

INTERVAL_S = 0.1
BEFORE_FAULT = 25  # transactions
INCLUSION_BLOCKS = 10


def through_proxy(transaction):
    return ask("haproxy", 0, "eth_sendRawTransaction", transaction, timeout=15)


def to_all(transaction):
    with ThreadPoolExecutor() as pool:
        hashes = pool.map(lambda n: ask("el", n, "eth_sendRawTransaction", transaction), SEQUENCERS)
        return next(filter(None, hashes), None)


def are_peered():
    def peers(n):
        return {peer["enode"].partition("@")[0] for peer in ask("el", n, "admin_peers") or ()}

    return all(topology.enode(a).partition("@")[0] in peers(b) for a in SEQUENCERS for b in SEQUENCERS if a != b)


def send_during(fault, send, senders):
    """Returns each transaction's hash, or None if it was refused. Each has its own account, so none blocks another."""
    signed = [keys.transaction(key, L2_ID, 0, b"") for key in senders]
    with ThreadPoolExecutor(len(signed) + 1) as pool:
        answers = []
        for i, transaction in enumerate(signed):
            if i == BEFORE_FAULT:
                staged = pool.submit(fault)
                # The page exempts a transaction that arrives in the instant of a crash.
                time.sleep(INTERVAL_S)
            answers.append(pool.submit(send, transaction))
            time.sleep(INTERVAL_S)
        if error := staged.result():
            raise error
        return [answer.result() for answer in answers]


def measure(stack, outcome, name, fault, send, senders):
    """Returns the hashes of the accepted transactions that the next leader does not include."""
    old = stack.leader()
    answers = send_during(lambda: fault(old), send, senders)
    new = need("another sequencer", lambda: set(stack.active()) - {old}, 30).pop()
    lost, last = set(filter(None, answers)), head(new) + INCLUSION_BLOCKS

    def is_settled():
        is_over = head(new) >= last
        lost.difference_update([h for h in lost if call("el", new, "eth_getTransactionReceipt", h, timeout=10)])
        return is_over or not lost

    need(f"{INCLUSION_BLOCKS} blocks", is_settled, outcome.patience_s, 1)
    refused = answers.count(None)
    outcome.figures |= {f"{name}_refused": refused, f"{name}_lost": f"{len(lost)}/{len(answers) - refused}"}
    outcome.require(all(answers[:BEFORE_FAULT]) and answers[-1], f"transactions are refused before or after the {name}")
    return lost


def play(stack, outcome, send, loses=False):
    need("the execution clients to connect to each other", are_peered, outcome.patience_s, 1)
    failures.begin(stack, outcome)
    if send is through_proxy:
        stack.processes.start("haproxy")
        leader_id = call("el", stack.leader(), "admin_nodeInfo")["id"]
        # HAProxy considers every server to be up until it has checked it.
        need("HAProxy to route only to the leader",
             lambda: all((ask("haproxy", 0, "admin_nodeInfo") or {}).get("id") == leader_id for _ in SEQUENCERS), 20)
    for name, fault, senders in (("transfer", lambda _: stack.transfer(), keys.SENDERS[::2]),
                                 ("crash", lambda n: stack.power_off([n]), keys.SENDERS[1::2])):
        lost = measure(stack, outcome, name, fault, send, senders)
        outcome.require(bool(lost) == loses, f"the {name} lost {len(lost)} accepted transactions")
    stack.start_machines(SEQUENCERS)
    failures.judge(stack, outcome, failures.FAILOVER_MAX_S)
    outcome.require(until(are_peered, outcome.patience_s, 1), "the restarted execution client did not reconnect")


def private_pool(stack, outcome):
    need("the execution clients to connect to each other", are_peered, outcome.patience_s, 1)
    leader, followers = failures.begin(stack, outcome)
    for n in SEQUENCERS:
        call("el", REPLICA, "admin_addPeer", topology.enode(n))
    if stack.settings.client == "reth":
        outcome.require(not until(lambda: call("el", REPLICA, "admin_peers"), 15), "an untrusted peer is connected")
    else:
        # Until it has synced, a client ignores the transactions that it receives.
        need("the replica to sync", lambda: len(call("el", REPLICA, "admin_peers")) == len(SEQUENCERS) and
             head(REPLICA) >= head(leader), outcome.patience_s)
    filters = {n: call("el", n, "eth_newPendingTransactionFilter") for n in (*followers, REPLICA)}
    sent = set(send_during(lambda: None, lambda signed: call("el", leader, "eth_sendRawTransaction", signed),
                           keys.SENDERS[:2 * BEFORE_FAULT]))
    failures.judge(stack, outcome, failures.FAILOVER_MAX_S)
    seen = {n: len(sent & set(call("el", n, "eth_getFilterChanges", filters[n]))) for n in filters}
    outcome.figures |= {"at_followers": min(seen[n] for n in followers), "at_replica": seen[REPLICA]}
    outcome.require(all(seen[n] for n in followers), "a follower received no pending transactions")
    outcome.require(not seen[REPLICA], "an untrusted peer received pending transactions")
