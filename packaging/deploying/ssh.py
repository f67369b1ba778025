"""Runs scripts on a host, and asks how it is."""
from __future__ import annotations

import pathlib
import shlex
import subprocess
from typing import IO

from deploying.hosts import Host
from deploying.syntax import MANUAL, Failure

CALL_TIMEOUT_S = 60
SSH_FAILED = 255
SLOWEST_BYTES_PER_S = 50_000
HOST_SCRIPT = pathlib.Path(__file__).with_name("host.sh")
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
tell own.crt "$(setting CONSENSUS_TLS_CERT)"
tell rpc.crt "$(setting RPC_TLS_CERT)"
echo "node_user=$(setting NODE_USER)"
echo "files=$(find /opt/op-conductor -mindepth 3 -type f 2> /dev/null | tr '\\n' ' ')"
echo "service=$(sha256sum /etc/systemd/system/op-execution.service 2> /dev/null | cut -c -64)"
echo "service_state=$(systemctl is-active op-execution 2> /dev/null)"
echo "programs=$(cat /var/lib/op-conductor-deploy/programs 2> /dev/null | tr '\\n' ' ')"
[ ! -e /run/op-conductor-deploy ] || echo unproven=yes
echo "status=$(/usr/bin/conductorctl status --json 2> /dev/null | tr -d '\\n')"
echo "settings=$(/usr/bin/conductorctl call conductor_settings 2> /dev/null | tr -d '\\n')"
"""
# PATH USER CHECKSUM IS_PROGRAM. The package creates op-conductor's users only later, and then keeps these.
UPLOAD = """
set -e
case $2 in op-conductor-supervisor) home=- ;; *) home=/var/lib/$2 ;; esac
getent passwd "$2" > /dev/null || case $2 in
    op-conductor-*|op-execution) echo "u $2 - $2 $home" | systemd-sysusers - > /dev/null 2>&1 ;;
    *) echo "there is no user $2"; exit 1 ;;
esac
umask 022
mkdir -p "${1%/*}"
part=$(mktemp "${1%/*}/part.XXXXXX")
trap 'rm -f "$part"' EXIT
cat > "$part"
[ "$(sha256sum < "$part")" = "$3  -" ] || { echo "${1##*/} has changed while it was copied"; exit 1; }
if [ "$4" = yes ]; then
    chmod 755 "$part"
    ! ldd "$part" 2>&1 | grep 'not found' || { echo "${1##*/} cannot run here, because it needs these"; exit 1; }
else
    chown "$2" "$part"
    chmod 400 "$part"
fi
sync "$part"
mv "$part" "$1"
"""


class RemoteFailure(Failure):
    def __init__(self, host: Host, code: int, said: str) -> None:
        super().__init__(f"{host.name} failed:\n" + "\n".join(f"    {line}" for line in said.splitlines()[-30:]))
        self.code, self.said = code, said


def ssh_command(host: Host, *defaults: str) -> list[str]:
    try:
        return ["ssh", *shlex.split(host.values.get("SSH_OPTIONS", "")), *defaults,
                *shlex.split(host.values.get("SSH") or host.network_name.strip("[]"))]
    except ValueError as e:
        raise Failure(f"SSH or SSH_OPTIONS of {host.name}: {e}") from None


def remote(host: Host, script: str, *words: str, data: bytes | IO[bytes] = b"", timeout_s: int = CALL_TIMEOUT_S) -> str:
    """Runs a script there as root. Keys travel in `data`, because other users can see a command line."""
    as_root = '[ "$(id -u)" = 0 ] || exec sudo -n "$@"; exec "$@"'
    command = shlex.join(["sh", "-c", as_root, "sh", "sh", "-c", script, "sh", *words])
    ssh = [*ssh_command(host, "-T", "-o", "ConnectTimeout=15", "-o", "ServerAliveInterval=10"), command]
    try:
        text, file = (data, None) if isinstance(data, bytes) else (None, data)
        done = subprocess.run(ssh, input=text, stdin=file, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              timeout=timeout_s)
    except subprocess.TimeoutExpired:
        raise RemoteFailure(host, SSH_FAILED, f"ssh did not finish within {timeout_s} s") from None
    said = done.stdout.decode(errors="replace").strip()
    if done.returncode != 0:
        raise RemoteFailure(host, done.returncode, said)
    return said


def call_on_host(host: Host, reader: str, *words: str, timeout_s: int = CALL_TIMEOUT_S) -> str:
    """Calls a function of host.sh. The words may contain keys."""
    call = f"trap '' HUP PIPE; {shlex.join(words)} < /dev/null"
    script = f"{reader}\n{HOST_SCRIPT.read_text(encoding='ascii')}\n{call}\n"
    return remote(host, "exec sh", data=script.encode(), timeout_s=timeout_s)


def upload(host: Host, path: str) -> None:
    file = host.files[path]
    words = (path, file.user, file.digest, "yes" if file.is_program else "no")
    if isinstance(file.source, bytes):
        remote(host, UPLOAD, *words, data=file.source)
        return
    with file.source.open("rb") as data:
        remote(host, UPLOAD, *words, data=data,
               timeout_s=CALL_TIMEOUT_S + file.source.stat().st_size // SLOWEST_BYTES_PER_S)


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
        raise Failure(f"{host.name} runs 0.1.0-alpha, which needs other steps: see {MANUAL}/reference/releases.md")
