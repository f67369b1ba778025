"""Messages name the pages of the manual where they are, however the programs were installed."""
import json
import re
import shutil
import subprocess
import urllib.request

import pytest

from settings_support import conductor, dead_port
from support import ROOT, cl


def run(*words):
    return subprocess.run(words, check=True, capture_output=True, text=True, timeout=120).stdout


def use_build_tree(build, _top):
    return build / "bin", build / "packaging/pages"


def install_and_move(build, top):
    run("cmake", "--install", build, "--prefix", top.with_name("first"))
    top.with_name("first").rename(top)
    return top / "bin", top / "share/doc/op-conductor"


def unpack_archive(build, top):
    """The layout of packaging/make-archive, with this machine's loader and libraries."""
    programs, manual = install_and_move(build, top.with_name("usr"))
    for folder in ("bin", "libexec", "files"):
        (top / folder).mkdir(parents=True)
    shutil.copy(re.search(r"/\S*/ld-linux\S+", run("ldd", programs / "op-conductor"))[0], top / "libexec/ld.so")
    run("cc", "-D_GNU_SOURCE", "-o", top / "libexec/launch", ROOT / "packaging/archive/launch.c")
    programs.parent.rename(top / "files/usr")
    for worker in (top / "files/usr/libexec/op-conductor").iterdir():
        (top / "libexec" / worker.name).symlink_to("launch")
    for name in ("op-conductor", "conductorctl"):
        (top / "bin" / name).symlink_to("../libexec/launch")
    return top / "bin", top / "files" / manual.relative_to(top.parent)


@pytest.fixture(params=[use_build_tree, install_and_move, unpack_archive])
def installed(request, build_dir, tmp_path):
    programs, manual = request.param(build_dir.resolve(), tmp_path.resolve() / "100%s of a prefix")
    assert (manual / "runbooks.md").is_file()
    return programs, manual


def names_only(manual, text):
    return 0 < text.count(f" {manual}/") == len(re.findall(r"\.md\b", text))


def test_conductorctl_and_the_sandboxed_workers(installed):
    programs, manual = installed
    with conductor(programs) as c:
        assert names_only(manual, c.run("help", "drain", program="conductorctl").stdout)
        with dead_port() as port:
            c.write(RAFT_BOOTSTRAP="true", RPC_PORT=port)
        with c.running():
            cl.wait_for(lambda: c.ctl("leader").returncode == 0, 30, "a leader")
            assert names_only(manual, c.ctl("doctor").stdout)
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/status.json", timeout=30) as page:
                assert json.load(page)["display"]["runbooks"] == f"{manual}/runbooks.md"
        shutil.rmtree(storage := c.dir / "storage/seq-1")
        storage.mkdir()
        (storage / "raft-log.db").touch()
        assert names_only(manual, c.run("--config", c.file).stdout)


def test_the_installed_alerts(build_dir, tmp_path):
    for prefix in (tmp_path / "a prefix", "/usr"):
        run("env", f"DESTDIR={tmp_path}/root", "cmake", "--install", build_dir, "--prefix", prefix)
        rules = (tmp_path / f"root{prefix}/share/op-conductor/prometheus/op-conductor-alerts.yml").read_text()
        assert set(re.findall("runbook_file: (.*)#", rules)) == {f"{prefix}/share/doc/op-conductor/runbooks.md"}
    assert rules == (ROOT / "packaging/prometheus/op-conductor-alerts.yml").read_text()


def test_programs_without_a_manual_name_that_of_the_packages(bin_dir, tmp_path):
    (tmp_path / "a/bin").mkdir(parents=True)
    program = shutil.copy(bin_dir / "conductorctl", tmp_path / "a/bin")
    assert names_only("/usr/share/doc/op-conductor", run(program, "help", "drain"))


def test_no_message_skips_the_translation():
    """findings.c translates every fix, storage_errors.c its advice, and rpcd the reasons against a switch."""
    translated_later = re.compile(r"rpcd/findings/|shared/base/manual|.*/(storage_errors|shadow_s(witch|tatus))\.c")
    for folder in ("consensus", "healthd", "rpcd", "shared", "supervisor"):
        for path in (ROOT / folder).rglob("*.c"):
            if translated_later.match(str(path.relative_to(ROOT))):
                continue
            code = re.sub(r'/\*(?s:.*?)\*/|"(?:\\.|[^"\\\n])*"', "", path.read_text(encoding="utf-8"))
            code = re.sub(r"\bMANUAL_TEXT\([^)]*\)", "", code)
            assert not re.search(r"\b(MANUAL_DIR|SHADOW_MANUAL_TEXT)\b", code), path
