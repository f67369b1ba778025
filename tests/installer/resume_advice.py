"""The installer and deploy do not recommend conductorctl resume during a halt, which that command would end."""
import contextlib
import io
import json
import pathlib
import subprocess

from deploying.facts import parse_survey
from deploying.hosts import Host
from deploying.phases import outcome

PACKAGING = pathlib.Path(__file__).resolve().parents[2] / "packaging"

LAST_WORDS = """
. "$0"
say() { echo "$*"; }
configured() { :; }
status=$1 is_new=$2 mode=members KEYS='' env_file=''
name_next_steps
"""


def status(halt_kind):
    """Laid out like the output of conductorctl status --json."""
    halt = {"kind": halt_kind} if halt_kind else None
    return json.dumps({"paused": True, "ready_reason": "paused", "leader": {"id": "a"}, "halt": halt},
                      indent="\t", separators=(",", ":\t"))


def installer_says(halt_kind, is_new=True):
    command = ["sh", "-euc", LAST_WORDS, PACKAGING / "installer/service.sh", status(halt_kind), str(int(is_new))]
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, timeout=60).stdout


def deploy_says(halt_kind):
    """Only one host has learnt of the halt."""
    hosts = [Host("a", {"ADDRESS": "a"}), Host("b")]
    for host, kind in zip(hosts, (None, halt_kind)):
        host.facts = parse_survey("status=" + status(kind).replace("\n", ""))
    with contextlib.redirect_stdout(io.StringIO()) as output:
        outcome.explain_halt_or_pause(hosts)
    return output.getvalue()


def test_advice():
    for kind in ("ordered", "paused"):
        for said in (installer_says(kind), installer_says(kind, is_new=False), deploy_says(kind)):
            assert "the chain is halted" in said and "resume" not in said and "unpause" not in said, said
    assert "conductorctl unpause" in deploy_says(None)
    assert "unpause" not in installer_says(None, is_new=False)
    # These two cannot know whether there is a halt.
    for said in (installer_says(None), (PACKAGING / "helm/templates/NOTES.txt").read_text()):
        assert "conductorctl unpause" in said and "halt" in said and "is halted" not in said, said
