"""One conductor without op-node, whose settings stand in a file."""
import contextlib
import os
import pathlib
import socket
import subprocess
import tempfile

import cluster as cl


@contextlib.contextmanager
def dead_port():
    """A port that stays ours, and refuses connections."""
    with socket.socket() as holder:
        holder.bind(("127.0.0.1", 0))
        yield holder.getsockname()[1]


class Conductor:
    def __init__(self, bin_dir, directory, port):
        self.bin_dir, self.dir, self.dead_port = pathlib.Path(bin_dir), pathlib.Path(directory), port
        self.file, self.log = self.dir / "settings.env", self.dir / "log"
        self.env = {name: value for name, value in os.environ.items() if name == "PATH" or name.endswith("SAN_OPTIONS")}
        self.settings = {
            "RAFT_SERVER_ID": "seq-1", "RAFT_STORAGE_DIR": f"{directory}/storage", "CONSENSUS_ADDR": "127.0.0.1",
            "CONSENSUS_PORT": "0", "RPC_ADDR": "127.0.0.1", "RPC_PORT": "0",
            "RPC_ADMIN_SOCKET": f"{directory}/admin.sock", "NODE_RPC": f"http://127.0.0.1:{port}",
            "EXECUTION_RPC": f"http://127.0.0.1:{port}/el", "HEALTHCHECK_INTERVAL": "100ms",
            "HEALTHCHECK_UNSAFE_INTERVAL": "30", "HEALTHCHECK_MIN_PEER_COUNT": "1"}

    def write(self, first="", **changes):
        """The changes come right after `first`. None leaves a setting out."""
        settings = {**changes, **{name: value for name, value in self.settings.items() if name not in changes}}
        lines = (f"OP_CONDUCTOR_{name}={value}\n" for name, value in settings.items() if value is not None)
        self.file.write_bytes((first + "".join(lines)).encode())

    def run(self, *args, program="op-conductor", **env):
        return subprocess.run([self.bin_dir / program, *args], capture_output=True, text=True, env={**self.env, **env},
                              timeout=60, check=False)

    def check(self, *args, **env):
        return self.run("--check", "--config", self.file, *args, **env)

    def ctl(self, *args):
        return self.run("--rpc", self.settings["RPC_ADMIN_SOCKET"], *args, program="conductorctl")

    def logged(self):
        return self.log.read_text(errors="replace")

    @contextlib.contextmanager
    def running(self, *args, **env):
        with self.log.open("w") as log, subprocess.Popen([self.bin_dir / "op-conductor", "--config", self.file, *args],
                                                         stdout=log, stderr=log, env={**self.env, **env}) as process:
            try:
                cl.wait_for(lambda: "OpConductor started" in self.logged() or process.poll() is not None,
                            30, "the start")
                assert process.poll() is None, self.logged()
                yield process
            finally:
                process.terminate()


@contextlib.contextmanager
def conductor(bin_dir):
    with tempfile.TemporaryDirectory() as directory, dead_port() as port:
        yield Conductor(bin_dir, directory, port)
