"""Reads the clients' hard forks from their files and flags, and judges a change of them. These functions do no I/O.

No canary can find a wrong fork time, because it does no harm until that time. Then it hits all hosts at once.
"""
from __future__ import annotations

import dataclasses
import re
import time
from typing import Dict, Mapping

Schedule = Dict[str, int]  # activation times, by the names of the rollup config
MIN_NOTICE_S = 120
KNOWN = "regolith canyon ecotone fjord granite holocene isthmus jovian karst lagoon".split()
ONLY_OF_NODE = ("delta", "pectra_blob_schedule")
# The execution client activates these together with the OP Stack fork that brings them.
OF_L1 = re.compile(r"shanghai|cancun|prague|osaka|amsterdam|verkle|bpo\d+")
ALIASES = {"interop": "lagoon", "pectrablobschedule": "pectra_blob_schedule"}
# remote/survey.sh applies the same two patterns to what a host has.
FORK_WORDS = re.compile(r"""(?:--?override\.(?P<flag>[a-z0-9]+)[= ]+|_NODE_OVERRIDE_(?P<variable>[A-Z0-9]+)=)"""
                        r"""["']?(?P<time>0x[0-9a-fA-F]+|[0-9]+)|(?:--?rollup\.config[= ]+|_NODE_ROLLUP_CONFIG=)"""
                        r"""["']?(?P<rollup>/[^ "']+)|(?P<json>/[^ "'=,]+\.json)""")
ENTRY = re.compile(r'"(l2_chain_id|optimism|\w+(?:_time|Time))"\s*:\s*([0-9]+|\{)')


@dataclasses.dataclass
class Config:
    """A rollup config or an L2 genesis."""
    is_rollup: bool
    forks: Schedule
    start_s: int = 0  # genesis.l2_time of a rollup config


@dataclasses.dataclass
class Words:
    """The texts that decide a host's forks. op-node's flags come after its variables, because they take precedence."""
    node: str = ""
    execution: str = ""
    init: str = ""

    @property
    def paths(self) -> list[str]:
        return [path for text in (self.node, self.execution, self.init) for path in find_paths(text)]


@dataclasses.dataclass
class Forks:
    """One client's forks. Without its file, only the overrides are known."""
    times: Schedule = dataclasses.field(default_factory=dict)
    is_complete: bool = False
    start_s: int = 0


@dataclasses.dataclass(frozen=True)
class Change:
    fork: str
    before: int | None
    after: int | None

    def __str__(self) -> str:
        if self.before is None:
            return f"add {self.fork} {describe_time(self.after)}"
        if self.after is None:
            return f"remove {self.fork}, which is scheduled {describe_time(self.before)}"
        verb = "postpone" if self.after > self.before else "advance"
        return f"{verb} {self.fork}, which is scheduled {describe_time(self.before)}, to {format_time(self.after)}"


def format_time(time_s: int) -> str:
    is_printable = time_s < 1 << 37
    return f"{time.strftime('%Y-%m-%d %H:%M:%S UTC', time.gmtime(time_s))} ({time_s})" if is_printable else str(time_s)


def describe_time(time_s: int | None) -> str:
    if time_s is None:
        return "at no time"
    return f"for {format_time(time_s)}" if time_s else "from the genesis"


def name_of(word: str) -> str:
    name = re.sub("(_time|Time)$", "", word).lower()
    return ALIASES.get(name, name)


def parse_config(text: str) -> Config | None:
    entries = dict(ENTRY.findall(text))
    if "l2_chain_id" not in entries and "optimism" not in entries:
        return None
    times = {name_of(key): int(value) for key, value in entries.items() if key.endswith("ime") and value != "{"}
    start_s = times.pop("l2", 0)
    return Config("l2_chain_id" in entries, {name: at for name, at in times.items() if name != "block"}, start_s)


def find_paths(text: str) -> list[str]:
    return [found["rollup"] or found["json"] for found in FORK_WORDS.finditer(text) if not found["time"]]


def find_overrides(text: str) -> Schedule:
    return {name_of(found["flag"] or found["variable"]): int(found["time"], 16 if "x" in found["time"] else 10)
            for found in FORK_WORDS.finditer(text) if found["time"]}


