"""Faults of processes: workers, op-node, the supervisor, whole nodes. Also restarts and transfers by an operator."""
import contextlib
import errno
import os
import pathlib
import resource
import signal
import socket
import time

from campaign import Fault, WORKERS, child_of, cl, wall_ms

SERVE_AGAIN_MS = 50
HUNG_REPLACED_MS = {"consensus": 2500, "healthd": 1500, "rpcd": 1500}
NO_DESCRIPTOR = "oo many open files"  # libc and libuv differ in the first letter
TCP_ESTABLISHED = "01"  # in /proc/net/tcp
STARTED_WITH = 5  # descriptors of a worker: three of a process, channel, configuration
BOOT_MS = 1000  # until a node that was started can vote
STATUS_LOOK_MS = 30  # what asking by RPC adds to a measured time


def worker_signal(name, number, role):
    def inject(ch):
        node = ch.pick(role)
        log_at = ch.log_size(node)
        killed = node.kill_child(name, number)
        took = ch.wait_child(node, name, killed)
        limit = HUNG_REPLACED_MS[name] if number == signal.SIGSTOP else SERVE_AGAIN_MS + STATUS_LOOK_MS
        # After several crashes in a row, the supervisor waits longer and longer before a restart.
        is_first = ch.count_death(node, name) == 1
        if name != "consensus" and is_first:
            ch.expect_within(took, limit, f"{name} serves again")
        ch.expect(not cl.is_running(killed), f"the old {name} still runs")
        end = signal.SIGKILL if number == signal.SIGSTOP else number
        text = f"ended by signal {int(end)}"
        ch.expect(text in ch.log_since(node, log_at), f"the log does not say that {name} {text}")
        return f"{node.name}, {name} again after {took:.0f} ms{'' if is_first else ' (died recently)'}"

    return inject


def restart_worker(name):
    def inject(ch):
        node = ch.pick("leader")
        old = node.child_pid(name)
        ch.count_death(node, name)
        node.call("conductor_restartWorker", name)
        return f"{node.name}, {name} again after {ch.wait_child(node, name, old):.0f} ms"

    return inject


def op_node_signal(number, role):
    def inject(ch):
        node = ch.pick(role)
        old = node.kill_child("op-node", number)
        if role == "leader":
            ch.c.wait_sequencer(30)
        return f"{node.name}, op-node again after {ch.wait_child(node, 'op-node', old):.0f} ms"

    return inject


def op_node_exit(ch):
    node = ch.pick("leader")
    old = node.child_pid("op-node")
    try:
        node.node_call("sim_set", {"exit": 3}, timeout=2.0)
    except OSError:
        pass  # it does not answer any more
    ch.wait_child(node, "op-node", old)
    return node.name


def op_node_hang(ch):
    """op-node is frozen until another node sequences."""
    node = ch.pick("leader")
    pid = node.child_pid("op-node")
    node.note_pids()
    cl.send_signal(pid, signal.SIGSTOP)
    start = time.monotonic()
    try:
        other = ch.c.wait_sequencer(30, not_this=node)
        return f"{node.name}, {other.name} sequences after {(time.monotonic() - start) * 1000:.0f} ms"
    finally:
        cl.send_signal(pid, signal.SIGCONT)


def ports_free(node):
    for port in (node.rpc_port, node.consensus_port, node.node_port, node.el_port):
        with socket.socket() as s:
            s.settimeout(2)
            if s.connect_ex((node.host, port)) != errno.ECONNREFUSED:
                return False
    return True


def supervisor_kill(role):
    def inject(ch):
        node = ch.pick(role)
        node.note_pids()
        os.kill(node.process.pid, signal.SIGKILL)
        node.process.wait(10)
        start = time.monotonic()
        cl.wait_for(lambda: not node.leftovers(), 15, "all processes of the node to end by themselves")
        # A thread that waits for the disk keeps its process's ports for a moment longer.
        cl.wait_for(lambda: ports_free(node), 5, "the ports of the node to be free")
        took = (time.monotonic() - start) * 1000
        if role == "leader":
            ch.c.wait_sequencer(20, not_this=node)
        node.start()
        return f"{node.name}, all ended after {took:.0f} ms"

    return inject


