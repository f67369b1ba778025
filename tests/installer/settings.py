"""The installer changes settings on a machine that has op-conductor, but no systemd.

It runs in namespaces of its own, over copies of /etc, /usr and /var/lib.
"""
import os
import pathlib
import shutil
import subprocess

import pytest

import own_namespaces

ROOT = pathlib.Path(__file__).resolve().parents[2]
ETC = pathlib.Path("/etc/op-conductor")
FILE, SECRET = ETC / "op-conductor.env", ETC / "jwt.hex"
STORAGE = pathlib.Path("/var/lib/op-conductor/a")
KEY = "5ec2e7" * 10 + "abcd"
MOUNT = """
mount -t tmpfs tmpfs "$0"; mount -t tmpfs tmpfs /run; mount -t tmpfs tmpfs /var/lib
for place in etc usr; do
    mkdir "$0/$place" "$0/$place.work"
    mount -t overlay overlay -o "lowerdir=/$place,upperdir=$0/$place,workdir=$0/$place.work" /$place
done
"""


def install(*flags, code=0):
    done = subprocess.run([ROOT / "packaging/install", "--yes", "--id", "a", *flags], stdout=subprocess.PIPE, text=True,
                          stderr=subprocess.STDOUT, timeout=120)
    assert done.returncode == code, done.stdout
    assert KEY[:24] not in done.stdout, f"a key was shown: {done.stdout}"
    return done.stdout


def files():
    return {path: path.read_bytes() for path in ETC.rglob("*") if path.is_file()}


def refused(words, *flags):
    before = files()
    for dry in ([], ["--dry-run"]):
        said = install(*dry, *flags, code=1)
        assert words in said and "\nwould " not in f"\n{said}", said
    assert files() == before, f"{flags} was refused, but changed something"


def mode(path):
    return path.stat().st_mode & 0o777


def pretend_installed(bin_dir):
    for program in ("conductorctl", *(path.name for path in bin_dir.glob("op-conductor*"))):
        shutil.copy(bin_dir / program, "/usr/bin")
    parts = pathlib.Path("/usr/share/op-conductor/installer")
    parts.mkdir(parents=True, exist_ok=True)
    (parts / "files").touch()
    (parts / "version").write_text("0\n")
    shutil.rmtree(ETC, ignore_errors=True)
    ETC.mkdir()
    shutil.copy(ROOT / "packaging/debian/op-conductor.env", FILE)
    FILE.chmod(0o600)


def keys_stay(keys):
    readme = ("--members", "a=127.0.0.1:50050", "--keys", keys)
    refused("metrics.enabled", *readme, "--set", "metrics.enabled=yes")
    assert not keys.exists()
    install(*readme)
    assert not list(ETC.rglob("ca.key")) and {path.stat().st_mode & 0o777 for path in files()} == {0o600}
    assert SECRET.read_text() == (keys / "jwt.hex").read_text() and SECRET.read_text().endswith("\n")
    shutil.rmtree(keys)
    other = keys.with_name("other")
    subprocess.run(["conductorctl", "pki", "init", other], check=True, stdout=subprocess.DEVNULL, timeout=60)
    (other / "jwt.hex").write_text("1" * 64)
    other.rename(keys)
    install(*readme)
    assert SECRET.read_text() == "1" * 64 + "\n", "a node that was given wrong keys does not take the right ones"
    STORAGE.mkdir(parents=True)
    SECRET.write_text("2" * 64)
    install(*readme)
    assert SECRET.read_text() == "2" * 64, "a rotated secret was put back"
    STORAGE.with_suffix(".joined").touch()
    (ETC / "tls/ca.crt").write_text(2 * (keys / "ca.crt").read_text())
    before = files()
    install(*readme)
    assert files() == before, "a rotated authority was put back"


def log_format():
    """A new machine logs milliseconds. One with an older configuration needs no change or restart."""
    line = "\nOP_CONDUCTOR_LOG_FORMAT=logfmtms\n"
    flags = ("--bootstrap", "--consensus-addr", "127.0.0.1")
    FILE.unlink()
    install(*flags)
    assert line in FILE.read_text()
    older = FILE.read_text().replace(line, "\n#OP_CONDUCTOR_LOG_FORMAT=text\n")
    FILE.write_text(older)
    assert "would set" not in install("--dry-run", *flags)
    install(*flags)
    assert FILE.read_text() == older


