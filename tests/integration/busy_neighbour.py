"""Checks the protections against an execution client that takes the page cache and the disk: locked code, and priority
for the log's writes. The tests read the kernel's state, because a real shortage would depend on the machine."""
import os
import pathlib
import re
import subprocess
import types

import pytest

import cluster as cl

WORKERS = ("consensus", "healthd", "rpcd")
WITHOUT_CAPABILITIES = ["setpriv", "--bounding-set=-all", "--inh-caps=-all"]
REAL_TIME, BEST_EFFORT = "realtime: prio 7", "best-effort: prio 0"
CAP_IPC_LOCK = 14
KIB, MIB = 1 << 10, 1 << 20
pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root can read /proc of the conductor's processes")


def memlock(soft, hard):
    return ["prlimit", f"--memlock={soft}:{hard}"]


@pytest.fixture
def start(clusters):
    """A function that starts a cluster, and returns its first node, which runs under a command such as prlimit."""
    with clusters.unstarted(block_time_ms=200) as c:
        def start_under(*command):
            node = c.nodes[0]
            node.enter = list(command)
            c.start()
            c.form()
            c.wait_blocks(5, 30)
            return node

        yield start_under


def conductor_pids(node):
    return {"supervisor": node.process.pid, **{worker: node.child_pid(worker) for worker in WORKERS}}


def read_mappings(pid):
    mappings = []
    for text in re.split(r"\n(?=[0-9a-f]+-)", pathlib.Path(f"/proc/{pid}/smaps").read_text()):
        _, rights, _, _, _, *path = text.splitlines()[0].split()
        size_kb, resident_kb = (int(re.search(rf"^{key}: +(\d+)", text, re.M)[1]) for key in ("Size", "Rss"))
        mappings.append(types.SimpleNamespace(
            name=os.path.basename(path[0]) if path else "", is_code="x" in rights and "/" in "".join(path),
            is_locked="lo" in text.split("VmFlags:")[1].split(), is_resident=resident_kb == size_kb))
    return mappings


def read_code(pid):
    """Returns the executable mappings by the name of their file, up to its first dot."""
    return {mapping.name.split(".")[0]: mapping for mapping in read_mappings(pid) if mapping.is_code}


def check_essential_code(pid):
    """The code of an election may never have run, so it must be in memory as well as locked."""
    code = read_code(pid)
    program = os.path.basename(os.readlink(f"/proc/{pid}/exe"))
    for name in {program, "libc"} | code.keys() & {"libuv", "libraft", "libcurl"}:
        assert code[name].is_locked and code[name].is_resident, f"{program}: {code[name]}"


def may_lock_without_limit(pid):
    capabilities = re.search(r"CapEff:\s+(\w+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1]
    return int(capabilities, 16) >> CAP_IPC_LOCK & 1


def read_io_priority(thread):
    return subprocess.run(["ionice", "-p", str(thread)], capture_output=True, text=True, check=True).stdout.strip()


def check_io_priorities(node, raised):
    pid = node.child_pid("consensus")
    written = {int(task.name): int(re.search(r"wchar: (\d+)", (task / "io").read_text())[1])
               for task in pathlib.Path(f"/proc/{pid}/task").iterdir()}
    disk_thread = max(written.keys() - {pid}, key=written.get)
    assert read_io_priority(disk_thread) == raised
    assert read_io_priority(pid) == raised, "the event loop writes the term and vote"
    ordinary = [thread for thread in written if read_io_priority(thread) != raised]
    assert len(ordinary) == 4, "the threads for retention and the three event files must give up the priority"


def test_code_is_locked_but_not_the_heap(start):
    node = start()
    for name, pid in conductor_pids(node).items():
        check_essential_code(pid)
        code = read_code(pid)
        if may_lock_without_limit(pid):  # A worker that has a user of its own may not.
            assert all(mapping.is_locked for mapping in code.values()), f"{name}: {code}"
        files = {mapping.name for mapping in code.values()}
        assert not [m for m in read_mappings(pid) if m.is_locked and m.name not in files], name
    assert not read_code(node.child_pid("rpcd"))["libcrypto"].is_resident, "unused ciphers must not take memory"


def test_essential_code_is_locked_first(start):
    """libcrypto alone would take most of this limit."""
    node = start(*memlock(64 * KIB, 5 * MIB), *WITHOUT_CAPABILITIES)
    for pid in conductor_pids(node).values():
        check_essential_code(pid)
    code = read_code(node.child_pid("consensus"))
    assert not code["libcrypto"].is_locked and code["libseccomp"].is_locked, "a smaller library must still be locked"


def test_conductor_works_without_the_right_to_lock_or_to_take_priority(start):
    node = start(*memlock(0, 0), *WITHOUT_CAPABILITIES)
    for name, pid in conductor_pids(node).items():
        assert not any(mapping.is_locked for mapping in read_mappings(pid)), name
    assert not re.findall(r"lvl=(?:warn|error|crit).*(?:memory|\block|priority).*", node.log_text(), re.I)
    check_io_priorities(node, BEST_EFFORT)


def test_log_is_written_in_the_real_time_class(start):
    check_io_priorities(start(), REAL_TIME)


def test_inherited_real_time_priority_is_kept(start):
    check_io_priorities(start("ionice", "--class=realtime", "--classdata=2", *WITHOUT_CAPABILITIES), "realtime: prio 2")


def test_op_node_inherits_nothing_and_no_oom_score_changes(start):
    node = start(*memlock(64 * KIB, 5 * MIB))
    op_node = node.child_pid("op-node")
    assert not any(mapping.is_locked for mapping in read_mappings(op_node))
    assert re.search(rf"Max locked memory +{64 * KIB} ", pathlib.Path(f"/proc/{op_node}/limits").read_text())
    for pid in (op_node, node.process.pid, node.child_pid("rpcd"), node.child_pid("healthd")):
        assert read_io_priority(pid) == read_io_priority(os.getpid())
    for pid in (node.process.pid, *cl.descendants(node.process.pid)):
        score = pathlib.Path(f"/proc/{pid}/oom_score_adj").read_text()
        assert score == pathlib.Path("/proc/self/oom_score_adj").read_text()
