"""Plays a calm period, a transfer and a crash with large blocks, on sequencers that are in three regions."""
import collections
import json
import time

import failures
import load
from network import SEQUENCERS, block, call, head, metrics, need
from watch import longest

SETTINGS = {
    "round_trip_ms": 80, "loss_percent": 0.1, "full_blocks": 3, "da_type": "calldata",
    "con_flags": "--raft.heartbeat-timeout=500ms",  # docs/planning.md recommends this for 80 ms.
    # op-batcher's throttling would shrink the blocks, because it sets the same limit as limit_blocks().
    "batcher_flags": "--max-pending-tx=20 --throttle.unsafe-da-bytes-lower-threshold=0"}
BLOCK_MIN_BYTES = 100 * 1024
# A block takes what the pool holds when it begins, so a sender that only keeps pace leaves some blocks empty. The load
# therefore offers three large transactions per block, and the execution clients take two, which leaves a backlog.
CALLDATA_BYTES = (52_000,) * 3
BLOCK_DA_MAX_BYTES = 110_000  # op-geth estimates each of these transactions at 45,000 bytes.
FULL_BLOCKS_FIRST = 10
DOCTOR_PERIOD_S = 5
LINK_AND_LAG_CODES = {"slow_link", "log_lags", "member_lagging", "op_node_lagging", "stale_view"}
COUNTERS = {"term": "op_conductor_raft_term", "elections": "op_conductor_raft_elections_total",
            "failed": "op_conductor_commits_failed_total", "commits": "op_conductor_commit_duration_seconds_count",
            "commit_s": "op_conductor_commit_duration_seconds_sum"}


def limit_blocks():
    for n in SEQUENCERS:
        call("el", n, "miner_setMaxDASize", hex(0), hex(BLOCK_DA_MAX_BYTES))


def sizes_bytes(n, first, last):
    return [int(need(f"block {number}", lambda: block("el", n, number), 10)["size"], 16)
            for number in range(first, last + 1)]


def are_blocks_full(n):
    top = head(n)
    return top > FULL_BLOCKS_FIRST and min(sizes_bytes(n, top - FULL_BLOCKS_FIRST + 1, top)) >= BLOCK_MIN_BYTES


def read_counters():
    """Returns each counter's sum over all conductors."""
    pages = [need(f"the metrics of seq-{n}", lambda: metrics(n), 10) for n in SEQUENCERS]
    return {name: sum(page[metric] for page in pages) for name, metric in COUNTERS.items()}


def watch_doctor(stack, seconds):
    """Returns the texts of the warnings and errors on any node, by code. Raises ValueError if doctor fails."""
    texts, end = collections.defaultdict(list), time.monotonic() + seconds
    while (left_s := end - time.monotonic()) > 0:
        time.sleep(min(left_s, DOCTOR_PERIOD_S))
        for n in SEQUENCERS:
            for finding in json.loads(stack.conductorctl(n, "--json", "doctor")):
                if finding["severity"] in ("warning", "error"):
                    texts[finding["code"]].append(finding["text"])
    return texts


def calm(stack, outcome):
    leader, _ = failures.begin(stack, outcome)
    first, before, lost_before = head(leader) + 1, read_counters(), stack.distant_hosts.lost_packets()
    findings = watch_doctor(stack, stack.settings.calm_s)
    rise = {name: value - before[name] for name, value in read_counters().items()}
    sizes = sizes_bytes(leader, first, head(leader)) or [0]
    # op-node may give up on a commit that the conductor still completes.
    failed = max(round(rise["failed"]), outcome.count("commit_failed"))
    commit_ms = round(1000 * rise["commit_s"] / max(rise["commits"], 1))
    outcome.figures.update(blocks=len(sizes), smallest_kb=min(sizes) // 1000, mean_commit_ms=commit_ms,
                           failed_commits=failed, elections=round(rise["elections"]),
                           lost_packets=stack.distant_hosts.lost_packets() - lost_before,
                           calm_gap=longest(stack.watch.gaps(outcome.begin, time.time())),
                           warnings=",".join(sorted(findings)) or "none")
    outcome.require(min(sizes) >= BLOCK_MIN_BYTES,
                    f"{sum(size < BLOCK_MIN_BYTES for size in sizes)} blocks had less than {BLOCK_MIN_BYTES} bytes")
    outcome.require(commit_ms >= stack.settings.round_trip_ms, "the commits did not cross the delayed links")
    outcome.require(failed == 0, "commits failed in the calm period")
    outcome.require(rise["elections"] == rise["term"] == 0, "there was an election in the calm period")
    for code in sorted(LINK_AND_LAG_CODES & findings.keys()):
        outcome.require(False, f"doctor reported {code} {len(findings[code])} times: {findings[code][0]}")
    failures.judge(stack, outcome, failures.HANDOVER_MAX_S)


def transfer(stack, outcome):
    leader, _ = failures.begin(stack, outcome)
    error = stack.transfer()
    outcome.require(error is None, f"the transfer failed: {error}")
    if failures.takes_over(stack, outcome, (leader + 1) % len(SEQUENCERS)):
        failures.judge(stack, outcome, failures.HANDOVER_MAX_S)
    outcome.figures["transfer_gap"] = stack.watch.stall_s(outcome.begin, time.time())


def crash(stack, outcome):
    """The links are cut first, because a machine that loses power does not close its connections."""
    leader, followers = failures.begin(stack, outcome)
    with stack.distant_hosts.cut_off(leader):
        stack.power_off([leader])
        went_on = failures.goes_on(outcome, followers)
    if went_on:
        stack.start_machines([leader])
        failures.judge(stack, outcome, failures.FAILOVER_MAX_S)


def play(stack, outcome):
    """80 ms apart with 100 KB blocks: ten calm minutes, a transfer, and a crash of the leader's machine"""
    if not stack.distant_hosts:
        raise ValueError("round_trip_ms must not be 0")
    limit_blocks()
    with load.Load(stack.settings.block_time, stack.settings.full_blocks, CALLDATA_BYTES):
        for phase in calm, transfer, crash:
            need("full blocks", lambda: are_blocks_full(stack.leader()), outcome.patience_s, 1)
            phase(stack, outcome)
            if not outcome.is_whole:
                return
