/* Fetches missing payloads from the other members, in the order in which they are needed: from the head of this node's
 * op-node upwards, then the other unsafe blocks from the oldest on, and then the safe ones.
 *
 * It asks one member at a time for a run of consecutive blocks, which that member's status report offers. The member
 * sends them as fast as the acknowledgements allow (rules/fetch_window.h). A run lasts about two seconds. In between,
 * this node updates its gaps and chooses again, so that it follows its op-node and finds a better source. */
#ifndef OC_CONSENSUS_BACKFILL_FETCH_PAYLOADS_H
#define OC_CONSENSUS_BACKFILL_FETCH_PAYLOADS_H

#include "consensus/entries/entry.h"
#include "consensus/rules/fetch_window.h"
#include "consensus/rules/payload_copies.h"

struct backfill;
struct core;

/* A member that has not delivered what it offers is left alone for a while. */
struct fetch_backoff {
    uint64_t member_id, delay_ms, until_ms;
};

struct payload_fetch {
    enum { FETCH_IDLE, FETCH_RECEIVING, FETCH_STORING } state;
    struct fetch_plan run;
    uint64_t run_id;
    uint64_t next;         /* The block that must arrive next, or 0. */
    uint64_t acknowledged; /* The value of `next` in the last request. */
    uint64_t began_ms, timeout_ms;
    bool has_timed_out;
    uint64_t fruitless_serial; /* The count of copies (count_copies.h) that has offered nothing to fetch. */
    uint64_t run_blocks;       /* The length of the next run from the same member. */
    struct fetch_window window;
    struct fetch_backoff backoffs[CLUSTER_SERVERS_MAX]; /* By position in the membership. */
};

/* Begins, acknowledges and ends runs. Call it after copies_tick. */
void fetch_tick(struct core *core, struct backfill *backfill, uint64_t now_ns);
/* Returns when fetch_tick is next due, or UINT64_MAX if it waits for a report or for the disk. */
uint64_t fetch_deadline_ms(const struct backfill *backfill);
/* Handles a member's response. `e` is borrowed, and NULL if the member lacks the payload. Returns 0, or a negative code
 * if the entry is malformed. */
int fetch_on_payload(struct core *core, struct backfill *backfill, uint64_t from_id, uint64_t number, struct entry *e,
                     uint64_t now_ns);
/* Whether this node is likely to have the missing payload of block `number` soon, by finding it on disk or by fetching
 * it. */
bool fetch_is_expected(const struct core *core, const struct backfill *backfill, uint64_t number);

#endif