def mistakes():
    refused("line ", "--set", "metrics.enabled=yes")
    refused("no-such-op-node", "--node-command", "no-such-op-node --x")
    refused("node.command", "--node-command", f'true --key={KEY} "--l1')
    refused("can read a key on this command line", "--node-command", f"true --p2p.sequencer.key={KEY}")
    refused("can read a key on this command line", "--set", f"node.command=true --p2p.priv.raw {KEY}")
    refused("must begin with the program", "--node-command", f"OP_NODE_P2P_SEQUENCER_KEY={KEY} true")
    refused("rpc.jwt-secret", "--set", f"rpc.jwt-secret={KEY}")
    refused("no option node.cmd", "--set", f"node.cmd=true --key={KEY}")
    refused("FLAG=VALUE", "--set", KEY)
    refused("--node-rpc", "--node-rpc", f"htp://user:{KEY}@node")
    refused("quotes", "--node-command", "true", KEY)
    refused("unknown option", "--node-command", "true", f"--p2p.sequencer.key={KEY}")
    refused("consensus.tls", "--set", f"consensus.tls.key={ETC}/tls/ca.crt")
    said = install("--dry-run", "--rpc-port", "5001", "--set", "rpc.port=5002")
    assert "--rpc-port contradicts --set rpc.port" in said and "5002" in said and "5001" not in said, said
    refused("witness runs no op-node", "--node-command", "true", "--set", "raft.witness=true")
    said = install("--dry-run", "--node-command", f"true --key={KEY}", "--node-rpc", f"http://127.0.0.1:1/{KEY}",
                   "--execution-rpc", "http://a:b@el", "--set", "hook.leader-change=curl -u a:b pager")
    assert said.count("=(hidden)") == 4, said


def forms(scratch):
    good = FILE.read_text()
    lines = [line.split("=", 1) for line in good.splitlines() if line.startswith("OP_")]
    for form in ('{}="{}"\n', "{}={}\r\n", "{}='{}'\n", "{}={} \n", "{} = {}\n", "  {}={}\n", "{0}=first\n{0}={1}\n"):
        FILE.write_bytes("".join(form.format(*line) for line in lines).encode())
        before = files()
        install()
        assert files() == before, f"{form!r} was misread"
    for text, cause in ((good.replace("\nOP_", "\nexport OP_"), '"export"'), ("\ufeff" + good, "BOM"),
                        (good.replace("RPC_PORT=8547", "RPC_PORT=8547 # default"), "has a comment")):
        FILE.write_text(text)
        refused(cause)
    FILE.write_text(good)
    answers = scratch / "answers"
    answers.write_bytes(b'\xef\xbb\xbfNODE_COMMAND = "true --a \\ \r\n  --b"\r\n')
    for flags in (("--answers", answers), ("--node-command", "true --a \\\n  --b"),
                  ("--set", "node.command=true --a \\\r\n  --b")):
        FILE.write_text(good)
        install(*flags)
        assert '\nOP_CONDUCTOR_NODE_COMMAND="true --a   --b"\n' in FILE.read_text(), flags
    answers.write_text(f"NODE_COMMAND=true\n  --p2p.sequencer.key={KEY}\n")
    refused("line 2 of the answers", "--answers", answers)
    for data, cause in ((b"RPC_PORT=8547\rL1_RPC=none\r", "carriage return"), ("ID=a".encode("utf-16"), "UTF-8"),
                        ("NODE_RPC=\u201chttp://127.0.0.1\u201d".encode(), "typographic"),
                        (b"NODE_ENV_FILE=~/env", "not expanded")):
        answers.write_bytes(data)
        refused(cause, "--answers", answers)
    answers.write_text("BOOTSTRAP=TRUE\nNODE_RPC=HTTP://127.0.0.1:1\nEXECUTION_RPC=http://127.0.0.1:2/$KEY\n")
    said = install("--dry-run", "--answers", answers)
    assert "RAFT_BOOTSTRAP=true" in said and "NODE_RPC=http://127.0.0.1:1\n" in said, said
    assert "has a shell variable" in said, said
    assert "--keys begins with ~" in install("--dry-run", "--members", "a=127.0.0.1:50050", "--keys", "~/keys")


