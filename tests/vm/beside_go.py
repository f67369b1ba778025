"""The installer and deploy set up shadow mode as docs/migrate.md says, beside a stand-in for the Go op-conductor."""
import concurrent.futures
import shutil
import time

from deployed import Operator
from machine import CLONE_NEWNET, cl, libc
from pages import Reader, blocks
from steps import say

from go_stand_in import GoCluster  # Importing machine has put tests/devnet on the path.

GO_FILE = "/etc/op-conductor-go.env"
GO_UNIT = "[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n"
OWN_PORT, MOVED_PORT = 8547, 8558


class OpNode:
    """What the stand-in needs to know about a machine's op-node."""

    def __init__(self, vm):
        self.name, self.address = vm.name, vm.address

    def node_call(self, method, *params):
        return cl.rpc(9545, method, *params, host=self.address)

    def sequencing(self):
        return self.node_call("admin_sequencerActive")


class Chain:
    """Unmanaged op-nodes under Go. The machines have no Python, so only the stand-in's sockets are inside them."""

    def __init__(self, c):
        self.c, self.nodes = c, {vm: OpNode(vm) for vm in c.vms}
        self.go = GoCluster(list(self.nodes.values()))
        for vm in c.vms:
            vm.shell(f"echo OP_CONDUCTOR_RPC_PORT={OWN_PORT} > {GO_FILE} && "
                     "cat > /etc/systemd/system/op-conductor-go.service && systemctl enable --now op-conductor-go && "
                     "systemd-run -p StateDirectory=op-conductor-sim -p WorkingDirectory=/var/lib/op-conductor-sim "
                     f"{c.node_command(vm)} --sequencer.stopped --conductor.enabled "
                     f"--conductor.rpc=http://127.0.0.1:{OWN_PORT}", text_in=GO_UNIT)
            self.move_go(vm, OWN_PORT)

    def move_go(self, vm, port):
        def start():
            with open(f"/proc/{vm.init_pid()}/ns/net") as namespace:
                assert libc.setns(namespace.fileno(), CLONE_NEWNET) == 0
            self.go[self.nodes[vm]].start(port)

        self.go[self.nodes[vm]].stop()
        with concurrent.futures.ThreadPoolExecutor(1) as thread:
            thread.submit(start).result()

    def active(self):
        return next(vm for vm, node in self.nodes.items() if node is self.go.leader.node)

    def wait_go_commits(self):
        count = len(self.go.commits)
        cl.wait_for(lambda: len(self.go.commits) >= count + 4, 30, "commits to Go")

    def followers_first(self):
        """Yields each machine while Go does not lead there."""
        last = self.active()
        yield from (vm for vm in self.c.vms if vm is not last)
        self.go.elect()
        self.wait_go_commits()
        yield last

    def enter(self, reader, swap):
        for vm in self.followers_first():
            reader.on(vm, swap[:-1])
            self.move_go(vm, MOVED_PORT)
            reader.on(vm, [f"{swap[-1]} --yes"])
        first = self.c.vms[0]
        cl.wait_for(lambda: "would work now" in first.shell("conductorctl status", check=False), 30, "the trial")


def try_with_the_installer(c, chain, reader):
    bootstrap, join, swap, _, status = blocks("migrate.md#enter-shadow-mode")
    take_over, hand_back = blocks("migrate.md#take-over-and-hand-back")
    for vm in c.vms:
        shutil.copytree(reader.operator.home, vm.root / "home/admin/archive", symlinks=True)
        reader.on(vm, [f"cd archive && {line} --yes" for line in (bootstrap if vm is c.vms[0] else join)])
    chain.enter(reader, swap)
    assert "Go op-conductor is in charge" in reader.on(c.vms[0], status)
    reader.on(c.vms[1], take_over)
    c.wait_moving()
    reader.on(c.vms[2], hand_back)
    chain.wait_go_commits()
    for vm in chain.followers_first():
        vm.shell("op-conductor-install --yes --rpc-port 8557")
        chain.move_go(vm, OWN_PORT)
    for vm in c.vms:
        vm.shell("op-conductor-install --uninstall --force && rm -rf /var/lib/op-conductor /etc/op-conductor")
    chain.wait_go_commits()
    say("a trial with the installer has ended, and Go is in charge")


def migrate_with_deploy(c, chain, reader):
    operator, swap = reader.operator, blocks("migrate.md#enter-shadow-mode")[2]
    operator.section = lambda vm: f"[{vm.name}]\nADDRESS={vm.address}:50051\n"
    shadow = f"SET=shadow.go-rpc=http://127.0.0.1:{MOVED_PORT}"
    operator.common = f"RPC_PORT=8557\n{shadow}"
    assert "Go op-conductor is in charge" in operator.deploy()
    chain.enter(reader, swap)
    operator.common = f"RPC_PORT={OWN_PORT}\n{shadow}"
    operator.deploy()
    operator.common += "\nSET=raft.snapshot-threshold=300"
    assert "Go op-conductor sequences there" in operator.deploy("--wait", "20", code=1)
    chain.go.elect()
    chain.wait_go_commits()
    operator.deploy()
    reader.on(c.vms[0], blocks("migrate.md#take-over-and-hand-back")[0])
    operator.common += "\nSET=rpc.jwt-secret=\nSET=rpc.addr=0.0.0.0"  # The simulated op-nodes have no tokens.
    operator.deploy()
    [remove] = blocks("migrate.md#remove-go")
    for vm in sorted(c.vms, key=lambda vm, leader=cl.wait_for(c.leader, 20, "a leader"): vm is leader):
        chain.go[chain.nodes[vm]].stop()
        reader.on(vm, [remove[0], f"{remove[1]} --yes"])
    c.wait_moving()
    cl.wait_for(lambda: c.vms[0].status()["shadow"] is None, 10, "no member to know Go")
    say("a cluster from deploy has replaced Go")


def play(c, archive):
    reader = Reader(Operator(c, archive))
    chain = Chain(c)
    with chain.go.controlling():
        chain.wait_go_commits()
        before_ms = int(time.time() * 1000)
        try_with_the_installer(c, chain, reader)
        migrate_with_deploy(c, chain, reader)
        verdict = c.check_journals("--between", str(before_ms), str(int(time.time() * 1000)))
        say(f"longest gap {verdict['longest_gap_ms']:.0f} ms")
