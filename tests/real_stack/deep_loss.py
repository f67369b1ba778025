"""All execution clients restart on state that is older than the finalized block and than every retained payload."""
import json
import shutil
import time

import advice
import faults
from failures import CATCH_UP_S
from network import SEQUENCERS, call, hash_at, head, need, sync_status
from outcome import heights
from procedure import execute
from recovery import wait_safe
from runbook_quorum import wait_blocks

# The block index always covers the newest 1,024 blocks, so nothing is pruned on a shorter chain. An old genesis also
# puts many L1 blocks before the first batch, and the L2 heads do not move while op-node scans those.
# Pruning survives a restart only once it is in a Raft snapshot, so snapshots must be frequent.
SETTINGS = {"genesis_age": 1050, "l1_finality": 4,
            "con_flags": "--raft.snapshot-threshold=8 --raft.snapshot-interval=1s"}
OLD_HEIGHT = 10
UNBATCHED_BLOCKS = 20  # This is more than two snapshot thresholds.
STANDSTILL_S = 20
SLOW_L1_S = 0.2
AFTERMATH_S = 30  # Bad advice has already failed the play. It continues only to show the damage.


def first_retained(stack, n):
    status = stack.ask(n, "conductor_status")
    return status["unsafe_head"]["number"] - status["kept"]["blocks"] + 1 if status and status["unsafe_head"] else 0


def height(n, label):
    return status[label]["number"] if (status := sync_status(n)) else 0


def copy_state(stack):
    """Returns an upper bound for the height of the copies."""
    need("the first blocks on all nodes", lambda: min(map(head, SEQUENCERS)) >= OLD_HEIGHT)
    stack.power_off(SEQUENCERS, faults.ABOVE_CLIENTS)
    old = max(map(head, SEQUENCERS)) + 1
    for n in SEQUENCERS:
        stack.processes.stop("el", n)
        stack.run("cp", "-a", "--sparse=always", f"data/el-{n}", f"data/old-{n}")
    stack.start_machines(SEQUENCERS)
    return old


def restore_state(stack):
    stack.power_off(SEQUENCERS)
    for n in SEQUENCERS:
        shutil.rmtree(stack.dir / f"data/el-{n}")
        (stack.dir / f"data/old-{n}").rename(stack.dir / f"data/el-{n}")


def stage(stack, outcome):
    """Returns the blocks that were acknowledged before the loss."""
    old = copy_state(stack)

    def is_pruned():
        stack.resume_batches()
        return stack.in_step() and all(min(first_retained(stack, n), height(n, "finalized_l2")) > old + 1
                                       for n in SEQUENCERS)

    need("the conductors to prune finalized blocks", is_pruned, 2 * CATCH_UP_S, 2)
    # The newest blocks must exist only in the conductors, or L1 would repair the effect of bad advice.
    stack.processes.kill("batcher")
    batched = max(map(head, SEQUENCERS))
    need("blocks that are not on L1", lambda: min(map(head, SEQUENCERS)) > batched + UNBATCHED_BLOCKS)
    outcome.restart()
    outcome.figures.update(finalized=height(0, "finalized_l2"), safe=height(0, "safe_l2"))
    restore_state(stack)
    acknowledged = stack.watch.blocks()
    faults.l1_far(stack, SLOW_L1_S)
    stack.start_machines(SEQUENCERS)
    retained = need("the retained payloads", lambda: min(first_retained(stack, n) for n in SEQUENCERS))
    outcome.figures.update(head=acknowledged[-1].number, back_to=max(map(head, SEQUENCERS)))
    outcome.require(retained > old + 1, "the conductors still retain the lost blocks")
    return acknowledged


def deep_loss(stack, outcome, procedure, obey=False):
    """all clients restart on state below the finalized block and the retained payloads; the operator waits"""
    acknowledged = stage(stack, outcome)
    top, known, obeyed = acknowledged[-1], set(acknowledged), {}

    def attend():
        for n in SEQUENCERS if obey else ():
            for words in advice.given(stack, n):
                # The advice is wrong even if the product then rejects the command.
                outcome.require(tuple(words) in obeyed, f"doctor recommended '{' '.join(words)}'")
                obeyed.setdefault(tuple(words), time.monotonic())
                advice.obey(stack, n, words)
        for n in stack.leaders():
            if (committed := stack.committed(n)) and committed["number"] < top.number:
                outcome.figures.setdefault("rewound_to", committed["number"])
        if forked := [b for b in stack.watch.blocks() if b.number <= top.number and b not in known]:
            raise ValueError(f"acknowledged blocks {heights(forked)} were replaced")
        if obeyed and time.monotonic() > min(obeyed.values()) + AFTERMATH_S:
            raise ValueError(f"stopped {AFTERMATH_S} s after the destructive advice")

    def wait(what, look, seconds):
        need(what, lambda: attend() or look(), seconds, 1)

    wait("derivation to begin", lambda: all(height(n, "current_l1") for n in SEQUENCERS), outcome.patience_s)
    wait("doctor to show progress", lambda: any("derives from L1 block" in f["text"] for f in stack.problems(0)), 30)
    procedure.step("doctor", SEQUENCERS)
    refusal = execute(stack, 0, ["conductorctl", "adopt-head", "majority"])
    outcome.require(refusal.returncode == 1, "adopt-head rewound without --force")
    before, begin = json.loads(procedure.step("optimism_syncStatus", [0])[0]), time.monotonic()
    wait("the end of the standstill", lambda: time.monotonic() > begin + STANDSTILL_S, 2 * STANDSTILL_S)
    after = json.loads(procedure.repeat([0])[0])
    outcome.require(after["current_l1"]["number"] > before["current_l1"]["number"], "current_l1 shows no progress")
    outcome.require(max(map(head, SEQUENCERS)) <= outcome.figures["back_to"], "the L2 heads did not stand still")
    faults.l1_far(stack, 0)
    wait("the lost blocks", lambda: all(hash_at("el", n, top.number) == top.hash for n in SEQUENCERS), CATCH_UP_S)
    outcome.figures["back"] = time.time() - outcome.begin
    wait("the chain to catch up", stack.in_step, CATCH_UP_S)
    outcome.require("rewound_to" not in outcome.figures, "the committed head was rewound")


def deep_loss_obeyed(stack, outcome, procedure):
    """the same, but the operator immediately runs every destructive command that doctor names"""
    deep_loss(stack, outcome, procedure, obey=True)


def permanent_loss(stack, outcome, procedure):
    """all clients lose the blocks of an override; doctor recommends a rewind only after the older ones are back"""
    copy_state(stack)
    wait_safe(stack, outcome, SEQUENCERS, "before")
    stack.processes.kill("batcher")
    wait_blocks(SEQUENCERS, 10)
    leader = stack.leader()
    stack.conductorctl(leader, "pause", "--all")
    call("node", leader, "admin_overrideLeader")
    wait_blocks(SEQUENCERS, 5)
    retained = stack.committed(leader)["number"]
    for words in ["node", "restart"], ["resume", "--all"]:
        execute(stack, leader, ["conductorctl", *words])
    need("the adoption", lambda: stack.committed(leader)["number"] > retained + 10, outcome.patience_s)
    outcome.restart()
    restore_state(stack)
    stack.start_machines(SEQUENCERS)
    need("doctor to recommend a rewind", lambda: ["adopt-head", "majority"] in advice.given(stack, 0), 120, 1)
    cost = procedure.step("--dry-run", [0])[0]
    outcome.require(f"({retained + 1} to " in cost, f"the rewind does not begin above block {retained}: {cost}")
    procedure.step("adopt-head", [0])
    return retained
