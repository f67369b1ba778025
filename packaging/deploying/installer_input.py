"""What deploy sends to a host for one run of the installer."""
from __future__ import annotations

import io
import pathlib
import tarfile

from deploying import rules
from deploying.clients import SUPERVISOR_USER
from deploying.files import Release
from deploying.hosts import ANSWERS, Host
from deploying.ssh import HOST_SCRIPT
from deploying.syntax import join_entry

OF_ARCHIVE = ("install", "bin", "libexec", "files")  # not all of its directory: the CA's key may lie there


def gather_files(host: Host, release: Release, keys: pathlib.Path | None) -> dict[str, pathlib.Path | bytes]:
    files: dict[str, pathlib.Path | bytes] = {name: release.archive_for(host) / name for name in OF_ARCHIVE}
    files["host.sh"] = HOST_SCRIPT
    if host.is_new and host.has_keys and keys:  # a member keeps its keys
        own = ("ca.crt", "jwt.hex", f"{host.name}.crt", f"{host.name}.key")
        files.update({f"keys/{name}": keys / name for name in own})
    return files


def write_answers(host: Host, hosts: list[Host], reload_only: bool, has_keys: bool) -> str:
    answers = [*((name, value) for name, value in {**host.values, **host.filled}.items() if name in ANSWERS),
               *(("SET", setting) for setting in host.settings)]
    if reload_only:
        answers = [(name, value) for name, value in answers
                   if ANSWERS.get(name, value.partition("=")[0]) in host.reloadable]
    else:
        answers += host.variables.items()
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


def pack(files: dict[str, pathlib.Path | bytes]) -> bytes:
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
