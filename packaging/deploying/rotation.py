"""Replaces the JWT secret, the certificates or the CA of a running cluster, by reloads alone.

Each step reaches every host before the next one begins, and leaves a host as it is if that has come further. The new
secret or CA is saved in the directory of the keys first. A second run therefore continues an interrupted one.
"""
from __future__ import annotations

import base64
import pathlib
import re
import secrets
import shutil
import tempfile
import time
from typing import Callable, Dict

from deploying import rules
from deploying.files import NEW_CA, NEW_SECRET, write_private
from deploying.hosts import Host
from deploying.job import Job
from deploying.output import say
from deploying.ssh import RemoteFailure
from deploying.syntax import MANUAL, Failure, read_text

SECRET, CA, CERT, KEY = "RPC_JWT_SECRET", "CONSENSUS_TLS_CA", "CONSENSUS_TLS_CERT", "CONSENSUS_TLS_KEY"
RPC_CERT, RPC_KEY = "RPC_TLS_CERT", "RPC_TLS_KEY"
Files = Dict[str, str]  # contents, by the variable that names the file


def describe_absent(job: Job) -> list[str]:
    listed = job.hosts + job.replicas
    members = {*rules.find_members(job.hosts), *rules.find_members(job.hosts, replicas=True)}
    return [*(f"{host.name} is unreachable" for host in listed if host.ssh_error),
            *(f"{host.name} is not set up" for host in listed if host.is_new),
            *(f"the member {name} is not in the list" for name in sorted(members - {host.name for host in listed}))]


def choose_hosts(job: Job) -> list[Host]:
    """A member that is left out could no longer work with the others, so that needs --force."""
    problems = describe_absent(job)
    if problems and not job.force:
        raise Failure(f"{', and '.join(problems)}. Fix that, or leave it out with --force")
    for problem in problems:
        say(f"warning: {problem}, and keeps its keys")
    hosts = [host for host in job.all_reached if not host.is_new]
    if not hosts:
        raise Failure("no listed host has a conductor")
    return hosts


def read_files(job: Job, hosts: list[Host], needed: str, *more: str) -> dict[Host, Files]:
    present = {}
    for host in hosts:
        said = job.remote.read(host, "print_key_files", needed, *more)
        present[host] = {name: base64.b64decode(text).decode("utf-8-sig", errors="replace")
                         for name, text in re.findall(r"^([A-Z_]+)=(\S*)$", said, re.M)}
        if needed not in present[host]:
            raise Failure(f"{host.name} has no {'JWT secret' if needed == SECRET else 'certificate'}: "
                          f"{MANUAL}/access.md explains how to enable it")
    return present


def roll_out(job: Job, present: dict[Host, Files], what: str, choose: Callable[[Host, Files], Files]) -> None:
    """It also reloads a host that has the files already, because an interrupted run may not have."""
    for host, files in present.items():
        new = choose(host, files)
        job.remote.change(host, "put_key_files",
                          *(f"{name}={base64.b64encode(text.encode()).decode()}" for name, text in new.items()))
        files.update(new)
        say(f"{host.name}: {what}")


# ---- the JWT secret ----

def as_file(*lines: str) -> Files:
    return {SECRET: "".join(f"{line}\n" for line in dict.fromkeys(lines))}


def find_new_secret(keys: pathlib.Path, present: dict[Host, Files]) -> str:
    """Returns the secret of an unfinished rotation, or "".

    Only a host can confirm it. The keys may be a backup from an earlier rotation, whose secret has leaked since.
    """
    saved = read_text(keys / NEW_SECRET).strip() if (keys / NEW_SECRET).exists() else ""
    return saved if any(saved in files[SECRET].split() for files in present.values()) else ""


def rotate_secret(job: Job, hosts: list[Host], keys: pathlib.Path) -> None:
    present = read_files(job, hosts, SECRET)
    new = find_new_secret(keys, present)
    if not new or all(files[SECRET].split() == [new] for files in present.values()):
        new = secrets.token_hex(32)
    for host, files in present.items():
        if len({new, *files[SECRET].split()}) > 2:
            raise Failure(f"{host.name} has two secrets from an earlier rotation: finish that with --revoke-old-secret")
    write_private(keys / NEW_SECRET, f"{new}\n")
    roll_out(job, present, "accepts the new secret", lambda _, files: as_file(*files[SECRET].split(), new))
    roll_out(job, present, "signs with the new secret", lambda _, files: as_file(new, *files[SECRET].split()))
    write_private(keys / "jwt.hex", present[hosts[0]][SECRET])
    say("old and new tokens work now. Give an unmanaged op-batcher or op-node and every other caller its new token, "
        "which this prints on any host: sudo conductorctl token batcher|node|read|operate")
    say("then run this again with --revoke-old-secret. Until then, the old tokens stay valid")


def revoke_old_secret(job: Job, hosts: list[Host], keys: pathlib.Path) -> None:
    present = read_files(job, hosts, SECRET)
    signing = {files[SECRET].split()[0] for files in present.values() if files[SECRET].strip()}
    if new := find_new_secret(keys, present):
        signing.add(new)
    if len(signing) != 1:
        raise Failure("not every host signs with the new secret yet: first run this with --rotate-secret")
    rotating = [host for host, files in present.items() if len(files[SECRET].split()) > 1]
    if not rotating and not new:
        raise Failure("the hosts have only one secret, so nothing was revoked: first run this with --rotate-secret")
    for host in [] if job.force else rotating:  # An unmanaged op-node with an old token could not commit.
        if callers := re.findall(r"^caller=(.*)", job.remote.read(host, "find_old_tokens"), re.M):
            raise Failure(f"{callers[0]} on {host.name} still has an old token: restart it with the new one, "
                          "or revoke it anyway with --force")
    kept = as_file(*signing)
    roll_out(job, present, "rejects the old tokens", lambda *_: kept)
    write_private(keys / "jwt.hex", kept[SECRET])
    (keys / NEW_SECRET).unlink(missing_ok=True)
    say(f"the old secret is revoked. Back up {keys} again")


