"""Makes a test STATE.COMMAND of each command in each degraded state."""
import functools

import pytest

import scene
from degraded import judge, repeats
from degraded.commands import COMMANDS
from degraded.states import STATES

# The judge waits for the failover to try every node, so the progress deadline must be the product's. The longer
# election timeout keeps a busy machine from adding faults of its own. The simulated op-nodes get missing blocks neither
# from L1 nor from their peers, so a block that the conductors drop is lost.
pytestmark = [pytest.mark.production_timing, pytest.mark.table]
OPTIONS = {"form": False, "block_time_ms": 500, "flags": ["--raft.heartbeat-timeout=1s"],
           "sim": ["--sim=safe_after_blocks=4000", "--sim=no_sync=1"]}

# All cells but these are nightly. They cover every degraded state.
SAMPLE = {"broken_signer.node_restart_leader", "clients_lack_blocks.hand_back", "down.deploy", "drained.hand_back",
          "followers_lack_blocks.transfer", "frozen.demote_follower", "halted.unpause",
          "hung_disk.drain_and_stop_follower", "hung_disk.nothing", "hung_disk.remove_follower", "moved.nothing",
          "lagging_log.drain_and_stop_follower", "paused.deploy", "paused.take_over", "stopped.hand_back",
          "unheard.nothing"}
CELLS = {f"{state_name}.{command_name}": (state, command)
         for state_name, state in STATES.items() for command_name, command in COMMANDS.items()
         if command.in_charge != "go" or state.can_occur_under_go
         if not any(rule(state_name, command_name) for rule in repeats.RULES)}
assert SAMPLE <= CELLS.keys(), f"the table has no cell {SAMPLE - CELLS.keys()}"


@pytest.mark.parametrize("cell", [pytest.param(cell, marks=() if cell in SAMPLE else pytest.mark.nightly)
                                  for cell in CELLS])
def test_cell(cell, clusters):
    state, command = CELLS[cell]
    print(f"{state.__doc__} The operator runs: {command.line or 'only doctor'}")
    kinds = dict.fromkeys(range(3), scene.OutsideNode) if command.in_charge else {}
    play = functools.partial(judge.play, state, command)
    scene.play(scene.Scenario(cell, play, {**OPTIONS, "kinds": kinds}), clusters)
