"""Sets up the new hosts, and makes every listed host a member."""
from __future__ import annotations

from deploying import rules
from deploying.hosts import Host
from deploying.job import Job
from deploying.output import say
from deploying.syntax import MANUAL, Failure

NO_SUCH_VERSION = str(2 ** 52)


def set_up_new_hosts(job: Job) -> None:
    for host in job.new:
        job.change(host, "setting up")
        job.settle(host)


def change_membership(job: Job) -> str:
    """Makes at most one change, chosen from the current state alone, so that a rerun completes an interrupted run.

    Returns what is left to do, or "". The version makes the leader reject a change that is based on an old membership.
    """
    hosts, observer = job.hosts, rules.find_observer(job.hosts)
    if not any(host.has_cluster for host in hosts):
        return f"the hosts have not formed a cluster. {rules.obstacle_to_finish(hosts, False)}"
    if observer is None:
        return f"there is no leader. If a quorum is lost for good, follow {MANUAL}/emergencies.md#permanent-quorum-loss"
    joiners = rules.find_joiners(hosts)
    return admit(job, joiners[0], observer) if joiners else ""


def admit(job: Job, host: Host, observer: Host) -> str:
    hosts, version = job.hosts, str(observer.status.membership_version)
    if dead := rules.find_predecessor(host, hosts):
        # Removing first keeps the quorum from growing while a voter is dead. But the replacement must be able to join.
        # Given a future version, the leader dials the host and checks its identity, but then changes nothing.
        error = job.conductorctl(observer, "add-nonvoter", host.name, host.address, NO_SUCH_VERSION)
        if "configuration changed since" in error:
            error = job.conductorctl(observer, "--yes", "remove", dead, version)
        done = f"{dead}: was removed, because {host.name} replaces it"
    else:
        role = "voter" if rules.joins_as_voter(host, hosts) else "standby"
        role = "replica" if host.role == "replica" else role
        command = "add-voter" if role == "voter" else "add-nonvoter"
        error = job.conductorctl(observer, command, host.name, host.address, version)
        done = f"{host.name}: has joined as a {role}"
    if not error:
        say(done)
    return f"{host.name} has not joined at {host.address}: {error or 'the time is up. Run this again'}"


def add_members(job: Job) -> None:
    if obstacle := job.wait_for(lambda: change_membership(job)):
        raise Failure(obstacle)
