"""Fills in the placeholders of a host's settings, which yields its files and the service of its execution client.

A file's path on the host contains its checksum. A changed file is therefore a changed setting, which is rolled out and
rolled back like any other, and nothing ever overwrites a file that a running program uses.
"""
from __future__ import annotations

import dataclasses
import functools
import hashlib
import os
import pathlib
import re
import shlex
import struct

from deploying import peers
from deploying.hosts import PLACEHOLDER, File, Host
from deploying.syntax import MANUAL, Failure, find_mistake

STORE = "/opt/op-conductor"
NODE_USER, EXECUTION_USER, SUPERVISOR_USER = "op-conductor-node", "op-execution", "op-conductor-supervisor"
DATA = "/var/lib/op-execution/data"
ENGINE_RPC = "http://127.0.0.1:8551"
NODE_RPC, EXECUTION_RPC = "http://127.0.0.1:9545", "http://127.0.0.1:8545"  # the installer's defaults
ENGINE_SECRET, P2P_KEY = "generated-engine.hex", "generated-p2p.key"
ELF_MAGIC = b"\x7fELF"
OTHER_SYSTEMS = (b"\xcf\xfa\xed\xfe", b"\xca\xfe\xba\xbe", b"MZ")  # macOS and Windows
ELF_MACHINES = {0x3E: "x86_64", 0xB7: "aarch64"}
# op-geth's and op-reth's flags that take a key itself, and a password in a URL.
SECRET_WORD = re.compile(r"--?(nodekeyhex|p2p-secret-key-hex|rpc\.jwtsecret)(?![\w.-])|\w://[^/@\s]*:[^/@\s]+@")
HEADER_BYTES = 64
CHUNK_BYTES = 1 << 20
INITIALIZE = pathlib.Path(__file__).with_name("remote") / "initialize.sh"
SERVICE = f"""\
# deploy writes this file. For changes of your own, run: systemctl edit op-execution
# Program: {{program}}
[Unit]
Description=OP Stack execution client
Documentation=file:/usr/share/doc/op-conductor/reference/deployment.md
Wants=network-online.target
After=network-online.target
# At shutdown, the conductor hands leadership over while this client still runs.
Before=op-conductor.service
RequiresMountsFor={DATA}
StartLimitIntervalSec=0

[Service]
{{commands}}
User={EXECUTION_USER}
StateDirectory=op-execution
StateDirectoryMode=0750
WorkingDirectory=/var/lib/op-execution
Restart=always
RestartSec=2
TimeoutStartSec=600
TimeoutStopSec=300
LimitNOFILE=1048576
NoNewPrivileges=yes
CapabilityBoundingSet=
ProtectSystem=strict
ProtectHome=yes
ProtectProc=invisible
PrivateTmp=yes
PrivateDevices=yes
ProtectHostname=yes
ProtectClock=yes
ProtectKernelTunables=yes
ProtectKernelModules=yes
ProtectKernelLogs=yes
ProtectControlGroups=yes
RemoveIPC=yes
# The clients list the machine's addresses through netlink.
RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX AF_NETLINK
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
LockPersonality=yes
SystemCallArchitectures=native
SystemCallFilter=@system-service
SystemCallErrorNumber=EPERM

[Install]
WantedBy=multi-user.target
"""


@functools.lru_cache(maxsize=None)
def read_source(path: pathlib.Path) -> tuple[str, bytes]:
    """Returns the file's checksum and its first bytes."""
    with path.open("rb") as file:
        header = file.read(HEADER_BYTES)
        digest = hashlib.sha256(header)
        while chunk := file.read(CHUNK_BYTES):
            digest.update(chunk)
    return digest.hexdigest(), header


def check_processor(host: Host, name: str, header: bytes) -> None:
    if header.startswith(OTHER_SYSTEMS):
        raise Failure(f"{name} is a program for another operating system: {host.name} needs one for Linux")
    if header.startswith(ELF_MAGIC):
        made_for = ELF_MACHINES.get(int.from_bytes(header[18:20], "little"), "another processor")
        if made_for != host.facts.machine:
            raise Failure(f"{name} is a program for {made_for}, but {host.name} is {host.facts.machine}: "
                          "name the right one in that host's section")


