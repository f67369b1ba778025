"""Changes the hosts, one after another."""
from __future__ import annotations

import contextlib
import dataclasses
import pathlib
import re
import shlex
import time
from typing import Callable, Iterator

from deploying import canary, rules
from deploying.clients import STORE, SUPERVISOR_USER
from deploying.files import Release
from deploying.hosts import Host
from deploying.installer_input import gather_files, pack, stand_in_for_files, write_answers
from deploying.ssh import (CALL_TIMEOUT_S, SSH_FAILED, RemoteFailure, call_on_host, check_host, remote, ssh_command,
                           survey, upload)
from deploying.syntax import MANUAL, Failure

INSTALL_TIMEOUT_S = 1800  # and the waits
SETTLE_S = 10  # Enough for an election, and for the members to notice that one of them has died or returned.
NEEDS_RESTART = 75  # the exit code of install --no-restart
GOSSIP_BLOCKS = 10  # Enough to replace a leader that publishes nothing, and to assess its successor.
USAGE_ERROR = 2  # the exit code of conductorctl
NO_SUCH_VERSION = str(2 ** 52)
# The installer's advice to an operator who runs it by hand. deploy takes these steps itself, or names them at its end.
NEXT_STEPS = re.compile(r"^install: (configuration: |a new cluster starts paused|\S+ runs, and waits ).*\n?", re.M)
CONDUCTORCTL = '/usr/bin/conductorctl "$@"'
# Many machines run no programs in /tmp. The arguments are the installer, or a function of host.sh.
# After a power cut, the directories of an earlier run remain, and they have the sequencer key.
INSTALL = """
find /var/lib -maxdepth 1 '(' -name 'op-conductor-deploy.*' -o -name 'op-conductor-install.*' ')' \\
    ! -newer /run/systemd/system -exec rm -rf {} + 2> /dev/null
place=$(mktemp -d /var/lib/op-conductor-deploy.XXXXXX) || exit
trap 'rm -rf "$place"' EXIT
trap '' HUP PIPE
cd "$place" && tar -xzo -m -f - && sed -i "s|@PLACE@|$place|" answers && . ./host.sh && "$@"
"""


def say(text: str) -> None:
    print(f"deploy: {text}", flush=True)


def show(said: str) -> None:
    for line in said.splitlines():
        print(f"    {line}", flush=True)


