#!/usr/bin/env python3
"""Checks the manual, the changelog and the tests' READMEs: documents.py [FOLDER with these documents]

* every link leads to a file, and to a heading in it;
* every file of the project, every command of conductorctl and every test that is named exists;
* every --dotted.flag and every name_with_underscores (a metric, a method) occurs somewhere in the project's other files;
* every log line that an alert names is written by the program;
* every page and heading that the code or an earlier release names exists;
* the README and the two indexes lead to every page, and the README and the manual stay short;
* docs/troubleshooting.md explains every reason for not being ready, and for waiting;
* no page has a date: the manual describes the present.
"""
import fnmatch
import pathlib
import posixpath
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/runner"))
import catalog

# A setting of Linux, a pattern for names, and a metric of op-conductor-mon.
NOT_OURS = {"ip_local_reserved_ports", "module_verb_noun", "op_conductor_mon_errors_total", "syncmode.offset-el-safe",
            "rollup.disabletxpoolgossip", "rollup.txpool.trusted-peers-only", "rollup.sequencerhttp", "rollup.sequencer",
            "signer.tls.ca", "signer.tls.cert", "signer.tls.key", "rollup.interop-http", "safedb.path",
            "conductor.rpc-timeout"}
REMOVED = {"op_conductor_old_member_advances"}  # The changelog says that these are gone.
INDEXES = ("README.md", "docs/reference/README.md", "docs/internals/README.md")
README_MAX_WORDS = 950
MANUAL_MAX_WORDS = 88_000  # of README.md and docs/, as `wc -w` counts them
NO_TROUBLE = {"ready", "witness", "nothing"}
CODE = re.compile(r"^ *```.*?^ *```|`[^`]+`", re.M | re.S)
FLAG_OR_NAME = re.compile(r"(?<=--)[a-z-]+(?:\.[\w-]+)+|\b[a-z][a-z0-9]*(?:_[a-z0-9]+)+\b")
LINK = re.compile(r"\]\(([^)\s]+)\)")


def output_of(*command):
    return subprocess.run(command, cwd=ROOT, check=True, capture_output=True, text=True).stdout


def tracked_paths():
    """All files of the project and their folders."""
    files = output_of("git", "ls-files", "--cached", "--others", "--exclude-standard").splitlines()
    return set(files) | {parent.as_posix() for f in files for parent in pathlib.PurePath(f).parents}


def anchors_of(text):
    """The anchors that a page shows for its headings."""
    anchors = set(re.findall(r'<a id="([^"]+)">', text))
    for heading in re.findall(r"^#+ +(.+)$", re.sub(r"^```.*?^```", "", text, flags=re.M | re.S), re.M):
        plain = re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", heading).strip().lower()
        anchor = base = re.sub(r"[^\w\- ]", "", plain).replace(" ", "-")
        count = 0
        while anchor in anchors:
            count += 1
            anchor = f"{base}-{count}"
        anchors.add(anchor)
    return anchors


def check_links(path, text, documents):
    for target in LINK.findall(CODE.sub("", text)):
        if re.match(r"[a-z]+:", target):
            continue
        name, _, anchor = target.partition("#")
        file = (path.parent / name).resolve() if name else path
        if file not in documents and not file.exists():
            yield f"the link {target} leads to no file"
        elif anchor and anchor not in anchors_of(documents.get(file, "")):
            yield f"the link {target} leads to no heading"


def check_paths(code, paths):
    """Files named from the root of the project, or by the end of their path."""
    top = {p.split("/")[0] for p in paths if "/" in p}
    for word in re.findall(r"(?<![\w/.<>-])[\w.*][\w./*-]*", code):
        word = word.rstrip("./")
        if word.split("/")[0] in top and "/" in word:
            found = fnmatch.filter(paths, word)
        elif re.fullmatch(r"[\w./*-]+\.(c|h|py|md)", word):
            found = word in paths or fnmatch.filter(paths, f"*/{word}")
        else:
            continue
        if not found:
            yield f"there is no {word}"


def check_commands(code, tests, commands):
    for name in re.findall(r"tests/(?:run|check) +([a-z][\w./:]*)", code):
        if not catalog.find(tests, name, ROOT / "build/asan"):
            yield f"there is no test {name}"
    for name in re.findall(r"\bconductorctl(?: +--\w+ +\S+)* +([a-z][a-z-]*)", code):
        if name not in commands:
            yield f"conductorctl has no command {name}"


def check_log_lines(alerts, sources):
    """`…` behind the words "log line" is the beginning of a message. A message may be split over several lines of C."""
    code = re.sub(r'"\s*"', "", sources)
    for message in re.findall(r"log line `([^`]+)`", alerts):
        if f'"{message}' not in code:
            yield f"no log line begins with {message!r}"


def check_target(target, pages):
    name, _, anchor = target.partition("#")
    if f"docs/{name}" not in pages:
        yield f"there is no docs/{name}"
    elif anchor and anchor not in anchors_of(pages[f"docs/{name}"]):
        yield f"docs/{name} has no anchor {anchor}"


