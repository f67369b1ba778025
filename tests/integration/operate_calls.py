"""conductor_onMember: every member can be reached from every other, and a call to one that is gone ends soon."""
import concurrent.futures
import json
import signal
import socket
import time

import pytest

from support import cl, freeze

pytestmark = pytest.mark.sanitizers

NOT_REACHED = -32010
ON = "conductor_onMember"


def refusal(node, *params):
    try:
        result = node.call(ON, *params)
    except cl.RpcError as e:
        return e
    raise AssertionError(f"{params} on {node.name} was answered with {result}")


def expect_refusal(node, code, text, *params):
    e = refusal(node, *params)
    assert e.code == code and text in str(e), f"{params}: {e.code} {e}"


def reaches(node, other):
    try:
        return node.call(ON, other.name, "conductor_events", [None, 1])["node"] == other.name
    except cl.RpcError:
        return False


def requests(node):
    return [e for e in node.call("conductor_events", None, 1000)["events"] if e["kind"] == "operator"]


def answers_are_unchanged(c, lead, first, second):
    for node in c.nodes:
        for other in c.nodes:
            cl.wait_for(lambda: reaches(node, other), 5, f"{node.name} to reach {other.name}")
        assert node.call(ON, "", "conductor_leader") is True
        assert node.call(ON, first.name, "conductor_leader", None) is False
    try:
        second.call("conductor_removeServer", "nobody", 0)
        raise AssertionError("a follower has removed a member")
    except cl.RpcError as direct:
        passed = refusal(first, second.name, "conductor_removeServer", ["nobody", 0])
        assert (passed.code, str(passed)) == (direct.code, str(direct)), passed
    expect_refusal(first, -32602, "want a limit", second.name, "conductor_events", [0, 0])
    expect_refusal(first, -32602, "non-array", second.name, "conductor_events", {})
    expect_refusal(first, -32602, "longer than", second.name, "conductor_restartWorker", ["x" * 3000])
    expect_refusal(first, -32602, "too long", second.name, "conductor_restartWorker", ["x" * 1950])
    expect_refusal(first, -32601, "does not exist", second.name, "conductor_nothing")
    expect_refusal(first, NOT_REACHED, "not a member", "nobody", "conductor_leader")
    for method in (ON, "conductor_commitUnsafePayload", "conductor_nodeLogs", "conductor_latestUnsafePayload",
                   "optimism_syncStatus"):
        for name in (first.name, lead.name):
            expect_refusal(first, -32602, "is not passed on", name, method)


def commands_say_who_asked(first, second):
    assert first.call(ON, second.name, "conductor_pause") is None
    assert second.call("conductor_paused") and not first.call("conductor_paused")
    event = requests(second)[-1]
    assert event["by"] == f"no token from 127.0.0.1 via {first.name}" and event["by"] in event["what"], event
    second.call(ON, second.name, "conductor_resume")
    assert requests(second)[-1]["by"] == "no token from 127.0.0.1"


def large_answers(lead, first, second):
    for i in range(400):
        refusal(first, second.name, "conductor_restartWorker", [f"{i:0120}"])
    direct = second.call("conductor_events", None, 1000)["events"]
    assert len(json.dumps(direct)) > 200_000, len(json.dumps(direct))
    params = [direct[10]["sequence"], len(direct) - 11]
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        for answer in pool.map(lambda _: lead.call(ON, second.name, "conductor_events", params), range(16)):
            assert answer["events"] == direct[11:]


def a_member_hangs(first, second):
    pids = [second.process.pid, *cl.descendants(second.process.pid)]
    for pid in pids:
        freeze(pid)
    start = time.monotonic()
    try:
        expect_refusal(first, NOT_REACHED, "was not sent", second.name, "conductor_pause")
        assert time.monotonic() - start < 5
    finally:
        for pid in reversed(pids):
            cl.send_signal(pid, signal.SIGCONT)
    cl.wait_for(lambda: reaches(first, second), 20, "the member to answer again")
    assert not second.call("conductor_paused"), "a member has carried out an old command when it woke up"


def the_leader_dies_in_a_call(lead, first, second):
    """The leader waits for a new member that accepts its connection and says nothing."""
    with socket.create_server(("127.0.0.1", 0)) as silent, concurrent.futures.ThreadPoolExecutor(1) as pool:
        silent.settimeout(10)
        params = ["new", f"127.0.0.1:{silent.getsockname()[1]}", 0]
        call = pool.submit(refusal, first, lead.name, "conductor_addServerAsVoter", params)
        with silent.accept()[0]:
            lead.kill_tree()
        e = call.result(5)
    assert e.code == NOT_REACHED and "may or may not" in str(e), e
    expect_refusal(first, NOT_REACHED, "not connected", lead.name, "conductor_leader")
    assert reaches(first, second)


def test_calls(clusters):
    with clusters.running(block_time_ms=500, payload_bytes=1000) as c:
        lead = c.wait_sequencer()
        first, second = (n for n in c.nodes if n is not lead)
        answers_are_unchanged(c, lead, first, second)
        commands_say_who_asked(first, second)
        large_answers(lead, first, second)
        a_member_hangs(first, second)
        lead = c.wait_sequencer()
        first, second = (n for n in c.nodes if n is not lead)
        the_leader_dies_in_a_call(lead, first, second)
        second.stop()
        cl.wait_for(lambda: not first.call("conductor_leaderWithID")["id"], 15, "the last member to know no leader")
        expect_refusal(first, NOT_REACHED, "no leader", "", "conductor_leader")
        assert reaches(first, first)
        lead.start()
        second.start()
        c.wait_sequencer(30)
        c.wait_blocks(2, 20)
