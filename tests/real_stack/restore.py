"""Follows "Restore an execution client from a snapshot" in docs/everyday.md, while the chain continues."""
import contextlib
import shutil
import time

import procedure
from console import name
from network import SEQUENCERS, block, hash_at, head, need
from operations import leads

# Without execution peers, only L1 and the conductor can supply the missing blocks.
SETTINGS = {"el_peers": 0}
SAFE_BLOCKS = 20
UNBATCHED_BLOCKS = 80  # This is more than gossip (60 s) or the Raft state (64 blocks) can supply.
READY_TRIES = 3


def conductorctl(op, n, *words):
    """Runs the command on node n, and returns its exit code."""
    return procedure.execute(op.stack, n, ["conductorctl", *words]).returncode


def step(op, n, *words):
    if code := conductorctl(op, n, *words):
        raise ValueError(f"'{' '.join(words)}' exits with {code} on {name(n)}")


def safe_head(n):
    return int((block("el", n, "safe") or {"number": "-1"})["number"], 16)


@contextlib.contextmanager
def client_stopped(op, n):
    """These are the manual's steps before and after the one that replaces the data."""
    step(op, n, "drain", name(n))
    step(op, n, "node", "stop")
    op.stack.processes.stop("el", n)
    yield
    op.stack.start_clients([n])
    op.outcome.figures["behind"] = max(map(head, SEQUENCERS)) - head(n)
    begin = time.time()
    step(op, n, "node", "start")
    step(op, n, "undrain", name(n))
    if all(conductorctl(op, n, "wait-ready") for _ in range(READY_TRIES)):
        raise TimeoutError(f"{name(n)} did not become ready")
    op.outcome.figures["ready"] = time.time() - begin
    # A node is ready once its head is within the unsafe interval. It replays the remaining blocks before it sequences.
    lag_s = (max(map(head, SEQUENCERS)) - head(n)) * op.stack.settings.block_time
    op.require(lag_s <= op.stack.settings.unsafe_interval, f"wait-ready succeeded {lag_s} s behind the chain")


def restore(op):
    """the leader's execution client gets an older copy of its data, catches up and leads again"""
    stack, n, other = op.stack, op.leader, op.asked
    data, snapshot = stack.dir / f"data/el-{n}", stack.dir / "data/snapshot"
    need("a safe block", lambda: safe_head(n) > 0, op.outcome.patience_s)
    with client_stopped(op, n):
        stack.run("cp", "-a", "--sparse=always", data, snapshot)
        copied = head(other)
    op.ctl("transfer", name(n))
    leads(op, n)

    need("safe blocks after the snapshot", lambda: safe_head(n) >= copied + SAFE_BLOCKS, op.outcome.patience_s)
    stack.processes.kill("batcher")
    last = head(n) + UNBATCHED_BLOCKS
    need("blocks that are not on L1", lambda: head(n) >= last, UNBATCHED_BLOCKS + op.outcome.patience_s)
    with client_stopped(op, n):
        shutil.rmtree(data)
        snapshot.rename(data)
    op.require(op.outcome.figures["behind"] >= SAFE_BLOCKS + UNBATCHED_BLOCKS, "the snapshot lacked too few blocks")
    op.require(hash_at("el", n, last) == hash_at("el", other, last), "the restored client has other blocks")
    op.ctl("transfer", name(n))
    leads(op, n)
    step(op, n, "wait-ready", "--publishing")
    # op-batcher stays off until the runner's last step, which checks that L1 derives these blocks. Its first batch is
    # so large that deriving it can starve the leader's sequencer, whether or not a node was restored.
