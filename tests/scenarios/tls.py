"""Certificates change on a running cluster, and nobody misses a block."""
import contextlib
import pathlib
import shutil
import time

import pytest

import certificates
from elections import links, ramp_up
from scene import cl, scenario

pytestmark = pytest.mark.production_timing


class Files:
    """The certificate files of one node, as its flags name them."""

    def __init__(self, node):
        self.node = node
        node.dir.mkdir(parents=True, exist_ok=True)
        self.cert, self.key, self.ca = (node.dir / name for name in ("node.crt", "node.key", "ca.crt"))
        self.flags = certificates.flags(self.cert, self.key, self.ca)

    def write(self, signer, trusted, days=365):
        self.install(signer.issue(self.node.name, days), trusted)

    def install(self, issued, trusted):
        """Replaces the files one after the other, as an operator would."""
        cert, key = issued
        shutil.copy(cert, self.cert)
        shutil.copy(key, self.key)
        self.trust(*trusted)

    def trust(self, *authorities):
        self.ca.write_text("".join(a.cert.read_text() for a in authorities))


def restart_all(s, flags_of):
    def set_flags(node):
        s.node_flags[node.index] = flags_of(node)

    s.restart_in_turn(set_flags)


def no_slot_missed(s, what, change):
    s.cost(what, change, s.c.wait_sequencer, 60)
    assert s.costs[-1]["missed_slots"] == 0, f"{what}: cost a slot"


def wait_logged(nodes, text, before):
    """Waits until each node has logged the text once more than before."""
    for n in nodes:
        cl.wait_for(lambda n=n: n.log_text().count(text) > before[n], 15, f"{n.name} to log: {text}")


def change_files(files, write):
    """Calls write() for the files of each node, and waits until all nodes use the result."""
    loaded = "Using the new certificates"
    before = {n: n.log_text().count(loaded) for n in files}
    for f in files.values():
        write(f)
    wait_logged(files, loaded, before)


def peer_connections(s):
    """The established TCP connections to the consensus ports."""
    ports = {int(n.consensus_addr.rsplit(":", 1)[1]) for n in s.c.nodes}
    rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]]
    return {(row[1], row[2]) for row in rows if row[3] == "01" and int(row[2][-4:], 16) in ports}


@scenario(block_time_ms=500)
def plain_to_tls(s):
    """A running cluster changes over to TLS, gets certificates that replace expiring ones, and changes to another
    authority. No block is missed."""
    old, new = (certificates.Authority(s.c.dir / name, name) for name in ("old", "new"))
    files = {n: Files(n) for n in s.c.nodes}
    for f in files.values():
        f.install(old.issue(f.node.name, days=1, age_days=90), [old])
    s.wait_moving(4)
    no_slot_missed(s, "TLS is allowed", lambda: restart_all(s, lambda n: [*files[n].flags, "--consensus.tls.allow-plain"]))
    for n in s.c.nodes:
        cl.wait_for(lambda n=n: not any(m["refusal"] for m in n.status()["servers"]), 5, f"{n.name} to use TLS with all")
    no_slot_missed(s, "TLS is required", lambda: restart_all(s, lambda n: files[n].flags))
    for n in s.c.nodes:
        assert "TLS between conductors expires on" in n.ctl("doctor", code=5), "doctor does not warn"

    def renew(what, signer, trusted):
        issued = {n: signer.issue(n.name) for n in s.c.nodes}
        no_slot_missed(s, what, lambda: change_files(files, lambda f: f.install(issued[f.node], trusted)))

    renew("certificates are renewed", old, [old])
    assert all(n.status()["certificate_expires_s"] > time.time() + 300 * 86400 for n in s.c.nodes)
    before = cl.wait_for(lambda: len(found := peer_connections(s)) == 12 and found, 10, "two connections per direction")
    change_files(files, lambda f: f.node.ctl("reload"))
    s.wait_moving(2)
    # One reading of /proc/net/tcp can miss a connection while other programs open and close theirs.
    cl.wait_for(lambda: peer_connections(s) == before, 10, "the same connections after a reload of unchanged files")
    no_slot_missed(s, "both authorities are trusted", lambda: change_files(files, lambda f: f.trust(old, new)))
    renew("the new one signs", new, [old, new])
    lead = s.c.leader()
    assert lead.stop() == 0  # its connections are made anew
    s.start(lead)
    s.wait_ready(lead)


@scenario(form=False, block_time_ms=1000, flags=["--raft.heartbeat-timeout=1s"])
def renewal_on_long_links(s):
    """A round trip takes 600 ms, so a new connection takes longer than the election timeout. All certificates are
    renewed at once, and the leader stays."""
    ca = certificates.Authority(s.c.dir / "ca")
    files = {n: Files(n) for n in s.c.nodes}
    for n, f in files.items():
        f.write(ca, [ca])
        s.node_flags[n.index] = f.flags
    with contextlib.closing(links.ProxyLinks(s.c, cl.free_ports(3))) as net:

        def set_delay(ms):
            for n in s.c.nodes:
                net.set("tls", n.name, delay_ms=ms)
                net.set(n.name, "tls", delay_ms=ms)

        s.begin()
        ramp_up(set_delay, 300)
        with s.no_handover() as lead:
            term = lead.status()["term"]
            change_files(files, lambda f: f.write(ca, [ca]))
            s.wait_moving(5)
            assert lead.status()["term"] == term, "the renewal caused an election"
        set_delay(0)
        s.c.stop()


@scenario(block_time_ms=500)
def wrong_certificates(s):
    """New files with mistakes are not used. A node whose certificate the others refuse costs no block."""
    ca, other = (certificates.Authority(s.c.dir / name, name) for name in ("ca", "other"))
    files = {n: Files(n) for n in s.c.nodes}
    for f in files.values():
        f.write(ca, [ca])
    restart_all(s, lambda n: [*files[n].flags, "--consensus.tls.allow-plain"])
    restart_all(s, lambda n: files[n].flags)
    follower = s.others(s.c.leader())[0]

    def spoil():
        refused = "the old ones stay in use"
        before = {follower: follower.log_text().count(refused)}
        files[follower].cert.write_text("no certificate")
        wait_logged([follower], refused, before)
        cl.wait_for(lambda: follower.status()["certificates_refused"], 5, "the status to tell")
        assert "cannot be used" in follower.ctl("doctor", code=4)
        before = {follower: follower.log_text().count(refused)}
        files[follower].write(ca, [ca], days=-1)
        wait_logged([follower], refused, before)
        follower.kill_child("consensus")  # starts with the old ones
        s.wait_ready(follower)

    no_slot_missed(s, "a follower's certificate is damaged", spoil)

    def exclude():
        assert follower.stop() == 0
        files[follower].write(other, [ca, other])
        s.start(follower)
        cl.wait_for(lambda: "its certificate is refused" in s.c.leader().log_text(), 10, "the leader to refuse it")
        follower.wait_consensus()  # the workers start in parallel, so its RPC port may not be open yet
        assert follower.call("conductor_leader") is False
        cl.wait_for(lambda: "certificate" in follower.ctl("doctor", code=4), 5, "doctor to name the refusal")

    no_slot_missed(s, "a follower has a certificate of another authority", exclude)
    files[follower].write(ca, [ca])
    s.wait_ready(follower)
