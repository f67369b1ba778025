"""The syntax of cluster.ini and NODE_ENV_FILE. It agrees with installer/answers.sh.

No message repeats a line, because the line may contain a key.
"""
from __future__ import annotations

import pathlib
import re

QUOTED = r"""\\.|"(?:\\.|[^"\\])*"|'[^']*'"""


class Failure(Exception):
    pass


def strip_comment(line: str) -> tuple[str, bool]:
    """Also returns whether the line may have a comment inside an unclosed quote."""
    marks = "#" if re.match(r"SET\s*=\s*hook\.", line) else "#;"  # A hook is a shell command.
    for token in re.finditer(rf"""(?P<comment>\\?[ \t][{marks}])|{QUOTED}|(?P<open>["'])""", line):
        if token["comment"]:
            return line[:token.end() - 1].rstrip(), False
        if token["open"]:
            return line, re.search(rf"[ \t][{marks}]", line[token.end():]) is not None
    return line, False


def read_lines(path: pathlib.Path) -> list[tuple[str, str]]:
    """Returns the location and text of each logical line. A backslash at the end continues a line."""
    try:
        text = path.read_text(encoding="utf-8-sig")
    except UnicodeError:
        raise Failure(f"{path} is not UTF-8") from None
    except OSError as e:
        raise Failure(f"cannot read {path}: {e.strerror}") from None
    lines, held, where = [], "", ""
    for number, line in enumerate([*text.split("\n"), ""], 1):
        if line.lstrip().startswith(("#", ";")):
            continue
        if held and re.match(r"[A-Z][A-Z0-9_]*[ \t]*=|\[[^ ]*\]([ \t]|$)", line):
            raise Failure(f"{where} continues into line {number}: remove the last backslash, or indent that line")
        where = where if held else f"line {number} of {path}"
        line, is_ambiguous = strip_comment((held + line).strip())
        held = line[:-1] if (len(line) - len(line.rstrip("\\"))) % 2 else ""
        if is_ambiguous and not held:
            raise Failure(f"{where} has a comment inside an unclosed quote: put the comment on its own line")
        if line and not held:
            lines.append((where, line))
    return lines


def split_entry(line: str) -> tuple[str, str]:
    """The name is empty unless the line is NAME=VALUE."""
    name, has_value, value = (part.strip() for part in line.partition("="))
    if not has_value or not re.fullmatch(r"[A-Z0-9_]{1,40}|[A-Z]+_NODE_[A-Z0-9_]+", name):
        return "", ""
    return name, value[1:-1] if re.fullmatch(r""""[^"]*"|'[^']*'""", value) else value


def join_entry(name: str, value: str) -> str:
    """The inverse of split_entry. A value with both kinds of quotes was not quoted as a whole."""
    quote = next((mark for mark in "'\"" if mark not in value), "")
    return f"{name}={quote}{value}{quote}"
