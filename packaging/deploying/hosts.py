"""The list of hosts, and what is known of each."""
from __future__ import annotations

import dataclasses
import hashlib
import ipaddress
import os
import pathlib
import re

from deploying.facts import Facts, Plan, Status, is_true, parse_members
from deploying.syntax import HOOK, Failure, find_mistake, read_lines, split_entry

# The installer's answers, and the flag that each of them sets.
ANSWERS = {"NODE_COMMAND": "node.command", "NODE_RPC": "node.rpc", "EXECUTION_RPC": "execution.rpc", "L1_RPC": "l1.rpc",
           "RPC_PORT": "rpc.port", "CONSENSUS_ADDR": "consensus.addr", "MIN_PEER_COUNT": "healthcheck.min-peer-count",
           "BATCHER_COMMAND": "batcher.command"}
EXECUTION_SETTINGS = ("EXECUTION_COMMAND", "EXECUTION_INIT")
# These describe a single sequencer that runs in units of its own.
OLD_SETTINGS = ("OLD_UNITS", "OLD_DATA", "OLD_NODE_RPC", "OLD_EXECUTION_RPC")
COMMON_SETTINGS = ("KEYS", "SSH_OPTIONS", "PROXY_BIND")  # These cannot appear in a host's section.
# deploy fills these in. ${name} belongs to a shell.
PLACEHOLDER = re.compile(r"(?<![${])\{(?:(?P<kind>file|template):(?P<path>[^{}]+)|[a-z][a-z0-9_-]*(?::[^{}]*)?)\}")
# The operator must replace these. PEERS and FLAGS come from the examples of cluster.ini and of the manual.
LEFT_OVER = re.compile(r"<[A-Za-z][\w.-]*>|<[A-Z][A-Z0-9_ -]*>|(?<=[= ])(?:PEERS|FLAGS)(?![^\s,])")
NODE_PREFIXES = ("OP_NODE_", "KONA_NODE_", "BASE_NODE_")
BATCHER_PREFIX = "OP_BATCHER_"
ENV_FILES = ("NODE_ENV_FILE", "BATCHER_ENV_FILE")
ROLES = ("sequencer", "witness", "standby", "replica")
ROLE_FLAGS = {"witness": "raft.witness", "replica": "raft.replica"}
VOTER_FLAGS = ("raft.bootstrap", "raft.initial-members", "raft.optional-members")
NOT_FOR_REPLICAS = (*VOTER_FLAGS, "node.command", "shadow.go-rpc")  # if they are set for all hosts
# The flags and variables with which a consensus client sequences, or gets blocks signed.
SEQUENCER_SETTING = re.compile(
    r"""(?:(?<![^\s"'])--?|_NODE_)(?:p2p[._])?(sequencer[._]key|signer[._](?:endpoint|header)|"""
    r"""(?:sequencer|conductor)[._]enabled(?!=["']?(?:0|f|false)\b)|mode[=\s]+["']?sequencer)""", re.I)