def check_named_pages(sources, pages):
    """Messages and comments say "docs/PAGE.md" or "'HEADING' in PAGE.md", and conductorctl's help has `.manual`."""
    code = re.sub(r'"[\s\\]*"', "", re.sub(r"\bMANUAL_DIR\b", '"docs/"', sources))
    for target in sorted(set(re.findall(r'(?:\bdocs/|\.manual = ")([a-z][a-z0-9/-]*\.md(?:#[\w-]+)?)', code))):
        yield from check_target(target, pages)
    for heading, name in re.findall(r"'([A-Z][^'\n]+)' in (?:docs/)?([a-z/-]+\.md)", code):
        if heading.lower() not in pages.get(f"docs/{name}", "").lower():
            yield f"docs/{name} says nothing of {heading!r}"


def check_released_links(pages):
    lines = pathlib.Path(__file__).with_name("released_links.txt").read_text(encoding="utf-8").splitlines()
    for name, *anchors in (line.split() for line in lines if not line.startswith("#")):
        for target in (name, *(f"{name}#{anchor}" for anchor in anchors)):
            yield from check_target(target, pages)


def count_words(text):
    """Table borders and list markers are not words."""
    return sum(any(character.isalnum() for character in word) for word in text.split())


def check_readme_length(readme):
    if (words := count_words(readme)) > README_MAX_WORDS:
        yield f"The README has {words} words, and the limit is {README_MAX_WORDS}. Cut a whole passage."


def check_manual_length(pages):
    words = sum(len(text.split()) for name, text in pages.items() if name != "CONTRIBUTING.md")
    if words > MANUAL_MAX_WORDS:
        yield f"The manual has {words} words, and the limit is {MANUAL_MAX_WORDS}. Cut whole passages."


def check_manual(pages):
    listed = {posixpath.normpath(posixpath.join(posixpath.dirname(index), target))
              for index in INDEXES for target in LINK.findall(pages[index])}
    for name, text in pages.items():
        if name != "README.md" and name not in listed:
            yield f"none of {', '.join(INDEXES)} leads to {name}"
        yield from (f"{name} has the date {date}" for date in re.findall(r"\b20\d\d-\d\d-\d\d\b", CODE.sub("", text)))
    for source in ("ready_reason.c", "wait_reason.c"):
        for reason in re.findall(r'\] = \{"(\w+)"', (ROOT / "shared/proto" / source).read_text(encoding="utf-8")):
            if reason not in NO_TROUBLE and f"`{reason}`" not in pages["docs/troubleshooting.md"]:
                yield f"docs/troubleshooting.md does not explain {reason} of {source}"


def check_known_forks(page):
    source = (ROOT / "shared/proto/hard_forks.def").read_text(encoding="utf-8")
    known = re.findall(r'^FORK\("(\w+)"', source, re.M)
    listed = re.findall(r"`([^`]+)`", page.partition("knows these forks:")[2].partition(" (formerly")[0])
    if listed != known:
        yield f"docs/upgrading.md lists the forks {listed}, but healthd knows {known}"


def main():
    folder = pathlib.Path(sys.argv[1] if len(sys.argv) > 1 else ROOT).resolve()
    pages = [folder / "README.md", folder / "CONTRIBUTING.md", *sorted((folder / "docs").rglob("*.md"))]
    beside = [*folder.glob("CHANGELOG.md"), *sorted((folder / "tests").rglob("README.md"))]
    documents = {page: page.read_text(encoding="utf-8") for page in pages + beside}
    paths = tracked_paths()
    others = "\n".join((ROOT / p).read_text(encoding="utf-8", errors="replace") for p in paths
                       if (ROOT / p).is_file() and not p.endswith((".md", ".png")))
    tests = catalog.list_ctest(ROOT / "build/asan") + catalog.list_pytest()
    names = NOT_OURS | REMOVED | set(FLAG_OR_NAME.findall(others + " ".join([*paths, *map(str, tests)])))
    completion = (ROOT / "packaging/completion/_conductorctl").read_text(encoding="utf-8")
    commands = re.search(r"1:command:\(([^)]*)\)", completion).group(1).split()
    alerts = (ROOT / "packaging/prometheus/op-conductor-alerts.yml").read_text(encoding="utf-8")
    errors = [f"the alerts: {error}" for error in check_log_lines(alerts, others)]
    by_name = {page.relative_to(folder).as_posix(): documents[page] for page in pages}
    errors += (f"the code: {error}" for error in check_named_pages(others, by_name))
    errors += (f"a release: {error}" for error in check_released_links(by_name))
    errors += check_manual(by_name)
    errors += check_readme_length(by_name["README.md"])
    errors += check_manual_length(by_name)
    errors += check_known_forks(by_name["docs/upgrading.md"])
    for page, text in documents.items():
        found = list(check_links(page, text, documents))
        for code in CODE.findall(text):
            found += check_paths(code, paths)
            found += check_commands(code, tests, commands)
            found += (f"{name} occurs nowhere else" for name in FLAG_OR_NAME.findall(code) if name not in names)
        errors += (f"{page.relative_to(folder)}: {error}" for error in dict.fromkeys(found))
    print("\n".join(errors) if errors else "the documents name only what exists")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
