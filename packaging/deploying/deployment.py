"""A whole run of deploy: it locks the hosts, checks everything, and only then changes them."""
from __future__ import annotations

import contextlib
import dataclasses
import os
import pathlib
import secrets
import shutil
import time
from typing import Iterator

from deploying import batcher, clients, outside_files, peers, phases, reports, rotation
from deploying.chain import check_chain
from deploying.files import (NEW_SEED, SEED, USED, check_keys_fit, describe_differing_keys, end_last_line,
                             prepare_keys, read_seed, write_private)
from deploying.hosts import Host, check_left_overs, read_env_files, read_hosts
from deploying.job import Job
from deploying.locks import holding_locks
from deploying.notes import noting_run
from deploying.output import say, show
from deploying.phases import former_candidates, look, outcome, plan, reschedule_forks, single_sequencer
from deploying.remote import Remote
from deploying.syntax import Failure


@dataclasses.dataclass
class Options:
    path: pathlib.Path  # of cluster.ini
    scratch: pathlib.Path
    command: str  # how the operator runs deploy, for the next steps
    action: str = ""  # empty for a deployment
    is_dry_run: bool = False
    wait_s: int = 60
    force: int = 0  # how often --force was given
    needs_canary: bool = True
    may_downgrade: bool = False
    may_reschedule: bool = False


@contextlib.contextmanager
def before_any_change(is_first_round: bool = True) -> Iterator[None]:
    try:
        yield
    except Failure as e:
        if not is_first_round:
            raise
        raise Failure(f"no host was changed. {e}") from None


def read_list(options: Options) -> list[Host]:
    check_left_overs(options.path)
    hosts = read_hosts(options.path)
    for host in hosts:
        read_env_files(host)
    batcher.read_settings(hosts)
    return hosts


def find_keys(options: Options, hosts: list[Host]) -> pathlib.Path:
    return options.path.parent / os.path.expanduser(hosts[0].values.get("KEYS") or "keys")


def save_keys(job: Job, keys: pathlib.Path, seed: bytes) -> None:
    end_last_line(keys / "jwt.hex")
    if job.keys and not keys.exists():
        keys.mkdir(0o700, parents=True)
        for name in ("ca.crt", "ca.key", "jwt.hex"):
            shutil.copy(job.keys / name, keys)
        say(f"made NEW keys in {keys}. Keep them in a safe place: without them, no host can join later")
    uses_seed = any(not clients.find_secret_files(host) and clients.needs_seed([host]) for host in job.all_reached)
    if uses_seed and not (keys / SEED).exists():
        write_private(keys / SEED, f"{seed.hex()}\n")
        say(f"made {keys / SEED}, from which the clients' secrets are derived. Back it up with the other keys")


def check_keys_are_unused(keys: pathlib.Path, job: Job) -> None:
    """A list that names only empty hosts by mistake would make a second cluster for the chain of these keys."""
    if not keys.exists() or not all(host.is_new for host in job.hosts):
        return
    text = f"no listed host is a member, so they would form a NEW cluster, although {keys}"
    if (keys / USED).exists() and not job.force:
        raise Failure(f"{text} belongs to an existing one. Two clusters fork the chain, so list that cluster's "
                      "members too. If it is gone for good, add --force. For another chain, use other KEYS")
    say(f"warning: {text} exists. Do not unpause it if the chain has a cluster already")


def mark_keys_as_used(keys: pathlib.Path, job: Job) -> None:
    if os.access(keys, os.W_OK) and not (keys / USED).exists() and any(host.has_cluster for host in job.hosts):
        write_private(keys / USED, "These keys belong to a cluster, so deploy forms no other with them.\n")


def apply(options: Options, job: Job, client_secrets: peers.Secrets, is_first_round: bool = True) -> None:
    """Brings the hosts in line with the list, or shows how it would."""
    keys = find_keys(options, job.hosts)
    with before_any_change(is_first_round):
        if any(host.is_new and host.has_keys for host in job.all_reached):
            job.keys = prepare_keys(keys, job.all_reached, job.release, options.scratch)
        plan.fill_clients(job, options.path.parent, client_secrets, options.may_downgrade)
        single_sequencer.check_old_host(job)
        plan.plan_all(job)
        check_chain(job.remote, job.all_reached)
        earlier = plan.compare_with_runs(job, job.remote.operator)
        fork_changes = reschedule_forks.check_forks(job, time.time())
        risky = [] if options.may_reschedule else fork_changes
        reschedule_forks.refuse_risky_changes(job, risky, earlier.last, time.time())
        plan.accept_undo(job, earlier.undone, options.force, options.may_downgrade)
        check_keys_are_unused(keys, job)
    plan.show_plans(job, options.is_dry_run)
    former_candidates.delete_keys(job, earlier.removed, options.is_dry_run)
    if options.is_dry_run:
        outside_files.update_all(options.path, job.hosts + job.replicas, is_dry_run=True)
        outcome.warn_of_skipped_replicas(job)
        return
    save_keys(job, keys, client_secrets.seed)
    with before_any_change(is_first_round):
        phases.copy_files(job)
        # The copies may have used up the notice.
        reschedule_forks.refuse_risky_changes(job, risky, earlier.last, time.time())
    try:
        phases.change_hosts(job)
    finally:  # A run can fail after every host has got the forks, and the next run then finds no change.
        mark_keys_as_used(keys, job)
        outside_files.update_all(options.path, job.hosts + job.replicas, is_dry_run=False)
        if fork_changes and not reports.manages_batcher(job.hosts + job.replicas):
            say("warning: restart op-batcher before the fork, once every sequencer has the new times. It reads the "
                "forks only at its start, and cannot post the blocks of one that it does not know")