HIDE_HEALTH = ("paused", "drained", "held_down")  # These readiness reasons say nothing about op-node.
DEFAULT_PORT = 50050
MAX_MEMBERS = 16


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
    facts: Facts = dataclasses.field(default_factory=Facts)
    variables: dict[str, str] = dataclasses.field(default_factory=dict, repr=False)  # of a managed op-node
    env_files: list[pathlib.Path] = dataclasses.field(default_factory=list)
    batcher_variables: dict[str, str] = dataclasses.field(default_factory=dict, repr=False)
    batcher_files: list[pathlib.Path] = dataclasses.field(default_factory=list)  # from BATCHER_ENV_FILE
    ssh_error: str = ""  # If set, the host has no facts, and is skipped for the rest of the run.
    plan: Plan = dataclasses.field(default_factory=Plan)
    needs_restart: bool = True
    was_stopped: bool = False  # is_stopped before this run, whose restart ends that
    warnings: set[str] = dataclasses.field(default_factory=set)
    listed_replicas: set[str] = dataclasses.field(default_factory=set)  # the names of all replicas in its list
    filled: dict[str, str] = dataclasses.field(default_factory=dict)  # the values whose placeholders are filled in
    files: dict[str, File] = dataclasses.field(default_factory=dict)  # by their paths on the host
    own_programs: list[str] = dataclasses.field(default_factory=list)  # of the service, if deploy does not copy them
    service: str = ""  # the unit of the execution client
    execution_program: str = ""  # changes whenever a program of that service does
    starts_service: bool = False  # That service is stopped, and --force starts it.
    keeps_units: bool = False  # Its clients still run in OLD_UNITS, and this run leaves them there.
    was_taken_over: bool = False  # This run has replaced those units.
    runs: str = ""  # what it is to remember, including this run
    first_head: int | None = None  # op-node's head when this run first saw one

    def setting(self, flag: str) -> str | None:
        return next((text[len(flag) + 1:] for text in reversed(self.settings) if text.startswith(f"{flag}=")), None)

    @property
    def role(self) -> str:
        by_flag = (role for role, flag in ROLE_FLAGS.items() if is_true(self.setting(flag)))
        return self.values.get("ROLE", next(by_flag, "sequencer"))

    @property
    def runs_as_replica(self) -> bool:
        """Whether it is one now, whatever the list says."""
        return self.facts.is_replica or self.status.is_replica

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
    def is_candidate(self) -> bool:
        """Whether the list gives it op-batcher."""
        return bool(self.values.get("BATCHER_COMMAND"))

    @property
    def missing_files(self) -> list[str]:
        return [path for path in self.files if path not in self.facts.files]

    @property
    def changes_service(self) -> bool:
        return bool(self.service) and hashlib.sha256(self.service.encode()).hexdigest() != self.facts.service_digest

    @property
    def restarts_service(self) -> bool:
        return self.changes_service or (self.starts_service and self.facts.is_service_stopped)

    @property
    def old_units(self) -> list[str]:
        return self.values.get("OLD_UNITS", "").split()

    @property
    def has_old_units(self) -> bool:
        """Whether deploy has yet to take over from them."""
        return bool(self.old_units) and not self.ssh_error and not self.facts.has_node_command

    @property
    def status(self) -> Status:
        return self.facts.status

    @property
    def leader(self) -> str:
        return self.status.leader

    @property
    def leads(self) -> bool:
        return self.leader == self.name

    @property
    def reason(self) -> str:
        if not self.status.has_answered:
            return "its conductor does not answer"
        return self.status.ready_reason if self.leader else "it knows no leader"

    @property
    def condition(self) -> str:
        """The reason, and what it hides."""
        if self.reason not in HIDE_HEALTH or self.is_well:
            return self.reason
        return f"{self.reason}, and {self.status.health_text or self.status.health_reason}"

    @property
    def is_well(self) -> bool:
        """It agrees with `look` in installer/service.sh. While the chain stands, every head is old."""
        if self.reason in HIDE_HEALTH:
            return self.facts.is_witness or self.status.health_reason in ("ok", "unsafe_lag")
        return self.reason in ("ready", "witness", "replica")

    @property
    def has_node(self) -> bool:
        """Whether op-node answers."""
        return self.status.health_reason not in ("", "unknown", "node_unreachable")

    @property
    def is_single_sequencer(self) -> bool:
        """Whether its op-node builds the chain without a conductor, as it does before the switch to the cluster."""
        return self.status.sequences and self.status.lacks_conductor and self.status.consensus_head is None

    @property
    def is_new(self) -> bool:
        """It gets the list and keys. So does a member that has lost its configuration."""
        return not self.ssh_error and not (self.facts.name and self.facts.has_storage)

    @property
    def has_cluster(self) -> bool:
        return not self.is_new and bool(self.leader or self.status.cluster_id or self.facts.has_joined)

    @property
    def needs_list(self) -> bool:
        """An earlier run may have set it up with a wrong address, or may have been interrupted before it joined."""
        return self.is_new or (bool(self.facts.initial_members) and not self.has_cluster)

    @property
    def has_keys(self) -> bool:
        return "consensus.tls.ca=" not in self.settings


