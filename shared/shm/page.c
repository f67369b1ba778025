#include "shared/shm/page.h"

#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/shm/shared_memory.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#define PAGE_MAGIC UINT64_C(0x6f70636f70616765)
/* A try fails only if the writer makes progress during the microseconds that the copy takes. */
#define PAGE_READ_TRIES 250
#define PAGE_USAGE_EVERY_NS UINT64_C(1000000000)
#define PAGE_USAGE_WORDS (sizeof(struct process_usage) / 8)

struct page_shared {
    uint64_t magic;
    uint64_t body_bytes;
    uint32_t owner;
    uint32_t incarnation;
    _Atomic uint64_t heartbeat_ns; /* The monotonic time of the last heartbeat, or 0 before the first. */
    /* Rises twice in each write. Its lowest bit selects the copy of the body that is not being written. */
    _Atomic uint64_t sequence;
    _Atomic uint64_t usage[PAGE_USAGE_WORDS];
    _Atomic uint64_t bodies[]; /* Two copies of the body. */
};
_Static_assert(sizeof(struct page_shared) == 40 + sizeof(struct process_usage), "page header layout");
_Static_assert(ATOMIC_LLONG_LOCK_FREE == 2, "pages need lock-free 64-bit atomics");

struct page_writer {
    struct page_shared *shared;
    size_t map_bytes;
    int fd;
    uint64_t next_usage_ns;
};

struct page_reader {
    const struct page_shared *shared;
    size_t map_bytes;
};

static void publish_usage(struct page_writer *w)
{
    struct process_usage usage;
    uint64_t words[PAGE_USAGE_WORDS];
    if (process_usage_read(0, &usage) < 0)
        return;
    memcpy(words, &usage, sizeof words);
    for (size_t i = 0; i < PAGE_USAGE_WORDS; i++)
        atomic_store_explicit(&w->shared->usage[i], words[i], memory_order_relaxed);
}

struct page_writer *page_create(enum proc_role owner, uint32_t incarnation, size_t body_bytes)
{
    struct page_writer *w = calloc(1, sizeof *w);
    if (w == NULL)
        return NULL;
    w->map_bytes = sizeof(struct page_shared) + 2 * body_bytes;
    w->shared = shared_memory_create("op-conductor-page", w->map_bytes, &w->fd);
    if (w->shared == NULL) {
        free(w);
        return NULL;
    }
    w->shared->magic = PAGE_MAGIC;
    w->shared->body_bytes = body_bytes;
    w->shared->owner = owner;
    w->shared->incarnation = incarnation;
    publish_usage(w); /* Measuring the usage now also opens the /proc files, which the sandbox would deny later. */
    return w;
}

void page_free(struct page_writer *w)
{
    if (w == NULL)
        return;
    shared_memory_unmap(w->shared, w->map_bytes);
    fd_close(&w->fd);
    free(w);
}

int page_fd(const struct page_writer *w)
{
    return w->fd;
}

void page_publish(struct page_writer *w, const void *body, uint64_t now_mono_ns)
{
    page_publish_part(w, body, w->shared->body_bytes, now_mono_ns);
}

void page_publish_part(struct page_writer *w, const void *body, size_t len, uint64_t now_mono_ns)
{
    struct page_shared *s = w->shared;
    const unsigned char *src = body;
    size_t words = (len < s->body_bytes ? len : s->body_bytes) / 8;
    for (size_t copy = 0; copy < 2; copy++) {
        _Atomic uint64_t *dst = s->bodies + copy * (s->body_bytes / 8);
        atomic_fetch_add_explicit(&s->sequence, 1, memory_order_release);
        atomic_thread_fence(memory_order_release);
        for (size_t i = 0; i < words; i++) {
            uint64_t word;
            memcpy(&word, src + i * 8, 8);
            atomic_store_explicit(&dst[i], word, memory_order_relaxed);
        }
    }
    page_beat(w, now_mono_ns);
}

void page_beat(struct page_writer *w, uint64_t now_mono_ns)
{
    if (now_mono_ns >= w->next_usage_ns) {
        publish_usage(w);
        w->next_usage_ns = now_mono_ns + PAGE_USAGE_EVERY_NS;
    }
    atomic_store_explicit(&w->shared->heartbeat_ns, now_mono_ns, memory_order_release);
}

struct page_reader *page_open(int fd, enum proc_role owner, size_t body_bytes)
{
    size_t map_bytes = sizeof(struct page_shared) + 2 * body_bytes;
    const struct page_shared *shared = shared_memory_open(fd, map_bytes);
    struct page_reader *r = NULL;
    if (shared == NULL)
        return NULL;
    if (shared->magic != PAGE_MAGIC || shared->body_bytes != body_bytes || shared->owner != owner)
        errno = EPROTO;
    else
        r = malloc(sizeof *r);
    if (r != NULL)
        *r = (struct page_reader){.shared = shared, .map_bytes = map_bytes};
    else
        shared_memory_unmap(shared, map_bytes);
    return r;
}

void page_close(struct page_reader *r)
{
    if (r == NULL)
        return;
    shared_memory_unmap(r->shared, r->map_bytes);
    free(r);
}

uint32_t page_incarnation(const struct page_reader *r)
{
    return r->shared->incarnation;
}

int page_read(const struct page_reader *r, void *ret_body, size_t len)
{
    const struct page_shared *s = r->shared;
    unsigned char *dst = ret_body;
    /* The size comes from the mapping, because a faulty writer could change the shared body_bytes at any time. */
    const size_t body_bytes = (r->map_bytes - sizeof *s) / 2;
    if (len % 8 != 0 || len > body_bytes)
        return OC_ERANGE;
    for (int try = 0; try < PAGE_READ_TRIES; try++) {
        const uint64_t before = atomic_load_explicit(&s->sequence, memory_order_acquire);
        if (before < 2)
            return OC_ESTALE;
        const _Atomic uint64_t *src = s->bodies + (before % 2) * (body_bytes / 8);
        for (size_t i = 0; i < len / 8; i++) {
            uint64_t word = atomic_load_explicit(&src[i], memory_order_relaxed);
            memcpy(dst + i * 8, &word, 8);
        }
        atomic_thread_fence(memory_order_acquire);
        if (atomic_load_explicit(&s->sequence, memory_order_relaxed) == before)
            return 0;
    }
    return OC_ESTALE;
}

uint64_t page_age_ms(const struct page_reader *r, uint64_t now_mono_ns)
{
    uint64_t beat = atomic_load_explicit(&r->shared->heartbeat_ns, memory_order_acquire);
    if (beat == 0)
        return UINT64_MAX;
    return now_mono_ns > beat ? (now_mono_ns - beat) / 1000000 : 0;
}

void page_read_usage(const struct page_reader *r, struct process_usage *ret)
{
    uint64_t words[PAGE_USAGE_WORDS] = {0};
    for (size_t i = 0; i < PAGE_USAGE_WORDS; i++)
        words[i] = atomic_load_explicit(&r->shared->usage[i], memory_order_relaxed);
    memcpy(ret, words, sizeof *ret);
}
