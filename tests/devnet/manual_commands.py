"""Reads the command blocks of a page in docs/, and translates their commands for a node of a test."""
import pathlib
import re
import shlex

DOCS = pathlib.Path(__file__).resolve().parents[2] / "docs"
ELEMENT = re.compile(r"^ *```[^\n]*\n(?P<fenced>(?s:.*?))^ *```|^#+ +(?P<heading>.+)|^\n(?P<indented>(?: {4}.*\n)+)",
                     re.M)
PLACEHOLDERS = ("NUMBER", "HASH", "NAME", "ADDRESS", "ORIGIN", "L1_URL", "DATADIR", "GENESIS")
PROGRAMS = ("conductorctl", "curl", "mv", "op-reth", "sed", "sleep")
SERVICE_COMMANDS = [["systemctl", *verb, "op-conductor"] for verb in (["start"], ["stop"], ["disable", "--now"])]
STORAGE, BACKUP = r"/var/lib/op-conductor/sequencer-\d", r"/srv/backup/sequencer-\d"
SETTINGS, OP_NODE = r"/etc/op-conductor/op-conductor\.env", r"http://127\.0\.0\.1:9545"


def anchor_of(heading):
    return re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")


def parse(text):
    """Maps the anchor of each section that has commands to its blocks. A block is a list of command lines."""
    found, anchor = {}, ""
    for element in ELEMENT.finditer(text):
        if element["heading"]:
            anchor = anchor_of(element["heading"])
        else:
            lines = re.sub(r"\\\n *", "", element["fenced"] or element["indented"]).splitlines()
            found.setdefault(anchor, []).append([line.strip() for line in lines if shlex.split(line, comments=True)])
    return found


def sections(page):
    return parse((DOCS / page).read_text(encoding="utf-8"))


def section_text(page, anchor):
    """Returns a section without its heading and its subsections."""
    parts = re.split(r"^#+ +(.+)\n", (DOCS / page).read_text(encoding="utf-8"), flags=re.M)
    return dict(zip(map(anchor_of, parts[1::2]), parts[2::2]))[anchor]


def localize(word, places):
    """Rejects unknown paths and URLs, so that an edit of the page does not make a test touch the host's files."""
    for pattern, local in places.items():
        if match := re.fullmatch(pattern + r"(\.\w+)?", word):
            return local + (match[1] or "")
    if re.search(r"^(-.*=)?/(?!\^)|://|\.\.", word):  # "/^" begins a sed address.
        raise ValueError(f"the test has no equivalent of {word}: add one to manual_commands.py")
    return word


def translate(line, places, values):
    """Returns the words to run. `places` maps STORAGE and the like to the node's own. Raises ValueError on failure."""
    def fill(match):
        if match[0] not in values:
            raise ValueError(f"the play has no value for {match[0]} in '{line}'")
        return str(values[match[0]])

    words = shlex.split(line.removeprefix("sudo "), comments=True)
    if words[0] not in PROGRAMS and words not in SERVICE_COMMANDS:
        raise ValueError(f"the test has no equivalent of '{line}': add one to manual_commands.py")
    if any(re.match(r"[|&;<>]", word) for word in words):
        raise ValueError(f"'{line}' needs a shell: write one plain command per line")
    return [re.sub(rf"\b({'|'.join(PLACEHOLDERS)})\b", fill, localize(word, places)) for word in words]
