"""Each kind of input file, as editors save it. It means the same as the plain file, or is refused and left as it is."""
import codecs
import subprocess

import pytest

from deploying.syntax import Failure, read_lines
from settings_support import conductor
from support import ROOT

ORDINARY = {
    "crlf": lambda text: text.replace("\n", "\r\n").encode(),
    "bom": lambda text: text.encode("utf-8-sig"),
    "bom-crlf": lambda text: text.replace("\n", "\r\n").encode("utf-8-sig"),
    "no-final-newline": lambda text: text.rstrip().encode(),
    "blank-lines": lambda text: f"\n{text}\n\n".encode(),
    "trailing-blanks": lambda text: text.replace("\n", " \n").encode(),
}
OTHER = {
    "utf-16-le": lambda text: codecs.BOM_UTF16_LE + text.replace("\n", "\r\n").encode("utf-16-le"),
    "utf-16-be": lambda text: codecs.BOM_UTF16_BE + text.encode("utf-16-be"),
}
pytestmark = pytest.mark.parametrize("form", [*ORDINARY, *OTHER])


def compare(path, form, read, refusal="UTF-8", is_refused=False):
    """`read` returns whether the file was accepted, and what it meant or else the error."""
    plain = read()
    assert plain[0], plain
    path.write_bytes(saved := (ORDINARY | OTHER)[form](path.read_text()))
    result = read()
    if form in OTHER or is_refused:
        assert not result[0] and refusal in result[1], result
    else:
        assert result == plain
    assert path.read_bytes() == saved


def outcome(done):
    return done.returncode == 0, done.stdout + done.stderr


def shell(part, script, path):
    prelude = 'work=${1%/*}; die() { echo "$*"; exit 1; }; . "$0/env_file.sh"; . "$0/$2"; '
    return outcome(subprocess.run(["sh", "-euc", prelude + script, ROOT / "packaging/installer", path, part],
                                  capture_output=True, text=True, errors="replace", timeout=60))


@pytest.fixture
def c(bin_dir):
    with conductor(bin_dir) as one:
        yield one


def test_secret_of_the_tokens(c, form):
    (path := c.dir / "jwt.hex").write_text(f"{'ab' * 32}\n0x{'cd' * 32}\n")
    compare(path, form, lambda: outcome(c.run("token", "read", program="conductorctl",
                                              OP_CONDUCTOR_RPC_JWT_SECRET=str(path))))


def test_secret_of_the_engine_api(c, form):
    (path := c.dir / "jwt.hex").write_text(f"{'ab' * 32}\n")
    c.write(ENGINE_RPC=c.settings["EXECUTION_RPC"], ENGINE_JWT_SECRET=path)
    compare(path, form, lambda: outcome(c.check()))


@pytest.mark.parametrize("name", ["ca.crt", "seq-1.crt", "seq-1.key"])
def test_pem_file(c, form, name):
    for words in (("init", c.dir), ("issue", "seq-1", c.dir)):
        assert c.run("pki", *words, program="conductorctl").returncode == 0
    c.write(CONSENSUS_TLS_CA=c.dir / "ca.crt", CONSENSUS_TLS_CERT=c.dir / "seq-1.crt",
            CONSENSUS_TLS_KEY=c.dir / "seq-1.key")
    compare(c.dir / name, form, lambda: outcome(c.check()))


def test_environment_file(c, form):
    """systemd would ignore the line after a BOM."""
    c.write()
    compare(c.file, form, lambda: outcome(c.check()), is_refused=form.startswith("bom"))


def test_environment_file_in_the_installer(tmp_path, form):
    (path := tmp_path / "env").write_text('# one\nOP_CONDUCTOR_A=1\nOP_CONDUCTOR_B="b c"\n')
    script = """with_entry "$1" B 'print problem, values["OP_CONDUCTOR_A"], found; exit problem != ""'"""
    compare(path, form, lambda: shell("env_file.sh", script, path), is_refused=form.startswith("bom"))


@pytest.mark.parametrize("first", ["", "# one\n"])
def test_answers(tmp_path, form, first):
    (path := tmp_path / "given").write_text(f"{first}ID=seq-1\nNODE_COMMAND=op-node \\\n --a\nSET=paused=true\n")
    script = 'read_answers < "$1"; echo "$ID,$NODE_COMMAND,$settings"'
    compare(path, form, lambda: shell("answers.sh", script, path))
    path.write_text(f"{first}ID=seq-1\n".replace("\n", "\r") * 2)
    is_accepted, said = shell("answers.sh", script, path)
    assert not is_accepted and "carriage return" in said, said


def test_cluster_file(tmp_path, form):
    (path := tmp_path / "cluster.ini").write_text("KEYS=keys\n[seq-1] # Zürich\nNODE_COMMAND=op-node \\\n --a\n")

    def read():
        try:
            return True, [line for _, line in read_lines(path)]
        except Failure as e:
            return False, str(e)

    compare(path, form, read)
