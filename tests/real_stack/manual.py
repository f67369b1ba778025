"""Reads the command blocks of a page in docs/, and translates their commands for one node of a stack."""
import pathlib
import re
import shlex

from network import url

DOCS = pathlib.Path(__file__).resolve().parents[2] / "docs"
EMERGENCIES = "emergencies.md"
ELEMENT = re.compile(r"^ *```[^\n]*\n(?P<fenced>(?s:.*?))^ *```|^#+ +(?P<heading>.+)|^\n(?P<indented>(?: {4}.*\n)+)",
                     re.M)
PLACEHOLDERS = ("NUMBER", "HASH", "NAME", "ADDRESS", "ORIGIN", "L1_URL", "DATADIR", "GENESIS")
PROGRAMS = ("conductorctl", "curl", "mv", "op-reth", "sed", "sleep")
SERVICE_COMMANDS = [["systemctl", verb, "op-conductor"] for verb in ("start", "stop")]


def parse(text):
    """Maps the anchor of each section that has commands to its blocks. A block is a list of command lines."""
    found, anchor = {}, ""
    for element in ELEMENT.finditer(text):
        if element["heading"]:
            anchor = re.sub(r"[^\w\- ]", "", element["heading"].lower()).replace(" ", "-")
        else:
            lines = re.sub(r"\\\n *", "", element["fenced"] or element["indented"]).splitlines()
            found.setdefault(anchor, []).append([line.strip() for line in lines if shlex.split(line, comments=True)])
    return found


def sections(page):
    return parse((DOCS / page).read_text(encoding="utf-8"))


def storage(n):
    return f"data/con-{n}/seq-{n}"


def localize(word, n):
    """Rejects unknown paths and URLs, so that an edit of the page does not make a test touch the host's files."""
    places = {r"/var/lib/op-conductor/sequencer-\d": storage(n), r"/srv/backup/sequencer-\d": f"data/backup-{n}",
              r"/etc/op-conductor/op-conductor\.env": f"config-{n}", r"http://127\.0\.0\.1:9545": url("node", n)}
    for pattern, local in places.items():
        if match := re.fullmatch(pattern + r"(\.\w+)?", word):
            return local + (match[1] or "")
    if re.search(r"^(-.*=)?/(?!\^)|://|\.\.", word):  # "/^" begins a sed address.
        raise ValueError(f"the stack has no equivalent of {word}: add one to manual.py")
    return word


def translate(line, n, values):
    """Returns the words to run in the stack's directory. Raises ValueError if the line cannot be run there."""
    def fill(match):
        if match[0] not in values:
            raise ValueError(f"the play has no value for {match[0]} in '{line}'")
        return str(values[match[0]])

    words = shlex.split(line.removeprefix("sudo "), comments=True)
    if words[0] not in PROGRAMS and words not in SERVICE_COMMANDS:
        raise ValueError(f"the stack has no equivalent of '{line}': add one to manual.py")
    if any(re.match(r"[|&;<>]", word) for word in words):
        raise ValueError(f"'{line}' needs a shell: write one plain command per line")
    return [re.sub(rf"\b({'|'.join(PLACEHOLDERS)})\b", fill, localize(word, n)) for word in words]
