#include "tests/fuzz/member.h"
#include "tests/fuzz/target.h"

static int on_save(void *ctx, uint64_t term, uint64_t vote)
{
    struct member_world *w = ctx;
    if (term < w->term)
        fail("the term goes back", w->term, term);
    if (term == w->term && w->vote != 0 && vote != w->vote)
        fail("two votes in one term", w->vote, vote);
    w->term = term;
    w->vote = vote;
    return 0;
}

static void on_append(void *ctx, uint64_t index, struct entry *e)
{
    struct member_world *w = ctx;
    (void)e;
    w->durable = index;
}

static void on_truncate(void *ctx, uint64_t from_index)
{
    struct member_world *w = ctx;
    if (from_index <= w->applied)
        fail("what was applied is truncated", w->applied, from_index);
    w->durable = from_index - 1;
}

static void on_snapshot(void *ctx, struct snapshot *s, uint64_t keep_from, bool install)
{
    struct member_world *w = ctx;
    (void)keep_from;
    (void)install;
    snapshot_unref(w->written);
    w->written = snapshot_ref(s);
}

static void on_send(void *ctx, uint64_t peer_id, const struct wire_msg *m)
{
    (void)ctx;
    (void)peer_id;
    if (m->kind == WIRE_APPEND && m->append.entry != NULL)
        free(copy_exact(entry_payload(m->append.entry), entry_len(m->append.entry)));
}

static int on_apply(void *ctx, uint64_t index, uint64_t term, struct entry *e)
{
    struct member_world *w = ctx;
    (void)term;
    if (index != w->applied + 1 || e == NULL)
        fail("applied out of order", w->applied, index);
    w->applied = index;
    return 0;
}

static int on_restore(void *ctx, const struct snapshot *s)
{
    struct member_world *w = ctx;
    w->applied = s->index;
    return 0;
}

static int on_take(void *ctx, struct snapshot *s)
{
    (void)ctx;
    (void)s;
    return 0;
}

static void on_changed(void *ctx)
{
    (void)ctx;
}

static void on_failed(void *ctx, int rc, const char *why)
{
    struct member_world *w = ctx;
    (void)rc;
    (void)why;
    w->has_failed = true;
}

static int on_check(void *ctx, struct entry *command)
{
    (void)ctx;
    (void)command;
    return 0;
}

static int on_check_snapshot(void *ctx, const struct snapshot *s)
{
    (void)ctx;
    (void)s;
    return 0;
}

void member_start(struct member_world *w, const struct driver_options *options,
                  const struct driver_recovered *recovered)
{
    const struct driver_io io = {w,          on_save, on_append,  on_truncate, on_snapshot, on_send,           on_apply,
                                 on_restore, on_take, on_changed, on_failed,   on_check,    on_check_snapshot, NULL};
    w->term = recovered->term;
    w->vote = recovered->voted_for;
    if (driver_open(options, &io, &w->driver) != 0)
        abort();
    if (driver_start(w->driver, w->now_ms, recovered) != 0)
        w->has_failed = true;
}

void member_end(struct member_world *w)
{
    driver_close(w->driver);
    snapshot_unref(w->written);
}
