"""The installer warns before it uninstalls a voter, and asks on a terminal.

Shell functions stand in for conductorctl and for the removal. tests/vm/run uninstalls real members.
"""
import json
import os
import pathlib
import subprocess

PARTS = pathlib.Path(__file__).resolve().parents[2] / "packaging/installer"
UNINSTALL = """
parts=$0 installed_parts='' work='' etc=ETC env_file=FILE state_dir=STATE
for part in answers questions programs service; do . "$parts/$part.sh"; done
say() { echo "$*"; }
die() { echo "$*"; exit 1; }
configured() { case $1 in RAFT_SERVER_ID) echo a ;; NODE_COMMAND) echo op-node ;; esac; }
ctl() { [ -n "$reply" ] && printf '%s\\n' "$reply"; }
run_quietly() { echo REMOVING; }
reply=$1 yes=$2 dry=$3 before=1 owner=script
uninstall
"""
PHRASES = VOTER, NO_QUORUM, NO_SEQUENCER, TRANSFER, REPAIR, LAST, UNKNOWN = (
    "is still a voter", "LOSES ITS QUORUM", "NO OTHER VOTER IS READY", "conductorctl transfer", "repair or remove",
    "the only voter", "may still be a voter")


def member(name, record=(), **fields):
    """Has only the fields that every release reports, unless it is given more."""
    if record is not None:
        record = {"age_ms": 5, "ready_reason": "ready", "sequencing": False, **dict(record)}
    return {"id": name, "suffrage": 0, "contact_age_ms": 5, **fields, "record": record}


def status(*servers, **fields):
    whole = {"node": "a", "role": "follower", "leader": {"id": "b"}, "ready_reason": "ready", **fields,
             "servers": servers, "children": [{"role": "rpcd"}]}
    return json.dumps(whole, indent="\t", separators=(",", ":\t"))


A, B, C = member("a", contact_age_ms=None), member("b"), member("c")
BROKEN = (member("c", contact_age_ms=9000), member("c", None, contact_age_ms=None), member("c", connected=False),
          member("c", {"ready_reason": "disk_hangs"}), member("c", {"ready_reason": "paused", "disk_ms": 10000}),
          member("c", {"ready_reason": "paused"}, log_lag_ms=10001))
WITNESS = member("b", {"ready_reason": "witness"})
ROWS = (
    (status(A, B, C), {VOTER}),
    (status(A, B, C, role="leader"), {VOTER}),
    (status(A, B, member("c", {"disk_ms": None, "chain": {"id": 10}})), {VOTER}),
    (status(A, B, member("c", {"disk_ms": 9999})), {VOTER}),
    *((status(A, broken, B), {VOTER, NO_QUORUM, REPAIR}) for broken in BROKEN),
    (status(A, B, BROKEN[0], member("d")), {VOTER, NO_QUORUM}),
    (status(A, B, BROKEN[0], member("d"), member("e")), {VOTER}),
    (status(A, B, member("c", suffrage=1)), {VOTER, NO_QUORUM}),
    (status(A, B, role="leader"), {VOTER, NO_QUORUM, TRANSFER}),
    (status(A, WITNESS, member("c", {"ready_reason": "node_down"})), {VOTER, NO_SEQUENCER}),
    (status(A, WITNESS, member("c", {"age_ms": 9000})), {VOTER, NO_SEQUENCER}),
    (status(A, WITNESS, member("c", {"ready_reason": "paused", "sequencing": True})), {VOTER}),
    (status(A, role="leader"), {LAST}),
    ("", {UNKNOWN}),
    ("no JSON", {UNKNOWN}),
    (status(role="unknown"), {UNKNOWN}),
    (status(member("a", suffrage=1), B), set()),
    (status(B, C), set()),
    (status(), set()),
    # A removed node may never receive the entry that removes it.
    (status(A, B, ready_reason="paused", outside_reason="removed"), set()),
    (status(A, B, ready_reason="not_a_member"), set()),
)


def uninstall(reply, typed=None, yes=0, dry=0):
    keyboard, terminal = os.openpty()
    os.write(keyboard, (typed or "").encode())
    done = subprocess.run(["sh", "-euc", UNINSTALL, PARTS, reply, str(yes), str(dry)], stdout=subprocess.PIPE,
                          stdin=subprocess.DEVNULL if typed is None else terminal, text=True, timeout=60)
    os.close(keyboard)
    os.close(terminal)
    assert done.returncode == (0 if "REMOVING" in done.stdout else 1), done
    return done.stdout


def test_warnings():
    for reply, wanted in ROWS:
        before, after = uninstall(reply).split("REMOVING")
        assert {phrase for phrase in PHRASES if phrase in before} == wanted, f"{reply}\n{before}"
        assert ("make another voter ready" in before) == (NO_SEQUENCER in wanted), before
        assert "managed op-node" in before and "sequencer key" in after, before + after
        assert ("REMOVING" in uninstall(reply, "no\n")) == (not wanted), reply
    voter = status(A, B)
    for typed in ("\n", "\x04"):
        assert "Nothing was changed" in uninstall(voter, typed)
    for said in (uninstall(voter, "yes\n"), uninstall(voter, "no\n", yes=1), uninstall(voter, "no\n", dry=1)):
        assert NO_QUORUM in said and "REMOVING" in said, said
