#include "consensus/entries/entry.h"
#include "shared/base/crc32c.h"

#include <linux/mman.h> /* The kernel's header provides MADV_POPULATE_WRITE, which glibc 2.34 lacks. */
#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

struct entry {
    int refs;
    enum entry_type type;
    uint64_t term;
    uint64_t crc; /* CRC_KNOWN plus the checksum, or 0 if the checksum is not computed yet. */
    size_t len;
    size_t bytes;     /* The size of the disk record: header, payload and padding. */
    size_t capacity;  /* The allocated size of `buffer`. */
    size_t populated; /* How many bytes of `buffer` are backed by physical memory. */
    uint8_t *buffer;
};

#define CRC_KNOWN (UINT64_C(1) << 32)

/* ---- Spare buffers ----
 * The buffers of large entries are reused. New memory costs a page fault for every 4 KiB, which takes several times as
 * long as copying the payload. After a snapshot, the log frees about as much memory as the next entries need.
 */

enum { SPARE_MIN_BYTES = 64 << 10, SPARES_MAX = 512 };
#define SPARES_MAX_BYTES ((size_t)48 << 20)
/* The largest buffer that is allocated in advance. A larger one would block the event loop for too long. */
#define PREALLOCATE_MAX_BYTES ((size_t)4 << 20)

/* While a payload is arriving from a peer, its buffer is backed by at most this much physical memory beyond the bytes
 * received so far. */
#define ANNOUNCED_STEP_BYTES ((size_t)256 << 10)

static struct {
    pthread_mutex_t mutex;
    unsigned count;
    size_t bytes, max_bytes;
    /* The size of the spare buffer to allocate in advance, on the assumption that the next large entry resembles the
     * last one. It is 0 if such a spare exists, or would be too large. */
    size_t missing_bytes;
    struct {
        uint8_t *buffer;
        size_t capacity;
    } list[SPARES_MAX]; /* Oldest first. */
} spares = {.mutex = PTHREAD_MUTEX_INITIALIZER, .max_bytes = SPARES_MAX_BYTES};

/* Returns the position of the newest spare buffer that is large enough and at most a quarter too large, or -1. The
 * caller must hold the mutex. */
static int find_spare(size_t need)
{
    int i = (int)spares.count - 1;
    while (i >= 0 && (spares.list[i].capacity < need || spares.list[i].capacity > need + need / 4))
        i--;
    return i;
}

/* Removes a spare buffer from the list, and returns it. The caller must hold the mutex. */
static uint8_t *remove_spare(unsigned i)
{
    uint8_t *buffer = spares.list[i].buffer;
    spares.bytes -= spares.list[i].capacity;
    memmove(&spares.list[i], &spares.list[i + 1], (--spares.count - i) * sizeof spares.list[0]);
    return buffer;
}

/* Returns a spare buffer of at least `need` bytes, or NULL if none fits. */
static uint8_t *acquire_spare(size_t need, size_t *ret_capacity)
{
    uint8_t *buffer = NULL;
    pthread_mutex_lock(&spares.mutex);
    int i = find_spare(need);
    if (i >= 0) {
        *ret_capacity = spares.list[i].capacity;
        buffer = remove_spare((unsigned)i);
    }
    spares.missing_bytes = need <= PREALLOCATE_MAX_BYTES && find_spare(need) < 0 ? need : 0;
    pthread_mutex_unlock(&spares.mutex);
    return buffer;
}

/* Keeps a buffer for reuse. If the list of spare buffers is full, the oldest are freed first, because entries of their
 * size may never recur. */
static void add_spare(uint8_t *buffer, size_t capacity)
{
    pthread_mutex_lock(&spares.mutex);
    if (capacity <= spares.max_bytes) {
        while (spares.count == SPARES_MAX || spares.bytes + capacity > spares.max_bytes)
            free(remove_spare(0));
        spares.list[spares.count].buffer = buffer;
        spares.list[spares.count++].capacity = capacity;
        spares.bytes += capacity;
        if (find_spare(spares.missing_bytes) >= 0)
            spares.missing_bytes = 0;
        buffer = NULL;
    }
    pthread_mutex_unlock(&spares.mutex);
    free(buffer);
}

void entry_limit_spare_bytes(size_t bytes)
{
    pthread_mutex_lock(&spares.mutex);
    spares.max_bytes = bytes;
    pthread_mutex_unlock(&spares.mutex);
}

size_t entry_missing_spare_bytes(void)
{
    pthread_mutex_lock(&spares.mutex);
    size_t bytes = spares.missing_bytes;
    pthread_mutex_unlock(&spares.mutex);
    return bytes;
}

void entry_make_spare(void)
{
    void *buffer = NULL;
    pthread_mutex_lock(&spares.mutex);
    size_t capacity = spares.missing_bytes;
    spares.missing_bytes = 0;
    pthread_mutex_unlock(&spares.mutex);
    if (capacity == 0 || posix_memalign(&buffer, ENTRY_ALIGN, capacity) != 0)
        return;
    (void)madvise(buffer, capacity, MADV_POPULATE_WRITE);
    add_spare(buffer, capacity);
}

