"""A power cut after which all execution clients have a state that is older than any retained payload."""
import contextlib
import shutil
import signal

import cluster as cl

FILE_BLOCKS = 46  # of 1.5 MB: more than one file of the log


def power_off(c):
    for number in (signal.SIGSTOP, signal.SIGKILL):
        for n in c.nodes:
            n.kill_tree(number)


def fill_a_file(c):
    """Builds large blocks, so that the log begins another file. Payloads are pruned a file at a time."""
    for size, count in ((1_500_000, FILE_BLOCKS), (c.payload_bytes, 1)):
        for n in (n for n in c.with_op_node() if n.running()):
            n.node_call("sim_set", {"payload_bytes": size})
        c.wait_blocks(count, 60 + count * c.block_time_ms / 500)


def oldest_retained(node):
    status = node.status()
    return status["unsafe_head"]["number"] - status["kept"]["blocks"] + 1


@contextlib.contextmanager
def rederiving(c, start):
    """The clients stand on the old state inside the block. The simulated L1 holds no batches, so afterwards they get
    their safe blocks back from a copy. start(node, flags of its op-node) starts a node. Yields the last sync status."""
    def boot_at(number):
        for n in c.nodes:
            shutil.rmtree(n.dir / "node")
            shutil.copytree(n.dir / "whole", n.dir / "node")
            start(n, [f"--lose-blocks={sync['unsafe_l2']['number'] - number}"])

    old = c.head()
    fill_a_file(c)
    fill_a_file(c)
    cl.wait_for(lambda: min(map(oldest_retained, c.nodes)) > old + 10, 60 + c.block_time_ms / 5, "pruned payloads")
    sync = c.wait_sequencer().node_call("optimism_syncStatus")
    power_off(c)
    for n in c.nodes:
        shutil.copytree(n.dir / "node", n.dir / "whole")
    boot_at(old)
    yield sync
    power_off(c)
    boot_at(sync["safe_l2"]["number"])
    cl.wait_for(lambda: all((n.try_status() or {}).get("node_head") for n in c.nodes), 30, "the clients")
    power_off(c)  # with that flag, every later restart of op-node would lose blocks again
    for n in c.nodes:
        shutil.rmtree(n.dir / "whole")
        start(n, [])