def supervisor_stop(ch):
    """The leader's supervisor is frozen. Blocks must still come, and afterwards it must not restart workers that were
    fine. It may hand leadership over, because its last health check is old."""
    node = ch.pick("leader")
    pids = {name: node.child_pid(name) for name in (*WORKERS, "op-node")}
    os.kill(node.process.pid, signal.SIGSTOP)
    try:
        time.sleep(4)
    finally:
        os.kill(node.process.pid, signal.SIGCONT)
    time.sleep(1)
    changed = [name for name, pid in pids.items() if node.child_pid(name) != pid]
    ch.expect(not changed, f"restarted: {', '.join(changed)}")
    return f"{node.name} for 4 s"


def node_kill(role):
    def inject(ch):
        node = ch.pick(role)
        node.kill_tree()
        ch.c.wait_sequencer(20, not_this=node)
        ch.c.wait_blocks(2, 20)
        node.start()
        return node.name

    return inject


def two_nodes_kill(ch):
    """Two nodes die. The third must stop, and go on when one of them is back."""
    lead = ch.leader()
    victims = ch.rng.sample(ch.c.nodes, 2)
    left = next(n for n in ch.c.nodes if n not in victims)
    for n in victims:
        ch.harm(n).kill_tree()
    killed_ms = wall_ms()
    time.sleep(2 + 2 * ch.c.block_time_ms / 1000)
    # Blocks that were on two disks already may still be acknowledged.
    stopped = ch.blocks_of(left, killed_ms + 500, wall_ms())
    ch.expect(stopped == 0, f"{left.name} got {stopped} blocks acknowledged without a majority")
    victims[0].start()
    back_ms = wall_ms()
    took = cl.wait_for(lambda: ch.c.journal_events("acknowledged", back_ms), 30, "a block")[0]["t"] - back_ms
    ch.expect_within(took, cl.single_fault_gap_ms(ch.c.block_time_ms) + BOOT_MS, "a block came")
    ch.c.wait_blocks(2, 30)
    victims[1].start()
    return f"all but {left.name} (led: {lead.name}), chain again {took:.0f} ms after one was back"


def node_stop(role, seconds):
    """All processes of a node are frozen, as when its machine is paused."""

    def inject(ch):
        node = ch.pick(role)
        node.kill_tree(signal.SIGSTOP)
        try:
            time.sleep(seconds)
        finally:
            node.kill_tree(signal.SIGCONT)
        return node.name

    return inject


def clock_step(role, seconds):
    """Sets the wall clock of one running conductor wrong, then right again. The leader must keep leading."""

    def inject(ch):
        clock = ch.clock_node
        lead = ch.leader()
        wanted = clock if role == "leader" else next(n for n in ch.c.nodes if n is not clock)
        if (lead is clock) != (role == "leader"):
            lead = ch.transfer(lead, wanted)
            ch.c.wait_blocks(2, 20)
        term = lead.status()["term"]
        clock.preloaded.set(seconds)
        try:
            time.sleep(6)
            ch.expect(lead.status()["term"] == term and lead.call("conductor_leader"), f"{lead.name} lost leadership")
            ch.expect(clock.status()["ready_reason"] == "ready", f"{clock.name} is {clock.status()['ready_reason']}")
        finally:
            clock.preloaded.set(0)
        time.sleep(3)
        ch.expect(lead.status()["term"] == term and lead.call("conductor_leader"), f"{lead.name} lost leadership at the way back")
        return clock.name

    return inject


def replaced_or_not(ch, node, name, pid):
    if name == "supervisor" or node.child_pid(name) == pid:
        return "the same process goes on"
    ch.count_death(node, name)
    return "replaced"


def large_bytes(ch):
    """More than a limited worker has room for. But 4 MB five times a second would overload all nodes, not just one."""
    return max(1_500_000, 4000 * min(ch.c.block_time_ms, 1000))


