/* The payload ring carries blocks from rpcd to consensus in shared memory, because a block is too large for a channel
 * message.
 *
 * 1. rpcd reserves a contiguous slot, decodes the payload into it, and sends the offset and length in MSG_COMMIT.
 * 2. Consensus checks the bounds, copies the payload to private memory, and validates only that copy.
 * 3. rpcd releases the slot when consensus has answered, when their channel has ended, or long after the commit's
 *    deadline.
 *
 * The shared memory holds only payload bytes. The list of slots is private to rpcd, and the messages order the
 * accesses, so the ring needs no locks, and neither process can corrupt the other's state. The copy in step 2 is
 * necessary, because a compromised rpcd could change a payload after it was validated. The memory's size is sealed, so
 * that rpcd cannot crash consensus by shrinking it.
 *
 * Slots are allocated in circular order, and never wrap around the end. They may be released in any order, but space is
 * reclaimed only at the oldest and the newest end. A payload that finds no slot travels in a memory file of its own. */
#ifndef OC_SHARED_IPC_RING_H
#define OC_SHARED_IPC_RING_H

#include <stddef.h>
#include <stdint.h>

#define RING_DEFAULT_BYTES ((size_t)8 << 20)

/* ---- producer ---- */
struct ring;
/* Creates a ring with `bytes` of shared memory. Returns NULL on failure, with errno set. */
struct ring *ring_create(size_t bytes);
void ring_free(struct ring *r); /* Accepts NULL. */
int ring_fd(const struct ring *r);
/* Reserves a slot of `len` contiguous bytes, and stores its offset in *ret_offset. Returns the slot's address, or NULL
 * if there is not enough free space. */
uint8_t *ring_reserve(struct ring *r, size_t len, uint64_t *ret_offset);
/* Shrinks the slot at `offset` to `len` bytes. Does nothing unless that slot is the newest one. */
void ring_trim(struct ring *r, uint64_t offset, size_t len);
/* Releases the slot at `offset`. Slots may be released in any order, and an unknown offset is ignored. */
void ring_release(struct ring *r, uint64_t offset);

/* ---- consumer ---- */
struct ring_view {
    const uint8_t *base;
    size_t bytes;
};
/* Maps a ring's shared memory read-only, after checking that its size is sealed and at most `max_bytes`. `fd` is
 * borrowed. Returns 0, OC_EPROTO or -errno. */
int ring_view_open(struct ring_view *ret_view, int fd, size_t max_bytes);
void ring_view_close(struct ring_view *v);
/* Copies `len` bytes at `offset` from the ring to `dst`. Returns 0, or OC_ERANGE if the range is not inside the
 * ring. */
int ring_view_copy(const struct ring_view *v, uint64_t offset, size_t len, uint8_t *dst);

#endif