@dataclasses.dataclass
class Job:
    hosts: list[Host]  # without the replicas, once the job exists
    release: Release
    keys: pathlib.Path | None
    wait_s: int
    force: bool
    needs_canary: bool = True  # until a host that this run has changed has passed the test
    had_leader: bool = False
    was_publishing: bool = False
    replicas: list[Host] = dataclasses.field(init=False)

    def __post_init__(self) -> None:
        self.replicas = [host for host in self.hosts if host.role == "replica"]
        self.hosts = [host for host in self.hosts if host.role != "replica"]
        for host in self.hosts:
            host.listed_replicas = {replica.name for replica in self.replicas}

    @property
    def reached(self) -> list[Host]:
        return [host for host in self.hosts if not host.ssh_error]

    @property
    def all_reached(self) -> list[Host]:
        return [host for host in self.hosts + self.replicas if not host.ssh_error]

    def survey(self) -> None:
        asked = self.reached
        for host in asked:
            survey(host, self.release.reader)
            if host.ssh_error:
                say(f"{host.name}: is unreachable. {host.ssh_error}")
        self.had_leader |= any(host.leader for host in self.hosts)
        self.was_publishing |= canary.is_publishing(self.hosts)
        if self.reached != asked:  # That host may have died after the leader reported it as alive.
            time.sleep(rules.CONTACT_MS / 1000)
            self.survey()

    def install(self, host: Host, *flags: str, reload_only: bool = False) -> str:
        files = gather_files(host, self.release, self.keys)
        answers = write_answers(host, self.hosts, reload_only, has_keys="keys/ca.crt" in files)
        command = ["./install", "--yes", "--answers", "answers", "--wait"]
        if "--dry-run" in flags:
            for path, contents in stand_in_for_files(host).items():
                files[path[len(STORE) + 1:]] = contents
                answers = answers.replace(path, path.replace(STORE, "@PLACE@"))
        elif not reload_only:
            command = ["change", "yes" if host.is_well else "no"]
            host.facts["unproven"] = "yes"
            if host.changes_service:
                files["service"] = host.service.encode()
        flags += ("--no-restart",) if reload_only else ("--upgrade",)
        if not reload_only and (package := self.release.package_for(host)):
            files[f"package{package.suffix}"] = package.resolve()
            flags += (f"--{package.suffix[1:]}", f"package{package.suffix}")
        return remote(host, INSTALL, *command, str(self.wait_s), *flags,
                      data=pack({**files, "answers": answers.encode()}), timeout_s=INSTALL_TIMEOUT_S + 4 * self.wait_s)

    def plan(self, host: Host) -> str:
        """Validates the host's settings, and notes what would change. Returns the installer's output."""
        if host.variables and self.release.has_old_installer(host):
            raise Failure("that release cannot set op-node's variables: comment them out, and NODE_ENV_FILE too. "
                          "The hosts keep the variables that they have")
        said = self.install(host, "--dry-run")
        if "/ca.key\n" in said:
            raise Failure(f"{host.name} would make a CA of its own: to turn on TLS, follow {MANUAL}/access.md")
        host.changes = set(re.findall(r"^would set: (\w+)", said, re.M))
        host.needs_restart = bool(re.search(r"would (write|install)", said) or host.changes - reloadable_variables(host)
                                  or host.changes_service or self.release.has_old_installer(host))
        host.was_stopped |= host.is_stopped
        if host.is_stopped and host.needs_restart:
            say(f"warning: {host.name}: an operator has stopped it or its op-node, and its restart ends that stop")
        return said

    def change(self, host: Host, what: str, reload_only: bool = False) -> None:
        say(f"{host.name}: {what}")
        paths = [path for path in host.missing_files if not reload_only or host.files[path].user == SUPERVISOR_USER]
        if paths:
            show(f"copying {', '.join(dict.fromkeys(path.rpartition('/')[2] for path in paths))}")
        for path in paths:
            upload(host, path)
        show(NEXT_STEPS.sub("", self.install(host, reload_only=reload_only)))

    def settle(self, *hosts: Host) -> None:
        """Keeps their last changes for good."""
        for host in hosts:
            if host.facts.pop("unproven", None):
                call_on_host(host, self.release.reader, "settle")

    def undo(self, host: Host) -> None:
        """Takes the host's last change back, unless that has proved itself before, or the restart is too risky."""
        obstacle = "this run has not changed it"
        if "unproven" in host.facts:
            obstacle = self.wait_for(lambda: rules.obstacle_to_restart(host, self.hosts, self.had_leader), True)
        if obstacle:
            say(f"{host.name}: keeps its settings, because {obstacle}")
            return
        say(f"{host.name}: is rolled back")
        show(call_on_host(host, self.release.reader, "undo", str(self.wait_s), timeout_s=INSTALL_TIMEOUT_S))

    def wait_for(self, find_obstacle: Callable[[], str], is_brief: bool = False, limit_s: float = 0,
                 about: Host | None = None) -> str:
        """Returns what is still in the way at the deadline, or "". Asks a replica only if the wait is about it."""
        deadline = time.monotonic() + (limit_s or (min(self.wait_s, SETTLE_S) if is_brief else self.wait_s))
        while True:
            is_last = time.monotonic() > deadline
            if about and about.role == "replica" and not about.ssh_error:
                survey(about, self.release.reader)
            self.survey()
            obstacle = find_obstacle()
            if not obstacle or is_last:
                return obstacle
            time.sleep(0.5)


def reloadable_variables(host: Host) -> set[str]:
    return {"OP_CONDUCTOR_" + re.sub(r"[.-]", "_", flag).upper() for flag in host.reloadable}


def conductorctl(host: Host, *words: str) -> str:
    """Returns the error, or ""."""
    try:
        remote(host, CONDUCTORCTL, *words)
    except RemoteFailure as e:
        return e.said or str(e)
    return ""


