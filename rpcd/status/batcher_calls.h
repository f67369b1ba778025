/* Recognizes op-batcher among the callers of the proxy, and sums up its calls for the supervisor. The functions change
 * only struct batcher_calls.
 *
 * The managed op-batcher has a token of its own. Any other shows by the batcher token, or by what only op-batcher does:
 * it limits the size of blocks, and loads whole blocks by number. op-proposer and monitors also poll the sync status,
 * so a poll counts only from the address that has loaded the last block. */
#ifndef OC_RPCD_STATUS_BATCHER_CALLS_H
#define OC_RPCD_STATUS_BATCHER_CALLS_H

#include "shared/proto/messages_supervisor_rpcd.h"

#include <stdbool.h>
#include <stdint.h>

#define BATCHER_CALLER_SIZE 64

enum batcher_call_kind { BATCHER_CALL_START, BATCHER_CALL_POLL, BATCHER_CALL_LOAD, BATCHER_CALL_THROTTLE };

struct batcher_call {
    enum batcher_call_kind kind;
    bool is_managed, has_batcher_token;
    const char *from;                 /* The caller's IP address. */
    uint64_t number;                  /* The block that was loaded. */
    struct batcher_throttle throttle; /* The limits that were set. */
};

struct batcher_summary {
    struct msg_batcher_calls unsent;
    uint64_t sent_ms;
    uint64_t last_number; /* The block that was loaded last. */
};

struct batcher_calls {
    struct batcher_summary managed, unmanaged;
    char loader[BATCHER_CALLER_SIZE]; /* The address from which an unmanaged op-batcher has last loaded a block. */
    /* Two instances take turns: one loads new blocks, and the other loads them again. */
    uint64_t highest_number, turn_ms;
    bool was_repeated;
    unsigned turns;
};

/* Returns whether *ret must be sent to the supervisor. That happens at most twice a second, so that loading thousands
 * of blocks does not keep the supervisor busy. op-batcher's next poll delivers the rest. */
bool batcher_calls_note(struct batcher_calls *calls, const struct batcher_call *call, uint64_t now_ms,
                        struct msg_batcher_calls *ret);

#endif