def read_sections(path: pathlib.Path) -> list[Host]:
    """The first section has no name, and applies to all hosts."""
    sections = [Host("")]
    for where, line in read_lines(path):
        section = sections[-1]
        name, value = split_entry(line)
        known = {*ANSWERS, *EXECUTION_SETTINGS, *ENV_FILES,
                 *(("ADDRESS", "SSH", "ROLE", *OLD_SETTINGS) if section.name else COMMON_SETTINGS)}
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
        elif name in {*section.variables, *section.batcher_variables, *section.values} - {*ENV_FILES}:
            raise Failure(f"{where}: {name} is given twice")
        elif name.startswith(NODE_PREFIXES):
            section.variables[name] = value
        elif name.startswith(BATCHER_PREFIX):
            section.batcher_variables[name] = value
        elif name not in known:
            raise Failure(f"{where}: {name} is unknown in this place (see cluster.ini of the archive)")
        elif name in ENV_FILES and re.search(r"[0-9a-fA-F]{56}", value):
            raise Failure(f"{where}: {name} takes the name of a file, not the key itself")
        else:
            section.values[name] = value
            if name in ENV_FILES and value:
                files = section.env_files if name == "NODE_ENV_FILE" else section.batcher_files
                files.append(path.parent / os.path.expanduser(value))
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
            if value and setting not in (None, value):  # Not an error, because 0.6.0 accepts such a file.
                host.warnings.add(f"{name} contradicts SET={flag}, which takes precedence: remove one of them")


def check_old_units(host: Host) -> None:
    if not host.old_units:
        if given := [name for name in OLD_SETTINGS if host.values.get(name)]:
            raise Failure(f"{host.name} has {given[0]}, but no OLD_UNITS")
        return
    if host.role != "sequencer":
        raise Failure(f"{host.name} has OLD_UNITS, which are those of a single sequencer: remove its ROLE")
    if not host.values.get("NODE_COMMAND"):
        raise Failure(f"{host.name} has OLD_UNITS, but no NODE_COMMAND to replace them")
    if ours := [unit for unit in host.old_units if re.fullmatch(r"op-(conductor|execution)(\.service)?", unit)]:
        raise Failure(f"deploy needs the unit name {ours[0]} on {host.name} for itself: rename that unit first")
    if not all(re.fullmatch(r"\w[\w@.:-]*", unit) for unit in host.old_units):
        raise Failure(f"the OLD_UNITS of {host.name} must be names of systemd units, separated by spaces")
    data = host.values.get("OLD_DATA", "")
    if data and not (re.fullmatch(r"(/[\w.+-]+)+/?", data) and host.values.get("EXECUTION_COMMAND")):
        raise Failure(f"the OLD_DATA of {host.name} needs an EXECUTION_COMMAND, and must be a whole, plain path")
    if data and "/var/lib/op-execution/".startswith(f"{data.rstrip('/')}/"):
        raise Failure(f"the OLD_DATA of {host.name} must be the execution client's own directory, and not {data}")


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


