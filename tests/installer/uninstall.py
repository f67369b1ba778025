"""The installer refuses to uninstall a voter that the cluster needs.

Shell functions stand in for conductorctl and for the removal. deploy_entry_point.py asks a real cluster.
"""
import json
import os
import pathlib
import shlex
import subprocess

import pytest

PARTS = pathlib.Path(__file__).resolve().parents[2] / "packaging/installer"
UNINSTALL = """
parts=$0 installed_parts='' work='' etc=ETC env_file=FILE state_dir=STATE
for part in answers questions programs uninstall service; do . "$parts/$part.sh"; done
say() { echo "$*"; }
die() { echo "$*"; exit 1; }
configured() { case $1 in RAFT_SERVER_ID) echo a ;; NODE_COMMAND) echo op-node ;; esac; }
has_systemd() { true; }
is_active() { [ $is_running -eq 1 ]; }
ctl() {
    if [ "$1" = status ]; then [ -n "$reply" ] && printf '%s\\n' "$reply"; return; fi
    if [ "$1 ${3-}" = 'remove --dry-run' ]; then reply=${later:-$reply}; [ -z "${later-}" ]; return; fi
    echo "CALL $*" >&3
    [ "$1" != drain ] || [ $may_drain -eq 1 ] || { echo "c is unreachable"; false; }
}
run_quietly() { echo REMOVING; }
reply=$1 before=1 owner=script is_running=1 may_drain=1 dry=0
eval "$2"
uninstall 3>&1 2>&1
"""


def member(name, **fields):
    return {"id": name, "suffrage": 0, **fields, "record": {"ready_reason": "ready"}}


def status(*servers, **fields):
    whole = {"node": "a", "role": "follower", "leader": {"id": "b"}, "ready_reason": "ready", **fields,
             "servers": servers, "children": [{"role": "rpcd"}]}
    return json.dumps(whole, indent="\t", separators=(",", ":\t"))


A, B, C = member("a"), member("b"), member("c")
GO = {"mode": "shadow"}


def uninstall(reply, variables="", typed=None):
    keyboard, terminal = os.openpty()
    os.write(keyboard, (typed or "").encode())
    done = subprocess.run(["sh", "-euc", UNINSTALL, PARTS, reply, variables], stdout=subprocess.PIPE,
                          stdin=subprocess.DEVNULL if typed is None else terminal, text=True, timeout=60)
    os.close(keyboard)
    os.close(terminal)
    assert done.returncode == (0 if "REMOVING" in done.stdout else 1), done
    return done.stdout


@pytest.mark.parametrize("reply, variables, loss", [
    (status(A, B, C), "may_drain=0", "c is unreachable"),
    (status(A, B, member("c", suffrage=1)), "", "LOSE ITS QUORUM"),
    (status(A, B, role="leader"), "", "conductorctl transfer"),
    (status(A, role="leader"), "", "the only voter"),
    (status(A, B, C, shadow=GO, sequencer_active=True), "", "transfer Go's leadership"),
    (status(A, B, shadow={"mode": "off"}), "", "LOSE ITS QUORUM"),
    *((reply, "", "does not report its members") for reply in ("", "no JSON", status(role="unknown")))],
    ids=range(9))
def test_only_force_accepts_a_loss(reply, variables, loss):
    for more, typed in (("", None), ("yes=1", None), ("yes=1", "yes\n"), ("", "yes\n")):
        said = uninstall(reply, f"{variables} {more}", typed)
        assert loss in said and "add --force" in said and "REMOVING" not in said, said
    said = uninstall(reply, f"{variables} force=1")
    assert "REMOVING" in said and "CALL" not in said, said


def test_a_spare_voter_is_asked_about_and_does_not_stay_drained():
    voter = status(A, B, C)
    before, after = uninstall(voter).split("REMOVING")
    assert "CALL drain a\nCALL undrain a\n" in before and "managed op-node" in before and "sequencer key" in after
    assert "undrain" not in uninstall(status(member("a", drained=True), B, C))
    for typed in ("no\n", "\n", "\x04"):
        for said in (uninstall(voter, "", typed), uninstall(voter, "force=1", typed)):
            assert "Nothing was changed" in said and "CALL" not in said, said
    assert "REMOVING" in uninstall(voter, "", "yes\n") and "REMOVING" in uninstall(voter, "yes=1", "no\n")
    assert "CALL" not in uninstall(voter, "dry=1", "no\n")
    assert "may still be a voter" in uninstall("", "is_running=0").split("REMOVING")[-2]


@pytest.mark.parametrize("members", [(A, B, C), (A, B)], ids=len)
def test_a_node_that_has_not_yet_heard_of_its_removal(members):
    def once_the_leader_has_failed_to_answer(reply):
        return uninstall(status(*members), f"may_drain=0 later={shlex.quote(reply)}")

    assert "REMOVING" in once_the_leader_has_failed_to_answer(status(*members, outside_reason="removed"))
    assert "REMOVING" not in once_the_leader_has_failed_to_answer(status(*members))


def test_a_node_without_a_needed_vote_goes_at_once():
    # A removed node may never receive the entry that removes it.
    for reply in (status(member("a", suffrage=1), B), status(B, C), status(), status(A, B, shadow=GO),
                  status(A, B, ready_reason="paused", outside_reason="removed"),
                  status(A, B, ready_reason="not_a_member")):
        said = uninstall(reply, "may_drain=0", "no\n")
        assert "REMOVING" in said and "CALL" not in said, said
