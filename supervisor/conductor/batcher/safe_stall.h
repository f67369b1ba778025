/* Decides whether the safe head stands still because op-batcher does not post. The functions change only struct
 * safe_stall.
 *
 * The rule: a safe head always stands between two batches, for hours on some chains. That is a stall only if blocks
 * wait, and one of these holds:
 *
 * * The status shows a fault of op-batcher. A managed one first gets the time for one move.
 * * An operator has kept op-batcher stopped for --healthcheck.safe-interval.
 * * The blocks have waited for that interval, on top of a managed op-batcher's channel duration.
 *
 * The stall lasts from the safe head's last advance to its next. Every member with a leader judges for itself, from
 * the same reports, so the stall outlasts any change of leader.
 *
 * The sequences that shape the details:
 *
 * * The chain is halted for an hour, and then makes up for that time within seconds. Only the time since counts.
 * * The managed op-batcher fails, while somebody posts without the conductors. A fault therefore explains nothing once
 *   a block from after its beginning is safe. Otherwise each batch would end one stall and begin the next.
 * * A member restarts after it has recorded a stall. If the safe head has moved meanwhile, the member does not know
 *   when, and leaves the end to the others. */
#ifndef OC_SUPERVISOR_CONDUCTOR_BATCHER_SAFE_STALL_H
#define OC_SUPERVISOR_CONDUCTOR_BATCHER_SAFE_STALL_H

#include "supervisor/conductor/observe/facts.h"

struct safe_stall_cause {
    const char *name, *text;
};

struct safe_stall {
    const struct safe_stall_cause *cause; /* NULL unless there is a stall. */
    uint64_t number;                      /* The highest safe block. */
    uint64_t since_ns;                    /* Since when this run has seen it as such, or 0 before its first look. */
    uint64_t earlier_ms;                  /* How long it had been so before that first look. */
    uint64_t inherited_ms;                /* The Unix time at which the stall of an earlier run began. */
    /* Since when each of these has held, or 0. */
    uint64_t waiting_ns; /* Blocks wait for this safe head, and the chain is not halted. */
    uint64_t stopped_ns; /* An operator has stopped op-batcher. */
    uint64_t fault_ns;   /* op-batcher has not worked after a fault. */
    uint64_t fault_head; /* The consensus head at fault_ns. */
};

struct safe_stall_news {
    const struct safe_stall_cause *cause; /* NULL if there is no news. */
    bool has_ended;
    uint64_t number, duration_ms;
};

/* Returns the beginning or the end of a stall, each once. */
struct safe_stall_news safe_stall_observe(struct safe_stall *s, const struct facts *f);
/* Continues a stall of an earlier run. With a `cause_name` of NULL, that run has seen its end. */
void safe_stall_inherit(struct safe_stall *s, uint64_t number, uint64_t begin_ms, const char *cause_name);

#endif
