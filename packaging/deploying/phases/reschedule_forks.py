"""Compares the hard forks that the hosts would get with those that they have, and the two clients with each other."""
from __future__ import annotations

import dataclasses

from deploying import chain, forks, known_forks, rules
from deploying.hosts import Host
from deploying.job import Job
from deploying.output import say
from deploying.runs import Operator
from deploying.syntax import MANUAL, Failure


@dataclasses.dataclass
class Clients:
    node: forks.Forks
    execution: forks.Forks


@dataclasses.dataclass
class Schedules:
    """The forks of one host."""
    installed: Clients
    wanted: Clients
    from_genesis: forks.Forks  # those that the execution client would have without data
    reads_genesis: bool
    words: forks.Words  # the wanted ones


def read_schedules(job: Job, host: Host) -> Schedules:
    installed, wanted = chain.find_words(host)
    configs = chain.read_configs(job.remote, host, wanted, is_wanted=True)
    if not set(installed.paths) <= {*configs, *wanted.paths}:
        configs = {**chain.read_configs(job.remote, host, installed, is_wanted=False), **configs}
    from_genesis = forks.of_execution(wanted, configs)
    has_data = host.facts.has_data or bool(host.has_old_units and host.values.get("OLD_DATA"))
    reads_genesis = not (has_data and forks.ignores_genesis(wanted, configs))
    execution = from_genesis if reads_genesis else forks.of_execution_with_data(wanted, installed, configs)
    return Schedules(Clients(forks.of_node(installed, configs), forks.of_execution(installed, configs)),
                     Clients(forks.of_node(wanted, configs), execution), from_genesis, reads_genesis, wanted)


def find_changes(host: Host, schedules: Schedules) -> list[forks.Change]:
    before, after = schedules.installed, schedules.wanted
    start_s = after.node.start_s or before.node.start_s
    keeps_node = host.facts.has_node_command and host.setting("node.command") != ""
    return [*(forks.find_changes(before.node, after.node, start_s) if keeps_node else []),
            *(forks.find_changes(before.execution, after.execution, start_s) if host.facts.service_digest else [])]


def describe_contradiction(change: forks.Change) -> str:
    return (f"op-node would have {change.fork} {forks.describe_time(change.before)}, but the execution client "
            f"{forks.describe_time(change.after)}")


def compare_clients(host: Host, schedules: Schedules, present: list[forks.Change], now_s: float) -> list[str]:
    """Returns warnings, and raises Failure for a contradiction. `present` are those that some host has already."""
    node, execution, warnings = schedules.wanted.node, schedules.wanted.execution, []
    of_genesis = forks.find_contradictions(node, schedules.from_genesis)
    for change in dict.fromkeys([*of_genesis, *forks.find_contradictions(node, execution)]):
        text = describe_contradiction(change)
        if not forks.is_certain(change):
            warnings.append(f"{text}. deploy does not know that fork, and cannot tell whether it concerns both")
        elif change in present and not forks.is_upcoming(change, now_s):  # The chain has come through it.
            warnings.append(f"{text}, as in the present files")
        else:
            advice = "Correct the rollup config, the genesis or the --override flags"
            if not schedules.reads_genesis:
                advice = (f"A client with data does not read the genesis again, so EXECUTION_COMMAND needs a flag "
                          f"like --override.{change.fork}")
            raise Failure(f"on {host.name}, {text}. {advice}")
    if names := forks.find_unchecked(node, execution, now_s):
        warnings.append(f"deploy cannot tell whether both clients have {', '.join(names)}, because it does not see "
                        "the forks of one. Check that with conductorctl status")
    return warnings


def check_times(job: Job, host: Host, schedules: Schedules, now_s: float) -> None:
    wanted = schedules.wanted
    of_genesis = dataclasses.replace(schedules.from_genesis, start_s=wanted.node.start_s)
    if mistake := forks.find_implausible(wanted.node, now_s) or forks.find_implausible(of_genesis, now_s):
        raise Failure(f"on {host.name}, {mistake}")
    names = [name for name in known_forks.ONLY_LISTED_BY_GETH if name in {**wanted.node.times, **of_genesis.times}]
    if names and runs_geth(job, host, schedules.words):
        raise Failure(f"{host.name} would run op-geth, which accepts a time for {names[0]}, but does not implement "
                      f"that fork. It would leave the chain then: change to op-reth first ({MANUAL}/clients.md)")


def runs_geth(job: Job, host: Host, words: forks.Words) -> bool:
    if host.service:
        return words.is_geth
    return chain.ask_client(job.remote, host, "EXECUTION_RPC", "web3_clientVersion").lower().startswith('"geth')


def find_lost_from_sight(schedules: Schedules, now_s: float) -> list[forks.Change]:
    """An upcoming fork that deploy no longer sees may have been removed."""
    before, after = schedules.installed, schedules.wanted
    return [forks.Change(name, old.times[name], None, is_seen=False)
            for old, new in ((before.node, after.node), (before.execution, after.execution)) if old.is_complete
            for name in forks.find_unseen(old, new, now_s)]


def describe_unchecked(host: Host, schedules: Schedules) -> list[str]:
    clients = (("op-node", schedules.wanted.node), ("the execution client", schedules.from_genesis))
    names = [name for name, own in clients if not own.is_complete and host.role != "witness"]
    return [f"the chain and the forks of {' and '.join(names)} are not checked, because deploy sees no chain file. "
            "conductorctl doctor checks the running clients"] if names else []


def say_by_host(texts: dict[str, list[str]], prefix: str = "") -> None:
    for text, names in texts.items():
        say(f"{prefix}{', '.join(dict.fromkeys(names))}: {text}")


def check_forks(job: Job, now_s: float) -> list[forks.Change]:
    """Lists and returns the changes."""
    schedules = {host: read_schedules(job, host) for host in job.all_reached if not host.keeps_units}
    changes: dict[forks.Change, list[str]] = {}
    notes: dict[str, list[str]] = {}
    for host, own in schedules.items():
        check_times(job, host, own, now_s)
        for change in [*find_changes(host, own), *find_lost_from_sight(own, now_s)]:
            changes.setdefault(change, []).append(host.name)
        for note in describe_unchecked(host, own):
            notes.setdefault(note, []).append(host.name)
    say_by_host(notes)
    say_by_host({f"this would {change}": names for change, names in changes.items()})
    present = [change for own in schedules.values()
               for change in forks.find_contradictions(own.installed.node, own.installed.execution)]
    warnings: dict[str, list[str]] = {}
    for host, own in schedules.items():
        for warning in compare_clients(host, own, present, now_s):
            warnings.setdefault(warning, []).append(host.name)
    say_by_host(warnings, "warning: ")
    return list(changes)


def refuse_risky_changes(job: Job, changes: list[forks.Change], last_run: Operator | None, now_s: float) -> None:
    # While no conductor answers, only the mark in the storage directory shows that the chain has begun.
    is_running = any(host.status.consensus_head or host.status.node_head or host.facts.has_joined
                     for host in job.all_reached) or rules.is_sequencing(job.hosts)
    for change in changes:
        if objection := forks.objection_to(change, is_running, now_s):
            whose = f"The last run was that of {last_run}. " if last_run else ""
            raise Failure(f"this would {change}: {objection}. {whose}Are your files up to date? If you mean it, add "
                          f"--reschedule-forks ({MANUAL}/upgrading.md#hard-forks)")
