/* The part of a status report that concerns op-batcher. supervisor/conductor/batcher/ decides from it, and rpcd shows
 * it. The enum values are sent to peers, so they must not change. Times are Unix seconds on the sender's clock, and are
 * only shown. Each field is zero if it is unknown. */
#ifndef OC_SHARED_PROTO_BATCHER_REPORT_H
#define OC_SHARED_PROTO_BATCHER_REPORT_H

#include "shared/proto/messages_common.h"

#include <stdbool.h>
#include <stdint.h>

/* `conductorctl batcher stop` drains this name, which no member can have. 0.6.0 stores and copies it like any other, so
 * the order needs no new feature level. */
#define BATCHER_DRAIN_NAME "@op-batcher"
#define BATCHER_ADDRESS_BYTES 20
#define BATCHER_FAILURE_SIZE 200

/* How well a member could run op-batcher, from worst to best. op-batcher loads its blocks from the clients of the
 * member that runs it, which are its source. */
enum batcher_fitness {
    FITNESS_UNREPORTED,    /* The member runs 0.6.0. */
    FITNESS_NO_COMMAND,    /* The member is no candidate. */
    FITNESS_LEAVING,       /* The candidate is drained or shutting down. */
    FITNESS_NO_SOURCE,     /* Its clients or rpcd are down, or its op-node does not follow the committed chain. */
    FITNESS_SOURCE_BEHIND, /* Its op-node is still reading old batches, which op-batcher would post again. */
    FITNESS_FULL,
    FITNESS_COUNT
};

/* Why the assignment has its holder, or has none. */
enum batcher_reason {
    ASSIGNED_NEVER,
    ASSIGNED_FIRST,       /* There was no holder. */
    ASSIGNED_HOLDER_GONE, /* The former holder is unreachable, was removed, or is no candidate any more. */
    ASSIGNED_HOLDER_LEFT, /* It is drained or shutting down. */
    ASSIGNED_NO_SOURCE,   /* Its clients could not supply the blocks. */
    ASSIGNED_FAILING,     /* op-batcher kept failing there. */
    ASSIGNED_BY_OPERATOR,
    ASSIGNED_BY_HAND, /* An operator has started it on a member that has no leader. */
    /* With the remaining reasons, there is no holder. */
    VACANT_STOPPED,      /* By conductorctl batcher stop. */
    VACANT_WITHHELD,     /* A halt withholds the blocks. */
    VACANT_UNMANAGED,    /* The operator's own op-batcher still works. */
    VACANT_NO_CANDIDATE, /* No candidate is fit. */
    BATCHER_REASON_COUNT
};

/* Every member repeats the newest assignment that it has heard of (supervisor/conductor/batcher/assignment.h). */
struct batcher_assignment {
    uint64_t serial;
    uint64_t run;          /* The serial of the last move or restart. The holder restarts op-batcher when it changes. */
    uint64_t flush_number; /* op-batcher is flushed until this block is safe. */
    uint32_t reason;       /* An enum batcher_reason. */
    uint32_t failed_moves; /* How often op-batcher has moved for a failure since it last worked. */
    char holder[SERVER_ID_SIZE];
};

enum batcher_state {
    BATCHER_OFF,      /* This member runs no op-batcher. */
    BATCHER_WAITING,  /* It is the holder, but waits for its source. */
    BATCHER_STARTING, /* op-batcher has not called yet, or is about to be restarted. */
    BATCHER_RUNNING,
    BATCHER_NOT_LOADING, /* It runs, but loads no new blocks. */
    BATCHER_NOT_LANDING, /* It loads, but the safe head stands although the channel is overdue. */
    BATCHER_FAILING,     /* It keeps exiting or hanging, or cannot be started. */
    BATCHER_STATE_COUNT
};

/* The arguments of op-batcher's last miner_setMaxDASize, in which 0 means no limit. */
struct batcher_throttle {
    uint64_t is_set, tx_bytes, block_bytes;
};

/* The managed op-batcher of the sender. */
struct batcher_process {
    uint32_t state;  /* An enum batcher_state. */
    uint32_t starts; /* How often this conductor has started op-batcher. */
    uint64_t started_s;
    uint64_t loaded_number, loaded_s; /* The block that it loaded last, and when. */
    uint64_t channel_duration;        /* Its --max-channel-duration, in L1 blocks. */
    struct batcher_throttle throttle;
    char failure[BATCHER_FAILURE_SIZE]; /* How it last failed, with its last log line. It is "" once it works. */
};

enum unmanaged_state {
    UNMANAGED_NONE, /* No other op-batcher uses the conductors. */
    UNMANAGED_WORKING,
    UNMANAGED_NOT_LOADING, /* It still calls, but gets no further. */
    UNMANAGED_SILENT,      /* Its calls have stopped, and nothing else has posted the blocks since. */
    UNMANAGED_STATE_COUNT
};

/* An op-batcher that the operator runs. Members repeat what they hear of it, because only the leader sees its calls.
 * So that no clock matters, they date a call by the number of the consensus head. */
struct unmanaged_batcher {
    uint32_t state;                  /* An enum unmanaged_state. */
    uint32_t has_twins;              /* The sender has lately seen two of them load the same blocks. */
    uint64_t called_at, advanced_at; /* When it last called, and when it last loaded a further block. */
    uint64_t loaded_number, loaded_s;
};

/* Why a conductor has refused a call of the operator's op-batcher. */
enum batcher_refusal {
    BATCHER_REFUSED_NOTHING,
    BATCHER_REFUSED_TOKEN,      /* The token is missing or wrong. */
    BATCHER_REFUSED_PERMISSION, /* The token does not allow the call. */
    BATCHER_REFUSED_PLAINTEXT,  /* The RPC port requires TLS. */
    BATCHER_REFUSED_WITNESS,    /* The member has no clients. */
    BATCHER_REFUSAL_COUNT
};

enum batcher_funds { FUNDS_UNKNOWN, FUNDS_ENOUGH, FUNDS_LOW, FUNDS_EMPTY, FUNDS_COUNT };

/* The L1 account from which the chain accepts batches (healthd/batcher/). */
struct batcher_account {
    uint8_t address[BATCHER_ADDRESS_BYTES];
    uint32_t funds; /* An enum batcher_funds. */
    uint64_t balance_gwei;
    uint64_t left_s;     /* How long the balance lasts at the observed rate of spending. */
    uint64_t observed_s; /* The time over which that rate was observed. The longest observation is the best. */
};

struct batcher_report {
    uint32_t fitness; /* An enum batcher_fitness. */
    uint32_t refusal; /* An enum batcher_refusal. */
    struct batcher_assignment assignment;
    struct batcher_process process;
    struct unmanaged_batcher unmanaged;
    struct batcher_account account;
    uint64_t posted_s; /* When the sender last saw the cluster's safe head advance. */
};

/* Returns a clause that gives an enum batcher_reason, such as "its former holder is gone". */
const char *batcher_reason_text(uint32_t reason);

static inline bool batcher_is_candidate(const struct batcher_report *r)
{
    return r->fitness > FITNESS_NO_COMMAND;
}

/* Returns whether the member has a process of op-batcher that works, or seems to. */
static inline bool batcher_is_running(const struct batcher_report *r)
{
    return r->process.state >= BATCHER_RUNNING && r->process.state <= BATCHER_NOT_LANDING;
}

#endif
