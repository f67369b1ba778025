/* See driver_rig.h. */
#include "tests/unit/consensus/raft/driver_rig.h"
#include "consensus/entries/configuration.h"
#include "consensus/raft/driver.h"
#include "shared/base/err.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
static int on_save(void *ctx, uint64_t term, uint64_t voted_for)
{
    struct world *w = ctx;
    if (w->save_error != 0)
        return w->save_error;
    w->saves++;
    w->saved_term = term;
    w->saved_vote = voted_for;
    return 0;
}
static void on_append(void *ctx, uint64_t index, struct entry *e)
{
    (void)e;
    ((struct world *)ctx)->durable = index;
}
static void on_truncate(void *ctx, uint64_t from_index)
{
    ((struct world *)ctx)->durable = from_index - 1;
}
static void on_snapshot(void *ctx, struct snapshot *s, uint64_t keep_from, bool install)
{
    (void)keep_from;
    (void)install;
    struct world *w = ctx;
    snapshot_unref(w->written);
    w->written = snapshot_ref(s);
}
/* After a crash a node knows only what it saved: it must not have given another vote than that. */
static void check_vote(const struct world *w, uint64_t to, const struct wire_msg *m)
{
    bool is_given = m->kind == WIRE_VOTE_RESULT && m->vote_result.granted && !m->vote_result.pre_vote;
    bool is_own = m->kind == WIRE_REQUEST_VOTE && !m->request_vote.pre_vote;
    if (is_given || is_own) {
        assert_int_equal(w->saved_term, m->term);
        assert_int_equal(w->saved_vote, is_own ? SELF : to);
    }
}
static void on_send(void *ctx, uint64_t to, const struct wire_msg *m)
{
    struct world *w = ctx;
    check_vote(w, to, m);
    if (wire_msg_is_lease(m)) {
        assert_true(m->kind != WIRE_TIMEOUT_NOW || w->published_lease_ms == 0);
        w->lease[to % CLUSTER_SERVERS_MAX] = *m;
        return;
    }
    if (w->sent_count == SENT_MAX) {
        memmove(w->sent, w->sent + 1, (SENT_MAX - 1) * sizeof w->sent[0]);
        w->sent_count--;
    }
    w->sent[w->sent_count].to = to;
    w->sent[w->sent_count].msg = *m;
    w->sent[w->sent_count].has_entry = m->kind == WIRE_APPEND && m->append.entry != NULL;
    w->sent_count++;
}
static int on_apply(void *ctx, uint64_t index, uint64_t term, struct entry *e)
{
    (void)term;
    (void)e;
    ((struct world *)ctx)->applied = index;
    return 0;
}
static int on_restore(void *ctx, const struct snapshot *s)
{
    ((struct world *)ctx)->applied = s->index;
    return 0;
}
static int on_check(void *ctx, struct entry *command)
{
    (void)command;
    return ((struct world *)ctx)->refusal;
}
static int on_check_snapshot(void *ctx, const struct snapshot *s)
{
    (void)s;
    return ((struct world *)ctx)->refusal;
}
static int on_take_snapshot(void *ctx, struct snapshot *s)
{
    (void)ctx;
    (void)s;
    return 0;
}
static void on_changed(void *ctx)
{
    struct world *w = ctx;
    w->published_lease_ms = driver_lease_end_ms(w->driver);
}
static void on_failed(void *ctx, int rc, const char *why)
{
    (void)rc;
    (void)why;
    ((struct world *)ctx)->failures++;
}

struct membership members(unsigned count)
{
    struct membership m = {.count = count};
    for (unsigned i = 0; i < count; i++) {
        m.members[i] = (struct member){.id = i + 1, .role = MEMBER_VOTER};
        snprintf(m.members[i].address, sizeof m.members[i].address, "n%u@host:%u", i + 1, i + 1);
    }
    return m;
}

struct entry *change_entry(uint64_t term, unsigned count)
{
    struct membership m = members(count);
    struct entry *e = configuration_to_entry(&m, term);
    return e;
}

static void on_adopt_copy(void *ctx)
{
    struct world *w = ctx;
    w->is_copy = false;
}

