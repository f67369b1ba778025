"""Commands that an operator gives at a bad moment, or with a mistake."""
import importlib
import pathlib
import sys
import time

import failures
import faults
import genesis
import keys
import migration
import procedure
from console import Operator, name
from network import L1_ID, SEQUENCERS, block, call, hash_at, head, need, port

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "devnet"))
deploy_stand_in = importlib.import_module("deploy_stand_in")

LOST_BLOCKS = 100
SLOW_L1_S = 0.2  # This stretches the reset of op-node, and so the stall.
NEW_KEY = 2001
# Without batches and execution peers, only the conductors can bring a block back.
NO_OTHER_SOURCE = {"batcher": 0, "el_peers": 0}
UNDER_GO = migration.SETTINGS | {"batcher": 0}
NOTICES_SIGNER = {"node_flags": "--l1.runtime-config-reload-interval=2s"}


def hand_back_in_a_stall(stack, outcome):
    """all execution clients lose 100 blocks after a takeover, and the operator tries to hand back until it works"""
    m = migration.Migration(stack, outcome)
    m.enter(m.install())
    m.switch("take-over")
    kept = head(0)
    need("enough blocks", lambda: head(0) > kept + LOST_BLOCKS, 3 * LOST_BLOCKS, 1)
    stack.power_off([migration.REPLICA])
    stack.power_off(SEQUENCERS, ["node"])
    last = block("el", max(SEQUENCERS, key=head), "latest")
    for n in SEQUENCERS:
        call("el", n, "debug_setHead", hex(kept), timeout=30)
    faults.l1_far(stack, SLOW_L1_S)
    for n in SEQUENCERS:
        stack.processes.start("node", n)
    refusals = []

    def hand_back():
        leader = m.hosts.status(0)["leader"]["id"]
        if leader and name(go := m.go_leader()) != leader:  # The command's own advice, if Go leads elsewhere.
            call("moved_go", go, "conductor_transferLeaderToServer", leader,
                 f"127.0.0.1:{port('raft', int(leader[-1]))}", timeout=9)
        done = procedure.execute(stack, 0, ["conductorctl", "shadow", "hand-back"])
        refusals.append(done.stdout + done.stderr)
        return m.mode(0) == "on"

    need("the hand-back", hand_back, outcome.patience_s)
    faults.l1_far(stack, 0)
    outcome.figures["refused_for_blocks"] = sum("acknowledged blocks" in text for text in refusals)
    outcome.wait_in_step()
    outcome.require(all(hash_at("el", n, int(last["number"], 16)) == last["hash"] for n in SEQUENCERS),
                    f"the clients are at {list(map(head, SEQUENCERS))}, and lack block {int(last['number'], 16)}")
    outcome.require(outcome.figures["refused_for_blocks"], "the command never named the missing blocks")


def rewind_survives_a_restart(stack, outcome):
    """an operator discards blocks during a halt, and resumes while the only op-node without them restarts"""
    failures.begin(stack, outcome)
    op = Operator(stack, outcome)
    need("enough blocks", lambda: head(0) > 15)
    op.settle()
    n, node = op.leader, ["--node", name(op.leader)]
    op.ctl("halt")
    op.ctl("pause", *node)
    op.ctl("node", "stop", *node)
    kept = head(n) - 6
    unwanted = hash_at("el", n, head(n))
    call("el", n, "debug_setHead", hex(kept), timeout=30)
    op.ctl("node", "start", *node)
    need("the lower head", lambda: (op.status(n).get("node_head") or {}).get("number") == kept)
    time.sleep(1)
    op.ctl("adopt-head", str(kept), hash_at("el", n, kept), "--force")
    op.ctl("unpause", *node)
    time.sleep(12)  # No delay of an adoption may be left when the halt ends.
    op.ctl("node", "stop", *node)
    op.ctl("resume")
    time.sleep(3)
    op.ctl("node", "start", *node)
    need("the chain to continue", lambda: head(n) > kept + 8, outcome.patience_s)
    stack.processes.start("batcher")  # The other op-nodes leave the discarded blocks when they derive the new ones.
    outcome.wait_in_step()
    outcome.require(all(hash_at("el", other, kept + 6) != unwanted for other in SEQUENCERS),
                    "the discarded blocks are back")


def deploy_key(op, key):
    stack, flag = op.stack, f"--p2p.sequencer.key={key:064x}"

    def describe(n):
        def conductorctl(*words):
            done = procedure.execute(stack, n, ["conductorctl", *words])
            return done.returncode, done.stdout + done.stderr

        def restart():
            stack.processes.stop("con", n)
            stack.commands.client_flags[n] = flag
            stack.start_machines([n])

        return deploy_stand_in.Machine(f"127.0.0.1:{port('raft', n)}", lambda: stack.call(n, "conductor_status"),
                                       conductorctl, restart if stack.commands.client_flags.get(n) != flag else None)

    code, said, restarted = deploy_stand_in.deploy({name(n): describe(n) for n in SEQUENCERS}, wait_s=60)
    op.note(said)
    return code, len(restarted)


def change_the_key(op):
    """deploy stops a key that L1 does not name at the first host, and rolls it out once L1 does"""
    for restarts in (1, 0):
        op.require(deploy_key(op, NEW_KEY) == (1, restarts), "the wrong key did not stop at the first host")
        op.require(op.stack.leader() == op.leader, "leadership did not return")
    signer = bytes.fromhex(keys.address(NEW_KEY)[2:]).rjust(32, b"\0")
    call("l1", 0, "eth_sendRawTransaction", keys.transaction(
        keys.USER, L1_ID, 0, signer, to=bytes.fromhex(genesis.SYSTEM_CONFIG[2:]), base_gas=60_000))
    logs = [op.stack.processes.log_path("node", n) for n in SEQUENCERS]
    op.expect("the op-nodes to load the signer", lambda: all(b"p2p signer rotated" in p.read_bytes() for p in logs), 60)
    op.require(deploy_key(op, NEW_KEY) == (0, 2), "the new key did not reach the other hosts")
    for n in SEQUENCERS:
        op.ctl("transfer", name(n))
        op.ctl("wait-ready", "--publishing", "--node", name(n))
