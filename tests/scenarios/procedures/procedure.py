"""What the rows of the table have in common."""
import signal

from procedures.hosts import Host
from scene import OutsideNode, cl

UNMANAGED = {"kinds": dict.fromkeys(range(3), OutsideNode)}


def step(method):
    """Marks a method as a step. The steps run in the order of their definitions."""
    method.is_step = True
    return method


class Procedure:
    """The manual decides what runs. A procedure decides only where and when, as an operator who reads the page does."""

    options = {}  # For the Scene.
    has_lost_machines = False

    def __init__(self, s):
        self.s = s
        self.hosts = [Host(s, node) for node in s.c.nodes]
        self.main = self.hosts[0]  # The operator works here, and most accidents happen here.
        self.lost = []  # The machines that the operator has given up, and that have not returned.
        self.down = []  # The hosts whose conductor an accident has ended.
        self.warned_heights = set()  # The page has warned that these blocks can be replaced.

    @classmethod
    def list_steps(cls):
        return [method for method in vars(cls).values() if getattr(method, "is_step", False)]

    def stage(self):
        """Brings about the situation for which the page is written."""
        raise NotImplementedError

    def find_other(self):
        return self.hosts[1]

    def take_down(self, host, how):
        if host.node.running():
            how(host)
            self.down.append(host)

    def start_missed_conductors(self):
        """conductorctl and doctor both say that a conductor is down, and to start it."""
        while self.down:
            if (host := self.down.pop()).is_installed:
                host.start_conductor()

    def return_lost_machines(self):
        while self.lost:
            self.lost.pop().boot_without_peers()

    def recover(self, failed):
        """Does what the page or doctor says after a step has failed. Returns the steps that remain."""
        steps = self.list_steps()
        return steps[steps.index(failed):]

    def finish(self):
        """Does what remains after the last step, and waits for the state that the page promises."""
        self.wait_all_ready(self.hosts)

    def list_as_initial_members(self, members, on):
        listed = ",".join(f"{host.name}={host.node.consensus_addr}" for host in members)
        for host in on:
            self.s.node_flags[host.node.index] = [f"--raft.initial-members={listed}"]

    def form(self, hosts):
        """Forms a cluster of initial members, as deploy does."""
        self.list_as_initial_members(hosts, hosts)
        for host in hosts:
            host.is_installed = True
            host.boot()
        cl.wait_for(lambda: all((status := host.status()).get("node_head") and status["leader"]["id"]
                                for host in hosts), 60, "the cluster")
        cl.wait_for(lambda: all(cl.try_resume(host.node) for host in hosts), 30, "the cluster to be resumed")
        self.s.c.wait_sequencer(40)
        self.s.wait_moving(3)
        self.wait_all_ready(hosts)

    def lead_on(self, host):
        cl.wait_for(lambda: host.node.ctl("transfer", host.name, code=None) and host.node.sequencing(), 40,
                    f"{host.name} to sequence")

    def wait_all_ready(self, hosts):
        for host in hosts:
            host.find_peers()
        for host in hosts:
            host.node.ctl("wait-ready", "--timeout", "55")
        assert len({host.status()["cluster_id"] for host in hosts}) == 1, "the hosts are in different clusters"

    def lose(self, lost, survivors):
        """Cuts the power of these machines at once, just after the survivors have got a block."""
        top = max(host.head() for host in self.hosts)
        cl.wait_for(lambda: all(host.head() > top for host in survivors), 20, "a new block")
        for host in lost:
            host.node.kill_tree(signal.SIGSTOP)
        for host in lost:
            host.power_off()
        self.lost = list(lost)
