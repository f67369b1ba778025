"""conductorctl batcher and doctor's findings about op-batcher, with stand-ins for op-batcher."""
import http.client
import json
import signal

import pytest

from operate_discover import Described
from support import cl

# A channel never closes by itself, so only a flush makes blocks safe.
LONG_CHANNEL = 1000


def findings(node):
    found = json.loads(node.ctl("doctor", "--json", code=None))
    return {f["code"]: f for f in found if f["code"].startswith("batcher_") or f["code"] == "member_unpolled"}


def wait_finding(node, code, words="", timeout=30):
    def look():
        found = findings(node).get(code)
        return found and words in found["text"] and found

    return cl.wait_for(look, timeout, f"{code} with {words!r} on {node.name}", 0.2)


def shown(node):
    return json.loads(node.ctl("batcher", "--json"))


def send(node, verb, path, body=None, **headers):
    connection = http.client.HTTPConnection(node.host, node.rpc_port, timeout=10)
    try:
        connection.request(verb, path, body, {"Content-Type": "application/json", **headers})
        return connection.getresponse().status
    finally:
        connection.close()


def test_commands_control_a_managed_op_batcher(clusters):
    with clusters.running(block_time_ms=500, l1_rpc=True, batchers={"channel_duration": LONG_CHANNEL}) as c:
        lead, first = c.wait_sequencer(), c.batchers.wait_holder()
        asked = next(n for n in c.nodes if n is not lead)
        cl.wait_for(lambda: (now := shown(asked))["loaded_number"] and now["account"], 30, "a block and the balance")
        assert f"running on {first.name}" in asked.ctl("batcher")
        assert f"op-batcher: running on {first.name}" in asked.ctl("status")
        described = Described(lead)
        described.call(lead, "conductor_status")
        assert {"Batcher", "BatcherAccount", "BatcherMember"} <= described.seen_types

        moved = json.loads(asked.ctl("batcher", "move", "--json"))["holder"]
        assert moved != first.name and moved in c.batchers.running()
        assert f"runs on {first.name}" in asked.ctl("batcher", "move", first.name)
        asked.ctl("batcher", "move", "nobody", code=1)
        pid = c.batchers.running()[first.name]
        asked.ctl("batcher", "restart")
        assert c.batchers.running()[first.name] != pid

        head = lead.status()["unsafe_head"]["number"]
        assert shown(asked)["safe_number"] < head
        asked.ctl("batcher", "flush", "--timeout", "30")
        assert max(event["last"] for event in c.batchers.events("posted")) >= head
        assert not findings(asked)

        assert "empty one" in asked.ctl("batcher", "stop", code=2) and c.batchers.running()
        asked.ctl("batcher", "stop", "--yes")
        cl.wait_for(lambda: not c.batchers.running(), 5, "the end of the process")
        assert wait_finding(asked, "batcher_not_running", "operator")["severity"] == "warning"
        assert "batcher start" in asked.ctl("batcher", "flush", code=1)
        asked.ctl("batcher", "start")
        assert c.batchers.running()

        asked.ctl("halt", "--withhold", "--yes")
        assert {m["process"] for m in shown(lead)["members"]} == {"off"}
        cl.wait_for(lambda: shown(asked)["state"] == "withheld" and not c.batchers.running(), 10, "the halt to stop it")
        assert not findings(asked)
        asked.ctl("resume")
        holder = c.batchers.wait_holder()

        survivor, spare = (n for n in c.nodes if n is not holder)
        survivor.ctl("batcher", "start", "--here", code=1)
        spare.stop()
        holder.stop()
        cl.wait_for(lambda: not survivor.status()["leader"]["id"], 20, "the loss of the quorum")
        assert f"runs on {survivor.name}" in survivor.ctl("batcher", "start", "--here")


def test_a_failing_op_batcher_is_quoted(clusters):
    with clusters.running(block_time_ms=500, batchers={"candidates": (1,)}) as c:
        holder, asked = c.batchers.wait_holder(), c.nodes[2]
        wait_finding(asked, "batcher_lacks_spare", holder.name)
        c.batchers.switch(holder, fail_start=1)
        assert "exit code 1: Application failed" in asked.ctl("batcher", "restart", code=1)
        assert wait_finding(asked, "batcher_not_running", "Application failed")["severity"] == "error"


def test_a_withheld_halt_names_a_holder_that_it_cannot_see(clusters):
    with clusters.running(block_time_ms=500, batchers={"candidates": (2,)}) as c:
        holder, lead = c.batchers.wait_holder(), c.wait_sequencer()
        cl.wait_for(lambda: shown(lead)["state"] == "running", 10, "op-batcher to run")
        holder.kill_tree(signal.SIGSTOP)
        said = lead.ctl("halt", "--withhold", "--yes", code=1)
        holder.kill_tree(signal.SIGCONT)
        assert f"{holder.name} is unreachable, and had op-batcher" in said
        cl.wait_for(lambda: not c.batchers.running(), 20, "the holder to hear of the halt")


def test_an_unmanaged_op_batcher_is_seen_and_so_are_refusals(clusters):
    with clusters.unstarted(block_time_ms=500, batchers={"candidates": (), "channel_duration": LONG_CHANNEL}) as c:
        c.use_tokens()
        c.start()
        c.form()
        lead = c.wait_sequencer()
        asked, other = (n for n in c.nodes if n is not lead)
        body = '{"jsonrpc":"2.0","id":1,"method":"optimism_syncStatus"}'
        assert send(lead, "POST", "/", body) == 401  # An operator's curl.
        assert shown(asked) is None and "op-batcher:" not in asked.ctl("status")

        assert send(other, "POST", "/", body, **{"User-Agent": "Go-http-client/1.1"}) == 401
        wait_finding(asked, "batcher_refused", f"{other.name} refuses")
        assert [m["id"] for m in shown(asked)["members"] if m["refusal"]] == [other.name]

        c.batchers.start_unmanaged(token=asked.ctl("token", "batcher").splitlines()[0])
        cl.wait_for(lambda: "op-batcher: running (unmanaged)" in asked.ctl("status"), 30, "op-batcher to be seen")
        said = asked.ctl("batcher", "flush", "--timeout", "1", code=4)
        assert "admin_flushBatcher" in said and "has not been flushed" in said
        assert "stop that yourself" in asked.ctl("batcher", "stop", "--yes", code=1)
        assert "--batcher.command" in asked.ctl("batcher", "start", code=1)


@pytest.mark.nightly
def test_a_sequencer_that_no_proxy_polls_is_named(clusters):
    with clusters.running(block_time_ms=500) as c:
        *listed, forgotten = c.nodes

        def poll_and_look(nodes):
            for node in nodes:
                send(node, "GET", "/leader")
            return findings(listed[0]).get("member_unpolled")

        cl.wait_for(lambda: f"on {forgotten.name}," in (poll_and_look(listed) or {"text": ""})["text"], 150,
                    "the finding", 1)
        cl.wait_for(lambda: not poll_and_look(c.nodes), 60, "the end of the finding", 1)
