#!/usr/bin/env python3
"""Tests that what clang_tidy.py remembers hides no finding, and that only the exempt files go unchecked."""
import json
import pathlib
import tempfile
import unittest

import clang_tidy

CHECKS = "Checks: '-*,clang-analyzer-core.*{}'\nWarningsAsErrors: '*'\n"
HEADER = "#ifndef PARTS\n#define PARTS {}\n#endif\n"
SOURCE = '#include "a.h"\nint share(int n)\n{{\n    int parts = {};\n    return n / parts + 1234;\n}}\n'


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, encoding="utf-8")


class ClangTidyTest(unittest.TestCase):
    def setUp(self):
        self.cache = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="op-conductor-test-")))

    def test_another_checkout_is_judged_by_its_own_files(self):
        for parts, is_checked_anew, has_finding in (("2", True, False), ("2", False, False), ("0", True, True)):
            root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="op-conductor-test-")))
            source = root / "shared/a.c"
            write(root / clang_tidy.EXEMPT, "")
            write(root / ".clang-tidy", CHECKS.format(""))
            write(source, SOURCE.format("PARTS"))
            write(source.with_suffix(".h"), HEADER.format(parts))
            write(root / "compile_commands.json", json.dumps(
                [{"directory": str(root), "file": str(source), "command": f"cc -I{root} -o a.o -c {source}"}]))
            findings, anew = clang_tidy.check(root, root, self.cache)
            self.assertEqual((anew, "Division by zero" in findings), (is_checked_anew, has_finding))

    def test_each_kind_of_change_is_checked_anew(self):
        with tempfile.TemporaryDirectory(prefix="op-conductor-test-") as directory:
            root = pathlib.Path(directory)
            source = root / "shared/a.c"
            source.parent.mkdir()
            write(root / clang_tidy.EXEMPT, "")

            def check(checks="", header="2", parts="PARTS", flags=""):
                (root / ".clang-tidy").write_text(CHECKS.format(checks), encoding="utf-8")
                source.with_suffix(".h").write_text(HEADER.format(header), encoding="utf-8")
                source.write_text(SOURCE.format(parts), encoding="utf-8")
                unit = {"directory": directory, "file": str(source), "command": f"cc {flags} -o a.o -c {source}"}
                (root / "compile_commands.json").write_text(json.dumps([unit]), encoding="utf-8")
                return clang_tidy.check(root, root, self.cache)

            self.assertEqual(check(), ("", 1))
            for change in 2 * [{"parts": "0"}, {"header": "0"}, {"flags": "-DPARTS=0"}]:  # a finding is not remembered
                self.assertIn("Division by zero", check(**change)[0], change)
            self.assertIn("magic number", check(checks=",readability-magic-numbers")[0])
            self.assertIn("file not found", check(flags="-include missing.h")[0])
            self.assertEqual(check(), ("", 0))

    def test_only_new_files_of_tests_are_checked(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="op-conductor-test-")))
        macro, old, new = "#define TWICE(x) x * 2\n", root / "tests/unit/old.c", root / "tests/unit/new.c"
        write(root / ".clang-tidy", CHECKS.format(",bugprone-macro-parentheses"))
        write(root / clang_tidy.EXEMPT, "# A comment.\ntests/unit/old.c\ntests/unit/old.h\n")
        write(old, macro)
        write(old.with_suffix(".h"), macro)
        write(new, '#include "tests/unit/old.h"\n')
        write(root / "compile_commands.json", json.dumps(
            [{"directory": str(root), "file": str(c), "command": f"cc -I{root} -o a.o -c {c}"} for c in (old, new)]))
        self.assertEqual(clang_tidy.check(root, root, self.cache), ("", 1))
        for path in (new, root / "tests/fuzz/not_in_this_build.c", root / "tests/unit/not_included.h"):
            write(path, macro)
            self.assertIn(f"{path}:1:", clang_tidy.check(root, root, self.cache)[0])
        write(root / "shared/a.h", macro)
        write(new, '#include "shared/a.h"\n')
        self.assertIn("shared/a.h:1:", clang_tidy.check(root, root, self.cache)[0])
        old.unlink()
        self.assertIn("old.c is gone", clang_tidy.check(root, root, self.cache)[0])


if __name__ == "__main__":
    unittest.main()
