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
    size_t bytes; /* The size of the disk record: header, payload and padding. */
    size_t room;  /* The allocated size of `buffer`. */
    size_t there; /* How many bytes of `buffer` are backed by physical memory. */
    uint8_t *buffer;
};

#define CRC_KNOWN (UINT64_C(1) << 32)

/* ---- Spare buffers ----
 * The buffers of large entries are reused. New memory costs a page fault for every 4 KiB, which takes several times as
 * long as copying the payload. After a snapshot, the log frees about as much memory as the next entries need.
 */

enum { KEPT_MIN_BYTES = 64 << 10, KEPT_COUNT = 512 };
#define KEPT_MAX_BYTES ((size_t)48 << 20)
/* The largest buffer that is allocated in advance. A larger one would block the event loop for too long. */
#define AHEAD_MAX_BYTES ((size_t)4 << 20)

/* How much physical memory an announced payload gets beyond the bytes that have arrived. */
#define ANNOUNCED_STEP_BYTES ((size_t)256 << 10)

static struct {
    pthread_mutex_t mutex;
    unsigned count;
    size_t bytes, max_bytes;
    size_t lacked; /* The size of the last requested buffer if no spare of that size is left, otherwise 0. */
    struct {
        uint8_t *buffer;
        size_t room;
    } list[KEPT_COUNT]; /* Oldest first. */
} kept = {.mutex = PTHREAD_MUTEX_INITIALIZER, .max_bytes = KEPT_MAX_BYTES};

/* Returns the position of the newest spare buffer that is large enough and at most a quarter too large, or -1. The
 * caller must hold the mutex. */
static int find_kept(size_t need)
{
    int i = (int)kept.count - 1;
    while (i >= 0 && (kept.list[i].room < need || kept.list[i].room > need + need / 4))
        i--;
    return i;
}

/* Removes a spare buffer from the list, and returns it. The caller must hold the mutex. */
static uint8_t *remove_kept(unsigned i)
{
    uint8_t *buffer = kept.list[i].buffer;
    kept.bytes -= kept.list[i].room;
    memmove(&kept.list[i], &kept.list[i + 1], (--kept.count - i) * sizeof kept.list[0]);
    return buffer;
}

/* Returns a spare buffer of at least `need` bytes, or NULL if none fits. */
static uint8_t *take_kept(size_t need, size_t *ret_room)
{
    uint8_t *buffer = NULL;
    pthread_mutex_lock(&kept.mutex);
    int i = find_kept(need);
    if (i >= 0) {
        *ret_room = kept.list[i].room;
        buffer = remove_kept((unsigned)i);
    }
    kept.lacked = need <= AHEAD_MAX_BYTES && find_kept(need) < 0 ? need : 0;
    pthread_mutex_unlock(&kept.mutex);
    return buffer;
}

/* Keeps a buffer for reuse. The oldest spare buffers are evicted first, because blocks of their size may never
 * recur. */
static void give_kept(uint8_t *buffer, size_t room)
{
    pthread_mutex_lock(&kept.mutex);
    if (room <= kept.max_bytes) {
        while (kept.count == KEPT_COUNT || kept.bytes + room > kept.max_bytes)
            free(remove_kept(0));
        kept.list[kept.count].buffer = buffer;
        kept.list[kept.count++].room = room;
        kept.bytes += room;
        kept.lacked = find_kept(kept.lacked) < 0 ? kept.lacked : 0;
        buffer = NULL;
    }
    pthread_mutex_unlock(&kept.mutex);
    free(buffer);
}

void entry_limit_spare_bytes(size_t bytes)
{
    pthread_mutex_lock(&kept.mutex);
    kept.max_bytes = bytes;
    pthread_mutex_unlock(&kept.mutex);
}

size_t entry_missing_spare_bytes(void)
{
    pthread_mutex_lock(&kept.mutex);
    size_t bytes = kept.lacked;
    pthread_mutex_unlock(&kept.mutex);
    return bytes;
}

void entry_make_spare(void)
{
    void *buffer = NULL;
    pthread_mutex_lock(&kept.mutex);
    size_t room = kept.lacked;
    kept.lacked = 0;
    pthread_mutex_unlock(&kept.mutex);
    if (room == 0 || posix_memalign(&buffer, ENTRY_ALIGN, room) != 0)
        return;
    (void)madvise(buffer, room, MADV_POPULATE_WRITE);
    give_kept(buffer, room);
}

static bool buffer_new(struct entry *e)
{
    void *buffer = NULL;
    e->room = e->bytes;
    if (e->bytes >= KEPT_MIN_BYTES) {
        size_t room = (e->bytes + KEPT_MIN_BYTES - 1) & ~(size_t)(KEPT_MIN_BYTES - 1);
        e->buffer = take_kept(room, &e->room);
        if (e->buffer != NULL) {
            e->there = e->room;
            return true;
        }
        e->room = room;
    }
    if (posix_memalign(&buffer, ENTRY_ALIGN, e->room) != 0)
        return false;
    e->buffer = buffer;
    e->there = e->bytes >= KEPT_MIN_BYTES ? 0 : e->room;
    return true;
}

/* Backs the first `until` bytes of the buffer with physical memory, in one system call instead of one fault per
 * page. */
static void populate(struct entry *e, size_t until)
{
    if (until > e->room)
        until = e->room;
    if (until <= e->there)
        return;
    (void)madvise(e->buffer + e->there, until - e->there, MADV_POPULATE_WRITE);
    e->there = until;
}

static void buffer_free(const struct entry *e)
{
    if (e->room >= KEPT_MIN_BYTES && e->there == e->room)
        give_kept(e->buffer, e->room);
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
        populate(e, e->room);
    return e;
}

size_t entry_writable_bytes(struct entry *e, size_t have)
{
    size_t at = ENTRY_HEADER_BYTES + have, end = ENTRY_HEADER_BYTES + e->len;
    if (at >= e->there)
        populate(e, (at + ANNOUNCED_STEP_BYTES) & ~(size_t)(ENTRY_ALIGN - 1));
    return (e->there < end ? e->there : end) - at;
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
