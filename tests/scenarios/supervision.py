"""Something breaks, runs out or goes out of date while its process lives. The conductor must repair it."""
import contextlib
import http.server
import json
import signal
import socket
import threading
import time

import pytest

from scene import OutsideNode, cl, scenario, wall_ms
import flood

HANG_TIMEOUT = ["--node.hang-timeout=3s"]
UNMANAGED = dict.fromkeys(range(3), OutsideNode)


def begin_unmanaged(s):
    for n in s.c.nodes:
        n.start_op_node("--sequencer.stopped")
    s.begin()


def begin_with_token(s):
    s.c.use_tokens()
    s.begin()
    return s.c.nodes[0].ctl("token", "read").split()[0]


@contextlib.contextmanager
def no_commit_fails(s):
    since = wall_ms()
    with s.no_handover() as lead:
        pid = lead.child_pid("rpcd")
        yield lead
        s.wait_moving()
    assert not s.c.journal_events("commit_failed", since)
    assert lead.child_pid("rpcd") == pid, "rpcd was restarted"
    print(f"  rpcd had at most {flood.peak_mb(pid)} MB", flush=True)
    assert flood.peak_mb(pid) < flood.MEMORY_LIMIT_MB


def problems(node):
    return [f for f in json.loads(node.ctl("doctor", "--json", code=None)) if f["severity"] != "ok"]


# ---- readers ----

@pytest.mark.alone
@scenario(form=False, block_time_ms=1000, payload_bytes=100_000)
def readers_of_the_newest_payload(s):
    """500 clients poll the newest payload. They are all served, and no commit fails."""
    request = flood.call("conductor_latestUnsafePayload", token=begin_with_token(s))
    with no_commit_fails(s) as lead:
        statuses = flood.run(lead.rpc_port, request, 500, 3)
    assert set(statuses) == {200} and statuses[200] > 500, statuses
    assert lead.call("conductor_latestUnsafePayload")["executionPayload"]


def largest_reads(s, token):
    with no_commit_fails(s) as lead:
        assert flood.run(lead.rpc_port, flood.largest_read(token), 8, 5)


@pytest.mark.alone
@scenario(form=False, block_time_ms=1000, payload_bytes=100_000)
def largest_reads_with_tokens(s):
    """Eight clients with a read token send requests of 64 MiB. No commit fails."""
    largest_reads(s, begin_with_token(s))


@pytest.mark.alone
@scenario(block_time_ms=1000, payload_bytes=100_000)
def largest_reads_without_tokens(s):
    """Eight clients send requests of 64 MiB to a conductor on which everybody may commit. No commit fails."""
    largest_reads(s, None)


@pytest.mark.alone
@scenario(block_time_ms=1000, payload_bytes=2_000_000)
def readers_that_never_read(s):
    """Clients ask for large answers and leave them unread, while others send large requests. rpcd keeps its limit."""
    with no_commit_fails(s) as lead, \
            flood.Flood(lead.rpc_port, flood.call("conductor_latestUnsafePayload"), 600, reads=False) as single, \
            flood.Flood(lead.rpc_port, flood.call("conductor_latestUnsafePayload", batch=5), 300, False) as batches, \
            flood.Flood(lead.rpc_port, flood.largest_read(), 8) as large:
        for _ in range(40):
            for clients in (single, batches, large):
                clients.run(0.1)


@scenario(form=False, block_time_ms=500)
def idle_connections_at_the_descriptor_limit(s):
    """The hard limit of open files is 1,024, and a client leaks 1,100 connections. Commits and reads still work."""
    flood.allow_many_descriptors()
    for n in s.c.nodes:
        n.enter = ["prlimit", "--nofile=512:1024"]
    s.begin()
    with no_commit_fails(s) as lead, contextlib.ExitStack() as sockets:
        for _ in range(1100):
            sockets.enter_context(socket.create_connection(("127.0.0.1", lead.rpc_port), 10))
        for _ in range(3):
            assert lead.call("optimism_syncStatus") and lead.call("conductor_latestUnsafePayload")
            s.wait_moving(1)


