#!/usr/bin/env python3
"""Tests that what clang_tidy.py remembers hides no finding."""
import json
import pathlib
import tempfile
import unittest

import clang_tidy

CHECKS = "Checks: '-*,clang-analyzer-core.*{}'\nWarningsAsErrors: '*'\n"
HEADER = "#ifndef PARTS\n#define PARTS {}\n#endif\n"
SOURCE = '#include "a.h"\nint share(int n)\n{{\n    int parts = {};\n    return n / parts + 1234;\n}}\n'


class ClangTidyTest(unittest.TestCase):
    def test_each_kind_of_change_is_checked_anew(self):
        with tempfile.TemporaryDirectory(prefix="op-conductor-test-") as directory:
            root = pathlib.Path(directory)
            source = root / "shared/a.c"
            source.parent.mkdir()

            def check(checks="", header="2", parts="PARTS", flags=""):
                (root / ".clang-tidy").write_text(CHECKS.format(checks), encoding="utf-8")
                source.with_suffix(".h").write_text(HEADER.format(header), encoding="utf-8")
                source.write_text(SOURCE.format(parts), encoding="utf-8")
                unit = {"directory": directory, "file": str(source), "command": f"cc {flags} -o a.o -c {source}"}
                (root / "compile_commands.json").write_text(json.dumps([unit]), encoding="utf-8")
                return clang_tidy.check(root, root, ["shared"])

            self.assertEqual(check(), ("", 1))
            for change in 2 * [{"parts": "0"}, {"header": "0"}, {"flags": "-DPARTS=0"}]:  # a finding is not remembered
                self.assertIn("Division by zero", check(**change)[0], change)
            self.assertIn("magic number", check(checks=",readability-magic-numbers")[0])
            self.assertIn("file not found", check(flags="-include missing.h")[0])
            self.assertEqual(check(), ("", 0))


if __name__ == "__main__":
    unittest.main()
