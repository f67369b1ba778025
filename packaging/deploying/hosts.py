"""The list of hosts, and what is known of each."""
from __future__ import annotations

import dataclasses
import hashlib
import ipaddress
import json
import os
import pathlib
import re
from typing import Any

from deploying.syntax import HOOK, Failure, find_mistake, read_lines, split_entry

# The installer's answers, and the flag that each of them sets.
ANSWERS = {"NODE_COMMAND": "node.command", "NODE_RPC": "node.rpc", "EXECUTION_RPC": "execution.rpc", "L1_RPC": "l1.rpc",
           "RPC_PORT": "rpc.port", "CONSENSUS_ADDR": "consensus.addr", "MIN_PEER_COUNT": "healthcheck.min-peer-count"}
EXECUTION_SETTINGS = ("EXECUTION_COMMAND", "EXECUTION_INIT")
# deploy fills these in. ${name} belongs to a shell.
PLACEHOLDER = re.compile(r"(?<![${])\{(?:(?P<kind>file|template):(?P<path>[^{}]+)|[a-z][a-z0-9_-]*(?::[^{}]*)?)\}")
# The operator must replace these. PEERS and FLAGS come from the examples of cluster.ini and of the manual.
LEFT_OVER = re.compile(r"<[A-Za-z][\w.-]*>|<[A-Z][A-Z0-9_ -]*>|(?<=[= ])(?:PEERS|FLAGS)(?![^\s,])")
NODE_PREFIXES = ("OP_NODE_", "KONA_NODE_", "BASE_NODE_")
ROLES = ("sequencer", "witness", "standby", "replica")
ROLE_FLAGS = {"witness": "raft.witness", "replica": "raft.replica"}
VOTER_FLAGS = ("raft.bootstrap", "raft.initial-members", "raft.optional-members")
NOT_FOR_REPLICAS = (*VOTER_FLAGS, "node.command", "shadow.go-rpc")  # if they are set for all hosts
# The flags and variables with which a consensus client sequences, or gets blocks signed.
SEQUENCER_SETTING = re.compile(
    r"""(?:(?<![^\s"'])--?|_NODE_)(?:p2p[._])?(sequencer[._]key|signer[._](?:endpoint|header)|"""
    r"""(?:sequencer|conductor)[._]enabled(?!=["']?(?:0|f|false)\b)|mode[=\s]+["']?sequencer)""", re.I)
TRUE = ("1", "t", "true")
DEFAULT_PORT = 50050


def is_true(value: str | None) -> bool:
    return (value or "").lower() in TRUE


@dataclasses.dataclass
class File:
    source: pathlib.Path | bytes = dataclasses.field(repr=False)
    digest: str
    user: str
    is_program: bool


