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
from deploying.clients import HEADER_BYTES, check_processor
from deploying.hosts import Host
from deploying.ssh import remote
from deploying.syntax import MANUAL, Failure

MAX_JSON_BYTES = 256 << 20  # A larger genesis would take gigabytes of memory to read.
FILE_FLAG = re.compile(r"(?<!\S)--?(rollup\.config|rollup\.l1-chain-config|l2\.jwt-secret|interop\.dependency-set)"
                       r"[= ]+(/[\w./+-]+)(?!\S)")
OTHER_CHAIN = "Is this the cluster.ini of another chain? A host serves only one"
CALL = """OP_CONDUCTOR_RPC_JWT_SECRET='' timeout 5 /usr/bin/conductorctl --rpc {} call {} 2> /dev/null"""


@dataclasses.dataclass
class Chain:
    source: str  # for messages
    l2_id: int
    genesis: str = ""  # Empty if the source does not tell.

    def contradicts(self, other: Chain) -> bool:
        return self.l2_id != other.l2_id or bool(self.genesis and other.genesis and self.genesis != other.genesis)

    def __str__(self) -> str:
        return f"{self.source} has chain {self.l2_id}" + (f" with the genesis {self.genesis}" if self.genesis else "")


def recognize(source: str, content: Any) -> Chain | None:
    """Understands a rollup config, an L2 genesis, and the result of eth_chainId."""
    try:
        if isinstance(content, str):
            return Chain(source, int(content, 16))
        if "l2_chain_id" in content:
            return Chain(source, int(content["l2_chain_id"]), str(content["genesis"]["l2"]["hash"]).lower())
        return Chain(source, int(content["config"]["chainId"])) if "optimism" in content["config"] else None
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


def ask_host(host: Host) -> list[Chain]:
    """Checks what the new settings expect to find on the host, and returns the chains that it names."""
    command = host.node_command if host.is_new or "OP_CONDUCTOR_NODE_COMMAND" in host.changes else ""
    programs = [word for word in [*shlex.split(command)[:1], *host.own_programs]
                if word not in host.files and (word.startswith("/") or "/" not in word)]
    files = {path: flag for flag, path in FILE_FLAG.findall(command) if path not in host.files}
    questions = {f"{path} on {host.name}": f"head -c 100000 {path}"
                 for path, flag in files.items() if flag == "rollup.config"}
    for name, method in (("NODE_RPC", "optimism_rollupConfig"), ("EXECUTION_RPC", "eth_chainId")):
        url = host.setting(name.lower().replace("_", ".")) or host.values.get(name) or ""
        if not host.is_new and f"OP_CONDUCTOR_{name}" in host.changes and url.startswith("http"):
            questions[f"the {name} of {host.name}"] = CALL.format(shlex.quote(url), method)
    commands = [*(f"od -An -v -tx1 -N{HEADER_BYTES} \"$(command -v {shlex.quote(word)})\"" for word in programs),
                *(f"test -f {path} && echo yes" for path in files), *questions.values()]
    if not commands:
        return []
    script = "".join(f"printf 'answer=%s\\n' \"$({{ {text}; }} 2> /dev/null < /dev/null | tr -d '\\r\\n')\"\n"
                     for text in commands)
    said = remote(host, "PATH=/usr/local/bin:$PATH exec sh", data=script.encode())
    answers = dict(zip([*programs, *files, *questions], re.findall(r"^answer=(.*)$", said, re.M)))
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


def check_chain(hosts: list[Host]) -> None:
    if rules.has_other_ports(hosts):
        raise Failure(f"the list gives every member another consensus port and another RPC port. {OTHER_CHAIN}")
    chains = []
    for host in hosts:
        if running := host.status.get("chain"):
            chains.append(Chain("the cluster", running["l2_id"], running["genesis"].lower()))
            break
    for host in hosts:
        sources = (file.source for file in host.files.values() if isinstance(file.source, pathlib.Path))
        chains += [*filter(None, map(read_local, sources)), *ask_host(host)]
    for index, chain in enumerate(chains):
        if other := next((other for other in chains[:index] if other.contradicts(chain)), None):
            raise Failure(f"{chain}, but {other}. {OTHER_CHAIN}. "
                          f"After a new genesis, see {MANUAL}/reference/deployment.md#reuse-hosts-from-an-old-cluster")
