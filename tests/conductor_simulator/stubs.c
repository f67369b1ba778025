/* The clock and the status pages of the simulated processes, in place of the product's. Each look at the clock is a
 * little later than the one before, also within one simulated millisecond. */
#include "tests/conductor_simulator/stubs.h"

#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/shm/page.h"

#include <cJSON.h>
#include <malloc.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

static struct world *the_world;

void stubs_set_world(struct world *w)
{
    the_world = w;
}

struct world *stubs_world(void)
{
    return the_world;
}

uint64_t clock_mono_ns(void)
{
    return the_world->now_ms * 1000000 + ++the_world->ticks;
}

uint64_t clock_boot_ms(void)
{
    return clock_mono_ns() / 1000000;
}

/* Consensus measures a write by the next look at the clock. Nobody else may see that time pass. */
uint64_t clock_mono_ms(void)
{
    uint64_t waited_ms = the_world->waited_ms;
    the_world->waited_ms = 0;
    return the_world->now_ms + waited_ms;
}

uint64_t clock_wall_ns(void)
{
    return clock_wall_ms() * 1000000;
}

uint64_t clock_wall_ms(void)
{
    return the_world != NULL ? world_wall_ms(the_world) : 0;
}

/* One struct serves as writer and reader. */
void page_publish_part(struct page_writer *p, const void *body, size_t len, uint64_t now_mono_ns)
{
    memcpy(&p->body, body, len);
    p->published = true;
    p->beat_ns = now_mono_ns;
}

void page_beat(struct page_writer *p, uint64_t now_mono_ns)
{
    p->beat_ns = now_mono_ns;
}

int page_read(const struct page_reader *r, void *ret_body, size_t len)
{
    const struct page_writer *p = (const struct page_writer *)(const void *)r;
    if (!p->published || len > sizeof p->body)
        return OC_ESTALE;
    memcpy(ret_body, &p->body, earlier(len, page_consensus_bytes(p->body.server_count)));
    return 0;
}

/* ---- memory for cJSON ---- */

/* An answer is parsed, read and freed before the next one. */
static struct {
    _Alignas(16) char bytes[1 << 16];
    size_t used, live;
} arena;

static void *take_from_arena(size_t size)
{
    size = (size + 15) & ~(size_t)15;
    if (size > sizeof arena.bytes - arena.used)
        return malloc(size);
    arena.live++;
    arena.used += size;
    return arena.bytes + arena.used - size;
}

static void give_to_arena(void *p)
{
    if ((uintptr_t)p - (uintptr_t)arena.bytes >= sizeof arena.bytes)
        free(p);
    else if (--arena.live == 0)
        arena.used = 0;
}

void stubs_tune_memory(void)
{
#ifndef __SANITIZE_ADDRESS__
    const int keep_bytes = 32 << 20;
    cJSON_InitHooks(&(cJSON_Hooks){.malloc_fn = take_from_arena, .free_fn = give_to_arena});
    mallopt(M_TRIM_THRESHOLD, keep_bytes);
    mallopt(M_MMAP_THRESHOLD, keep_bytes);
#else
    (void)take_from_arena, (void)give_to_arena;
#endif
}