def memory_limit(name):
    """A worker gets no more memory. It may refuse work, or end and be restarted. The other workers must not notice."""

    def inject(ch):
        node = ch.pick("leader")
        pid = node.child_pid(name)
        status = pathlib.Path(f"/proc/{pid}/status").read_text()
        used = int(next(line.split()[1] for line in status.splitlines() if line.startswith("VmSize:"))) << 10
        limits = resource.prlimit(pid, resource.RLIMIT_AS)
        resource.prlimit(pid, resource.RLIMIT_AS, (used + (1 << 20), limits[1]))
        try:
            for n in ch.c.nodes:
                n.node_call("sim_set", {"payload_bytes": large_bytes(ch)})
            time.sleep(4)
        finally:
            for n in ch.c.nodes:
                n.node_call("sim_set", {"payload_bytes": ch.c.payload_bytes})
            with contextlib.suppress(ProcessLookupError):
                resource.prlimit(pid, resource.RLIMIT_AS, limits)
        return f"{node.name}, {replaced_or_not(ch, node, name, pid)}"

    return inject


def need_by_supervisor(ch, node):
    """Makes the supervisor restart a worker, which needs descriptors."""
    ch.count_death(node, "healthd")
    node.kill_child("healthd")


def need_by_consensus(ch, node):
    """Makes a peer connect again, and makes blocks so large that consensus needs new segments."""
    other = ch.pick("follower")
    ch.count_death(other, "consensus")
    other.kill_child("consensus")
    for n in ch.c.nodes:
        n.node_call("sim_set", {"payload_bytes": large_bytes(ch)})


def need_by_healthd(ch, node):
    """Makes healthd open new connections to op-node."""
    ch.count_death(node, "op-node")
    node.kill_child("op-node")


def starving_limit(name, pid):
    """A worker must not get back the descriptors of the connections that it closes."""
    if name == "healthd":
        return STARTED_WITH
    targets = {}
    for path in pathlib.Path(f"/proc/{pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            targets[int(path.name)] = os.readlink(path)
    if name == "supervisor":
        return max(targets) + 1
    rows = [line.split() for line in pathlib.Path(f"/proc/{pid}/net/tcp").read_text().splitlines()]
    connections = {f"socket:[{row[9]}]" for row in rows if row[3] == TCP_ESTABLISHED}
    return min(fd for fd, target in targets.items() if target in connections)


def descriptor_limit(name, need):
    """A process gets no more descriptors. It must say so, nothing may hang, and it must recover when the limit is
    lifted."""

    def inject(ch):
        node = ch.pick("leader")
        log_at = ch.log_size(node)
        pid = node.process.pid if name == "supervisor" else node.child_pid(name)
        limits = resource.prlimit(pid, resource.RLIMIT_NOFILE)
        used = starving_limit(name, pid)
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (used, limits[1]))
        try:
            need(ch, node)
            cl.wait_for(lambda: NO_DESCRIPTOR in ch.log_since(node, log_at), 20 + 20 * ch.c.block_time_ms / 1000,
                        f"{node.name} to say that {name} has no descriptor left")
            time.sleep(2)
        finally:
            for n in ch.c.nodes:
                with contextlib.suppress(OSError, cl.RpcError):
                    n.node_call("sim_set", {"payload_bytes": ch.c.payload_bytes})
            with contextlib.suppress(ProcessLookupError):
                resource.prlimit(pid, resource.RLIMIT_NOFILE, limits)
        ch.expect(cl.is_running(node.process.pid), f"{node.name} has ended")
        return f"{node.name}, limit {used}, {replaced_or_not(ch, node, name, pid)}"

    return inject


def transfer(ch):
    lead = ch.leader()
    target = ch.follower()
    ch.expect(ch.transfer(lead, target) is target, f"{target.name} does not lead")
    return f"{lead.name} to {target.name}"


