"""Writes the files that name the members for other programs: HAProxy's configuration, and Prometheus's targets."""
from __future__ import annotations

import json
import os
import pathlib
import re
import tempfile

from deploying import rules
from deploying.facts import is_true
from deploying.hosts import Host
from deploying.output import say

DEFAULT_BIND = "127.0.0.1:8545"
HTTP_PORT = re.compile(r"""(?<!\S)--?http\.port[= ]+["']?(\d+)""")
URL_PORT = re.compile(r"^https?://(?:[^/]*@)?[^/@]+:(\d+)(?:/|$)", re.I)
# docs/transactions.md shows and explains this text.
HAPROXY = """\
defaults
    mode http
    maxconn 1000
    timeout connect 1s
    timeout check 1s
    timeout client 30s
    timeout server 10s
    default-server inter 250ms fall 2 rise 1 init-addr libc,none

frontend transactions
    bind {bind}
    use_backend leader if {{ nbsrv(leader) gt 0 }}
    default_backend ready

backend leader
    option httpchk GET /leader
{servers}

backend ready
    balance first
    option httpchk GET /ready
{servers}
"""


def find_setting(host: Host, flag: str, like: Host) -> str:
    """The list may leave a setting out. A host that has not told it is then assumed to be like another."""
    listed = host.setting(flag)
    if listed is None and flag == "rpc.port":
        listed = host.values.get("RPC_PORT")
    return (host.facts.running or like.facts.running).get(flag, "") if listed is None else listed


def find_transaction_port(host: Host) -> str:
    """The port of the execution client's HTTP server."""
    if host.keeps_units:
        found = URL_PORT.search(host.values.get("OLD_EXECUTION_RPC", ""))
    elif host.values.get("EXECUTION_COMMAND"):
        found = HTTP_PORT.search(host.values["EXECUTION_COMMAND"])
    else:
        found = URL_PORT.search(host.setting("execution.rpc") or host.values.get("EXECUTION_RPC", ""))
    return found[1] if found else "8545"


def find_unlisted(hosts: list[Host], like: Host) -> list[Host]:
    """Returns the members that the list lacks, with the ports of a listed one."""
    voters = [host for host in hosts if host.role != "replica"]
    listed, observer = {host.name for host in hosts}, rules.find_observer(voters)
    found = []
    for server in observer.status.servers if observer else []:
        # A member may have chosen its own address, and this one ends up in a configuration.
        if server.name not in listed and re.fullmatch(r"[\w.:\[\]-]+", server.address):
            role = next((role for role, has in (("replica", server.is_replica), ("witness", server.is_witness)) if has),
                        "sequencer")
            found.append(Host(server.name, {**like.values, "ADDRESS": server.address, "ROLE": role}, like.settings))
    return found


def format_haproxy(hosts: list[Host], like: Host) -> str:
    servers: dict[str, str] = {}
    for host in (host for host in hosts if host.role in ("sequencer", "standby")):
        name = re.sub(r"[^A-Za-z0-9_.-]", "_", host.name)
        while name in servers:
            name += "_"
        servers[name] = (f"    server {name} {host.network_name}:{find_transaction_port(host)} "
                         f"check port {find_setting(host, 'rpc.port', like) or 8547}")
    return HAPROXY.format(bind=like.values.get("PROXY_BIND") or DEFAULT_BIND, servers="\n".join(servers.values()))


def list_targets(hosts: list[Host], like: Host) -> list[str]:
    return [f"{host.network_name}:{find_setting(host, 'metrics.port', like) or 7300}" for host in hosts
            if is_true(find_setting(host, "metrics.enabled", like))]


def replace(path: pathlib.Path, text: str) -> None:
    """Prometheus may be watching the file, and runs as another user."""
    with tempfile.TemporaryDirectory(dir=path.parent) as place:
        draft = pathlib.Path(place, "draft")
        draft.write_text(text, encoding="utf-8")
        draft.chmod(0o644)
        os.replace(draft, path)


def update(path: pathlib.Path, text: str, advice: str, is_dry_run: bool) -> None:
    try:
        exists = path.exists()
        if exists and path.read_bytes() == text.encode():
            return
        if is_dry_run:
            say(f"would {'change' if exists else 'write'} {path}")
            return
        replace(path, text)
    except OSError as e:  # The hosts matter more than these files.
        say(f"warning: cannot write {path}: {e.strerror}")
        return
    say(f"{path} {'has changed' if exists else 'is new'}: {advice}")


def update_all(list_path: pathlib.Path, listed: list[Host], is_dry_run: bool) -> None:
    """The files are named after the list, so that they replace neither the operator's nor those of another chain."""
    like = min(listed, key=lambda host: (host.role not in ("sequencer", "standby"), not host.facts.running, host.name))
    hosts = sorted([*listed, *find_unlisted(listed, like)], key=lambda host: host.name)
    update(list_path.with_suffix(".haproxy.cfg"),
           f"# deploy replaces this file whenever the members change.\n{format_haproxy(hosts, like)}",
           "give it to the proxies for users' transactions, and reload HAProxy", is_dry_run)
    path, targets = list_path.with_suffix(".targets.json"), list_targets(hosts, like)
    if targets or path.exists():
        update(path, json.dumps([{"targets": targets}], indent=2) + "\n",
               "give it to Prometheus, as a file of file_sd_configs", is_dry_run)
