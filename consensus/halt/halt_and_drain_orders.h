/* Halts and drains. The leader writes them into the log as orders, so that they survive restarts and bind every later
 * leader. Each entry holds the complete orders, so a change is a modified copy of the newest entry in the log, even if
 * that entry is not committed yet. Changes have two sources:
 *
 * - An operator's halt, resume, drain, undrain, takeover or hand-back. The reply waits until the entry is committed and
 *   applied. Commits are rejected as soon as a halt is in the leader's log, so no block can follow the halt entry.
 *   An order that risks a loss must be forced (refuse_unsafe_orders.h).
 * - The members' status reports, which show a halt by pausing and its end. Those rules are in rules/. The leader
 *   applies them after each status report of its own supervisor, and in every loop iteration while it is paused.
 *
 * A superseded cluster also halts by itself (halt_superseded.h).
 *
 * Orders need LEVEL_ORDERS. Below that feature level commands fail, and a halt by pausing is not replicated.
 */
#ifndef OC_CONSENSUS_HALT_HALT_AND_DRAIN_ORDERS_H
#define OC_CONSENSUS_HALT_HALT_AND_DRAIN_ORDERS_H

#include "consensus/core/log_wait.h"
#include "consensus/halt/watch_outside_heads.h"
#include "consensus/rules/halt_by_pausing.h"
#include "consensus/shadow/switch_control.h"
#include "consensus/state/orders.h"
#include "shared/ipc/chan.h"

#define ORDERS_IN_FLIGHT_MAX 8

struct core;
struct superseded_state;

struct halt_state {
    struct shadow *shadow; /* Owned by shadow/, which decides on a takeover or hand-back. */
    const struct superseded_state *superseded;
    struct log_wait waits[ORDERS_IN_FLIGHT_MAX]; /* The operator commands that await their reply. */
    struct pause_history pauses;
    struct outside_watch outside;
};

/* Handles MSG_ORDER from rpcd. A successful reply means that a quorum has stored the resulting orders. */
void orders_request(struct core *core, struct halt_state *halts, const struct chan_msg *msg);
/* Cancels the replies to all commands in flight, because rpcd has disconnected. */
void orders_drop_callers(struct core *core, struct halt_state *halts);
/* Tracks the members' pauses. The leader also proposes the start or end of a halt by pausing, if the status reports
 * call for it. */
void orders_review_reports(struct core *core, struct halt_state *halts);
/* Logs the halt or drain command whose entry was just applied, and reports it to the supervisor. `before` is the kind
 * of halt that was in effect before that entry. */
void orders_report_applied(struct core *core, uint64_t index, enum halt_kind before);
/* Returns the halt to show in the status. HALT_PREPARED is shown as no halt, because the chain still runs in that
 * state. */
struct halt orders_find_published_halt(const struct core *core);
/* Returns whether conductorctl batcher stop is in force. */
bool orders_stop_batcher(const struct core *core);
/* Returns whether that halt keeps the unsafe blocks from op-batcher. */
bool orders_withhold_blocks(const struct core *core, const struct halt_state *halts);

#endif
