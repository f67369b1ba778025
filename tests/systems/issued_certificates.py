"""Certificates as cert-manager and company authorities issue them."""
import itertools
import pathlib
import signal
import ssl
import subprocess

import pytest

import certificates
import cluster as cl
import support

pytestmark = pytest.mark.sanitizers

DOMAIN = "op-conductor.ns.svc.cluster.local"
EC = ("ecparam", "-genkey", "-name", "P-256")  # SEC1, behind a block of parameters
RSA = ("genrsa", "-traditional")  # PKCS#1
PKCS8 = ("genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-384")
CA = "basicConstraints=critical,CA:TRUE"
numbers = itertools.count()


class Issued:
    """A certificate and its key, as text and as files."""

    def __init__(self, directory, signer, subject, *extensions, key=EC, days=90):
        self.dir, base = directory, directory / str(next(numbers))
        self.key_path, self.path, request, more = (f"{base}.{kind}" for kind in ("key", "crt", "csr", "ext"))
        if isinstance(key, Issued):
            self.key_path = key.key_path
        else:
            certificates.openssl(*key, "-out", self.key_path)
        pathlib.Path(more).write_text("\n".join(extensions), encoding="ascii")
        certificates.openssl("req", "-new", "-key", self.key_path, "-subj", subject, "-out", request)
        by = ("-CA", signer.path, "-CAkey", signer.key_path) if signer else ("-signkey", self.key_path)
        certificates.openssl("x509", "-req", "-in", request, *by, "-days", days, "-extfile", more, "-out", self.path)
        self.text, self.key = (pathlib.Path(p).read_text(encoding="ascii") for p in (self.path, self.key_path))

    def issue(self, *names, key=EC, usage="serverAuth,clientAuth"):
        """With an empty subject, and the names that all pods share."""
        listed = ",".join(f"DNS:{name}" for name in (DOMAIN, f"*.{DOMAIN}", "op-conductor", "localhost", *names))
        return Issued(self.dir, self, "/", f"subjectAltName=critical,{listed}", f"extendedKeyUsage={usage}", key=key)


def mount(directory, cert, key, ca):
    """Writes the files as Kubernetes writes a Secret, but with text between the blocks, and CRLF. Returns the flags."""
    version = directory / f"..{next(numbers)}"
    version.mkdir(parents=True)
    files = {"tls.crt": cert, "tls.key": key, "ca.crt": ca}
    for name, text in files.items():
        text = "\ufeff" + text.replace("\n-----BEGIN", "\n\nBag Attributes\n# Zürich\n-----BEGIN")
        (version / name).write_text(text, encoding="utf-8", newline="\r\n")
        if not (directory / name).is_symlink():
            (directory / name).symlink_to(f"..data/{name}")
    (directory / "..new").symlink_to(version.name)
    (directory / "..new").rename(directory / "..data")
    return certificates.flags(*(directory / name for name in files))


