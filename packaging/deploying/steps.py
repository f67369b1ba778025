"""Changes the hosts, one after another."""
from __future__ import annotations

import dataclasses
import io
import pathlib
import tarfile
import time
from typing import Callable

from deploying.files import Release
from deploying.hosts import ANSWERS, Failure, Host
from deploying.rules import choose_next, find_leader, obstacle_to_finish, obstacle_to_restart, servers
from deploying.ssh import remote, survey

OF_ARCHIVE = ("install", "bin", "libexec", "files")  # not all of its directory: the CA's key may lie there
INSTALL_TIMEOUT_S = 900  # and the waits
# Many machines run no programs in /tmp.
INSTALL = """
place=$(mktemp -d /var/lib/op-conductor-deploy.XXXXXX) || exit
trap 'rm -rf "$place"' EXIT
trap '' HUP PIPE
cd "$place" && tar -xzo -m -f - && ./install --yes --upgrade --answers answers "$@"
"""


def say(text: str) -> None:
    print(f"deploy: {text}", flush=True)


@dataclasses.dataclass
class Job:
    hosts: list[Host]
    release: Release
    keys: pathlib.Path | None
    wait_s: int
    force: bool
    members: list[Host] = dataclasses.field(default_factory=list)  # of a cluster that was there before

    def list_for(self, host: Host) -> list[Host]:
        """Beside a cluster, a new host's list has no other new host: together they could form a second one."""
        return [other for other in self.hosts if not self.members or other is host or other in self.members]

    def survey(self) -> None:
        survey(self.hosts, self.release.reader)

    def install(self, host: Host, *flags: str) -> str:
        answers = [f"ID={host.name}", *(f"{name}={value}" for name, value in host.values.items() if name in ANSWERS),
                   *(f"SET={setting}" for setting in host.settings)]
        files = {name: self.release.archive_for(host) / name for name in OF_ARCHIVE}
        if host.is_new:  # a member keeps its list and its keys
            answers.append("MEMBERS=" + ",".join(f"{other.name}={other.address}" for other in self.list_for(host)))
        if host.is_new and host.has_keys and self.keys:
            answers.append("KEYS=keys")
            own = ("ca.crt", "jwt.hex", f"{host.name}.crt", f"{host.name}.key")
            files.update({f"keys/{name}": self.keys / name for name in own})
        if package := self.release.package_for(host):
            files[f"package{package.suffix}"] = package.resolve()
            flags += (f"--{package.suffix[1:]}", f"package{package.suffix}")
        data = io.BytesIO()
        with tarfile.open(fileobj=data, mode="w:gz", compresslevel=1) as tar:
            for name, path in files.items():
                tar.add(path, name)
            text = "\n".join([*answers, ""]).encode()
            entry = tarfile.TarInfo("answers")
            entry.size, entry.mode = len(text), 0o600
            tar.addfile(entry, io.BytesIO(text))
        return remote(host, INSTALL, "--wait", str(self.wait_s), *flags, data=data.getvalue(),
                      timeout_s=INSTALL_TIMEOUT_S + 2 * self.wait_s)

    def change(self, host: Host) -> None:
        say(f"{host.name}: {'setting up' if host.is_new else 'upgrading' if host.will_change else 'is up to date'}")
        for line in self.install(host).splitlines():
            print(f"    {line}", flush=True)

    def wait_for(self, find_obstacle: Callable[[], str]) -> str:
        """Returns what is still in the way at the deadline, or ""."""
        deadline = time.monotonic() + self.wait_s
        while True:
            self.survey()
            obstacle = find_obstacle()
            if not obstacle or time.monotonic() > deadline:
                return obstacle
            time.sleep(0.5)


def hand_over(job: Job, host: Host) -> str:
    """A follower can be ready and yet unable to commit. Only its blocks show that the last old host may go."""
    say(f"{host.name}: hands leadership over")
    remote(host, "/usr/bin/conductorctl transfer")
    first_heads: dict[str, int] = {}

    def find_obstacle() -> str:
        leader = find_leader(job.hosts)
        if leader and leader is not host and leader.head >= first_heads.setdefault(leader.name, leader.head) + 2:
            return ""
        return "no other member has built blocks as the leader. Their new settings may be wrong"

    return job.wait_for(find_obstacle)


def change_members(job: Job, left: list[Host]) -> None:
    while left:
        obstacle = job.wait_for(lambda: "" if job.force else obstacle_to_restart(choose_next(left), job.hosts))
        host = choose_next(left)
        if not obstacle and not job.force and host.will_change and host.sequences:
            obstacle = hand_over(job, host)
        if obstacle:
            raise Failure(f"a restart of {host.name} could stop the chain: {obstacle}. Not changed yet: "
                          f"{', '.join(other.name for other in left)}. Fix that and run this again, or give --force")
        job.change(host)
        left.remove(host)


def add_members(job: Job) -> None:
    """Those who found a cluster are members by themselves, and so is a host that replaces one."""
    job.wait_for(lambda: "" if find_leader(job.hosts) else "no leader")
    leader = find_leader(job.hosts)
    for host in job.hosts:
        if leader and host.name not in servers(leader) and host.json("status"):
            say(f"{host.name}: joins as a voter")
            remote(leader, '/usr/bin/conductorctl add-voter "$@"', host.name, host.address)


def carry_out(job: Job) -> None:
    was_sequencing = any(host.sequences for host in job.hosts)
    members = [host for host in job.hosts if not host.is_new]
    for host in job.hosts:
        if host.is_new:
            job.change(host)
    if job.members and find_leader(members):  # first, so that a lone member has others to hand over to
        add_members(job)
    change_members(job, members)
    if job.members:
        add_members(job)
    if obstacle := job.wait_for(lambda: obstacle_to_finish(job.hosts, was_sequencing)):
        raise Failure(f"all hosts are set up, but the cluster does not work. {obstacle}")
    for host in job.hosts:
        say(f"{host.name}: {host.json('status')['version']}, {host.reason}{', leads' * (host.leader == host.name)}")
        address = servers(find_leader(job.hosts)).get(host.name, {}).get("addr", host.address)
        if address != host.address:
            say(f"{host.name}: keeps its address in the cluster, {address} (to change it: docs/migrate.md)")
    explain_halt_or_pause(job.hosts)


def explain_halt_or_pause(hosts: list[Host]) -> None:
    if any(host.json("status").get("halt") for host in hosts):
        say("the chain is halted: sudo conductorctl status says why")
    elif all(host.reason in ("paused", "witness") for host in hosts):
        say("the cluster is paused. To start the chain, run on one host: sudo conductorctl resume")
