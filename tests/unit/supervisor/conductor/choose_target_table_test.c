/* Checks properties of choose_target() and readiness_of_node() for every combination of their inputs. */
#include "supervisor/conductor/conductor_internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define NOW UINT64_C(500000000000)
#define HEAD 100

/* Takes the next value, below `n`, from the number of a combination. */
static unsigned take(unsigned *code, unsigned n)
{
    unsigned v = *code % n;
    *code /= n;
    return v;
}

/* ---- whom to hand over to ---- */

struct candidate {
    unsigned bar; /* why it cannot be chosen, see put(); 0: it can */
    enum ready_reason reason;
    unsigned place; /* its head: 0 at the consensus head, 1 behind, 2 ahead */
    bool failed;
    unsigned bad_leader; /* 0: never; 1: long ago; 2: lately */
};

enum { BARS = 6, PLACES = 3, BAD_LEADERS = 3 };
#define CANDIDATES (BARS * READY_REASON_COUNT * PLACES * 2 * BAD_LEADERS)

static struct candidate make_candidate(unsigned code)
{
    struct candidate c;
    c.bar = take(&code, BARS);
    c.reason = (enum ready_reason)take(&code, READY_REASON_COUNT);
    c.place = take(&code, PLACES);
    c.failed = take(&code, 2);
    c.bad_leader = take(&code, BAD_LEADERS);
    return c;
}

static enum choose_class class_of(const struct candidate *c, bool has_head)
{
    if (c->bar != 0)
        return CHOOSE_NONE;
    if (c->reason == READY_OK)
        return has_head && c->place == 2 ? CHOOSE_FALLBACK : CHOOSE_READY;
    if (c->reason == READY_HELD_DOWN || c->reason == READY_UNKNOWN || c->reason == READY_UNHEALTHY ||
        c->reason == READY_LAGGING || c->reason == READY_COMPARING)
        return CHOOSE_FALLBACK;
    return c->reason == READY_OTHER_BRANCH ? CHOOSE_LAST : CHOOSE_NONE;
}

/* The distance from the consensus head, or from the highest place if there is no consensus head. */
static unsigned distance(const struct candidate *c, bool has_head)
{
    return has_head ? (c->place == 0 ? 0 : c->place) : 2 - (c->place == 2 ? 2 : 1 - c->place);
}

static bool is_at_least_as_good(const struct candidate *a, const struct candidate *b, bool has_head)
{
    bool a_held = a->reason == READY_HELD_DOWN, b_held = b->reason == READY_HELD_DOWN;
    return class_of(a, has_head) >= class_of(b, has_head) && a->failed <= b->failed && a->bad_leader <= b->bad_leader &&
           (class_of(a, has_head) == CHOOSE_READY || a_held >= b_held) &&
           distance(a, has_head) <= distance(b, has_head);
}

static void put(struct page_consensus *page, struct choose_history *h, const struct candidate *c, const char *id)
{
    static const uint64_t heads[PLACES] = {HEAD, HEAD - 2, HEAD + 4};
    struct page_server *s = &page->servers[page->server_count++];
    memset(s, 0, sizeof *s);
    snprintf(s->id, sizeof s->id, "%s", c->bar == 1 ? "self" : id);
    s->suffrage = c->bar == 2 ? SUFFRAGE_NONVOTER : SUFFRAGE_VOTER;
    s->contact_age_ms = c->bar == 3 ? 60000 : 0;
    s->record_age_ms = c->bar == 4 ? 60000 : 0;
    s->record.paused = c->bar == 5;
    s->record.reason = c->reason;
    s->record.unsafe_head.number = heads[c->place];
    if (c->failed)
        choose_note(&h->failed, id, NOW + 1);
    if (c->bad_leader > 0)
        choose_note(&h->bad_leaders, id, NOW - CHOOSE_BAD_LEADER_NS + c->bad_leader);
}

/* Writes the chosen name, which is a letter, to *ret_id. */
static enum choose_class choose(const struct candidate *const *list, const char *const *ids, unsigned n, bool has_head,
                                char *ret_id)
{
    static struct page_consensus page;
    struct choose_history history = {0};
    unsigned index = UINT32_MAX;
    page.server_count = 0;
    page.head_valid = has_head;
    page.head.number = HEAD;
    for (unsigned i = 0; i < n; i++)
        put(&page, &history, list[i], ids[i]);
    enum choose_class class = choose_target(&page, "self", &history, NOW, false, &index);
    *ret_id = class == CHOOSE_NONE ? '-' : page.servers[index].id[0];
    return class;
}

static void check_pair(const struct candidate *a, const struct candidate *b, bool has_head)
{
    const struct candidate *const list[] = {a, b}, *const turned[] = {b, a};
    static const char *const ids[] = {"a", "b"}, *const turned_ids[] = {"b", "a"};
    char id, turned_id;
    enum choose_class class = choose(list, ids, 2, has_head, &id);

    /* The order in which members are listed does not matter. */
    assert_int_equal(choose(turned, turned_ids, 2, has_head, &turned_id), class);
    assert_int_equal(id, turned_id);
    /* The class is that of the better candidate. */
    enum choose_class class_a = class_of(a, has_head), class_b = class_of(b, has_head);
    assert_int_equal(class, class_a > class_b ? class_a : class_b);
    if (class == CHOOSE_NONE)
        return;
    const struct candidate *chosen = id == 'a' ? a : b, *other = id == 'a' ? b : a;
    assert_int_equal(class_of(chosen, has_head), class);
    /* The chosen one is never worse in some respects and better in none. */
    if (class_of(other, has_head) != CHOOSE_NONE && is_at_least_as_good(other, chosen, has_head))
        assert_true(is_at_least_as_good(chosen, other, has_head));
}

