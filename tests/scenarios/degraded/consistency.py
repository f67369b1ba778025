"""Finds statements of one node that cannot both be true. It judges the words, which are what an operator reads."""
import json
import re

from scene import cl

NOT_READY = {"unhealthy", "op_node_unreachable", "paused", "drained", "disk_hangs", "log_lags", "member_not_ready",
             "member_unreachable", "conductor_stopped"}
DEADLOCKS = {"quorum_lost", "no_leader", "leader_unconfirmed"}


def find_contradictions(node):
    findings = json.loads(node.ctl("doctor", "--json", code=None))
    status, servers = node.ctl("status"), node.status()["servers"]
    headline, said = status.splitlines()[0], "\n".join(f["text"] for f in findings)
    problems = [f for f in findings if f["severity"] != "ok"]
    codes = {f["code"] for f in problems}
    table = {m["id"]: re.search(rf"^{m['id']} +voter +\S+ +\S+ +(.*)", status, re.M)[1] for m in servers}
    for name in re.findall(r"only (\S+) is ready to take over", said):
        own = [f for f in problems if name in f["text"] or (name == node.name and "this " in f["text"])]
        if table[name] != "ready" or any(f["code"] in NOT_READY for f in own):
            yield f"{name} is offered, but is not ready"
    if codes & DEADLOCKS and re.search("is ready|could take over|survives|leads and sequences", said + headline):
        yield "it relies on a quorum or a leader that it lacks"
    if "quorum_lost" in codes and any(re.search("^(leads, )?ready", state) for state in table.values()):
        yield "a member is ready without a quorum"
    if "leads and sequences" in headline and "no voter is ready to sequence" in said:
        yield "the leader sequences, although no voter can"
    if re.search(r"\d others? could take over", headline) and "no failover target" in said.lower():
        yield "there is a failover target, and there is none"
    if "no other node could take over" in headline and not re.search("failover target|hangs", said):
        yield "doctor omits that there is no failover target"
    if "halted" in codes and codes & {"chain_stalled", "chain_catching_up", "leader_idle"}:
        yield "it expects blocks during a halt"
    working = sum(m["fault"] == "none" for m in servers)
    if any(int(count) != working for count in re.findall(r"(\d) of \d voters", said + headline)):
        yield f"it counts other than the {working} voters that work"


def check(nodes):
    """The three views are not taken at one moment, so only a contradiction that lasts counts."""
    for node in nodes:
        found = []

        def is_consistent(node=node, found=found):
            found[:] = find_contradictions(node)
            return not found

        try:
            cl.wait_for(is_consistent, 4, f"{node.name} to agree with itself", 0.3)
        except Exception as error:
            error.add_note(f"{found}\n{node.ctl('status')}\n{node.ctl('doctor', code=None)}")
            raise
