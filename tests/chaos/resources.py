"""Watches memory, descriptors, zombies and disk use of all nodes between the faults."""
import contextlib
import os
import pathlib
import time

import cluster as cl

# Payloads and log entries in memory are bounded. Nothing else may grow.
RSS_MAX_MB = 600
# Four segments and three snapshots of 64 MiB, and one more of each while it replaces an old one.
RAFT_MAX_MB = 640
FDS_GROWTH_MAX = 24
POOL_MAX = 32
PAGE_MB = os.sysconf("SC_PAGE_SIZE") / (1 << 20)


def look_at(pid):
    """(name, resident MB, descriptors) of a process; None when it has ended."""
    try:
        proc = pathlib.Path(f"/proc/{pid}")
        name = os.path.basename(os.readlink(proc / "exe"))
        if (proc / "comm").read_text() == "oc-guardian\n":  # a fork of the supervisor
            name = "guardian"
        return name, int((proc / "statm").read_text().split()[1]) * PAGE_MB, len(os.listdir(proc / "fd"))
    except OSError:
        return None


def pooled_connections(pid, node):
    """How many connections rpcd holds to the node's clients, up to its limit. They stay open after a flood."""
    links = set()
    for path in pathlib.Path(f"/proc/{pid}/fd").iterdir():
        with contextlib.suppress(OSError):
            links.add(os.readlink(path))
    rows = [line.split() for line in pathlib.Path(f"/proc/{pid}/net/tcp").read_text().splitlines()[1:]]
    ports = [int(row[2].split(":")[1], 16) for row in rows if f"socket:[{row[9]}]" in links]
    return sum(min(ports.count(port), POOL_MAX) for port in (node.node_port, node.el_port))


def disk_mb(directory):
    """Disk space used by the files below this directory."""
    total = 0
    for path, _, names in os.walk(directory):
        for name in names:
            try:
                total += os.lstat(os.path.join(path, name)).st_blocks
            except OSError:
                pass  # removed meanwhile
    return total * 512 / (1 << 20)


def zombies_of(pid):
    return {p for p in cl.descendants(pid) if not cl.is_running(p) and os.path.exists(f"/proc/{p}")}


class Watch:
    def __init__(self):
        self.baseline = {}  # (node, program) -> descriptors at the start
        self.highest = {}  # program -> [MB, descriptors]
        self.newest = {}  # (node, program) -> (MB, descriptors)
        self.rest = {}  # program -> [MB, descriptors] at the start
        self.end = {}  # the same as last seen
        self.disk = {}  # (node, directory) -> [MB at first, at most, at last]

    def sample(self, nodes, baseline=False):
        """Looks at all processes and directories. Returns problems: zombies that stay."""
        problems = []
        self.end = {}
        for n in nodes:
            self.measure_disk(n)
            if not n.running():
                continue
            n.note_pids()
            processes = {pid: seen for pid in [n.process.pid, *cl.descendants(n.process.pid)] if (seen := look_at(pid))}
            pooled = sum(pooled_connections(pid, n) for pid, seen in processes.items() if seen[0] == "op-conductor-rpcd")
            for name, mb, fds in processes.values():
                if name in ("op-conductor-rpcd", "op-node-sim"):  # Each has one end of these connections.
                    fds -= pooled
                for tops in (self.highest, self.end, *([self.rest] if baseline else [])):
                    top = tops.setdefault(name, [0, 0])
                    top[0], top[1] = max(top[0], mb), max(top[1], fds)
                self.newest[n.name, name] = (mb, fds)
                if baseline:
                    self.baseline[n.name, name] = fds
            dead = zombies_of(n.process.pid)
            if dead:
                time.sleep(1)
                dead &= zombies_of(n.process.pid)
            if dead:
                problems.append(f"{n.name} has zombies: {sorted(dead)}")
        return problems

    def measure_disk(self, node):
        for what in ("raft", "node"):
            mb = disk_mb(node.dir / what)
            seen = self.disk.setdefault((node.name, what), [mb, mb, mb])
            seen[1], seen[2] = max(seen[1], mb), mb

    def judge(self):
        problems = []
        for (node, name), (mb, fds) in sorted(self.newest.items()):
            rest = self.baseline.get((node, name), fds)
            if fds > rest + FDS_GROWTH_MAX:
                problems.append(f"{name} of {node} has {fds} descriptors, but had {rest} at the start")
            if mb > RSS_MAX_MB:
                problems.append(f"{name} of {node} uses {mb:.0f} MB")
        problems += [f"the log directory of {node} had {most:.0f} MB" for (node, what), (_, most, _) in sorted(self.disk.items())
                     if what == "raft" and most > RAFT_MAX_MB]
        return problems

    def rows(self):
        """(resource, at the start, highest, at the end) for memory, descriptors and disk space."""
        for name, (mb, fds) in sorted(self.highest.items()):
            rest, end = (seen.get(name, (0, 0)) for seen in (self.rest, self.end))
            yield f"{name}, resident", f"{rest[0]:.0f} MB", f"{mb:.0f} MB", f"{end[0]:.0f} MB"
            yield f"{name}, descriptors", f"{rest[1]}", f"{fds}", f"{end[1]}"
        for (node, what), (first, most, last) in sorted(self.disk.items()):
            yield (f"{node}, {'log directory' if what == 'raft' else 'blocks of its op-node'}", f"{first:.0f} MB",
                   f"{most:.0f} MB", f"{last:.0f} MB")
