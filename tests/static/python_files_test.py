#!/usr/bin/env python3
"""Tests that python_files.py can fail."""
import pathlib
import re
import tempfile
import unittest
import unittest.mock

import python_files

SHEBANG = "#!/usr/bin/env python3\n"
UNUSED = "import os\n"
UNTYPED = "def same(value):\n    return value\n"
TYPED = "def same(value: int) -> int:\n    return value\n"


def check(files, exempt=()):
    with tempfile.TemporaryDirectory(prefix="op-conductor-test-") as directory:
        root = pathlib.Path(directory)
        for name, text in {python_files.EXEMPT: "\n".join(exempt), **files}.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text, encoding="utf-8")
        return "\n".join(python_files.check(root))


class PythonFilesTest(unittest.TestCase):
    def test_finds_each_bad_file_and_no_other(self):
        bad = {"tests/unused.py": UNUSED, "tests/script": SHEBANG + UNUSED, "tests/long.py": f"a = '{'a' * 115}'\n",
               "tests/build/unused.py": UNUSED, "packaging/unused.py": UNUSED, "packaging/untyped.py": UNTYPED,
               "packaging/script": SHEBANG + UNTYPED}
        good = {"tests/untyped.py": UNTYPED, "packaging/typed": SHEBANG + TYPED, "packaging/old.py": UNUSED + UNTYPED,
                "packaging/shell": "#!/bin/sh\npython3 -V\n", "build/made.py": UNUSED}
        said = check(bad | good, exempt=["packaging/old.py"])
        self.assertEqual(set(re.findall(r"^(\S+?):\d+:", said, re.M)), set(bad), said)

    def test_exempt_file_that_is_gone(self):
        self.assertIn("old.py is gone", check({}, exempt=["old.py"]))

    def test_missing_tools(self):
        with unittest.mock.patch.object(python_files, "PYTHON", [*python_files.PYTHON, "-S"]):  # without packages
            self.assertRegex(check({}), "flake8 is missing.*\nmypy is missing")


if __name__ == "__main__":
    unittest.main()
