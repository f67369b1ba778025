"""Stages the runbooks for a cluster that has lost its quorum, temporarily or permanently."""
import json
import re
import shutil
import time

import advice
import manual
import traffic
from commands import member
from failures import begin
from faults import ABOVE_CLIENTS
from network import SEQUENCERS, call, head, need, sync_status, until
from procedure import Procedure, execute
from recovery import wait_safe

NO_QUORUM = "temporary-quorum-loss"
QUORUM_LOST = "permanent-quorum-loss"
EVENTS = ["conductorctl", "events"]
WITNESSES = (3, 4)
REACTION_S = 25  # A real operator first waits for the automatic adoption, so the play must not outrun it.
RECORD_BYTES = 4096  # Records of the Raft log are padded to a multiple of this.


def wait_blocks(nodes, count):
    top = max(map(head, nodes))
    need(f"{count} more blocks", lambda: min(map(head, nodes)) >= top + count)


def destroy(stack, nodes):
    stack.power_off(nodes)
    for n in nodes:
        for what in ("con", "el") if n in SEQUENCERS else ("con",):
            shutil.rmtree(stack.dir / f"data/{what}-{n}")


# ---- temporarily ----

def lose_leader_and_follower(stack, outcome):
    leader, (survivor, other) = begin(stack, outcome)
    absent = [leader, other]
    # Dying just after a block has arrived leaves no acknowledged block that the survivor lacks.
    top = head(leader)
    need("a new block on the survivor", lambda: head(survivor) > top and head(survivor) >= head(leader), pause=0.02)
    stack.power_off(absent)
    return survivor, absent


def lose_followers_before_a_commit(stack, outcome):
    leader, absent = begin(stack, outcome)
    # A batch of the override's blocks would move the consensus head, whatever is known about the commit.
    stack.processes.kill("batcher")
    top = head(leader)
    need("a new block", lambda: head(leader) > top, pause=0.02)
    time.sleep(stack.settings.block_time * 0.6)
    # Their op-nodes keep running, because without batches they could not get the blocks that they miss.
    for n in absent:
        stack.processes.freeze("con", n)
    need("a commit that stays in the leader's log",
         lambda: (s := stack.call(leader, "conductor_status"))["last_index"] > s["commit_index"], 10)
    need("the sequencer to stop", lambda: not stack.active())
    # op-geth builds the same block again, unless it has forgotten that payload and has other transactions.
    stack.processes.stop("el", leader)
    stack.start_clients([leader])
    traffic.send(5, 16, 2)
    return leader, absent


def override(stack, outcome, procedure, lose_quorum=lose_leader_and_follower):
    """Follows the runbook up to its last step. Returns the node that sequences, and the others."""
    survivor, absent = lose_quorum(stack, outcome)
    need("the loss of the quorum", lambda: not stack.call(survivor, "conductor_status")["leader"]["id"])
    procedure.step("status", [survivor])
    status = json.loads(procedure.step("optimism_syncStatus", [survivor])[survivor])
    procedure.step("admin_startSequencer", [survivor], HASH=status["unsafe_l2"]["hash"])
    procedure.step("override", [survivor])
    if lose_quorum is lose_leader_and_follower:
        wait_safe(stack, outcome, [survivor], "during_override")
    else:
        wait_blocks([survivor], 4)
    procedure.step("pause", [])
    for n in absent:
        stack.processes.thaw("con", n)
        stack.start_machines([n])
        need("the conductor to return", lambda: stack.ask(n, "conductor_status"))
        procedure.repeat([n])

    def have_caught_up():
        return all(stack.is_fresh(sync_status(n)) for n in SEQUENCERS)

    need("all op-nodes to catch up", have_caught_up, outcome.patience_s)
    outcome.require(stack.active() == [survivor], "the survivor is not the only sequencer")
    return survivor, absent


def no_quorum(stack, outcome, procedure):
    """two machines are down and the third sequences alone; its blocks must become safe during the override"""
    survivor, _ = override(stack, outcome, procedure)
    procedure.step("unpause", [survivor])


def end_override(stack, outcome, procedure, survivor, adopt=lambda: None):
    """Ends an override without op-batcher, and waits until the cluster commits on top of its blocks."""
    top = head(survivor)
    procedure.step("unpause", [survivor])
    adopt()
    need("new commits", lambda: (stack.committed(survivor) or {}).get("number", 0) > top + 8, outcome.patience_s)
    stack.processes.start("batcher")


def commit_in_flight(stack, outcome, procedure):
    """the leader loses its quorum during a commit, and builds another block of that height under the override"""
    survivor, _ = override(stack, outcome, procedure, lose_followers_before_a_commit)
    end_override(stack, outcome, procedure, survivor)
    outcome.require("failed, and the op-nodes have another" in execute(stack, survivor, EVENTS).stdout,
                    "the failed commit was not discarded")


