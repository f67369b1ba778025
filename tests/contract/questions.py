"""The questions, in their order. Each part begins where the one before has ended."""
import concurrent.futures
import copy
import time

from conductor import number_of
from interview import CLOSED, PATIENCE_S
from stages import PEER, SUBJECT, network

PEER_BLOCKS = 10
WRONG_HASH = "0x" + "11" * 32
RETRY_S = 2  # op-node waits a second for its conductor, and then another one
L1_DELAY_S = 0.25


def post(i, question, number):
    answer = i.say("admin_postUnsafePayload", i.blocks[number])
    i.see(f"post {number}, {question}", lambda: [answer, i.heads()])


def start(i):
    return i.say("admin_startSequencer", i.latest()["hash"])


def large_request(i, size):
    """On a busy machine it may take longer than the client allows."""
    answers = (i.say("admin_conductorEnabled", size=size) for _ in range(5))
    return next((answer for answer in answers if answer != CLOSED), CLOSED)


def let_the_peer_build(i):
    i.stage.start(PEER)
    network.need("the peer's head", lambda: i.call("optimism_syncStatus", n=PEER)["unsafe_l2"]["timestamp"], 60)
    i.call("admin_startSequencer", i.latest(PEER)["hash"], n=PEER)
    network.need("the peer's blocks", lambda: len(i.blocks) >= PEER_BLOCKS, 60, 0.01)
    i.call("admin_stopSequencer", n=PEER)
    i.stage.kill(PEER)  # so the subject gets these blocks only from us


def identity(i):
    i.stage.start(SUBJECT)
    i.note("userAgent in opp2p_self", i.call("opp2p_self")["userAgent"])
    i.note("optimism_version begins with v", i.call("optimism_version").startswith("v"))
    i.note("its variables enable the conductor", i.say("admin_conductorEnabled"))
    i.note("with its variables it sequences at once", i.say("admin_sequencerActive"))
    for mib in 5, 10:
        i.note(f"a request of {mib} MiB", large_request(i, mib << 20))
        i.note(f"a request of {mib} MiB and a byte", large_request(i, (mib << 20) + 1))


def new_chain(i):
    i.see("new chain", i.heads)
    answer = i.say("admin_resetDerivationPipeline")
    i.see("new chain: reset", lambda: [answer, i.heads()])
    i.note("new chain: start", start(i))
    i.see("new chain: it builds", lambda: bool(i.conductor.accepted))
    i.restart(wipe=True)
    i.conductor.accepted.clear()
    time.sleep(i.stage.settle_s)


def posted_blocks(i):
    post(i, "the first", 1)
    post(i, "the next", 2)
    post(i, "the head again", 2)
    post(i, "an old one", 1)
    post(i, "the newest once more", 2)
    post(i, "after a gap", 4)
    post(i, "into the gap", 3)
    post(i, "after the gap was filled", 4)
    i.note("3 and 4 by the Engine API", [i.new_payload(3), i.new_payload(4), i.choose_fork(4)])
    i.see("after 3 and 4 by the Engine API", i.heads)
    post(i, "the one after that", 5)


def engine_api(i):
    i.note("newPayload with a wrong secret", i.new_payload(6, secret=bytes(32)))
    i.note("newPayload 8, after a gap", i.new_payload(8))
    i.note("newPayload 6", i.new_payload(6))
    i.see("after newPayload 6", i.heads)
    i.note("forkchoiceUpdated 6", i.choose_fork(6))
    i.see("after forkchoiceUpdated 6", i.heads)
    answer = i.say("admin_resetDerivationPipeline")
    i.see("reset after forkchoiceUpdated 6", lambda: [answer, i.heads()])


def restart_and_wrong_hash(i):
    i.restart()
    i.see("restart", i.heads)
    post(i, "the head after a restart", 6)
    wrong = copy.deepcopy(i.blocks[7])
    wrong["executionPayload"]["blockHash"] = WRONG_HASH
    answer = i.say("admin_postUnsafePayload", wrong)
    i.see("post 7 with a wrong hash", lambda: [answer, i.heads()])
    post(i, "after the wrong one", 7)
    i.restart()
    time.sleep(i.stage.settle_s)
    for number in range(7, max(i.blocks) + 1):
        i.call("admin_postUnsafePayload", i.blocks[number])
        network.until(lambda: i.has(i.blocks[number], SUBJECT), i.stage.settle_s, 0.02)
    network.need("the peer's last block", lambda: i.has(i.blocks[max(i.blocks)], SUBJECT), PATIENCE_S, 0.02)


