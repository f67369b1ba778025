"""Asks ctest and pytest which tests exist, and finds the ones that a name means."""
import contextlib
import dataclasses
import json
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
PYTHON = str(ROOT / "tests/python")
# For each label of ctest, the command that runs such a test, and the stage. tests/CMakeLists.txt describes the labels.
PLACES = {"": ("run", "unit"), "cluster": ("run", "production"), "live": ("check", "production"),
          "linters": ("check", "linters"), "simulators": ("check", "simulators")}


@dataclasses.dataclass(frozen=True)
class Test:
    name: str
    tool: str  # "ctest" or "pytest".
    command: str  # "run", "check" or "nightly".
    stage: str
    needs_sanitizers: bool
    number: int = 0  # The test's number in ctest.
    case: str = ""  # The only case of a C unit test to run.

    def __str__(self):
        return f"{self.name}::{self.case}" if self.case else self.name


def list_ctest(build_dir):
    def list_numbers(*options):
        listing = subprocess.check_output(["ctest", "--test-dir", build_dir, "-N", *options], text=True, timeout=120)
        return {name: int(number) for number, name in re.findall(r"^ +Test +#(\d+): (\S+)", listing, re.M)}

    labels = {name: label for label in PLACES if label for name in list_numbers("-L", f"^{label}$")}
    return [Test(name, "ctest", *PLACES[labels.get(name, "")], labels.get(name) != "linters", number)
            for name, number in list_numbers().items()]


def list_pytest():
    done = subprocess.run([PYTHON, __file__], cwd=ROOT, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                          timeout=600)
    if done.returncode != 0:
        sys.exit(f"{done.stderr}error: pytest cannot collect the tests")
    return [from_markers(name, markers) for name, markers in json.loads(done.stdout)]


def from_markers(name, markers):
    def choose(default, **by_marker):
        return next((value for marker, value in by_marker.items() if marker in markers), default)

    stage = choose("relaxed", alone="alone", production_timing="production")
    return Test(name, "pytest", choose("check", nightly="nightly", smoke="run"),
                "tables" if {"table", "nightly"} <= set(markers) else stage, "sanitizers" in markers)


def print_pytest_items():
    """Runs in a process of its own, because collecting imports every test file."""
    import pytest

    found = []

    class Plugin:
        @pytest.hookimpl(hookwrapper=True)
        def pytest_make_collect_report(self):
            if (report := (yield).get_result()).skipped:
                report.outcome = "failed"
                report.longrepr = "A skip at import would hide the file's tests. Skip in each test or in a fixture."

        @pytest.hookimpl(tryfirst=True)
        def pytest_collection_finish(self, session):
            found.extend((item.nodeid, [marker.name for marker in item.iter_markers()]) for item in session.items)
            session.items.clear()  # Otherwise the list would bury an error.

    with contextlib.redirect_stdout(sys.stderr):
        code = pytest.main(["--collect-only", "-qq"], [Plugin()])
    print(json.dumps(found))
    return 0 if code == pytest.ExitCode.NO_TESTS_COLLECTED else code


def without_group(name):
    """xdist appends @GROUP to the name of a test that shares a worker with others."""
    return re.sub(r"@\w+$", "", name)


def names_of(test):
    """For tests/a/b.py::test_c[d], these are that name, its folders, its file, test_c[d], test_c, d, and the same
    without the prefix test_ or the parameter. ctest's test a.b also has the name of its folder, tests/a."""
    path, _, function = test.name.partition("::")
    if not function:
        return {test.name, f"tests/{test.name.partition('.')[0]}"}
    plain, _, parameter = function.removesuffix("]").partition("[")
    functions = {function, plain, function.removeprefix("test_"), plain.removeprefix("test_")}
    folders = {str(folder) for folder in pathlib.PurePath(path).parents}
    return {path, *folders, parameter, *functions, *(f"{path}::{name}" for name in functions)} - {""}


def list_unit_sources(build_dir):
    """Maps the source file of each C unit test, relative to the root, to the test's name."""
    units = json.loads((build_dir / "compile_commands.json").read_text(encoding="utf-8"))
    return {pathlib.Path(unit["file"]).resolve().relative_to(ROOT):
            "unit." + re.search(r"CMakeFiles/([^/]+)\.dir/", unit["command"])[1]
            for unit in units if unit["file"].endswith("_test.c")}


def find_by_source(tests, name, build_dir):
    """Finds the C unit tests in a file or a folder."""
    programs = {program for path, program in list_unit_sources(build_dir).items()
                if name in (str(path), path.name, path.stem, *map(str, path.parents))}
    return [test for test in tests if test.name in programs]


def find_cases(tests, name, build_dir):
    """Finds one case of a C unit test, given as TEST::CASE, or by the name of its function alone."""
    program, _, case = name.rpartition("::")
    programs = {program}
    if not program and name.isidentifier():
        registration = re.compile(rf"cmocka_unit_test\w*\(\s*{name}\b")
        programs = {program for path, program in list_unit_sources(build_dir).items()
                    if registration.search((ROOT / path).read_text(encoding="utf-8"))}
    return [dataclasses.replace(test, case=case) for test in tests if test.tool == "ctest" and test.name in programs]


def find_by_pattern(tests, pattern):
    try:
        return [test for test in tests if re.search(pattern, test.name)]
    except re.error:
        return []


def find(tests, name, build_dir):
    """Returns the tests with that name, or else those that match it as a regular expression. A nightly test is left
    out if the name also means others, so that the name of a file does not start hours of tests."""
    name = without_group(name).removeprefix(f"{ROOT}/").removeprefix("./").removesuffix("/")
    if not name:  # As a regular expression, it would match every test.
        return []
    found = ([test for test in tests if name in names_of(test)] or find_by_source(tests, name, build_dir)
             or find_cases(tests, name, build_dir) or find_by_pattern(tests, name))
    return [test for test in found if test.command != "nightly"] or found


if __name__ == "__main__":
    sys.exit(print_pytest_items())
