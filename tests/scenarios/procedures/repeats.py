"""The rules for the cells that the table leaves out, because they would only repeat another cell."""
from procedures import accidents, quorum_lost, quorum_returns, single_sequencer
from procedures.procedure import UNMANAGED

Loss, Restore = quorum_lost.PermanentLoss, quorum_lost.Restore
Temporary, Halt = quorum_returns.TemporaryLoss, quorum_returns.HaltWithoutQuorum
ENDS_CONDUCTOR = (accidents.conductor_stops, accidents.conductor_is_killed)
RESTARTS = (accidents.op_node_restarts, accidents.machine_restarts, accidents.other_machine_restarts)


def hits_no_process(_procedure, step, accident):
    """If the accident's process is down already, only time passes, and more of it passes in operator_waits."""
    if step is single_sequencer.WayBack.clean_up:
        return accident in ENDS_CONDUCTOR
    return (step in (Restore.restore, Loss.stop, Loss.compare, Loss.force)
            and accident in (*ENDS_CONDUCTOR, accidents.op_node_restarts))


def follows_passive_step(procedure, step, accident):
    """A step that only reads, or edits a file for the next start, leaves every process as the step before has left it.
    Only a restart can tell the two apart. In a restore, the conductor that `stop` names is down already."""
    is_passive = (step in (Loss.compare, single_sequencer.Switch.edit_unit, Halt.remove_setting)
                  or (procedure is Restore and step is Loss.stop))
    return is_passive and accident not in (*RESTARTS, accidents.step_is_repeated)


def has_no_other_machine(procedure, step, accident):
    """A single survivor is alone until the first new machine starts, so this is machine_restarts."""
    steps = procedure.list_steps()
    return (accident is accidents.other_machine_restarts and issubclass(procedure, quorum_lost.LossFromReplica)
            and steps.index(step) < steps.index(Loss.start_first))


def kill_equals_power_loss(procedure, step, accident):
    """A managed op-node dies with its conductor, as in machine_restarts. The cells differ only if the next step runs on
    other machines, and so succeeds while that conductor is down. conductor_stops has the next step fail."""
    elsewhere = (Loss.move_aside, Loss.start_first, Loss.start_rest, Temporary.pause_others, Halt.start_paused,
                 Halt.remove_setting)
    steps = procedure.list_steps()
    following = dict(zip(steps, steps[1:])).get(step)
    is_managed = procedure.options is not UNMANAGED
    return accident is accidents.conductor_is_killed and is_managed and following not in elsewhere


def restore_is_over(procedure, step, accident):
    """Once the restored voter sequences, it adds members as the survivor of loss_from_voter does. Only the lost
    machines can tell that it has a new storage ID."""
    return (procedure is Restore and step in (Loss.start_first, Loss.add_first, Loss.start_rest, Loss.add_rest)
            and accident is not accidents.lost_machines_return)


RULES = (hits_no_process, follows_passive_step, has_no_other_machine, kill_equals_power_loss, restore_is_over)
