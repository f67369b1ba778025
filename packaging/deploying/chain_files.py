"""Reads a rollup config or an L2 genesis. These functions do no I/O.

A file that the clients would reject, ignore in part, or read differently from each other is refused. For example,
op-reth silently drops all OP Stack forks if one time is in quotes, and only Go's parser ignores the case of a key.
"""
from __future__ import annotations

import codecs
import dataclasses
import json
import re
from typing import Any, Dict

from deploying.known_forks import ALIASES, KNOWN, ONLY_OF_NODE
from deploying.syntax import Failure

Schedule = Dict[str, int]  # activation times, by the names of the rollup config
Object = Dict[str, Any]
ROLLUP, GENESIS = "rollup config", "L2 genesis"
MAX_NUMBER = (1 << 64) - 1
# A string or a brace. A cut file begins or ends anywhere, so a quote may be left over.
TOKEN = re.compile(rb'"[^"]*"|[{}]')


@dataclasses.dataclass
class Contents:
    """A genesis can have gigabytes, nearly all of them accounts. Of such a file, only the two ends are read."""
    head: bytes
    tail: bytes = b""


@dataclasses.dataclass
class Config:
    is_rollup: bool
    l2_id: int
    forks: Schedule
    genesis: str = ""  # the hash of the genesis block, if the file tells it
    start: tuple[int, int] | None = None  # the number and the time of that block

    @property
    def start_s(self) -> int:
        return self.start[1] if self.start else 0


def name_of(word: str) -> str:
    name = re.sub("(_time|Time)$", "", word).lower().replace("-", "_")
    return ALIASES.get(name, name)


def find_open_member(data: bytes, opener: bytes) -> int:
    """Returns the position after the brace of the top-level member in which the data ends."""
    depth, position = 0, None
    for token in TOKEN.finditer(data):
        if token[0] == opener:
            depth += 1
            position = token.end() if depth == 2 else position
        elif token[0] in (b"{", b"}"):
            depth -= 1
            if depth < 1:
                break
    if depth < 2 or position is None:
        raise ValueError("it is large, but does not consist of a few settings and the accounts")
    return position


def leave_out_accounts(contents: Contents) -> bytes:
    head, backwards = contents.head, contents.tail[::-1]
    return head[:find_open_member(head, b"{")] + backwards[:find_open_member(backwards, b"}")][::-1]


def make_object(pairs: list[tuple[str, Any]]) -> Object:
    members = dict(pairs)
    if len(members) < len(pairs):
        keys = sorted(key for key, _ in pairs)
        raise ValueError(f"it has {next(key for key, other in zip(keys, keys[1:]) if key == other)} twice")
    return members


def decode(contents: Contents) -> Any:
    if contents.head.startswith(codecs.BOM_UTF8):
        raise ValueError("it begins with a byte order mark (BOM): save it as UTF-8 without one")
    data = leave_out_accounts(contents) if contents.tail else contents.head
    return json.loads(data.decode(), object_pairs_hook=make_object)


def simplify(key: str) -> str:
    return re.sub("[^a-z0-9]", "", key.lower())


def find(members: Object, key: str) -> Any:
    for other in members:
        if other != key and simplify(other) == simplify(key):
            raise ValueError(f"the key {json.dumps(other)} must be spelled {key}")
    return members.get(key)


def find_object(members: Object, key: str) -> Object:
    value = find(members, key)
    if value is not None and not isinstance(value, dict):
        raise ValueError(f"{key} must be an object")
    return value or {}


def find_number(members: Object, key: str, may_be_quoted: bool = False) -> int | None:
    value = find(members, key)
    if may_be_quoted and isinstance(value, str) and re.fullmatch("0[xX][0-9a-fA-F]{1,16}|[0-9]{1,19}", value):
        return int(value, 10 if value.isdigit() else 16)
    if value is None or (type(value) is int and 0 <= value <= MAX_NUMBER):
        return value
    raise ValueError(f"{key} is {json.dumps(value)[:40]}, but must be a whole decimal number, without quotes, "
                     "a point or an exponent")


def read_times(members: Object, suffix: str) -> Schedule:
    known = [*KNOWN, "interop", *(ONLY_OF_NODE if suffix == "_time" else ())]
    times: Schedule = {}
    for key in dict.fromkeys([*(name + suffix for name in known), *members]):
        if key.endswith(suffix) and key != "block_time" and (time_s := find_number(members, key)) is not None:
            if name_of(key) in times:
                raise ValueError(f"{key} is another name for {name_of(key)}{suffix}: remove one of them")
            times[name_of(key)] = time_s
    return times


def find_fork_key(members: Object) -> str:
    return next((key for key in members if simplify(key) in (f"{name}time" for name in (*KNOWN, "interop"))), "")


def read_chain_id(members: Object, key: str) -> int:
    if not (l2_id := find_number(members, key)):
        raise ValueError(f"it has no {key}")
    return l2_id


def read_rollup(members: Object) -> Config:
    l2_id, genesis = read_chain_id(members, "l2_chain_id"), find_object(members, "genesis")
    for name, inner in members.items():
        if isinstance(inner, dict) and (key := find_fork_key(inner)):
            raise ValueError(f"{key} has no effect inside {name}: move it to the top level")
    block, time_s = find_object(genesis, "l2"), find_number(genesis, "l2_time")
    return Config(True, l2_id, read_times(members, "_time"), str(find(block, "hash") or "").lower(),
                  None if time_s is None else (find_number(block, "number") or 0, time_s))


def read_genesis(members: Object) -> Config:
    config = find_object(members, "config")
    l2_id, time_s = read_chain_id(config, "chainId"), find_number(members, "timestamp", may_be_quoted=True)
    if key := find_fork_key(members) or find_fork_key(find_object(config, "optimism")):
        raise ValueError(f"{key} has no effect in that place: move it directly into config")
    start = None if time_s is None else (find_number(members, "number", may_be_quoted=True) or 0, time_s)
    return Config(False, l2_id, read_times(config, "Time"), start=start)


def guess_kind(members: Object) -> str:
    """The genesis of L1, and any other JSON file, has no kind."""
    inner = {simplify(key): value for key, value in members.items()}
    if "l2chainid" in inner:
        return ROLLUP
    config = inner.get("config")
    is_of_l2 = isinstance(config, dict) and (find_fork_key(config) or "optimism" in map(simplify, config))
    return GENESIS if is_of_l2 else ""


def seems_to_be_json(name: str, contents: Contents) -> bool:
    text = contents.head + contents.tail
    return name.lower().endswith(".json") or re.search(rb'(?i)"(l2_?)?chain_?id"\s*:', text) is not None


def parse(name: str, contents: Contents, kind: str = "") -> Config | None:
    """`kind` is what a flag says the file is. Without one, as for a start script's argument, the contents decide."""
    if not kind and not seems_to_be_json(name, contents):
        return None
    try:
        members = decode(contents)
    except (ValueError, RecursionError) as e:
        raise Failure(f"{name} is not valid JSON: {e}") from None
    members = members if isinstance(members, dict) else {}
    if not (kind := kind or guess_kind(members)):
        return None
    try:
        return read_rollup(members) if kind == ROLLUP else read_genesis(members)
    except ValueError as e:
        raise Failure(f"{name} is not a valid {kind}: {e}") from None
