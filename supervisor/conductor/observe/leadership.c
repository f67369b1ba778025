/* Tracks who leads, and which leaders did badly. */
#include "supervisor/conductor/conductor_internal.h"

#include "shared/base/log.h"

#include <string.h>

bool leadership_is_ours(const struct conductor *c)
{
    return c->lead.standing == STANDING_LEADER;
}

bool leadership_is_elsewhere(const struct conductor *c)
{
    return *c->lead.last.leader_id != '\0' && strcmp(c->lead.last.leader_id, c->opts->server_id) != 0;
}

void leadership_set(struct conductor *c, bool is_ours)
{
    if (leadership_is_ours(c) == is_ours)
        return;
    c->lead.standing = is_ours ? STANDING_LEADER : STANDING_DEPOSED;
    c->lead.since_ns = c->now_ns;
    if (is_ours) {
        c->progress_ns = c->now_ns;
        if (c->lead.last.asked != 0)
            c->hold_down.until_ns = 0; /* an operator's choice overrides the hold-down */
    }
    LOG_INFO("Leadership status changed", LOG_S("server", c->opts->server_id), LOG_B("leader", is_ours),
             LOG_U("term", c->lead.last.term));
    c->start = c->stop = c->transfer = (struct retry){0};
    c->ahead_failures = 0;
    permit_on_event(c, PERMIT_NEW_TERM, "");
    work_on_event(c, is_ours ? EVENT_NEW_TERM : EVENT_FORBIDDEN);
}

/* Whether a former leader last reported that it could not sequence. Paused and stopped do not count, because an
 * operator wanted that. */
static bool was_unfit(const struct conductor *c, const char *id)
{
    const struct page_server *s = conductor_find_member(c, id);
    return s != NULL && s->record.reason != READY_OK && s->record.reason != READY_PAUSED &&
           s->record.reason != READY_STOPPED;
}

static bool was_astray(const struct conductor *c, const char *id)
{
    const struct page_server *s = conductor_find_member(c, id);
    return s != NULL && c->view.head_valid &&
           (s->record.reason == READY_OTHER_BRANCH || s->record.unsafe_head.number > c->view.head.number);
}

/* When the leader has changed, notes whether the old one did badly: the head did not move, or the leader was unfit at
 * the end. Some leaders build one block after each start and then no more. */
static void judge_last_leader(struct conductor *c)
{
    struct leadership *l = &c->lead;
    uint64_t head = c->view.head_valid ? c->view.head.number : 0;
    if (*l->last.leader_id == '\0' || strcmp(l->last.leader_id, l->leader_id) == 0)
        return;
    if (*l->leader_id != '\0' && head > l->begin_number && !was_unfit(c, l->leader_id))
        choose_forget(&c->choices.bad_leaders, l->leader_id);
    else if (*l->leader_id != '\0')
        choose_note(&c->choices.bad_leaders, l->leader_id, c->now_ns);
    choose_forget(&c->choices.astray, l->leader_id);
    if (was_astray(c, l->leader_id))
        choose_note(&c->choices.astray, l->leader_id, c->now_ns);
    memcpy(l->leader_id, l->last.leader_id, sizeof l->leader_id);
    l->begin_number = head;
}

void leadership_on_message(struct conductor *c, const struct msg_leadership *m)
{
    bool is_new_term = m->term != c->lead.last.term;
    c->lead.is_told = true;
    c->lead.last = *m;
    c->lead.last.leader_id[SERVER_ID_SIZE - 1] = '\0';
    if (*c->lead.last.leader_id != '\0')
        c->lead.leaderless_ns = 0;
    else if (c->lead.leaderless_ns == 0)
        c->lead.leaderless_ns = c->now_ns;
    judge_last_leader(c);
    operator_on_leadership(c);
    if (m->leader_ready != 0 && is_new_term)
        leadership_set(c, false); /* lost and won again between two messages */
    leadership_set(c, m->leader_ready != 0);
    if (leadership_is_elsewhere(c)) {
        c->lead.standing = STANDING_OUTSIDER;
        c->lead.others_led = true;
    }
}

void leadership_on_consensus_down(struct conductor *c)
{
    bool led = c->lead.standing != STANDING_OUTSIDER;
    leadership_set(c, false);
    c->lead.standing = led ? STANDING_CUT_OFF : STANDING_OUTSIDER;
    memset(&c->lead.last, 0, sizeof c->lead.last);
}
