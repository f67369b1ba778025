/* Answers other members' requests for retained payloads (fetch_payloads.h). Each member has one run of blocks at a
 * time, whose payloads are read ahead and sent in order, as far as the member's window allows. */
#ifndef OC_CONSENSUS_BACKFILL_SERVE_PAYLOADS_H
#define OC_CONSENSUS_BACKFILL_SERVE_PAYLOADS_H

#include "consensus/disk/retention/retention.h"
#include "consensus/peers/frame.h"

struct backfill;
struct core;

struct payload_stream {
    uint64_t member_id;
    struct run_request request; /* The member's newest request. */
    /* The blocks from next_sent up to, but not including, next_read are being read from disk. */
    uint64_t next_sent, next_read;
    uint64_t sent_bytes, read_bytes; /* The size of the run's payloads below those two blocks. */
};

struct payload_streams {
    struct payload_stream of[CLUSTER_SERVERS_MAX]; /* By position in the membership. */
};

/* Handles a request that begins a run, or that acknowledges a part of it. */
void serve_on_run_request(const struct core *core, struct backfill *backfill, uint64_t from_id,
                          const struct run_request *request);
/* Handles the request of a member of 0.6.0, which names a single block. */
void serve_on_block_request(struct core *core, struct backfill *backfill, uint64_t from_id,
                            const struct block_id *block);
void serve_on_disk_read(struct core *core, struct backfill *backfill, const struct retention_read *read);
/* Reads and sends the payloads that the windows allow. Call it after retained_tick. */
void serve_tick(struct core *core, struct backfill *backfill);

#endif