# ---- certificates ----

def issue(job: Job, name: str, authority: pathlib.Path, folder: str = "") -> tuple[str, str]:
    """Returns the certificate and its key. Without the CA's key, the operator's own CA must have issued them."""
    with tempfile.TemporaryDirectory() as scratch:
        place = authority
        if (authority / folder / "ca.key").exists():
            place = pathlib.Path(shutil.copytree(authority, pathlib.Path(scratch, "keys")))
            try:
                job.release.pki("renew-rpc" if folder == "rpc" else "issue", name, place)
            except Failure as e:
                raise Failure(str(e).replace(str(place), str(authority))) from None
        paths = [place / folder / f"{name}.{kind}" for kind in ("crt", "key")]
        if not all(path.exists() for path in paths):
            raise Failure(f"{authority / folder} has neither ca.key, nor {name}.crt with {name}.key: "
                          "point KEYS to the cluster's keys")
        return read_text(paths[0]), read_text(paths[1])


def update_copies(folder: pathlib.Path, name: str, certificate: str, key: str) -> None:
    """A host that is set up again would otherwise get the old certificate from there."""
    if (folder / f"{name}.crt").exists():
        write_private(folder / f"{name}.key", key)
        write_private(folder / f"{name}.crt", certificate)


def renew_certificates(job: Job, hosts: list[Host], keys: pathlib.Path) -> None:
    if (keys / NEW_CA).exists():
        raise Failure("the rotation of the CA is not finished: run this with --rotate-ca")
    present = read_files(job, hosts, CERT, RPC_CERT)
    issued = {host: dict(zip((CERT, KEY), issue(job, host.name, keys))) for host in hosts}
    for host in (host for host in hosts if RPC_CERT in present[host]):
        own = keys / "rpc" / f"{host.name}.crt"
        if not own.exists():
            say(f"warning: {host.name}: its RPC certificate is not renewed, because there is no {own}")
            continue
        issued[host].update(zip((RPC_CERT, RPC_KEY), issue(job, host.name, keys, "rpc")))
    roll_out(job, present, "has its new certificate", lambda host, _: issued[host])
    for host, files in issued.items():
        update_copies(keys, host.name, files[CERT], files[KEY])
        if RPC_CERT in files:
            update_copies(keys / "rpc", host.name, files[RPC_CERT], files[RPC_KEY])


def rotate_ca(job: Job, hosts: list[Host], keys: pathlib.Path) -> None:
    present = read_files(job, hosts, CA)
    saved = keys / NEW_CA / "ca.crt"
    new = read_text(saved) if saved.exists() else ""
    # As with the secret, only the hosts can confirm that the saved CA belongs to an unfinished rotation.
    if not new or not any(new in files[CA] and files[CA] != new for files in present.values()):
        keys.mkdir(0o700, parents=True, exist_ok=True)
        shutil.rmtree(keys / NEW_CA, ignore_errors=True)
        job.release.pki("init", keys / NEW_CA)
        new = read_text(saved)
    issued = {host: dict(zip((CERT, KEY), issue(job, host.name, keys / NEW_CA))) for host in hosts}

    def trust_both(host: Host, files: Files) -> Files:
        # New files make a host reconnect. With an expired certificate, it would stay cut off until the next step.
        has_expired = 0 < host.status.certificate_expires_s <= time.time()
        both = files[CA] if new in files[CA] else f"{files[CA].rstrip()}\n{new}"
        return {CA: both, **(issued[host] if has_expired else {})}

    roll_out(job, present, "trusts the new CA", trust_both)
    roll_out(job, present, "has a certificate from the new CA", lambda host, _: issued[host])
    roll_out(job, present, "no longer trusts the old CA", lambda *_: {CA: new})
    for path in keys.glob("*.crt"):  # A new host must not get a certificate of the old CA.
        if path.name != "ca.crt":
            path.with_suffix(".key").unlink(missing_ok=True)
            path.unlink()
    for name in ("ca.key", "ca.crt"):
        write_private(keys / name, read_text(keys / NEW_CA / name))
    shutil.rmtree(keys / NEW_CA)
    say(f"the CA is replaced. Back up {keys} again")


ACTIONS = {"rotate-secret": (rotate_secret, "add a new JWT secret; the old tokens stay valid"),
           "revoke-old-secret": (revoke_old_secret, "finish that rotation, once every caller has its new token"),
           "renew-certificates": (renew_certificates, "give every member new certificates from the same CA"),
           "rotate-ca": (rotate_ca, "replace the CA of the conductors, and their certificates")}


def rotate(job: Job, action: str, keys: pathlib.Path, is_dry_run: bool) -> None:
    hosts = choose_hosts(job)
    if is_dry_run:
        say(f"--{action} would check the keys of {', '.join(host.name for host in hosts)}, replace them by reloads, "
            "and restart nothing")
        return
    connected = [host for host in hosts if host.leader and host.role != "replica"]
    try:
        ACTIONS[action][0](job, hosts, keys)
    except RemoteFailure as e:
        raise Failure(f"{e}\nFix that, and run the same command again") from None
    if lost := job.wait_for(lambda: ", ".join(host.name for host in connected if not host.leader)):
        raise Failure(f"the keys are in place, but these hosts know no leader: {lost}. Run conductorctl doctor there")
