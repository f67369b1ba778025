"""Plays halts whose last blocks op-batcher has not loaded yet."""
import time

import failures
from network import need, sync_status, until

SETTINGS = {"channel": 2}
WITHHELD_S = 25  # Several channels would close in this time.


def safe_number(n):
    return (sync_status(n) or {"safe_l2": {"number": 0}})["safe_l2"]["number"]


def halt_before_op_batcher_looks(stack, outcome, *options):
    """Returns the leader, the last block, and the command's output."""
    leader, _ = failures.begin(stack, outcome)
    before = safe_number(leader)
    need("a batch", lambda: safe_number(leader) > before, outcome.patience_s)
    stack.processes.freeze("batcher")
    time.sleep(4)
    said = stack.conductorctl(0, "halt", "--reason", "a drill", *options)
    stack.processes.thaw("batcher")
    return leader, stack.committed(leader)["number"], " ".join(said.split())


def post_and_resume(stack, outcome, leader, top):
    outcome.wait("posted", lambda: safe_number(leader) >= top, time.time(), "the blocks are not on L1")
    outcome.require(until(lambda: "not on L1" not in stack.conductorctl(0, "status"), 10), "status still names blocks")
    stack.conductorctl(0, "resume")
    outcome.wait_in_step()
    outcome.wait("continued", lambda: safe_number(leader) > top, time.time(), "op-batcher has not continued")
    outcome.require(not outcome.replaced(), "acknowledged blocks were replaced")


def halt_posts_blocks(stack, outcome):
    """a running op-batcher posts the last blocks of a halt, and continues after the resume"""
    leader, top, said = halt_before_op_batcher_looks(stack, outcome)
    outcome.require(f"to {top}) are not on L1" in said, f"halt does not name the blocks: {said}")
    post_and_resume(stack, outcome, leader, top)


def halt_withholds_blocks(stack, outcome):
    """withheld blocks do not become safe, even with a single URL, until halt --post"""
    leader, top, said = halt_before_op_batcher_looks(stack, outcome, "--withhold")
    outcome.require(f"to {top}) are not on L1" in said and "already loaded" in said, f"halt lacks the deadline: {said}")
    outcome.require(not until(lambda: safe_number(leader) >= top, WITHHELD_S, 1), "op-batcher has posted them")
    stack.processes.stop("batcher")
    stack.commands.batcher_nodes = [leader]
    stack.processes.start("batcher")
    outcome.require(not until(lambda: safe_number(leader) >= top, WITHHELD_S, 1), "a single URL has got them")
    stack.conductorctl(0, "halt", "--post")
    post_and_resume(stack, outcome, leader, top)