def read_forks(text: str, configs: Mapping[str, Config | None], is_rollup: bool, overrides: str) -> Forks:
    found = [config for path in find_paths(text) if (config := configs.get(path)) and config.is_rollup == is_rollup]
    times = {**(found[-1].forks if found else {}), **find_overrides(overrides)}
    return Forks({name: at for name, at in times.items() if not OF_L1.fullmatch(name)}, bool(found),
                 found[-1].start_s if found else 0)


def of_node(words: Words, configs: Mapping[str, Config | None]) -> Forks:
    return read_forks(words.node, configs, True, words.node)


def of_execution(words: Words, configs: Mapping[str, Config | None]) -> Forks:
    """Returns the forks of a client that starts without data."""
    return read_forks(f"{words.init} {words.execution}", configs, False, words.execution)


def ignores_genesis(words: Words, configs: Mapping[str, Config | None]) -> bool:
    """Whether only EXECUTION_INIT names the genesis, which a host with data therefore never reads."""
    return not read_forks(words.execution, configs, False, "").is_complete and of_execution(words, configs).is_complete


def of_execution_with_data(wanted: Words, installed: Words, configs: Mapping[str, Config | None]) -> Forks:
    """Returns the forks of a client that ignores its new genesis.

    Its data has the forks of the installed genesis. A fork that is also an installed flag may have been added to that
    file later, so it counts only while the flag stays.
    """
    stored = read_forks(installed.init, configs, False, "")
    overridden = find_overrides(installed.execution)
    kept = {name: at for name, at in stored.times.items() if name not in overridden}
    return Forks({**kept, **read_forks("", configs, False, wanted.execution).times}, stored.is_complete)


def find_differences(before: Forks, after: Forks, start_s: int) -> list[Change]:
    """Every time up to the genesis means the same. A fork that an incomplete side lacks is unknown, and is left out."""
    def time_of(forks: Forks, name: str) -> int | None:
        at = forks.times.get(name)
        return 0 if at is not None and at <= start_s else at

    names = [name for name in {**before.times, **after.times}
             if all(forks.is_complete or name in forks.times for forks in (before, after))]
    return [Change(name, time_of(before, name), time_of(after, name)) for name in names
            if time_of(before, name) != time_of(after, name)]


def find_changes(before: Forks, after: Forks, start_s: int) -> list[Change]:
    """If the client's file is unknown on both sides, an override that comes or goes is the change."""
    if not before.is_complete and not after.is_complete:
        before, after = Forks(before.times, True), Forks(after.times, True)
    return find_differences(before, after, start_s)


def find_contradictions(node: Forks, execution: Forks) -> list[Change]:
    """`before` is op-node's time, and `after` that of the execution client."""
    return [change for change in find_differences(node, execution, node.start_s) if change.fork not in ONLY_OF_NODE]


def is_certain(contradiction: Change) -> bool:
    """A fork that this release does not know may concern only one of the clients."""
    return contradiction.fork in KNOWN or None not in (contradiction.before, contradiction.after)


def is_upcoming(change: Change, now_s: float) -> bool:
    return max(change.before or 0, change.after or 0) > now_s


def find_unseen(known: Forks, other: Forks, now_s: float) -> list[str]:
    """Returns the upcoming forks in `known` that cannot be looked up in `other`."""
    return [name for name, at in known.times.items()
            if at > now_s and not other.is_complete and name not in other.times]


def find_unchecked(node: Forks, execution: Forks, now_s: float) -> list[str]:
    names = [*find_unseen(node, execution, now_s), *find_unseen(execution, node, now_s)]
    return [name for name in names if name not in ONLY_OF_NODE]


def objection_to(change: Change, is_running: bool, now_s: float) -> str:
    """Returns why the change needs the operator's word, or ""."""
    if change.after is None or (change.before is not None and change.after > change.before):
        return "every node that keeps the present schedule would leave the chain"
    if is_running and change.after <= now_s:
        return "that time has passed, so the chain's blocks since then would be invalid"
    if is_running and change.after < now_s + MIN_NOTICE_S:
        return "that is less than two minutes away, so some hosts would get it too late"
    return ""
