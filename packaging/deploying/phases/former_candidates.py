"""Deletes op-batcher's key from the hosts that have left both the list and the cluster.

The list no longer says how to reach such a host, so each run leaves the candidates' ssh destinations on all hosts.
"""
from __future__ import annotations

import dataclasses

from deploying import rules
from deploying.hosts import Host
from deploying.job import Job
from deploying.locks import holding_locks
from deploying.output import say
from deploying.runs import Candidate
from deploying.syntax import MANUAL, Failure


@dataclasses.dataclass
class Candidates:
    kept: list[Candidate]  # those that this run remembers
    removed: list[Candidate]


def divide(job: Job, remembered: list[Candidate]) -> Candidates:
    """Without a leader, nobody knows who is a member, so no host counts as removed."""
    hosts = job.hosts + job.replicas
    members = {**rules.find_members(job.hosts), **rules.find_members(job.hosts, replicas=True)}
    listed = {(host.name, host.address) for host in hosts}
    known = {(each.name, each.address) for each in remembered}
    # An unreachable host keeps its key, whatever the list says now.
    kept = [Candidate(host.name, host.address, host.values.get("SSH", "")) for host in hosts
            if host.is_candidate or host.facts.has_batcher_command or
            (host.ssh_error and (host.name, host.address) in known)]
    unlisted = [each for each in dict.fromkeys(remembered) if (each.name, each.address) not in listed]
    removed = [each for each in unlisted if members and
               (each.name not in members or members[each.name].address != each.address)]
    return Candidates([*kept, *(each for each in unlisted if each not in removed)], removed)


def is_former_member(job: Job, host: Host) -> bool:
    """Its address may belong to a listed host by now, or its machine to another chain."""
    facts, listed = host.facts, job.all_reached
    if facts.name != host.name or any(other.facts.identity == facts.identity for other in listed):
        return False
    if host.status.cluster_id:
        return any(other.status.cluster_id == host.status.cluster_id for other in listed)
    return "ca.crt" in facts.key_digests and any(
        other.facts.key_digests.get("ca.crt") == facts.key_digests["ca.crt"] for other in listed)


def delete_key(job: Job, host: Host) -> None:
    host.facts = job.remote.survey(host)
    if not host.facts.batcher_variables or any(host.facts.identity == h.facts.identity for h in job.all_reached):
        return
    if not is_former_member(job, host):
        raise Failure("deploy cannot tell whether its conductor belongs to this cluster")
    with holding_locks(job.remote, [host]):
        job.remote.change(host, "forget_batcher", *host.facts.batcher_variables)
    say(f"{host.name}: is no longer a member, so op-batcher's key was deleted there")


def delete_keys(job: Job, removed: list[Candidate], is_dry_run: bool) -> None:
    for each in removed:
        if is_dry_run:
            say(f"{each.name}: is no longer a member, so deploy would delete op-batcher's key there")
            continue
        host = Host(each.name, {"ADDRESS": each.address, "SSH": each.ssh,
                                "SSH_OPTIONS": job.hosts[0].values.get("SSH_OPTIONS", "")})
        try:
            delete_key(job, host)
        except Failure as e:
            say(f"warning: the former member {each.name} at {host.network_name} may still have op-batcher's key. Wipe "
                f"that machine, or revoke the key ({MANUAL}/emergencies.md#revoke-the-batcher-key). "
                f"{str(e).splitlines()[-1].strip()}")
        finally:
            job.remote.connections.close(host)
