/* Decides when to check --l1.rpc next. Routine checks stay within a request budget, because the endpoint often shares
 * its API key with op-node. While a reorg is suspected, only the backoff after failures and a minimum pause limit the
 * checks. This module does no I/O. */
#ifndef OC_HEALTHD_L1_L1_SCHEDULE_AND_BACKOFF_H
#define OC_HEALTHD_L1_L1_SCHEDULE_AND_BACKOFF_H

#include <stdbool.h>
#include <stdint.h>

/* A new L1 block or a sign of a reorg triggers a check of --l1.rpc, but no sooner than this after the last one
 * began. */
#define L1_PAUSE_MS 200
/* The minimum time between checks while --l1.rpc shows a reorg but lacks the newest L1 block that a member has seen.
 * Until the endpoint has that block, the reorg does not count as evidence. */
#define L1_AGAIN_MS 500
/* The time between routine checks of --l1.rpc, unless they would exceed the budget for requests to that endpoint. */
#define L1_PERIOD_MS 6000
/* The longest time between checks of --l1.rpc, even if the budget for requests is exhausted. It exceeds an Ethereum
 * slot, so that the next L1 block normally triggers the check first. */
#define L1_PERIOD_MAX_MS 13000
/* The longest time between checks of an endpoint that is on another network than the chain's L1. It is long because
 * each such check may look for every one of the chain's L1 origins that consensus has listed, which takes many
 * requests. */
#define L1_PERIOD_IGNORED_MS 90000

/* The reason for the next check. */
enum l1_trigger {
    L1_TRIGGER_PERIOD,
    L1_TRIGGER_BLOCK, /* A member has reported a newer L1 block. */
    /* --l1.rpc shows a reorg, but is one block behind the newest L1 block that a member has seen. The reorg counts as
     * evidence only once the endpoint has that block too. */
    L1_TRIGGER_EVIDENCE,
    L1_TRIGGER_REORG_SIGN, /* Consensus has seen a new sign of an L1 reorg. */
};

struct l1_schedule {
    bool is_urgent;       /* Consensus suspects a reorg, so the request budget does not apply. */
    bool is_ignored;      /* The endpoint is on another network than the chain's L1. */
    uint64_t begun_ms;    /* When the last check began. */
    uint64_t block_ms;    /* The L1 block time, as measured at the endpoint. */
    uint64_t refilled_ms; /* When the request budget will have recovered from all requests so far. */
    /* The number of consecutive failed checks. The fields below describe the last failure. */
    unsigned failures;
    uint64_t failed_ms, retry_after_ms;
    bool is_overloaded; /* The provider reported a rate limit, an exhausted quota or HTTP status 503. */
    bool was_urgent;
};

void l1_schedule_note_request(struct l1_schedule *s, uint64_t now_ms);
/* Returns whether the checks have used so much of the budget that a further request would soon delay them. */
bool l1_schedule_is_tight(const struct l1_schedule *s, uint64_t now_ms);
/* Returns how long to wait after the last failed check, or 0 if the last check succeeded. */
uint64_t l1_schedule_backoff_ms(const struct l1_schedule *s);
uint64_t l1_schedule_due_ms(const struct l1_schedule *s, enum l1_trigger trigger);

#endif
