"""The kinds of fault. Each is a context manager that injects the fault on entry and repairs it on exit."""
import collections
import contextlib
import functools

from network import SEQUENCERS, ask, call, head, sync_status, until
from stack import MACHINE

L1_DELAY_S = 1.5
DERIVATION_MAX_S = 120

# inject(stack, leader, step) yields a dictionary of additional results. A shared fault affects all sequencers.
# A fault without a repair ends by itself, however long the step lasts.
Kind = collections.namedtuple("Kind", "inject is_shared text has_repair")


def crash(stack, leader, step, parts, offset=0):
    n = (leader + offset) % len(SEQUENCERS)
    stack.power_off([n], parts)
    yield {}
    stack.start_machines([n])


def hang(stack, leader, step, part):
    stack.processes.freeze(part, leader)
    yield {}
    stack.processes.thaw(part, leader)


def break_signers(stack, leader, step, fault, nodes=None):
    for n in nodes or [leader]:
        stack.signers[n].fault = fault
    yield {}
    for signer in stack.signers.values():
        signer.fault = None


def delay_blocks(stack, leader, step, every=1, nodes=None):
    for n in nodes or [leader]:
        stack.engine_proxies[n].every = every
        stack.engine_proxies[n].delay_s = step.delay_s
    yield {}
    for proxy in stack.engine_proxies.values():
        proxy.delay_s = 0


def empty_blocks(stack, leader, step):
    results = {}
    call("node", leader, "admin_setRecoverMode", True, timeout=10)
    yield results
    results["pending"] = int(call("el", leader, "txpool_status", timeout=10)["pending"], 16)
    ask("node", leader, "admin_setRecoverMode", False, timeout=10)


def slow_l1(stack, leader, step):
    stack.beacon.gates.update(dict.fromkeys(SEQUENCERS, L1_DELAY_S))
    yield {}
    stack.beacon.gates.clear()


def late_batch(stack, leader, step):
    def safe_head():
        return min(status["safe_l2"]["number"] if status else 0 for status in map(sync_status, SEQUENCERS))

    top = head(leader)
    results = {"backlog": top - safe_head()}
    stack.processes.start("batcher")
    yield results
    # Otherwise the batch would be derived during the next fault.
    results["derived"] = until(lambda: safe_head() >= top, DERIVATION_MAX_S, 1)
    stack.processes.kill("batcher")


def transfer(stack, leader, step):
    error = stack.transfer()
    yield {"refusal": error and str(error)}


def kind(text, function, is_shared=False, has_repair=True, **options):
    return Kind(functools.partial(contextlib.contextmanager(function), **options), is_shared, text, has_repair)


KINDS = {
    "transfer": kind("An operator transfers leadership to the next node.", transfer, has_repair=False),
    "crash_node": kind("The leader's op-node is killed.", crash, parts=["node"]),
    "crash_client": kind("The leader's execution client is killed.", crash, parts=["el"]),
    "crash_conductor": kind("The leader's conductor is killed.", crash, parts=["con"]),
    "crash_machine": kind("All programs of the leader are killed.", crash, parts=MACHINE),
    "crash_follower": kind("All programs of a follower are killed.", crash, parts=MACHINE, offset=1),
    "hang_node": kind("The leader's op-node gets SIGSTOP.", hang, part="node"),
    "hang_client": kind("The leader's execution client gets SIGSTOP.", hang, part="el"),
    "hang_conductor": kind("The leader's conductor gets SIGSTOP.", hang, part="con"),
    "signer_error": kind("The leader's signer returns errors.", break_signers, fault="error"),
    "signer_wrong_key": kind("The leader's signer uses a wrong key.", break_signers, fault="wrong_key"),
    "signer_hang": kind("The leader's signer does not respond.", break_signers, fault="hang"),
    "slow_engine": kind("Every block takes --delay longer, on the leader only.", delay_blocks),
    "empty_blocks": kind("The leader's op-node is in recover mode and ignores the transaction pool.", empty_blocks),
    "heavy_blocks": kind("Every tenth block takes --delay longer.", delay_blocks, True, every=10, nodes=SEQUENCERS),
    "slow_blocks": kind("Every block takes --delay longer.", delay_blocks, True, nodes=SEQUENCERS),
    "slow_l1": kind(f"Each L1 request of a sequencer takes {L1_DELAY_S} s longer.", slow_l1, True),
    "late_batch": kind("op-batcher starts and submits all unsafe blocks at once.", late_batch, True, False),
    "all_signers": kind("All signers return errors.", break_signers, True, fault="error", nodes=SEQUENCERS),
}
# A planned transfer is not a fault, so it does not count towards the budget for single-node faults.
SINGLE_NODE = [name for name in KINDS if not KINDS[name].is_shared and name != "transfer"]
SHARED = [name for name in KINDS if KINDS[name].is_shared]
