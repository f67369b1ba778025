/* Hands out payloads in sealed memfds: for op-node the head and the next batch of payloads above a height (EXPORT),
 * and single payloads for readers (PAYLOAD_GET).
 */
#ifndef OC_CONSENSUS_EXPORT_EXPORT_PAYLOADS_H
#define OC_CONSENSUS_EXPORT_EXPORT_PAYLOADS_H

#include "consensus/core/log_wait.h"
#include "consensus/entries/entry.h"
#include "shared/ipc/chan.h"

#define EXPORTS_IN_FLIGHT_MAX 4
/* A batch ends when it has reached this, or EXPORT_BLOCKS_MAX. */
#define EXPORT_BYTES_MAX ((uint64_t)8 << 20)

struct backfill;
struct core;

struct payload_export {
    struct log_wait wait; /* for a barrier. Must be first: `done` gets only this. */
    /* After the barrier. The copy may take many turns of the loop. */
    enum { EXPORT_FREE, EXPORT_CHOOSING, EXPORT_COPYING, EXPORT_READING } state;
    struct msg_export request;
    struct msg_export_result result;
    uint64_t next_step_ns;
    uint64_t soft_deadline_ns; /* until then it waits for blocks that this member is about to get, or reads slowly */
    bool has_gap;              /* this member lacks the next block that op-node needs */
    int fd;
    struct block_id block, last; /* the one that is being copied, and the one before */
    struct entry *entry;         /* of `block`; NULL: not read yet */
    size_t copied_bytes;
};

/* A PAYLOAD_GET that waits for the disk. */
struct payload_read {
    bool is_waiting, is_discarded;
    uint64_t request_id;
    struct block_id block;
};

struct exports {
    struct backfill *backfill; /* The source of the payloads. */
    struct payload_export jobs[EXPORTS_IN_FLIGHT_MAX];
    struct payload_read reads[EXPORTS_IN_FLIGHT_MAX];
};

/* Handles EXPORT from the supervisor; answers after a barrier in this term. */
void export_request(struct core *core, struct exports *exports, const struct chan_msg *msg);
/* Goes on with large exports. */
void export_tick(struct core *core, struct exports *exports, uint64_t now_ns);
uint64_t export_deadline_ns(const struct exports *exports); /* UINT64_MAX: none */
/* Handles PAYLOAD_GET from rpcd. */
void export_get_payload(struct core *core, struct exports *exports, const struct chan_msg *msg);
/* Takes what the disk has read. e is borrowed; NULL: the block cannot be read. */
void export_on_disk_read(struct core *core, struct exports *exports, const struct block_id *block, struct entry *e);
void export_drop_callers(struct exports *exports); /* rpcd is gone */
void export_close(struct exports *exports);

#endif