@scenario(form=False)
def l1_answers_with_many_small_values(s):
    """L1 answers with 4 MB of small JSON values. The request fails, and healthd stays small."""
    answer = b'{"jsonrpc":"2.0","id":1,"result":[' + b"1," * 2_000_000 + b"1]}"

    class Provider(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            with contextlib.suppress(OSError):
                self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n" % len(answer) + answer)

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Provider) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        node = s.c.nodes[0]
        s.node_flags[0] = [f"--l1.rpc=http://127.0.0.1:{server.server_port}"]
        s.begin()
        cl.wait_for(lambda: "JSON values" in node.log_text(), 30, "the conductor to log what is wrong with L1")
        assert flood.peak_mb(node.child_pid("healthd")) < 64 and "Killing process" not in node.log_text()
        server.shutdown()


# ---- op-node hangs ----

@pytest.mark.production_timing
@scenario(flags=HANG_TIMEOUT)
def managed_op_nodes_hang_in_turn(s):
    """The op-node of each leader is frozen in turn. Each is restarted, and its goroutine dump is in the log."""
    frozen = {}
    for _ in s.c.nodes:
        lead = cl.wait_for(lambda: (n := s.c.leader()) and n not in frozen and n.sequencing() and n or
                           move_to_a_new_node(s, frozen), 60, "a leader that has not been frozen")
        frozen[lead] = lead.kill_child("op-node", signal.SIGSTOP)
    for node, pid in frozen.items():
        s.wait_restarted(node, pid, 40)
        assert "goroutine 1 [running]" in node.log_text()
    s.wait_ready(*s.c.nodes, timeout=40)
    s.wait_moving()


def move_to_a_new_node(s, frozen):
    """A restarted op-node may take over before the last one has had its turn."""
    lead = s.c.leader()
    if lead in frozen and lead.child_pid("op-node") != frozen[lead]:
        s.transfer(lead, s.others(*frozen)[0])


@pytest.mark.production_timing
@scenario(flags=HANG_TIMEOUT)
def hung_op_nodes_that_are_spared(s):
    """An op-node that answers nothing is not restarted while it commits blocks, or while its conductor is paused."""
    lead = s.c.wait_sequencer()
    paused, other = s.others(lead)
    pids = {n: n.child_pid("op-node") for n in (lead, paused)}
    for n in (paused, other):
        n.call("conductor_pause")
        s.wait_seen(n, "paused")
    s.switch(lead, mute=1)
    paused.kill_child("op-node", signal.SIGSTOP)
    for n in pids:
        cl.wait_for(lambda: any(f"call for {seconds} s" in n.status()["health_text"] for seconds in range(6, 99)), 40,
                    f"{n.name} to see 6 s of silence")
    assert {n: n.child_pid("op-node") for n in pids} == pids
    s.switch(lead, mute=0)
    paused.call("conductor_resume")
    s.wait_restarted(paused, pids[paused])


@scenario(flags=["--node.hang-timeout=6s"])
def slow_op_node_is_not_restarted(s):
    """An op-node answers every call, but only after the health check has timed out. It is not restarted."""
    node = s.others(s.c.wait_sequencer())[0]
    pid = node.child_pid("op-node")
    s.switch(node, rpc_delay_ms=2300)
    time.sleep(15)
    assert node.status()["health_reason"] == "node_unreachable" and node.child_pid("op-node") == pid


@pytest.mark.production_timing
@scenario(form=False, kinds=UNMANAGED, sim=["--l1-block-time-ms=2000"])
def doctor_names_a_hung_op_node(s):
    """An unmanaged op-node is frozen for 35 s. doctor says that it hangs, and blames neither L1 nor its lag. The
    same holds when all hang."""

    def blames_a_hang(finding):
        return ("no op-node responds" if finding["code"] == "chain_stalled" else "hangs") in finding["text"]

    begin_unmanaged(s)
    lead = s.c.wait_sequencer()
    node = s.others(lead)[0]
    node.op_node.send_signal(signal.SIGSTOP)
    time.sleep(35)
    for asked, code in ((node, "op_node_unreachable"), (lead, "member_not_ready")):
        found = problems(asked)
        assert [f["code"] for f in found] == [code], found
        assert "op-node hangs" in found[0]["text"] and found[0]["fix"].startswith("restart"), found
    for n in s.others(node):
        n.op_node.send_signal(signal.SIGSTOP)
    for n in s.c.nodes:
        cl.wait_for(lambda: len(found := problems(n)) == 4 and all(map(blames_a_hang, found)), 40,
                    f"doctor on {n.name} to blame three hangs for the stall, and nothing else", 0.5)
    for n in s.c.nodes:
        n.op_node.send_signal(signal.SIGCONT)
    s.wait_ready(*s.c.nodes, timeout=40)


