"""Finds the files that a host lacks, and settings that are meant for another chain, before any host is changed."""
from __future__ import annotations

import dataclasses
import functools
import json
import pathlib
import re
import shlex
from typing import Any

from deploying import rules
from deploying.clients import check_processor
from deploying.hosts import Host
from deploying.remote import Remote
from deploying.syntax import MANUAL, Failure

MAX_JSON_BYTES = 256 << 20  # A larger genesis would take gigabytes of memory to read.
FILE_FLAG = re.compile(r"(?<!\S)--?(rollup\.config|rollup\.l1-chain-config|l2\.jwt-secret|interop\.dependency-set)"
                       r"[= ]+(/[\w./+-]+)(?!\S)")
OTHER_CHAIN = "Is this the cluster.ini of another chain? A host serves only one"


@dataclasses.dataclass
class Chain:
    source: str  # for messages
    l2_id: int
    genesis: str = ""  # Empty if the source does not tell.
    start: tuple[int, int] | None = None  # the number and the time of the genesis block

    def contradicts(self, other: Chain) -> bool:
        return self.l2_id != other.l2_id or bool(self.genesis and other.genesis and self.genesis != other.genesis)

    def __str__(self) -> str:
        return f"{self.source} has chain {self.l2_id}" + (f" with the genesis {self.genesis}" if self.genesis else "")


def read_start(number: int | str | None, time_s: int | str | None) -> tuple[int, int] | None:
    return None if time_s is None else (int(str(number or 0), 0), int(str(time_s), 0))


def recognize(source: str, content: Any) -> Chain | None:
    """Understands a rollup config, an L2 genesis, and the result of eth_chainId."""
    try:
        if isinstance(content, str):
            return Chain(source, int(content, 16))
        if "l2_chain_id" in content:
            block, time_s = content["genesis"]["l2"], content["genesis"].get("l2_time")
            return Chain(source, int(content["l2_chain_id"]), str(block["hash"]).lower(),
                         read_start(block.get("number"), time_s))
        if "optimism" not in content["config"]:
            return None
        return Chain(source, int(content["config"]["chainId"]),
                     start=read_start(content.get("number"), content.get("timestamp")))
    except (KeyError, TypeError, ValueError):
        return None


@functools.lru_cache(maxsize=None)
def read_local(path: pathlib.Path) -> Chain | None:
    if path.suffix != ".json" or path.stat().st_size > MAX_JSON_BYTES:
        return None
    try:
        content = json.loads(path.read_bytes().decode())
    except ValueError as e:
        raise Failure(f"{path} is not valid JSON: {e}") from None
    return recognize(str(path), content) if isinstance(content, dict) else None


def ask_host(remote: Remote, host: Host) -> list[Chain]:
    """Checks what the new settings expect to find on the host, and returns the chains that it names."""
    command = host.node_command if host.is_new or "OP_CONDUCTOR_NODE_COMMAND" in host.plan.variables else ""
    programs = [word for word in [*shlex.split(command)[:1], *host.own_programs]
                if word not in host.files and (word.startswith("/") or "/" not in word)]
    files = {path: flag for flag, path in FILE_FLAG.findall(command) if path not in host.files}
    questions: dict[str, tuple[str, ...]] = {f"{path} on {host.name}": ("print_file", path)
                                             for path, flag in files.items() if flag == "rollup.config"}
    for name, method in (("NODE_RPC", "optimism_rollupConfig"), ("EXECUTION_RPC", "eth_chainId")):
        url = host.setting(name.lower().replace("_", ".")) or host.filled.get(name) or host.values.get(name) or ""
        if not host.is_new and f"OP_CONDUCTOR_{name}" in host.plan.variables and url.startswith("http"):
            questions[f"the {name} of {host.name}"] = ("print_call", url, method)
    answers = dict(zip([*programs, *files, *questions], remote.ask(host, [
        *(("print_header", word) for word in programs), *(("print_if_file", path) for path in files),
        *questions.values()])))
    for name in (*programs, *files):
        if not answers[name]:
            raise Failure(f"{host.name} has no {name}: put it there, or let deploy copy it with {{file:PATH}}")
    for name in programs:
        check_processor(host, f"{name} on {host.name}", bytes.fromhex(answers[name]))
    chains = []
    for source in questions:
        try:
            chains.append(recognize(source, json.loads(answers[source])))
        except ValueError:
            pass  # The client may not run yet.
    return [chain for chain in chains if chain]


def check_starts(one: Chain, other: Chain) -> None:
    """A chain that was migrated to the OP Stack has a later genesis block in its rollup config."""
    if one.start and other.start and one.start[0] == other.start[0] and one.start[1] != other.start[1]:
        raise Failure(f"the genesis block has the time {one.start[1]} in {one.source}, but {other.start[1]} in "
                      f"{other.source}. Is one of them from an earlier attempt at this chain?")


def check_chain(remote: Remote, hosts: list[Host]) -> None:
    if rules.has_other_ports(hosts):
        raise Failure(f"the list gives every member another consensus port and another RPC port. {OTHER_CHAIN}")
    chains = []
    for host in hosts:
        if host.status.chain_id is not None:
            chains.append(Chain("the cluster", host.status.chain_id, host.status.genesis))
            break
    for host in hosts:
        sources = (file.source for file in host.files.values() if isinstance(file.source, pathlib.Path))
        chains += [*filter(None, map(read_local, sources)), *ask_host(remote, host)]
    for index, chain in enumerate(chains):
        if other := next((other for other in chains[:index] if other.contradicts(chain)), None):
            raise Failure(f"{chain}, but {other}. {OTHER_CHAIN}. "
                          f"After a new genesis, see {MANUAL}/reference/deployment.md#reuse-hosts-from-an-old-cluster")
        for other in chains[:index]:
            check_starts(other, chain)
