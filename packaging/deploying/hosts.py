"""The list of hosts, and what is known of each."""
from __future__ import annotations

import dataclasses
import json
import pathlib
import re
from typing import Any

ANSWERS = {"NODE_COMMAND", "NODE_RPC", "EXECUTION_RPC", "L1_RPC", "RPC_PORT", "CONSENSUS_ADDR", "MIN_PEER_COUNT"}
DEFAULT_PORT = 50050


class Failure(Exception):
    pass


@dataclasses.dataclass
class Host:
    name: str
    values: dict[str, str] = dataclasses.field(default_factory=dict)
    settings: list[str] = dataclasses.field(default_factory=list)
    facts: dict[str, str] = dataclasses.field(default_factory=dict)
    will_change: bool = True

    @property
    def address(self) -> str:
        """HOST:PORT, as the other conductors reach it."""
        text = self.values["ADDRESS"]
        if text.count(":") > 1 and not text.startswith("["):
            text = f"[{text}]"
        return text if re.search(r":\d+$", text) else f"{text}:{DEFAULT_PORT}"

    def json(self, fact: str) -> dict[str, Any]:
        return dict(json.loads(self.facts.get(fact) or "{}"))

    @property
    def leader(self) -> str:
        return str((self.json("status").get("leader") or {}).get("id") or "")

    @property
    def reason(self) -> str:
        if not self.json("status"):
            return "its conductor does not answer"
        return str(self.json("status")["ready_reason"]) if self.leader else "it knows no leader"

    @property
    def is_new(self) -> bool:
        """It gets the list and keys. So does a member that has lost its configuration."""
        return not self.facts.get("name") or "storage" not in self.facts

    @property
    def cluster_id(self) -> str:
        return str(self.json("status").get("cluster_id") or "")

    @property
    def sequences(self) -> bool:
        return bool(self.json("status").get("sequencer_active"))

    @property
    def head(self) -> int:
        return int((self.json("status").get("unsafe_head") or {}).get("number", 0))

    @property
    def is_well(self) -> bool:
        return self.reason in ("ready", "witness", "paused", "drained")

    @property
    def has_keys(self) -> bool:
        return "consensus.tls.ca=" not in self.settings


def logical_lines(text: str) -> list[tuple[int, str]]:
    """Without comments. A line that ends in a backslash goes on in the next."""
    lines, held, first = [], "", 0
    for number, line in enumerate([*text.splitlines(), ""], 1):
        line = line.rstrip() if held else line.strip()
        first = first if held else number
        if not held and line[:1] in ("", "#", ";"):
            continue
        if line.endswith("\\"):
            held += line[:-1]
        else:
            lines.append((first, held + line))
            held = ""
    return lines


def read_hosts(path: pathlib.Path) -> list[Host]:
    """No message repeats a line: it may hold a key."""
    try:
        text = path.read_text(encoding="utf-8-sig")
    except UnicodeError:
        raise Failure(f"{path} is not UTF-8") from None
    common = section = Host("")
    hosts: list[Host] = []
    own: set[str] = set()
    for number, line in logical_lines(text):
        where = f"line {number} of {path}"
        name, has_value, value = (part.strip() for part in line.partition("="))
        value = value[1:-1] if re.fullmatch(r""""[^"]*"|'[^']*'""", value) else value
        if heading := re.fullmatch(r"\[\s*([^\s@/=,\]]+)\s*\]", line):
            if any(host.name == heading[1] for host in hosts):
                raise Failure(f"{where}: {heading[1]} is listed twice")
            section, own = Host(heading[1], dict(common.values), list(common.settings)), set()
            hosts.append(section)
        elif not has_value or not re.fullmatch(r"[A-Z0-9_]{1,40}", name):
            raise Failure(f"{where} is neither [NAME] nor NAME=VALUE. Does the line before it lack a backslash?")
        elif name == "SET":
            section.settings.append(value)
        elif name not in ANSWERS | ({"KEYS", "SSH_OPTIONS"} if section is common else {"ADDRESS", "SSH"}):
            raise Failure(f"{where}: {name} is unknown in this place (see cluster.ini of the archive)")
        elif name in own:
            raise Failure(f"{where}: {name} is given twice")
        else:
            section.values[name] = value
            own.add(name)
    if not hosts:
        raise Failure(f"{path} lists no host: begin each with a line [NAME]")
    for host in hosts:
        if not re.fullmatch(r"[\w.:\[\]][\w.:\[\]-]*", host.values.get("ADDRESS", "")):
            raise Failure(f"{host.name} needs a line ADDRESS=HOST or ADDRESS=HOST:PORT in {path}")
        if sum(other.address == host.address for other in hosts) > 1:
            raise Failure(f"two hosts have the address {host.address}")
    return hosts