static void test_every_pair(void **state)
{
    (void)state;
    for (unsigned i = 0; i < CANDIDATES; i++)
        for (unsigned k = 0; k < CANDIDATES; k++) {
            struct candidate a = make_candidate(i), b = make_candidate(k);
            /* Pairs in which neither can be chosen add nothing. */
            if (a.bar != 0 && b.bar != 0 && i != k)
                continue;
            check_pair(&a, &b, false);
            check_pair(&a, &b, true);
        }
}

/* The best of three also beats each of the others alone: the order does not depend on who else is there. */
static void test_every_three(void **state)
{
    static const enum ready_reason reasons[] = {READY_OK, READY_UNHEALTHY, READY_HELD_DOWN, READY_PAUSED};
    static const char *const ids[] = {"a", "b", "c"};
    enum { KINDS = 4 * PLACES * 2 * BAD_LEADERS };
    static struct candidate kinds[KINDS];

    (void)state;
    for (unsigned i = 0; i < KINDS; i++) {
        unsigned code = i;
        kinds[i] = (struct candidate){.reason = reasons[take(&code, 4)]};
        kinds[i].place = take(&code, PLACES);
        kinds[i].failed = take(&code, 2);
        kinds[i].bad_leader = take(&code, BAD_LEADERS);
    }
    for (unsigned i = 0; i < KINDS; i++)
        for (unsigned k = 0; k < KINDS; k++)
            for (unsigned m = 0; m < KINDS; m++) {
                const struct candidate *const list[] = {&kinds[i], &kinds[k], &kinds[m]};
                char id, of_two;
                if (choose(list, ids, 3, true, &id) == CHOOSE_NONE)
                    continue;
                unsigned won = (unsigned)(id - 'a');
                for (unsigned other = 0; other < 3; other++) {
                    const struct candidate *const two[] = {list[won], list[other]};
                    const char *const two_ids[] = {ids[won], ids[other]};
                    if (other == won)
                        continue;
                    assert_true(choose(two, two_ids, 2, true, &of_two) != CHOOSE_NONE);
                    assert_int_equal(of_two, id);
                }
            }
}

/* ---- whether this node is ready ---- */

static void check_ready(unsigned code)
{
    static struct options opts = {.health_interval_ms = 1000, .window_payloads = 64, .window_bytes = 64 << 20};
    static struct conductor in = {.opts = &opts, .now_ns = NOW};
    struct msg_health *h = &in.node.health;
    bool is_witness = take(&code, 2), leads = take(&code, 2), node_up = take(&code, 2), rpcd_fails = take(&code, 2);
    bool is_old = take(&code, 2), is_held = take(&code, 2);
    unsigned behind = take(&code, 4);

    opts.raft_witness = is_witness;
    in.lead.standing = leads ? STANDING_LEADER : STANDING_OUTSIDER;
    in.sequencer.state = node_up ? SEQUENCER_IDLE : SEQUENCER_DOWN;
    in.rpcd.doubted_until_ns = rpcd_fails ? NOW + 1 : 0;
    in.hold_down.until_ns = is_held ? NOW + 1 : NOW;
    in.node.is_checked = take(&code, 2);
    in.node.is_healthy = take(&code, 2);
    in.node.verdict_ns = is_old ? NOW - 3000000000 : NOW - 2999999999;
    in.lead.last.head_valid = take(&code, 2);
    in.lead.last.head.number = HEAD + (uint64_t[]){0, 1, 64, 65}[behind];
    h->unsafe_head.number = HEAD;
    h->node_reachable = take(&code, 2);
    h->conductor_enabled = take(&code, 3);
    h->el_syncing = take(&code, 3);
    h->only_old_head = take(&code, 2);
    h->el_useless = take(&code, 2);
    bool is_late = take(&code, 2);
    in.progress_ns = in.head_moved_ns = is_late ? 0 : NOW;
    bool has_leader = take(&code, 2) || leads;
    in.lead.last.leader_id[0] = has_leader ? 'a' : '\0';

    enum ready_reason reason = readiness_of_node(&in);
    bool is_lagging = in.lead.last.head_valid && behind == 3;
    bool stands_still = !leads && h->only_old_head != 0 && in.lead.last.head_valid && (behind <= 1 || !has_leader);
    bool is_stuck = leads && is_late && (h->el_useless != 0 || h->node_reachable == 0);
    bool is_known = node_up && in.node.is_checked && !is_old;
    bool is_good = is_known && (in.node.is_healthy || stands_still) && !is_stuck && h->conductor_enabled != NODE_NO &&
                   h->el_syncing != NODE_YES && !is_lagging && !is_held && !is_witness && !rpcd_fails;

    assert_int_equal(reason == READY_OK, is_good);
    assert_true(reason < READY_REASON_COUNT && reason != READY_PAUSED && reason != READY_STOPPED);
    /* An old or missing health check is reported as unknown, not as a problem. */
    if (reason == READY_UNHEALTHY || reason == READY_LAGGING || reason == READY_EL_SYNCING)
        assert_true(is_known);
    if (reason == READY_HELD_DOWN)
        assert_true(is_held && is_known);
    assert_int_equal(reason == READY_WITNESS, is_witness);
}

static void test_every_readiness(void **state)
{
    unsigned combinations = (1u << 11) * 4 * 3 * 3 * 2 * 4;
    (void)state;
    for (unsigned code = 0; code < combinations; code++)
        check_ready(code);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_pair),
        cmocka_unit_test(test_every_three),
        cmocka_unit_test(test_every_readiness),
    };
    return cmocka_run_group_tests_name("choose, every combination", tests, NULL, NULL);
}