def slow_l1(i):
    def seconds(_=None):
        begin = time.monotonic()
        i.say("optimism_syncStatus")
        return time.monotonic() - begin

    def trips(callers):
        with concurrent.futures.ThreadPoolExecutor(callers) as pool:
            return int(max(pool.map(seconds, range(callers))) / L1_DELAY_S)

    i.stage.slow_l1(L1_DELAY_S)
    i.see("round trips to L1 for a status, alone and for two at once",
          lambda: [min(trips(callers) for _ in range(i.stage.samples)) for callers in (1, 2)])
    i.stage.slow_l1(0)


def start_and_stop(i):
    i.stage.start(PEER)
    i.stage.connect()
    i.note("stop while stopped", i.say("admin_stopSequencer"))
    i.conductor.leads = False
    i.note("start on a follower", [start(i), i.say("admin_sequencerActive")])
    i.say("admin_stopSequencer")
    i.conductor.leads = True
    i.note("start with a wrong hash", [i.say("admin_startSequencer", WRONG_HASH), i.say("admin_sequencerActive")])
    i.say("admin_stopSequencer")
    i.note("start", [start(i), i.say("admin_sequencerActive")])
    i.note("start again", start(i))
    network.need("a block that gossip will carry", lambda: i.conductor.accepted and
                 time.time() - int(i.latest()["timestamp"], 16) < i.stage.gossip_age_s / 20, 120, 0.02)
    i.note("stop", [i.say("admin_stopSequencer"), i.say("admin_sequencerActive")])
    for _, envelope in sorted(i.conductor.accepted.items()):
        i.call("admin_postUnsafePayload", envelope, n=PEER)
    network.need("the peer to catch up", lambda: i.latest(PEER)["hash"] == i.latest()["hash"], 60, 0.02)


def hanging_conductor(i):
    index, head = i.conductor.set("hangs"), int(i.latest()["number"], 16)
    start(i)
    index = i.first_commit(index, head)
    block = i.conductor.commits[index]
    i.note("commit hangs: the block is inserted", i.has(block, SUBJECT))
    time.sleep(RETRY_S)
    i.see("commit hangs: it tries again", lambda: len(i.conductor.commits) > index + 1)
    i.note("commit hangs: the block is gossiped", i.has(block, PEER))
    i.see("commit hangs: admin_sequencerActive", lambda: i.say("admin_sequencerActive"))
    i.note("commit hangs: a status comes", "unsafe_l2" in i.say("optimism_syncStatus"))

    i.conductor.set("refuses")
    i.see("commit refused: the block is gossiped", lambda: i.has(block, PEER))
    i.see("commit refused: it goes on to the next block", lambda: number_of(i.conductor.commits[-1]) > number_of(block))
    i.see("commit refused: stop", lambda: i.say("admin_stopSequencer"))
    i.note("commit refused: it is active after the stop", i.say("admin_sequencerActive"))
    time.sleep(i.stage.settle_s)
    index = len(i.conductor.commits)
    i.see("commit refused: commits go on after the stop", lambda: len(i.conductor.commits) > index)
    i.conductor.set("accepts")
    i.see("commit accepted at last: that block is inserted", lambda: i.has(block, SUBJECT))


def override(i):
    i.conductor.leads = False
    i.note("override", [i.say("admin_overrideLeader"), "conductor_overrideLeader" in i.conductor.methods])
    i.note("override: start on a follower", start(i))
    i.conductor.leads = True
    index, before = len(i.conductor.commits), i.latest()["hash"]
    start(i)
    network.need("a block", lambda: i.latest()["hash"] != before, PATIENCE_S, 0.02)
    i.see("override: commits go on", lambda: len(i.conductor.commits) > index)


def gap_after_a_restart(i):
    i.stage.kill(PEER)
    i.restart(wipe=True)
    time.sleep(i.stage.settle_s)
    post(i, "to an empty client", 3)
    post(i, "below that", 1)
    i.note("1 to 3 by the Engine API", [*map(i.new_payload, (1, 2, 3)), i.choose_fork(3)])
    i.see("after 1 to 3 by the Engine API", i.heads)
    if "safe zero" in i.heads():  # it is still syncing
        i.conductor.set("refuses")
        i.note("start after 1 to 3 by the Engine API", start(i))
        i.say("admin_stopSequencer")
    post(i, "on top of those", 4)


PARTS = (let_the_peer_build, identity, new_chain, posted_blocks, engine_api, restart_and_wrong_hash, slow_l1,
         start_and_stop, hanging_conductor, override, gap_after_a_restart)
