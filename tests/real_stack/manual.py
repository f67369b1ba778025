"""Translates the commands of a page in docs/ for one node of a stack."""
import importlib
import pathlib
import sys

from network import url

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "devnet"))
commands = importlib.import_module("manual_commands")
DOCS, PLACEHOLDERS, parse, sections = commands.DOCS, commands.PLACEHOLDERS, commands.parse, commands.sections
EMERGENCIES = "emergencies.md"


def storage(n):
    return f"data/con-{n}/seq-{n}"


def translate(line, n, values):
    """Returns the words to run in the stack's directory. Raises ValueError if the line cannot be run there."""
    places = {commands.STORAGE: storage(n), commands.BACKUP: f"data/backup-{n}", commands.SETTINGS: f"config-{n}",
              commands.OP_NODE: url("node", n), "sequencer-2": "seq-1", "/var/lib/op-conductor/NAME": storage(n)}
    return commands.translate(line, places, values)
