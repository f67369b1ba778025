"""A section of the manual, as a list of numbered steps."""
import re

import manual_commands


class Page:
    def __init__(self, name, anchor):
        self.title = f"{name}#{anchor}"
        self.text = manual_commands.section_text(name, anchor)
        self.introduction, *self.steps = re.split(r"^\d+\. ", self.text, flags=re.M)

    def require(self, number, phrase):
        """Fails unless the step says this, so that a play cannot do what the page does not ask for."""
        text = self.steps[number - 1] if number else self.introduction
        assert phrase in " ".join(text.split()), f"step {number} of {self.title} should say '{phrase}'"

    def commands(self, number):
        """Returns the lines of a step's blocks."""
        blocks = manual_commands.parse(self.steps[number - 1] if number else self.introduction).get("", [])
        return [line for block in blocks for line in block]

    def run(self, number, hosts, keyword, without=None, **values):
        """Runs a step on each host, and returns the output of the last command. The step must contain the keyword."""
        lines = [line for line in self.commands(number) if not (without and without in line)]
        assert keyword in "\n".join(lines), f"step {number} of {self.title} should run '{keyword}'"
        outputs = [host.run(line, **values) for host in hosts for line in lines]
        return outputs[-1] if outputs else ""

    def run_inline(self, number, host, command, **values):
        """Runs a command that stands in the text of a step."""
        self.require(number, f"`{command}`")
        return host.run(command, **values)
