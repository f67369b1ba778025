"""The phases in which deploy changes the hosts, in their order. Those that only look come earlier, in deployment.py."""
from __future__ import annotations

from deploying import rules
from deploying.job import Job
from deploying.phases import batcher_canary, canary, membership, outcome, replicas, single_sequencer, update
from deploying.remote import on_each
from deploying.syntax import MANUAL, Failure


def copy_files(job: Job) -> None:
    """A copy can take many minutes, so none may lie between a look at the quorum and a stop."""
    on_each(job.reached, job.copy_files)
    job.survey()


def divide_hosts(job: Job) -> None:
    job.was_sequencing = rules.is_sequencing(job.hosts)
    # Only a host that has no storage, or that says so itself, is certain to be outside the quorum.
    job.new = [host for host in job.reached
               if host.needs_list and not host.leader and (host.is_new or host.status.has_answered)]
    job.old = [host for host in job.reached if host not in job.new]
    # Until the switch, the cluster builds no block that could be tested.
    job.needs_canary &= not any(host.keeps_units or host.is_single_sequencer for host in job.hosts)


def change_hosts(job: Job) -> None:
    batcher_canary.observe(job)
    divide_hosts(job)
    single_sequencer.end_unfinished_switch(job)
    single_sequencer.let_old_host_lead(job)
    canary.observe_gossip(job)
    membership.set_up_new_hosts(job)
    if job.had_leader:  # first, so that the restarts can count on the new members
        membership.add_members(job)
        single_sequencer.take_over(job)
        canary.test_new_host(job)
    canary.test_earlier_canary(job)
    problem = update.update_members(job)
    if not problem:  # The updates may have brought back the leader, or a new host that did not start before.
        add_members_or_explain(job)
        problem = update.update_members(job)
    job.settle(*job.reached)
    if not problem:
        outcome.judge_cluster(job)
    of_replicas = replicas.update_replicas(job)
    if not problem:
        single_sequencer.let_old_host_lead(job)
        outcome.describe_members(job.hosts)
    outcome.describe_replicas(job)
    skipped = [f"{host.name} is unreachable and was skipped. Run this again when it is back, or replace it "
               f"({MANUAL}/everyday.md#replace-a-node)" for host in job.hosts if host.ssh_error]
    if problem or of_replicas or skipped:
        raise Failure(".\n".join(filter(None, [problem, *outcome.describe_failed(job), of_replicas, *skipped])))


def add_members_or_explain(job: Job) -> None:
    """A host that has not come up is the likely reason why there is no leader."""
    try:
        membership.add_members(job)
    except Failure as e:
        raise Failure("\n".join([str(e), *outcome.describe_failed(job)])) from None
