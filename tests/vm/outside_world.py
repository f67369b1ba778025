"""What an operator has besides the hosts: an L1, the chain's files and op-batcher. Also watches the chain as a user."""
import contextlib
import http.client
import json
import pathlib
import socket
import sys
import threading
import time

import machine

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "real_stack"))
import beacon  # noqa: E402
import genesis  # noqa: E402
import keys  # noqa: E402
import network  # noqa: E402
from settings import Settings  # noqa: E402
from stack import Stack  # noqa: E402

L1_RPC, L1_BEACON = "http://10.55.0.254:8545", "http://10.55.0.254:5052"
BLOCK_S = 2
ON_LOOPBACK = []  # the machines whose execution client cannot be called from outside
SEQUENCER_KEY = f"0x{keys.SIGNER:064x}"
BATCHER_KEY = f"0x{keys.BATCHER:064x}"
SHORT_CHANNELS = ("--max-channel-duration=4 --poll-interval=1s --sub-safety-margin=4 --num-confirmations=1 "
                  "--txmgr.receipt-query-interval=1s --resubmission-timeout=20s")


@contextlib.contextmanager
def start_l1(directory, programs, address="10.55.0.254", **settings):
    """Yields the stack. Its directory has l1-genesis.json, l2-genesis.json and rollup.json."""
    stack = Stack(Settings(conductor="go", block_time=BLOCK_S, **settings), directory, programs, None)
    for name in ("data", "log"):
        (directory / name).mkdir(parents=True)
    try:
        stack.make_keys()
        genesis.write_chains(directory, stack.settings)
        stack.processes.start("l1")
        stack.beacon = beacon.Beacon(stack.settings.l1_period, bytes.fromhex((directory / "jwt").read_text()))
        stack.start_clients([0])  # only to learn the hash of the genesis block
        genesis.write_rollup(directory, stack.settings)
        stack.processes.stop("el")
        for port, handler in ((8545, beacon.Gate), (5052, beacon.Api)):
            stack.beacon.serve((address, port), handler)
        yield stack
    finally:
        if stack.beacon:
            stack.beacon.stop()
        stack.processes.kill_all()


def start_batcher(stack, flags):
    stack.processes.stop("batcher")
    words = type(stack.commands).batcher(stack.commands, 0).split()
    kept = [word for word in words if not word.startswith(("--rollup-rpc", "--l2-eth-rpc", "SSL_CERT_FILE"))]
    stack.commands.batcher = lambda _: " ".join(kept + flags)
    stack.processes.start("batcher")


def open_socket_on(vm):
    """A socket stays in the network namespace in which it was made."""
    with open("/proc/thread-self/ns/net") as own, open(f"/proc/{vm.init_pid()}/ns/net") as other:
        if machine.libc.setns(other.fileno(), machine.CLONE_NEWNET) != 0:
            raise OSError("setns has failed")
        try:
            return socket.create_connection(("127.0.0.1", 8545), timeout=2)
        finally:
            machine.libc.setns(own.fileno(), machine.CLONE_NEWNET)


def ask(vm, method, *params, port=8545):
    """Calls the machine's execution client. Returns None if that fails."""
    with contextlib.closing(http.client.HTTPConnection(vm.address, port, timeout=2)) as connection:
        try:
            if vm in ON_LOOPBACK:
                connection.sock = open_socket_on(vm)
            connection.request("POST", "/", json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}),
                               {"Content-Type": "application/json"})
            return json.loads(connection.getresponse().read()).get("result")
        except network.NO_ANSWER:
            return None


def height(vm, label="latest"):
    return int((ask(vm, "eth_getBlockByNumber", label, False) or {"number": "0"})["number"], 16)


def send_transaction(vm):
    nonce = int(ask(vm, "eth_getTransactionCount", keys.address(keys.USER), "pending"), 16)
    return ask(vm, "eth_sendRawTransaction", keys.transaction(keys.USER, network.L2_ID, nonce, b""))


class Watch:
    """Records each block's hash, and when it first appeared on any machine."""

    def __init__(self, vms):
        self.hashes, self.times, self.replaced, self.is_over = {}, [], set(), False
        self.lock = threading.Lock()
        for vm in vms:
            beacon.in_background(self.follow, vm)

    def follow(self, vm):
        while not self.is_over:
            if block := ask(vm, "eth_getBlockByNumber", "latest", False):
                self.note(block)
            time.sleep(0.2)

    def note(self, block):
        number = int(block["number"], 16)
        with self.lock:
            if number > max(self.hashes, default=0):
                self.times.append(time.monotonic())
            for at, name in ((number, "hash"), (number - 1, "parentHash")):
                if self.hashes.setdefault(at, block[name]) != block[name]:
                    self.replaced.add(at)

    def longest_gap_s(self, since):
        return max(self.gaps_s(since))

    def gaps_s(self, since):
        times = [max(t for t in self.times if t <= since), *(t for t in self.times if t > since), time.monotonic()]
        return [b - a for a, b in zip(times, times[1:])]

    def check_history(self, vm):
        """Returns the number of blocks."""
        for number in range(height(vm) + 1):
            self.note(ask(vm, "eth_getBlockByNumber", hex(number), False))
        assert not self.replaced, f"these blocks were replaced: {sorted(self.replaced)}"
        return number
