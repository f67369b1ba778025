/* Asks decide/ what to do, and tells sequencer/. */
#include "supervisor/conductor/conductor_internal.h"

#include "shared/base/log.h"
#include "shared/proto/ready_reason.h"
#include "supervisor/conductor/decide/readiness.h"

#include <string.h>

/* More decisions than this after one event are an endless loop. */
#define DECISIONS_MAX 8

struct msg_transfer carry_out_target(const struct page_server *heir)
{
    struct msg_transfer target = {0};
    if (heir != NULL) {
        memcpy(target.target_id, heir->id, sizeof target.target_id);
        memcpy(target.target_addr, heir->addr, sizeof target.target_addr);
    }
    return target;
}

void carry_out_leaving(struct conductor *c, uint32_t asked_verb, uint64_t asked_id)
{
    const struct situation s = conductor_situation(c);
    const struct page_server *heir = cluster_is_led_here(&c->facts.cluster) ? decide_find_heir(&s, true) : NULL;
    const struct handover handover = {
        .has_target = heir != NULL, .target = carry_out_target(heir), .asked_verb = asked_verb, .asked_id = asked_id};
    sequencer_hand_over(&c->sequencer, &handover);
}

static void give_way(struct conductor *c, const struct situation *s, const struct give_way *verdict,
                     const struct page_server *heir)
{
    const struct handover handover = {.has_target = true,
                                      .is_urgent = verdict->is_urgent,
                                      .stays = !tenure_may_step_down(&c->tenure, c->facts.now_ns),
                                      .target = carry_out_target(heir)};
    LOG_WARN("Starting an automatic leadership transfer", LOG_S("server", c->facts.opts->server_id),
             LOG_S("to", handover.target.target_id), LOG_S("reason", verdict->why),
             LOG_S("state", ready_reason_words(readiness_of_node(s))->sentence));
    tenure_note_giving_way(&c->tenure, true);
    report_record(c); /* else the heir could still find this node able, and hand back */
    sequencer_hand_over(&c->sequencer, &handover);
}

/* Returns false if it could not be done now. */
static bool act(struct conductor *c, const struct situation *s, const struct decide_input *in,
                const struct decide_output *out)
{
    const struct page_server *heir = out->action == DECIDE_TRANSFER ? decide_find_heir(s, false) : NULL;
    events_note_decision(c, in, out, heir);
    LOG_DEBUG("decided", LOG_U("action", out->action), LOG_S("why", out->why),
              LOG_U("term", c->facts.cluster.last.term));
    switch (out->action) {
    case DECIDE_START:
    case DECIDE_ADOPT:
        sequencer_start(&c->sequencer, out->action == DECIDE_ADOPT);
        return true;
    case DECIDE_RESTART:
        sequencer_start_on_own_head(&c->sequencer);
        return true;
    case DECIDE_STOP:
        sequencer_stop(&c->sequencer);
        return true;
    case DECIDE_TRANSFER:
        give_way(c, s, &in->give_way, heir);
        return true;
    default:
        return sequencer_grant_permit(&c->sequencer);
    }
}

/* While the block is being built, the heir may fall ill, or this node recover. Returns false if the handover is off. */
static bool choose_heir_again(struct conductor *c, const struct situation *s)
{
    bool is_asked = c->sequencer.work.handover.asked_verb != 0 || c->facts.orders.is_shutting_down;
    const struct page_server *heir = decide_find_heir(s, is_asked);
    const struct msg_transfer target = carry_out_target(heir);
    if (!is_asked && c->tenure.grounds == 0) {
        LOG_INFO("Leadership transfer cancelled: no other voter ranks higher any more",
                 LOG_S("server", c->facts.opts->server_id));
        tenure_note_giving_way(&c->tenure, false);
        sequencer_on_event(&c->sequencer, EVENT_NOT_NEEDED);
        return false;
    }
    if (heir != NULL)
        sequencer_set_target(&c->sequencer, &target);
    return true;
}

void carry_out_decisions(struct conductor *c)
{
    const uint64_t now_ns = c->facts.now_ns;
    for (unsigned i = 0; i < DECISIONS_MAX; i++) {
        const struct situation s = conductor_situation(c);
        if (cluster_is_led_here(&c->facts.cluster)) {
            const struct tenure_look look = decide_look(&s);
            tenure_take_look(&c->tenure, &look, now_ns);
        }
        if (s.doing.step == WAIT_BLOCK_END && !choose_heir_again(c, &s))
            continue;
        const struct decide_input in = decide_gather_input(&s);
        const struct decide_output out = decide_next(&in);
        c->wait = out.wait;
        if (out.action == DECIDE_NOTHING)
            return;
        if (!act(c, &s, &in, &out))
            break;
    }
    c->wait = (struct wait){WAIT_RETRY, now_ns + LIMIT_RETRY_MS * MS_NS};
}
