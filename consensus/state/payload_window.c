#include "consensus/state/payload_window.h"

#include <stdlib.h>

bool window_init(struct payload_window *w, unsigned payloads, size_t bytes)
{
    *w = (struct payload_window){.limit = payloads, .limit_bytes = bytes, .slots = calloc(payloads, sizeof *w->slots)};
    return w->slots != NULL;
}

static struct window_item *slot_at(const struct payload_window *w, unsigned i)
{
    unsigned at = w->first + i; /* The sum wraps at most once, because i <= count <= limit. */
    return &w->slots[at < w->limit ? at : at - w->limit];
}

static void drop(struct payload_window *w, struct window_item *s)
{
    w->bytes -= s->record_len;
    entry_unref(s->entry);
    w->count--;
}

static void drop_oldest(struct payload_window *w)
{
    drop(w, slot_at(w, 0));
    if (w->released > 0)
        w->released--;
    w->first = w->first + 1 < w->limit ? w->first + 1 : 0;
}

void window_drop_newest(struct payload_window *w)
{
    drop(w, slot_at(w, w->count - 1));
    if (w->released > w->count)
        w->released = w->count;
}

void window_destroy(struct payload_window *w)
{
    while (w->count > 0)
        window_drop_newest(w);
    free(w->slots);
}

void window_push(struct payload_window *w, uint64_t index, const struct proposal *p, struct entry *e)
{
    while (w->count == w->limit || (w->count > 0 && w->bytes + p->record_len > w->limit_bytes))
        drop_oldest(w);
    struct window_item *s = slot_at(w, w->count);
    *s = (struct window_item){.block = p->block, .index = index, .record = p->record, .record_len = p->record_len};
    if (e != NULL)
        s->entry = entry_ref(e);
    else
        w->released++;
    w->count++;
    w->bytes += p->record_len;
}

bool window_release_oldest(struct payload_window *w)
{
    if (w->released + 1 >= w->count)
        return false;
    struct window_item *s = slot_at(w, w->released++);
    entry_unref(s->entry);
    s->entry = NULL;
    s->record = NULL;
    return true;
}

unsigned window_count(const struct payload_window *w)
{
    return w->count;
}

size_t window_bytes(const struct payload_window *w)
{
    return w->bytes;
}

const struct window_item *window_at(const struct payload_window *w, unsigned i)
{
    return i < w->count ? slot_at(w, i) : NULL;
}

const struct window_item *window_oldest_held(const struct payload_window *w)
{
    return window_at(w, w->released);
}
