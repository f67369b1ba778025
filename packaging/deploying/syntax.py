"""The syntax of cluster.ini and NODE_ENV_FILE. It agrees with installer/answers.sh.

No message repeats a line, because the line may contain a key.
"""
from __future__ import annotations

import pathlib
import re

# Messages name the manual where the operator reads them: in the unpacked archive, or else in the checkout.
IN_ARCHIVE = pathlib.Path(__file__).resolve().parents[1] / "files/usr/share/doc/op-conductor"
MANUAL = IN_ARCHIVE if IN_ARCHIVE.exists() else pathlib.Path(__file__).resolve().parents[2] / "docs"
QUOTED = r"""\\.|"(?:\\.|[^"\\])*"|'[^']*'"""
HOOK = r"SET\s*=\s*hook\."  # A hook is a shell command.
OWN_ENTRY = (r"(SET|ID|ADDRESS|SSH|SSH_OPTIONS|ROLE|KEYS|MEMBERS|JOIN|BOOTSTRAP|(NODE|BATCHER)_(COMMAND|ENV_FILE)|"
             r"(NODE|EXECUTION|L1)_RPC|RPC_PORT|CONSENSUS_(ADDR|PORT)|MIN_PEER_COUNT)[ \t]*=|\[[^ ]*\]([ \t]|$)")

# The installer and op-conductor --check find these mistakes in the values that reach a host.
MISTAKES = (
    ("[\x00-\x08\n-\x1f\xa0\u2000-\u200f\ufeff]",
     "has an invisible character, such as a carriage return or a no-break space: type it again"),
    ("[\u2010-\u2015\u2018-\u201f]", "has a typographic quote or dash: replace it with ASCII"),
    (r"\$[A-Za-z_{(]", "has a shell variable or command, which is not expanded here: write its value instead"),
    (r"<[A-Za-z0-9_. -]+>|\{\{", "seems to have a placeholder: replace it with the real value"),
    (r"""^[ \t"']|[ \t"']$""", "begins or ends with a quote or whitespace: remove it"),
)


class Failure(Exception):
    pass


def find_mistake(value: str) -> str:
    """Returns the rest of a sentence about what typing or pasting has probably done to the value, or ""."""
    return next((mistake for pattern, mistake in MISTAKES if re.search(pattern, value)), "")


def strip_comment(line: str) -> tuple[str, bool]:
    """Also returns whether the line may have a comment inside an unclosed quote."""
    marks = "#" if re.match(HOOK, line) else "#;"
    for token in re.finditer(rf"""(?P<comment>\\?[ \t][{marks}])|{QUOTED}|(?P<open>["'])""", line):
        if token["comment"]:
            return line[:token.end() - 1].rstrip(), False
        if token["open"]:
            return line, re.search(rf"[ \t][{marks}]", line[token.end():]) is not None
    return line, False


def is_next_entry(held: str, line: str) -> bool:
    """Whether a stray backslash has joined two entries. In a shell command or after env, NAME=VALUE is an argument."""
    takes_variables = re.match(HOOK, held) or re.search(r"""[=/ "'](env|sh|bash)[ \t]""", held)
    return re.match(OWN_ENTRY if takes_variables else rf"{OWN_ENTRY}|[A-Z][A-Z0-9_]*[ \t]*=", line) is not None


def read_text(path: pathlib.Path) -> str:
    try:
        return path.read_text(encoding="utf-8-sig")
    except UnicodeError:
        raise Failure(f"{path} is not UTF-8: save it in that encoding") from None
    except OSError as e:
        mistake = find_mistake(str(path))
        raise Failure(f"cannot read {path}: {e.strerror}{mistake and '. The path ' + mistake}") from None


def read_lines(path: pathlib.Path) -> list[tuple[str, str]]:
    """Returns the location and text of each logical line. A backslash at the end continues a line."""
    lines, held, where = [], "", ""
    for number, line in enumerate([*read_text(path).split("\n"), ""], 1):
        if line.lstrip().startswith("#" if re.match(HOOK, held) else ("#", ";")):
            continue
        if held and is_next_entry(held, line):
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
    if not has_value or not re.fullmatch(r"[A-Z0-9_]{1,40}|([A-Z]+_NODE|OP_BATCHER)_[A-Z0-9_]+", name):
        return "", ""
    return name, value[1:-1] if re.fullmatch(r""""[^"]*"|'[^']*'""", value) else value


def join_entry(name: str, value: str) -> str:
    """The inverse of split_entry. A value with both kinds of quotes was not quoted as a whole."""
    quote = next((mark for mark in "'\"" if mark not in value), "")
    return f"{name}={quote}{value}{quote}"
