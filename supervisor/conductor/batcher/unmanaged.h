/* Judges an op-batcher that the operator runs, from its calls. The functions change only struct unmanaged_watch.
 *
 * op-batcher loads every block within seconds, however rarely it posts. It is therefore in trouble if the chain has
 * grown well beyond the head at its last call. Only the leader gets those calls, and may die together with op-batcher,
 * so the members repeat what they have heard.
 *
 * A verdict ends when the calls resume, or when a block that this op-batcher has not loaded becomes safe. Somebody then
 * posts without the conductors. */
#ifndef OC_SUPERVISOR_CONDUCTOR_BATCHER_UNMANAGED_H
#define OC_SUPERVISOR_CONDUCTOR_BATCHER_UNMANAGED_H

#include "shared/proto/messages_supervisor_rpcd.h"
#include "supervisor/conductor/observe/facts.h"

struct unmanaged_watch {
    struct unmanaged_batcher report;
    unsigned calls;             /* How many calls have followed each other closely. A single one may be a person's. */
    uint64_t call_ns, twins_ns; /* When the last call arrived, and when two instances were last seen, or 0. */
    uint64_t load_ns;           /* When it last loaded a block here, or 0. */
    /* Since when the chain has been well beyond report.called_at and report.advanced_at, or 0. */
    uint64_t silent_ns, stuck_ns;
};

void unmanaged_on_calls(struct unmanaged_watch *u, const struct facts *f, const struct msg_batcher_calls *calls);
/* Updates u->report. With `has_holder`, the cluster runs op-batcher, so the end of an unmanaged one is no fault. */
void unmanaged_observe(struct unmanaged_watch *u, const struct facts *f, bool has_holder);

#endif
