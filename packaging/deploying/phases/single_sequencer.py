"""Takes a chain from a single sequencer to the cluster (docs/migrate.md).

The old host first gets only a conductor. The switch then moves sequencing to another host, and the next run replaces
the old units. Which step is due follows from the cluster's state, so cluster.ini stays the same throughout.
"""
from __future__ import annotations

import urllib.parse

from deploying import reports, rules
from deploying.clients import DATA, NODE_RPC
from deploying.hosts import Host
from deploying.job import Job
from deploying.output import last_line, say, show
from deploying.ssh import RemoteFailure
from deploying.syntax import MANUAL, Failure

PAGE = f"{MANUAL}/migrate.md#from-a-single-sequencer"
SWITCH_TIMEOUT_S = 300  # conductorctl migrate has deadlines of its own, which add up to less.
RETIRE_TIMEOUT_S = 1800  # A client may stop slowly, and its data may have millions of files.


def find_old_host(job: Job) -> Host | None:
    """A new machine that replaces the old host after the switch has no old units, whatever its section says."""
    return next((host for host in job.reached if host.has_old_units and
                 not (host.is_new and rules.has_block(job.hosts))), None)


def check_old_host(job: Job, must_run: bool = False) -> None:
    if not (host := find_old_host(job)):
        return
    data = host.values.get("OLD_DATA", "")
    *states, exists, is_other = job.remote.ask(host, [*(("print_unit_state", unit) for unit in host.old_units),
                                                      ("print_if_directory", data), ("print_if_other_data", data)])
    for unit, state in zip(host.old_units, states):
        if not state:
            raise Failure(f"{host.name} has no unit {unit}: correct its OLD_UNITS")
        # If that is not op-node's real unit, the real one could start again after the switch.
        if state != "active" and (must_run or host.is_single_sequencer):
            raise Failure(f"the unit {unit} on {host.name} is {state}, but OLD_UNITS must name the running ones")
    if data and not exists and not host.facts.has_data:  # An interrupted run may have moved it.
        raise Failure(f"{host.name} has no directory {data}: correct its OLD_DATA")
    if data and is_other and host.facts.has_data:
        raise Failure(f"on {host.name}, both {data} and {DATA} have data: move one away, or remove OLD_DATA")


def obstacle_to_fence(job: Job, host: Host) -> str:
    """Blocking a unit stops only systemd's restarts. So op-node must be its main process, which nothing else starts."""
    try:
        url = urllib.parse.urlsplit(host.setting("node.rpc") or host.values.get("OLD_NODE_RPC") or NODE_RPC)
        port = url.port or (443 if url.scheme in ("https", "wss") else 80)
    except ValueError:
        raise Failure(f"the OLD_NODE_RPC of {host.name} has no valid host and port") from None
    if job.remote.ask(host, [("print_if_main_listener", str(port), *host.old_units)]) == ["yes"]:
        return ""
    return (f"deploy cannot prevent a restart of the op-node on {host.name}, which would fork the chain. The program "
            f"on port {port} is not the main process of {' or '.join(host.old_units)}, so a container runtime or a "
            "script may start it again. Let a unit run op-node itself, with exec if there is a start script, or "
            f"switch by hand ({MANUAL}/migrate.md#from-a-single-sequencer-without-deploy)")


def end_unfinished_switch(job: Job) -> None:
    """A switch that a reboot or a crash has cut short leaves the old units unable to start."""
    host = find_old_host(job)
    if not host or not host.facts.are_starts_forbidden or rules.has_block(job.hosts):
        return
    if host.is_single_sequencer:
        job.remote.change(host, "allow_starts", *host.old_units)
        say(f"{host.name}: a switch has not finished, so {' and '.join(host.old_units)} may start again")
    elif not host.has_node:
        raise Failure(f"THE CHAIN IS STALLED: the op-node of {host.name} is down, and an unfinished switch keeps it "
                      f"from starting. Follow {MANUAL}/reference/deployment.md#an-unfinished-switch")


def let_old_host_lead(job: Job) -> None:
    """op-batcher and the proxy for transactions ask the leader, so they work before the switch only if it leads."""
    host = rules.find_single_sequencer(job.hosts)
    if host and host.keeps_units and host.leader:
        give_leadership(job, host)


def give_leadership(job: Job, host: Host) -> None:
    # An unpaused conductor passes leadership on, because its op-node does not use it.
    error = "" if host.status.is_paused else job.conductorctl(host, "pause")
    reason = "deploy lets the host of the single sequencer lead until the switch"
    error = error or ("" if host.leads else job.transfer(host, reason, host.name, "--force", "--yes"))
    if problem := job.wait_for(lambda: "" if host.leads else last_line(error) or "it has not been elected", True):
        raise Failure(f"{host.name} must lead until the switch, or op-batcher finds no sequencer: {problem}")


