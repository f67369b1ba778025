"""The rules for the cells that the table leaves out, because they would only repeat another cell."""
from degraded.states import STATES


def migration_is_over(state, command):
    """Once the cluster has committed a block, as it has in every state, migrate only reads the leader's status."""
    return command in ("migrate", "migrate_abort") and state != "healthy"


def resume_equals_unpause(state, command):
    """The two commands are one function, and differ only during a halt."""
    return command == "resume" and state not in ("healthy", "halted")


def has_nothing_to_end(state, command):
    """No member is drained and no op-node is stopped, so these change nothing, whichever fault a member has. They stay
    in the states with an order, which they must not end by mistake."""
    return command in ("undrain", "node_start") and state != "healthy" and STATES[state].order is None


def followers_are_alike(state, command):
    """These states treat both followers alike, so naming the one repeats the row that names the other."""
    return (state in ("healthy", "halted", "followers_lack_blocks", "clients_lack_blocks")
            and command in ("drain_faulty", "transfer_to_faulty", "demote_faulty", "remove_faulty", "stop_faulty",
                            "node_stop_faulty", "node_restart_faulty"))


def call_never_arrives(state, command):
    """A call for a member that is down fails on the way, whatever its method. stop_faulty stands for these. A member
    that is frozen or cut off can still get the call later."""
    return state == "down" and command in ("node_stop_faulty", "node_restart_faulty")


RULES = (migration_is_over, resume_equals_unpause, has_nothing_to_end, followers_are_alike, call_never_arrives)
