"""What deploy sends to a host for one run of the installer."""
from __future__ import annotations

import functools
import hashlib
import io
import pathlib
import tarfile
from typing import Mapping

from deploying import rules
from deploying.clients import STORE, SUPERVISOR_USER
from deploying.files import Release
from deploying.hosts import ANSWERS, File, Host
from deploying.syntax import join_entry

OF_ARCHIVE = ("install", "bin", "libexec", "files")  # not all of its directory: the CA's key may lie there


@functools.lru_cache(maxsize=None)
def pack_release(archive: pathlib.Path, package: pathlib.Path | None) -> File:
    files = {name: archive / name for name in OF_ARCHIVE}
    data = pack({**files, **({f"package{package.suffix}": package.resolve()} if package else {})})
    return File(data, hashlib.sha256(data).hexdigest(), "root", is_program=False)


def make_bundle(release: Release, host: Host) -> File:
    """Returns the part that has no settings and no keys."""
    return pack_release(release.archive_for(host), release.package_for(host))


def upgrade_flags(release: Release, host: Host) -> list[str]:
    package = release.package_for(host)
    return ["--upgrade", *([f"--{package.suffix[1:]}", f"package{package.suffix}"] if package else [])]


def gather_own(host: Host, hosts: list[Host], keys: pathlib.Path | None, reload_only: bool = False) -> dict[str, bytes]:
    """Returns the rest, by file name."""
    files = {"service": host.service.encode(), "runs": host.runs.encode()}
    if host.is_new and host.has_keys and keys:  # a member keeps its keys
        own = ("ca.crt", "jwt.hex", f"{host.name}.crt", f"{host.name}.key")
        files.update({f"keys/{name}": (keys / name).read_bytes() for name in own})
    return {**files, "answers": write_answers(host, hosts, reload_only, has_keys="keys/ca.crt" in files).encode()}


def gather_for_plan(host: Host, hosts: list[Host], keys: pathlib.Path | None) -> dict[str, bytes]:
    files = gather_own(host, hosts, keys)
    for path, contents in stand_in_for_files(host).items():
        files[path[len(STORE) + 1:]] = contents
        files["answers"] = files["answers"].replace(path.encode(), path.replace(STORE, "@PLACE@").encode())
    return files


def write_answers(host: Host, hosts: list[Host], reload_only: bool, has_keys: bool) -> str:
    answers = [*((name, value) for name, value in {**host.values, **host.filled}.items()
                 if name in ANSWERS and (value or name != "BATCHER_COMMAND")),  # 0.6.0 refuses that name.
               *(("SET", setting) for setting in host.settings)]
    if reload_only:
        answers = [(name, value) for name, value in answers
                   if ANSWERS.get(name, value.partition("=")[0]) in host.facts.reloadable]
    else:
        answers += [*host.variables.items(), *host.batcher_variables.items()]
        if host.role == "replica":  # The installer takes only the address from this list.
            answers += [] if host.has_cluster else [("MEMBERS", f"{host.name}={host.address}")]
        elif host.needs_list:
            answers.append(("MEMBERS", rules.first_list(host, hosts)))
        elif rules.has_stale_list(host, hosts):
            answers.append(("SET", f"raft.initial-members={rules.first_list(host, hosts)}"))
    if has_keys:
        answers.append(("KEYS", "keys"))
    return "".join(f"{join_entry(*answer)}\n" for answer in [("ID", host.name), *answers])


def stand_in_for_files(host: Host) -> dict[str, bytes]:
    """Returns what a dry run needs of the missing files: the check reads the conductor's, and looks for op-node."""
    contents = {}
    for path in host.missing_files:
        file = host.files[path]
        if file.user == SUPERVISOR_USER:
            contents[path] = file.source if isinstance(file.source, bytes) else file.source.read_bytes()
        elif file.is_program:
            contents[path] = b"#!/bin/sh\n"
    return contents


def pack(files: Mapping[str, pathlib.Path | bytes]) -> bytes:
    data = io.BytesIO()
    with tarfile.open(fileobj=data, mode="w:gz", compresslevel=1) as tar:
        for name, source in files.items():
            if isinstance(source, bytes):
                entry = tarfile.TarInfo(name)
                entry.size, entry.mode = len(source), 0o700
                tar.addfile(entry, io.BytesIO(source))
            else:
                tar.add(source, name)
    return data.getvalue()
