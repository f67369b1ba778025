"""Follows "Replace a node's storage" in docs/everyday.md on every member in turn, and then relies on the payloads."""
import shutil
import time

import failures
import manual
from network import SEQUENCERS, head, need
from procedure import Procedure, execute

ANCHOR = "replace-a-nodes-storage-or-a-node-without-deploy"
# The first sequencer catches up by this many blocks, none of which reaches L1. A snapshot soon covers them.
SETTINGS = {"genesis_age": failures.LOST_BLOCKS, "batcher": 0, "el_peers": 0,
            "con_flags": "--raft.snapshot-interval=5s"}


def is_ready(stack, n):
    return execute(stack, n, ["conductorctl", "wait-ready"]).returncode == 0


def is_voter(stack, n):
    servers = stack.call(stack.leader(), "conductor_clusterMembership")["servers"]
    return any(server["id"] == f"seq-{n}" and server["suffrage"] == 0 for server in servers)


def replace_storage(stack, outcome, n):
    """Returns the seconds until the manual lets the operator continue."""
    other = (n + 1) % len(SEQUENCERS)
    need(f"seq-{other} to be ready", lambda: is_ready(stack, other), outcome.patience_s)
    storage, begin = stack.dir / manual.storage(n), time.monotonic()
    Procedure(stack, ANCHOR, "everyday.md").step("mv", [n])
    need(f"seq-{n} to be a ready voter", lambda: is_ready(stack, n) and is_voter(stack, n), outcome.patience_s)
    shutil.rmtree(f"{storage}.old")
    # Its log is shorter than a segment, so such a file can only hold payloads that it has fetched.
    outcome.require(list(storage.glob("*.kept")), f"seq-{n} has fetched no payload")
    return time.monotonic() - begin


def play(stack, outcome):
    """every member gets new storage in turn; then all clients lose 1,000 unsafe blocks, and every one returns"""
    need("enough blocks", lambda: stack.in_step() and head(0) > failures.LOST_BLOCKS, failures.CATCH_UP_S, 1)
    need("snapshots", lambda: all(list((stack.dir / manual.storage(n)).glob("*.snap")) for n in SEQUENCERS))
    leader, followers = failures.begin(stack, outcome)
    seconds = [replace_storage(stack, outcome, n) for n in (*followers, leader)]
    outcome.figures.update(ready="/".join(f"{s:.1f}" for s in seconds),
                           replacing_gap=stack.watch.stall_s(outcome.begin, time.time()))
    outcome.require(outcome.figures["replacing_gap"] <= failures.HANDOVER_MAX_S + stack.settings.block_time,
                    "the chain stood while the storage was replaced")
    outcome.require(not outcome.replaced(), "blocks were replaced together with the storage")
    failures.clients_lose_1000(stack, outcome)
