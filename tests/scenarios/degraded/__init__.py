"""Registers one scenario for each command in each degraded state, as STATE.COMMAND."""
import functools

import scene
from degraded import judge
from degraded.commands import COMMANDS
from degraded.states import STATES

# The long election timeout keeps a busy machine from adding faults of its own. The simulated op-nodes get missing
# blocks neither from L1 nor from their peers, so a block that the conductors drop is lost.
OPTIONS = {"form": False, "block_time_ms": 500, "flags": ["--raft.heartbeat-timeout=1s"],
           "sim": ["--sim=safe_after_blocks=4000", "--sim=no_sync=1"]}
NAMES = []


def register(state_name, command_name):
    state, command = STATES[state_name], COMMANDS[command_name]
    if command.in_charge == "go" and not state.can_occur_under_go:
        return
    name, play = f"{state_name}.{command_name}", functools.partial(judge.play, state, command)
    play.__doc__ = f"{state.__doc__} The operator runs: {command.line or 'only doctor'}"
    kinds = dict.fromkeys(range(3), scene.OutsideNode) if command.in_charge else {}
    scene.SCENARIOS[name] = scene.Scenario(name, play, {**OPTIONS, "kinds": kinds})
    NAMES.append(name)


for column in STATES:
    for row in COMMANDS:
        register(column, row)
