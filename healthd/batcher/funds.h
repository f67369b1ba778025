/* Judges from readings of its L1 balance whether op-batcher's account can pay for the next batch, and how long it will
 * last. This module does no I/O.
 *
 * An account never reaches zero by posting. L1 accepts a transaction only if the balance covers its fee caps, which are
 * well above its cost, so op-batcher stops with a remainder. That remainder is the `reserve`, and the account counts as
 * empty below it. The conductor does not know the size of the next batch, so it errs towards the larger reserve. */
#ifndef OC_HEALTHD_BATCHER_FUNDS_H
#define OC_HEALTHD_BATCHER_FUNDS_H

#include "shared/proto/batcher_report.h"

#define FUNDS_HOURS 168 /* A week. */
#define FUNDS_RECENT_COSTS 5
/* A reading that is older says nothing. This outlasts a few failed readings, and the backoff after a rate limit. */
#define FUNDS_OUTDATED_S 300

struct funds_reading {
    uint64_t time_s; /* On a monotonic clock. */
    uint64_t balance_gwei;
    uint64_t base_fee_wei; /* L1's base fee, or 0 if it is unknown. */
};

/* The payments of a period. A payment is a decrease between two readings, so it can consist of several batches. */
struct funds_payments {
    uint64_t count, sum_gwei, largest_gwei;
    uint64_t first_s, last_s;
};

/* Initialize it with zeros. */
struct funds {
    bool has_reading, is_low;
    uint64_t began_s;
    struct funds_reading last;
    uint64_t lowest_gwei; /* The lowest balance since the last refill. Only a decrease below it is a payment. */
    /* `lowest_gwei` at the last two turns of a period that outlasts any L1 reorg, the older one first. */
    uint64_t earlier_gwei[2], turned_s;
    uint64_t payment_count, recent_gwei[FUNDS_RECENT_COSTS]; /* A ring buffer. */
    struct funds_payments hours[FUNDS_HOURS];                /* A ring buffer, indexed by the hour. */
};

void funds_note(struct funds *f, const struct funds_reading *reading);
bool funds_are_known(const struct funds *f, uint64_t now_s);
/* Fills in everything but the address. */
struct batcher_account funds_judge(const struct funds *f, uint64_t now_s);

#endif
