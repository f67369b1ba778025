/* Compares what the conductors record for `conductorctl history` with what has really happened: when blocks were
 * acknowledged, and which of them were discarded. */
#ifndef OC_TESTS_SIMULATION_CHECK_HISTORY_H
#define OC_TESTS_SIMULATION_CHECK_HISTORY_H

#include "shared/events/event_record.h"

struct host;
struct world;

/* The time between two acknowledgements. */
struct true_gap {
    uint64_t begin_ms, end_ms;
    uint64_t number;         /* The block that ends it. */
    unsigned unacknowledged; /* The blocks that were committed in it without an acknowledgement. */
    uint64_t limit_ms;       /* A longer gap is a stall. */
    uint64_t ahead_ms;       /* How far the timestamp of the block before it was in the future. */
    bool has_adoption, has_crash;
    const struct host *builder;
    bool is_builder_lost; /* Its conductor ended before the supervisor could learn of the block. */
};

/* The blocks that one log entry has discarded. */
struct true_loss {
    uint64_t index, at_ms;
    struct block_range discarded, acknowledged;
};

struct seen_record {
    const struct host *host;
    uint64_t begin_ms, end_ms; /* The time that it speaks of, on the simulator's clock. */
    struct event_record record;
};

struct true_history {
    struct true_gap current, *gaps;
    struct true_loss *losses;
    struct seen_record *records;
    size_t gap_count, loss_count, record_count;
};

/* An entry has changed the head. It was applied for the first time anywhere. */
void check_history_note_head(struct world *w, uint64_t index, uint32_t old_head, uint32_t head, bool is_commit);
void check_history_note_acknowledged(struct host *h, uint64_t number, uint64_t slot_ms, bool is_late);
/* Its supervisor or its consensus worker is about to end. */
void check_history_note_crash(struct host *h);
/* The conductor_io.record of the host `ctx`. */
void check_history_record(void *ctx, uint64_t now_ns, struct event_record *r);
/* Call it at the end of a run. */
void check_history(struct world *w);
void check_history_free(struct true_history *t);

#endif
