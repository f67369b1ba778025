"""An operator who uses conductorctl over https, and the frame of the plays in which one acts."""
import contextlib
import json
import math
import socket
import subprocess
import time

import failures
from beacon import in_background
from faults import ABOVE_CLIENTS
from network import NO_ANSWER, SEQUENCERS, head, port, until

USER = "alice"
COMMAND_MAX_S = 240
SETTLE_S = 60
LATE_S = 0.4


def name(n):
    return f"seq-{n}"


class SlowLine:
    """Leads to a conductor, and holds back what it sends. So a short command has a middle."""

    def __init__(self, n):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.questions = 0  # pieces from the client
        in_background(self.accept, port("con", n))

    def accept(self, target):
        with self.listener, contextlib.suppress(OSError):
            while True:
                near, _ = self.listener.accept()
                in_background(self.connect, near, target)

    def connect(self, near, target):
        with near, contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", target)) as far:
            in_background(self.carry, near, far, 0)
            self.carry(far, near, LATE_S)

    def carry(self, source, sink, late_s):
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 22):
                self.questions += not late_s
                time.sleep(late_s)
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_WR)

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)


class Command:
    """A conductorctl that runs."""

    def __init__(self, op, rpc_port, words):
        self.op, self.words, self.begin = op, words, time.time()
        self.out = self.text = ""
        self.process = subprocess.Popen(
            [op.stack.commands.bin_dir / "conductorctl", "--rpc", f"https://127.0.0.1:{rpc_port}", "--ca",
             "tls/rpc/ca.crt", "--yes", *words], cwd=op.stack.dir, text=True, stdin=subprocess.DEVNULL,
            env={"OP_CONDUCTOR_RPC_JWT_SECRET": "secret", "SUDO_USER": USER}, stdout=subprocess.PIPE,
            stderr=subprocess.PIPE)

    def end(self, code=0, says=()):
        """code: one, or several that are right."""
        try:
            self.out, errors = self.process.communicate(timeout=COMMAND_MAX_S)
        finally:
            self.process.kill()
        self.text, title, seen = self.out + errors, " ".join(self.words), self.process.returncode
        self.op.note(f"$ {title} (at {self.process.args[2]}, {time.time() - self.begin:.1f} s) -> {seen}\n"
                     f"{self.out[:3000]}{errors}")
        self.op.require(seen in (code if isinstance(code, tuple) else (code,)), f"'{title}' ends with {seen}")
        for text in says:
            self.op.require(text in self.text, f"'{title}' does not say '{text}'")
        return self

    def json(self):
        return json.loads(self.out)


class Operator:
    """Gives commands to `asked`, a follower. `third` is the other follower, and the one that may be down."""

    def __init__(self, stack, outcome):
        self.stack, self.outcome, self.require = stack, outcome, outcome.require
        self.down = set()
        self.allowed = []  # (from, to, the longest stall)
        self.leader = self.asked = self.third = None

    def note(self, text):
        with open(self.stack.dir / "log/operator.log", "a", encoding="utf-8") as log:
            print(time.strftime("%H:%M:%S"), text.rstrip(), file=log)

    def expect(self, text, look, seconds=10):
        return self.require(until(look, seconds, 0.05), f"waited {seconds} s for {text}")

    # ---- the members ----

    def up(self):
        return [n for n in SEQUENCERS if n not in self.down]

    def status(self, n):
        return self.stack.ask(n, "conductor_status") or {}

    def reasons(self):
        """Why each member is ready or not, as the leader has heard lately."""
        servers = [s for n in self.stack.leaders()[:1] for s in self.status(n).get("servers", ())]
        return {s["id"]: s["record"]["ready_reason"] for s in servers if s["record"] and s["record"]["age_ms"] < 1000}

    def settle(self, reasons=("ready",)):
        """Waits for those that are up, and casts the roles."""
        def has_settled():
            heard = self.reasons()
            return all(heard.get(name(n)) in reasons for n in self.up())

        self.expect("the members to be ready", has_settled, SETTLE_S)
        self.cast()

    def cast(self):
        self.leader = self.stack.leader()
        self.asked, self.third = sorted(set(SEQUENCERS) - {self.leader}, key=lambda n: n in self.down)

    def kill(self, *nodes, parts=ABOVE_CLIENTS):
        self.stack.power_off(nodes, parts)
        self.down.update(nodes)
        self.note(f"killed {', '.join(parts)} of {nodes}")

    def bring_back(self):
        nodes, self.down = sorted(self.down), set()
        if nodes:
            self.note(f"starting {nodes}")
            self.stack.start_machines(nodes)
            self.expect("the conductors to answer", lambda: all(map(self.status, nodes)), 30)

    def pids(self):
        return {n: self.stack.processes.pids("con", n) + self.stack.processes.pids("node", n) for n in self.up()}

    def call(self, n, method):
        """None if it fails. Waits longer than Stack.ask."""
        with contextlib.suppress(*NO_ANSWER):
            return self.stack.call(n, method)
        return None

    # ---- commands ----

    def start(self, *words):
        return Command(self, port("con", self.asked), words)

    def ctl(self, *words, code=0, says=()):
        return self.start(*words).end(code, says)

    def ctl_all(self, *words, says=()):
        """A command for all members. It must fail for one that is down, and name it."""
        missed = [f"{name(n)}: not reached" for n in self.down]
        return self.ctl(*words, code=1 if missed else 0, says=[*says, *missed])

    def cut(self, *words, when, then, code, says=()):
        """Runs it over a slow line. As soon as when() holds, sends it the signal `then`, or calls then()."""
        with contextlib.closing(SlowLine(self.asked)) as line:
            command = Command(self, line.port, words)
            self.expect(f"the middle of '{words[0]}'", lambda: when(line), SETTLE_S)
            self.require(command.process.poll() is None, f"'{' '.join(words)}' was over before it could be cut")
            then() if callable(then) else command.process.send_signal(then)
            return command.end(code, says)

    # ---- the chain ----

    def goes_on(self, seconds=20):
        top = max(map(head, SEQUENCERS))
        return self.expect("new blocks", lambda: max(map(head, SEQUENCERS)) >= top + 2, seconds)

    @contextlib.contextmanager
    def may_stall(self, seconds=failures.FAILOVER_MAX_S):
        begin = time.time()
        yield
        self.goes_on()
        self.allowed.append((begin, time.time(), seconds))

    def missed(self):
        """The stalls in which a whole slot went by."""
        block_s = self.stack.settings.block_time
        return [(a, b) for a, b in self.stack.watch.stalls(self.outcome.begin, time.time())
                if b - a > block_s + max([block_s, *(s for begin, end, s in self.allowed if a < end and b > begin)])]


def play(stack, outcome, function, is_one_down):
    failures.begin(stack, outcome)
    op = Operator(stack, outcome)
    op.note(f"==== {function.__name__}{', one down' if is_one_down else ''}")
    op.settle()
    if is_one_down:
        op.kill(op.third)
        op.expect("its silence", lambda: name(op.third) not in op.reasons())
    function(op)
    op.bring_back()
    failures.judge(stack, outcome, math.inf)
    missed = op.missed()
    outcome.figures["missed"] = len(missed)
    for a, b in missed:
        outcome.require(False, f"no block for {b - a:.1f} s from {time.strftime('%H:%M:%S', time.localtime(a))}")