def inherit_batcher(host: Host, common: Host, own: Host, is_listed: bool) -> None:
    """Only a candidate gets the key. is_listed says whether any section has a line BATCHER_COMMAND."""
    has_own = bool(own.batcher_files or any(own.batcher_variables.values()))
    if host.setting("batcher.command") is not None:
        raise Failure(f"{host.name} has SET=batcher.command: write BATCHER_COMMAND instead")
    if host.role == "witness" and (own.is_candidate or has_own):
        raise Failure(f"{host.name} is a witness, which has no blocks for op-batcher: remove BATCHER_COMMAND, "
                      "BATCHER_ENV_FILE and op-batcher's variables from its section")
    if is_listed:
        inherited = "" if host.role in ("witness", "replica") else common.values.get("BATCHER_COMMAND", "")
        host.values["BATCHER_COMMAND"] = own.values.get("BATCHER_COMMAND", inherited)
    if host.is_candidate:
        host.batcher_variables = {**common.batcher_variables, **own.batcher_variables}
        host.batcher_files = common.batcher_files + own.batcher_files if host.values.get("BATCHER_ENV_FILE") else []
    elif "BATCHER_COMMAND" not in own.values and (
            has_own or (not is_listed and (common.batcher_files or common.batcher_variables))):
        raise Failure(f"{host.name} has BATCHER_ENV_FILE or a variable of op-batcher, but no BATCHER_COMMAND")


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
    """Checks the values that deploy itself uses. Only warns of those that 0.6.0 accepts."""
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
    if len(sections) > MAX_MEMBERS:
        raise Failure(f"{path} lists {len(sections)} hosts, but a cluster has at most {MAX_MEMBERS} members, "
                      "including its replicas")
    if not re.fullmatch(r"([\w.*:\[\]-]*:\d{1,5})?", common.values.get("PROXY_BIND", "")):
        raise Failure(f"PROXY_BIND in {path} must be ADDRESS:PORT, or :PORT for all addresses")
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
        check_old_units(host)
        inherit_batcher(host, common, own, any("BATCHER_COMMAND" in each.values for each in (common, *sections)))
        if host.role == "witness":
            for name in ("NODE_COMMAND", *EXECUTION_SETTINGS):
                host.values.pop(name, None)
        if host.values.get("ROLE") == "witness":
            host.settings += ["raft.witness=true", "node.command="]
        if host.role == "replica":
            make_replica(host, common, own)
        hosts.append(host)
    check_list_fits_replicas(hosts, path)
    if sum(bool(host.old_units) for host in hosts) > 1:
        raise Failure(f"several hosts in {path} have OLD_UNITS, but a chain has only one single sequencer")
    return hosts


def read_variables(paths: list[pathlib.Path], variables: dict[str, str], prefixes: tuple[str, ...],
                   owner: str) -> list[str]:
    """Adds the files' variables to those of the list. Returns the names of the files that have none."""
    listed, empty_files = set(variables), []
    for path in paths:
        lines = read_lines(path)
        empty_files += [] if lines else [path.name]
        for where, line in lines:
            name, value = split_entry(re.sub(r"^export\s+", "", line))
            if not name.startswith(prefixes):
                raise Failure(f"{where} is not a variable of {owner}")
            if re.fullmatch("<[A-Z0-9_]+>", value):
                raise Failure(f"{where} still has the placeholder {value}: replace it with the real value")
            if name in listed:
                raise Failure(f"{where}: {name} is also in the list of hosts: remove one of them")
            variables[name] = value
    return empty_files


def read_env_files(host: Host) -> None:
    empty_files = read_variables(host.env_files, host.variables, NODE_PREFIXES,
                                 "op-node, such as OP_NODE_P2P_SEQUENCER_KEY=KEY")
    if host.role == "witness":  # An empty value deletes the variable, which a former sequencer still has.
        host.variables = dict.fromkeys(host.variables, "")
    elif host.role == "replica":
        check_replica_secrets(host)
    elif empty_files and not any(name.endswith("_SEQUENCER_KEY") for name in host.variables):
        host.warnings.add(f"NODE_ENV_FILE sets no variable in {empty_files[0]}. Is the sequencer key missing?")
    elif any(name.endswith("_SEQUENCER_KEY") and not value for name, value in host.variables.items()):
        host.warnings.add("the sequencer key is empty, which deletes it from the host")
