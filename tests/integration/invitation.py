"""conductorctl invite, read by packaging/install --join, and its certificates by the openssl program."""
import base64
import contextlib
import os
import pathlib
import pty
import subprocess
import tempfile

import pytest

from support import ROOT

pytestmark = pytest.mark.sanitizers

SECRET = "ab" * 32 + "\n"


class Ca:
    """A CA in a directory of its own, on a machine that packaging/install has set up."""

    def __init__(self, bin_dir, directory):
        self.bin_dir, self.directory = bin_dir, pathlib.Path(directory)
        secret = self.directory / "secret"
        secret.write_text(SECRET, encoding="ascii")
        self.settings = {"OP_CONDUCTOR_CONSENSUS_ADDR": "10.0.0.1", "OP_CONDUCTOR_RPC_PORT": "8557",
                         "OP_CONDUCTOR_RPC_JWT_SECRET": str(secret)}
        self.ctl("pki", "init")

    def ctl(self, *args, code=0, **settings):
        done = subprocess.run([self.bin_dir / "conductorctl", *args, self.directory], capture_output=True, text=True,
                              env={**os.environ, **self.settings, **settings}, timeout=20, check=False)
        assert done.returncode == code, f"conductorctl {args} ended with {done.returncode}: {done.stdout}{done.stderr}"
        return done.stdout if code == 0 else done.stderr

    def invite(self, name, **settings):
        lines = self.ctl("invite", name, **settings).splitlines()
        return dict(line.split("=", 1) for line in lines if not line.startswith("#"))


def openssl(*args, text_in=None):
    return subprocess.run(["openssl", *args], input=text_in, capture_output=True, timeout=20, check=True).stdout.decode()


def test_contents(bin_dir):
    with tempfile.TemporaryDirectory() as directory:
        ca = Ca(bin_dir, directory)
        got = ca.invite("sequencer-2")
        assert (got["INVITED"], got["JOIN"]) == ("sequencer-2", "10.0.0.1:8557"), got
        files = {name: base64.b64decode(value, validate=True) for name, value in got.items() if name.startswith(("TLS_", "RPC_"))}
        assert files["RPC_SECRET"].decode() == SECRET
        assert files["TLS_CA"] == (ca.directory / "ca.crt").read_bytes()
        for purpose in ("sslclient", "sslserver"):
            openssl("verify", "-x509_strict", "-purpose", purpose, "-CAfile", ca.directory / "ca.crt", text_in=files["TLS_CERT"])
        assert openssl("x509", "-noout", "-subject", text_in=files["TLS_CERT"]).strip() == "subject=CN = sequencer-2"
        assert openssl("x509", "-noout", "-pubkey", text_in=files["TLS_CERT"]) == openssl("pkey", "-pubout", text_in=files["TLS_KEY"])
        left = sorted(path.name for path in ca.directory.iterdir())
        assert left == ["ca.crt", "ca.key", "secret"], f"the new member's key was kept: {left}"
        assert "RPC_SECRET" not in ca.invite("b", OP_CONDUCTOR_RPC_JWT_SECRET="")
        assert ca.invite("b", OP_CONDUCTOR_CONSENSUS_ADVERTISED="[fd00::1]:50050")["JOIN"] == "[fd00::1]:8557"
        assert "secret" in ca.ctl("invite", "b", code=1, OP_CONDUCTOR_RPC_JWT_SECRET=f"{directory}/no-secret")
    print("an invitation holds what a member needs, and no more")


def test_installer(bin_dir):
    with tempfile.TemporaryDirectory() as directory:
        text = Ca(bin_dir, directory).ctl("invite", "sequencer-2")
        file = pathlib.Path(directory) / "invitation"
        file.write_text(text, encoding="ascii")
        file.chmod(0o600)  # Otherwise the installer does that, and says so.

        def join(source, *args, text_in=""):
            done = subprocess.run([ROOT / "packaging/install", "--dry-run", "--yes", "--consensus-addr", "127.0.0.2",
                                   "--join", source, *args], input=text_in,
                                  capture_output=True, text=True, start_new_session=True, timeout=20, check=False)
            return done.stdout + done.stderr

        said = join("-", text_in=text)
        assert said == join(file), said
        assert "--rpc http://10.0.0.1:8557 add-voter sequencer-2 " in said, said
        for name in ("tls/sequencer-2.key", "jwt.hex"):
            assert f"would write: /etc/op-conductor/{name}\n" in said, said
        assert text.splitlines()[-2][-40:] not in said, f"a key was printed: {said}"
        damaged = text.replace("TLS_CERT=L", "TLS_CERT=M")
        without_secret = "".join(line for line in text.splitlines(keepends=True) if not line.startswith("RPC_SECRET"))
        for wrong in ("", text[:-20], damaged, without_secret):
            assert wrong != text and "damaged or not complete" in join("-", text_in=wrong)
        for line_end in ("\r\n", "  \n", " \t\r\n  "):
            assert join("-", text_in=text.replace("\n", line_end)) == said
        for more in ("NODE_COMMAND=id\n", "SET=node.user=root\n"):
            assert "no invitation" in join("-", text_in=more + text)
        assert "no such file" in join("/tmp/no-such-file")
        assert "conductorctl invite sequencer-3" in join(file, "--id", "sequencer-3")
    print("packaging/install understands it, and refuses a part of it")


def test_terminal(bin_dir):
    """The pipe brings the invitation, and the terminal answers the rest."""
    with tempfile.TemporaryDirectory() as directory:
        text = Ca(bin_dir, directory).ctl("invite", "sequencer-2")
        file = pathlib.Path(directory) / "invitation"
        file.write_text(text, encoding="ascii")
        pid, master = pty.fork()
        if pid == 0:
            os.execlp("sh", "sh", "-c", f"cat {file} | {ROOT}/packaging/install --dry-run --join -")
        os.write(master, b"127.0.0.2\n" + 9 * b"\n")
        said = b""
        with contextlib.suppress(OSError):  # the terminal is gone when its last process ends
            while piece := os.read(master, 65536):
                said += piece
        assert os.waitpid(pid, 0)[1] == 0, said.decode()
        assert b"Address at which the other conductors reach this machine" in said, said.decode()
        assert b"add-voter sequencer-2 127.0.0.2:50050" in said, said.decode()
    print("packaging/install asks for what an invitation does not tell")