def other_branch(stack, outcome, procedure):
    """the same, but the leader's conductor restarts, so that nobody knows that the commit has failed"""
    def lose_quorum_and_restart(*play):
        leader, absent = lose_followers_before_a_commit(*play)
        stack.processes.stop("con", leader)
        stack.start_machines([leader])
        need("op-node to restart", lambda: (s := sync_status(leader)) and s["unsafe_l2"]["number"])
        return leader, absent

    def adopt():
        need("doctor to name a head", lambda: advice.given(stack, survivor), outcome.patience_s, 1)
        leader = need("a leader", stack.leaders)[0]
        text = " ".join(procedure.step("doctor", [leader])[leader].split())
        number, block_hash = re.search(r"adopt-head (\d+) (0x[0-9a-f]{64})", text).groups()
        procedure.step("adopt-head", [leader], NUMBER=number, HASH=block_hash)

    first = Procedure(stack, NO_QUORUM)
    survivor, _ = override(stack, outcome, first, lose_quorum_and_restart)
    end_override(stack, outcome, first, survivor, adopt)


def different_heads(stack, outcome, procedure):
    """an override ends while every op-node has a different head"""
    first = Procedure(stack, NO_QUORUM)
    survivor, others = override(stack, outcome, first)
    if stack.call(survivor, "conductor_status")["role"] == "leader":
        stack.conductorctl(survivor, "transfer", *member(others[0]))
    # Without batches and gossip, the other op-nodes cannot catch up.
    stack.processes.kill("batcher")
    for n in others:
        for peer in set(SEQUENCERS) - {n}:
            call("node", n, "opp2p_blockPeer", stack.commands.peer_ids[peer])
            call("node", n, "opp2p_disconnectPeer", stack.commands.peer_ids[peer])
        wait_blocks([survivor], 4)
    try:
        first.step("unpause", [survivor])
        outcome.require(False, "unpause has not refused")
    except ValueError as refusal:
        outcome.require("from outside this cluster" in str(refusal), str(refusal))
    need("op-node to restart", lambda: not stack.active() and (s := sync_status(survivor)) and s["unsafe_l2"]["number"])
    outcome.require(len(set(map(head, SEQUENCERS))) == len(SEQUENCERS), "two op-nodes have the same head")
    time.sleep(REACTION_S)
    top = json.loads(procedure.step("optimism_syncStatus", [survivor])[survivor])["unsafe_l2"]
    name, address = member(survivor)
    procedure.step("transfer", [survivor], NAME=name, ADDRESS=address)
    procedure.step("adopt-head", [survivor], NUMBER=top["number"], HASH=top["hash"])
    procedure.step("unpause", [survivor])
    for n in others:
        for peer in set(SEQUENCERS) - {n}:
            call("node", n, "opp2p_unblockPeer", stack.commands.peer_ids[peer])
        call("node", n, "opp2p_connectPeer", stack.commands.peer_address(survivor), timeout=30)


# ---- permanently ----

def log_end(text):
    found = [re.search(rf"\b{word} (\d+)", text) for word in ("term", "entry")]
    if not all(found):
        raise ValueError(f"force-new-cluster does not show the last term and entry: {text}")
    return [int(match[1]) for match in found]


def force_new_cluster(stack, outcome, procedure, survivors, unlisted=()):
    """Returns the height of the newest block that a survivor had."""
    procedure.step("systemctl stop", survivors)
    top = max(map(head, survivors))
    shown = procedure.step("--dry-run", survivors)
    chosen = max(survivors, key=lambda n: log_end(shown[n]))
    procedure.step("force-new-cluster", [chosen])
    procedure.step("systemctl start", survivors)

    def newest_head():
        status = stack.call(chosen, "conductor_status")
        return status["leader_ready"] and (block := status["node_head"]) and block["number"] >= top and block

    newest = need("the chosen op-node to have the newest block", newest_head)
    outcome.figures["log_behind"] = newest["number"] - stack.committed(chosen)["number"]
    outcome.require(outcome.figures["log_behind"] > 0, "op-node is not ahead of the log")
    procedure.step("adopt-head", [chosen], NUMBER=newest["number"], HASH=newest["hash"])
    procedure.step("mv", [n for n in survivors if n != chosen])
    procedure.step("unpause", [chosen])
    wait_safe(stack, outcome, [chosen], "alone")
    stack.start_clients(SEQUENCERS)
    procedure.step("systemctl start", [n for n in (*SEQUENCERS, *unlisted) if n != chosen])
    procedure.step("add-voter", [])
    for name, address in map(member, unlisted):
        procedure.repeat([chosen], NAME=name, ADDRESS=address)
    return top


