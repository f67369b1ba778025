#include "shared/events/event_ring.h"

#include "shared/base/crc32c.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/min_max.h"
#include "shared/shm/shared_memory.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/futex.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define HEADER_MAGIC UINT64_C(0x3154484749464f43) /* The ASCII text "COFIGHT1" in little-endian order. */

struct header {
    uint64_t magic;
    uint32_t version;
    uint32_t record_bytes;
    uint64_t slots;
    uint8_t reserved[EVENT_RECORD_BYTES - 28];
    uint32_t checksum;
};
_Static_assert(sizeof(struct header) == EVENT_RECORD_BYTES, "the header is as long as a record");

#define RING_MAGIC UINT64_C(0x6f70636f6e646672)
#define WORDS (EVENT_RECORD_BYTES / 8)

struct slot {
    _Atomic uint64_t words[WORDS];
};

struct shared_ring {
    uint64_t magic;
    uint32_t version;
    uint32_t slot_count;
    _Atomic uint64_t newest;
    _Atomic uint64_t run_first;
    _Atomic uint32_t run;
    _Atomic uint32_t wake_counter; /* The futex that readers wait on. Each new record increments it. */
    uint64_t reserved[507];
    struct slot slots[];
};
_Static_assert(offsetof(struct shared_ring, slots) == 4096, "the slots begin on a page");
_Static_assert(ATOMIC_LLONG_LOCK_FREE == 2, "the ring needs lock-free 64-bit atomics");

struct event_ring {
    struct shared_ring *shared;
    int fd;
    unsigned slots, allocated_slots;
};

struct event_reader {
    const struct shared_ring *shared;
    unsigned slots;
};

static size_t ring_bytes(size_t slots)
{
    return sizeof(struct shared_ring) + slots * sizeof(struct slot);
}

/* ---- the file ---- */

size_t event_slot_of(uint64_t sequence, unsigned slots)
{
    return (size_t)((sequence - 1) % slots);
}

void event_header_make(void *ret_header, unsigned slots)
{
    struct header h;
    memset(&h, 0, sizeof h);
    h.magic = HEADER_MAGIC;
    h.version = EVENT_FILE_VERSION;
    h.record_bytes = EVENT_RECORD_BYTES;
    h.slots = slots;
    h.checksum = crc32c(0, &h, offsetof(struct header, checksum));
    memcpy(ret_header, &h, sizeof h);
}

int event_header_check(const void *header, unsigned slots)
{
    struct header h;
    memcpy(&h, header, sizeof h);
    if (h.magic != HEADER_MAGIC || h.checksum != crc32c(0, &h, offsetof(struct header, checksum)))
        return OC_ECORRUPT;
    if (h.version != EVENT_FILE_VERSION || h.record_bytes != EVENT_RECORD_BYTES || h.slots != slots)
        return OC_EVERSION;
    return 0;
}

/* Writes a record into a slot without a lock. A reader that copies the slot at the same time gets a record with a wrong
 * checksum, and rejects it. */
static void store(struct slot *slot, const struct event_record *r)
{
    uint64_t words[WORDS];
    memcpy(words, r, sizeof words);
    for (size_t i = 0; i < WORDS; i++)
        atomic_store_explicit(&slot->words[i], words[i], memory_order_relaxed);
}

/* ---- writer ---- */

static struct event_ring *make_ring(unsigned slots, unsigned allocated_slots)
{
    struct event_ring *g = calloc(1, sizeof *g);
    if (g == NULL)
        return NULL;
    g->slots = slots;
    g->allocated_slots = allocated_slots;
    g->shared =
        shared_memory_create_sparse("op-conductor-events", ring_bytes(slots), ring_bytes(allocated_slots), &g->fd);
    if (g->shared == NULL) {
        free(g);
        return NULL;
    }
    g->shared->magic = RING_MAGIC;
    g->shared->version = EVENT_FILE_VERSION;
    g->shared->slot_count = slots;
    g->shared->run = 1;
    g->shared->run_first = 1;
    return g;
}

struct event_ring *event_ring_new(void)
{
    return make_ring(EVENT_SLOTS, EVENT_SLOTS);
}

struct event_ring *event_ring_new_for_copies(void)
{
    return make_ring(COPIES_SLOTS, 0);
}

unsigned event_ring_slots(const struct event_ring *g)
{
    return g->slots;
}

/* Allocates the slots of all records up to this one. */
static bool allocate(struct event_ring *g, uint64_t sequence)
{
    const unsigned needed = (unsigned)min_u64(sequence, g->slots);
    if (needed <= g->allocated_slots)
        return true;
    const size_t from = ring_bytes(g->allocated_slots);
    if (posix_fallocate(g->fd, (off_t)from, (off_t)(ring_bytes(needed) - from)) != 0)
        return false;
    g->allocated_slots = needed;
    return true;
}

void event_ring_free(struct event_ring *g)
{
    if (g == NULL)
        return;
    shared_memory_unmap(g->shared, ring_bytes(g->slots));
    fd_close(&g->fd);
    free(g);
}

int event_ring_fd(const struct event_ring *g)
{
    return g->fd;
}

/* Records in the file whose sequence or run number exceeds these limits are ignored. No real node counts this far, and
 * continuing from such a number could overflow to 0. */
#define OLD_SEQUENCE_MAX (UINT64_C(1) << 62)
#define OLD_RUN_MAX (UINT32_C(1) << 30)

