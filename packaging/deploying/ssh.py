"""Runs scripts on a host, and asks how it is."""
from __future__ import annotations

import shlex
import subprocess

from deploying.hosts import Host
from deploying.syntax import Failure

CALL_TIMEOUT_S = 60
SSH_FAILED = 255
SURVEY = """
echo "machine=$(uname -m)"
echo "identity=$(uname -n) $(cat /proc/sys/kernel/random/boot_id)"
[ ! -d /run/systemd/system ] || echo systemd=yes
! command -v tar > /dev/null || echo tar=yes
(. /etc/os-release && echo "system=$ID${VERSION_ID:-}")
! dpkg-query -W -f='${db:Status-Abbrev}' op-conductor 2> /dev/null | grep -q '^.i' || echo owner=deb
[ ! -e /usr/bin/op-conductor ] || ! rpm -q op-conductor > /dev/null 2>&1 || echo owner=rpm
! grep -qsx User=op-conductor /usr/lib/systemd/system/op-conductor.service || echo first_release=yes
setting() { read_entry /etc/op-conductor/op-conductor.env "$1"; }
echo "name=$(setting RAFT_SERVER_ID)"
echo "list=$(setting RAFT_INITIAL_MEMBERS | tr '\\n' ' ')"
echo "optional=$(setting RAFT_OPTIONAL_MEMBERS | tr '\\n' ' ')"
echo "replica=$(setting RAFT_REPLICA)"
storage=$(setting RAFT_STORAGE_DIR)
[ ! -e "${storage:-/var/lib/op-conductor}/$1" ] || echo storage=yes
[ ! -e "${storage:-/var/lib/op-conductor}/$1.joined" ] || echo joined=yes
tell() { [ ! -f "$2" ] || echo "$1=$(tr -d '[:space:]' < "$2" | sha256sum | cut -c -64)"; }
tell ca.crt "$(setting CONSENSUS_TLS_CA)"
tell jwt.hex "$(setting RPC_JWT_SECRET)"
echo "status=$(/usr/bin/conductorctl status --json 2> /dev/null | tr -d '\\n')"
echo "settings=$(/usr/bin/conductorctl call conductor_settings 2> /dev/null | tr -d '\\n')"
"""


class RemoteFailure(Failure):
    def __init__(self, host: Host, code: int, said: str) -> None:
        super().__init__(f"{host.name} failed:\n" + "\n".join(f"    {line}" for line in said.splitlines()[-20:]))
        self.code, self.said = code, said


def remote(host: Host, script: str, *words: str, data: bytes = b"", timeout_s: int = CALL_TIMEOUT_S) -> str:
    """Runs a script there as root. Keys travel in `data`, because other users can see a command line."""
    as_root = '[ "$(id -u)" = 0 ] || exec sudo -n "$@"; exec "$@"'
    command = shlex.join(["sh", "-c", as_root, "sh", "sh", "-c", script, "sh", *words])
    try:
        options = shlex.split(host.values.get("SSH_OPTIONS", ""))
        target = shlex.split(host.values.get("SSH") or host.address.rpartition(":")[0].strip("[]"))
    except ValueError as e:
        raise Failure(f"SSH or SSH_OPTIONS of {host.name}: {e}") from None
    ssh = ["ssh", "-T", *options, "-o", "ConnectTimeout=15", "-o", "ServerAliveInterval=10", *target, command]
    try:
        done = subprocess.run(ssh, input=data, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=timeout_s)
    except subprocess.TimeoutExpired:
        raise RemoteFailure(host, SSH_FAILED, f"ssh did not finish within {timeout_s} s") from None
    said = done.stdout.decode(errors="replace").strip()
    if done.returncode != 0:
        raise RemoteFailure(host, done.returncode, said)
    return said


def survey(host: Host, reader: str) -> None:
    try:
        said = remote(host, 'exec sh -s "$1"', host.name, data=(reader + SURVEY).encode())
    except RemoteFailure as e:
        if e.code != SSH_FAILED and host.role != "replica":
            raise
        said, host.ssh_error = "", " ".join(e.said.splitlines()[-2:]) or "ssh failed"
    host.facts = {name: value.strip() for name, _, value in (line.partition("=") for line in said.splitlines())}


def check_host(host: Host, hosts: list[Host]) -> None:
    known_as = host.facts["name"] or host.name
    twins = [other.name for other in hosts if other.facts["identity"] == host.facts["identity"]]
    if len(twins) > 1:
        raise Failure(f"{' and '.join(twins)} are the same machine")
    if known_as != host.name:
        raise Failure(f"the conductor on {host.name} is called {known_as}: list it under that name")
    for other in hosts:
        if host.cluster_id and other.cluster_id and host.cluster_id != other.cluster_id:
            raise Failure(f"{host.name} and {other.name} are in different clusters: run conductorctl doctor there")
        if host.is_new and other.is_new and other.has_keys and not host.has_keys:
            raise Failure(f"SET=consensus.tls.ca= disables mTLS on {host.name}, but {other.name} would require it: "
                          "set it for all hosts or for none")
    for need in ("systemd", "tar"):
        if need not in host.facts:
            raise Failure(f"{host.name} has no {need}")
    if "first_release" in host.facts:
        raise Failure(f"{host.name} runs 0.1.0-alpha, which needs other steps: see docs/reference/releases.md")
