"""Plays an outage of op-batcher that outlasts the sequencing window."""
import time

import failures
from halted_batches import safe_number
from network import SEQUENCERS, block, need

WINDOW_SETTINGS = {"seq_window": 30, "channel": 2}
OUTAGE_S = 45  # How long op-batcher stays down after the expiry.
CALM_S = 30
# These findings would accuse a member of something that L1 has caused.
BLAMING_CODES = {"uncommitted_blocks", "leader_forked", "member_forked", "on_discarded_blocks", "op_nodes_diverged",
                 "split_brain", "follower_sequencing", "member_lagging", "member_not_ready", "op_node_lagging"}


def find_all(stack):
    return {(finding["code"], finding["severity"]) for n in SEQUENCERS for finding in stack.problems(n)}


def rewinds(stack):
    """Counts those that have discarded acknowledged blocks."""
    return max(stack.processes.log_path("con", n).read_text().count("Gave up blocks") for n in SEQUENCERS)


def has_user_transactions(n):
    return len(block("el", n, "latest")["transactions"]) > 1


def window_expires(stack, outcome):
    """doctor warns as the window closes, one reorg follows, and the outage ends by itself once op-batcher is back"""
    def window_findings():
        return {found for found in find_all(stack) if found[0].startswith("sequencing_window")}

    leader, _ = failures.begin(stack, outcome)
    need("a batch", lambda: safe_number(leader), outcome.patience_s)
    outcome.require(not window_findings(), "doctor warns while op-batcher works")
    stack.processes.stop("batcher")
    for severity in ("warning", "error"):
        need(f"the {severity}", lambda: ("sequencing_window_closing", severity) in find_all(stack), 180, 1)
        outcome.figures[f"{severity}_left_s"] = stack.call(leader, "conductor_status")["sequencing_window"]["left_s"]
        warned = time.time()
        outcome.require(not outcome.replaced(), f"blocks were replaced before the {severity}")
    need("the first rewind", lambda: rewinds(stack), 60)
    outcome.figures["replaced_after_s"] = time.time() - warned
    rewound, first_rewinds = time.time(), rewinds(stack)

    seen, end = [], time.monotonic() + OUTAGE_S
    while time.monotonic() < end:
        seen += [{finding["code"] for finding in stack.problems(n)} for n in SEQUENCERS]
        time.sleep(1)
    named = sum("sequencing_window_expired" in codes for codes in seen) / len(seen)
    outcome.figures.update(named_percent=round(100 * named), findings=",".join(sorted(set().union(*seen))))
    outcome.require(named > 0.9, "doctor does not keep naming the expired window")
    outcome.require(not BLAMING_CODES & set().union(*seen), "doctor blames a member")
    # The successor must get the mode too.
    stack.conductorctl(stack.leader(), "transfer")
    time.sleep(10)

    stack.processes.start("batcher")
    back = time.time()
    if not outcome.wait("recovered", lambda: stack.in_step() and not window_findings(), back, "no recovery"):
        return
    outcome.wait("transactions", lambda: has_user_transactions(0), back, "the blocks are still empty")
    time.sleep(CALM_S)
    outcome.wait_safe(time.time())
    late = {b for b in outcome.replaced() if b.seen > rewound}
    outcome.figures["replaced_later"] = len(late)
    outcome.require(not late and rewinds(stack) == first_rewinds, "blocks were replaced after the first rewind")
    outcome.require(not window_findings(), "doctor still names the window")
