"""The status page of real nodes, over HTTP and in a headless Chromium."""
import http.client
import json
import os
import signal
import subprocess
import time

import pytest

import browser
from browser import text_of
from support import cl

pytestmark = pytest.mark.sanitizers

EVIL = "<marquee>\"'&lt;"  # an allowed name of a server that looks like markup


@pytest.fixture
def chromium():
    return browser.find_program() or pytest.skip("Chromium is missing: run packaging/install-deps --tests")


def get(node, path, accept, timeout=5):
    """(status, headers, body) of a GET; accept None: no such header."""
    conn = http.client.HTTPConnection("127.0.0.1", node.rpc_port, timeout=timeout)
    try:
        conn.request("GET", path, headers={} if accept is None else {"Accept": accept})
        answer = conn.getresponse()
        return answer.status, {k.lower(): v for k, v in answer.getheaders()}, answer.read().decode()
    finally:
        conn.close()


def check_headers(node):
    status, headers, body = get(node, "/", "text/html")
    assert status == 200 and headers["content-type"] == "text/html; charset=utf-8", headers
    policy = headers["content-security-policy"]
    assert policy.startswith("default-src 'none'; script-src 'self'; ") and "unsafe" not in policy, policy
    for name, want in (("x-content-type-options", "nosniff"), ("cache-control", "no-store"), ("vary", "Accept"),
                       ("referrer-policy", "no-referrer")):
        assert headers[name] == want, headers
    for word in ("http://", "https://"):
        assert word not in body.replace("http://www.w3.org/2000/svg", ""), "the page names something elsewhere"
    for accept in (None, "*/*", "application/json"):
        status, headers, body = get(node, "/", accept)
        assert (status, body) == (200, "") and "content-security-policy" not in headers, (accept, headers, body)


def join_evil(c):
    """A fourth node, as a standby."""
    node = cl.Node(c, len(c.nodes), cl.free_ports(4))
    node.name = EVIL
    c.nodes.append(node)
    node.start(sim_extra=("--name=fourth",))
    node.wait_rpc()
    c.leader().call("conductor_addServerAsNonvoter", node.name, node.consensus_addr, 0)


def check_status(c, leader):
    told = json.loads(get(leader, "/status.json", None)[2])
    assert told["status"]["node"] == leader.name and leader.name in told["verdict"], told
    assert told["level"] == "good" and told["states"] == ["ready"] * 3, told
    assert told["events"]["events"][-1]["what"]
    status = told["status"]
    assert status["safe_head"] and status["safe_lag_s"] < status["safe_interval_s"] and status["l1_lag_s"] < 60, status
    assert all(m["record"]["safe_head"] and not m["forked"] for m in status["servers"]), status
    commits = told["commits"]
    assert commits and all(len(commit) == 4 and commit[3] is True for commit in commits), commits
    c.wait_blocks(1, 20)
    assert json.loads(get(leader, "/status.json", None)[2])["commits"][-1][0] > commits[-1][0], "no new commit"


def check_off(node):
    assert node.stop() == 0
    node.start(extra=("--rpc.status-page=false",))
    node.wait_rpc()
    assert get(node, "/", "text/html")[::2] == (200, ""), "switched off, it still has a page"
    assert get(node, "/status.json", None)[::2] == (404, "404 page not found\n")


@pytest.mark.smoke
def test_surface(clusters):
    """The headers, what the script asks for, and the flag that turns the page off."""
    with clusters.running(block_time_ms=500) as c:
        leader = c.leader()
        check_headers(leader)
        check_status(c, leader)
        check_off(next(n for n in c.nodes if n is not leader))


def test_long_reason(clusters):
    """A reason that fits is kept whole. A longer one is cut between two characters, and says so."""
    with clusters.running(nodes=1, block_time_ms=500) as c:
        node = c.nodes[0]
        for given, kept in (("x" * 255, "x" * 255), ("ö" * 128, "ö" * 118 + " [the rest is cut]")):
            node.call("conductor_halt", given)
            assert cl.wait_for(lambda: json.loads(get(node, "/status.json", None)[2])["status"]["halt"], 10, "the halt")["reason"] == kept
            node.call("conductor_endHalt")
            cl.wait_for(lambda: node.status()["halt"] is None, 10, "the end of the halt")


