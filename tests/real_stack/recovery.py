"""What every runbook must achieve: all its commands ran, new blocks become safe, and nothing else was lost."""
import math
import time

from network import SEQUENCERS, need, sync_status
from outcome import heights
from procedure import Procedure


def wait_safe(stack, outcome, nodes, when):
    """Waits until a block that does not exist yet is safe on these nodes."""
    begin = time.time()

    def is_safe():
        # op-batcher exits if it starts while no sequencer is active. In production a service manager restarts it.
        stack.resume_batches()
        return all((s := sync_status(n)) and s["safe_l2"]["timestamp"] > begin + stack.settings.block_time
                   for n in nodes)

    need(f"the safe head to advance {when.replace('_', ' ')}", is_safe, outcome.patience_s, 1)
    outcome.figures[f"safe_{when}"] = time.time() - begin


def play(stack, outcome, function, anchor, page):
    """`function` returns the height above which its procedure may discard blocks, or None if it may discard none."""
    procedure = Procedure(stack, anchor, page)
    protected = function(stack, outcome, procedure)
    outcome.require(not procedure.omitted(), f"commands of {procedure.title} did not run: {procedure.omitted()}")
    wait_safe(stack, outcome, SEQUENCERS, "afterwards")
    if not outcome.wait_in_step():
        return
    lost = [b for b in outcome.replaced() if b.number <= (math.inf if protected is None else protected)]
    outcome.require(not lost, f"acknowledged blocks {heights(lost)} were lost")
    # A forgotten override or pause also lets the safe head advance, but leaves the chain without failover.
    top = stack.watch.blocks()[-1].number
    for n in SEQUENCERS:
        need(f"seq-{n} to commit new blocks", lambda: (stack.committed(n) or {}).get("number", 0) > top, 30)
        status = stack.call(n, "conductor_status")
        outcome.require(status["active"] and not status["overridden"], f"seq-{n} is still paused or overridden")
    servers = stack.call(stack.leader(), "conductor_clusterMembership")["servers"]
    voters = {s["id"] for s in servers if s["suffrage"] == 0}
    outcome.require(voters >= {f"seq-{n}" for n in SEQUENCERS}, f"only {sorted(voters)} are voters")
