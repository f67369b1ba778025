#!/usr/bin/env python3
"""Checks that every alert and finding code leads to a complete entry of docs/runbooks.md, that every reason code is
documented, and that the manual calls releases by their names."""
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
MANUAL_DIR = "/usr/share/doc/op-conductor/"
PARTS = ["Symptom", "Impact", "Check", "Fix", "Verify"]
OPTIONAL_PARTS = ["Check", "Verify"]  # The top of the page says what applies without them.


def read(path):
    return (ROOT / path).read_text(encoding="utf-8")


def find_all(pattern, path):
    found = re.findall(pattern, read(path), re.M | re.S)
    assert found, f"{path} has nothing that matches {pattern}"
    return found


def check_runbooks():
    alerts = dict(find_all(r"- alert: (\w+)(.*?)(?=- alert:|\Z)", "packaging/prometheus/op-conductor-alerts.yml"))
    codes = find_all(r'^FINDING\(\w+, "(\w+)"', "rpcd/findings/findings.def")
    entries = dict(find_all(r"^### ([^\n]+)(.*?)(?=^#|\Z)", "docs/runbooks.md"))
    for title, entry in entries.items():
        parts = re.findall(r"^- \*\*(\w+):\*\* \S", entry, re.M)
        if parts != [part for part in PARTS if part in parts or part not in OPTIONAL_PARTS]:
            yield f"the runbook '{title}' needs its parts in this order: {', '.join(PARTS)}"
    for name in [*alerts, *codes]:
        own = [entry for entry in entries.values() if f'<a id="{name.lower()}">' in entry]
        if len(own) != 1 or f"`{name}`" not in own[0]:
            yield f"exactly one runbook must name {name} and have its anchor"
    for name, rule in alerts.items():
        anchor = re.escape("{{ $labels.code }}") if name.startswith("OpConductorFinding") else rf"{name.lower()}\b"
        if not re.search(rf"runbook: \"?docs/runbooks.md#{anchor}", rule):
            yield f"the alert {name} does not link to its runbook"
        if not re.search(rf"runbook_file: {MANUAL_DIR}runbooks.md#{anchor}", rule):
            yield f"the alert {name} does not name the installed file of its runbook"
        if not re.search(rf"runbook_url: .*/runbooks.md#{anchor}", rule):
            yield f"the alert {name} has no runbook_url that leads to its runbook"


def check_installed_paths():
    """A message must name a page by its installed path. Two tables have other paths, which their readers translate."""
    tables = ("command_table.c", "findings.c")
    for folder in ("consensus", "healthd", "rpcd", "shared", "supervisor"):
        for path in (p for p in (ROOT / folder).rglob("*.[ch]") if p.name not in tables):
            code = re.sub(r"/\*.*?\*/", "", path.read_text(encoding="utf-8"), flags=re.S)
            code = re.sub(r'MANUAL_DIR[\s\\]*"', MANUAL_DIR, code)
            for page in re.findall(r"[\w/-]+\.md\b", code):
                if not page.startswith(MANUAL_DIR) or not (ROOT / "docs" / page.removeprefix(MANUAL_DIR)).is_file():
                    yield f"{path.relative_to(ROOT)} names {page}, which is no installed page: use MANUAL_DIR"


def check_reason_codes():
    for code in find_all(r'X\(\w+, "(\w+)"\)', "shared/proto/reason_codes.h"):
        if f"| `{code}` |" not in read("docs/reference/rpc.md"):
            yield f"docs/reference/rpc.md does not explain the reason code {code}"


def check_release_names():
    pages = [*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md")]
    for commit in find_all(r'commit="(\w+)"', "tests/upgrade/releases.py"):
        places = [page.name for page in pages for line in read(page).splitlines() if commit in line]
        if places != ["releases.md"]:
            yield f"{commit} belongs only in the table of releases, but is in {places}"


if __name__ == "__main__":
    errors = [*check_runbooks(), *check_installed_paths(), *check_reason_codes(), *check_release_names()]
    sys.exit("\n".join(errors) or 0)
