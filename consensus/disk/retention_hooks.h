/* The callbacks through which the Raft log calls retention (retention/), the module that stores retained payloads.
 * Direct calls would create a cycle, because retention reads log segments and so depends on this folder.
 *
 * The struct is all zero during storage recovery at startup, and in a storage that was opened without retention. The
 * functions below then do nothing. A segment is identified by its first log index.
 */
#ifndef OC_CONSENSUS_DISK_RETENTION_HOOKS_H
#define OC_CONSENSUS_DISK_RETENTION_HOOKS_H

#include "consensus/entries/entry.h"

#include <stdbool.h>
#include <stdint.h>

struct retention_hooks {
    void *ctx;
    void (*stop)(void *ctx);
    void (*enable)(void *ctx);
    bool (*is_enabled)(void *ctx);
    uint64_t (*disk_bytes)(void *ctx);
    void (*note_append)(void *ctx, uint64_t segment, uint64_t offset, uint64_t index, struct entry *e);
    void (*note_truncation)(void *ctx, uint64_t segment, uint64_t offset);
    bool (*retain_segment)(void *ctx, uint64_t segment, uint64_t bytes);
    bool (*free_space)(void *ctx, int rc);
};

/* ---- called by the event loop ---- */

/* Writes the payloads that are still queued, ends the retention thread and clears the hooks. */
static inline void hooks_stop(struct retention_hooks *h)
{
    if (h->ctx != NULL)
        h->stop(h->ctx);
    *h = (struct retention_hooks){0};
}

/* From now on, segments that leave the log are kept as files of retained payloads instead of being deleted. Call this
 * once the storage has format 3 or later. */
static inline void hooks_enable(const struct retention_hooks *h)
{
    if (h->ctx != NULL)
        h->enable(h->ctx);
}

/* Returns the total size of the files that hold retained payloads. */
static inline uint64_t hooks_disk_bytes(const struct retention_hooks *h)
{
    return h->ctx != NULL ? h->disk_bytes(h->ctx) : 0;
}

/* ---- called by the disk thread ---- */

static inline bool hooks_is_enabled(const struct retention_hooks *h)
{
    return h->ctx != NULL && h->is_enabled(h->ctx);
}

/* Reports that log entry `index` has been written at byte `offset` of the segment. */
static inline void hooks_note_append(const struct retention_hooks *h, uint64_t segment, uint64_t offset, uint64_t index,
                                     struct entry *e)
{
    if (h->ctx != NULL)
        h->note_append(h->ctx, segment, offset, index, e);
}

/* Reports that the segment's records from byte `offset` on are being removed. Offset 0 deletes the whole segment. */
static inline void hooks_note_truncation(const struct retention_hooks *h, uint64_t segment, uint64_t offset)
{
    if (h->ctx != NULL)
        h->note_truncation(h->ctx, segment, offset);
}

/* Call this when a segment, of size `bytes`, is removed from the log. Retention may keep the file for the payloads in
 * it. Returns true if retention has renamed the file, in which case the caller must sync the directory. After false,
 * the caller deletes the file. */
static inline bool hooks_retain_segment(const struct retention_hooks *h, uint64_t segment, uint64_t bytes)
{
    return h->ctx != NULL && h->retain_segment(h->ctx, segment, bytes);
}

/* If `rc`, the result of a write, means that the disk is full, deletes the file of retained payloads that is needed
 * least. Returns true if a file was deleted, so that the write is worth retrying. */
static inline bool hooks_free_space(const struct retention_hooks *h, int rc)
{
    return h->ctx != NULL && h->free_space(h->ctx, rc);
}

#endif
