#!/usr/bin/env python3
"""Changes a copy of the sources in one way at a time. packaging/generate --check must name each change."""
import pathlib
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
TABLE, DESCRIPTIONS = "rpcd/rpc/method_table.h", "rpcd/methods/descriptions.toml"
# The file, a text in it, what replaces that text, and the complaint.
CHANGES = [
    (TABLE, '"conductor_paused"', '"conductor_asleep"', "conductor_asleep has no description"),
    (TABLE, '"conductor_paused"', '"conductor_asleep"', "conductor_paused is not in"),
    (TABLE, '"conductor_events", "?uu"', '"conductor_events", "?uub"', "conductor_events describes 2 parameters"),
    (TABLE, '"conductor_restartWorker", "s"', '"conductor_restartWorker", "u"', "does not fit its signature"),
    (TABLE, '"conductor_pause", "", KIND_OWN, OPERATE', '"conductor_pause", "", KIND_OWN, READ', "rpc.md is out of"),
    ("rpcd/http/routes.c", '"/ready"', '"/steady"', "the route /steady has no description"),
    ("rpcd/http/routes.c", '"/ready"', '"/steady"', "the route /ready is described, but not served"),
    ("rpcd/rpc/calls.c", '"batch too large"', '"too much"', "no source has the error 'batch too large'"),
    (DESCRIPTIONS, '["Status", ""]', '["State", ""]', "there is no type State"),
    (DESCRIPTIONS, '"Returns the current leader."', '""', "conductor_leaderWithID lacks about"),
    (DESCRIPTIONS, '"Returns the current leader."', '"Names it."', "openrpc.json is out of date"),
    ("docs/reference/rpc.md", "## Routes", "## Paths", "docs/reference/rpc.md is out of date"),
    ("docs/reference/configuration.md", "--rpc.port", "--rpc.door", "configuration.md is out of date"),
    ("docs/internals/architecture.md", "stateDiagram-v2", "stateDiagram", "architecture.md is out of date"),
    ("packaging/prometheus/op-conductor-alerts.yml", "for: 2m", "for: 3m", "helm/alerts.yml is out of date"),
    (".gitattributes", "/docs/reference/rpc.md", "/README.md", "lacks the line: /docs/reference/rpc.md"),
    (".gitattributes", "/docs/reference/rpc.md", "/README.md", "README.md, which is not generated"),
]


def check(root):
    return subprocess.run([sys.executable, ROOT / "packaging/generate", "--check", "--root", root],
                          capture_output=True, text=True, timeout=60, check=False)


def main():
    with tempfile.TemporaryDirectory(prefix="op-conductor-generate-") as directory:
        root = pathlib.Path(directory)
        for folder in ("rpcd", "supervisor", "consensus", "shared", "docs", "packaging"):
            shutil.copytree(ROOT / folder, root / folder)
        shutil.copy(ROOT / ".gitattributes", root)
        done = check(root)
        assert done.returncode == 0, done.stderr
        for name, old, new, complaint in CHANGES:
            text = (root / name).read_text(encoding="utf-8")
            assert old in text, f"{name} no longer has {old}"
            (root / name).write_text(text.replace(old, new), encoding="utf-8")
            done = check(root)
            assert done.returncode == 1 and complaint in done.stderr, f"{new} in {name}: {done.stderr or 'unnoticed'}"
            (root / name).write_text(text, encoding="utf-8")
    print(f"all {len(CHANGES)} changes are noticed")


if __name__ == "__main__":
    main()
