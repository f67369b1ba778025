"""Works out what each host would get, and refuses every mistake that shows before a host is changed."""
from __future__ import annotations

import base64
import dataclasses
import pathlib

from deploying import batcher, clients, peers, reports, rules, runs
from deploying.files import SEED
from deploying.hosts import Host
from deploying.job import Job
from deploying.output import last_line, say, show
from deploying.phases import former_candidates
from deploying.phases.replicas import is_excused
from deploying.remote import on_each
from deploying.ssh import RemoteFailure
from deploying.syntax import Failure


@dataclasses.dataclass
class EarlierRuns:
    last: runs.Operator | None = None
    undone: list[runs.Replacement] = dataclasses.field(default_factory=list)  # only those of other operators
    removed: list[runs.Candidate] = dataclasses.field(default_factory=list)  # They may still have op-batcher's key.


def read_installed_secrets(job: Job, seed: bytes) -> dict[tuple[str, str], str]:
    """Returns the clients' secrets that the hosts have from another seed."""
    installed = {}
    for host in job.all_reached:
        paths = {purpose: path for purpose, path in clients.find_secret_files(host).items()
                 if not clients.has_contents(path, peers.derive_secret(seed, host, purpose))}
        texts = job.remote.ask(host, [("print_file", path) for path in paths.values()])
        for (purpose, path), text in zip(paths.items(), texts):
            if clients.has_contents(path, text):  # A damaged one is replaced.
                installed[host.name, purpose] = text
    return installed


def read_peers(job: Job, host: Host) -> list[str]:
    templates = [path for path in host.facts.used_files if path.endswith((".toml", ".yaml", ".yml"))]
    return job.remote.ask(host, [("print_peers", *templates)])[0].split()


def find_secrets(job: Job, keys: pathlib.Path, seed: bytes) -> peers.Secrets:
    """A lost or outdated seed never changes a host's keys, because its peers would no longer know it."""
    secrets = peers.Secrets(seed, read_installed_secrets(job, seed))
    if names := dict.fromkeys(name for name, _ in secrets.installed):
        say(f"warning: the clients of {', '.join(names)} keep their keys, which do not come from {keys / SEED}. "
            "Is that file lost or outdated? To replace all of them, run this with --rotate-client-keys")
        if unreachable := [host for host in job.hosts + job.replicas if host.ssh_error]:
            listed = [address for host in job.all_reached for address in read_peers(job, host)]
            for host in unreachable:
                secrets.known_as.update(peers.find_addresses(host, listed))
    return secrets


def fill_clients(job: Job, folder: pathlib.Path, secrets: peers.Secrets, may_downgrade: bool) -> None:
    for host in job.all_reached:
        known = set(host.warnings)
        # Without a leader, no run retires the old units, and the new clients would start beside them.
        if host.has_old_units and not (rules.has_block(job.hosts) and (job.had_leader or host.is_new)):
            clients.leave_clients(host, folder)
        else:
            clients.fill_host(host, job.hosts + job.replicas, folder, secrets)
        batcher.fill_host(host, folder, job.release)
        for warning in sorted(host.warnings - known):
            say(f"warning: {host.name}: {warning}")
        if clients.is_downgrade(host) and not may_downgrade:
            raise Failure(f"this would take the execution client of {host.name} back to an earlier program, but the "
                          "later one may have migrated the database. If its release notes allow that, or if you have "
                          "replaced the data, add --allow-downgrade")
        check_stopped_service(job, host, may_downgrade)


def check_stopped_service(job: Job, host: Host, may_downgrade: bool) -> None:
    if not host.service or not host.facts.is_service_stopped:
        return
    host.starts_service = job.force or host.is_new or (may_downgrade and host.changes_service)
    cause = f"an operator has stopped op-execution on {host.name}, perhaps to replace its data"
    advice = "Start it there when the data is complete, or add --force"
    if host.changes_service and not host.starts_service:
        raise Failure(f"{cause}, and this change would start it. {advice}")
    if not host.starts_service:
        say(f"warning: {cause}, so it stays stopped. {advice}")


