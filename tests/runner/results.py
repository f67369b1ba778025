"""Reads the failures and the skips from a JUnit report of ctest or pytest."""
import pathlib
import re
import tomllib
import typing
import xml.etree.ElementTree

from catalog import without_group

ALLOWED_FILE = "tests/allowed_skips.toml"
# A test that leaves out a part prints "skipped: REASON", and cmocka prints the name of the skipped case.
SKIP_LINE = re.compile(r"^(?:\w+: )?skipped: (.+)$|^\[  SKIPPED \] (\w+)$", re.M)
CMOCKA_LINE = re.compile(r"^\[ +(RUN|OK|FAILED|SKIPPED|ERROR) +\] (.+)$", re.M)


class Skip(typing.NamedTuple):
    test: str
    text: str


class Result(typing.NamedTuple):
    test: str
    has_failed: bool
    cause: str  # The first line of a Python test's exception.
    skip_reason: str | None
    output: str


def dotted(name):
    """pytest's report joins the folders, the file and the class of a test with dots, which cannot be reversed."""
    return re.sub(r"\.py::|::|/", ".", name)


def read(junit_path, tool, expected_names):
    by_dotted = {dotted(name): name for name in expected_names}
    for case in xml.etree.ElementTree.parse(junit_path).iter("testcase"):
        name, reason = case.attrib["name"], None
        if tool == "pytest":
            name = dotted(f"{case.attrib['classname']}.{without_group(name)}")
            name = by_dotted.get(name, name)
        if (skipped := case.find("skipped")) is not None:
            reason = (tool == "pytest" and skipped.get("message")) or "the test gave no reason"
        failures = [*case.iter("failure"), *case.iter("error")]
        message = failures[0].get("message", "") if failures and tool == "pytest" else ""
        yield Result(name, bool(failures), message.partition("\n")[0], reason, case.findtext("system-out", ""))


def find_skips(result):
    texts = [reason or name for reason, name in SKIP_LINE.findall(result.output)]
    if not texts and result.skip_reason is not None:
        texts = [result.skip_reason]
    return {Skip(result.test, text) for text in texts}


def allowed_skips():
    """Maps each skip that CI accepts to the reason why."""
    rows = tomllib.loads(pathlib.Path(ALLOWED_FILE).read_text(encoding="utf-8")).get("skip", [])
    return {Skip(row["test"], row["text"]): row["reason"] for row in rows}


def find_allowance(skip):
    """Returns why CI accepts this skip, or None. An entry for a Python file covers all its tests."""
    allowed = allowed_skips()
    return allowed.get(skip) or allowed.get(Skip(skip.test.partition("::")[0], skip.text))


def started_cases(result):
    return [name for word, name in CMOCKA_LINE.findall(result.output) if word == "RUN"]


def name_failures(result):
    """Returns the names under which tests/run repeats a failure. A case that crashed has begun, but has no verdict."""
    ended = {name for word, name in CMOCKA_LINE.findall(result.output) if word in ("OK", "SKIPPED")}
    return [f"{result.test}::{case}" for case in started_cases(result) if case not in ended] or [result.test]