def test_waiting(clusters):
    """What the page, status and doctor say of a leader that has reached its maximum safe lag."""
    with clusters.running(block_time_ms=500, sim_extra=("--sequencer.max-safe-lag=15", "--sim=last_batched=1")) as c:
        leader = cl.wait_for(lambda: (n := c.leader()) and n.status()["waits_for"] == "safe_head" and n, 40, "the limit")
        told = json.loads(get(leader, "/status.json", None)[2])
        assert told["level"] == "bad" and "has reached --sequencer.max-safe-lag" in told["verdict"], told
        assert "waits for      the safe head" in leader.ctl("status")
        assert "The safe head is 15 blocks behind" in leader.ctl("doctor", code=4)
        for node in c.nodes:
            node.node_call("sim_set", {"last_batched": 0})
        cl.wait_for(lambda: leader.status()["waits_for"] is None, 20, "the end of the wait")


def check_quiet(page, what):
    assert not page.complaints, f"{what}: the browser complains: {page.complaints}"
    outside = [url for url in page.requests if not url.startswith(("http://127.0.0.1:", "data:"))]
    assert not outside, f"{what}: it asks others: {outside}"


VERDICT = "document.getElementById('verdict').textContent"
LEADS = "(document.querySelector('#picture .leader .name')?.textContent ?? '')"  # nobody for a moment


# A busy machine holds the browser up for seconds. So we count the page's looks and the pauses it asks for, not the time.
# A look begins with a request, and ends when its answer is drawn: before the page's next request.
NOTE_LOOKS = f"""(() => {{
    const {{ fetch, setTimeout }} = window;
    window.shown = [];
    window.pauses = [];
    window.fetch = (...all) => {{ if (String(all[0]).endsWith('/status.json')) shown.push([{LEADS}, {VERDICT}]); return fetch(...all); }};
    window.setTimeout = (then, ms) => {{ pauses.push(ms); return setTimeout(then, ms); }}; }})()"""


def check_next_look(page, watched, leader):
    """The node knows the leader within a second. The first look after that shows it, and comes within half a second."""
    words = f"{leader.name} leads"
    cl.wait_for(lambda: json.loads(get(watched, "/status.json", None)[2])["verdict"].startswith(words), 1, f"'{words}'")
    look = page.run("shown.length")
    page.wait(f"shown.length > {look + 1}", 20, "the next look")
    picture, verdict = page.run(f"shown[{look + 1}]")
    assert picture.startswith(leader.name) and verdict.startswith(words), (picture, verdict)
    assert 0 < page.run("Math.min(...pauses)") <= 500, page.run("pauses")


def follow_a_transfer(c, page, watched):
    page.load(f"http://127.0.0.1:{watched.rpc_port}/")
    page.wait("document.querySelectorAll('#picture .node').length === 3", 10, "the picture")
    page.wait("document.querySelectorAll('#latency .dot, #latency text').length > 0", 10, "the plot")
    page.wait("document.getElementById('live').classList.contains('on')", 5, "an answer")
    page.run(NOTE_LOOKS)
    for _ in range(3):
        old = c.leader()
        new = next(n for n in c.nodes if n not in (old, watched)) if old is watched else watched
        page.wait(f"{LEADS}.startsWith({old.name!r})", 5, f"{old.name} as the leader")
        old.call("conductor_transferLeaderToServer", new.name, new.consensus_addr)
        check_next_look(page, watched, new)
        c.wait_blocks(2, 20)
        latency = f"/\\d ms\\s+commit, p50/.test({text_of('#tiles')})"
        page.wait(latency if new is watched else f"!{latency}", 5, "a commit latency on the leader's tiles only")
    page.wait("/flashblocks(forwarding|standing by)/.test(document.getElementById('facts').textContent)", 5, "the relay")
    assert page.run("document.querySelectorAll('#events li').length") > 5
    assert "permit" not in page.run(text_of("#events"))
    check_quiet(page, "live")


def restart_healthd(node):
    """Returns the old process's exit code. A worker has 500 ms to exit once it has closed its channel. A sanitized one
    can need longer on a busy machine, and is then killed, which the page rightly shows as an alarm."""
    start = node.call("conductor_events")["next_sequence"]

    def find(kind):
        return [e for e in node.call("conductor_events")["events"]
                if e["sequence"] >= start and e["kind"] == kind and e["subject"] == "healthd"]

    node.call("conductor_restartWorker", "healthd")
    cl.wait_for(lambda: find("process_up"), 20, "the new healthd")
    return find("process_down")[0]["code"]