def node_variables(file):
    for text, words in ((KEY, "line 1 of --node-env-file"), (f"OP_NODE_P2P_SEQUENCER_KEY={KEY}0", "64 hex digits")):
        file.write_text(text)
        refused(words, "--node-env-file", file)
    refused("cannot be read", "--node-env-file", KEY)
    file.write_text(f"export OP_NODE_P2P_SEQUENCER_KEY={KEY} # vault\r\nOP_NODE_X='a #b'")
    refused("need a managed op-node", "--node-env-file", file, "--set", "node.command=")
    file.chmod(0o644)
    said = install("--dry-run", "--node-env-file", file)
    assert "OP_NODE_X=(hidden)" in said and f"would run: chmod o-rwx {file}" in said and mode(file) == 0o644, said
    install("--node-env-file", file)
    assert mode(file) == 0o640
    assert FILE.read_text().endswith(f'\nOP_NODE_P2P_SEQUENCER_KEY={KEY}\nOP_NODE_X="a #b"\n')
    file.write_text("OP_NODE_P2P_SEQUENCER_KEY=")
    install("--answers", file)
    assert "SEQUENCER_KEY=" not in FILE.read_text() and "\nOP_NODE_X=" in FILE.read_text()
    assert "would set" not in install("--dry-run", "--answers", file, "--set", "rpc.port=1", "--set", "rpc.port=8547")
    before = FILE.read_text()
    file.write_text(f"export\tOP_NODE_P2P_SEQUENCER_KEY={KEY}")
    install("--node-env-file", file)
    install("--set", "raft.witness=true", "--set", "node.command=")
    assert KEY not in FILE.read_text(), "a sequencer has kept its key as a witness"
    FILE.write_text(before)


def batcher(file):
    command = "/bin/true --data-availability-type=blobs"
    file.write_text(f"OP_BATCHER_PRIVATE_KEY=0x{KEY}\n")
    refused("need a managed op-batcher", "--batcher-env-file", file)
    refused("is not a variable of op-node", "--node-env-file", file)
    refused("every user can read a key", "--batcher-command", f"/bin/true --private-key={KEY}")
    refused("put it in the file of --batcher-env-file", "--set", f"OP_BATCHER_PRIVATE_KEY={KEY}")
    flags = ("--batcher-command", command, "--batcher-env-file", file, "--l1-rpc", "http://127.0.0.1:1")
    assert "would set: OP_BATCHER_PRIVATE_KEY=(hidden)" in install("--dry-run", *flags)
    for leaving in (("--set", "batcher.command="), ("--set", "raft.witness=true", "--set", "node.command=")):
        before = FILE.read_bytes()
        install(*flags)
        assert f"OP_BATCHER_PRIVATE_KEY=0x{KEY}\n" in FILE.read_text() and mode(FILE) == 0o600
        install(*leaving)
        assert "\nOP_BATCHER_" not in FILE.read_text() and "\nOP_CONDUCTOR_BATCHER_COMMAND" not in FILE.read_text()
        assert "would set" not in install("--dry-run", *leaving)
        FILE.write_bytes(before)
    file.write_text(f"OP_BATCHER_PRIVATE_KEY={KEY[:-1]}\n")
    refused("must be 64 hex digits", *flags)


