"""Keeps the other users of the workstation from reading the operator's secrets."""
from __future__ import annotations

import os
import pathlib
import re
import stat

from deploying.hosts import Host
from deploying.output import say
from deploying.syntax import Failure, read_lines

# A key, or a URL with a password or an API key. It agrees with has_secrets in installer/answers.sh.
SECRET = re.compile(r"(sequencer[._]key|private[_-]key|mnemonic|priv[._]raw|[._]header|secret[._-]encoded)[ =]+\S|"
                    r"://[^/ ]*:[^/ ]*@|://\S*[/=][\w-]{20}", re.I)
SECRET_FILE = re.compile(r"""(?:secret|key|key[._]path|priv[._]path|auth)[= ]+["']?\{file:([^{}]+)\}""", re.I)


def find(path: pathlib.Path, hosts: list[Host], keys: pathlib.Path) -> list[pathlib.Path]:
    texts = [line for _, line in read_lines(path)]
    files = {path} if any(map(SECRET.search, texts)) else set()
    texts += [f"{name}={value}" for host in hosts
              for name, value in {**host.variables, **host.batcher_variables}.items()]
    files.update(path.parent / os.path.expanduser(name.strip()) for text in texts for name in SECRET_FILE.findall(text))
    files.update(file for host in hosts for file in host.env_files + host.batcher_files)
    files.update(file for pattern in ("*.key", "*/*.key", "*.hex", "*.new") for file in keys.glob(pattern))
    return sorted(file for file in files if file.is_file())


def tighten(files: list[pathlib.Path], is_dry_run: bool) -> None:
    for file in files:
        mode = stat.S_IMODE(file.stat().st_mode)
        if not mode & stat.S_IROTH:
            continue
        if is_dry_run:
            say(f"would run chmod o-rwx {file}, because every user can read its secrets")
            continue
        try:
            file.chmod(mode & ~stat.S_IRWXO)
        except OSError as e:
            raise Failure(f"every user can read the secrets in {file}, and its mode cannot be changed: {e.strerror}. "
                          "Use a private copy") from None
        if file.stat().st_mode & stat.S_IROTH:
            raise Failure(f"every user can read the secrets in {file}, and its file system ignores modes: move it")
        say(f"every user could read the secrets in {file}, so its mode is now {mode & ~stat.S_IRWXO:o}")
