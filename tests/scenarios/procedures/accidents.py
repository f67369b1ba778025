"""The columns of the table. An accident knows nothing of the step that it follows, except how to repeat it."""
import contextlib
import time

from procedures.hosts import CommandFailed

# The product's longest wait for another sequencer is 12 s, so anything that only a timer prevents shows within this.
WATCH_S = 16


def nothing(_procedure, _step):
    """Nothing goes wrong."""


def conductor_stops(procedure, _step):
    """The conductor is stopped in order, and stays down until the operator misses it."""
    procedure.take_down(procedure.main, lambda host: host.control_service("stop"))
    time.sleep(WATCH_S)


def conductor_is_killed(procedure, _step):
    """The conductor is killed, and stays down until the operator misses it."""
    procedure.take_down(procedure.main, lambda host: host.node.kill_tree())
    time.sleep(WATCH_S)


def op_node_restarts(procedure, _step):
    """op-node is killed, and restarted with the flags of its unit."""
    procedure.main.restart_op_node()
    time.sleep(WATCH_S)


def reboot(host):
    host.power_off()
    time.sleep(WATCH_S)
    host.boot()
    time.sleep(WATCH_S / 2)


def machine_restarts(procedure, _step):
    """The machine loses power, and boots again."""
    reboot(procedure.main)


def other_machine_restarts(procedure, _step):
    """Another machine that takes part loses power, and boots again."""
    reboot(procedure.find_other())


def lost_machines_return(procedure, _step):
    """The lost machines boot with their disks. Their op-nodes get no blocks from peers."""
    procedure.return_lost_machines()
    time.sleep(WATCH_S)


def step_is_repeated(procedure, step):
    """The operator is not sure that the step has worked, and runs it again. It may be refused."""
    with contextlib.suppress(CommandFailed):
        step(procedure)
    time.sleep(WATCH_S / 4)


def operator_waits(_procedure, _step):
    """The operator is called away for a minute."""
    time.sleep(60)


ACCIDENTS = {accident.__name__: accident for accident in (
    conductor_stops, conductor_is_killed, op_node_restarts, machine_restarts, other_machine_restarts,
    lost_machines_return, step_is_repeated, operator_waits)}