def lose_a_node(c, page, watched):
    lost = next(n for n in c.nodes if n not in (c.leader(), watched))
    page.load(f"http://127.0.0.1:{watched.rpc_port}/")
    page.wait("document.querySelectorAll('#picture .node.good').length === 3", 10, "the picture")
    lost.kill_tree()
    page.wait(f"{VERDICT}.includes({lost.name + ' (unreachable)'!r})", 10, "the lost node in words")
    page.wait("document.querySelectorAll('#picture .node.bad').length === 1", 5, "the lost node in the picture")
    page.wait("document.querySelectorAll('#picture .link.lost').length === 1", 5, "its link")
    lost.start()
    page.wait("document.getElementById('verdict').dataset.level === 'good'", 30, "the node's return")
    # The page lives through a restart of what serves it.
    page.run("window.stillHere = true")
    watched.kill_child("rpcd")
    page.wait("window.stillHere && [...document.querySelectorAll('#processes tr')].some(tr => "
              "tr.firstChild.textContent === 'rpcd' && tr.lastChild.textContent === '1')", 15, "the restart on the page")
    # A process that ended as asked is no alarm.
    events = "[...document.querySelectorAll('#events li{}')].some(e => e.textContent.includes({!r}))"
    page.wait(events.format(".bad", "rpcd (process"), 5, "the crash")
    assert any(restart_healthd(watched) == 0 for _ in range(10)), "healthd never exited with 0"
    page.wait(events.format(":not(.bad)", "exit code 0, as asked"), 5, "the restart")


def without_javascript(page, node):
    page.set_script(False)
    page.complaints.clear()
    page.load(f"http://127.0.0.1:{node.rpc_port}/")
    assert page.run("document.querySelector('.hint').textContent").startswith("This page needs JavaScript")
    assert page.run("['picture', 'members', 'events', 'facts'].every(id => document.getElementById(id).offsetHeight === 0)")
    check_quiet(page, "without JavaScript")
    page.set_script(True)
    page.load(f"http://127.0.0.1:{node.rpc_port}/")
    page.wait("document.querySelectorAll('#members tbody tr').length === 3", 10, "the members")


def hostile_name(c, page, node):
    join_evil(c)
    page.complaints.clear()
    page.load(f"http://127.0.0.1:{node.rpc_port}/")
    page.wait("document.querySelectorAll('#picture .node').length === 4", 10, "the fourth member")
    names = page.run("[...document.querySelectorAll('#members tbody th')].map(e => e.textContent)")
    assert EVIL in names, names
    assert page.run("document.querySelectorAll('marquee').length") == 0, "a name became markup"
    check_quiet(page, "with a hostile name")


def fits_a_phone(page):
    page.look_like(360, 740, "dark", scale=2, mobile=True)
    time.sleep(0.5)
    width = page.run("document.documentElement.scrollWidth")
    assert width <= 360, f"the page is {width} pixels wide on a phone of 360"
    # A member that is far behind, in one look, before the next one is drawn over it.
    page.look_like(400, 800, "light", scale=2, mobile=True)
    hidden = page.run("""(() => {
        document.querySelector('#members tbody td:nth-child(4)').textContent = '12345678';
        document.querySelector('#members tbody td:nth-child(5)').textContent = '1234 behind';
        const box = document.querySelector('#members .scroll');
        return box.scrollWidth - box.clientWidth; })()""")
    assert hidden <= 0, f"{hidden} pixels of the members are cut off on a phone of 400"


def test_browser(clusters, chromium):
    """The page with and without JavaScript."""
    with clusters.running(block_time_ms=500, flashblocks=True) as c, browser.chromium(chromium) as page:
        watched = c.nodes[1]
        page.look_like(1200, 900)
        follow_a_transfer(c, page, watched)
        without_javascript(page, watched)
        fits_a_phone(page)
        lose_a_node(c, page, watched)
        hostile_name(c, page, watched)
        c.wait_blocks(2, 20)


