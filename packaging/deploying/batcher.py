"""Which hosts get op-batcher and its key, and the mistakes that would show only when it moves to one of them.

If the list has any line BATCHER_COMMAND, it decides for every host: a candidate has exactly the listed variables, and
the others have none. The checks can therefore rely on the list alone. Without such a line, the hosts keep what they
have, so that an outdated copy of the list cannot take op-batcher away from the chain.
"""
from __future__ import annotations

import pathlib
import re
import shlex

from deploying.clients import SECRET_WORD, Filler
from deploying.files import Release
from deploying.hosts import BATCHER_PREFIX, Host, read_variables
from deploying.syntax import MANUAL, Failure

USER = "op-conductor-batcher"
SECRET_FLAG = re.compile(r"""(?<![^\s"'])--?(private-key|mnemonic|signer\.header)(?![\w.-])""")
KEY = f"{BATCHER_PREFIX}PRIVATE_KEY"


def find_option(host: Host, flag: str) -> str:
    """Returns the value that op-batcher would use, or "" for its default. A flag overrides its variable."""
    words = shlex.split(host.values["BATCHER_COMMAND"])
    values = [host.batcher_variables.get(BATCHER_PREFIX + re.sub(r"[.-]", "_", flag).upper(), "")]
    for word, following in zip(words, [*words[1:], ""]):
        name, has_value, value = word.partition("=")
        if name in (f"--{flag}", f"-{flag}"):
            values.append(value if has_value else following)
    return values[-1]


def check_command(host: Host) -> None:
    """The installer's check would come too late, because even a dry run sends the command to the host."""
    command = host.values["BATCHER_COMMAND"]
    try:
        shlex.split(command)
    except ValueError:
        raise Failure(f"the BATCHER_COMMAND of {host.name} has an open quote") from None
    if found := SECRET_FLAG.search(command) or SECRET_WORD.search(command):
        raise Failure(f"the BATCHER_COMMAND of {host.name} has {f'--{found[1]}' if found[1] else 'a password in a URL'}"
                      ", but every user of that host can read a command line. Put its variable into BATCHER_ENV_FILE "
                      f"instead, as in {KEY}=KEY")


def find_account(host: Host) -> tuple[str, str]:
    """Returns how op-batcher signs, and a text that identifies the account among those that sign in this way."""
    key, mnemonic, path, endpoint, address = (find_option(host, flag) for flag in (
        "private-key", "mnemonic", "hd-path", "signer.endpoint", "signer.address"))
    ways = {"private key": key.lower().rpartition("0x")[2], "mnemonic": mnemonic and f"{mnemonic} {path}",
            "remote signer": (endpoint or address) and f"at {address.lower()}"}
    given = [(way, account) for way, account in ways.items() if account]
    if not given:
        raise Failure(f"op-batcher would have no key on {host.name}: write {KEY}=KEY, or the variables of a remote "
                      "signer, into the file that BATCHER_ENV_FILE names")
    if len(given) > 1:
        raise Failure(f"op-batcher would have both a {given[0][0]} and a {given[1][0]} on {host.name}: remove one")
    if key and not re.fullmatch("(0x)?[0-9a-fA-F]{64}", key):
        raise Failure(f"the {KEY} of {host.name} must be 64 hex digits")
    if mnemonic and not path:
        raise Failure(f"the mnemonic of op-batcher on {host.name} needs {BATCHER_PREFIX}HD_PATH")
    if bool(endpoint) != bool(address):
        raise Failure(f"the remote signer of op-batcher on {host.name} needs both {BATCHER_PREFIX}SIGNER_ENDPOINT and "
                      f"{BATCHER_PREFIX}SIGNER_ADDRESS")
    return given[0]


def find_da_type(host: Host) -> str:
    da_type = find_option(host, "data-availability-type") or "calldata"
    if da_type not in ("blobs", "calldata", "auto"):
        raise Failure(f"op-batcher's --data-availability-type on {host.name} must be blobs, calldata or auto")
    return da_type


def check_alike(first: Host, host: Host) -> None:
    (first_way, first_account), (way, account) = find_account(first), find_account(host)
    if way == first_way and account != first_account:
        raise Failure(f"op-batcher would sign for one account on {first.name}, and for another on {host.name}. "
                      f"The chain accepts batches from only one, so give both the same {way}")
    if find_da_type(first) != find_da_type(host):
        raise Failure(f"op-batcher's --data-availability-type would be {find_da_type(first)} on {first.name}, but "
                      f"{find_da_type(host)} on {host.name}. After a move, it could not replace a pending transaction "
                      "of the other type, so use one type on all hosts")


def read_settings(hosts: list[Host]) -> None:
    """Reads the candidates' BATCHER_ENV_FILE, and checks their settings."""
    candidates = [host for host in hosts if host.is_candidate]
    for host in candidates:
        read_variables(host.batcher_files, host.batcher_variables, (BATCHER_PREFIX,), f"op-batcher, such as {KEY}=KEY")
        check_command(host)
        check_alike(candidates[0], host)


def fill_host(host: Host, folder: pathlib.Path, release: Release) -> None:
    """A host whose clients stay in OLD_UNITS becomes a candidate only when deploy takes them over."""
    is_listed = "BATCHER_COMMAND" in host.values
    if (host.is_candidate or host.facts.has_batcher_command) and not release.knows_batcher(host):
        raise Failure(f"that release cannot run op-batcher, but {host.name} is a candidate for it. First go back to "
                      f"your own op-batcher with the present release ({MANUAL}/upgrading.md#keep-a-rollback-possible)")
    if not is_listed:
        return
    if host.is_candidate and not host.keeps_units:
        user = host.setting("batcher.user")
        filler = Filler(host, (host.facts.batcher_user if user is None else user) or USER, folder)
        host.filled["BATCHER_COMMAND"] = filler.fill_command("BATCHER_COMMAND")
        wanted = {name: filler.fill_files(name, value) for name, value in host.batcher_variables.items()}
    else:
        host.filled["BATCHER_COMMAND"], wanted = "", {}
        host.settings = [text for text in host.settings if not text.startswith("batcher.")]
        host.settings += ["batcher.command="] if host.facts.has_batcher_command else []
    host.batcher_variables = {**dict.fromkeys(host.facts.batcher_variables, ""), **wanted}  # An empty value deletes.
