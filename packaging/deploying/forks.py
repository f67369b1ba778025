"""Reads the clients' hard forks from their files and flags, and judges a change of them. These functions do no I/O.

No canary can find a wrong fork time, because it does no harm until that time. Then it hits all hosts at once.
"""
from __future__ import annotations

import dataclasses
import re
import time
from typing import Mapping

from deploying.chain_files import GENESIS, ROLLUP, Config, Schedule, name_of
from deploying.known_forks import KNOWN, ONLY_OF_NODE

MIN_NOTICE_S = 120
MAX_NOTICE_S = 10 * 365 * 86400
EARLIEST_S = 1_000_000_000  # A smaller number is an offset, a block number or a date, but no Unix time of any chain.
# The execution client activates these together with the OP Stack fork that brings them.
OF_L1 = re.compile(r"shanghai|cancun|prague|osaka|amsterdam|verkle|bpo\d+")
# The name of the program, or a flag that op-reth lacks.
OF_GETH = re.compile(r"^\S*geth[^/\s]*(?!\S)|\s--?(syncmode|gcmode|state\.scheme)\b")
# fork_words in remote/survey.sh keeps of a host's commands what these patterns need.
OVERRIDE = re.compile(r"""(?:-override\.(?!genesis)(?P<flag>\w+)[= ]+|--(?P<kona>[a-z-]+)-override[= ]+|"""
                      r"""(?:_NODE|GETH)_OVERRIDE_(?!GENESIS)(?P<variable>\w+)=)["']?(?P<time>[^\s"']+)""")
FILE_FLAGS = {ROLLUP: r"(?:-(?:rollup\.config|l2-config-file|rollup-cfg)[= ]+|_NODE_ROLLUP_CONFIG=)",
              GENESIS: r"(?:--chain|-override\.genesis)[= ]+"}
NETWORK = re.compile(r"""(?:(?<![^\s"'])--?network[= ]+|OP_NODE_NETWORK=)["']?\w""")
PATH = re.compile(r"""(?<![^\s="'])/[^\s"'=,;]+""")
# Go reads a leading zero as octal, and Rust does not.
TIME = re.compile("0|[1-9][0-9]{0,19}|0[xX][0-9a-fA-F]{1,16}")


@dataclasses.dataclass
class Words:
    """The texts that decide a host's forks. op-node's flags come after its variables, because they take precedence."""
    node: str = ""
    execution: str = ""
    init: str = ""

    @property
    def paths(self) -> list[str]:
        return [path for text in (self.node, self.execution, self.init) for path in PATH.findall(text)]

    @property
    def is_geth(self) -> bool:
        return OF_GETH.search(self.execution) is not None

    @property
    def named_files(self) -> dict[str, str]:
        """The kinds of the files that a client certainly reads as its chain."""
        genesis = find_values(f"{self.init} {self.execution}", GENESIS)
        if self.is_geth and " init " in self.init:
            genesis.append(self.init.split()[-1].strip("\"'"))
        # --chain also takes the name of a chain that is compiled in.
        return {**dict.fromkeys(find_values(self.node, ROLLUP)[-1:], ROLLUP),
                **{value: GENESIS for value in genesis if not re.fullmatch(r"[\w-]+", value)}}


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
    is_seen: bool = True  # Otherwise the new commands name no file in which deploy could look the fork up.

    def __str__(self) -> str:
        if not self.is_seen:
            return f"leave it to the clients whether {self.fork} stays scheduled {describe_time(self.before)}"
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


def find_values(text: str, kind: str) -> list[str]:
    """Leaves out what only a shell can tell."""
    return re.findall(rf"""{FILE_FLAGS[kind]}["']?([^\s"';$`][^\s"';]*)""", text)


def list_overrides(text: str) -> list[tuple[str, str]]:
    return [(name_of(found["flag"] or found["kona"] or found["variable"]), found["time"])
            for found in OVERRIDE.finditer(text)]


def find_overrides(text: str) -> Schedule:
    return {name: int(value, 0) for name, value in list_overrides(text) if TIME.fullmatch(value)}


def find_mistake_in_words(words: Words) -> str:
    """Returns what keeps deploy from reading the forks as the clients do, or ""."""
    for name, value in list_overrides(f"{words.node} {words.execution} {words.init}"):
        if not TIME.fullmatch(value):
            return f"the override of {name} is {value[:40]}, but must be a Unix time in plain decimal digits"
    for value, kind in words.named_files.items():
        if not value.startswith("/"):
            return f"deploy cannot find the {kind} {value[:80]}: write {{file:PATH}}, or its whole path on the host"
    if NETWORK.search(words.node) and ROLLUP in words.named_files.values():
        return "op-node ignores its rollup config, because it also has --network: remove one of them"
    return ""


def find_implausible(forks: Forks, now_s: float) -> str:
    """Returns what is wrong with a time that can only be a mistake, or ""."""
    for name, at in {"the genesis": forks.start_s, **forks.times}.items():
        if at > now_s + MAX_NOTICE_S:
            return (f"the time of {name}, {at}, is more than ten years away. Is it in milliseconds? Write Unix "
                    "seconds, and leave out a fork that is not scheduled")
        if 1 < at < EARLIEST_S and not 0 < forks.start_s < EARLIEST_S:
            return (f"the time of {name}, {at}, is before the year 2001. Is it an offset or a block number? Write "
                    "Unix seconds, or 0 for a fork that is active from the genesis")
    return ""


def read_forks(text: str, configs: Mapping[str, Config | None], is_rollup: bool, overrides: str) -> Forks:
    found = [config for path in PATH.findall(text) if (config := configs.get(path)) and config.is_rollup == is_rollup]
    times = {**(found[-1].forks if found else {}), **find_overrides(overrides)}
    return Forks({name: at for name, at in times.items() if not OF_L1.fullmatch(name)}, bool(found),
                 found[-1].start_s if found and is_rollup else 0)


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
    if not change.is_seen:
        return "deploy sees no chain file in their new commands, and a client without that fork would leave the chain"
    if change.after is None or (change.before is not None and change.after > change.before):
        return "every node that keeps the present schedule would leave the chain"
    if is_running and change.after <= now_s:
        return "that time has passed, so the chain's blocks since then would be invalid"
    if is_running and change.after < now_s + MIN_NOTICE_S:
        return "that is less than two minutes away, so some hosts would get it too late"
    return ""
