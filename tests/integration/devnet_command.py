"""What packaging/devnet does before it starts a cluster: its help, and the build."""
import json
import re
import runpy
import shutil
import subprocess

import pytest

from support import ROOT

# The second step waits for the test, which therefore sees the progress while the build runs.
PROJECT = """cmake_minimum_required(VERSION 3.25)
project(stub NONE)
add_custom_target(first ALL COMMAND true COMMENT "first step")
add_custom_target(second ALL COMMAND sh -c "until test -e ../../seen; do sleep 0.1; done; echo no semicolon; false"
                  COMMENT "second step" VERBATIM)
add_dependencies(second first)
"""


@pytest.fixture
def checkout(tmp_path):
    """The real scripts, around a small project whose build fails in its second step."""
    shutil.copytree(ROOT / "tests/devnet", tmp_path / "tests/devnet")
    (tmp_path / "packaging").mkdir()
    shutil.copy(ROOT / "packaging/devnet", tmp_path / "packaging")
    (tmp_path / "packaging/install-deps").write_text(f"#!/bin/sh\ntouch '{tmp_path}/installed'\n")
    (tmp_path / "packaging/install-deps").chmod(0o755)
    (tmp_path / "CMakeLists.txt").write_text(PROJECT)
    (tmp_path / "CMakePresets.json").write_text(json.dumps({
        "version": 6, "buildPresets": [{"name": "release", "configurePreset": "release"}],
        "configurePresets": [{"name": "release", "generator": "Ninja", "binaryDir": "${sourceDir}/build/release"}]}))
    return tmp_path


def devnet(checkout, *words):
    return subprocess.run([checkout / "packaging/devnet", *words], capture_output=True, text=True, timeout=60)


def test_the_help_lists_all_that_the_parser_accepts(checkout):
    text = devnet(checkout, "--help").stdout
    actions = runpy.run_path(ROOT / "tests/devnet/devnet.py")["make_parser"]()._actions
    words = [word for action in actions for word in action.option_strings or action.choices or ()]
    assert {"--bin-dir", "run"} < set(words)
    assert [word for word in words if not re.search(rf"^  (-h, )?{word}[ ,]", text, re.M)] == []
    assert all(action.help for action in actions)
    assert not (checkout / "installed").exists() and not (checkout / "build").exists()


def test_a_mistake_is_reported_before_the_build(checkout):
    done = devnet(checkout, "--nodes", "0")
    assert done.returncode == 2 and "--nodes 0" in done.stderr and not (checkout / "build").exists()


def test_the_build_shows_its_progress_and_its_errors(checkout):
    with subprocess.Popen([checkout / "packaging/devnet"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True) as process:
        try:
            assert process.stdout.readline() == "devnet: configuring the build\n"
            assert process.stdout.readline() == "devnet: building [1/2] first step\n"
        finally:
            (checkout / "seen").touch()
        rest = process.stdout.read()
    assert process.returncode == 1 and "\nno semicolon\n" in rest and "error: the build failed" in rest
    assert (checkout / "installed").exists()
