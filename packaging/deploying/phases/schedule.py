"""Compares the hard forks that the hosts would get with those that they have, and the two clients with each other."""
from __future__ import annotations

import dataclasses
import pathlib
import re

from deploying import forks, rules
from deploying.hosts import Host
from deploying.job import Job
from deploying.output import say
from deploying.runs import Operator
from deploying.syntax import MANUAL, Failure

END_BYTES = 1 << 20  # A genesis can have gigabytes, and its forks come before or after its accounts.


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


def read_ends(source: pathlib.Path | bytes) -> str:
    if isinstance(source, bytes):
        return source.decode(errors="replace")
    with source.open("rb") as file:
        head = file.read(END_BYTES)
        file.seek(max(source.stat().st_size - END_BYTES, len(head)))
        return (head + file.read()).decode(errors="replace")


def find_words(host: Host) -> tuple[forks.Words, forks.Words]:
    """Returns the installed and the wanted ones. A setting that the list leaves out stays on the host."""
    def of_node(variables: dict[str, str], command: str) -> str:
        return " ".join([*(f"{name}={value}" for name, value in variables.items()), command])

    def of_service(key: str) -> str:
        return " ".join(re.findall(f"^{key}=(.*)", host.service, re.M))

    facts = host.facts
    installed = forks.Words(of_node(facts.node_variables, facts.node_words), facts.execution_words, facts.init_words)
    keeps_command = not host.node_command and host.setting("node.command") is None
    node = of_node({**facts.node_variables, **host.variables}, facts.node_words if keeps_command else host.node_command)
    if not host.service:
        return installed, forks.Words(node, installed.execution, installed.init)
    return installed, forks.Words(node, of_service("ExecStart"), of_service("ExecStartPre"))


def read_schedules(job: Job, host: Host) -> Schedules:
    installed, wanted = find_words(host)
    on_host = [path for path in dict.fromkeys(installed.paths + wanted.paths) if path not in host.files]
    texts = dict(zip(on_host, job.remote.ask(host, [("print_fork_entries", path) for path in on_host])))
    texts.update({path: read_ends(file.source) for path, file in host.files.items() if path in wanted.paths or
                  path in installed.paths})
    configs = {path: forks.parse_config(text) for path, text in texts.items()}
    from_genesis = forks.of_execution(wanted, configs)
    has_data = host.facts.has_data or bool(host.has_old_units and host.values.get("OLD_DATA"))
    reads_genesis = not (has_data and forks.ignores_genesis(wanted, configs))
    execution = from_genesis if reads_genesis else forks.of_execution_with_data(wanted, installed, configs)
    return Schedules(Clients(forks.of_node(installed, configs), forks.of_execution(installed, configs)),
                     Clients(forks.of_node(wanted, configs), execution), from_genesis, reads_genesis)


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
    before = schedules.installed
    if names := [*forks.find_unseen(before.node, node, now_s), *forks.find_unseen(before.execution, execution, now_s)]:
        warnings.append(f"deploy cannot tell whether {', '.join(dict.fromkeys(names))} stays scheduled, because it "
                        "does not see the forks of the new commands. Check that with conductorctl status")
    return warnings


def say_by_host(texts: dict[str, list[str]], prefix: str = "") -> None:
    for text, names in texts.items():
        say(f"{prefix}{', '.join(dict.fromkeys(names))}: {text}")


def check_forks(job: Job, now_s: float) -> list[forks.Change]:
    """Lists and returns the changes."""
    schedules = {host: read_schedules(job, host) for host in job.all_reached if not host.keeps_units}
    changes: dict[forks.Change, list[str]] = {}
    for host, own in schedules.items():
        for change in find_changes(host, own):
            changes.setdefault(change, []).append(host.name)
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