REASON = "<img src=x onerror=alert(1)> \u202e" + "x" * 120
# The texts of the picture that leave it or touch another node's.
MISFITS = """(() => {
    const frame = document.querySelector('#picture svg').getBoundingClientRect();
    const all = [...document.querySelectorAll('#picture text')].map(e => [e, e.getBoundingClientRect()]);
    const touch = (a, b) => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
    return all.filter(([e, a]) => a.left < frame.left || a.right > frame.right || a.top < frame.top || a.bottom > frame.bottom ||
        all.some(([o, b]) => o.closest('.node') !== e.closest('.node') && touch(a, b))).map(([e]) => e.textContent); })()"""


def check_fit(page, what):
    for width in (320, 375, 900):
        page.look_like(width, 800, mobile=True)
        page.run("dispatchEvent(new Event('resize'))")
        assert page.run("document.documentElement.scrollWidth") <= width, f"{what}: the page is wider than {width}"
        assert page.run(MISFITS) == [], f"{what}, {width} pixels: {page.run(MISFITS)}"


def many_long_names(page, node):
    """Each member leads in turn, in clusters of several sizes."""
    page.run("""(() => { const real = window.fetch; window.fetch = async (...all) => {
        if (!String(all[0]).endsWith('/status.json')) return real(...all);
        const told = await (await real(...all)).json(), status = told.status, [size, leader] = window.shape;
        status.servers = Array.from({ length: size }, (_, i) => ({ ...status.servers[0], id: 'W'.repeat(50) + size + i }));
        told.display.members = status.servers.map((_, i) =>
            ({ ...told.display.members[0], caption: 'blocked by another sequencer', leads: i === leader }));
        return Response.json(told); }; window.shape = [1, 0]; })()""")
    for size, leader in ((1, 0), (2, 1), (3, 0), (3, 1), (4, 2), (5, 4), (7, 3)):
        page.run(f"window.shape = [{size}, {leader}]")
        page.wait(f"{LEADS}.endsWith('{size}{leader}')", 5, "the end of the leader's name")
        check_fit(page, f"{size} members")
    page.load(f"http://127.0.0.1:{node.rpc_port}/")


def drain_and_halt(c, page, leader):
    other = next(n for n in c.nodes if n is not leader)
    leader.call("conductor_drain", other.name)
    page.wait(f"{text_of('#next .fix')}.endsWith('conductorctl undrain {other.name}')", 10, "the step after a drain")
    assert page.run(text_of("#next .runbook")).endswith("/packaging/pages/runbooks.md#drained")
    assert page.run("document.links.length") == 0, "there is a link although no base URL is set"
    page.wait(f"{text_of('#picture .drained.warn .state')} === 'drained'", 5, "the drained member")
    leader.call("conductor_undrain", other.name)
    leader.call("conductor_halt", REASON)
    shown = json.dumps(REASON.replace("\u202e", "\ufffd"))
    page.wait(f"{text_of('#halt .reason')} === {shown}", 10, "the reason of the halt")
    page.wait(f"{text_of('#events')}.includes({shown})", 10, "the reason in the events")
    assert "\u202e" not in page.run("document.documentElement.textContent") + leader.log_text()
    page.wait(f"/^[\\d.]+ s\\s+since last block/.test({text_of('#tiles .s-warn')})", 10, "the age of the last block")
    assert "halted" in page.run(VERDICT) and "conductorctl resume" in page.run(text_of("#halt"))
    assert page.run("document.querySelectorAll('img').length") == 0, "a reason became markup"
    check_fit(page, "halted")
    leader.call("conductor_endHalt")
    page.wait("document.getElementById('verdict').dataset.level === 'good' && "
              "['halt', 'next'].every(id => document.getElementById(id).hidden)", 20, "the end of the halt")


