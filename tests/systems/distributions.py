"""The system's certificate authorities and names, where each distribution keeps them."""
import contextlib
import os
import pathlib
import socket
import ssl
import subprocess
import threading

import pytest

import certificates
import cluster as cl
import own_namespaces

NAME = "op-node.test"
RHEL = "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem"
SUSE = "/var/lib/ca-certificates"
ARCH = "/etc/ca-certificates/extracted/tls-ca-bundle.pem"
# {name: (the file with the authority, {link: its target})}
LAYOUTS = {
    "Debian": ("/etc/ssl/certs/ca-certificates.crt", {}),
    "RHEL, Amazon": (RHEL, {"/etc/pki/tls/certs/ca-bundle.crt": RHEL, "/etc/ssl/certs": "/etc/pki/tls/certs"}),
    "Fedora": (RHEL, {}),
    "SUSE": (f"{SUSE}/ca-bundle.pem", {"/etc/ssl/ca-bundle.pem": f"{SUSE}/ca-bundle.pem"}),
    "SUSE's directory": (f"{SUSE}/pem/Ours.pem", {"/etc/ssl/certs": f"{SUSE}/pem"}),
    "Alpine, Arch": (ARCH, {"/etc/ssl/cert.pem": ARCH}),
    "a file mounted into a container": ("/etc/ssl/certs/company.crt", {}),
}


class Server:
    """Counts the handshakes that succeed, and answers nothing."""

    def __init__(self, cert, key):
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(cert, key)
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"https://{NAME}:{self.listener.getsockname()[1]}"
        self.requests = []
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            with contextlib.suppress(OSError), self.tls.wrap_socket(self.listener.accept()[0], server_side=True) as s:
                if s.recv(65536):
                    self.requests.append(s)


def put(path, text):
    pathlib.Path(path).parent.mkdir(parents=True, exist_ok=True)
    pathlib.Path(path).write_text(text, encoding="ascii")


@contextlib.contextmanager
def system(file, links, authority):
    """Hides /etc and /var/lib. The files for names are links, too."""
    kept = {name: pathlib.Path("/etc", name).read_bytes() for name in ("passwd", "group", "ld.so.cache")}
    for directory in ("/etc", "/var/lib"):
        subprocess.run(["mount", "-n", "-t", "tmpfs", "-o", "mode=755", "none", directory], check=True)
    try:
        for name, content in kept.items():
            pathlib.Path("/etc", name).write_bytes(content)
        put(file, f"# Ours\n{authority.cert.read_text()}")
        put("/var/lib/names/hosts", f"127.0.0.1 {NAME}\n")
        put("/var/lib/switch/nsswitch.conf", "hosts: files\n")
        names = {"/etc/hosts": "/var/lib/names/hosts", "/etc/nsswitch.conf": "/var/lib/switch/nsswitch.conf"}
        for link, target in (links | names).items():
            pathlib.Path(link).parent.mkdir(parents=True, exist_ok=True)
            pathlib.Path(link).symlink_to(target)
        yield
    finally:
        subprocess.run(["umount", "-n", "-l", "/etc", "/var/lib"], check=True)


def ask(c, server, env):
    """What conductorctl says."""
    return subprocess.run([c.bin_dir / "conductorctl", "--rpc", server.url, "status"], env=env, capture_output=True,
                          text=True, timeout=30, check=False).stderr


@pytest.mark.skipif(os.geteuid() != 0, reason="this test needs root")
@pytest.mark.namespaces("mount")
def test_layouts(clusters):
    assert own_namespaces.is_inside(), "this test would hide the machine's own /etc"
    os.environ.update(SSL_CERT_FILE="", SSL_CERT_DIR="")
    directory = clusters.directory()
    ours, foreign = (certificates.Authority(directory / name, name) for name in ("ours", "foreign"))
    own = ours.issue(NAME)
    for name, (file, links) in LAYOUTS.items():
        print(name, flush=True)
        with system(file, links, ours), clusters.unstarted(nodes=1, block_time_ms=250, payload_bytes=1000) as c:
            for_ctl, for_worker = Server(*own), Server(*own)
            c.nodes[0].start(extra=[f"--node.rpc={for_worker.url}"])
            said = ask(c, for_ctl, {})
            assert for_ctl.requests, said
            said = ask(c, for_ctl, {"SSL_CERT_FILE": str(foreign.cert), "SSL_CERT_DIR": str(foreign.dir)})
            assert "SSL certificate problem" in said, said
            cl.wait_for(lambda: for_worker.requests, 20, "healthd to trust the server")
