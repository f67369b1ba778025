"""The rows of the table. A row says what an operator types and wants, and nothing about the command's checks."""
import dataclasses
import re
import subprocess

from local_deploy import deploy
from scene import WitnessNode, cl, scenario

ROLES = ("leader", "follower", "faulty")


def type_line(stage, line, on=None, **values):
    """An operator reads the prompt, if there is one, and then confirms. Returns the exit code and all output."""
    words = line.format(**{role: getattr(stage, role) for role in ROLES}, **values).split()
    code, prompt = stage.ctl(*words, on=on)
    if "add --yes" not in prompt:
        return code, prompt
    code, said = stage.ctl(*words, "--yes", on=on)
    return code, prompt + said


def on_leader(stage, line):
    return type_line(stage, line, on=stage.leader)


def then_stop(role):
    """The manual lets an operator stop a node once the command has succeeded."""

    def run(stage, line):
        code, said = type_line(stage, line)
        if code == 0:
            getattr(stage, role).stop()
        return code, said

    return run


def with_new_node(stage, line):
    new = WitnessNode(stage.s.c, 3, cl.free_ports(4))
    new.start(extra=["--raft.heartbeat-timeout=1s"])
    stage.cleanup.callback(new.kill_tree)
    new.wait_consensus()
    return type_line(stage, line, new=new)


def with_own_head(stage, line):
    return type_line(stage, line, **stage.s.sim(stage.follower))


def deploy_to_all(stage, _line):
    return deploy(stage.s, dict.fromkeys(stage.s.c.nodes, ["--payload-bytes=2100"]), wait_s=20)[:2]


@dataclasses.dataclass
class Command:
    line: str
    run: object = type_line
    ends: tuple = ()  # The orders that the operator means to end.
    in_charge: str = ""  # If the cluster runs beside Go, who is in charge at first: "go" or "us".
    needs_fault: bool = False  # A healthy cluster may refuse it.


def for_each_role(name, line):
    return {f"{name}_{role}": Command(line.replace("NAME", f"{{{role}.name}}")) for role in ROLES}


COMMANDS = {
    "nothing": Command("", run=lambda stage, line: (0, "")),
    "halt": Command("halt"),
    "resume": Command("resume --all", ends=("halt", "pause")),
    "pause_leader": Command("pause --node {leader.name}"),
    "unpause": Command("unpause --all", ends=("pause",)),
    "reload": Command("reload --all"),
    "drain_and_stop_leader": Command("drain {leader.name}", run=then_stop("leader")),
    "drain_and_stop_follower": Command("drain {follower.name}", run=then_stop("follower")),
    "drain_faulty": Command("drain {faulty.name}"),
    "undrain": Command("undrain {faulty.name}", ends=("drain",)),
    "wait_ready_and_stop_leader": Command("wait-ready --node {faulty.name} --timeout 3", run=then_stop("leader")),
    "transfer": Command("transfer"),
    "transfer_to_follower": Command("transfer {follower.name}"),
    "transfer_to_faulty": Command("transfer {faulty.name}"),
    "transfer_if_healthy": Command("transfer {faulty.name} --if-healthy"),
    "bootstrap": Command("bootstrap --timeout 5 " + " ".join(f"{{{r}.name}}={{{r}.consensus_addr}}" for r in ROLES),
                         run=on_leader),
    "add_voter": Command("add-voter {new.name} {new.consensus_addr}", run=with_new_node),
    "add_nonvoter": Command("add-nonvoter {new.name} {new.consensus_addr}", run=with_new_node),
    **for_each_role("demote", "demote NAME"),
    **for_each_role("remove", "remove NAME"),
    **for_each_role("stop", "stop --node NAME"),
    **for_each_role("node_stop", "node stop --node NAME"),
    **for_each_role("node_restart", "node restart --node NAME"),
    # The answer to --node would pass through the worker that is being restarted.
    "restart_consensus_leader": Command("restart consensus", run=on_leader),
    "restart_consensus_follower": Command("restart consensus"),
    "restart_rpcd_leader": Command("restart rpcd", run=on_leader),
    "node_start": Command("node start --node {faulty.name}"),
    "rolling_restart": Command("node restart --rolling --grace 1 --timeout 20"),
    "adopt_head": Command("adopt-head {head} {head_hash}", run=with_own_head, needs_fault=True),
    "adopt_majority": Command("adopt-head majority", needs_fault=True),
    "take_over": Command("shadow take-over", in_charge="go"),
    "hand_back": Command("shadow hand-back", in_charge="us"),
    "migrate": Command("migrate {follower.name} --timeout 5"),
    "migrate_abort": Command("migrate --abort", needs_fault=True),
    "deploy": Command("deploy", run=deploy_to_all),
}

# These commands are the last resort, or work without a conductor to ask. Their help must have this warning.
UNCHECKED = {
    "transfer": "If the transfer target cannot sequence, the chain stalls",  # with an address
    "override": "risks a split brain",
    "accept-loss": "can be reorged out",
    "force-new-cluster": "Committed blocks that only the other nodes have are lost",
    "restore": "blocks that were committed after the backup can be lost",
    "batcher stop": "are replaced with empty ones",
    "call": "skips the confirmation prompts",
}
CHANGE_NO_CLUSTER = {"status", "leader", "active", "members", "events", "history", "timeline", "report", "settings",
                     "payload", "flashblocks", "doctor", "bench-disk", "node logs", "discarded", "backup", "token",
                     "pki init", "pki issue", "pki renew-rpc", "invite", "help", "batcher", "note-deploy"}
# These act only on op-batcher, which the table's clusters lack. operate_batcher.py runs them.
NEED_BATCHER = {"batcher move", "batcher restart", "batcher start", "batcher flush"}
NEED_KUBERNETES = {"rollout guard", "rollout prepare"}  # tests/kubernetes plays these in degraded clusters.


@scenario(nodes=1)
def every_command_has_a_row(s):
    """Each command of conductorctl is in the table of degraded states, changes nothing, or documents its risk."""

    def read_help(*words):
        return subprocess.check_output([s.c.bin_dir / "conductorctl", "help", *words], text=True, timeout=30)

    names = set(re.findall(r"^  ([a-z-]+(?: [a-z-]+(?= ))?)", read_help(), re.M))
    rows = {name for name in names if any(f"{row.line} ".startswith(f"{name} ") for row in COMMANDS.values())}
    listed = rows | set(UNCHECKED) | CHANGE_NO_CLUSTER | NEED_BATCHER | NEED_KUBERNETES
    assert names == listed, f"without a row: {names - listed}; not a command: {listed - names}"
    for name, warning in UNCHECKED.items():
        assert warning in " ".join(read_help(*name.split()).split()), f"the help of {name} lacks its warning"