@dataclasses.dataclass
class Filler:
    """Fills in the values for one user of one host, and collects the files that they name in host.files."""
    host: Host
    user: str
    folder: pathlib.Path
    texts: dict[str, str] = dataclasses.field(default_factory=dict)  # by placeholder
    secrets: dict[str, tuple[str, str]] = dataclasses.field(default_factory=dict)  # the file's name and its contents

    def add_file(self, name: str, digest: str, source: pathlib.Path | bytes, is_program: bool = False) -> str:
        path = f"{STORE}/{self.user}/{digest[:16]}/{re.sub(r'[^A-Za-z0-9_.+-]', '_', name)}"
        self.host.files[path] = File(source, digest, self.user, is_program)
        return path

    def add_text(self, name: str, text: str) -> str:
        return self.add_file(name, hashlib.sha256(text.encode()).hexdigest(), text.encode())

    def add_source(self, kind: str, name: str, setting: str, is_first_word: bool) -> str:
        path = self.folder / os.path.expanduser(name.strip())
        if not path.is_file():
            raise Failure(f"the {setting} of {self.host.name} names {path}, which "
                          f"{'is not a file' if path.exists() else 'does not exist'}")
        if kind == "template":
            text = path.read_text(encoding="utf-8-sig", errors="replace")
            return self.add_text(path.name, PLACEHOLDER.sub(lambda found: self.find_text(found[0], path.name), text))
        digest, header = read_source(path)
        is_program = header.startswith((ELF_MAGIC, b"#!"))
        if is_program or is_first_word:
            check_processor(self.host, str(path), header)
        # The table of sections usually ends a program. The header has its offset, and its entries' size and number.
        if header.startswith(ELF_MAGIC):
            offset, entry_bytes, count = struct.unpack_from("<Q10xHH", header.ljust(HEADER_BYTES, b"\0"), 40)
            if offset + entry_bytes * count > path.stat().st_size:
                raise Failure(f"the program {path} is incomplete: copy it again")
        if is_first_word and not is_program:
            raise Failure(f"{path} is not a program, but the {setting} of {self.host.name} begins with it. "
                          "Is it still packed?")
        return self.add_file(path.name, digest, path, is_program)

    def find_text(self, placeholder: str, where: str) -> str:
        if placeholder not in self.texts:
            raise Failure(f"{where} cannot have the placeholder {placeholder} "
                          f"(see {MANUAL}/reference/deployment.md#clients-and-their-files)")
        return self.texts[placeholder]

    def fill_command(self, setting: str) -> str:
        def replace(found: re.Match[str]) -> str:
            if found["path"]:
                return self.add_source(found["kind"], found["path"], setting, not text[:found.start()].strip("\"'"))
            if found[0] in self.secrets:
                return self.add_text(*self.secrets[found[0]])
            return self.find_text(found[0], f"the {setting} of {self.host.name}")

        text = self.host.values[setting]
        if not self.texts.get("{peers}"):  # op-reth rejects an empty list.
            text = re.sub(r"\s+--[\w.-]+={peers}(?!\S)", "", text)
        return PLACEHOLDER.sub(replace, text)

    def fill_files(self, setting: str, text: str) -> str:
        """For values that may have braces of their own."""
        return PLACEHOLDER.sub(lambda found: self.add_source("file", found["path"], setting, False)
                               if found["kind"] == "file" else found[0], text)


def make_filler(host: Host, user: str, folder: pathlib.Path, secrets: peers.Secrets, client: str,
                listed: list[str]) -> Filler:
    return Filler(host, user, folder,
                  {"{peers}": ",".join(listed), "{quoted-peers}": ", ".join(f'"{peer}"' for peer in listed)},
                  {"{engine-secret}": (ENGINE_SECRET, secrets.own(host, "engine")),
                   "{p2p-key}": (P2P_KEY, secrets.own(host, client))})


def quote_for_systemd(words: list[str]) -> str:
    escaped = (word.replace("%", "%%").replace("$", "$$") for word in words)
    return " ".join(word if re.fullmatch(r"[\w@%+=:,./*-]+", word) else '"' + re.sub(r'(["\\])', r"\\\1", word) + '"'
                    for word in escaped)


def split_command(host: Host, setting: str, text: str) -> list[str]:
    try:
        words = shlex.split(text)
    except ValueError:
        raise Failure(f"the {setting} of {host.name} has an open quote") from None
    if not words or not words[0].startswith("/"):
        raise Failure(f"the {setting} of {host.name} must begin with {{file:PROGRAM}}, or with a program's whole path")
    if found := SECRET_WORD.search(text):
        raise Failure(f"the {setting} of {host.name} has {f'--{found[1]}' if found[1] else 'a password in a URL'}, "
                      "but every user of that host can read a command line. Give the client a file instead, with "
                      "{p2p-key} or {file:PATH}")
    host.warnings.update(f"a word of {setting} {mistake}" for mistake in map(find_mistake, words) if mistake)
    return words


def in_one_line(script: pathlib.Path) -> str:
    return "; ".join(line for line in script.read_text(encoding="ascii").splitlines() if not line.startswith("#"))