def bundle(root, size):
    """About so many bytes of authorities, which differ in their serial numbers. Nobody checks their signatures."""
    other = ssl.PEM_cert_to_DER_cert(Issued(root.dir, None, "/CN=other", CA, f"nsComment={'x' * 1000}").text)
    return "".join(ssl.DER_cert_to_PEM_cert(other[:16] + i.to_bytes(2, "big") + other[18:])
                   for i in range(size * 48 // 65 // len(other)))


def reload(n, text):
    start = len(n.log_text())
    n.process.send_signal(signal.SIGHUP)
    support.wait_logged(n, text, start)


def checks(c, root, issuing):
    """What op-conductor --check says of certificates."""
    n, name = c.nodes[0], f"sequencer-1.{DOMAIN}"
    good = issuing.issue(name)
    expired = Issued(c.dir, root, "/CN=issuing", CA, key=issuing, days=-1)
    listed = ",".join(f"{x.name}={x.consensus_addr}" for x in c.nodes)
    for own, chain, ca, error in (
            (good, "", issuing.text, None),
            (good, "", expired.text + issuing.text, None),
            (good, "", root.text, "issued by CN=issuing"),
            (good, "", bundle(root, 1_100_000), "is too large"),
            (good, "", issuing.text + root.text.replace("\nM", "\nA", 1), "number 2 is damaged"),
            (good, issuing.text, issuing.text, "must come first"),
            (issuing.issue(name, usage="serverAuth"), "", issuing.text, "clientAuth"),
            (issuing.issue(), "", issuing.text, f"not for sequencer-1: it lists {DOMAIN}, *."),
            (issuing.issue(name, f"sequencer-2.{DOMAIN}"), "", issuing.text, "for both sequencer-1 and sequencer-2")):
        flags = [*mount(c.dir / "checked", chain + own.text, own.key, ca), f"--raft.initial-members={listed}"]
        out = subprocess.run(n.command(extra=["--check", *flags]), capture_output=True, text=True, timeout=60,
                             check=False)
        assert out.returncode != 0 and error in out.stderr if error else out.returncode == 0, (error, out.stderr)
        assert "expired" not in out.stderr, out.stderr


def cluster(c, root, issuing):
    first, second, third = c.nodes
    many = bundle(root, 200_000)
    for n, key, chain, ca in ((first, RSA, issuing.text, root.text), (second, EC, "", many + issuing.text),
                              (third, PKCS8, issuing.text + root.text, issuing.text)):
        own = issuing.issue(f"{n.name}.{DOMAIN}", key=key)
        flags = mount(n.dir / "tls", own.text + chain, own.key, ca)
        rpc_flags = certificates.rpc_flags(n.dir / "tls/tls.crt", n.dir / "tls/tls.key")
        n.start(bootstrap=n is first, extra=flags + rpc_flags)
    first.wait_leading(30)
    for n in (second, third):
        n.wait_rpc(30)
        support.wait_logged(n, "Consensus is listening")
        first.call("conductor_addServerAsVoter", n.name, n.consensus_addr, 0)
    for n in c.nodes:
        cl.wait_for(lambda: n.call("conductor_leaderWithID")["id"], 20, f"{n.name} to know the leader")
        n.ctl("--ca", str(second.dir / "tls/ca.crt"), "members", rpc=f"https://localhost:{n.rpc_port}")

    shared = issuing.issue(*(f"{n.name}.{DOMAIN}" for n in c.nodes))
    mount(second.dir / "tls", shared.text, shared.key, issuing.text)
    reload(second, "for both sequencer-2 and sequencer-")
    renewed = issuing.issue(f"{second.name}.{DOMAIN}")
    mount(second.dir / "tls", renewed.text, renewed.key, issuing.text + many)
    reload(second, "Using the new certificates")
    second.kill_child("consensus")  # it must get the bundle again
    cl.wait_for(lambda: second.log_text().count("Consensus is listening") == 2, 20, "a new consensus")

    def renew(n, text, *names):
        own = issuing.issue(*names)
        flags = mount(n.dir / "tls", own.text + issuing.text, own.key, issuing.text)
        reload(n, text)
        return flags

    def are_connected():
        return all(s["connected"] or s["id"] == n.name for n in c.nodes for s in n.call("conductor_status")["servers"])

    for name in (f"{third.name}.new.example", third.name):  # The others would reject it, or it would reject them.
        renew(third, "would disconnect this member", name)
        cl.wait_for(are_connected, 20, "all members to be connected")
    for domains in ((DOMAIN, "new.example"), ("new.example",)):
        for n in c.nodes:
            renew(n, "Using the new certificates", *(f"{n.name}.{domain}" for domain in domains))
            cl.wait_for(are_connected, 20, "all members to be connected")

    flags = renew(third, "would disconnect this member", f"{third.name}.other-team.example")
    third.stop()
    third.start(extra=flags)
    cl.wait_for(lambda: "other-team.example, which is in another domain" in first.log_text() + second.log_text(), 20,
                "a refusal")
    renew(third, "Using the new certificates", f"{third.name}.new.example")
    cl.wait_for(are_connected, 20, "the member to return")
    assert c.stop() == [0] * 3


def test_issued_certificates(clusters):
    with clusters.unstarted(block_time_ms=250, payload_bytes=1000) as c:
        root = Issued(c.dir, None, "/CN=root", CA)
        issuing = Issued(c.dir, root, "/CN=issuing", CA)
        checks(c, root, issuing)
        cluster(c, root, issuing)