static bool buffer_new(struct entry *e)
{
    void *buffer = NULL;
    e->capacity = e->bytes;
    if (e->bytes >= SPARE_MIN_BYTES) {
        size_t capacity = (e->bytes + SPARE_MIN_BYTES - 1) & ~(size_t)(SPARE_MIN_BYTES - 1);
        e->buffer = acquire_spare(capacity, &e->capacity);
        if (e->buffer != NULL) {
            e->populated = e->capacity;
            return true;
        }
        e->capacity = capacity;
    }
    if (posix_memalign(&buffer, ENTRY_ALIGN, e->capacity) != 0)
        return false;
    e->buffer = buffer;
    e->populated = e->bytes >= SPARE_MIN_BYTES ? 0 : e->capacity;
    return true;
}

/* Backs the first `until` bytes of the buffer with physical memory, in one system call instead of one fault per
 * page. */
static void populate(struct entry *e, size_t until)
{
    if (until > e->capacity)
        until = e->capacity;
    if (until <= e->populated)
        return;
    (void)madvise(e->buffer + e->populated, until - e->populated, MADV_POPULATE_WRITE);
    e->populated = until;
}

static void buffer_free(const struct entry *e)
{
    if (e->capacity >= SPARE_MIN_BYTES && e->populated == e->capacity)
        add_spare(e->buffer, e->capacity);
    else
        free(e->buffer);
}

struct entry *entry_new_announced(enum entry_type type, uint64_t term, size_t len)
{
    if (len > ENTRY_PAYLOAD_MAX_BYTES)
        return NULL;
    size_t bytes = (ENTRY_HEADER_BYTES + len + ENTRY_ALIGN - 1) & ~(size_t)(ENTRY_ALIGN - 1);
    struct entry *e = malloc(sizeof *e);
    if (e == NULL)
        return NULL;
    *e = (struct entry){.refs = 1, .type = type, .term = term, .len = len, .bytes = bytes};
    if (!buffer_new(e)) {
        free(e);
        return NULL;
    }
    memset(e->buffer, 0, ENTRY_HEADER_BYTES);
    memset(e->buffer + ENTRY_HEADER_BYTES + len, 0, bytes - ENTRY_HEADER_BYTES - len);
    return e;
}

struct entry *entry_new(enum entry_type type, uint64_t term, size_t len)
{
    struct entry *e = entry_new_announced(type, term, len);
    if (e != NULL)
        populate(e, e->capacity);
    return e;
}

size_t entry_writable_bytes(struct entry *e, size_t have)
{
    size_t at = ENTRY_HEADER_BYTES + have, end = ENTRY_HEADER_BYTES + e->len;
    if (at >= e->populated)
        populate(e, (at + ANNOUNCED_STEP_BYTES) & ~(size_t)(ENTRY_ALIGN - 1));
    return (e->populated < end ? e->populated : end) - at;
}

bool entry_shorten(struct entry *e, size_t len)
{
    if (len > e->len || ENTRY_HEADER_BYTES + len <= e->bytes - ENTRY_ALIGN)
        return false;
    e->len = len;
    return true;
}

struct entry *entry_ref(struct entry *e)
{
    __atomic_add_fetch(&e->refs, 1, __ATOMIC_RELAXED);
    return e;
}

void entry_unref(struct entry *e)
{
    if (e != NULL && __atomic_sub_fetch(&e->refs, 1, __ATOMIC_ACQ_REL) == 0) {
        buffer_free(e);
        free(e);
    }
}

uint8_t *entry_payload(struct entry *e)
{
    return e->buffer + ENTRY_HEADER_BYTES;
}

void entry_set_crc(struct entry *e, uint32_t crc)
{
    __atomic_store_n(&e->crc, CRC_KNOWN | crc, __ATOMIC_RELAXED);
}

uint32_t entry_crc(struct entry *e)
{
    uint64_t known = __atomic_load_n(&e->crc, __ATOMIC_RELAXED);
    if (known == 0) {
        /* Two threads may compute the checksum at once. That is harmless, because both store the same value. */
        known = CRC_KNOWN | crc32c(0, entry_payload(e), e->len);
        __atomic_store_n(&e->crc, known, __ATOMIC_RELAXED);
    }
    return (uint32_t)known;
}

size_t entry_len(const struct entry *e)
{
    return e->len;
}

enum entry_type entry_type(const struct entry *e)
{
    return e->type;
}

uint64_t entry_term(const struct entry *e)
{
    return e->term;
}

void entry_set_term(struct entry *e, uint64_t term)
{
    e->term = term;
}

uint8_t *entry_buffer(struct entry *e, size_t *ret_bytes)
{
    *ret_bytes = e->bytes;
    return e->buffer;
}
