/* Which payloads a member has, as part of its status report, and what follows from all members' reports
 * (consensus/rules/payload_copies.h). They choose the source of a fetch and decide whether maintenance is safe.
 * Elections, promotions and failovers never read them. */
#ifndef OC_SHARED_PROTO_PAYLOAD_REPORT_H
#define OC_SHARED_PROTO_PAYLOAD_REPORT_H

#include "shared/proto/chain_facts.h"

#define PAYLOAD_GAPS_MAX 16

enum holdings_state {
    HOLDINGS_UNREPORTED, /* The member runs 0.6.0 or earlier, or retains only the window. */
    HOLDINGS_PENDING,    /* The member has no consensus head yet, or is still reading its files. */
    HOLDINGS_KNOWN,
    HOLDINGS_STATE_COUNT
};

struct payload_gap {
    uint64_t first, last;
    uint64_t is_mixed; /* The member has some of these payloads: it has more gaps than a report can list. */
};

/* The blocks whose payloads are missing, in ascending order. Unused slots are zero. Adopted blocks never had a payload,
 * and are no gap. */
struct payload_gaps {
    struct payload_gap of[PAYLOAD_GAPS_MAX];
};

struct payload_holdings {
    uint64_t state;       /* An enum holdings_state. */
    uint64_t top;         /* The member's consensus head. */
    uint64_t wanted_from; /* The member fetches no older payload, because its block is safe or the cap has no room. */
    uint64_t evicted_to;  /* A retention cap explains the gaps up to this block. */
    struct payload_gaps gaps;
};

/* Some of the blocks from `first` to `last`. It is all zeros if there are none. */
struct block_tally {
    uint64_t count, first, last;
};

struct payload_copies {
    /* The unsafe blocks whose payloads fewer than a quorum of voters have. */
    struct block_tally scarce;
    uint64_t fewest_voters; /* The fewest copies of any of them. */
    /* Those of them that no reachable member has. */
    struct block_tally unavailable;
    /* The unsafe payloads that the member `awaited_id` must fetch before maintenance goes on. */
    struct block_tally awaited;
    uint64_t awaited_id;
};

#endif