def look_at_cluster(job: Job) -> None:
    def find_obstacle() -> str:
        for host in job.all_reached:
            check_host(host, job.all_reached)
        is_electing = any(host.cluster_id for host in job.hosts) and not rules.find_observer(job.hosts)
        return "there is no leader" if is_electing else rules.obstacle_to_start(job.hosts)

    for host in job.replicas:
        survey(host, job.release.reader)
    job.wait_for(find_obstacle, is_brief=True)
    if obstacle := rules.obstacle_to_roles(job.hosts, job.replicas) or rules.obstacle_to_start(job.hosts):
        raise Failure(obstacle)
    if job.replicas or rules.find_members(job.hosts, replicas=True):
        for host in job.all_reached:
            if rules.OLDER_THAN_REPLICAS.search(job.release.version_for(host)):
                raise Failure(f"replicas need 0.5.0 or later on every member, but {host.name} would get an older "
                              "release: use a later one")


def plan_all(job: Job) -> dict[Host, str]:
    """Returns the installer's output for each host that can be changed."""
    plans = {}
    for host in job.all_reached:
        try:
            plans[host] = job.plan(host)
        except RemoteFailure as e:
            if not is_excused(host, e):
                raise
            host.ssh_error = last_line(e.said) or "the installer has failed"
    return plans


# ---- membership ----

def change_membership(hosts: list[Host]) -> str:
    """Makes at most one change, chosen from the current state alone, so that a rerun completes an interrupted run.

    Returns what is left to do, or "". The version makes the leader reject a change that is based on an old membership.
    """
    observer = rules.find_observer(hosts)
    if not any(host.has_cluster for host in hosts):
        return f"the hosts have not formed a cluster. {rules.obstacle_to_finish(hosts, False)}"
    if observer is None:
        return f"there is no leader. If a quorum is lost for good, follow {MANUAL}/emergencies.md#permanent-quorum-loss"
    joiners = rules.find_joiners(hosts)
    return admit(joiners[0], observer, hosts) if joiners else ""


def admit(host: Host, observer: Host, hosts: list[Host]) -> str:
    version = str(observer.status["membership_version"])
    if dead := rules.find_predecessor(host, hosts):
        # Removing first keeps the quorum from growing while a voter is dead. But the replacement must be able to join.
        # Given a future version, the leader dials the host and checks its identity, but then changes nothing.
        error = conductorctl(observer, "add-nonvoter", host.name, host.address, NO_SUCH_VERSION)
        if "configuration changed since" in error:
            error = conductorctl(observer, "--yes", "remove", dead, version)
        done = f"{dead}: was removed, because {host.name} replaces it"
    else:
        role = "voter" if rules.joins_as_voter(host, hosts) else "standby"
        role = "replica" if host.role == "replica" else role
        command = "add-voter" if role == "voter" else "add-nonvoter"
        error = conductorctl(observer, command, host.name, host.address, version)
        done = f"{host.name}: has joined as a {role}"
    if not error:
        say(done)
    return f"{host.name} has not joined at {host.address}: {error or 'the time is up. Run this again'}"


def add_members(job: Job) -> None:
    if obstacle := job.wait_for(lambda: change_membership(job.hosts)):
        raise Failure(obstacle)


# ---- the canary ----

def move_leadership(job: Job, name: str) -> str:
    """Returns the error, or "". A failed transfer costs blocks, so this waits for the target and then tries once."""
    job.wait_for(lambda: "" if canary.can_get_leadership(name, job.hosts) else "it is not ready")
    # Ask the leader itself if ssh reaches it. A host whose JWT secret has just changed cannot forward the call.
    leader = canary.find_leader(job.hosts)
    asked = min(job.hosts, key=lambda host: (bool(host.ssh_error), host.name != leader, host.name != name))
    error = conductorctl(asked, "transfer", name)
    # The call also fails if it meets a failover, which may have the same target.
    return job.wait_for(lambda: "" if canary.find_leader(job.hosts) == name else last_line(error), is_brief=True)


def last_line(said: str) -> str:
    return said.strip().rpartition("\n")[2].replace("conductorctl: ", "")


def observe_gossip(job: Job) -> None:
    """Finds out whether the cluster publishes blocks before the change, which sets job.was_publishing."""
    def wait() -> None:
        block_s = max(host.status.get("block_time_ms", 0) for host in job.hosts) / 1000
        job.wait_for(lambda: "no block is published" if canary.may_start_publishing(job.hosts) else "",
                     limit_s=SETTLE_S + GOSSIP_BLOCKS * block_s)

    wait()
    if host := canary.find_untried_host(job.hosts):
        say(f"{host.name}: gets leadership, because the leader has the new settings and publishes nothing")
        move_leadership(job, host.name)
        wait()


