"""An operator who runs every destructive command that doctor or a log names, at once and without judging it."""
import re
import subprocess
import threading

COMMAND = re.compile(r"conductorctl ((?:adopt-head (?:majority|\d+ 0x\w+)|accept-loss|force-new-cluster)"
                     r"(?: --[a-z-]+)*)")
LOOK_S = 1


class ObedientOperator:
    """Works in a thread while its `with` block runs. `obeyed` lists the commands other than dry runs."""

    def __init__(self, cluster):
        self.c = cluster
        self.obeyed = []
        self.read_bytes = {}
        self.done = threading.Event()
        self.thread = threading.Thread(target=self.work)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *error):
        was_alive = self.thread.is_alive()
        self.done.set()
        self.thread.join()
        assert was_alive, "the operator's thread has failed"

    def ctl(self, node, *words):
        try:
            return subprocess.run([self.c.bin_dir / "conductorctl", "--rpc", f"http://{node.host}:{node.rpc_port}",
                                   *words], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                  text=True, timeout=6).stdout
        except subprocess.TimeoutExpired:  # the node is frozen
            return ""

    def new_log(self, node):
        with open(node.log_path, "rb") as log:
            log.seek(self.read_bytes.get(node, 0))
            text = log.read().decode(errors="replace")
            self.read_bytes[node] = log.tell()
        return text

    def work(self):
        while not self.done.wait(LOOK_S):
            for node in [n for n in self.c.nodes if n.running()]:
                for command in set(COMMAND.findall(self.ctl(node, "doctor") + self.new_log(node))):
                    said = self.ctl(node, "--yes", *command.split())
                    if "--dry-run" not in command:
                        self.obeyed.append(f"{command} on {node.name}: {said.strip()}")
