"""Runs a shell script on a host as root, over one shared connection, and repeats it if the connection fails."""
from __future__ import annotations

import contextlib
import dataclasses
import hashlib
import io
import os
import pathlib
import re
import selectors
import shlex
import subprocess
import time
from typing import BinaryIO, Callable

from deploying.hosts import Host
from deploying.output import PROGRESS_S, show
from deploying.syntax import Failure

CALL_TIMEOUT_S = 60
SSH_FAILED = 255
CHUNK_BYTES = 1 << 16
MAX_OUTPUT_BYTES = 16 << 20
RETRY_PAUSES_S = (1, 4)
RETRY_FOR_S = 10  # from the first failure, so that a dead host costs two timeouts and not three
# ssh uses the first value of an option, so SSH_OPTIONS can override these.
DEFAULTS = ("ConnectTimeout=15", "ServerAliveInterval=5", "ControlMaster=auto", "ControlPersist=60")
# Another attempt cannot help, and may get the workstation banned.
REFUSED_FOR_GOOD = re.compile("Permission denied|Host key verification failed|Too many authentication failures")
AS_ROOT = '[ "$(id -u)" = 0 ] || exec sudo -n "$@"; exec "$@"'
# The script comes on standard input, because it may have keys, and other users can see a command line. dd leaves the
# rest of the input to the script.
READ_SCRIPT = 'eval "$(dd bs="$1" count=1 iflag=fullblock 2> /dev/null)"'


class RemoteFailure(Failure):
    def __init__(self, host: Host, code: int, said: str) -> None:
        super().__init__(f"{host.name} failed:\n" + "\n".join(f"    {line}" for line in said.splitlines()[-30:]))
        self.code, self.said = code, said


@dataclasses.dataclass
class Call:
    title: str  # appears in the process list and in sudo's log
    script: str = dataclasses.field(repr=False)
    data: pathlib.Path | bytes = dataclasses.field(default=b"", repr=False)  # the script's standard input
    timeout_s: float = CALL_TIMEOUT_S
    activity: str = ""  # for the lines that show progress, such as "copying op-node"
    may_repeat: bool = True
    is_clean_up: bool = False  # It runs even after an interruption.

    @property
    def data_bytes(self) -> int:
        return len(self.data) if isinstance(self.data, bytes) else self.data.stat().st_size


def ssh_command(host: Host, *defaults: str) -> list[str]:
    try:
        return ["ssh", *shlex.split(host.values.get("SSH_OPTIONS", "")), *defaults,
                *shlex.split(host.values.get("SSH") or host.network_name.strip("[]"))]
    except ValueError as e:
        raise Failure(f"SSH or SSH_OPTIONS of {host.name}: {e}") from None


def describe_progress(call: Call, sent_bytes: int, elapsed_s: float) -> str:
    if sent_bytes < call.data_bytes:
        return f"{call.activity}: {sent_bytes / 1e6:.0f} of {call.data_bytes / 1e6:.0f} MB"
    return f"{call.activity}: {elapsed_s:.0f} s so far"


def exchange(process: subprocess.Popen[bytes], call: Call, script: bytes, data: BinaryIO,
             is_wanted: Callable[[], bool]) -> str | None:
    """Feeds ssh and returns its output, or None at the timeout or when the call is no longer wanted.

    It does not wait for the end of the output, because a ProxyCommand of the shared connection keeps that pipe open.
    """
    assert process.stdin and process.stdout
    began = reported = time.monotonic()
    said, pending, sent_bytes = bytearray(), script, -len(script)
    with selectors.DefaultSelector() as selector:
        for pipe, event in ((process.stdin, selectors.EVENT_WRITE), (process.stdout, selectors.EVENT_READ)):
            os.set_blocking(pipe.fileno(), False)
            selector.register(pipe, event)
        while (now := time.monotonic()) < began + call.timeout_s and is_wanted():
            has_ended = process.poll() is not None
            ready = [key.fileobj for key, _ in selector.select(0 if has_ended else 0.02)]
            if process.stdout in ready:
                if not (chunk := os.read(process.stdout.fileno(), CHUNK_BYTES)):
                    selector.unregister(process.stdout)
                said += chunk
                del said[:-MAX_OUTPUT_BYTES]
            elif has_ended:
                return said.decode(errors="replace").strip()
            if process.stdin in ready:
                try:
                    count = os.write(process.stdin.fileno(), pending)
                    pending, sent_bytes = pending[count:] or data.read(CHUNK_BYTES), sent_bytes + count
                except BrokenPipeError:
                    pending = b""
                if not pending:
                    selector.unregister(process.stdin)
                    process.stdin.close()
            if call.activity and now > reported + PROGRESS_S:
                reported = now
                show(describe_progress(call, max(sent_bytes, 0), now - began))
    return None


class Connections:
    def __init__(self, folder: pathlib.Path) -> None:
        """The folder is for the sockets, whose paths may have only about 100 bytes."""
        self.folder = folder
        self.is_interrupted = False  # This ends the calls of the other threads, which get no KeyboardInterrupt.

    def socket_of(self, host: Host) -> pathlib.Path:
        """A replaced machine may have the name of its successor."""
        return self.folder / hashlib.sha256(f"{host.name} {host.values.get('ADDRESS')}".encode()).hexdigest()[:12]

    def attempt(self, host: Host, call: Call) -> str:
        # The braces turn a script that arrives incomplete into a syntax error.
        script = f"{{\n{call.script}\n}}\n".encode()
        command = shlex.join(["sh", "-c", AS_ROOT, "sh", "sh", "-c", READ_SCRIPT, call.title, str(len(script))])
        options = [word for option in DEFAULTS for word in ("-o", option)]
        ssh = [*ssh_command(host, "-T", *options, "-o", f'ControlPath="{self.socket_of(host)}"'), command]
        with io.BytesIO(call.data) if isinstance(call.data, bytes) else call.data.open("rb") as data, \
                subprocess.Popen(ssh, bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                 stderr=subprocess.STDOUT) as process:
            try:
                said = exchange(process, call, script, data, lambda: call.is_clean_up or not self.is_interrupted)
            finally:
                process.kill()
        if said is None:
            raise TimeoutError
        if process.returncode != 0:
            raise RemoteFailure(host, process.returncode, said)
        return said

    def run(self, host: Host, call: Call) -> str:
        pauses_s, last_try = list(RETRY_PAUSES_S) if call.may_repeat else [], 0.0
        while True:
            try:
                return self.attempt(host, call)
            except TimeoutError:
                raise RemoteFailure(host, SSH_FAILED, f"ssh did not finish within {call.timeout_s:.0f} s") from None
            except RemoteFailure as e:
                last_try = last_try or time.monotonic() + RETRY_FOR_S
                if e.code != SSH_FAILED or REFUSED_FOR_GOOD.search(e.said) or not pauses_s or \
                        time.monotonic() > last_try:
                    raise
            time.sleep(pauses_s.pop(0))

    def close(self, host: Host) -> None:
        if self.socket_of(host).exists():
            with contextlib.suppress(subprocess.TimeoutExpired):
                subprocess.run(ssh_command(host, "-S", str(self.socket_of(host)), "-O", "exit"), capture_output=True,
                               stdin=subprocess.DEVNULL, timeout=5)
