"""Judges the cluster at the end of a run, and says how it is."""
from __future__ import annotations

import shlex

from deploying import rules
from deploying.hosts import Host
from deploying.job import Job
from deploying.output import say, show
from deploying.ssh import ssh_command
from deploying.syntax import MANUAL, Failure


def find_failed(job: Job) -> list[Host]:
    """Returns the hosts that have kept a change, and neither work nor sync."""
    return [host for host in job.doubts if not host.ssh_error and not host.is_well and
            not rules.describe_sync(host, job.hosts)]


def describe_failed(job: Job) -> list[str]:
    return [job.doubts[host] for host in find_failed(job)]


def judge_cluster(job: Job) -> None:
    def find_obstacle() -> str:
        return rules.obstacle_to_finish(job.hosts, job.was_sequencing) or ", ".join(
            f"{host.name}: {host.condition}" for host in find_failed(job))

    if obstacle := job.wait_for(find_obstacle):
        works = not rules.obstacle_to_finish(job.hosts, job.was_sequencing)
        what = "not all of them work" if works else "the cluster does not work"
        raise Failure("\n".join([f"the hosts are set up, but {what}. {obstacle}", *describe_failed(job)]))


def describe_address(host: Host, member: rules.Member) -> None:
    if member.address != host.address:
        say(f"{host.name}: keeps its address in the cluster, {member.address} (to change it: {MANUAL}/migrate.md)")


def describe_unlisted(members: dict[str, rules.Member], hosts: list[Host]) -> None:
    for name in sorted(set(members) - {host.name for host in hosts}):
        say(f"{name}: is a member, but not in the list (to remove it: conductorctl remove {name})")


def describe_members(hosts: list[Host]) -> None:
    members = rules.find_members(hosts)
    for host in hosts:
        if host.ssh_error or not (member := members.get(host.name)):
            continue
        say(f"{host.name}: {host.status.version}, {host.condition}{', standby' * (not member.is_voter)}"
            f"{', leads' * host.leads}")
        if progress := rules.describe_sync(host, hosts):
            say(f"warning: {host.name}: {progress}, and cannot take over until it has finished. "
                f"A snapshot is faster ({MANUAL}/reference/deployment.md#the-chains-state)")
        describe_address(host, member)
        if member.is_voter == (host.role == "standby"):
            role, command = ("voter", "demote") if member.is_voter else ("standby", "add-voter")
            say(f"{host.name}: stays a {role}, unlike in the list (to change it: conductorctl {command} {host.name})")
        if removed := rules.find_removed(host, hosts):
            say(f"warning: {host.name}: its --raft.initial-members still has {', '.join(removed)}, which could rejoin "
                "with empty storage. Correcting that needs a restart, and this cluster is too small for one")
    describe_unlisted(members, hosts)
    if fetch := rules.describe_fetch(hosts):
        say(f"warning: {fetch}. Do not replace another host until sudo conductorctl wait-ready succeeds")


def warn_of_skipped_replicas(job: Job) -> None:
    for host in job.replicas:
        if host.ssh_error:
            say(f"warning: {host.name}: this replica is skipped. Run this again when it works. {host.ssh_error}")


def describe_replicas(job: Job) -> None:
    members = rules.find_members(job.hosts, replicas=True)
    warn_of_skipped_replicas(job)
    for host in (host for host in job.replicas if not host.ssh_error):
        if progress := rules.describe_sync(host, job.hosts):
            say(f"warning: {host.name}: this replica {progress}")
        elif host.reason == "replica":
            say(f"{host.name}: {host.status.version}, replica")
        elif not host.runs_as_replica:
            say(f"warning: {host.name}: is not a replica yet")
        elif host.status.health_reason == "unsafe_lag" and not rules.is_sequencing(job.hosts):
            say(f"{host.name}: {host.status.version}, replica, waits for blocks")
        elif host.has_node and rules.is_behind(host, job.hosts):
            say(f"warning: {host.name}: this replica does not follow the chain yet: it is at block "
                f"{host.status.node_head or 0} of {rules.find_top(job.hosts)}")
        else:
            say(f"warning: {host.name}: this replica does not follow the chain: {host.condition}")
        if host.name in members:
            describe_address(host, members[host.name])
    describe_unlisted(members, job.replicas)


def explain_halt_or_pause(hosts: list[Host]) -> None:
    if any(host.status.is_halted for host in hosts):
        say("the chain is halted: sudo conductorctl status says why")
    elif any(host.status.is_shadowing for host in hosts):
        say(f"the Go op-conductor is in charge. For the next steps, see {MANUAL}/migrate.md")
    elif all(host.reason in ("paused", "witness") for host in hosts):
        say("the cluster is paused. To start the chain, run on one host: sudo conductorctl unpause")
        show(shlex.join([*ssh_command(hosts[0]), "sudo", "conductorctl", "unpause"]))