def await_gossip(job: Job, host: Host) -> str:
    """Returns why the leader `host` has failed the test, or ""."""
    try:
        said = remote(host, CONDUCTORCTL, "wait-ready", "--publishing", "--timeout", str(job.wait_s),
                      timeout_s=job.wait_s + CALL_TIMEOUT_S)
    except RemoteFailure as e:
        if e.code == USAGE_ERROR:
            say(f"{host.name}: is not tested, because its release cannot confirm gossip")
            return ""
        said = e.said
    if "publishes its blocks" not in said:
        return last_line(said) or "it does not answer"
    say(f"{host.name}: has passed: another member has received its blocks by gossip")
    return ""


def test_canary(job: Job, host: Host, left: list[Host]) -> bool:
    """Returns whether the host could be tested, and raises Failure if it fails. `left` are the hosts yet to change."""
    job.wait_for(lambda: host.reason if canary.may_sequence(host, job.hosts) and not host.is_well else "",
                 is_brief=True)
    former = canary.find_leader(job.hosts)
    unchanged = [other.name for other in left if other.needs_restart]
    if obstacle := canary.obstacle_to_test(host, job.hosts, job.was_publishing, former in unchanged):
        say(f"{host.name}: is not tested as the canary, because {obstacle}")
        return False
    say(f"{host.name}: is the canary, and leads until another member receives its blocks by gossip")
    problem = move_leadership(job, host.name) or await_gossip(job, host)
    if problem or former not in unchanged:
        job.survey()
        fallback = canary.choose_fallback(host, former, unchanged, job.hosts) if problem else former
        error = move_leadership(job, fallback)
        say(f"{fallback}: did not get leadership back: {error}" if error else f"{fallback}: leads")
    if problem:
        # A host that may not lead, such as a standby, can have got the change before the canary.
        for changed in [host, *(other for other in job.reached if other is not host and "unproven" in other.facts)]:
            with keeping_pause(job, changed):
                job.undo(changed)
        waiting = [other.name for other in left if other.needs_restart or other.changes]
        raise Failure(f"the canary {host.name} has failed: {problem}. Check its sequencer key, its signer and its "
                      f"peers. Not changed: {', '.join(waiting) or 'no host'}. "
                      "Correct the settings and run this again, or skip the test with --no-canary")
    return True


# ---- updates ----

def hand_over(job: Job, host: Host) -> str:
    """A follower can be ready and yet unable to commit. Only its blocks show that the last old host may go."""
    say(f"{host.name}: hands leadership over")
    # Left to itself, the leader might choose a member that ssh cannot reach, which still has the old settings.
    target = rules.find_successors(host, job.hosts)[:1] if job.reached != job.hosts else []
    first_heads: dict[str, int] = {}

    def find_obstacle() -> str:
        leader = next((other for other in job.hosts if other.leader == other.name and other is not host), None)
        if leader and leader.head >= first_heads.setdefault(leader.name, leader.head) + 2:
            return rules.obstacle_to_restart(host, job.hosts, job.had_leader)
        return "no other member has built blocks as the leader. Their new settings may be wrong"

    return conductorctl(host, "transfer", *target) or job.wait_for(find_obstacle)


@contextlib.contextmanager
def keeping_pause(job: Job, host: Host) -> Iterator[None]:
    """A restart ends a pause, but the operator who ordered it may still be working on that op-node."""
    keeps_pause = host.status.get("paused") and "OP_CONDUCTOR_PAUSED" not in host.changes
    yield
    if not keeps_pause:
        return
    job.wait_for(lambda: "" if host.leader else host.reason, is_brief=True, about=host)
    if not host.status.get("paused"):
        error = conductorctl(host, "pause")
        say(f"warning: {host.name}: is no longer paused: {error}" if error else f"{host.name}: is paused again")


def reload(job: Job, host: Host) -> None:
    """Only the running conductor knows for certain whether a reload is enough: someone may have edited its file."""
    try:
        job.change(host, "reloading" if host.changes else "is up to date", reload_only=True)
    except RemoteFailure as e:
        if e.code != NEEDS_RESTART:
            raise
        say(f"{host.name}: needs a restart for its configuration to take effect")
        host.needs_restart = True


