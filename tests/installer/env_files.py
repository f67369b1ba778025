"""The installer reads an environment file as the programs do, and writes what they read."""
import pathlib
import random
import subprocess

import pytest

READER = pathlib.Path(__file__).resolve().parents[2] / "packaging/installer/env_file.sh"
NAMES = ("OP_CONDUCTOR_A", "OP_CONDUCTOR_B")
# A file, the value of A in it, and the file after A was set to "new".
ENTRIES = (
    ("", "", "@=new\n"),
    ("#@=1\n#@=2\n", "", "@=new\n#@=2\n"),
    ("#@=1\n@=2\n  @ = '3 $x' \r\nB=1\r\n", "3 $x", "#@=1\n@=2\n  @=new\r\nB=1\r\n"),
    ("@=x \\\n y \nB=1", "x  y", "@=new\nB=1\n"),
    ('@="\\"\\n\\\n\\\\"\nB="\n@=2"\n', '"\\n\\', '@=new\nB="\n@=2"\n'),
    ("; \\\n@=1\n@B=2\n", "", "; \\\n@=1\n@B=2\n@=new\n"),
)


def examples(count):
    """Lines as people type them, and some that nobody would."""
    chance = random.Random(33)
    pieces = ("x", "y z", " ", "\t", "#", "$x", "=", "é", "\\\\", "\\\n", "\\\r\n", '\\"', "\\n", "'a b'", '"a b"', "`")

    def line():
        value = "".join(chance.choices(pieces, k=chance.randrange(4)))
        quote = chance.choice(("", "", '"', "'"))
        return (chance.choice(6 * [""] + ["  ", "\t", "#", "; "] + ["export "] * (chance.random() < 0.2))
                + chance.choice(NAMES) + chance.choice(("=", "=", " = ", "=\t")) + quote + value + quote
                + chance.choice(("\n", "\n", "\r\n", " \n", "\n\n")))

    return ["".join(line() for _ in range(chance.randint(1, 3))) for _ in range(count)]


def shell(script, *words):
    return subprocess.run(["sh", "-euc", f'. "$0"; {script}', READER, *words], check=True, timeout=60,
                          stdout=subprocess.PIPE).stdout.decode()


def read_as_installer(path):
    action = 'printf "%s\\001", problem; for (key in values) printf "%s=%s\\001", key, values[key]'
    problem, *entries = shell('with_entry "$1" "" "$2"', path, action).split("\1")[:-1]
    return problem, {name: value for name, value in (entry.split("=", 1) for entry in entries) if name in NAMES}


def read_as_programs(program, path):
    said = subprocess.run([program, path], check=True, timeout=60, stdout=subprocess.PIPE).stdout.decode()
    bad_line, *entries = said.split("\0")[:-1]
    return bad_line != "0", {name: value for name, value in (entry.split("=", 1) for entry in entries) if name in NAMES}


@pytest.mark.sanitizers
def test_reading_and_writing(build_dir, tmp_path):
    program, path = build_dir / "tests/print-env-file", tmp_path / "env"
    for before, value, after in ENTRIES:
        path.write_bytes(before.replace("@", NAMES[0]).encode())
        said = shell('read_entry "$1" A; write_entry "$1" A new', path)
        assert (said, path.read_bytes().decode().replace(NAMES[0], "@")) == (value + "\n", after), repr(before)
    good = 0
    for text in examples(80):
        path.write_bytes(text.encode())
        problem, values = read_as_installer(path)
        assert (bool(problem), values) == read_as_programs(program, path), f"{text!r}: {problem} {values}"
        if not problem:
            good += 1
            shell('write_entry "$1" A "$2"', path, text.rstrip("\n"))
            assert read_as_programs(program, path) == (False, {**values, NAMES[0]: text.rstrip("\n")}), repr(text)
    assert 40 < good < 80, f"{good} of the examples are good"