def make_service(host: Host, filler: Filler) -> None:
    filler.texts["{data}"] = DATA
    words = split_command(host, "EXECUTION_COMMAND", filler.fill_command("EXECUTION_COMMAND"))
    commands = [f"ExecStart={quote_for_systemd(words)}"]
    programs = [file.digest[:16] for file in host.files.values() if file.is_program and file.user == EXECUTION_USER]
    host.execution_program = "+".join(programs) or os.path.basename(words[0])
    host.own_programs += [] if words[0] in host.files else words[:1]
    if text := host.values.get("EXECUTION_INIT"):
        if "{data}" not in text:
            raise Failure(f"the EXECUTION_INIT of {host.name} must write to {{data}}")
        filler.texts["{data}"] = f"{DATA}/.initializing"
        words = split_command(host, "EXECUTION_INIT", filler.fill_command("EXECUTION_INIT"))
        initialize = ["/bin/sh", "-c", in_one_line(INITIALIZE), "initialize", DATA, *words]
        commands.insert(0, f"ExecStartPre={quote_for_systemd(initialize)}")
    host.service = SERVICE.format(program=host.execution_program, commands="\n".join(commands))


def fill_settings(host: Host, conductor: Filler) -> None:
    host.settings = [text if text.startswith(("hook.", "node.command=")) else
                     conductor.fill_files(f"SET={text.partition('=')[0]}", text) for text in host.settings]


def fill_host(host: Host, hosts: list[Host], folder: pathlib.Path, seed: bytes | peers.Secrets) -> None:
    secrets = peers.Secrets(seed) if isinstance(seed, bytes) else seed
    user = host.setting("node.user")
    user = (host.facts.node_user if user is None else user) or NODE_USER
    node = make_filler(host, user, folder, secrets, "node", peers.list_node_peers(secrets, host, hosts))
    has_secret = "{engine-secret}" in host.values.get("EXECUTION_COMMAND", "")
    if "{engine-secret}" in host.values.get("NODE_COMMAND", "") and not has_secret:
        raise Failure(f"the NODE_COMMAND of {host.name} has {{engine-secret}}, but no EXECUTION_COMMAND gives it to "
                      "the execution client. For a secret of your own, write {file:PATH}")
    if host.values.get("NODE_COMMAND"):
        host.filled["NODE_COMMAND"] = node.fill_command("NODE_COMMAND")
    host.variables = {name: node.fill_files(name, value) for name, value in host.variables.items()}
    conductor = Filler(host, SUPERVISOR_USER, folder)
    fill_settings(host, conductor)
    if host.has_old_units and not host.is_new:  # A setting that is left out would keep what leave_clients gave it.
        host.settings = ["paused=false", *host.settings]
        host.filled.update(NODE_RPC=host.values.get("NODE_RPC") or NODE_RPC,
                           EXECUTION_RPC=host.values.get("EXECUTION_RPC") or EXECUTION_RPC)
    if host.values.get("EXECUTION_COMMAND"):
        listed = peers.list_execution_peers(secrets, host, hosts)
        make_service(host, make_filler(host, EXECUTION_USER, folder, secrets, "execution", listed))
    if has_secret and host.setting("engine.rpc") != "":
        secret = conductor.add_text(*node.secrets["{engine-secret}"])
        host.settings = [f"engine.rpc={ENGINE_RPC}", f"engine.jwt-secret={secret}", *host.settings]


def leave_clients(host: Host, folder: pathlib.Path) -> None:
    """Fills in only the conductor's settings, for a host whose clients stay in OLD_UNITS."""
    host.keeps_units, host.variables = True, {}
    host.settings = ["paused=true", *host.settings]  # Otherwise it would give up leadership after a restart.
    host.filled = {"NODE_COMMAND": "", "NODE_RPC": host.values.get("OLD_NODE_RPC") or NODE_RPC,
                   "EXECUTION_RPC": host.values.get("OLD_EXECUTION_RPC") or EXECUTION_RPC}
    fill_settings(host, Filler(host, SUPERVISOR_USER, folder))


def needs_seed(hosts: list[Host]) -> bool:
    return any(placeholder in text for host in hosts for text in host.values.values()
               for placeholder in ("{engine-secret}", "{p2p-key}"))


def find_secret_files(host: Host) -> dict[str, str]:
    """Returns the paths of the generated secrets that the host uses now, by purpose."""
    paths: dict[str, str] = {}
    for path in (path for path in host.facts.used_files if path in host.facts.files):
        if path.endswith(f"/{ENGINE_SECRET}"):
            paths.setdefault("engine", path)
        elif path.endswith(f"/{P2P_KEY}"):
            paths["execution" if path.startswith(f"{STORE}/{EXECUTION_USER}/") else "node"] = path
    return paths


def has_contents(path: str, text: str) -> bool:
    return path.split("/")[-2] == hashlib.sha256(text.encode()).hexdigest()[:16]


def changes_engine_secret(host: Host) -> bool:
    """If so, neither client works until the other has restarted, too."""
    present = find_secret_files(host).get("engine")
    return bool(present) and present not in host.files and any(path.endswith(ENGINE_SECRET) for path in host.files)


def is_downgrade(host: Host) -> bool:
    """Whether another execution client has started on the host since this one last did."""
    started = host.facts.programs
    return host.execution_program in started and host.execution_program != started[-1]
