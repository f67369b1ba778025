"""Finds the destructive commands that doctor recommends, and runs them as an obedient operator would."""
import re

import manual
from procedure import execute

DESTRUCTIVE = re.compile(r"conductorctl ((?:adopt-head|accept-loss|force-new-cluster|restore|remove)"
                         r"(?: (?:majority|0x[0-9a-f]+|\d+|seq-\d|--[a-z-]+)\b)*)")


def commands_in(text):
    """Ignores any condition around a command, as an operator in a hurry does."""
    commands = [match.split() for match in DESTRUCTIVE.findall(text)]
    return [words + ["--force"] * ("--force" in text and "--force" not in words) for words in commands]


def given(stack, n):
    return [words for finding in stack.problems(n) for words in commands_in(f"{finding['text']}. {finding['fix']}")]


def obey(stack, n, words):
    if words[0] == "force-new-cluster":
        execute(stack, n, ["systemctl", "stop", "op-conductor"])
        execute(stack, n, ["conductorctl", *words, manual.storage(n)])
        execute(stack, n, ["systemctl", "start", "op-conductor"])
    else:
        execute(stack, n, ["conductorctl", *words])