def describe_waits(job: Job) -> list[str]:
    """Returns why the switch must wait."""
    waits = [f"{host.name} is unreachable" for host in job.hosts if host.ssh_error]
    for host in job.reached:
        if not host.leader or host.is_new:
            waits.append(f"{host.name} is not a working member: {host.reason}")
        elif rules.is_behind(host, job.hosts):
            behind = f"is at block {host.status.node_head or 0} of {rules.find_top(job.hosts)}"
            waits.append(f"{host.name} {rules.describe_sync(host, job.hosts) or behind}")
        elif not host.is_well and not host.has_old_units:
            waits.append(f"{host.name} is not ready: {host.condition}")
    if any(host.status.rollups_differ for host in job.reached):
        waits.append("the op-nodes have different rollup configs (see conductorctl doctor)")
    return waits


def name_next_step(job: Job, command: str) -> bool:
    """Returns whether the chain is on its way from a single sequencer."""
    host = next((host for host in job.reached if host.keeps_units), None)
    if any(other.was_taken_over for other in job.hosts):
        say(f"the migration is complete. Check with conductorctl status that the safe head advances ({PAGE})")
    if not host:
        if single := rules.find_single_sequencer(job.hosts):
            say(f"{single.name} sequences without a conductor. For the next steps, see {PAGE}")
        return bool(single)
    if not host.is_single_sequencer:
        raise Failure(f"the op-node of {host.name} is not seen to sequence. It must run, and serve its admin API at "
                      "OLD_NODE_RPC. If a switch has stopped its sequencer, run this with --switch again")
    if obstacle := obstacle_to_fence(job, host):
        say(f"{host.name} still sequences alone. --switch will refuse, because {obstacle}")
    elif waits := describe_waits(job):
        say(f"{host.name} still sequences alone. The switch must wait, because {', and '.join(waits)}")
        say(f"next, wait for the sync. To see its progress, run: {command}")
    else:
        say(f"{host.name} still sequences alone, and the other sequencers have its blocks")
        is_managed = reports.manages_batcher(job.hosts + job.replicas)
        say(f"next, send users' transactions to the cluster, and "
            f"{'stop your own op-batcher for good' if is_managed else 'give op-batcher the flags above'} ({PAGE})")
        say(f"then switch: {command} --switch")
    return True


def switch(job: Job, command: str, is_dry_run: bool) -> None:
    host = find_old_host(job)
    if not host:
        raise Failure(f"no reachable host has OLD_UNITS that still run, so there is nothing to switch (see {PAGE})")
    if host.is_new:
        raise Failure(f"{host.name} has no conductor yet. First run: {command}")
    if not rules.has_block(job.hosts):
        if not is_dry_run:
            end_unfinished_switch(job)
        check_old_host(job, must_run=True)
        if not host.has_node:
            raise Failure(f"nothing was changed. The op-node of {host.name} does not answer")
        if obstacle := obstacle_to_fence(job, host):
            raise Failure(f"nothing was changed. {obstacle}")
        if host.is_single_sequencer and (waits := describe_waits(job)):  # Otherwise an earlier switch has stalled.
            raise Failure(f"nothing was changed. The switch must wait, because {', and '.join(waits)}")
        if is_dry_run:
            say(f"--switch would stop the sequencer of {host.name}, and let the cluster continue its chain")
            return
        move_sequencing(job, host)
    say(f"the cluster sequences. Never start the old op-node of {host.name} again")
    say(f"next, take over {host.name}: {command}")


def move_sequencing(job: Job, host: Host) -> None:
    say(f"{host.name}: {' and '.join(host.old_units)} keep running, but can no longer start")
    try:
        show(job.remote.change(host, "switch_to_cluster", *host.old_units, timeout_s=SWITCH_TIMEOUT_S,
                               activity="switching"))
    except RemoteFailure as e:
        job.survey()
        if not host.is_single_sequencer or host.facts.are_starts_forbidden:
            raise Failure(f"{e}\nSee {MANUAL}/reference/deployment.md#an-unfinished-switch") from None
        give_leadership(job, host)
        raise Failure(f"{e}\n{host.name} sequences as before. Fix that, and run this again") from None


def take_over(job: Job) -> None:
    """It comes before the other restarts, because this host is of no use as a sequencer until then."""
    host = find_old_host(job)
    if host and not host.keeps_units:
        replace_units(job, host)


def replace_units(job: Job, host: Host) -> None:
    def find_obstacle() -> str:
        if host.status.sequences or not rules.is_sequencing(job.hosts):
            return "no other member sequences"
        return rules.obstacle_to_restart(host, job.hosts, job.had_leader)

    if not job.force and (obstacle := job.wait_for(find_obstacle)):
        raise Failure(f"{host.name} was not taken over, because {obstacle}. Fix that and run this again")
    say(f"{host.name}: taking over from {' and '.join(host.old_units)}")
    show(job.remote.change(host, "retire_units", host.values.get("OLD_DATA", "").rstrip("/"), *host.old_units,
                           timeout_s=RETIRE_TIMEOUT_S, activity="stopping the old units"))
    # Stopping them may have taken minutes, and the conductor's vote goes only now.
    obstacle = job.wait_for(lambda: "" if job.force else rules.obstacle_to_restart(host, job.hosts, job.had_leader))
    if obstacle:
        raise Failure(f"a restart of {host.name} could stop the chain: {obstacle}. Fix that and run this again")
    job.change(host, "setting up")
    job.survey()
    job.settle(host)
    host.was_taken_over = True
    job.old.remove(host)
    job.new.append(host)