def report(options: Options, job: Job, client_secrets: peers.Secrets) -> None:
    for line in reports.describe_connections(job.hosts + job.replicas, client_secrets):
        if line.startswith(" "):
            show(line.strip())
        else:
            say(f"{line}:")
    if not single_sequencer.name_next_step(job, options.command):
        outcome.explain_halt_or_pause(job.reached)


def deploy(options: Options, job: Job) -> None:
    keys = find_keys(options, job.hosts)
    with before_any_change():
        check_keys_fit(keys, job.all_reached)
        for warning in describe_differing_keys(keys, job.all_reached):
            say(f"warning: {warning}")
        client_secrets = plan.find_secrets(job, keys, read_seed(keys / SEED))
    apply(options, job, client_secrets)
    if not options.is_dry_run:
        report(options, job, client_secrets)


def start_over(options: Options, job: Job) -> Job:
    """Returns a job for another round under the same locks."""
    again = Job(read_list(options), job.remote, options.wait_s, options.force > 0, options.needs_canary)
    look.look_at_cluster(again)
    return again


def require_changed_replicas(job: Job) -> None:
    """A deployment only warns of a replica that it could not change. The next round would cut it off from its peers."""
    job.survey_hosts(job.replicas)
    for host in job.replicas:
        if host.ssh_error or not job.has_change(host):
            raise Failure(f"the replica {host.name} has missed this round, so the rotation is not finished. "
                          "Repair or replace it, and run this with --rotate-client-keys again")


def rotate_client_keys(options: Options, job: Job) -> None:
    keys = find_keys(options, job.hosts)
    if absent := rotation.describe_absent(job):
        raise Failure(f"{', and '.join(absent)}. Its peers would no longer know it, so first repair or replace it")
    if not any(clients.find_secret_files(host) for host in job.all_reached):
        raise Failure("no host has a key from {p2p-key} or {engine-secret}, so there is nothing to rotate")
    if options.is_dry_run:
        say("--rotate-client-keys would replace the clients' P2P keys and Engine secrets, in three rolling restarts")
        return
    # Only a host can confirm that the saved seed belongs to an unfinished rotation, and not to a leaked backup.
    seed = read_seed(keys / NEW_SEED)
    in_use = sum(len(clients.find_secret_files(host)) for host in job.all_reached)
    if len(plan.read_installed_secrets(job, seed)) == in_use:
        seed = secrets.token_bytes(32)
    write_private(keys / NEW_SEED, f"{seed.hex()}\n")
    rounds = peers.plan_rotation(seed, plan.read_installed_secrets(job, seed))
    for number, (what, client_secrets) in enumerate(rounds.items(), 1):
        say(f"round {number} of {len(rounds)}: {what}")
        job = start_over(options, job)
        apply(options, job, client_secrets, is_first_round=number == 1)
        require_changed_replicas(job)
    os.replace(keys / NEW_SEED, keys / SEED)
    report(options, job, peers.Secrets(seed))
    say(f"the clients' keys are replaced. Give your RPC nodes the peers above, and back up {keys} again")


def act(options: Options, job: Job) -> None:
    if not options.action:
        deploy(options, job)
        return
    keys = find_keys(options, job.hosts)
    if not options.force:
        check_keys_fit(keys, job.all_reached)
    if options.action == "switch":
        single_sequencer.switch(job, options.command, options.is_dry_run)
    elif options.action == "rotate-client-keys":
        rotate_client_keys(options, job)
    else:
        rotation.rotate(job, options.action, keys, options.is_dry_run)


def run(options: Options, hosts: list[Host], remote: Remote) -> None:
    job = Job(hosts, remote, options.wait_s, options.force > 0, options.needs_canary)
    with contextlib.ExitStack() as stack:
        with before_any_change():
            say(f"asking {', '.join(host.name for host in hosts)}")
            job.survey_hosts(hosts)
            look.check_hosts(job)
            if not options.is_dry_run:
                stack.enter_context(holding_locks(remote, job.all_reached))
            elif holder := next((host.facts.holder for host in hosts if host.facts.holder), ""):
                say(f"warning: the hosts are locked by {holder}, so this plan may soon be outdated")
            look.look_at_cluster(job)  # Another run may have ended between the first look and the lock.
        if not options.is_dry_run:
            stack.enter_context(noting_run(job, options.action))
        act(options, job)
