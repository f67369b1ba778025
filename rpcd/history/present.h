/* What the member that is asked for the history sees now. */
#ifndef OC_RPCD_HISTORY_PRESENT_H
#define OC_RPCD_HISTORY_PRESENT_H

#include "shared/proto/chain_facts.h"
#include "shared/proto/orders.h"

struct history_member {
    char name[SERVER_ID_SIZE];
    uint64_t key;       /* The key of its newest record, according to its last status report. */
    uint64_t silent_ms; /* The age of that report if the member does not answer, UINT64_MAX without a report, or 0. */
    bool is_replica;
};

struct history_present {
    uint64_t now_ms; /* The time of a majority, if it is known. */
    char node[SERVER_ID_SIZE];
    struct history_member members[CLUSTER_SERVERS_MAX];
    unsigned member_count; /* It is 0 unless this node is a member. */
    uint64_t head, safe_head;
    struct halt halt;
    uint64_t stall_ms;  /* For how long no block has come, if that is too long. */
    bool is_paused_gap; /* The supervisor does not count that time as a stall, as after a paused start. */
    bool is_shadowing;
    bool has_doubtful_clock; /* No other member has confirmed `now_ms`. */
};

#endif
