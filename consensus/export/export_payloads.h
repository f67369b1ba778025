/* Copies retained payloads into sealed memfds for other processes. MSG_EXPORT asks for the consensus head and the next
 * batch of payloads to replay to op-node. MSG_PAYLOAD_GET asks for one payload for an RPC client.
 *
 * The supervisor asks for a batch only when op-node has imported the previous one. So that op-node does not wait for
 * the disk each time, the next batch is copied meanwhile, and the request that needs it takes it over. */
#ifndef OC_CONSENSUS_EXPORT_EXPORT_PAYLOADS_H
#define OC_CONSENSUS_EXPORT_EXPORT_PAYLOADS_H

#include "consensus/core/log_wait.h"
#include "consensus/entries/entry.h"
#include "shared/ipc/chan.h"

#define EXPORTS_IN_FLIGHT_MAX 4
/* A batch ends once it has this many bytes, or EXPORT_BLOCKS_MAX blocks. */
#define EXPORT_BYTES_MAX ((uint64_t)8 << 20)

struct backfill;
struct core;

struct payload_export {
    /* Waits for a barrier, an empty log entry whose commit proves that this node still leads. Must be the first field,
     * because on_barrier casts its address. */
    struct log_wait wait;
    /* How far the export has got since `wait` ended. Copying may take many loop iterations. */
    enum { EXPORT_FREE, EXPORT_CHOOSING, EXPORT_COPYING, EXPORT_READING, EXPORT_PREPARED } state;
    struct msg_export request;
    struct msg_export_result result;
    uint64_t next_step_ns;
    /* After this time, the export stops waiting for payloads from peers. It also ends after the payload that it is
     * copying, unless this node lacks the payload that op-node needs next (has_gap). */
    uint64_t soft_deadline_ns;
    bool has_gap; /* This node lacks the next payload that op-node needs. */
    int fd;
    struct block_id block, last; /* The block being copied, and the last block that was copied completely. */
    struct entry *entry;         /* The entry of `block`, or NULL until it has been read. */
    size_t copied_bytes;
    uint64_t queued_end; /* The disk reads of the blocks from `block` to just below this number are under way. */
};

/* A MSG_PAYLOAD_GET request whose payload is being read from disk. */
struct payload_read {
    bool is_waiting, is_discarded;
    uint64_t request_id;
    struct block_id block;
};

struct exports {
    struct backfill *backfill; /* The source of the payloads. */
    /* The last job is the next batch, which nobody has requested yet. Only that job is ever EXPORT_PREPARED. */
    struct payload_export jobs[EXPORTS_IN_FLIGHT_MAX + 1];
    struct payload_read reads[EXPORTS_IN_FLIGHT_MAX];
};

/* Handles MSG_EXPORT from the supervisor. Unless the request has is_local set, this node must lead, and the export
 * waits until an empty log entry (a barrier) is committed. That proves that the exported head is current. */
void export_request(struct core *core, struct exports *exports, const struct chan_msg *msg);
/* Continues the exports in progress, and fails those whose deadline has passed. */
void export_tick(struct core *core, struct exports *exports, uint64_t now_ns);
/* Returns when export_tick is next due, or UINT64_MAX if no export is in progress. */
uint64_t export_deadline_ns(const struct exports *exports);
/* Handles MSG_PAYLOAD_GET from rpcd, and replies now or after a disk read. */
void export_get_payload(struct core *core, struct exports *exports, const struct chan_msg *msg);
/* Continues the exports and MSG_PAYLOAD_GET requests that wait for the payload of `block` to be read from disk. `e` is
 * the entry that was read, which is borrowed, or NULL if the read failed. */
void export_on_disk_read(struct core *core, struct exports *exports, const struct block_id *block, struct entry *e);
void export_drop_callers(struct exports *exports); /* Forgets rpcd's requests when it disconnects. */
void export_close(struct exports *exports);

#endif
