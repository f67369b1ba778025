"""Prints for the operator. Each call writes whole lines, because several threads may print."""
from __future__ import annotations

import sys

PROGRESS_S = 15  # How long deploy may stay silent during a copy or a wait.


def write(text: str) -> None:
    sys.stdout.write(text)
    sys.stdout.flush()


def say(text: str) -> None:
    write(f"deploy: {text}\n")


def show(said: str) -> None:
    write("".join(f"    {line}\n" for line in said.splitlines()))


def last_line(said: str) -> str:
    return said.strip().rpartition("\n")[2].replace("conductorctl: ", "")
