"""Lets the first candidate with a changed op-batcher run it, while the others still have one that is known to work.

A host is ready whether or not its op-batcher can start, so nothing else would keep a bad program from every candidate.
"""
from __future__ import annotations

from deploying import rules
from deploying.facts import Batcher
from deploying.hosts import BATCHER_PREFIX, Host
from deploying.job import Job
from deploying.output import last_line, say
from deploying.syntax import Failure

PROOF_S = 5  # op-batcher calls its conductor before it has checked all of its settings.
CATCH_UP_S = 600  # A restarted op-node derives hours of blocks again, and op-batcher cannot move there until then.


def find_batcher(job: Job) -> Batcher:
    observer = rules.find_observer(job.hosts)
    return observer.status.batcher if observer else Batcher()


def observe(job: Job) -> None:
    """An op-batcher that does not work before the run proves nothing, and the change may be its repair."""
    batcher = find_batcher(job)
    job.needs_batcher_canary = job.needs_canary and bool(batcher.holder) and batcher.state == "running"


def is_changed(host: Host) -> bool:
    return bool(host.filled.get("BATCHER_COMMAND")) and any(
        name.startswith((BATCHER_PREFIX, "OP_CONDUCTOR_BATCHER_")) for name in host.plan.variables)


def find_fault(job: Job, host: Host) -> str:
    batcher = find_batcher(job)
    member = batcher.members.get(host.name)
    if member and batcher.holder == host.name and member.process == "running" and member.uptime_s >= PROOF_S:
        return ""
    return (member and member.failure) or f"op-batcher does not run on {host.name} yet"


def await_fitness(job: Job, host: Host) -> str:
    """Returns why op-batcher cannot move to the host, or ""."""
    def find_fitness() -> str:
        member = find_batcher(job).members.get(host.name)
        return member.fitness if member else ""

    unfit, behind = "it is drained, or its clients do not follow the chain", "its op-node is still reading old batches"
    return (job.wait_for(lambda: "" if find_fitness() in ("full", "source_behind") else unfit, is_brief=True) or
            job.wait_for(lambda: behind if find_fitness() == "source_behind" else "",
                         limit_s=max(job.wait_s, CATCH_UP_S)))


def test(job: Job, host: Host) -> None:
    """Raises Failure if op-batcher does not run there. If the host cannot be tested, the next one is."""
    if not job.needs_batcher_canary or not is_changed(host):
        return
    obstacle = await_fitness(job, host)
    if not obstacle and find_batcher(job).holder != host.name:
        error = last_line(job.conductorctl(host, "batcher", "move", host.name, "--timeout", "1"))
        job.survey()  # The command also fails if op-batcher has moved, but does not run yet.
        obstacle = "" if find_batcher(job).holder == host.name else error
    if obstacle:
        say(f"{host.name}: its op-batcher is not tested, because {obstacle}")
        return
    say(f"{host.name}: runs the changed op-batcher first")
    if fault := job.wait_for(lambda: find_fault(job, host)):
        with job.keeping_pause(host):
            job.undo(host)  # If it still is the holder, this restart moves op-batcher on.
        raise Failure(f"the changed op-batcher has failed on {host.name}: {fault}\nThe other candidates keep the old "
                      "one. Correct it and run this again, or skip the test with --no-canary")
    job.needs_batcher_canary = False