def lose_the_majority(c, page, leader):
    """The others fall silent, and their connections stay open."""
    for node in c.nodes:
        if node is not leader:
            node.kill_tree(signal.SIGSTOP)
    cl.wait_for(lambda: not leader.call("conductor_leader"), 5, "the lease to end")
    deadline = time.monotonic() + 3
    while time.monotonic() < deadline:
        told = json.loads(get(leader, "/status.json", None)[2])
        assert told["level"] == "bad" and "ready" not in told["states"], (told["verdict"], told["states"])
        time.sleep(0.02)
    page.wait(f"{text_of('#next')}.includes('Start the missing voters')", 5, "the next step")
    assert page.run("document.querySelectorAll('#picture .node.bad').length") == 3
    assert page.run("document.querySelectorAll('#members .s-good').length") == 0
    check_fit(page, "without a majority")
    check_quiet(page, "through all states")
    for node in c.nodes:
        node.kill_tree(signal.SIGCONT)
    page.wait("document.getElementById('verdict').dataset.level === 'good'", 40, "the majority's return")
    leader.kill_tree()
    page.wait(f"{VERDICT}.startsWith('This node is unreachable') && !!document.querySelector('main.stale')", 10, "silence")
    leader.start()
    page.wait("!document.querySelector('main.stale')", 20, "the node's return")


@pytest.mark.production_timing
def test_states(clusters, chromium):
    """The page on a phone, through a drain, a halt and the loss of the quorum."""
    with clusters.running(block_time_ms=500) as c, browser.chromium(chromium) as page:
        leader = c.leader()
        page.load(f"http://127.0.0.1:{leader.rpc_port}/")
        many_long_names(page, leader)
        drain_and_halt(c, page, leader)
        lose_the_majority(c, page, leader)
        c.wait_blocks(2, 30)


def check_runbook_links(page):
    """Both kinds of finding have a link, and a poll does not replace it under the reader's finger."""
    assert page.run("document.querySelector('#halt a').href") == "https://git.example/docs/runbooks.md#halted"
    assert page.run("document.querySelector('#ahead a').href").startswith("https://git.example/docs/runbooks.md#")
    page.run("window.link = document.querySelector('#halt a'); link.focus()")
    page.run(NOTE_LOOKS)
    page.wait("shown.length > 2", 20, "two more polls")
    assert page.run("document.activeElement === link")
    check_quiet(page, "with links")


def test_warnings_ahead(clusters, chromium):
    """During a halt, the page still shows the next fork, who lacks it, and the blocks that wait for L1."""
    flags = ["--rpc.runbook-base-url=https://git.example/docs/"]
    with clusters.running(block_time_ms=500, flags=flags) as c, browser.chromium(chromium) as page:
        leader, odd = c.leader(), c.nodes[2]
        page.load(f"http://127.0.0.1:{leader.rpc_port}/")
        time_s = int(time.time()) + 7 * 86400
        for node in c.nodes:
            fork = {} if node is odd else {"jovian_time": time_s, "el_jovian_time": time_s}
            node.node_call("sim_set", {"el_kind": 1, "last_batched": 1, **fork})
        c.wait_blocks(3, 30)
        leader.call("conductor_halt", "a drill")
        page.wait(f"{text_of('#fork p')} === '2 of 3 members are ready. Not ready: {odd.name}.'", 30, "the next fork")
        assert page.run(text_of("#fork h2 span")).endswith("in 7.0 days")
        page.wait(f"{text_of('#ahead')}.includes('not scheduled on {odd.name}')", 10, "the difference")
        assert all(words in page.run(text_of("#halt")) for words in ("not on L1 yet", "until they are safe"))
        check_fit(page, "with warnings")
        check_runbook_links(page)
        odd.node_call("sim_set", {"jovian_time": time_s, "el_jovian_time": time_s})
        page.wait("document.getElementById('ahead').hidden", 30, "the end of the warning")


def test_with_tokens(clusters, chromium):
    """A browser logs in with the token for reading, and then shows the page."""
    with clusters.running(nodes=1, block_time_ms=500, tokens=True) as c, browser.chromium(chromium) as page:
        node = c.nodes[0]
        env = {**os.environ, "OP_CONDUCTOR_RPC_JWT_SECRET": str(c.dir / "jwt.hex")}
        token = subprocess.run([c.bin_dir / "conductorctl", "token", "read"], env=env, check=True, capture_output=True,
                               text=True).stdout.strip()
        page.load(f"http://127.0.0.1:{node.rpc_port}/")
        assert "needs a token" in page.run("document.body.textContent")
        page.complaints.clear()
        page.load(f"http://any:{token}@127.0.0.1:{node.rpc_port}/")
        page.wait(f"{VERDICT}.startsWith({(node.name + ' leads')!r})", 10, "the verdict")
        assert not page.complaints, page.complaints
