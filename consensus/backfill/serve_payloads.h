/* Answers other members' requests for retained payloads (fetch_payloads.h). */
#ifndef OC_CONSENSUS_BACKFILL_SERVE_PAYLOADS_H
#define OC_CONSENSUS_BACKFILL_SERVE_PAYLOADS_H

#include "consensus/disk/retention/retention.h"

#define PAYLOAD_REQUESTS_MAX 32

struct backfill;
struct core;

/* The requests whose payload is being read from disk, oldest first. */
struct payload_requests {
    unsigned count;
    struct {
        uint64_t member_id;
        struct block_id block;
    } list[PAYLOAD_REQUESTS_MAX];
};

void serve_on_request(struct core *core, struct backfill *backfill, uint64_t from_id, const struct block_id *block);
void serve_on_disk_read(struct core *core, struct backfill *backfill, const struct retention_read *read);

#endif
