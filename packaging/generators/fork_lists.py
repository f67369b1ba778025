"""Writes the hard forks of shared/proto/hard_forks.def for deploy, which must know them before a conductor runs."""
import pathlib
import re
import textwrap

from generators.files import Files, InputError

SOURCE = "shared/proto/hard_forks.def"


def generate(root: pathlib.Path) -> Files:
    source = (root / SOURCE).read_text(encoding="utf-8")
    forks = re.findall(r'^FORK\("(\w+)", (BOTH|NODE|NOT_GETH)\)$', source, re.M)
    aliases = re.findall(r'^FORK_ALIAS\("(\w+)", "(\w+)"\)$', source, re.M)
    if len(forks) + len(aliases) != len(re.findall("^FORK", source, re.M)):
        raise InputError(f"{SOURCE} has a line that is neither a fork nor an alias")
    values = {"KNOWN": tuple(name for name, kind in forks if kind != "NODE"),
              "ONLY_OF_NODE": tuple(name for name, kind in forks if kind == "NODE"),
              "ONLY_LISTED_BY_GETH": tuple(name for name, kind in forks if kind == "NOT_GETH"),
              "ALIASES": dict(aliases)}
    lines = [textwrap.fill(f"{name} = {value!r}".replace("'", '"'), 120, subsequent_indent=(len(name) + 4) * " ")
             for name, value in values.items()]
    head = f'"""The hard forks. packaging/generate writes this file from {SOURCE}, which explains them."""'
    return {"packaging/deploying/known_forks.py": "\n".join([head, *lines])}
