"""Checks, without real clients, that every runbook has a play and that the plays can run its commands."""
import subprocess
import unittest
from unittest import mock

import advice
import go_hosts
import manual
from procedure import Procedure
from runbooks import RUNBOOKS


class Coverage(unittest.TestCase):
    def test_every_section_with_commands_has_a_play(self):
        played = {book.anchor for book in RUNBOOKS.values() if book.page == manual.EMERGENCIES}
        self.assertEqual(set(manual.sections(manual.EMERGENCIES)), played, "update tests/real_stack/runbooks.py")

    def test_every_command_can_be_translated(self):
        for book in RUNBOOKS.values():
            for line in sum(manual.sections(book.page)[book.anchor], []):
                with self.subTest(line):
                    words = manual.translate(line, 0, dict.fromkeys(manual.PLACEHOLDERS, "value"))
                    self.assertNotRegex(" ".join(words), r"\b[A-Z]{3,}\b", "unknown placeholder")

    def test_the_stack_can_run_the_commands_of_the_migration(self):
        for anchor in ("enter-shadow-mode", "take-over-and-hand-back", "remove-go"):
            blocks = manual.sections("migrate.md")[anchor]
            self.assertTrue(blocks)
            for line in (line for block in blocks for line in "\n".join(block).replace("|\n", "| ").splitlines()):
                go_hosts.translate(line, 0)


class Parsing(unittest.TestCase):
    def test_both_kinds_of_block(self):
        text = "# None\n\n## A, b\n\n1. Step\n\n   ```sh\n# comment\n   a \\\n     b\n   c\n   ```\n\nText\n\n    d\n"
        self.assertEqual(manual.parse(text), {"a-b": [["a b", "c"], ["d"]]})

    def test_untranslatable_commands_are_rejected(self):
        for line in ("mv /unknown a", "curl http://host.invalid", "systemctl stop other", "unknown",
                     "conductorctl status | sed 1d", "conductorctl adopt-head NUMBER HASH"):
            with self.subTest(line), self.assertRaises(ValueError):
                manual.translate(line, 0, {})

    def test_advice(self):
        for text, commands in {
                "if so, run conductorctl adopt-head majority: it discards them": [["adopt-head", "majority"]],
                "run conductorctl adopt-head 7 0xab --force.": [["adopt-head", "7", "0xab", "--force"]],
                "run conductorctl remove seq-1 with --force": [["remove", "seq-1", "--force"]],
                "run conductorctl accept-loss here": [["accept-loss"]],
                "wait, and watch conductorctl status": []}.items():
            self.assertEqual(advice.commands_in(text), commands)


class Steps(unittest.TestCase):
    def setUp(self):
        self.done = subprocess.CompletedProcess([], 0, "", "")
        self.enterContext(mock.patch("procedure.execute", return_value=self.done))
        self.enterContext(mock.patch("manual.sections", return_value={"a": [["sleep 1"], ["sleep 2"], ["sleep 3"]]}))
        self.procedure = Procedure(None, "a")

    def test_skipped_and_remaining_blocks_are_reported(self):
        self.procedure.step("1", [])
        self.procedure.step("2", [0])
        self.assertEqual(self.procedure.omitted(), ["sleep 1", "sleep 3"])

    def test_blocks_run_in_order(self):
        self.assertRaises(ValueError, self.procedure.step, "2", [0])

    def test_a_failed_command_fails_the_play(self):
        self.done.returncode = 1
        self.assertRaises(ValueError, self.procedure.step, "1", [0])


if __name__ == "__main__":
    unittest.main()
