"""Finds the files that a host lacks, and settings that are meant for another chain, before any host is changed."""
from __future__ import annotations

import base64
import dataclasses
import functools
import gzip
import json
import pathlib
import re
import shlex

from deploying import chain_files, forks, rules
from deploying.chain_files import Config, Contents
from deploying.clients import DATA, check_processor
from deploying.hosts import File, Host
from deploying.output import say
from deploying.remote import Remote
from deploying.syntax import MANUAL, Failure

MAX_JSON_BYTES = 256 << 20  # A larger genesis would take gigabytes of memory to read whole.
END_BYTES = 1 << 20  # as in print_json of remote/survey.sh
TOML_OVERRIDE = re.compile(rb"^\s*(OverrideOptimism\w+)\s*=", re.M)
FILE_FLAG = re.compile(r"(?<!\S)--?(?:rollup\.l1-chain-config|l2\.jwt-secret|interop\.dependency-set)"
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


@functools.lru_cache(maxsize=None)
def read_local(name: str, source: pathlib.Path | bytes, kind: str) -> Config | None:
    if isinstance(source, bytes):
        contents = Contents(source)
    elif source.stat().st_size <= MAX_JSON_BYTES:
        contents = Contents(source.read_bytes())
    else:
        with source.open("rb") as file:
            head = file.read(END_BYTES)
            file.seek(source.stat().st_size - END_BYTES)
            contents = Contents(head, file.read())
    if found := TOML_OVERRIDE.search(contents.head):
        raise Failure(f"deploy cannot check the fork time {found[1].decode()} in {name}: use an --override flag")
    return chain_files.parse(name, contents, kind)


def name_file(host: Host, path: str) -> str:
    file = host.files.get(path)
    if file is None:
        return f"{path} on {host.name}"
    return str(file.source) if isinstance(file.source, pathlib.Path) else path.rpartition("/")[2]


def read_configs(remote: Remote, host: Host, words: forks.Words, is_wanted: bool) -> dict[str, Config | None]:
    """Reads the files that the words name. A wrong file that is only installed must not prevent its repair."""
    def read(path: str, file: File | None) -> Config | None:
        name, kind = name_file(host, path), kinds.get(path, "")
        if file:
            return None if file.is_program and not kind else read_local(name, file.source, kind)
        if not answers[path]:
            if kind:
                raise Failure(f"{host.name} has no {path}: put it there, or let deploy copy it with {{file:PATH}}")
            return None
        data = gzip.decompress(base64.b64decode(answers[path]))
        contents = Contents(data[:END_BYTES], data[-END_BYTES:]) if len(data) > 2 * END_BYTES else Contents(data)
        return chain_files.parse(name, contents, kind) if data or kind else None

    if is_wanted and (mistake := forks.find_mistake_in_words(words)):
        raise Failure(f"on {host.name}, {mistake}")
    kinds = words.named_files
    others = [path for path in words.paths if not path.startswith(DATA)]
    paths = list(dict.fromkeys([*kinds, *others, *(host.files if is_wanted else ())]))
    on_host = [path for path in paths if path not in host.files]
    answers = dict(zip(on_host, remote.ask(host, [("print_json", path) for path in on_host])))
    configs = {}
    for path in paths:
        try:
            configs[path] = read(path, host.files.get(path))
        except Failure as e:
            if is_wanted:
                raise
            say(f"{host.name}: the present forks are not compared with the new ones, because {e}")
    return configs


def find_url(host: Host, name: str) -> str:
    return host.setting(name.lower().replace("_", ".")) or host.filled.get(name) or host.values.get(name) or ""


def ask_client(remote: Remote, host: Host, name: str, method: str) -> str:
    """Returns the result as JSON, or "" if the client does not answer over HTTP."""
    url = find_url(host, name)
    return remote.ask(host, [("print_call", url, method)])[0] if url.startswith("http") and not host.is_new else ""


def ask_new_endpoints(remote: Remote, host: Host) -> list[Chain]:
    chains = []
    for name, method in (("NODE_RPC", "optimism_rollupConfig"), ("EXECUTION_RPC", "eth_chainId")):
        if host.is_new or f"OP_CONDUCTOR_{name}" not in host.plan.variables:
            continue
        source = f"the {name} of {host.name}"
        try:
            result = json.loads(ask_client(remote, host, name, method))
            chains.append(Chain(source, int(result, 16)) if isinstance(result, str) else
                          to_chain(source, chain_files.read_rollup(dict(result))))
        except (TypeError, ValueError):
            say(f"{host.name}: the chain of its new {name} is not checked, because no client answers there over HTTP")
    return chains


def to_chain(source: str, config: Config) -> Chain:
    return Chain(source, config.l2_id, config.genesis, config.start)


def check_files_exist(remote: Remote, host: Host) -> None:
    """Checks what the new settings expect to find on the host."""
    command = host.node_command if host.is_new or "OP_CONDUCTOR_NODE_COMMAND" in host.plan.variables else ""
    batcher = host.filled.get("BATCHER_COMMAND", "")
    programs = [word for word in [*shlex.split(command)[:1], *shlex.split(batcher)[:1], *host.own_programs]
                if word not in host.files and (word.startswith("/") or "/" not in word)]
    files = [path for path in FILE_FLAG.findall(command) if path not in host.files]
    answers = dict(zip([*programs, *files], remote.ask(host, [
        *(("print_header", word) for word in programs), *(("print_if_file", path) for path in files)])))
    for name in (*programs, *files):
        if not answers[name]:
            raise Failure(f"{host.name} has no {name}: put it there, or let deploy copy it with {{file:PATH}}")
    for name in programs:
        check_processor(host, f"{name} on {host.name}", bytes.fromhex(answers[name]))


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
        check_files_exist(remote, host)
        configs = read_configs(remote, host, find_words(host)[1], is_wanted=True)
        chains += [to_chain(name_file(host, path), config) for path, config in configs.items() if config]
        chains += ask_new_endpoints(remote, host)
    for index, chain in enumerate(chains):
        if other := next((other for other in chains[:index] if other.contradicts(chain)), None):
            raise Failure(f"{chain}, but {other}. {OTHER_CHAIN}. "
                          f"After a new genesis, see {MANUAL}/reference/deployment.md#reuse-hosts-from-an-old-cluster")
        for other in chains[:index]:
            check_starts(other, chain)
