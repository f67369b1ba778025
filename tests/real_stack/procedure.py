"""Executes one section of the manual on a stack, block by block.

The page decides what runs. A play decides only where and when, and supplies the placeholders. So a new line in an
existing block needs no change to the play, and a new block needs one more call of step().
"""
import os
import shlex
import subprocess
import time

import manual
from network import need

COMMAND_MAX_S = 120
DOCTOR_CODES = (0, 4, 5)  # Findings are expected in an emergency.


def execute(stack, n, words):
    """Runs a translated command on node n and records it in log/operator.log. Returns the CompletedProcess."""
    begin = time.strftime("%H:%M:%S")
    if words[0] == "systemctl":
        getattr(stack.processes, "start" if words[1] == "start" else "stop")("con", n)
        if words[1] == "start":  # The unit has Type=notify, so systemctl waits too.
            need(f"the conductor of seq-{n}", lambda: stack.ask(n, "conductor_status"), 30)
        done = subprocess.CompletedProcess(words, 0, "", "")
    else:
        # These variables keep conductorctl away from a conductor that is installed on the host.
        env = {"PATH": f"{stack.commands.bin_dir}:{stack.commands.programs}:{os.defpath}",
               "OP_CONDUCTOR_CONFIG": f"config-{n}", "HOME": str(stack.dir),
               "CONDUCTORCTL_RPC": str(stack.dir / f"admin-{n}.sock")}
        done = subprocess.run([*words, *(["--yes"] if words[0] == "conductorctl" else [])], env=env,
                              cwd=stack.dir, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=COMMAND_MAX_S, check=False)
    with open(stack.dir / "log/operator.log", "a", encoding="utf-8") as log:
        print(f"{begin} seq-{n}$ {shlex.join(words)} -> {done.returncode}\n{done.stdout}{done.stderr}", file=log)
    return done


class Procedure:
    def __init__(self, stack, anchor, page=manual.EMERGENCIES):
        self.stack, self.title = stack, f"{page}#{anchor}"
        self.blocks = manual.sections(page).get(anchor, [])
        self.position = 0
        self.executed = set()

    def step(self, keyword, nodes, **values):
        """Runs the next block on each node, and returns the output of its last command by node.

        The block must contain the keyword, which detects a play that is out of step with the page.
        """
        if self.position == len(self.blocks) or keyword not in "\n".join(self.blocks[self.position]):
            raise ValueError(f"block {self.position + 1} of {self.title} should contain '{keyword}'")
        self.position += 1
        return self.repeat(nodes, **values)

    def repeat(self, nodes, **values):
        """Runs the block of the last step again."""
        outputs = {}
        for n in nodes:
            for line in self.blocks[self.position - 1]:
                done = self.run_line(n, line, values)
                if done.returncode not in (DOCTOR_CODES if "doctor" in done.args else (0,)):
                    raise ValueError(f"'{line}' exits with {done.returncode} on seq-{n}: "
                                     f"{(done.stderr or done.stdout).strip()}")
                outputs[n] = done.stdout
            self.executed.add(self.position - 1)
        return outputs

    def run_line(self, n, line, values):
        return execute(self.stack, n, manual.translate(line, n, values))

    def omitted(self):
        return [line for index, block in enumerate(self.blocks) if index not in self.executed for line in block]
