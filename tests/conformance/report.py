"""The rows of the files in cases/, and the patterns with which they describe an answer."""
import contextlib
import json
import pathlib
import re

import pytest

CASES = pathlib.Path(__file__).resolve().parent / "cases"


def load(file):
    """The rows of cases/FILE.json."""
    return json.loads((CASES / f"{file}.json").read_text())


def as_id(text):
    """Makes a row's name a part of a test's name that needs no quotes in a shell."""
    return re.sub(r"[^A-Za-z0-9.-]+", "_", text).strip("_")


def for_each_row(file):
    """Runs a test once for each row of a file. A row is an object with its own name in "row"."""
    return pytest.mark.parametrize("row", load(file), ids=lambda row: as_id(row["row"]))


@contextlib.contextmanager
def naming(file, row):
    """Rows that build on each other are one test. This names the row that has failed."""
    try:
        yield
    except BaseException as error:
        error.add_note(f'This is the row "{row["row"]}" of cases/{file}.json.')
        raise


def check_in_order(file, check, *args):
    for row in load(file):
        with naming(file, row):
            check(row, *args)


# ---- what an answer must look like ----

TYPES = {
    "$any": lambda v: True,
    "$bool": lambda v: isinstance(v, bool),
    "$string": lambda v: isinstance(v, str),
    "$text": lambda v: isinstance(v, str) and v != "",
    "$uint": lambda v: isinstance(v, int) and not isinstance(v, bool) and v >= 0,
    "$positive": lambda v: isinstance(v, int) and not isinstance(v, bool) and v > 0,
    "$hash": lambda v: isinstance(v, str) and len(v) == 66 and v.startswith("0x"),
    "$quantity": lambda v: isinstance(v, str) and v.startswith("0x") and int(v, 16) >= 0,
    "$array": lambda v: isinstance(v, list),
    "$object": lambda v: isinstance(v, dict),
}


def fill(pattern, values):
    """Replaces ${name} in every string of a pattern; a string that is nothing else becomes the value itself."""
    if isinstance(pattern, str):
        if pattern.startswith("${") and pattern.endswith("}") and pattern.count("${") == 1:
            return values[pattern[2:-1]]
        while "${" in pattern:
            name = pattern.split("${", 1)[1].split("}", 1)[0]
            pattern = pattern.replace("${" + name + "}", str(values[name]))
        return pattern
    if isinstance(pattern, list):
        return [fill(p, values) for p in pattern]
    if isinstance(pattern, dict):
        return {k: fill(v, values) for k, v in pattern.items()}
    return pattern


def match(pattern, value, path="answer"):
    """Raises AssertionError unless value is what the pattern says: "$type" words, "$has:part" of a string,
    "...": true in an object for "and any other members", everything else equal and of the same type."""
    if isinstance(pattern, str) and pattern.startswith("$has:"):
        assert isinstance(value, str) and pattern[5:] in value, f"{path}: want a text with {pattern[5:]!r}, got {value!r}"
    elif isinstance(pattern, str) and pattern in TYPES:
        assert TYPES[pattern](value), f"{path}: want {pattern[1:]}, got {value!r}"
    elif isinstance(pattern, dict):
        assert isinstance(value, dict), f"{path}: want an object, got {value!r}"
        for key in pattern:
            if key != "...":
                assert key in value, f"{path}: {key} is missing in {value!r}"
                match(pattern[key], value[key], f"{path}.{key}")
        more = set(value) - set(pattern)
        assert not more or "..." in pattern, f"{path}: unexpected {sorted(more)} in {value!r}"
    elif isinstance(pattern, list):
        assert isinstance(value, list) and len(value) == len(pattern), f"{path}: want {pattern!r}, got {value!r}"
        for i, (p, v) in enumerate(zip(pattern, value)):
            match(p, v, f"{path}[{i}]")
    else:
        assert type(pattern) is type(value) and pattern == value, f"{path}: want {pattern!r}, got {value!r}"
