#include "supervisor/conductor/sequencer/left_blocks.h"

#include "shared/base/log.h"
#include "supervisor/conductor/conductor_internal.h"

/* How long consensus has to give the blocks up. An op-node that is told to compare does so when it hears of the next L1
 * block, and by default it asks for that every 12 s. */
#define DECISION_NS (15000 * MS_NS)
/* How long a node stays out of the leadership when the others keep the blocks. */
#define ALONE_NS (5000 * MS_NS)
#define REMEMBER_NS (60000 * MS_NS)
/* How long healthd has to find out why op-node went back. If it left blocks because of L1, it must not get them again:
 * it would reset again and again, and build nothing. */
#define UNCLEAR_NS (300 * MS_NS)
/* How long an old head is excused after op-node went back, and after each sign that the chain catches up. */
#define EXCUSE_NS (10000 * MS_NS)
/* How often an op-node that did not go back must compare, at most. This interrupts its sequencer for a moment. */
#define COMPARE_EVERY_NS (30000 * MS_NS)
/* Usually, the L1 origin changes with each L1 block. */
#define ORIGIN_STILL_BLOCKS 3
/* After consensus gave blocks up, the other members may report for this time that their op-nodes left them. */
#define OLD_NEWS_NS (3000 * MS_NS)

#define ROW(state, suspected, back, kept, compared, settled, denied, expired, unclear, outvoted)                       \
    [LEFT_##state] = {LEFT_##suspected, LEFT_##back,    LEFT_##kept,    LEFT_##compared, LEFT_##settled,               \
                      LEFT_##denied,    LEFT_##expired, LEFT_##unclear, LEFT_##outvoted}
/* clang-format off */
static const enum left_state table[LEFT_STATE_COUNT][LEFT_EVENT_COUNT] = {
    /*  state | SUSPECTED WENT_BACK COMPARED_KEPT COMPARED_BACK SETTLED DENIED EXPIRED UNCLEAR OUTVOTED */
    ROW(NOTHING, SUSPECT,  BLOCKS,  NOTHING,      FOR_L1,       NOTHING, NOTHING, NOTHING, NOTHING, ALONE),
    ROW(SUSPECT, SUSPECT,  BLOCKS,  NOTHING,      FOR_L1,       NOTHING, NOTHING, NOTHING, SUSPECT, ALONE),
    ROW(BLOCKS,  BLOCKS,   BLOCKS,  NOTHING,      FOR_L1,       NOTHING, ALONE,   NOTHING, SUSPECT, ALONE),
    ROW(FOR_L1,  FOR_L1,   BLOCKS,  NOTHING,      FOR_L1,       NOTHING, ALONE,   NOTHING, FOR_L1,  ALONE),
    ROW(ALONE,   ALONE,    ALONE,   NOTHING,      FOR_L1,       NOTHING, ALONE,   SUSPECT, ALONE,   ALONE),
};
/* clang-format on */
#undef ROW

enum left_state left_next(enum left_state state, enum left_event event)
{
    return table[state][event];
}

void left_on_event(struct conductor *c, enum left_event event)
{
    struct left_blocks *l = &c->left;
    enum left_state next = left_next(l->state, event);
    if (next != l->state)
        l->since_ns = c->now_ns;
    l->state = next;
    if (event != LEFT_SETTLED)
        return;
    l->settled_ns = c->now_ns;
    l->excused_ns = c->now_ns + EXCUSE_NS;
    l->stands = (struct block_id){0};
}

void left_note_lower_head(struct conductor *c)
{
    c->left.was_given_up = c->view.op_node_left != 0;
    c->left.unclear_until_ns = c->now_ns + UNCLEAR_NS;
    c->left.excused_ns = max_ns(c->left.excused_ns, c->left.unclear_until_ns);
}

void left_note_back(struct conductor *c, const struct block_id *had, const struct block_id *stands, bool is_sure)
{
    struct left_blocks *l = &c->left;
    bool is_repeated = block_id_equal(&l->stands, stands);
    l->is_sure = is_sure || (l->is_sure && is_repeated);
    l->has_them_again = false;
    l->stands = *stands;
    l->had = *had;
    l->excused_ns = c->now_ns + EXCUSE_NS;
    if (l->state != LEFT_FOR_L1 || !is_repeated) /* a comparison says nothing about other blocks */
        left_on_event(c, LEFT_WENT_BACK);
}

void left_on_rewound(struct conductor *c, const struct msg_head_event *m)
{
    const struct block_id *has = &c->node.health.unsafe_head;
    c->left.rewound_to = m->block;
    if (m->reason != REWIND_INVALID || has->number <= m->block.number) {
        left_on_event(c, LEFT_SETTLED);
        return;
    }
    c->left.is_sure = false;
    c->left.stands = *has;
    left_on_event(c, LEFT_OUTVOTED);
}

bool left_follows_rewind(const struct conductor *c, const struct block_id *stands)
{
    return !leadership_is_ours(c) && c->now_ns < c->left.settled_ns + OLD_NEWS_NS &&
           block_id_equal(stands, &c->left.rewound_to);
}

void left_on_unclear(struct conductor *c, const struct msg_left_blocks *m)
{
    if (m->term == c->lead.last.term && block_id_equal(&m->stands, &c->left.stands))
        left_on_event(c, LEFT_UNCLEAR);
}

static bool most_went_back(const struct conductor *c)
{
    unsigned voters = 0, back = 0;
    for (unsigned i = 0; i < c->view.server_count; i++) {
        const struct page_server *s = &c->view.servers[i];
        voters += s->suffrage == SUFFRAGE_VOTER;
        back +=
            s->suffrage == SUFFRAGE_VOTER && s->record_age_ms < RECORD_MAX_AGE_MS && s->record.went_back.number != 0;
    }
    return back > voters / 2;
}

void left_on_compared(struct conductor *c, const struct msg_node_result *res)
{
    /* If only this op-node keeps the blocks, its L1 endpoint is probably the bad one. */
    enum left_event kept = c->left.state != LEFT_NOTHING && most_went_back(c) ? LEFT_OUTVOTED : LEFT_COMPARED_KEPT;
    if (res->rc == NODE_OK || res->rc == NODE_ALREADY) /* a doubt that came up during the command is still open */
        left_on_event(c, c->work.compares ? kept : LEFT_UNCLEAR);
    if (res->rc != NODE_LEFT_BLOCKS)
        return;
    if (c->node.health.reason == HEALTH_EL_LOST || c->node.health.el_useless != 0) { /* L1 need not be the cause */
        left_note_back(c, &c->work.head, &res->head, false);
        return;
    }
    c->left.is_sure = true;
    c->left.has_them_again = false;
    c->left.had = c->work.head;
    c->left.stands = res->head;
    left_on_event(c, LEFT_COMPARED_BACK);
    LOG_WARN("op-node compared its blocks with L1, and went back", LOG_U("number", res->head.number),
             LOG_HASH("hash", res->head.hash), LOG_U("consensus", c->lead.last.head.number));
    if (block_id_equal(&c->lead.last.head, &res->head)) /* consensus has given the blocks up meanwhile */
        left_on_event(c, LEFT_SETTLED);
}

/* ---- an op-node that did not go back ---- */

/* If the sequencer is yet to start, it compares first. */
static void require_comparison(struct conductor *c, const char *why)
{
    if (c->left.state == LEFT_SUSPECT && c->permit.state == PERMIT_HELD && c->operators.pause == PAUSE_NONE)
        permit_give_back(c, c->lead.last.head.number, why);
}

static void suspect(struct conductor *c, const char *why)
{
    struct left_blocks *l = &c->left;
    if (l->state != LEFT_NOTHING || c->now_ns < l->next_compare_ns || c->operators.pause != PAUSE_NONE ||
        c->operators.stopped) /* then nobody would give the permit back */
        return;
    l->next_compare_ns = c->now_ns + COMPARE_EVERY_NS;
    left_on_event(c, LEFT_SUSPECTED);
    require_comparison(c, why);
}

static bool is_origin_stuck(struct left_blocks *l, const struct msg_health *h)
{
    uint64_t distance = h->l1_head.number - h->unsafe_origin.number;
    if (h->l1_head.number < h->unsafe_origin.number || h->unsafe_origin.number == 0)
        return false;
    if (!block_id_equal(&l->origin, &h->unsafe_origin)) {
        l->origin = h->unsafe_origin;
        l->origin_distance = distance;
    }
    /* An older head may still have to reach the time of those L1 blocks. */
    return h->unsafe_timestamp >= h->l1_timestamp && distance >= l->origin_distance + ORIGIN_STILL_BLOCKS;
}

/* Where another voter's op-node went back to. That is a reason to compare, but only once: its L1 endpoint may be a bad
 * one. */
static const struct block_id *find_news(const struct conductor *c)
{
    for (const struct page_server *s = NULL; (s = conductor_next_other(c, s)) != NULL;)
        if (s->suffrage == SUFFRAGE_VOTER && s->record_age_ms < RECORD_MAX_AGE_MS && s->record.went_back.number != 0 &&
            !block_id_equal(&s->record.went_back, &c->left.heard))
            return &s->record.went_back;
    return NULL;
}

static void suspect_by_others(struct conductor *c)
{
    const struct block_id *news = find_news(c);
    if (!leadership_is_ours(c) || c->now_ns < c->left.settled_ns + OLD_NEWS_NS || news == NULL)
        return;
    suspect(c, "another member's op-node went back");
    if (c->left.state == LEFT_SUSPECT)
        c->left.heard = *news;
}

/* ---- what follows ---- */

void left_on_health(struct conductor *c, const struct msg_health *h)
{
    struct left_blocks *l = &c->left;
    if (l->state >= LEFT_BLOCKS && h->safe_head.number > l->stands.number) /* L1 has newer blocks */
        left_on_event(c, LEFT_SETTLED);
    l->has_them_again = h->unsafe_head.number > l->stands.number;
    if (h->l1_breaks != l->l1_breaks && leadership_is_ours(c)) {
        l->next_compare_ns = 0;
        suspect(c, "L1 has reorganised");
    }
    l->l1_breaks = h->l1_breaks;
    if (is_origin_stuck(l, h) && leadership_is_ours(c) && c->permit.state == PERMIT_HELD)
        suspect(c, "its blocks do not follow L1");
    if (h->unsafe_timestamp == 0 && l->old_timestamp != 0) /* op-node resets, and has no head for a moment */
        l->excused_ns = max_ns(l->excused_ns, c->now_ns + EXCUSE_NS);
    l->old_timestamp = h->unsafe_timestamp;
    if (!h->is_full_check)
        return;
    uint64_t now_s = c->io.wall_ms(c->io.ctx) / 1000;
    uint64_t age_s = now_s > h->unsafe_timestamp ? now_s - h->unsafe_timestamp : 0;
    if (c->now_ns < l->excused_ns && age_s < l->old_head_age_s) /* the chain catches up */
        l->excused_ns = max_ns(l->excused_ns, c->now_ns + EXCUSE_NS);
    l->old_head_age_s = age_s;
}

/* When the wait for consensus began: only a leader can wait. */
static uint64_t waits_since_ns(const struct conductor *c)
{
    return max_ns(c->left.since_ns, c->lead.since_ns);
}

static bool waits_for_consensus(const struct conductor *c)
{
    return leadership_is_ours(c) && !c->left.has_them_again &&
           (c->left.state == LEFT_FOR_L1 || c->left.state == LEFT_BLOCKS);
}

void left_on_time(struct conductor *c)
{
    struct left_blocks *l = &c->left;
    const struct msg_left_blocks body = {
        .term = c->lead.last.term, .has_compared = l->state == LEFT_FOR_L1, .had = l->had, .stands = l->stands};
    bool waits = waits_for_consensus(c);
    if (waits && c->now_ns >= waits_since_ns(c) + DECISION_NS)
        left_on_event(c, LEFT_DENIED);
    else if (waits)
        (void)conductor_send(c, ROLE_CONSENSUS, MSG_LEFT_BLOCKS, 0, &body, -1);
    else if (l->state != LEFT_NOTHING && c->now_ns >= l->since_ns + (l->state == LEFT_ALONE ? ALONE_NS : REMEMBER_NS)) {
        left_on_event(c, LEFT_EXPIRED);
        require_comparison(c, "no other node has taken over");
    } else {
        suspect_by_others(c);
        require_comparison(c, "L1 may have reorganised while the sequencer started");
    }
}

bool left_must_compare(const struct conductor *c)
{
    return c->left.state != LEFT_NOTHING;
}

uint64_t left_start_waits_ns(const struct conductor *c)
{
    return waits_for_consensus(c) ? waits_since_ns(c) + DECISION_NS : c->left.unclear_until_ns;
}

bool left_asks_others(const struct conductor *c)
{
    return leadership_is_ours(c) && c->left.state != LEFT_NOTHING && c->left.state != LEFT_ALONE;
}

struct block_id left_went_back(const struct conductor *c)
{
    return c->left.state >= LEFT_BLOCKS && c->left.is_sure ? c->left.stands : (struct block_id){0};
}

bool left_excuses_old_head(const struct conductor *c)
{
    return c->now_ns < c->left.excused_ns;
}