def replica(file):
    """The machine is set up as a sequencer, with a list of members."""
    before, role = FILE.read_text(), ("--set", "raft.replica=true")
    file.write_text(f"OP_NODE_P2P_SEQUENCER_KEY={KEY}\nOP_NODE_SIGNER_HEADER={KEY}\nOP_NODE_SEQUENCER_ENABLED=true")
    install("--node-env-file", file, "--node-command", "true")
    refused("cannot start a cluster", *role, "--bootstrap")
    refused("not an initial member", *role, "--members", "a=127.0.0.1:50050,b=127.0.0.2:50050")
    refused("a replica never sequences", *role, "--node-env-file", file)
    file.write_text(f"NODE_COMMAND=true --p2p.sequencer.key={KEY}")
    refused("must not be able to sign", *role, "--answers", file)
    assert "add-nonvoter a 127.0.0.1:50050" in install("--dry-run", *role, "--join", "127.0.0.1")
    install(*role)
    assert KEY not in FILE.read_text() and "\nOP_NODE_X=" in FILE.read_text()
    install("--members", "a=127.0.0.1:50051")
    assert "_ADVERTISED=127.0.0.1:50051\n" in FILE.read_text() and "_RAFT_INITIAL_MEMBERS=a" not in FILE.read_text()
    FILE.write_text(before)


def secret_files(scratch):
    before, own_key, answers = FILE.read_text(), ETC / "tls/a.key", scratch / "public-answers"
    for path in (FILE, SECRET, own_key):
        path.chmod(0o644)
    for text, wanted in (("RPC_PORT=8547", 0o644), (f"L1_RPC=https://127.0.0.1/v2/{KEY}", 0o640)):
        answers.write_text(text)
        install("--answers", answers)
        assert mode(answers) == wanted and not any(mode(path) & 0o007 for path in (FILE, SECRET, own_key))
    shared = pathlib.Path("/var/lib/client/engine.hex")
    shared.parent.mkdir()
    shared.write_text(KEY)
    for flags in (("--set", "engine.rpc=http://127.0.0.1:1", "--set", f"engine.jwt-secret={shared}"),
                  ("--set", f"rpc.jwt-secret={shared}"), ("--node-command", f"true --l2.jwt-secret {shared}")):
        refused(f"every user can read the secret in {shared}", *flags)
        shared.parent.chmod(0o750)
        install("--dry-run", *flags)
        shared.parent.chmod(0o755)
    FILE.write_text(before)


def without_tokens():
    """The installer never chooses an address for callers without a token."""
    before, off = FILE.read_text(), ("--set", "rpc.jwt-secret=")
    refused("--set FLAG=VALUE", *off)
    refused("--rpc.addr", *off, "--consensus-addr", "::1")
    install("--consensus-addr", "::1")
    assert "\nOP_CONDUCTOR_RPC_ADDR=::\n" in FILE.read_text()
    refused("--rpc.addr", *off)
    install(*off, "--set", "rpc.addr=::")
    assert "would set" not in install("--dry-run")
    FILE.write_text(before)


def appended_secrets():
    def token(text):
        SECRET.write_text(text)
        return subprocess.run(["conductorctl", "token", "read"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, timeout=60).stdout

    for text, words in ((KEY + " # old", "comment"), (KEY + "1", "64 hex"), (3 * KEY, "two")):
        assert words in token(text), words
    assert token("\ufeff" + KEY) == token(KEY) == token(KEY + "1" * 64) == token(f"{KEY}0x{'1' * 64}\n")
    assert token(KEY) != token("1" * 64)


@pytest.mark.skipif(os.geteuid() != 0, reason="this test needs root")
@pytest.mark.namespaces("mount", "net")
@pytest.mark.timeout(900)
def test_settings(bin_dir, tmp_path):
    assert own_namespaces.is_inside(), "this test would change the machine's own /etc and /usr"
    subprocess.run(["sh", "-ec", MOUNT, tmp_path], check=True, timeout=60)
    os.umask(0o022)
    pretend_installed(bin_dir)
    log_format()
    pretend_installed(bin_dir)
    keys_stay(tmp_path / "keys")
    mistakes()
    forms(tmp_path)
    node_variables(tmp_path / "op-node.env")
    batcher(tmp_path / "op-batcher.env")
    replica(tmp_path / "op-node.env")
    secret_files(tmp_path)
    without_tokens()
    appended_secrets()
    said = install("--dry-run", "--join", "127.0.0.1")
    assert "conductorctl --rpc http://127.0.0.1:8547 add-voter a 127.0.0.1:50050" in said, "not the advertised address"