@dataclasses.dataclass(eq=False)
class Host:
    name: str
    values: dict[str, str] = dataclasses.field(default_factory=dict)
    settings: list[str] = dataclasses.field(default_factory=list)
    facts: dict[str, str] = dataclasses.field(default_factory=dict)
    variables: dict[str, str] = dataclasses.field(default_factory=dict, repr=False)  # of a managed op-node
    env_files: list[pathlib.Path] = dataclasses.field(default_factory=list)
    ssh_error: str = ""  # If set, the host has no facts, and is skipped for the rest of the run.
    changes: set[str] = dataclasses.field(default_factory=set)  # the variables that the installer would set
    needs_restart: bool = True
    was_stopped: bool = False  # is_stopped before this run, whose restart ends that
    warnings: set[str] = dataclasses.field(default_factory=set)
    listed_replicas: set[str] = dataclasses.field(default_factory=set)  # the names of all replicas in its list
    filled: dict[str, str] = dataclasses.field(default_factory=dict)  # the values whose placeholders are filled in
    files: dict[str, File] = dataclasses.field(default_factory=dict)  # by their paths on the host
    own_programs: list[str] = dataclasses.field(default_factory=list)  # of the service, if deploy does not copy them
    service: str = ""  # the unit of the execution client
    execution_program: str = ""  # changes whenever a program of that service does

    def setting(self, flag: str) -> str | None:
        return next((text[len(flag) + 1:] for text in reversed(self.settings) if text.startswith(f"{flag}=")), None)

    @property
    def role(self) -> str:
        by_flag = (role for role, flag in ROLE_FLAGS.items() if is_true(self.setting(flag)))
        return self.values.get("ROLE", next(by_flag, "sequencer"))

    @property
    def runs_as_replica(self) -> bool:
        """Whether it is one now, whatever the list says."""
        return is_true(self.facts.get("replica")) or bool(self.status.get("replica"))

    @property
    def address(self) -> str:
        """HOST:PORT, as the other conductors reach it."""
        text = self.values["ADDRESS"]
        if text.count(":") > 1 and not text.startswith("["):
            text = f"[{text}]"
        return text if re.search(r":\d+$", text) else f"{text}:{DEFAULT_PORT}"

    @property
    def network_name(self) -> str:
        return self.address.rpartition(":")[0]

    @property
    def node_command(self) -> str:
        command = self.setting("node.command")
        return self.filled.get("NODE_COMMAND", "") if command is None else command

    @property
    def present_files(self) -> list[str]:
        return self.facts.get("files", "").split()

    @property
    def missing_files(self) -> list[str]:
        return [path for path in self.files if path not in self.present_files]

    @property
    def changes_service(self) -> bool:
        return bool(self.service) and hashlib.sha256(self.service.encode()).hexdigest() != self.facts.get("service")

    def json(self, fact: str) -> dict[str, Any]:
        return dict(json.loads(self.facts.get(fact) or "{}"))

    @property
    def status(self) -> dict[str, Any]:
        return self.json("status")

    @property
    def reloadable(self) -> set[str]:
        return {setting["name"] for setting in self.json("settings").get("settings", []) if setting["reloads"]}

    def running(self, flag: str) -> str:
        """Returns the value that is in effect."""
        values = {setting["name"]: setting["value"] for setting in self.json("settings").get("settings", [])}
        return str(values.get(flag) or "")

    @property
    def manages_node(self) -> bool:
        return any(child["name"] == "op-node" for child in self.status.get("children", []))

    @property
    def leader(self) -> str:
        return str((self.status.get("leader") or {}).get("id") or "")

    @property
    def reason(self) -> str:
        if not self.status:
            return "its conductor does not answer"
        return str(self.status["ready_reason"]) if self.leader else "it knows no leader"

    @property
    def is_new(self) -> bool:
        """It gets the list and keys. So does a member that has lost its configuration."""
        return not self.ssh_error and (not self.facts.get("name") or "storage" not in self.facts)

    @property
    def has_cluster(self) -> bool:
        return not self.is_new and bool(self.leader or self.cluster_id or "joined" in self.facts)

    @property
    def needs_list(self) -> bool:
        """An earlier run may have set it up with a wrong address, or may have been interrupted before it joined."""
        return self.is_new or (bool(self.facts.get("list")) and not self.has_cluster)

    @property
    def cluster_id(self) -> str:
        return str(self.status.get("cluster_id") or "")

    @property
    def sequences(self) -> bool:
        return bool(self.status.get("sequencer_active"))

    @property
    def is_shadowing(self) -> bool:
        return bool((self.status.get("shadow") or {}).get("mode", "off") != "off")

    @property
    def head(self) -> int:
        return int((self.status.get("unsafe_head") or {}).get("number", 0))

    @property
    def is_stopped(self) -> bool:
        """Whether an operator has run `stop` or `node stop` there."""
        return bool(self.status.get("stopped")) or any(child["name"] == "op-node" and child["state"] == "down"
                                                       for child in self.status.get("children", []))

    @property
    def is_well(self) -> bool:
        return self.reason in ("ready", "witness", "replica", "paused", "drained", "held_down")

    @property
    def has_keys(self) -> bool:
        return "consensus.tls.ca=" not in self.settings


def read_sections(path: pathlib.Path) -> list[Host]:
    """The first section has no name, and applies to all hosts."""
    sections = [Host("")]
    for where, line in read_lines(path):
        section = sections[-1]
        name, value = split_entry(line)
        known = {*ANSWERS, *EXECUTION_SETTINGS, "NODE_ENV_FILE",
                 *(("ADDRESS", "SSH", "ROLE") if section.name else ("KEYS", "SSH_OPTIONS"))}
        if heading := re.fullmatch(r"\[\s*([^\s@/=,\]]+)\s*\]([#;].*)?", line):
            if any(other.name == heading[1] for other in sections):
                raise Failure(f"{where}: {heading[1]} is listed twice")
            sections.append(Host(heading[1]))
        elif not name:
            if mistake := find_mistake(line.partition("=")[0].strip()):
                raise Failure(f"{where} {mistake}")
            raise Failure(f"{where} is neither [NAME] nor NAME=VALUE with an upper-case NAME. "
                          "Does the line before it lack a backslash?")
        elif name == "SET":
            section.settings.append(value)
        elif name in section.values or name in section.variables:
            raise Failure(f"{where}: {name} is given twice")
        elif name.startswith(NODE_PREFIXES):
            section.variables[name] = value
        elif name not in known:
            raise Failure(f"{where}: {name} is unknown in this place (see cluster.ini of the archive)")
        elif name == "NODE_ENV_FILE" and re.search(r"[0-9a-fA-F]{56}", value):
            raise Failure(f"{where}: NODE_ENV_FILE takes the name of a file, not the key itself")
        else:
            section.values[name] = value
            if name == "NODE_ENV_FILE" and value:
                section.env_files.append(path.parent / os.path.expanduser(value))
    return sections


