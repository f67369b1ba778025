"""The runs that a host remembers, and what a new run would undo. These functions do no I/O.

A run is stored as one line of JSON: who, when, a digest of each setting and file that it gave the host, and the
hosts that have op-batcher's key.
"""
from __future__ import annotations

import dataclasses
import hashlib
import json
import pathlib
import re

from deploying.hosts import ANSWERS, EXECUTION_SETTINGS, Host

KEPT_RUNS = 50


@dataclasses.dataclass(frozen=True)
class Operator:
    who: str
    when: str

    def __str__(self) -> str:
        return f"{self.who} from {self.when}"


@dataclasses.dataclass(frozen=True)
class Candidate:
    name: str
    address: str
    ssh: str


@dataclasses.dataclass
class Run:
    operator: Operator
    digests: dict[str, str]  # by the name that the operator knows, such as rollup.json or SET=rpc.port
    candidates: list[Candidate] = dataclasses.field(default_factory=list)


@dataclasses.dataclass(frozen=True)
class Replacement:
    operator: Operator  # who gave the host what it has now
    name: str
    is_return: bool  # The host had the new value before.


def describe_run(host: Host, hosts: list[Host], release: str, operator: Operator) -> Run:
    values = {name: value for name, value in host.values.items() if name in (*ANSWERS, *EXECUTION_SETTINGS)}
    values.update({f"SET={text.partition('=')[0]}": text for text in host.settings})
    values.update({**host.variables, **host.batcher_variables})
    values.update({file.source.name: file.digest for file in host.files.values()
                   if isinstance(file.source, pathlib.Path)})
    values["the release of op-conductor"] = release
    values["the list of hosts"] = " ".join(sorted(f"{other.name}={other.address}/{other.role}" for other in hosts))
    return Run(operator, {name: hashlib.sha256(value.encode()).hexdigest()[:16] for name, value in values.items()})


def parse_candidate(name: str, address: str, ssh: str) -> Candidate:
    """A host must not choose the options of the workstation's ssh, which can run commands."""
    if not re.fullmatch(r"[\w\[][\w.:\[\]-]*", address):
        raise ValueError("the address is invalid")
    return Candidate(str(name), address, ssh if re.fullmatch(r"(-p ?\d+ )?\w[\w.:/@\[\]-]*", ssh) else "")


def parse_runs(text: str) -> list[Run]:
    runs = []
    for line in text.splitlines():
        try:
            run = json.loads(line)
            runs.append(Run(Operator(str(run["who"]), str(run["when"])), dict(run["digests"]),
                            [parse_candidate(*each) for each in run.get("candidates", [])]))
        except (KeyError, TypeError, ValueError):
            continue  # A damaged line must not keep deploy from repairing the host.
    return runs


def format_runs(earlier: list[Run], new: Run) -> str:
    """Of several equal runs in a row, only the first and the last are kept, so that they push no other run out."""
    if len(earlier) > 1 and earlier[-2].digests == earlier[-1].digests == new.digests:
        earlier = earlier[:-1]
    return "".join(json.dumps({"who": run.operator.who, "when": run.operator.when, "digests": run.digests,
                               "candidates": [dataclasses.astuple(each) for each in run.candidates]}) + "\n"
                   for run in [*earlier, new][-KEPT_RUNS:])


def find_replacements(earlier: list[Run], new: Run) -> list[Replacement]:
    """A setting that the new run lacks stays on the host, so it is not among them."""
    found = []
    for name, digest in new.digests.items():
        runs = [run for run in earlier if name in run.digests]
        if not runs or runs[-1].digests[name] == digest:
            continue
        while len(runs) > 1 and runs[-2].digests[name] == runs[-1].digests[name]:
            runs.pop()
        found.append(Replacement(runs[-1].operator, name, any(run.digests[name] == digest for run in runs)))
    return found


def describe_replacements(replacements: list[Replacement]) -> list[str]:
    names: dict[tuple[Operator, bool], dict[str, None]] = {}
    for replacement in replacements:
        names.setdefault((replacement.operator, replacement.is_return), {})[replacement.name] = None
    return [f"this undoes the run of {operator}, by going back to an earlier state of: {', '.join(listed)}"
            if is_return else
            f"this replaces what the run of {operator} has set: {', '.join(listed)}"
            for (operator, is_return), listed in names.items()]