def update_members(job: Job, left: list[Host]) -> str:
    """Updates these hosts, and any with a stale list. Returns why some still need a restart, or ""."""
    def find_obstacle() -> str:
        host = rules.choose_next(left, job.hosts)
        is_free = job.force or host.ssh_error or not host.needs_restart
        return "" if is_free else rules.obstacle_to_restart(host, job.hosts, job.had_leader)

    for host in job.reached:
        if rules.has_stale_list(host, job.hosts):
            job.plan(host)
            left = left if host in left else [*left, host]
    while left:
        # Waiting helps a member that is starting, but not a machine that is dead.
        is_brief = job.reached != job.hosts and all(host.is_well for host in job.reached)
        obstacle = job.wait_for(find_obstacle, is_brief)
        host = rules.choose_next(left, job.hosts)
        if obstacle:
            for other in sorted(left, key=lambda other: other.leader == other.name):
                if other.changes & reloadable_variables(other) and not job.release.has_old_installer(other):
                    reload(job, other)
        elif host.needs_restart and host.sequences and not job.force:
            obstacle = hand_over(job, host)
        if obstacle:
            return (f"a restart of {host.name} could stop the chain: {obstacle}. Not restarted yet: "
                    f"{', '.join(other.name for other in left if other.needs_restart)}. Fix that and run this again")
        if host.needs_restart and not host.ssh_error:
            with keeping_pause(job, host):
                job.change(host, "upgrading")
        elif not host.ssh_error:
            reload(job, host)
            if host.needs_restart:
                continue
        left.remove(host)
        if host.needs_restart and job.needs_canary and not host.ssh_error:
            job.needs_canary = not test_canary(job, host, left)
        if not job.needs_canary:
            job.settle(*job.reached)
    return ""


# ---- replicas ----

def is_excused(host: Host, failure: RemoteFailure) -> bool:
    """Whether the host is a replica whose own state explains the failure. Otherwise its settings are suspect."""
    return host.role == "replica" and (failure.code == SSH_FAILED or not (host.is_new or host.is_well))


def join_replica(job: Job, host: Host) -> str:
    """Like change_membership, for one replica."""
    if not rules.must_join(host, rules.find_members(job.hosts, replicas=True)):
        return ""
    observer = rules.find_observer(job.hosts)
    return admit(host, observer, job.hosts) if observer else f"{host.name} cannot join, because there is no leader"


def update_replica(job: Job, host: Host) -> str:
    """Returns the error, or ""."""
    try:
        if not host.needs_restart:
            reload(job, host)
        if host.is_new:
            job.change(host, "setting up")
        elif host.needs_restart:
            with keeping_pause(job, host):
                job.change(host, "upgrading")
    except RemoteFailure as e:
        if not is_excused(host, e) or (host.status and not host.runs_as_replica):
            return str(e)
        say(f"warning: {e}")
    else:
        job.settle(host)
    problem = job.wait_for(lambda: join_replica(job, host), about=host)
    # It may need hours to sync, which is no reason to wait.
    if not problem and host.reason != "replica" and rules.is_sequencing(job.hosts):
        job.wait_for(lambda: "" if host.reason == "replica" else host.reason, is_brief=True, about=host)
    return problem


def update_replicas(job: Job) -> str:
    """Comes last, so that no replica delays a sequencer, and the voters know the role. Returns what is left, or ""."""
    def find_old_voters() -> str:
        return " and ".join(rules.find_old_voters(job.hosts))

    left = [host for host in job.replicas if not host.ssh_error]
    if left and (old := job.wait_for(find_old_voters, is_brief=True)):
        return f"no replica was changed, because every voter needs 0.5.0 or later first: upgrade {old}"
    for host in left:  # The earlier steps may have taken minutes.
        survey(host, job.release.reader)
    # Public nodes need one replica that follows the chain, so those that do not come first.
    for host in sorted(left, key=lambda host: host.is_well):
        if not host.ssh_error and (problem := update_replica(job, host)):
            return problem
    return ""


def warn_of_skipped_replicas(job: Job) -> None:
    for host in job.replicas:
        if host.ssh_error:
            say(f"warning: {host.name}: this replica is skipped. Run this again when it works. {host.ssh_error}")