def check_left_overs(path: pathlib.Path) -> None:
    for where, line in read_lines(path):
        if not re.match(HOOK, line) and (left_over := LEFT_OVER.search(line)):
            raise Failure(f"{where} still has the placeholder {left_over[0]}: replace it with the real value")


def check_contradictions(host: Host, common: Host, own: Host) -> None:
    if host.role not in ROLES:
        raise Failure(f"the ROLE of {host.name} must be one of: {', '.join(ROLES)}")
    for role, flag in ROLE_FLAGS.items():
        if host.setting(flag) is not None and is_true(host.setting(flag)) != (host.role == role):
            raise Failure(f"{host.name}: ROLE={host.role} contradicts SET={flag}: remove one of them")
    has_command = own.values.get("NODE_COMMAND") and host.setting("node.command") != ""
    if host.role == "witness" and (has_command or own.env_files or any(own.variables.values())):
        raise Failure(f"{host.name} is a witness, which runs no op-node: remove NODE_COMMAND, NODE_ENV_FILE and "
                      "op-node's variables from its section")
    if host.role == "witness" and own.values.get("EXECUTION_COMMAND"):
        raise Failure(f"{host.name} is a witness, which needs no execution client: remove its EXECUTION_COMMAND")
    if own.values.get("EXECUTION_INIT") and not host.values.get("EXECUTION_COMMAND"):
        raise Failure(f"{host.name} has an EXECUTION_INIT, but no EXECUTION_COMMAND")
    if PLACEHOLDER.search(host.setting("node.command") or ""):
        raise Failure(f"SET=node.command of {host.name} cannot have placeholders: write NODE_COMMAND instead")
    if host.setting("raft.server.id") not in (None, host.name):
        raise Failure(f"SET=raft.server.id contradicts [{host.name}], which names the member: remove that SET line")
    for name, flag in ANSWERS.items():
        for value, setting in ((common.values.get(name), common.setting(flag)),
                               (own.values.get(name), host.setting(flag))):
            if value and setting not in (None, value):  # Not an error, because 0.2.0 accepts such a file.
                host.warnings.add(f"{name} contradicts SET={flag}, which takes precedence: remove one of them")


def make_replica(host: Host, common: Host, own: Host) -> None:
    """What the section for all hosts says about op-node is meant for sequencers, and may hold their key."""
    if common.setting("node.command") or common.values.get("NODE_COMMAND"):
        if "NODE_COMMAND" not in own.values and own.setting("node.command") is None:
            raise Failure(f"{host.name} is a replica, which does not get the sequencers' NODE_COMMAND: give its "
                          "section one without sequencer flags, or the line NODE_COMMAND= if you run op-node yourself")
    if common.values.get("EXECUTION_COMMAND") and "EXECUTION_COMMAND" not in own.values:
        raise Failure(f"{host.name} is a replica, which does not get the sequencers' EXECUTION_COMMAND: give its "
                      "section one, or the line EXECUTION_COMMAND= if you run that client yourself")
    for flag in VOTER_FLAGS:
        if own.setting(flag) not in (None, "", "false"):
            raise Failure(f"{host.name} is a replica, which never votes: remove SET={flag} from its section")
    inherited = [text for text in common.settings if text.partition("=")[0] not in NOT_FOR_REPLICAS]
    unmanaged = ["node.command="] if own.values.get("NODE_COMMAND") == "" else []
    host.settings = [*inherited, *unmanaged, *own.settings, "raft.replica=true"]
    host.values["NODE_COMMAND"] = own.values.get("NODE_COMMAND", "")
    host.variables, host.env_files = dict(own.variables), own.env_files


def check_replica_secrets(host: Host) -> None:
    """The installer's check would come too late, because even a dry run sends the settings to the host."""
    texts = [host.values["NODE_COMMAND"], *(text for text in host.settings if text.startswith("node.command=")),
             *(f"{name}={value}" for name, value in host.variables.items() if value)]
    if found := SEQUENCER_SETTING.search("\n".join(texts)):
        raise Failure(f"{host.name} is a replica, which neither sequences nor signs: remove {found[1]} from its "
                      "NODE_COMMAND, its variables and its NODE_ENV_FILE")


