/* The part of a status report that warns of failures which hit every sequencer at once: a hard fork that some clients
 * lack, the end of the sequencing window, a full disk, and an error that ends op-batcher. Only the sequencing window
 * leads to a decision. The other facts are only shown to operators, because the cluster cannot know which side of a
 * disagreement is right. Each is zero if it is unknown. */
#ifndef OC_SHARED_PROTO_OUTLOOK_REPORT_H
#define OC_SHARED_PROTO_OUTLOOK_REPORT_H

#include "shared/proto/chain_facts.h"
#include "shared/proto/rollup_rules.h"

/* How the execution client's fork times compare with those of its op-node (healthd/checks/execution_forks.h). */
struct execution_forks {
    /* The clients are known to agree about all forks that activate before this time. It is FORK_NEVER if they agree
     * about every fork. */
    uint64_t agree_before_s;
    uint64_t differs;
    /* The earliest fork about which they differ, with op-node's time. It has no name if only the execution client
     * schedules it, and does not tell the name. One of the two times may be FORK_NEVER. */
    struct hard_fork fork;
    uint64_t client_time_s;
};

/* Returns the time from which the two clients of a member apply different rules. */
static inline uint64_t execution_forks_deadline_s(const struct execution_forks *e)
{
    return e->fork.time_s < e->client_time_s ? e->fork.time_s : e->client_time_s;
}

/* What healthd has learned from the two clients. */
struct client_outlook {
    struct rollup_rules rules;
    struct execution_forks execution;
    struct block_id derived_origin; /* The L1 origin of the newest block that op-node has derived from L1. */
    /* op-node's last L1 head. Unlike chain_facts.node_l1, which is evidence, it stays while op-node does not answer. */
    uint64_t l1_number, l1_timestamp;
    uint64_t l1_block_ms; /* The mean time between recent L1 blocks. */
};

/* Makes the names safe to use if they come from another process or member. */
static inline void client_outlook_sanitize(struct client_outlook *c)
{
    for (unsigned i = 0; i < ROLLUP_FORKS_MAX; i++)
        fork_sanitize_name(&c->rules.forks[i]);
    fork_sanitize_name(&c->execution.fork);
}

/* The file system of the Raft storage. The capacity excludes the space that is reserved for root, as in df's "Use%". */
struct disk_space {
    uint64_t free_bytes, capacity_bytes;
};

struct outlook_report {
    struct client_outlook clients;
    struct disk_space disk;   /* Consensus sets this field and the next. */
    uint64_t disk_fill_bytes; /* By how much the free space falls in an hour (consensus/rules/disk_fill.h). */
    /* The JSON-RPC error code with which the execution client has answered miner_setMaxDASize, if it ends op-batcher.
     */
    int64_t miner_error;
};

/* Returns when the disk will be full, or UINT64_MAX unless its free space falls steadily. */
static inline uint64_t outlook_disk_left_s(const struct outlook_report *r)
{
    const uint64_t bytes_per_s = r->disk_fill_bytes / 3600;
    return bytes_per_s != 0 ? r->disk.free_bytes / bytes_per_s : UINT64_MAX;
}

/* Whether both clients of a member will apply the next hard fork. */
enum fork_readiness {
    FORK_UNCONCERNED, /* The member is a witness, or no fork is upcoming. */
    FORK_READY,
    FORK_NOT_READY,
    FORK_UNCHECKED, /* The member is unreachable, or one of its clients does not tell. */
    FORK_READINESS_COUNT
};

#endif
