/* Decides when to check --l1.rpc next. Routine checks stay within a request budget, because the endpoint often shares
 * its API key with op-node. While a reorg is suspected, only the backoff limits them. Pure. */
#ifndef OC_HEALTHD_L1_L1_SCHEDULE_H
#define OC_HEALTHD_L1_L1_SCHEDULE_H

#include <stdbool.h>
#include <stdint.h>

/* Times between the starts of two checks. */
#define L1_PAUSE_MS 200
#define L1_AGAIN_MS 500
#define L1_PERIOD_MS 6000
/* Without budget. It exceeds an Ethereum slot, so that the next block normally triggers the check. */
#define L1_PERIOD_MAX_MS 13000
/* Without budget, if the endpoint is on another network. Each check may then be a whole bisection. */
#define L1_PERIOD_IGNORED_MS 90000

/* The reason for the next check. */
enum l1_trigger {
    L1_TRIGGER_PERIOD,
    L1_TRIGGER_BLOCK,      /* another source has a newer L1 block */
    L1_TRIGGER_EVIDENCE,   /* the endpoint shows a reorg, but that counts only once it has the newest block */
    L1_TRIGGER_REORG_SIGN, /* a new sign of a reorg */
};

struct l1_schedule {
    bool is_urgent;       /* see msg_question.suspects_reorg */
    bool is_ignored;      /* the endpoint is on another network */
    uint64_t begun_ms;    /* of the last check */
    uint64_t block_ms;    /* L1's block time */
    uint64_t refilled_ms; /* when the budget will have covered all requests so far */
    /* Consecutive failed checks, and the last of them: */
    unsigned failures;
    uint64_t failed_ms, retry_after_ms;
    bool is_overloaded; /* the provider asked for fewer requests */
    bool was_urgent;
};

void l1_schedule_note_request(struct l1_schedule *s, uint64_t now_ms);
/* How long to wait after the last failure; 0: the last check succeeded. */
uint64_t l1_schedule_backoff_ms(const struct l1_schedule *s);
uint64_t l1_schedule_due_ms(const struct l1_schedule *s, enum l1_trigger trigger);

#endif
