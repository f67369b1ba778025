"""The status page behind HAProxy, which serves it below a path and answers errors in JSON."""
import contextlib
import json
import os
import shutil
import signal
import socket
import subprocess

import pytest

import browser
from browser import text_of
from support import cl

CONFIG = """
defaults
    mode http
    retries 0
    timeout connect 2s
    timeout client 20s
    timeout server 20s
    http-error status 502 content-type application/json string '{{"error": "bad gateway"}}'
    http-error status 503 content-type application/json string '{{"error": "no server"}}'
listen page
    bind 127.0.0.1:{port}
    http-request return status 404 unless {{ path_beg /chain/a/ }}
    http-request replace-path /chain/a(/.*) \\1
    server conductor 127.0.0.1:{rpc_port}
"""
LEVEL = "document.getElementById('verdict').dataset.level"
BLOCK_TIME = text_of("#tiles .tile:nth-child(3) b")
REASON = "<b>a drill</b> " + "x" * 200


@contextlib.contextmanager
def open_page(c, node):
    chromium, haproxy = browser.find_program(), shutil.which("haproxy", path=f"{os.environ['PATH']}:/usr/sbin")
    if not chromium or not haproxy:
        pytest.skip("Chromium or HAProxy is missing: run packaging/install-deps --tests")
    port, = cl.free_ports(1)
    config = c.dir / "haproxy.cfg"
    config.write_text(CONFIG.format(port=port, rpc_port=node.rpc_port))

    def listens():
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    with subprocess.Popen([haproxy, "-db", "-f", config]) as proxy, browser.chromium(chromium) as page:
        try:
            cl.wait_for(listens, 10, "HAProxy")
            page.call("Emulation.setTimezoneOverride", timezoneId="Asia/Kolkata")
            page.look_like(1200, 900)
            page.load(f"http://127.0.0.1:{port}/chain/a/")
            page.wait(f"{LEVEL} === 'good'", 20, "a green page")
            yield page
        finally:
            proxy.kill()


def check_selection(page, selected, changing):
    """Selects the first element that matches `selected`, and waits until the text of `changing` has changed."""
    text = page.run(f"getSelection().selectAllChildren(document.querySelector({selected!r})); String(getSelection())")
    page.wait(f"{text_of(changing)} !== {json.dumps(page.run(text_of(changing)))}", 15, f"a change of {changing}")
    assert text and page.run("String(getSelection())") == text, selected


def select_while_the_page_changes(page):
    check_selection(page, "#members td:last-child", "#members tbody tr:first-child")
    check_selection(page, "#picture .name", "#picture .node .soft")
    check_selection(page, "#tiles b", "#facts")
    page.wait(f"{text_of('#live')} === 'selected text is paused'", 10, "the note about the selected head")
    head = page.run("String(getSelection())")
    page.run("getSelection().empty()")
    page.wait(f"{text_of('#tiles .tile:first-child b')} !== {head!r}", 10, "the current head")


def freeze_the_leader(c, page, leader):
    """The outage is a stall that begins with the last block, and the frozen member does not hold up the history."""
    leader.kill_tree(signal.SIGSTOP)
    successor = c.wait_sequencer(30, not_this=leader)
    # A hole can follow, if the leader froze between a commit and its gossip.
    change = f"{leader.name} to {successor.name}"
    head = f"[...document.querySelectorAll('#history li')].find(li => li.textContent.includes('{change}'))"
    page.wait(f"{head}?.matches('.warn')", 20, "the stall in the history")
    assert page.run(f"{head}.querySelector('b').textContent") == "stall"
    assert page.run(f"{head}.querySelector('time').textContent").endswith(" UTC+05:30")
    page.wait(f"{text_of('#history .missing')}.includes({leader.name!r})", 20, "the missing records")
    assert page.run(text_of("#history .verdict .s-warn"))
    leader.kill_tree(signal.SIGCONT)
    page.wait(f"{LEVEL} === 'good'", 40, "the member's return")


def halt_without_op_node(c, page, watched):
    text = page.run("getSelection().selectAllChildren(document.querySelector('#history li')); String(getSelection())")
    page.wait(f"{BLOCK_TIME} === '1 s'", 10, "the block time")
    c.leader().call("conductor_halt", REASON)
    page.wait(f"{text_of('#history li:first-child')}.includes('a drill')", 20, "the halt in the history")
    assert page.run("String(getSelection())") == text
    watched.kill_child("op-node", signal.SIGSTOP)
    page.wait(f"{text_of('#next .found')}.includes('op-node')", 30, "op-node as the next step")
    assert page.run(text_of("#halt .reason")) == REASON and "conductorctl resume" in page.run(text_of("#halt .fix"))
    assert page.run(BLOCK_TIME) == "–"
    check_selection(page, "#halt .reason", "#halt h2")


def test_behind_a_proxy(clusters):
    with clusters.running(block_time_ms=1000) as c:
        leader = c.leader()
        watched = next(n for n in c.nodes if n is not leader)
        with open_page(c, watched) as page:
            select_while_the_page_changes(page)
            freeze_the_leader(c, page, leader)
            halt_without_op_node(c, page, watched)
            assert not page.complaints, page.complaints
            page.run("getSelection().selectAllChildren(document.body)")
            watched.kill_tree()
            page.wait(f"{LEVEL} === 'bad' && {text_of('#verdict')}.includes('HTTP status 503')", 10, "a red page")
            page.wait(f"{text_of('#history .problem')}.includes('HTTP status 503')", 10, "the history's problem")
            assert page.run(text_of("#live")) == "not refreshing" and not page.run(text_of("#history .verdict"))
            watched.start()
            page.wait(f"{LEVEL} === 'warn'", 30, "the node's return to the halted cluster")
