"""Decides which host must prove a change before the next one gets it. These functions do no I/O.

The canary leads until another member has received its blocks by gossip. Until then, the host that led before keeps its
old settings, so that it can take over again.
"""
from __future__ import annotations

from deploying import rules
from deploying.hosts import Host


def find_leader(hosts: list[Host]) -> str:
    observer = rules.find_observer(hosts)
    return observer.leader if observer else ""


def expects_blocks(hosts: list[Host]) -> bool:
    return rules.is_sequencing(hosts) and not any(
        host.status.is_halted or host.status.is_shadowing or host.is_single_sequencer for host in hosts)


def is_publishing(hosts: list[Host]) -> bool:
    """Whether the leader's blocks reach a follower. If so, one of the two can confirm the blocks of any canary."""
    leader = rules.find_members(hosts).get(find_leader(hosts))
    return leader is not None and leader.gossip == "received" and expects_blocks(hosts)


def may_start_publishing(hosts: list[Host]) -> bool:
    """Whether it is worth waiting for is_publishing. The followers need a few blocks to assess a new leader."""
    reporting = [member for member in rules.find_members(hosts).values() if member.is_alive and member.gossip]
    return len(reporting) > 1 and expects_blocks(hosts) and not is_publishing(hosts)


def can_get_leadership(name: str, hosts: list[Host]) -> bool:
    """Whether the member leads or is ready to, and no transfer is in progress. An unlisted member counts as ready."""
    is_ready = all(host.reason == "ready" and not host.status.rereads_l1
                   for host in hosts if host.name == name and not host.ssh_error)
    is_moving = not find_leader(hosts) or any(host.status.is_transferring for host in hosts)
    return not is_moving and (is_ready or find_leader(hosts) == name)


def may_sequence(host: Host, hosts: list[Host]) -> bool:
    member = rules.find_members(hosts).get(host.name)
    is_barred = host.role == "witness" or host.reason in ("witness", "paused", "drained") or host.was_stopped
    return member is not None and member.is_voter and not is_barred and not host.ssh_error


def obstacle_to_test(host: Host, hosts: list[Host], was_publishing: bool, restarts_leader: bool) -> str:
    """Returns why the test would prove nothing, or would override an operator. deploy then continues without it."""
    if any(other.status.is_shadowing for other in hosts):
        return "the Go op-conductor is in charge"
    if any(other.status.is_halted for other in hosts):
        return "the chain is halted"
    if not may_sequence(host, hosts):
        return "it may not lead"
    if not was_publishing:
        return "no member was known to receive blocks by gossip before"
    if not host.is_well:
        return f"it is not ready: {host.condition}"
    if not restarts_leader and any(other.reason == "paused" and other.leads for other in hosts):
        return "the leader is paused"
    return ""


def choose_fallback(failed: Host, former: str, unchanged: list[str], hosts: list[Host]) -> str:
    """Returns the member that should lead after the canary has failed: if possible, the one that led before."""
    return min(rules.find_successors(failed, hosts), default=former,
               key=lambda name: (name != former, name not in unchanged))


def find_earlier_canary(left: list[Host], hosts: list[Host]) -> Host | None:
    """Returns a host that an earlier run may have changed without proving it.

    Suppose that the canary has failed, and the operator runs deploy again without a correction. That host is up to date
    now. If it were not tested again, each run would give the fault to one more host.
    """
    unchanged = [host.name for host in left if host.needs_restart]
    failed = {name for name, member in rules.find_members(hosts).items() if member.published_nothing}
    if failed.intersection(unchanged):  # That host gets its correction first, and is the canary then.
        return None
    # An interrupted test leaves no trace, so any host that is up to date must pass before the leader is given up.
    suspects = [host for host in hosts if host.name not in unchanged and may_sequence(host, hosts) and
                (host.name in failed or find_leader(hosts) in unchanged)]
    suspects.sort(key=lambda host: (host.name not in failed, host.reason != "ready"))
    return suspects[0] if suspects else None


def find_untried_host(hosts: list[Host]) -> Host | None:
    """If the leader is up to date and publishes nothing, returns an unchanged host that may do better.

    That is the state after a run was interrupted while its canary led. It must not pass for an outage that the change
    will repair.
    """
    leader, members = rules.find_observer(hosts), rules.find_members(hosts)
    if not leader or leader.name != leader.leader or leader.needs_restart or leader.reason == "paused":
        return None
    if not may_start_publishing(hosts):
        return None
    return next((host for host in hosts if host.needs_restart and host.name in rules.find_successors(leader, hosts) and
                 not members[host.name].published_nothing), None)
