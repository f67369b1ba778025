"""A wide-area network for tests: its links delay, drop and limit single packets between network namespaces.

Unlike proxy.py, it leaves TCP to the kernel, so congestion windows, slow starts and retransmissions are real. Each host
has the TCP settings that Debian ships, whatever this machine uses: CUBIC, and a slow start after idle time. The network
needs root, and has no route to the outside.

    with wan.Network(build_dir) as network:
        a, b = network.add_host(), network.attach(f"/proc/{pid}/ns/net")
        network.set_link(a, b, rtt_ms=80, loss=0.001)
        subprocess.run([*a.enter, "ping", "-c1", b.address])

ClusterNetwork does the same for the consensus traffic of a test cluster.
"""
import collections
import contextlib
import dataclasses
import functools
import itertools
import os
import pathlib
import re
import select
import shutil
import subprocess

import namespaces

PROGRAM = "tests/delay-line"  # The path is relative to a build directory.
DEVICE = "wan0"
SUBNET = "10.98.0"
ROUTING_TABLE = 98
# The kernel drops what the delay line has not read yet beyond this length. TCP sends a whole window in one burst.
DEVICE_QUEUE_PACKETS = 16384
BYTES_PER_MEGABIT = 125_000
ANSWER_TIMEOUT_S = 30

# `lost` counts the random losses, and `overflowed` the packets for which a limited link or uplink had no room.
Counts = collections.namedtuple("Counts", "packets bytes lost overflowed")


@functools.cache
def missing():
    """Returns why this machine cannot run the network, or None if it can."""
    if absent := [tool for tool in ("ip", "ss", "nft", "nsenter", "unshare") if not shutil.which(tool)]:
        return f"the packet network needs {', '.join(absent)}"
    probe = subprocess.run(["unshare", "--net", "true"], capture_output=True, timeout=ANSWER_TIMEOUT_S, check=False)
    if os.geteuid() != 0 or probe.returncode != 0 or not os.path.exists("/dev/net/tun"):
        return "the packet network needs root, network namespaces and /dev/net/tun"
    return None


def kernel_has_bbr():
    """Older kernels list their algorithms only in the machine's first network namespace."""
    algorithms = pathlib.Path("/proc/sys/net/ipv4/tcp_available_congestion_control")
    return algorithms.exists() and "bbr" in algorithms.read_text().split()


@dataclasses.dataclass(frozen=True)
class Connection:
    """An established TCP connection, as its local end sees it."""

    peer_address: str
    congestion_control: str
    window_packets: int
    sent_bytes: int


@dataclasses.dataclass(frozen=True)
class Host:
    index: int
    address: str
    namespace: str

    @property
    def enter(self):
        """The prefix of a command that is to run on this host."""
        return ["nsenter", f"--net={self.namespace}"]

    def connections(self, selection=""):
        """Lists the host's connections. `selection` is a filter of ss(8)."""
        text = subprocess.run([*self.enter, "ss", "-tinHO4", "state", "established", *selection.split()], check=True,
                              capture_output=True, text=True, timeout=ANSWER_TIMEOUT_S).stdout
        return [parse_connection(line) for line in text.splitlines()]


def parse_connection(line):
    numbers = dict(re.findall(r"\b(cwnd|bytes_sent):(\d+)", line))
    words = line.split()
    return Connection(words[3].rpartition(":")[0], words[4], int(numbers["cwnd"]), int(numbers.get("bytes_sent", 0)))


