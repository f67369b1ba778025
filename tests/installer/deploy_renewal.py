"""deploy renews certificates and rotates the secret, with the real conductorctl and hosts that only store files."""
import base64
import codecs
import pathlib
import shutil
import subprocess
from unittest import mock

import pytest

from deploying import rotation
from deploying.files import Release, digest_of
from deploying.syntax import Failure


def run(*words):
    return subprocess.run(words, check=True, capture_output=True, text=True, timeout=60).stdout


def read_names(certificate):
    return run("openssl", "x509", "-in", certificate, "-noout", "-ext", "subjectAltName")


def save_as_on_windows(path, comment=""):
    path.write_bytes((comment + path.read_text()).replace("\n", "\r\n").encode("utf-8-sig"))


class Cluster:
    """The directory of the keys, and one member whose files are in `files`."""

    def __init__(self, keys):
        self.keys, self.own = keys, keys / "rpc/seq-1.crt"
        self.host = mock.Mock()
        self.host.name = "seq-1"
        self.job = mock.Mock(release=Release.__new__(Release), remote=self)
        self.job.release.runnable = []
        self.job.release.pki("init", keys)
        self.job.release.pki("issue", "seq-1,localhost", keys)
        self.files = {rotation.CERT: b"old", rotation.RPC_CERT: b"old"}

    def read(self, _host, _function, *names):
        return "".join(f"{name}={base64.b64encode(self.files[name]).decode()}\n" for name in names)

    def change(self, _host, _function, *entries):
        self.files |= {name: base64.b64decode(text) for name, text in (entry.split("=", 1) for entry in entries)}

    def issue_with_openssl(self, *options):
        run("openssl", "req", "-x509", "-key", self.keys / "rpc/seq-1.key", "-subj", "/CN=seq-1", "-out", self.own,
            "-CA", self.keys / "rpc/ca.crt", "-CAkey", self.keys / "rpc/ca.key", *options)

    def renew(self):
        rotation.renew_certificates(self.job, [self.host], self.keys)


@pytest.fixture
def cluster(tmp_path, bin_dir, monkeypatch):
    monkeypatch.setenv("PATH", str(bin_dir), prepend=":")
    return Cluster(tmp_path / "keys")


@pytest.mark.parametrize("names", ["DNS:a,URI:spiffe://chain/seq-1,DNS:b,IP:10.0.0.2", "DNS:seq-1,IP:fd00::2",
                                   "email:ops@chain.example,DNS:*.chain.example"])
def test_a_renewal_keeps_all_names(cluster, names):
    cluster.issue_with_openssl("-addext", f"subjectAltName={names}")
    before, listed = cluster.own.read_bytes(), read_names(cluster.own)
    cluster.renew()
    assert read_names(cluster.own) == listed and listed.count(",") == names.count(",")
    assert cluster.files[rotation.RPC_CERT] == cluster.own.read_bytes() != before
    run("openssl", "verify", "-purpose", "sslserver", "-CAfile", cluster.keys / "rpc/ca.crt", cluster.own)


@pytest.mark.parametrize("has_own_ca", [True, False])
def test_a_certificate_of_another_ca_is_not_replaced(cluster, has_own_ca):
    run("openssl", "req", "-x509", "-key", cluster.keys / "rpc/seq-1.key", "-subj", "/CN=seq-1", "-out", cluster.own)
    for name in () if has_own_ca else ("ca.crt", "ca.key"):
        (cluster.keys / "rpc" / name).unlink()
    before = {path: path.read_bytes() for path in (cluster.keys / "rpc").iterdir()}
    with pytest.raises(Failure, match="was not issued by"):
        cluster.job.release.pki("renew-rpc", "seq-1", cluster.keys)
    assert {path: path.read_bytes() for path in (cluster.keys / "rpc").iterdir()} == before


def test_a_certificate_without_names_gets_that_of_its_member(cluster):
    cluster.issue_with_openssl()
    cluster.renew()
    assert read_names(cluster.own).split()[-1] == "DNS:seq-1"


@pytest.mark.parametrize("has_ca_key", [True, False])
def test_certificates_from_windows(cluster, has_ca_key):
    if not has_ca_key:
        (cluster.keys / "rpc/ca.key").unlink()
    for path in (cluster.keys / "rpc").iterdir():
        save_as_on_windows(path, "# Zürich\n")
    cluster.renew()
    assert "DNS:localhost" in read_names(cluster.own)
    assert cluster.files[rotation.RPC_CERT] == cluster.own.read_bytes()


@pytest.mark.parametrize("has_ca_key", [True, False])
def test_a_certificate_in_utf_16_changes_nothing(cluster, has_ca_key):
    if not has_ca_key:
        (cluster.keys / "rpc/ca.key").unlink()
    cluster.own.write_bytes(before := cluster.own.read_text().encode("utf-16"))
    with pytest.raises(Failure, match=f"{cluster.own} (holds no certificate|is not UTF-8)"):
        cluster.renew()
    assert cluster.own.read_bytes() == before and set(cluster.files.values()) == {b"old"}


def test_a_secret_from_windows_stays_valid_during_its_rotation(cluster):
    old = "ab" * 32
    cluster.files[rotation.SECRET] = codecs.BOM_UTF8 + f"{old}\r\n".encode()
    rotation.rotate_secret(cluster.job, [cluster.host], cluster.keys)
    assert cluster.files[rotation.SECRET] == (cluster.keys / "jwt.new").read_bytes() + f"{old}\n".encode()


def test_a_copy_from_windows_is_the_same_key(cluster, tmp_path):
    copy = shutil.copy(cluster.own, tmp_path / "copy")
    save_as_on_windows(copy)
    survey = pathlib.Path(rotation.__file__).with_name("remote") / "survey.sh"
    on_host = run("sh", "-c", 'say() { echo "$1"; }; . "$0"; print_digest own "$1"', survey, copy)
    assert on_host == f"own={digest_of(cluster.own)}\n" == f"own={digest_of(copy)}\n"