def quorum_lost(stack, outcome, procedure):
    """three of five voters are destroyed; the two survivors' logs are behind their op-nodes"""
    # With only three voters there would be no second survivor to compare and to reset.
    stack.commands.witnesses.update(WITNESSES)
    for n in WITNESSES:
        stack.pki("issue", f"seq-{n}")
        stack.processes.start("con", n)
        need("the witness", lambda: stack.ask(n, "conductor_status"))
        stack.call(stack.leader(), "conductor_addServerAsVoter", *member(n), 0, timeout=30)
    leader, survivors = begin(stack, outcome)
    for n in survivors:
        stack.processes.freeze("con", n)
        wait_blocks(survivors, 2)
    destroy(stack, [leader, *WITNESSES])
    need("gossip to arrive", lambda: len(set(map(head, survivors))) == 1)
    # A thawed conductor would still read the missing entries from its sockets.
    stack.power_off(survivors, ABOVE_CLIENTS)
    stack.start_machines(survivors)
    need("the survivors", lambda: all(map(sync_status, survivors)))
    return force_new_cluster(stack, outcome, procedure, survivors, WITNESSES)


def machines_return(stack, outcome, procedure):
    """two machines are given up for lost, and boot after the recovery; their op-nodes cannot cross the gap"""
    def halts(n):
        return ((stack.ask(n, "conductor_status") or {}).get("halt") or {}).get("cause") == "superseded"

    survivor, lost = lose_leader_and_follower(stack, outcome)
    stack.processes.kill("batcher")  # The old cluster must not learn of the new blocks from L1.
    recovery = Procedure(stack, QUORUM_LOST)
    for keyword, is_needed in (("stop", True), ("--dry-run", False), ("force-new-cluster", True), ("start", True),
                               ("adopt-head", False), ("mv", False), ("unpause", True)):
        recovery.step(keyword, [survivor] if is_needed else [])
    wait_blocks([survivor], 5)
    starts = outcome.count("started", lost)
    stack.start_machines(lost)
    need("the old cluster to halt", lambda: all(map(halts, lost)), 60)
    time.sleep(REACTION_S)
    outcome.require(outcome.count("started", lost) == starts, "the old cluster has started a sequencer")
    outcome.require("superseded" in procedure.step("doctor", [survivor, lost[0]])[lost[0]], "doctor does not say so")
    procedure.step("mv", lost)
    procedure.step("start", lost)
    procedure.step("add-voter", [])
    for name, address in map(member, lost):
        procedure.repeat([survivor], NAME=name, ADDRESS=address)
    stack.resume_batches()


def restore(stack, outcome, procedure):
    """all Raft storage is lost; one node is restored from an older backup and founds a new cluster"""
    _, (n, _) = begin(stack, outcome)
    procedure.step("backup", [n])
    wait_safe(stack, outcome, SEQUENCERS, "after_backup")
    stack.power_off(SEQUENCERS, ABOVE_CLIENTS)
    for lost in SEQUENCERS:
        shutil.rmtree(stack.dir / manual.storage(lost))
    procedure.step("restore", [n])
    return force_new_cluster(stack, outcome, Procedure(stack, QUORUM_LOST), [n])


# ---- through lost log tails ----

def cut_log_tails(stack, nodes):
    """Kills all conductors. These nodes return without their last log record."""
    stack.power_off(SEQUENCERS, ABOVE_CLIENTS)
    for n in nodes:
        with max((stack.dir / manual.storage(n)).glob("*.log")).open("r+b") as log:
            log.truncate((len(log.read().rstrip(b"\0")) - 1) // RECORD_BYTES * RECORD_BYTES)
    stack.start_machines(nodes)
    need("the nodes to detect the loss", lambda: all(
        (stack.ask(n, "conductor_status") or {}).get("lost_index") and sync_status(n) for n in nodes))
    if until(stack.leaders, 5):
        raise ValueError("nodes with lost log tails elected a leader")


def lost_log_tail(stack, outcome, procedure):
    """two nodes lose their log tails, twice: first the third node returns, then it is destroyed"""
    leader, followers = begin(stack, outcome)
    cut_log_tails(stack, followers)
    for n, text in procedure.step("doctor", followers).items():
        outcome.require(f"seq-{leader}" in text, f"doctor on seq-{n} does not name the awaited node")
    procedure.step("systemctl start", [leader])
    wait_safe(stack, outcome, SEQUENCERS, "after_return")
    need("the nodes to be in step", stack.in_step, outcome.patience_s)
    outcome.require(not outcome.replaced(), "blocks were lost although the awaited node returned")
    cut_log_tails(stack, followers)
    destroy(stack, [leader])
    top = max(map(head, followers))
    procedure.step("accept-loss", followers)
    wait_safe(stack, outcome, followers, "after_loss")
    stack.start_machines([leader])
    return top
