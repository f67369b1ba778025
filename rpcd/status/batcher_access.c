#include "rpcd/status/batcher_access.h"

#include "rpcd/status/heads.h"

#include <string.h>

static const struct page_server *find_member(const struct page_consensus *c, const char *id)
{
    FOR_EACH_PAGE_SERVER (s, c)
        if (strcmp(s->id, id) == 0)
            return s;
    return NULL;
}

/* A pause, a drain or a stop of the leader lasts only if no other voter takes over. */
static bool is_held_by_operator(const struct page_consensus *c, const struct page_server *leader)
{
    return c->halt.kind != HALT_NONE || leader->report.paused != 0 || leader->is_drained != 0 ||
           leader->report.reason == READY_STOPPED;
}

static bool can_serve(const struct page_consensus *c, const struct page_server *s)
{
    const uint32_t down = HEALTH_BIT(HEALTH_NODE_UNREACHABLE) | HEALTH_BIT(HEALTH_EL_GONE);
    return heads_are_usable(c, s) && s->report.health_unknown == 0 && s->report.reason != READY_NODE_DOWN &&
           (s->report.rank_inputs.failing & down) == 0;
}

static const struct page_server *find_stand_in(const struct page_consensus *c, const struct page_server *leader)
{
    if (can_serve(c, leader) && block_id_equal(&leader->report.unsafe_head, &c->head))
        return leader;
    FOR_EACH_PAGE_SERVER (s, c)
        if (s->suffrage == SUFFRAGE_VOTER && can_serve(c, s) && block_id_equal(&s->report.unsafe_head, &c->head))
            return s;
    /* No op-node gets a block whose commit was in progress when the sequencer stopped. */
    const bool lacks_only_head = leader->report.unsafe_head.number + 1 == c->head.number;
    return can_serve(c, leader) && lacks_only_head && leader->report.reason != READY_OTHER_BRANCH ? leader : NULL;
}

bool batcher_access_stands_in(const struct page_consensus *c, const char *self_id)
{
    const struct page_server *leader = find_member(c, c->leader_id);
    if (leader == NULL || !c->head_valid || c->shadow.mode != SHADOW_OFF || c->withholds_blocks != 0 ||
        outside_head_shows_sequencer(&c->outside_head) || !is_held_by_operator(c, leader))
        return false;
    FOR_EACH_PAGE_SERVER (s, c)
        if (heads_are_usable(c, s) && s->report.sequencing != 0)
            return false;
    const struct page_server *chosen = find_stand_in(c, leader);
    return chosen != NULL && strcmp(chosen->id, self_id) == 0 &&
           heads_derived_number(&chosen->report) < chosen->report.unsafe_head.number;
}

uint64_t batcher_access_last_block(const struct page_consensus *c, const char *self_id)
{
    const struct page_server *self = find_member(c, self_id);
    if (c->withholds_blocks == 0)
        return UINT64_MAX;
    if (self == NULL)
        return 0;
    /* In a halt by pausing, an operator can start the sequencer by hand, and the chain then runs. */
    if (c->halt.kind == HALT_PAUSED && self->report.sequencing != 0)
        return UINT64_MAX;
    return heads_derived_number(&self->report);
}

uint64_t batcher_access_last_managed_block(const struct page_consensus *c, const char *self_id, bool is_fresh)
{
    const struct batcher_assignment *newest = NULL;
    bool hears_sequencer = false;
    FOR_EACH_PAGE_SERVER (s, c) {
        if (s->report.batcher.assignment.serial > (newest != NULL ? newest->serial : 0))
            newest = &s->report.batcher.assignment;
        if (is_fresh && heads_are_usable(c, s) && s->report.sequencing != 0)
            hears_sequencer = true;
    }
    if (newest != NULL && strncmp(newest->holder, self_id, SERVER_ID_SIZE) != 0)
        return 0;
    return hears_sequencer ? UINT64_MAX : c->head.number;
}
