"""Plays one cell of the table. The verdict rests only on what the op-nodes have gossiped."""
import collections

from procedures.hosts import CommandFailed
from scene import cl, wall_ms

FAILED_STEPS_MAX = 3


class Fork(AssertionError):
    pass


def check_no_fork(procedure):
    hashes = collections.defaultdict(set)
    for block in procedure.s.c.journal_events("gossiped"):
        hashes[block["number"]].add(block["hash"])
    if forked := sorted({number for number in hashes if len(hashes[number]) > 1} - procedure.warned_heights):
        raise Fork(f"these heights have two gossiped blocks: {forked}")


def follow_rest_of_page(procedure, steps):
    """The operator has not noticed the accident, and looks for a cause only when a step fails."""
    failures = 0
    while steps:
        print(f"step {steps[0].__name__}", flush=True)
        try:
            steps[0](procedure)
            steps = steps[1:]
        except CommandFailed:
            check_no_fork(procedure)
            if (failures := failures + 1) > FAILED_STEPS_MAX:
                raise
            procedure.start_missed_conductors()
            steps = procedure.recover(steps[0])


def play(procedure_class, last_step, accident, s):
    procedure = procedure_class(s)
    steps = procedure.list_steps()
    done = steps.index(last_step) + 1
    procedure.stage()
    for step in steps[:done]:
        print(f"step {step.__name__}", flush=True)
        step(procedure)
    print(f"accident: {accident.__doc__}", flush=True)
    accident(procedure, last_step)
    check_no_fork(procedure)
    try:
        follow_rest_of_page(procedure, steps[done:])
        procedure.start_missed_conductors()
        procedure.finish()
        top, since_ms = max(block["number"] for block in s.c.journal_events("gossiped")), wall_ms()
        cl.wait_for(lambda: any(block["number"] > top + 2 for block in s.c.journal_events("gossiped", since_ms)), 60,
                    f"the chain to continue above block {top}", 0.2)
    finally:
        check_no_fork(procedure)
