"""Finds the tests that were skipped, as a whole or in part, in the JUnit report of ctest."""
import pathlib
import re
import tomllib
import typing
import xml.etree.ElementTree

ALLOWED_FILE = "tests/allowed_skips.toml"
# A script prints "skipped: REASON", and cmocka prints the name of the skipped case.
SKIP_LINE = re.compile(r"^(?:\w+: )?skipped: (.+)$|^\[  SKIPPED \] (\w+)$", re.M)


class Skip(typing.NamedTuple):
    test: str
    text: str


def find(junit_path):
    skips = set()
    for case in xml.etree.ElementTree.parse(junit_path).iter("testcase"):
        texts = [reason or name for reason, name in SKIP_LINE.findall(case.findtext("system-out", ""))]
        if not texts and case.find("skipped") is not None:
            texts = ["the test gave no reason"]
        skips.update(Skip(case.attrib["name"], text) for text in texts)
    return sorted(skips)


def allowed():
    """Maps each skip that CI accepts to the reason why."""
    rows = tomllib.loads(pathlib.Path(ALLOWED_FILE).read_text(encoding="utf-8")).get("skip", [])
    return {Skip(row["test"], row["text"]): row["reason"] for row in rows}