/* Starts with entry 1: `count` voters; 0: nothing yet. */
static struct world *start_from(unsigned count, uint64_t lost_tail_index, bool is_copy)
{
    struct world *w = calloc(1, sizeof *w);
    struct driver_options options = {.self_id = SELF,
                                     .self_address = "n1@host:1",
                                     .election_timeout_ms = ET,
                                     .snapshot_threshold = 1000,
                                     .snapshot_threshold_bytes = 1 << 20,
                                     .trailing_entries = 4,
                                     .trailing_bytes = 1 << 20,
                                     .random_seed = 3};
    struct driver_io io = {w,         on_save,  on_append,         on_truncate,      on_snapshot,
                           on_send,   on_apply, on_restore,        on_take_snapshot, on_changed,
                           on_failed, on_check, on_check_snapshot, on_adopt_copy};
    struct entry *first = count > 0 ? change_entry(1, count) : NULL;
    struct driver_recovered r = {.term = count > 0 ? 1 : 0,
                                 .first_index = 1,
                                 .entries = &first,
                                 .entry_count = count > 0 ? 1 : 0,
                                 .lost_tail_term = 1,
                                 .lost_tail_index = lost_tail_index,
                                 .is_copy = is_copy};
    w->is_copy = is_copy;
    w->now = 1000;
    assert_int_equal(driver_open(&options, &io, &w->driver), 0);
    assert_int_equal(driver_start(w->driver, w->now, &r), 0);
    return w;
}

struct world *start(unsigned count, uint64_t lost_tail_index)
{
    return start_from(count, lost_tail_index, false);
}

struct world *start_copy(unsigned count)
{
    return start_from(count, 0, true);
}

void end(struct world *w)
{
    driver_close(w->driver);
    snapshot_unref(w->written);
    free(w);
}

void settle(struct world *w)
{
    for (uint64_t told = 0; told != w->durable;) {
        told = w->durable;
        driver_entries_durable(w->driver, w->now, told);
    }
}

void advance(struct world *w, uint64_t ms)
{
    for (uint64_t until = w->now + ms; w->now < until; w->now++)
        driver_tick(w->driver, w->now);
}

unsigned count_sent(const struct world *w, enum wire_kind kind, uint64_t to)
{
    unsigned n = 0;
    for (unsigned i = 0; i < w->sent_count; i++)
        n += w->sent[i].msg.kind == kind && w->sent[i].to == to;
    return n;
}

unsigned count_entries(const struct world *w, uint64_t to)
{
    unsigned n = 0;
    for (unsigned i = 0; i < w->sent_count; i++)
        n += w->sent[i].has_entry && w->sent[i].to == to;
    return n;
}

int receive(struct world *w, uint64_t from, struct wire_msg m)
{
    return driver_receive(w->driver, w->now, from, &m);
}

void answer_votes(struct world *w, uint64_t from)
{
    for (int round = 0; round < 2; round++) {
        struct wire_msg question = {0};
        for (unsigned i = 0; i < w->sent_count; i++)
            if (w->sent[i].msg.kind == WIRE_REQUEST_VOTE && w->sent[i].to == from)
                question = w->sent[i].msg;
        assert_int_equal(question.kind, WIRE_REQUEST_VOTE);
        struct wire_msg m = {.kind = WIRE_VOTE_RESULT, .term = question.term, .version = 2};
        m.vote_result.granted = 1;
        m.vote_result.pre_vote = question.request_vote.pre_vote;
        assert_int_equal(receive(w, from, m), 0);
    }
    settle(w);
}

struct world *start_leader(void)
{
    struct world *w = start(3, 0);
    advance(w, 2 * ET + 2);
    answer_votes(w, 2);
    assert_int_equal(driver_view(w->driver).state, RAFT_ROLE_LEADER);
    return w;
}

struct wire_msg grant_for(struct wire_msg request)
{
    return (struct wire_msg){.kind = WIRE_APPEND_RESULT,
                             .term = request.term,
                             .append_result = {.rejected = request.append.prev_log_index, .grant_ms = 3 * ET / 2}};
}

void acknowledge(struct world *w, uint64_t from, uint64_t index)
{
    struct wire_msg m = {.kind = WIRE_APPEND_RESULT, .term = driver_view(w->driver).term, .version = 2};
    m.append_result.last_log_index = index;
    m.append_result.features = 1;
    const struct wire_msg request = w->lease[from % CLUSTER_SERVERS_MAX];
    if (request.kind == WIRE_APPEND)
        assert_int_equal(receive(w, from, grant_for(request)), 0);
    assert_int_equal(receive(w, from, m), 0);
}

struct wire_msg vote(uint64_t term, uint64_t candidate, uint64_t index, uint64_t index_term, bool pre_vote)
{
    struct wire_msg m = {.kind = WIRE_REQUEST_VOTE, .term = term, .version = 2};
    m.request_vote.candidate_id = candidate;
    m.request_vote.last_log_index = index;
    m.request_vote.last_log_term = index_term;
    m.request_vote.pre_vote = pre_vote;
    return m;
}

struct wire_msg append(uint64_t term, uint64_t prev, uint64_t prev_term, struct entry *e)
{
    struct wire_msg m = {.kind = WIRE_APPEND, .term = term};
    m.append.prev_log_index = prev;
    m.append.prev_log_term = prev_term;
    m.append.entry = e;
    return m;
}
