"""Which play executes which section of the manual."""
import collections

import deep_loss
import manual
import runbook_halts as halts
import runbook_quorum as quorum
import runbook_reorgs as reorgs
import runbook_single as single

Runbook = collections.namedtuple("Runbook", "function anchor settings page", defaults=({}, manual.EMERGENCIES))
RUNBOOKS = {
    "runbook_halt": Runbook(halts.halt, "halt-the-chain"),
    "runbook_halt_no_quorum": Runbook(halts.halt_no_quorum, "halt-without-a-quorum"),
    "runbook_halt_by_pause": Runbook(halts.halt_by_pausing, "halt-by-pausing"),
    "runbook_no_quorum": Runbook(quorum.no_quorum, quorum.NO_QUORUM),
    "runbook_commit_in_flight": Runbook(quorum.commit_in_flight, quorum.NO_QUORUM),
    "runbook_other_branch": Runbook(quorum.other_branch, "all-op-nodes-on-another-branch"),
    "runbook_heads_differ": Runbook(quorum.different_heads, "heads-differ-after-an-override"),
    "runbook_quorum_lost": Runbook(quorum.quorum_lost, quorum.QUORUM_LOST),
    "runbook_machines_return": Runbook(quorum.machines_return, "when-lost-machines-return", {"el_peers": 0}),
    "runbook_switch": Runbook(single.switch, single.SWITCH, single.SETTINGS, single.PAGE),
    "runbook_switch_stopped": Runbook(single.switch_after_a_stop, single.SWITCH, single.SETTINGS, single.PAGE),
    "runbook_switch_failed": Runbook(single.switch_after_a_failure, single.SWITCH, single.SETTINGS, single.PAGE),
    "runbook_restore": Runbook(quorum.restore, "backups", page="everyday.md"),
    "runbook_lost_log_tail": Runbook(quorum.lost_log_tail, "lost-log-tail"),
    "runbook_unproven_reorg": Runbook(reorgs.unproven_reorg, "unconfirmed-l1-reorg", {"l1_rpc": "none"}),
    "runbook_orphaned": Runbook(reorgs.orphaned_blocks, "client-on-orphaned-blocks", reorgs.BASE_ON_RETH),
    "runbook_refused_block": Runbook(reorgs.refused_block, reorgs.REFUSED_BLOCK, reorgs.LATE_FORK),
    "runbook_discarded": Runbook(reorgs.read_discarded, "read-discarded-blocks", reorgs.LATE_FORK),
    "runbook_permanent_loss": Runbook(deep_loss.permanent_loss, "unrecoverable-blocks"),
    "deep_loss": Runbook(deep_loss.deep_loss, "all-execution-clients-lost-blocks", deep_loss.SETTINGS),
    "deep_loss_obeyed": Runbook(deep_loss.deep_loss_obeyed, "all-execution-clients-lost-blocks", deep_loss.SETTINGS)}
