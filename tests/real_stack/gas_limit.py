"""The leader's machine dies while every block is filled with calldata up to the gas limit."""
import statistics
import time

import failures
import load
import replica_nodes
import replicas
from beacon import in_background
from comparison.observers import ReplicaChain
from network import SEQUENCERS, block, hash_at, need
from watch import longest, pauses

# Without op-batcher and execution peers, only the conductors can supply a block that was not gossiped.
SETTINGS = {"gas_limit": 60_000_000, "block_time": 2, "batcher": 0, "el_peers": 0, "signer": 1, "full_blocks": 1,
            "more_replicas": "role_alone", "da_type": "calldata", "batcher_flags": "--max-pending-tx=20"}
REPLICA = replica_nodes.NODES["role_alone"]
CALLDATA_BYTES = 50_000
# Jovian limits a block's compressed size too. With more random bytes, a block would reach that limit first.
RANDOM_SHARE = 0.04
FULL_SHARE = 0.9
CRASHES, TRIES = 3, 6
FULL_BEFORE_CRASH = 3


def is_full(header):
    return int(header["gasUsed"], 16) >= FULL_SHARE * int(header["gasLimit"], 16)


def crash(stack, outcome, replica):
    """Kills the leader's machine between a commit and its gossip. Returns that block, as the replica has it."""
    need("full blocks", lambda: stack.in_step() and all(map(is_full, replica.chain[-FULL_BEFORE_CRASH:])),
         outcome.patience_s)
    leader, last = stack.leader(), {}
    followers = [n for n in SEQUENCERS if n != leader]

    def power_off():
        last.update(stack.call(leader, "conductor_status")["unsafe_head"])
        stack.power_off([leader])

    begin = time.time()
    replicas.instead_of_signing(stack, leader, power_off)
    need("the replica to follow the next leader", lambda: len(replica.chain) > last["number"] + 2, outcome.patience_s)
    end, header = time.time(), replica.chain[last["number"]]
    for n in *followers, REPLICA:
        outcome.require(hash_at("el", n, last["number"]) == last["hash"], f"seq-{n} lacks block {last['number']}")
    gap_s, replica_gap_s = stack.watch.stall_s(begin, end), longest(pauses(replica.arrivals[:], begin, end))
    print(f"   block {last['number']}: {int(header['gasUsed'], 16):,} gas, {int(header['size'], 16):,} bytes; longest "
          f"gap: sequencers={gap_s:.1f} replica={replica_gap_s:.1f}")
    limit_s = failures.FAILOVER_MAX_S + stack.settings.block_time
    outcome.require(gap_s <= limit_s, f"more than {limit_s} s without a higher block")
    outcome.require(replica_gap_s <= gap_s + replicas.EXTRA_STALL_MAX_S, f"the replica stood for {replica_gap_s:.1f} s")
    stack.start_machines([leader])
    return header


def play(stack, outcome):
    """blocks at the gas limit survive the death of the leader's machine, and reach a replica"""
    failures.begin(stack, outcome)
    replica = ReplicaChain(block("el", REPLICA, 0), REPLICA)
    in_background(replica.follow)
    count = stack.settings.gas_limit // load.gas_of(CALLDATA_BYTES)
    survivors = []
    with load.Load(stack.settings.block_time, 0, (CALLDATA_BYTES,) * count, RANDOM_SHARE):
        # A block that the execution client had too little time to fill proves nothing.
        while len(survivors) < TRIES and sum(map(is_full, survivors)) < CRASHES:
            survivors.append(crash(stack, outcome, replica))
    full = list(filter(is_full, replica.chain))
    outcome.figures.update(crashes=len(survivors), full_blocks=len(full),
                           mgas=statistics.mean(int(b["gasUsed"], 16) for b in full) / 1e6,
                           block_kb=round(statistics.mean(int(b["size"], 16) for b in full) / 1000))
    outcome.require(sum(map(is_full, survivors)) == CRASHES, "too few crashes followed a full block")
    if outcome.wait_in_step():
        outcome.require(not outcome.replaced() and not replica.replaced, "acknowledged blocks were replaced")
