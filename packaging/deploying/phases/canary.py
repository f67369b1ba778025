"""Lets a changed host lead until its blocks are seen by gossip. deploying/canary.py has the decisions."""
from __future__ import annotations

from deploying import canary
from deploying.hosts import Host
from deploying.job import SETTLE_S, Job
from deploying.output import last_line, say
from deploying.ssh import RemoteFailure
from deploying.syntax import Failure

GOSSIP_BLOCKS = 10  # Enough to replace a leader that publishes nothing, and to assess its successor.


def move_leadership(job: Job, name: str, reason: str) -> str:
    """Returns the error, or "". A failed transfer costs blocks, so this waits for the target and then tries once."""
    job.wait_for(lambda: "" if canary.can_get_leadership(name, job.hosts) else "it is not ready")
    # Ask the leader itself if ssh reaches it. A host whose JWT secret has just changed cannot forward the call.
    leader = canary.find_leader(job.hosts)
    asked = min(job.hosts, key=lambda host: (bool(host.ssh_error), host.name != leader, host.name != name))
    error = job.transfer(asked, reason, name)
    # The call also fails if it meets a failover, which may have the same target.
    return job.wait_for(lambda: "" if canary.find_leader(job.hosts) == name else last_line(error), is_brief=True)


def observe_gossip(job: Job) -> None:
    """Finds out whether the cluster publishes blocks before the change, which sets job.was_publishing."""
    def wait() -> None:
        block_s = max(host.status.block_time_ms for host in job.hosts) / 1000
        job.wait_for(lambda: "no block is published" if canary.may_start_publishing(job.hosts) else "",
                     limit_s=SETTLE_S + GOSSIP_BLOCKS * block_s)

    may_test = job.new or canary.find_earlier_canary(job.old, job.hosts) or any(h.needs_restart for h in job.old)
    if not job.needs_canary or not may_test:
        return
    wait()
    if host := canary.find_untried_host(job.hosts):
        say(f"{host.name}: gets leadership, because the leader has the new settings and publishes nothing")
        move_leadership(job, host.name, "deploy has found that the leader publishes nothing")
        wait()


def await_gossip(job: Job, host: Host) -> str:
    """Returns why the leader `host` has failed the test, or ""."""
    try:
        job.remote.wait_publishing(host, job.wait_s)
    except RemoteFailure as e:
        return last_line(e.said) or "it does not answer"
    say(f"{host.name}: has passed: another member has received its blocks by gossip")
    return ""


def test_canary(job: Job, host: Host, left: list[Host]) -> bool:
    """Returns whether the host could be tested, and raises Failure if it fails. `left` are the hosts yet to change."""
    job.wait_for(lambda: host.reason if canary.may_sequence(host, job.hosts) and not host.is_well else "",
                 is_brief=True)
    former = canary.find_leader(job.hosts)
    unchanged = [other.name for other in left if other.needs_restart]
    if obstacle := canary.obstacle_to_test(host, job.hosts, job.was_publishing, former in unchanged):
        say(f"{host.name}: is not tested as the canary, because {obstacle}")
        return False
    say(f"{host.name}: is the canary, and leads until another member receives its blocks by gossip")
    problem = move_leadership(job, host.name, f"deploy tests {host.name} as its canary") or await_gossip(job, host)
    if problem or former not in unchanged:
        job.survey()
        fallback = canary.choose_fallback(host, former, unchanged, job.hosts) if problem else former
        error = move_leadership(job, fallback, f"deploy's canary {host.name} has {'failed' if problem else 'passed'}")
        say(f"{fallback}: did not get leadership back: {error}" if error else f"{fallback}: leads")
    if problem:
        # A host that may not lead, such as a standby, can have got the change before the canary.
        for changed in [host, *(other for other in job.reached if other is not host and other.facts.is_unproven)]:
            with job.keeping_pause(changed):
                job.undo(changed)
        waiting = [other.name for other in left if other.needs_restart or other.plan.variables]
        raise Failure(f"the canary {host.name} has failed: {problem}. Check its sequencer key, its signer and its "
                      f"peers. Not changed: {', '.join(waiting) or 'no host'}. "
                      "Correct the settings and run this again, or skip the test with --no-canary")
    return True


def test_new_host(job: Job) -> None:
    """The old hosts need a canary of their own, because they may get other changes."""
    for host in job.new:
        if job.needs_canary and test_canary(job, host, job.old):
            return


def test_earlier_canary(job: Job) -> None:
    earlier = canary.find_earlier_canary(job.old, job.hosts) if job.needs_canary else None
    if earlier and earlier not in job.new:
        for host in [host for host in job.old if not host.needs_restart and host.plan.variables]:
            job.reload(host)  # The test cannot depend on these settings, so its failure must not keep them out.
            host.plan.variables = set()
        test_canary(job, earlier, job.old)