class Network:
    """Joins up to 32 hosts. Until it is set, a link has no delay, no loss and no limit."""

    def __init__(self, build_dir):
        self.hosts = []
        self.holders = []
        # In a session of its own, it does not share its processor time with the test. It exits when its input closes.
        self.process = subprocess.Popen([pathlib.Path(build_dir, PROGRAM)], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, text=True, start_new_session=True)
        # Without real-time priority, a busy machine adds delay. Some containers do not allow that priority.
        with contextlib.suppress(PermissionError):
            os.sched_setscheduler(self.process.pid, os.SCHED_FIFO, os.sched_param(1))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def add_host(self, has_bbr=True):
        """Creates a network namespace, which lasts until close(), and attaches it."""
        self.holders.append(namespaces.hold_namespace())
        return self.attach(f"/proc/{self.holders[-1].pid}/ns/net", has_bbr)

    def attach(self, namespace, has_bbr=True, address=None, ports=()):
        """Makes a host of the network namespace at this path, and returns it. The test must have created the namespace.

        By default, the host gets a new address, and all traffic between such addresses crosses the links. If the
        namespaces already reach each other in a /24 network, pass the host's `address` there, and `ports`. Then only
        TCP from or to these ports crosses the links.

        Without `has_bbr`, the kernel refuses to change a connection's congestion control. Its error is EPERM, whereas a
        kernel that lacks the module returns ENOENT.
        """
        host = Host(len(self.hosts), address or f"{SUBNET}.{len(self.hosts) + 1}", str(namespace))
        self.ask("attach", host.namespace, DEVICE, host.address)
        self.hosts.append(host)
        # A namespace may only default to an algorithm that the whole machine allows, but a route can name any. The
        # route's algorithm replaces one that a program has chosen before connecting, and not one chosen afterwards.
        route = (f"route add {host.address.rpartition('.')[0]}.0/24 dev {DEVICE} src {host.address} "
                 f"congctl {'cubic' if has_bbr else 'lock cubic'}")
        commands = ["link set lo up", f"link set {DEVICE} txqueuelen {DEVICE_QUEUE_PACKETS} up",
                    f"address add {host.address}/32 dev {DEVICE}",
                    f"{route} table {ROUTING_TABLE if ports else 'main'}",
                    *(f"rule add ipproto tcp {end} {port} table {ROUTING_TABLE}"
                      for port in ports for end in ("sport", "dport"))]
        subprocess.run([*host.enter, "ip", "-batch", "-"], input="\n".join(commands) + "\n", text=True, check=True,
                       timeout=ANSWER_TIMEOUT_S)
        # The filter on reverse paths would expect the packets of `ports` on the namespace's other device.
        namespaces.run(*host.enter, "sh", "-ec", "cd /proc/sys/net/ipv4; echo 1 > tcp_slow_start_after_idle; "
                       f"echo 0 > conf/all/rp_filter; echo 0 > conf/{DEVICE}/rp_filter")
        return host

    def set_link(self, a, b, rtt_ms=0, jitter_ms=0, loss=0, mbit=0):
        """Replaces all properties of the link between two hosts. Each direction gets them separately.

        A packet takes half of `rtt_ms`, give or take `jitter_ms`, and never overtakes another. `loss` is the share of
        packets that are dropped at random, so 1 cuts the link. `mbit` limits the rate in Mbit/s, with a buffer of
        100 ms, and 0 means no limit.

        Set the round trip before the hosts connect, because TCP remembers the shortest one for minutes.
        """
        for source, target in (a, b), (b, a):
            self.ask("link", self.find_host(source).index, self.find_host(target).index, rtt_ms / 2, jitter_ms, loss,
                     mbit * BYTES_PER_MEGABIT)

    def set_all_links(self, **properties):
        for a, b in itertools.combinations(self.hosts, 2):
            self.set_link(a, b, **properties)

    def set_uplink(self, host, mbit):
        """Limits the sum of what a host sends on all its links. 0 removes the limit."""
        self.ask("uplink", self.find_host(host).index, mbit * BYTES_PER_MEGABIT)

    def counts(self, source, target):
        """Returns what has become of the packets from one host to another so far."""
        return Counts(*map(int, self.ask("count", self.find_host(source).index, self.find_host(target).index)))

    def find_host(self, host):
        return host

    def ask(self, *words):
        command = " ".join(map(str, words))
        print(command, file=self.process.stdin, flush=True)
        if not select.select([self.process.stdout], [], [], ANSWER_TIMEOUT_S)[0]:
            raise TimeoutError(f"the delay line did not answer '{command}'")
        answer = self.process.stdout.readline().split()
        if answer[:1] != ["ok"]:
            raise RuntimeError(f"the delay line refused '{command}': {' '.join(answer[1:]) or 'it has exited'}")
        return answer[1:]

    def close(self):
        for process in self.process, *self.holders:
            namespaces.end_by_input(process)


class ClusterNetwork(Network):
    """Gives each node of a cluster that is not started yet a host. Its methods take nodes in place of hosts.

    Only consensus traffic crosses the links. RPC and gossip use a bridge without delay. To reach that bridge, the
    calling thread moves into a new network namespace for good, so use a process that ends with the cluster.
    """

    def __init__(self, cluster, build_dir, has_bbr=True):
        super().__init__(build_dir)
        self.ports = [node.consensus_port for node in cluster.nodes]
        try:
            self.holders += namespaces.NamespaceLinks(cluster).holders.values()
            for node, holder in zip(cluster.nodes, self.holders):
                self.attach(f"/proc/{holder.pid}/ns/net", has_bbr, node.host, self.ports)
        except BaseException:
            self.close()
            raise

    def find_host(self, host):
        return self.hosts[host.index]

    def connections(self, source, target):
        """Lists the consensus connections between two nodes, as `source` sees them."""
        selection = f"dst {target.host} and ( dport = {target.consensus_port} or sport = {source.consensus_port} )"
        return self.find_host(source).connections(selection)