def describe_replicas(job: Job) -> None:
    members = rules.find_members(job.hosts, replicas=True)
    warn_of_skipped_replicas(job)
    for host in (host for host in job.replicas if not host.ssh_error):
        if host.reason == "replica":
            say(f"{host.name}: {host.status['version']}, replica")
        elif not host.runs_as_replica:
            say(f"warning: {host.name}: is not a replica yet")
        elif host.status.get("health_reason") == "unsafe_lag" and not rules.is_sequencing(job.hosts):
            say(f"{host.name}: {host.status['version']}, replica, waits for blocks")
        else:
            say(f"warning: {host.name}: this replica does not follow the chain: {host.reason}")
        if host.name in members:
            describe_address(host, members[host.name])
    describe_unlisted(members, job.replicas)


# ---- the whole run ----

def carry_out(job: Job) -> None:
    was_sequencing = rules.is_sequencing(job.hosts)
    # Only a host that has no storage, or that says so itself, is certain to be outside the quorum.
    new = [host for host in job.reached if host.needs_list and not host.leader and (host.is_new or host.status)]
    old = [host for host in job.reached if host not in new]
    if job.needs_canary and (new or canary.find_earlier_canary(old, job.hosts) or any(h.needs_restart for h in old)):
        observe_gossip(job)
    for host in new:
        job.change(host, "setting up")
        job.settle(host)
    if job.had_leader:  # first, so that the restarts can count on the new members
        add_members(job)
        for host in new:  # The old hosts need a canary of their own, because they may get other changes.
            if job.needs_canary and test_canary(job, host, old):
                break
    earlier = canary.find_earlier_canary(old, job.hosts) if job.needs_canary else None
    if earlier and earlier not in new:
        for host in [host for host in old if not host.needs_restart and host.changes]:
            reload(job, host)  # The test cannot depend on these settings, so its failure must not keep them out.
            host.changes = set()
        test_canary(job, earlier, old)
    problem = update_members(job, old)
    if not problem:  # The updates may have brought back the leader, or a new host that did not start before.
        add_members(job)
        problem = update_members(job, [])
    job.settle(*job.reached)
    if not problem:
        if obstacle := job.wait_for(lambda: rules.obstacle_to_finish(job.hosts, was_sequencing)):
            raise Failure(f"the hosts are set up, but the cluster does not work. {obstacle}")
        describe_members(job.hosts)
    of_replicas = update_replicas(job)
    describe_replicas(job)
    skipped = [f"{host.name} is unreachable and was skipped. Run this again when it is back, or replace it "
               f"({MANUAL}/everyday.md#replace-a-node)" for host in job.hosts if host.ssh_error]
    if problem or of_replicas or skipped:
        raise Failure(".\n".join(filter(None, [problem, of_replicas, *skipped])))


def describe_address(host: Host, member: rules.Member) -> None:
    if member.address != host.address:
        say(f"{host.name}: keeps its address in the cluster, {member.address} (to change it: {MANUAL}/migrate.md)")


def describe_unlisted(members: dict[str, rules.Member], hosts: list[Host]) -> None:
    for name in sorted(set(members) - {host.name for host in hosts}):
        say(f"{name}: is a member, but not in the list (to remove it: conductorctl remove {name})")


def describe_members(hosts: list[Host]) -> None:
    members = rules.find_members(hosts)
    for host in hosts:
        if host.ssh_error or not (member := members.get(host.name)):
            continue
        say(f"{host.name}: {host.status['version']}, {host.reason}{', standby' * (not member.is_voter)}"
            f"{', leads' * (host.leader == host.name)}")
        describe_address(host, member)
        if member.is_voter == (host.role == "standby"):
            role, command = ("voter", "demote") if member.is_voter else ("standby", "add-voter")
            say(f"{host.name}: stays a {role}, unlike in the list (to change it: conductorctl {command} {host.name})")
    describe_unlisted(members, hosts)


def explain_halt_or_pause(hosts: list[Host]) -> None:
    if any(host.status.get("halt") for host in hosts):
        say("the chain is halted: sudo conductorctl status says why")
    elif any(host.is_shadowing for host in hosts):
        say(f"the Go op-conductor is in charge. For the next steps, see {MANUAL}/migrate.md")
    elif all(host.reason in ("paused", "witness") for host in hosts):
        say("the cluster is paused. To start the chain, run on one host: sudo conductorctl unpause")
        show(shlex.join([*ssh_command(hosts[0]), "sudo", "conductorctl", "unpause"]))
