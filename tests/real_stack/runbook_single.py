"""Stages the way back to a single sequencer, and then the switch from it (docs/migrate.md)."""
import re
import shutil
import time

from commands import member
from failures import begin
from network import SEQUENCERS, ask, head, need, sync_status
from procedure import Procedure, execute
from runbook_quorum import wait_blocks

PAGE, SWITCH, WAY_BACK = "migrate.md", "from-a-single-sequencer-without-deploy", "back-to-a-single-sequencer"
SETTINGS = {"managed": 0}
OLD, *OTHERS = SEQUENCERS
WATCH_S = 20  # This is longer than any wait of the split-brain protection.


def restart_op_node(stack, n):
    stack.processes.stop("node", n)
    stack.processes.start("node", n)
    need("op-node to have a head", lambda: (status := sync_status(n)) and status["unsafe_l2"]["number"])


def way_back(stack, outcome, procedure):
    begin(stack, outcome)
    stack.processes.kill("batcher")  # It uses the conductors' proxy.
    procedure.step("disable", [OLD])
    stack.commands.without_conductor[OLD] = "--sequencer.stopped"
    restart_op_node(stack, OLD)
    need("op-node to follow the chain", lambda: stack.is_fresh(sync_status(OLD)), outcome.patience_s)
    last_hash = re.search(r"last block is \d+ (\w+)", procedure.step("halt", OTHERS[:1])[OTHERS[0]])[1]
    procedure.step("admin_startSequencer", [OLD], HASH=last_hash)
    procedure.step("disable", OTHERS)
    wait_blocks(SEQUENCERS, 3)


def install(stack):
    """Does what the installer does in step 2."""
    stack.commands.lists_members = False
    for n in SEQUENCERS:
        shutil.rmtree(stack.dir / f"data/con-{n}")
        stack.processes.start("con", n, "--raft.bootstrap" if n == OLD else "")
        need("the conductor", lambda: (stack.ask(n, "conductor_status") or {}).get("node_head"))
    need("the first conductor to lead", stack.leaders)
    for n in OTHERS:
        stack.conductorctl(OLD, "add-voter", *member(n))
    need("the others to be ready", lambda: all(stack.call(n, "conductor_status")["ready_reason"] == "ready"
                                               for n in OTHERS))


def switch(stack, outcome, procedure, interrupt=lambda: None):
    """the way back to a single sequencer, and then the switch from it, which may cost one slot"""
    back = Procedure(stack, WAY_BACK, PAGE)
    way_back(stack, outcome, back)
    outcome.require(not back.omitted(), f"commands of {back.title} did not run: {back.omitted()}")
    install(stack)
    interrupt()
    need("timely blocks", lambda: stack.is_fresh(sync_status(OLD)))
    since = time.time()
    procedure.step("migrate", [OLD])
    outcome.figures["switch_gap"] = gap_s = max(end - start for start, end in stack.watch.gaps(since, time.time()))
    outcome.require(gap_s <= 2 * stack.settings.block_time, f"the switch took {gap_s:.1f} s between two blocks")
    del stack.commands.without_conductor[OLD]
    restart_op_node(stack, OLD)
    procedure.step("unpause", [OLD])
    stack.resume_batches()


def switch_after_a_stop(stack, outcome, procedure):
    """the same, after the old host's conductor was stopped for 20 s"""
    def interrupt():
        starts = outcome.count("started", OTHERS)
        stack.processes.stop("con", OLD)
        outcome.require(execute(stack, OLD, ["conductorctl", "migrate"]).returncode == 3, "migrate did not refuse")
        time.sleep(WATCH_S)
        outcome.require(outcome.count("started", OTHERS) == starts, "a second sequencer was started")
        stack.processes.start("con", OLD, "--raft.bootstrap")
        need("the conductor", lambda: (stack.ask(OLD, "conductor_status") or {}).get("node_head"))

    switch(stack, outcome, procedure, interrupt)


def switch_after_a_failure(stack, outcome, procedure):
    """the same, after a first attempt has failed because the successors' op-nodes could not commit"""
    def interrupt():
        token, stack.commands.tokens["node"] = stack.commands.tokens["node"], stack.commands.tokens["batcher"]
        restart_others()
        done = execute(stack, OLD, ["conductorctl", "migrate", "seq-1", "--timeout", "8"])
        outcome.require(done.returncode == 1 and "sequences again" in done.stdout, f"it did not go back: {done}")
        wait_blocks([OLD], 3)
        stack.commands.tokens["node"] = token
        stack.conductorctl(OLD, "unpause", "--all")
        restart_others()

    def restart_others():
        for n in OTHERS:
            restart_op_node(stack, n)
        need("the others to be ready", lambda: all(
            head(n) + 1 >= head(OLD) and ask("node", n, "admin_sequencerActive") is False and
            stack.call(n, "conductor_status")["ready_reason"] == "ready" for n in OTHERS), outcome.patience_s)

    switch(stack, outcome, procedure, interrupt)
