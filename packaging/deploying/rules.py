"""Which host comes next, and what forbids that. Pure."""
from __future__ import annotations

from typing import Any

from deploying.hosts import Host

VOTER = 0


def find_leader(hosts: list[Host]) -> Host | None:
    return next((host for host in hosts if host.leader == host.name), None)


def servers(leader: Host | None) -> dict[str, dict[str, Any]]:
    return {server["id"]: server for server in leader.json("members").get("servers", [])} if leader else {}


def choose_next(left: list[Host]) -> Host:
    """First those that the cluster does without already."""
    return min(left, key=lambda host: (host.is_well, host.leader == host.name))


def obstacle_to_restart(host: Host, hosts: list[Host]) -> str:
    """A host that knows no leader adds nothing to the majority."""
    if not host.leader or not host.will_change:
        return ""
    leader = find_leader(hosts)
    members = servers(leader)
    voters = {name for name, server in members.items() if server["suffrage"] == VOTER}
    others = [other for other in hosts if other is not host and other.name in members]
    if leader is None:
        return f"the leader, {host.leader}, is not in the list"
    if unlisted := set(members) - {other.name for other in hosts}:
        return f"the member {min(unlisted)} is not in the list, so nothing is known of it"
    for other in others:
        # If this host is unwell too, the new settings may be the cure for both. Then only the vote counts.
        if not (other.is_well if host.is_well else other.leader):
            return f"{other.name} is not ready: {other.reason}"
    if leader.sequences and 2 * len(voters - {host.name}) <= len(voters):
        return "the other voters are no majority"
    if host.sequences and all(other.reason != "ready" or other.name not in voters for other in others):
        return "no other member can take over"
    return ""


def obstacle_to_finish(hosts: list[Host], must_sequence: bool) -> str:
    for host in hosts:
        if not host.leader:
            return f"{host.name}: {host.json('status').get('outside') or host.reason}"
        if host.cluster_id != hosts[0].cluster_id:
            return f"{host.name} and {hosts[0].name} are in different clusters"
    return "nobody sequences" if must_sequence and not any(host.sequences for host in hosts) else ""