static const struct event_record *record_at(const void *file, unsigned slots, size_t slot, struct event_record *buf)
{
    memcpy(buf, (const unsigned char *)file + (slot + 1) * EVENT_RECORD_BYTES, sizeof *buf);
    bool is_ours = event_record_is_valid(buf) && event_slot_of(buf->sequence, slots) == slot;
    if (!is_ours || buf->sequence > OLD_SEQUENCE_MAX || buf->run > OLD_RUN_MAX)
        return NULL;
    return buf;
}

int event_ring_load(struct event_ring *g, const void *file, size_t len)
{
    const struct event_record *r;
    struct event_record buf;
    uint64_t newest = 0;
    uint32_t run = 0;
    int rc, count = 0;
    if (len != EVENT_FILE_BYTES_FOR(g->slots))
        return OC_ECORRUPT;
    rc = event_header_check(file, g->slots);
    if (rc < 0)
        return rc;
    for (size_t i = 0; i < g->slots; i++) {
        r = record_at(file, g->slots, i, &buf);
        if (r != NULL && r->sequence > newest)
            newest = r->sequence;
        if (r != NULL && r->run > run)
            run = r->run;
    }
    if (!allocate(g, newest))
        return -ENOMEM;
    for (size_t i = 0; i < g->slots; i++) {
        r = record_at(file, g->slots, i, &buf);
        /* Skip a record that is a whole ring older than the newest one. A newer record should have replaced it
         * in this slot, but never reached the disk. */
        if (r == NULL || newest - r->sequence >= g->slots)
            continue;
        store(&g->shared->slots[i], r);
        count++;
    }
    atomic_store_explicit(&g->shared->newest, newest, memory_order_release);
    g->shared->run = run + 1;
    g->shared->run_first = newest + 1;
    return count;
}

static void wake(const _Atomic uint32_t *wake_counter)
{
    (void)syscall(SYS_futex, wake_counter, FUTEX_WAKE, INT_MAX, NULL, NULL, 0);
}

uint64_t event_ring_put(struct event_ring *g, struct event_record *r)
{
    struct shared_ring *s = g->shared;
    uint64_t sequence = atomic_load_explicit(&s->newest, memory_order_relaxed) + 1;
    if (!allocate(g, sequence))
        return 0;
    r->sequence = sequence;
    r->run = s->run;
    event_record_seal(r);
    store(&s->slots[event_slot_of(sequence, g->slots)], r);
    atomic_store_explicit(&s->newest, sequence, memory_order_release);
    atomic_fetch_add_explicit(&s->wake_counter, 1, memory_order_release);
    wake(&s->wake_counter);
    return sequence;
}

/* ---- reader ---- */

struct event_reader *event_reader_open(int fd)
{
    struct event_reader *g = calloc(1, sizeof *g);
    if (g == NULL)
        return NULL;
    struct stat st;
    g->slots = fstat(fd, &st) == 0 && (size_t)st.st_size == ring_bytes(COPIES_SLOTS) ? COPIES_SLOTS : EVENT_SLOTS;
    g->shared = shared_memory_open(fd, ring_bytes(g->slots));
    if (g->shared != NULL && g->shared->magic == RING_MAGIC && g->shared->version == EVENT_FILE_VERSION &&
        g->shared->slot_count == g->slots)
        return g;
    event_reader_close(g);
    errno = EPROTO;
    return NULL;
}

void event_reader_close(struct event_reader *g)
{
    if (g == NULL)
        return;
    shared_memory_unmap(g->shared, ring_bytes(g->slots));
    free(g);
}

unsigned event_reader_slots(const struct event_reader *g)
{
    return g->slots;
}

uint64_t event_reader_newest(const struct event_reader *g)
{
    return atomic_load_explicit(&g->shared->newest, memory_order_acquire);
}

uint64_t event_reader_oldest(const struct event_reader *g)
{
    uint64_t newest = event_reader_newest(g);
    return newest < g->slots ? 1 : newest - g->slots + 1;
}

uint32_t event_reader_run(const struct event_reader *g, uint64_t *ret_first)
{
    *ret_first = g->shared->run_first;
    return g->shared->run;
}

int event_reader_get(const struct event_reader *g, uint64_t sequence, struct event_record *ret)
{
    uint64_t words[WORDS];
    if (sequence == 0 || sequence > event_reader_newest(g))
        return OC_ESTALE;
    const struct slot *slot = &g->shared->slots[event_slot_of(sequence, g->slots)];
    for (size_t i = 0; i < WORDS; i++)
        words[i] = atomic_load_explicit(&slot->words[i], memory_order_relaxed);
    memcpy(ret, words, sizeof *ret);
    return ret->sequence == sequence && event_record_is_valid(ret) ? 0 : OC_ESTALE;
}

void event_reader_wait(const struct event_reader *g, uint64_t seen, unsigned timeout_ms)
{
    const struct timespec limit = {.tv_sec = timeout_ms / 1000, .tv_nsec = (long)(timeout_ms % 1000) * 1000000};
    uint32_t wake_counter = atomic_load_explicit(&g->shared->wake_counter, memory_order_acquire);
    if (event_reader_newest(g) > seen)
        return;
    (void)syscall(SYS_futex, &g->shared->wake_counter, FUTEX_WAIT, wake_counter, &limit, NULL, 0);
}

void event_reader_wake(const struct event_reader *g)
{
    wake(&g->shared->wake_counter);
}