def plan_all(job: Job) -> None:
    def plan(host: Host) -> None:
        try:
            job.plan(host)
        except RemoteFailure as e:
            if not is_excused(host, e):
                raise
            host.ssh_error = last_line(e.said) or "the installer has failed"

    on_each(job.all_reached, plan)
    unlisted = rules.find_unlisted(job.hosts, is_alive=True)
    if unlisted and not job.force and any(host.leader and host.needs_restart for host in job.reached):
        raise Failure(f"the member {unlisted[0]} is not in the list, so a restart could stop the chain. "
                      "Is the list out of date? Add that member, or remove it from the cluster")
    for name in rules.find_unlisted(job.hosts, is_alive=True, replicas=True):
        say(f"warning: the replica {name} is not in the list, nor in {{peers}}. Is the list out of date?")


def read_runs(job: Job, host: Host) -> list[runs.Run]:
    [text] = job.remote.ask(host, [("print_runs",)])
    return runs.parse_runs(base64.b64decode(text).decode(errors="replace"))


def compare_with_runs(job: Job, operator: runs.Operator) -> EarlierRuns:
    """Says whose settings this run replaces."""
    lines: dict[str, list[str]] = {}
    last, undone = [], []
    stored = {host: read_runs(job, host) for host in job.all_reached}
    candidates = former_candidates.divide(job, [each for earlier in stored.values() for run in earlier[-1:]
                                                for each in run.candidates])
    for host, earlier in stored.items():
        run = runs.describe_run(host, job.hosts + job.replicas, job.release.identify(host), operator)
        run.candidates = candidates.kept
        host.runs = runs.format_runs(earlier, run)
        last += [run.operator for run in earlier[-1:]]
        is_joining = any(other.name not in rules.find_members(job.hosts) for other in job.hosts)
        if host.plan.changes_anything or host.changes_service or is_joining:
            replacements = runs.find_replacements(earlier, run)
            undone += [each for each in replacements if each.is_return and each.operator.who != operator.who]
            for line in runs.describe_replacements(replacements):
                lines.setdefault(line, []).append(host.name)
    latest = max(last, key=lambda operator: operator.when, default=None)
    if latest:
        say(f"the last run was that of {latest}")
    for line, names in lines.items():
        say(f"{line} (on {', '.join(names)})")
    return EarlierRuns(latest, undone, candidates.removed)


def accept_undo(job: Job, undone: list[runs.Replacement], force_count: int, may_downgrade: bool) -> None:
    """Whoever adds --force for this refusal has not accepted a stalled chain, so that needs a second --force."""
    if undone and not force_count:
        raise Failure(f"this would undo the run of {undone[0].operator}, by going back to an earlier state of: "
                      f"{', '.join(dict.fromkeys(each.name for each in undone))}. Are your files up to date? "
                      "If you mean it, add --force")
    if undone and force_count == 1:
        say("--force accepts only that this undoes another run. To accept any other risk as well, give it twice")
        job.force = False
        for host in job.all_reached:
            check_stopped_service(job, host, may_downgrade)
        plan_all(job)


def show_plans(job: Job, is_dry_run: bool) -> None:
    for host in job.all_reached:
        say(f"{host.name}: {'is new' if host.is_new else host.condition}; its settings are good")
        lines = [*host.plan.text.splitlines(), *reports.describe_plan(host, job.hosts)]
        show("\n".join(line for line in lines if is_dry_run or "warning" in line))
    for group, replicas in ((job.hosts, False), (job.replicas, True)):
        if any(host.name not in rules.find_members(job.hosts, replicas) for host in group):
            for name in rules.find_unlisted(job.hosts, is_alive=False, replicas=replicas):
                say(f"{name}: is unreachable and not in the list, so a new host will replace it")
