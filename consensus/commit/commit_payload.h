/* Commits payloads: copies them from the ring into an entry, checks, judges and proposes them. A commit succeeds when a
 * majority has the entry on disk, and this node has applied it in the term in which it was proposed.
 */
#ifndef OC_CONSENSUS_COMMIT_COMMIT_PAYLOAD_H
#define OC_CONSENSUS_COMMIT_COMMIT_PAYLOAD_H

#include "consensus/core/log_wait.h"
#include "consensus/rules/validate_payload.h"
#include "shared/ipc/chan.h"
#include "shared/ipc/ring.h"

/* Commits that wait for their answer. More are refused. */
#define COMMITS_IN_FLIGHT_MAX 16

struct core;
struct last_blocks;
struct rewind;

struct commit {
    struct log_wait wait; /* must be first: `done` gets only this */
    bool is_duplicate;    /* the chain has the block already: this waits for a barrier */
    struct block_id block;
    struct commit_stamps stamps;
};

struct commits {
    struct rewind *rewind;           /* Receives the blocks that conflict with the chain or leave a gap. */
    struct last_blocks *last_blocks; /* Is told of each commit before its acknowledgement. */
    struct commit in_flight[COMMITS_IN_FLIGHT_MAX];
    struct acknowledgements acknowledgements;
    struct replace_permit permit;
    bool is_idle; /* this node's op-node is not known to sequence, and the node is not paused */
    uint64_t ok_total, failed_total;
    uint64_t future_total; /* blocks that were rejected only because of their timestamp */
    uint64_t next_clock_warning_ms, next_level_warning_ms;
    uint64_t last_us; /* how long the last successful commit took, from `taken` to `applied` */
};

/* Handles COMMIT; answers now or later. ring: NULL before the RING message. Closes msg->fd. */
void commit_request(struct core *core, struct commits *commits, struct chan_msg *msg, const struct ring_view *ring);
/* rpcd is gone, and nobody waits for the answers any more. */
void commit_drop_callers(struct core *core, struct commits *commits);
void commit_on_status_report(struct commits *commits, const struct msg_status_report *report);
void commit_set_permit(struct commits *commits, const struct msg_permit *permit);
void commit_on_durable(struct commits *commits, uint64_t index);

#endif
