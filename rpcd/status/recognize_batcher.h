/* Recognizes op-batcher among the callers of the proxy, and sums up its calls for the supervisor. The functions change
 * only struct batcher_calls.
 *
 * The managed op-batcher has a token of its own. Any other shows by the batcher token, by limiting the size of blocks,
 * or by doing both of two things: op-proposer and monitors also read the sync status, and an indexer also loads whole
 * blocks by number. All later calls from that address count too. */
#ifndef OC_RPCD_STATUS_RECOGNIZE_BATCHER_H
#define OC_RPCD_STATUS_RECOGNIZE_BATCHER_H

#include "shared/proto/messages_supervisor_rpcd.h"

#include <stdbool.h>
#include <stdint.h>

#define BATCHER_CALLER_SIZE 64
#define BATCHER_POLLERS_MAX 8

enum batcher_call_kind {
    BATCHER_CALL_START,
    BATCHER_CALL_STATUS,
    BATCHER_CALL_LOAD,
    BATCHER_CALL_THROTTLE,
    BATCHER_CALL_OTHER
};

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
    char pollers[BATCHER_POLLERS_MAX][BATCHER_CALLER_SIZE]; /* The last addresses that have read the sync status. */
    unsigned poller_count;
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
