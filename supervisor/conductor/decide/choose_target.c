#include "supervisor/conductor/decide/choose_target.h"

#include <stdio.h>
#include <string.h>

/* Records come five times a second. A node that has been silent for longer than this is not chosen. */
#define CONTACT_MAX_AGE_MS 1500

void choose_forget(struct choose_notes *n, const char *id)
{
    for (unsigned i = 0; i < n->count; i++) {
        if (strcmp(n->notes[i].id, id) == 0) {
            n->count--;
            memmove(&n->notes[i], &n->notes[i + 1], (n->count - i) * sizeof n->notes[0]);
            return;
        }
    }
}

void choose_note(struct choose_notes *n, const char *id, uint64_t ns)
{
    choose_forget(n, id);
    if (n->count == CLUSTER_SERVERS_MAX)
        choose_forget(n, n->notes[0].id);
    snprintf(n->notes[n->count].id, sizeof n->notes[0].id, "%s", id);
    n->notes[n->count++].ns = ns;
}

/* Returns 0 when there is no note. */
static uint64_t find_note_ns(const struct choose_notes *n, const char *id)
{
    for (unsigned i = 0; i < n->count; i++)
        if (strcmp(n->notes[i].id, id) == 0)
            return n->notes[i].ns;
    return 0;
}

/* When the node's leadership last ended badly; 0: not lately. */
static uint64_t bad_leader_ns(const struct choose_history *h, const char *id, uint64_t now_ns)
{
    uint64_t ns = find_note_ns(&h->bad_leaders, id);
    return now_ns < ns + CHOOSE_BAD_LEADER_NS ? ns : 0;
}

/* Whether the node's chain continued without consensus, so that it could not start on the consensus head. */
static bool is_ahead(const struct page_consensus *page, const struct page_server *s)
{
    return page->head_valid && s->record.unsafe_head.number > page->head.number;
}

static enum choose_class classify(const struct page_consensus *page, const struct page_server *s, const char *self_id)
{
    if (s->suffrage != SUFFRAGE_VOTER || strcmp(s->id, self_id) == 0 || s->contact_age_ms > CONTACT_MAX_AGE_MS ||
        s->record_age_ms > RECORD_MAX_AGE_MS || s->record.paused)
        return CHOOSE_NONE;
    switch (s->record.reason) {
    case READY_OK:
        return is_ahead(page, s) ? CHOOSE_FALLBACK : CHOOSE_READY;
    case READY_HELD_DOWN:
    case READY_UNKNOWN:
    case READY_UNHEALTHY:
    case READY_LAGGING:
    case READY_COMPARING:
        return CHOOSE_FALLBACK;
    case READY_OTHER_BRANCH:
        return CHOOSE_LAST;
    default:
        return CHOOSE_NONE;
    }
}

static uint64_t head_distance(const struct page_consensus *page, const struct page_server *s)
{
    uint64_t number = s->record.unsafe_head.number;
    if (!page->head_valid) /* the highest head is the nearest */
        return UINT64_MAX - number;
    return number > page->head.number ? number - page->head.number : page->head.number - number;
}

/* Compares two voters of the same class. */
static bool is_better(const struct page_consensus *page, const struct choose_history *h, uint64_t now_ns,
                      const struct page_server *a, const struct page_server *b)
{
    bool a_failed = now_ns < find_note_ns(&h->failed, a->id), b_failed = now_ns < find_note_ns(&h->failed, b->id);
    bool a_held = a->record.reason == READY_HELD_DOWN, b_held = b->record.reason == READY_HELD_DOWN;
    uint64_t a_bad_ns = bad_leader_ns(h, a->id, now_ns), b_bad_ns = bad_leader_ns(h, b->id, now_ns);
    uint64_t a_distance = head_distance(page, a), b_distance = head_distance(page, b);
    if (a_failed != b_failed)
        return b_failed;
    if (!page->head_valid && a_distance != b_distance)
        return a_distance < b_distance;
    if (a_bad_ns != b_bad_ns)
        return a_bad_ns < b_bad_ns;
    if (a_held != b_held)
        return a_held;
    if (a->record.priority != b->record.priority)
        return a->record.priority > b->record.priority;
    if (a_distance != b_distance)
        return a_distance < b_distance;
    return strcmp(a->id, b->id) < 0;
}

enum choose_class choose_target(const struct page_consensus *page, const char *self_id, const struct choose_history *h,
                                uint64_t now_ns, bool is_idle, unsigned *ret_index)
{
    enum choose_class best = CHOOSE_NONE, best_rank = CHOOSE_NONE;
    unsigned n = page->server_count < CLUSTER_SERVERS_MAX ? (unsigned)page->server_count : CLUSTER_SERVERS_MAX;
    for (unsigned i = 0; i < n; i++) {
        enum choose_class class = classify(page, &page->servers[i], self_id);
        bool is_excused = class == CHOOSE_READY && find_note_ns(&h->astray, page->servers[i].id) != 0;
        bool has_failed = is_idle && !is_excused && bad_leader_ns(h, page->servers[i].id, now_ns) != 0;
        if (class == CHOOSE_READY && has_failed)
            class = CHOOSE_FALLBACK;
        /* Else two voters that cannot start would take turns for ever, and one on another branch would never try. */
        enum choose_class rank = class == CHOOSE_FALLBACK && has_failed ? CHOOSE_LAST : class;
        if (class == CHOOSE_NONE || rank < best_rank)
            continue;
        if (rank > best_rank || is_better(page, h, now_ns, &page->servers[i], &page->servers[*ret_index])) {
            best = class;
            best_rank = rank;
            *ret_index = i;
        }
    }
    return best;
}
