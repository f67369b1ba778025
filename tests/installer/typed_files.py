"""deploy and the installer read comments, quotes and continued lines in the same way."""
import pathlib
import subprocess

import pytest

from deploying.hosts import read_env_files, read_hosts
from deploying.syntax import Failure, find_mistake, join_entry, read_lines, split_entry

PACKAGING = pathlib.Path(__file__).resolve().parents[2] / "packaging"

READ = """. "$0"; logical_lines file | while read -r _ line; do split_entry "$line"; printf '%s\\n' "$value"; done"""
VALUES = (
    ("A=keys  # Bob's", "keys"),
    ("\ufeff; one\r\nA = keys\t; two\r\n", "keys"),
    ("A= # nothing", ""),
    ("A=#1", "#1"),
    ("A=http://a:pass#word;1@host # L1", "http://a:pass#word;1@host"),
    ('A="my #1" # "quoted"', "my #1"),
    ("A=Bob's", "Bob's"),
    ("A=x \\#y", "x \\#y"),
    ("""SET=hook.leader-change=t ' #ops' "\\" #" ; true # x""", """hook.leader-change=t ' #ops' "\\" #" ; true"""),
    ("A=x \\ # one\n# --old \\\n --y # two", "x  --y"),
    ('A="x #1 \\\n y" # z', "x #1  y"),
    ("A=env \\\n B=1 x \\\n", "env  B=1 x"),
    ("A=/usr/bin/env \\\nGOGC=5 \\\nOP_NODE_B=1 x", "/usr/bin/env GOGC=5 OP_NODE_B=1 x"),
    ("SET=hook.leader-change=x \\\n; \\\nB=1 y", "hook.leader-change=x ; B=1 y"),
)
MISTAKES = (("A=hidden's # paris", "comment"), ("A=hidden \\\n# --last\nSET=x=1", "continues into line 3"),
            ("A=env hidden \\\nSET=x=1", "continues into"), ("A=x \\\nOP_NODE_B=hidden", "continues into"))


def read_as_both(path, text):
    path.write_bytes(text.encode())
    try:
        by_deploy = "".join(split_entry(line)[1] + "\n" for _, line in read_lines(path))
    except Failure as e:
        by_deploy = str(e)
    return by_deploy, subprocess.run(["sh", "-euc", READ, PACKAGING / "installer/answers.sh"], input=text, text=True,
                                     stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60).stdout


@pytest.fixture
def path(tmp_path):
    return tmp_path / "cluster.ini"


def test_lines(path):
    for text, value in VALUES:
        for form in (text, join_entry("SET", value)):  # The second is what deploy passes to the installer.
            assert read_as_both(path, form) == (value + "\n", value + "\n"), (form, read_as_both(path, form))
    for text, words in MISTAKES:
        assert all(words in said and "hidden" not in said for said in read_as_both(path, text)), text


def test_template(path):
    text = (PACKAGING / "archive/cluster.ini").read_text()
    for start in ("ROLE=", "L1_RPC=", "[seq-4]", "ADDRESS=", "[replica-1]", "NODE_COMMAND=", "    --"):
        text = text.replace(f"#{start}", start)
    path.write_text(text.replace("\n", "  # paris\n"))
    path.with_name("op-node.env").write_text("export OP_NODE_P2P_SEQUENCER_KEY=1 # paris")
    *hosts, replica = read_hosts(path)
    assert "paris" not in repr([*hosts, replica]) and "sequencer.key" not in repr(hosts)
    read_env_files(replica)
    assert replica.role == "replica" and not replica.variables and "--p2p.static" in replica.values["NODE_COMMAND"]
    assert [host.role for host in hosts] == ["sequencer", "sequencer", "witness", "standby"]
    for host in hosts:
        read_env_files(host)
        assert ("NODE_COMMAND" in host.values) == (host.role != "witness")
        assert host.variables == {"OP_NODE_P2P_SEQUENCER_KEY": "" if host.role == "witness" else "1"}
        assert not host.warnings
    for text in ("", "OP_NODE_P2P_SEQUENCER_KEY="):
        path.with_name("op-node.env").write_text(text)
        for host in read_hosts(path)[:-1]:
            read_env_files(host)
            assert ("sequencer key" in str(host.warnings)) == (host.role != "witness")


def test_mistakes(path):
    """deploy and the installer give the same cause, and neither expands a value."""
    for value, word in (("$HOME/keys", "shell"), ("<host>", "placeholder"), ("{{ a }}", "placeholder"), ('"a', "quote"),
                        ("\u201ca\u201d", "typographic"), ("a\u2013b", "typographic"), ("a\u00a0", "invisible"),
                        ("a\r", "invisible"), ("k\u00e9y's/a b", "")):
        command = ["sh", "-euc", '. "$0"; find_mistake "$1"', PACKAGING / "installer/answers.sh", value]
        said = subprocess.run(command, text=True, stdout=subprocess.PIPE, timeout=60).stdout.strip()
        assert said == find_mistake(value) and word in said and bool(said) == bool(word), (value, said)
    assert "carriage return (CR)" in read_as_both(path, "# answers\rID=a\r")[1]
    for lines, warning in (("ADDRESS=[fd00::1]:1", ""), ("ADDRESS=fd00::1", ""), ("ADDRESS=a.example:1", ""),
                           ("ADDRESS=a:70000", "port"), ("ADDRESS=10.0.0.256", "invalid IP"),
                           ("ADDRESS=10.0.0.1:", "stray colon"), ("ADDRESS=a\nSSH=$USER@a", "SSH has")):
        path.write_text(f"[a]\n{lines}\n")
        warnings = read_hosts(path)[0].warnings
        assert bool(warnings) == bool(warning) and warning in str(warnings), (lines, warnings)
    path.write_text("KEYS=$HOME/keys\n[a]\nADDRESS=a\n")
    host, = read_hosts(path)
    assert host.values["KEYS"] == "$HOME/keys" and "KEYS has a shell variable" in str(host.warnings)
    for line, cause in (("ADDRESS=http://a", "scheme"), ("ADDRESS=\u201ca\u201d", "typographic"),
                        ("\u200bADDRESS=a", "invisible")):
        path.write_bytes(f"[a]\n{line}\n".encode())
        try:
            raise AssertionError(read_hosts(path))
        except Failure as e:
            assert cause in str(e), e