def node_restart(role):
    """An orderly restart, as in a rolling upgrade. The node hands leadership over first."""

    def inject(ch):
        node = ch.pick(role)
        code = node.stop()
        ch.expect(code == 0, f"exit code {code} after SIGTERM")
        ch.expect(not node.leftovers(), f"left behind: {node.leftovers()}")
        ch.c.wait_blocks(1, 20)
        node.start()
        return node.name

    return inject


def worker_crash_loop(ch):
    """healthd is killed again as soon as it runs. The node's other processes must not notice."""
    node = ch.pick("leader")
    for _ in range(4):
        pid = (child_of(node, "healthd") or {}).get("pid")
        if pid:
            cl.send_signal(pid, signal.SIGKILL)
            ch.count_death(node, "healthd")
            ch.wait_child(node, "healthd", pid)
    return node.name


def worker_extra_ms(name, number, role):
    """A commit waits in a hung rpcd until that is replaced. With fast blocks, that makes the leader late, so that it
    gives way."""
    if role == "follower" or name == "healthd":
        return 0
    if number == signal.SIGSTOP:
        return 2000 if name == "consensus" else 600
    return 400 if name == "consensus" else 0


def faults():
    found = []
    for name in WORKERS:
        for number in (signal.SIGKILL, signal.SIGSEGV, signal.SIGSTOP):
            for role in ("leader", "follower"):
                found.append(Fault(
                    f"{number.name} {name}, {role}", worker_signal(name, number, role), "process",
                    extra_ms=worker_extra_ms(name, number, role),
                    no_missed=name != "consensus" or role == "follower" or number != signal.SIGSTOP,
                    same_leader=name != "consensus" and (name, number, role) != ("rpcd", signal.SIGSTOP, "leader")))
    for name in ("healthd", "rpcd"):
        found.append(Fault(f"restart {name}, leader", restart_worker(name), "operator", same_leader=True))
    found += [
        Fault("SIGKILL healthd again and again, leader", worker_crash_loop, "process", same_leader=True),
        Fault("SIGKILL op-node, leader", op_node_signal(signal.SIGKILL, "leader"), "op-node", extra_ms=300),
        Fault("SIGKILL op-node, follower", op_node_signal(signal.SIGKILL, "follower"), "op-node", same_leader=True),
        Fault("exit of op-node, leader", op_node_exit, "op-node", extra_ms=300),
        Fault("SIGSTOP op-node, leader", op_node_hang, "op-node", extra_ms=None, no_missed=False),
        Fault("SIGSTOP supervisor 4 s, leader", supervisor_stop, "node", extra_ms=200),
        Fault("SIGKILL two nodes", two_nodes_kill, "node", extra_ms=None, no_missed=False, halts=True),
        *(Fault(f"clock {'ahead' if step > 0 else 'behind'} by an hour, {role}", clock_step(role, step), "clock", extra_ms=200)
          for step in (3600, -3600) for role in ("leader", "follower")),
        *(Fault(f"memory limit of {name}, leader", memory_limit(name), "process", extra_ms=None, no_missed=False,
                resembles_slow_block=name == "rpcd")  # Consensus never sees a commit that rpcd cannot read.
          for name in WORKERS),
        *(Fault(f"descriptor limit of {name}, leader", descriptor_limit(name, need), "process", extra_ms=None, no_missed=False)
          for name, need in (("supervisor", need_by_supervisor), ("consensus", need_by_consensus), ("healthd", need_by_healthd))),
        Fault("planned transfer", transfer, "operator", extra_ms=200),
    ]
    for role in ("leader", "follower"):
        spared = role == "follower"
        found += [
            Fault(f"SIGKILL supervisor, {role}", supervisor_kill(role), "node", extra_ms=0 if spared else 400),
            Fault(f"SIGKILL node, {role}", node_kill(role), "node", extra_ms=0 if spared else 400),
            Fault(f"orderly restart of a node, {role}", node_restart(role), "operator", extra_ms=0 if spared else 200),
        ]
        for seconds in (0.1, 1, 5):
            found.append(Fault(f"SIGSTOP node {seconds} s, {role}", node_stop(role, seconds), "node",
                               extra_ms=0 if spared else 1500, no_missed=spared))
    return found