# ---- results that go out of date ----

@scenario(form=False, kinds=UNMANAGED, sim=["--l1-block-time-ms=2000"])
def unmanaged_op_node_is_reset_for_a_lost_block(s):
    """The execution client loses a block, and op-node does not notice. A reset and a replay repair the node."""
    begin_unmanaged(s)
    node = s.others(s.c.wait_sequencer())[0]
    s.switch(node, loss_unnoticed=1, el_lost=1)
    cl.wait_for(lambda: node.status()["ready_reason"] != "ready", 20, "the loss to be noticed")
    s.wait_caught_up(node, 60)
    s.wait_ready(node)


@scenario(flags=["--healthcheck.interval=120"])
def failed_health_check_is_repeated_soon(s):
    """Health is checked every 120 s, and op-node has no peers at the first check. The node is ready soon after."""
    node = s.others(s.c.wait_sequencer())[0]
    assert node.stop() == 0
    s.node_sim[node.index] = ["--sim=peers_connected=0"]
    s.start(node)
    cl.wait_for(lambda: (status := node.try_status()) and status["health_reason"] == "peers", 20, "a check to fail")
    s.switch(node, peers_connected=5)
    s.wait_ready(node)


@scenario(form=False)
def admin_socket_is_deleted(s):
    """The file of the admin socket is deleted. It comes back."""
    node, path = s.c.nodes[0], s.c.dir / "admin.sock"
    s.node_flags[0] = [f"--rpc.admin-socket={path}"]
    s.begin()
    path.unlink()
    cl.wait_for(path.exists, 20, "the admin socket")
    node.ctl("status", rpc=str(path))


# ---- restarts ----

@pytest.mark.production_timing
@scenario(block_time_ms=1000)
def rpcd_dies_every_few_seconds(s):
    """The leader's rpcd is killed every 4 s. Its restart backoff does not grow, so no block is missed."""
    lead, since = s.c.wait_sequencer(), wall_ms()
    for _ in range(9):
        lead.kill_child("rpcd")
        time.sleep(4)
    assert s.c.check_journals("--between", since, wall_ms())["missed_slots"] == 0
    assert not s.c.journal_events("commit_failed", since)


@pytest.mark.production_timing
@scenario(block_time_ms=1000)
def rpcd_hangs_every_few_seconds(s):
    """The leader's rpcd hangs twice, 5 s apart. Another voter takes over."""
    lead = s.c.wait_sequencer()
    lead.kill_child("rpcd", signal.SIGSTOP)
    time.sleep(5)
    if s.c.wait_sequencer() is lead:
        lead.kill_child("rpcd", signal.SIGSTOP)
    s.c.wait_sequencer(10, not_this=lead)
    s.wait_ready(lead)


@scenario()
def restart_right_after_a_kill(s):
    """A conductor is killed and started again at once, also while its op-node needs 3 s to stop. It always comes up."""
    node = s.others(s.c.wait_sequencer())[0]
    assert not any("previous run" in n.log_text() for n in s.c.nodes), "a conductor waited for another one's op-node"
    for stop_delay_ms in (*[0] * 10, 3000):
        old = s.sim(node)["pid"]
        s.switch(node, stop_delay_ms=stop_delay_ms)
        node.note_pids()
        node.process.kill()
        node.process.wait()
        s.start(node)
        s.wait_restarted(node, old)
        status = cl.wait_for(node.try_status, 20, "the RPC")
        assert next(c for c in status["children"] if c["name"] == "op-node")["restarts"] == 0
    s.wait_ready(node)
