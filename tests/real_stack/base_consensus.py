"""Plays for the quirks of base-consensus that docs/reference/client-details.md lists."""
import functools
import time

import failures
from network import SEQUENCERS, block, call, head, need, sync_status, until

# A reset reads every block above the safe head, so it takes more than 2 s here.
SLOW_RESET = {"genesis_age": 100, "batcher": 0, "engine_proxy": 1}
READ_S = 0.02
FIRST_RESETS_MAX = 5  # its own, and one for each admin call that comes too early
STUCK_WATCH_S = 10
HEADER_FIELDS = ("parentHash stateRoot receiptsRoot logsBloom gasLimit gasUsed timestamp extraData baseFeePerGas "
                 "withdrawals withdrawalsRoot blobGasUsed excessBlobGas").split()


def is_ready(stack, n):
    return (stack.ask(n, "conductor_status") or {}).get("ready_reason") == "ready"


def slow_first_reset(stack, outcome, restarts_all):
    """Until a block has come, this play makes no admin call, because each one would cause another reset."""
    need("the chain to catch up", stack.in_step, failures.CATCH_UP_S, 1)
    leader, _ = failures.begin(stack, outcome)
    heir = (leader + 1) % len(SEQUENCERS)
    nodes = SEQUENCERS if restarts_all else [heir]
    outcome.figures["unsafe_blocks"] = head(leader) - sync_status(leader)["safe_l2"]["number"]
    for proxy in stack.engine_proxies.values():
        proxy.read_delay_s = READ_S
    stack.power_off(nodes, ["node"])
    stack.start_machines(nodes)
    if not failures.goes_on(outcome, nodes) or not outcome.wait_in_step():
        return
    if not restarts_all:
        need("the follower to be ready", lambda: is_ready(stack, heir), outcome.patience_s)
        outcome.require(until(lambda: stack.transfer() is None, 20), "no transfer to the follower was accepted")
        if not failures.takes_over(stack, outcome, heir):
            return
    resets = [outcome.logs[n].count("asks_engine_to_reset") for n in nodes]
    outcome.figures["first_resets"] = ",".join(map(str, resets))
    outcome.require(max(resets) <= FIRST_RESETS_MAX, f"a client reset more than {FIRST_RESETS_MAX} times")
    failures.judge(stack, outcome, failures.RESTART_MAX_S if restarts_all else failures.HANDOVER_MAX_S)


def stuck_on_block(stack, outcome):
    """a follower's base-consensus gets an invalid block, which it retries until its conductor restarts it"""
    n = failures.begin(stack, outcome)[1][0]
    top, pids = block("el", n), stack.processes.pids("node", n)
    payload = {name: top[name] for name in HEADER_FIELDS} | {
        "feeRecipient": top["miner"], "prevRandao": top["mixHash"], "blockHash": "0x" + "11" * 32,
        "blockNumber": hex(int(top["number"], 16) + 5),
        "transactions": [call("el", n, "debug_getRawTransaction", tx) for tx in top["transactions"]]}
    call("node", n, "admin_postUnsafePayload",
         {"executionPayload": payload, "parentBeaconBlockRoot": top["parentBeaconBlockRoot"]})
    if outcome.wait("restarted", lambda: stack.processes.pids("node", n) not in ([], pids), time.time(), "no restart"):
        failures.judge(stack, outcome, failures.HANDOVER_MAX_S)


def stuck_on_commit(stack, outcome):
    """an unmanaged former leader retries its rejected commit; it must not be ready, even with a new conductor"""
    old, followers = failures.begin(stack, outcome)
    is_old_ready = functools.partial(is_ready, stack, old)
    stack.processes.freeze("con", old)
    went_on = failures.goes_on(outcome, followers)
    stack.processes.thaw("con", old)
    if not went_on:
        return
    for conductor in "its conductor", "a new conductor":
        need(f"{conductor} to report the client",
             lambda: any(finding["code"] == "client_stuck" for finding in stack.problems(old)), 20, 0.5)
        outcome.require(not until(is_old_ready, STUCK_WATCH_S), f"{conductor} reports that the node is ready")
        stack.processes.kill("con", old)
        stack.start_machines([old])
        outcome.require(not until(is_old_ready, 3, 0.05), "the node is ready while its conductor starts")
    stack.processes.kill("node", old)
    stack.start_machines([old])
    outcome.require(until(is_old_ready, outcome.patience_s), "the node is not ready after a restart of its client")
    failures.judge(stack, outcome, failures.FAILOVER_MAX_S)