def check_list_fits_replicas(hosts: list[Host], path: pathlib.Path) -> None:
    replicas = {host.name for host in hosts if host.role == "replica"}
    if len(replicas) == len(hosts):
        raise Failure(f"{path} lists only replicas: list the cluster's other members too")
    for host in hosts if replicas else []:
        if re.fullmatch("[1-6]", host.setting("raft.max-level") or ""):
            raise Failure(f"a replica needs feature level 7, but {host.name} is pinned below it: write "
                          "SET=raft.max-level= without a value, which rules out a rollback")
        for flag in VOTER_FLAGS:
            if names := replicas.intersection(parse_members(host.setting(flag) or "")):
                raise Failure(f"{min(names)} is a replica, which never votes: remove it from SET={flag}")


def parse_members(text: str) -> dict[str, str]:
    """Returns the addresses by name, from a list like that of --raft.initial-members."""
    return dict(entry.partition("=")[::2] for entry in text.replace(",", " ").split())


def find_mistake_in_address(address: str) -> str:
    host, _, port = address.rpartition(":")
    if not 0 < int(port) < 65536:
        return "has a port that is not from 1 to 65535"
    try:
        if re.fullmatch(r"[\d.]+|.*[:\[\]].*", host):
            ipaddress.ip_address(host[1:-1] if host.startswith("[") else host)
    except ValueError:
        return "has an invalid IP address, or a stray colon"
    return ""


def check_values(host: Host, path: pathlib.Path) -> None:
    """Checks the values that deploy itself uses. Only warns of those that earlier releases accepted."""
    address = host.values.get("ADDRESS", "")
    if not re.fullmatch(r"[\w.:\[\]][\w.:\[\]-]*", address):
        mistake = find_mistake(address) or ("has a scheme, a path or a user" if re.search("[/@]", address) else "")
        cause = f"Its ADDRESS {mistake}" if mistake else "A comment needs a space before its #"
        raise Failure(f"{host.name} needs a line ADDRESS=HOST or ADDRESS=HOST:PORT in {path}. {cause}")
    if mistake := find_mistake_in_address(host.address):
        host.warnings.add(f"ADDRESS {mistake}")
    for name in ("SSH", "KEYS"):  # A missing KEYS directory is created, with new keys.
        if mistake := find_mistake(host.values.get(name, "")):
            host.warnings.add(f"{name} {mistake}")


def read_hosts(path: pathlib.Path) -> list[Host]:
    common, *sections = read_sections(path)
    if not sections:
        raise Failure(f"{path} lists no host: begin each with a line [NAME]")
    hosts: list[Host] = []
    for own in sections:
        host = Host(own.name, {**common.values, **own.values}, common.settings + own.settings,
                    variables={**common.variables, **own.variables})
        if host.values.get("NODE_ENV_FILE"):
            host.env_files = common.env_files + own.env_files
        check_values(host, path)
        if any(other.address == host.address for other in hosts):
            raise Failure(f"two hosts have the address {host.address}")
        check_contradictions(host, common, own)
        if host.role == "witness":
            for name in ("NODE_COMMAND", *EXECUTION_SETTINGS):
                host.values.pop(name, None)
        if host.values.get("ROLE") == "witness":
            host.settings += ["raft.witness=true", "node.command="]
        if host.role == "replica":
            make_replica(host, common, own)
        hosts.append(host)
    check_list_fits_replicas(hosts, path)
    return hosts


def read_env_files(host: Host) -> None:
    listed = set(host.variables)
    for path in host.env_files:
        for where, line in read_lines(path):
            name, value = split_entry(re.sub(r"^export\s+", "", line))
            if not name.startswith(NODE_PREFIXES):
                raise Failure(f"{where} is not a variable of op-node, such as OP_NODE_P2P_SEQUENCER_KEY=KEY")
            if name in listed:
                raise Failure(f"{where}: {name} is also in the list of hosts: remove one of them")
            host.variables[name] = value
    if host.role == "witness":  # An empty value deletes the variable, which a former sequencer still has.
        host.variables = dict.fromkeys(host.variables, "")
    elif host.role == "replica":
        check_replica_secrets(host)
    elif host.env_files and set(host.variables) == listed:
        host.warnings.add("NODE_ENV_FILE sets no variable. Is the sequencer key missing?")
    elif any(name.endswith("_SEQUENCER_KEY") and not value for name, value in host.variables.items()):
        host.warnings.add("the sequencer key is empty, which deletes it from the host")
