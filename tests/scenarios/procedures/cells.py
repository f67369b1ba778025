"""Makes a test PROCEDURE.STEP.ACCIDENT of each accident after each step of each procedure."""
import pytest

import scene
from procedures import accidents, judge, quorum_lost, quorum_returns, repeats, single_sequencer

# The progress deadline must be the product's. The longer election timeout keeps a busy machine from adding accidents.
pytestmark = [pytest.mark.production_timing, pytest.mark.table, pytest.mark.timeout(420)]
OPTIONS = {"form": False, "block_time_ms": 1000, "flags": ["--raft.heartbeat-timeout=1s"]}

PROCEDURES = {"switch": single_sequencer.Switch, "way_back": single_sequencer.WayBack,
              "loss_from_voter": quorum_lost.PermanentLoss, "loss_from_replica": quorum_lost.LossFromReplica,
              "restore": quorum_lost.Restore, "temporary_loss": quorum_returns.TemporaryLoss,
              "unmanaged_temporary_loss": quorum_returns.UnmanagedTemporaryLoss,
              "halt_without_quorum": quorum_returns.HaltWithoutQuorum}
CELLS = {f"{name}.{step.__name__}.{accident_name}": (procedure, step, accident)
         for name, procedure in PROCEDURES.items() for step in procedure.list_steps()
         for accident_name, accident in accidents.ACCIDENTS.items()
         if procedure.has_lost_machines or accident is not accidents.lost_machines_return
         if not any(rule(procedure, step, accident) for rule in repeats.RULES)}
CELLS |= {f"{name}.nothing": (procedure, procedure.list_steps()[-1], accidents.nothing)
          for name, procedure in PROCEDURES.items()}

# All cells but these are nightly. They cover every procedure.
SAMPLE = {"switch.install_others.conductor_stops", "switch.install_others.machine_restarts",
          "way_back.start.op_node_restarts", "loss_from_voter.unpause.lost_machines_return",
          "loss_from_replica.unpause.lost_machines_return", "restore.force.step_is_repeated",
          "temporary_loss.choose.lost_machines_return", "halt_without_quorum.halt.conductor_is_killed"}
assert SAMPLE <= CELLS.keys(), f"the table has no cell {SAMPLE - CELLS.keys()}"


def play_cell(cell, clusters):
    """Scene.finish is left out, because it would also object to the blocks whose loss the page announces."""
    procedure, step, accident = CELLS[cell]
    s = scene.Scene(clusters.bin_dir, cell, clusters.directory(), **{**OPTIONS, **procedure.options})
    with clusters.managing(s.c):
        judge.play(procedure, step, accident, s)


@pytest.mark.parametrize("cell", [pytest.param(cell, marks=() if cell in SAMPLE else pytest.mark.nightly)
                                  for cell in CELLS])
def test_interrupted(cell, clusters):
    play_cell(cell, clusters)
