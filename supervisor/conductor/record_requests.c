#include "supervisor/conductor/record_requests.h"

#include "shared/base/log.h"
#include "supervisor/conductor/conductor_internal.h"

#include <inttypes.h>
#include <string.h>

_Static_assert(OPEN_REQUESTS_MAX > PENDING_RESUMES_MAX + 2, "a slot is always free");

static void note_operator(struct conductor *c, struct event_record *r, const char *params, const char who[WHO_SIZE],
                          const char command[COMMAND_SIZE])
{
    event_set_by(r, who);
    event_set_command(r, command);
    const struct log_attr by = LOG_S("by", r->request.by), typed = LOG_S("command", r->request.command);
    events_put(c, r);
    if (r->code == 0)
        LOG_ALWAYS(LOG_INFO, "Operator request", LOG_S("request", r->subject), LOG_S("params", params), by, typed);
    else
        LOG_ALWAYS(LOG_WARN, "Operator request refused", LOG_S("request", r->subject), LOG_S("params", params),
                   LOG_S("reason", r->text), by, typed);
}

/* ---- requests to the supervisor ---- */

static const struct verb_words {
    const char *name;
    const char *effect; /* The milestone's text after this node's name, or NULL if the request gets no such one. */
} verbs[] = {
    [ADMIN_PAUSE] = {"pause", "was paused"},
    [ADMIN_RESUME] = {"resume", "was unpaused"},
    [ADMIN_STOP] = {"stop", "was stopped"},
    [ADMIN_OVERRIDE] = {EVENT_OVERRIDE, NULL},
    [ADMIN_TRANSFER] = {"transfer leadership", NULL},
    [ADMIN_TRANSFER_TO] = {"transfer leadership", NULL},
    [ADMIN_NODE_START] = {"start op-node", "was told to start op-node"},
    [ADMIN_NODE_STOP] = {"stop op-node", "was told to stop op-node"},
    [ADMIN_NODE_RESTART] = {"restart op-node", "was told to restart op-node"},
    [ADMIN_RESTART_WORKER] = {"restart worker", "was told to restart its worker"},
    [ADMIN_MIGRATE] = {"migrate", "was told to let the cluster succeed its single sequencer"},
    [ADMIN_ABORT_MIGRATION] = {"abort migration", "was told to abort the migration"},
    [ADMIN_BATCHER_MOVE] = {"move op-batcher", NULL},
    [ADMIN_BATCHER_RESTART] = {"restart op-batcher", "was told to have op-batcher restarted"},
    [ADMIN_BATCHER_FLUSH] = {"flush op-batcher", "was told to have op-batcher flushed"},
    [ADMIN_BATCHER_TAKE] = {"run op-batcher here", NULL},
    [ADMIN_NOTE_DEPLOY] = {"note a deployment", NULL},
};

static struct verb_words find_words(uint32_t verb)
{
    const bool is_known = verb < sizeof verbs / sizeof verbs[0] && verbs[verb].name != NULL;
    return is_known ? verbs[verb] : (struct verb_words){"unknown request", NULL};
}

static bool changes_nothing(const struct conductor *c, const struct msg_admin *a)
{
    const struct facts *f = &c->facts;
    switch (a->verb) {
    case ADMIN_PAUSE:
        return f->controls.pause_state == PAUSE_STATE_PAUSED && f->controls.pause == PAUSE_BY_OPERATOR;
    case ADMIN_RESUME:
        return !facts_is_paused(f) && a->flag == 0;
    case ADMIN_STOP:
        return f->controls.stopped;
    case ADMIN_OVERRIDE:
        return f->controls.overridden == (a->flag != 0) || f->opts->raft_replica || f->controls.is_shutting_down;
    case ADMIN_NODE_START:
        return f->node.sequencer != SEQUENCER_DOWN;
    default:
        return false;
    }
}

static struct open_request *find_open(struct conductor *c, uint64_t request_id)
{
    for (struct open_request *o = c->requests.open; o < c->requests.open + OPEN_REQUESTS_MAX; o++)
        if (o->admin.verb != 0 && o->id == request_id)
            return o;
    return NULL;
}

/* A restarted rpcd uses the IDs of its predecessor again. */
static struct open_request *find_slot(struct conductor *c, uint64_t request_id)
{
    struct open_request *slot = find_open(c, request_id);
    for (size_t i = 0; i < OPEN_REQUESTS_MAX && slot == NULL; i++)
        if (c->requests.open[i].admin.verb == 0)
            slot = &c->requests.open[i];
    return slot != NULL ? slot : &c->requests.open[0];
}

static const char *describe_params(const struct msg_admin *a)
{
    if (a->verb == ADMIN_OVERRIDE)
        return a->flag != 0 ? "on" : "off";
    if (a->verb == ADMIN_RESUME && a->flag != 0)
        return "force";
    return a->verb == ADMIN_NOTE_DEPLOY ? a->text : a->id;
}

void requests_note_admin(struct conductor *c, const struct msg_admin *a, uint64_t request_id)
{
    struct open_request *o = find_slot(c, request_id);
    *o = (struct open_request){request_id, *a, changes_nothing(c, a)};
    /* The history keeps every event with the subject EVENT_OVERRIDE, and cannot vouch for the time around it. */
    const char *name = find_words(a->verb).name;
    if (a->verb == ADMIN_OVERRIDE && o->changes_nothing)
        name = EVENT_OVERRIDE " (no change)";
    struct event_record r = event_record_make(RECORDED_OPERATOR, name, describe_params(a));
    note_operator(c, &r, describe_params(a), a->who, a->command);
}

static void note_refusal(struct conductor *c, const struct msg_admin *a, int rc, const char *text)
{
    struct event_record r = event_record_make(RECORDED_OPERATOR, "", text);
    r.code = rc;
    event_set_by(&r, a->who);
    events_put(c, &r);
    LOG_ALWAYS(LOG_WARN, "Operator request refused", LOG_S("reason", text), LOG_S("by", a->who));
}

static void note_effect(struct conductor *c, const struct msg_admin *a)
{
    const char *effect = find_words(a->verb).effect;
    const char *rest = a->verb == ADMIN_RESUME && a->flag != 0 ? "by force" : a->id;
    struct event_record r;
    if (a->verb == ADMIN_NOTE_DEPLOY)
        r = milestone_make(MILESTONE_DEPLOY, a->who, "%s", a->text);
    else if (effect != NULL)
        r = milestone_make(MILESTONE_ORDER, a->who, "%s %s%s%s", c->facts.opts->server_id, effect,
                           rest[0] != '\0' ? " " : "", rest);
    else
        return;
    milestones_put(c, &r);
}

void requests_note_answer(struct conductor *c, uint64_t request_id, int rc, const char *text)
{
    struct open_request unknown = {0}, *o = find_open(c, request_id);
    if (o == NULL)
        o = &unknown;
    if (rc != 0)
        note_refusal(c, &o->admin, rc, text);
    else if (!o->changes_nothing)
        note_effect(c, &o->admin);
    o->admin.verb = 0;
}

void requests_note_transfer(struct conductor *c)
{
    const struct leadership_transfer *transfer = &c->sequencer.operation.transfer;
    const struct open_request *o = transfer->admin_verb != 0 ? find_open(c, transfer->admin_request_id) : NULL;
    if (o == NULL && !(facts_is_drained(&c->facts) && c->requests.drained_by[0] != '\0'))
        return;
    struct event_record r = milestone_make(MILESTONE_TRANSFER, o != NULL ? o->admin.who : c->requests.drained_by, "%s",
                                           o != NULL ? o->admin.text : "");
    /* A command that transfers leadership along the way, such as a rolling restart, is its own reason. */
    if (o != NULL && r.text[0] == '\0' && o->admin.command[0] != '\0' && strstr(o->admin.command, "transfer") == NULL)
        r = milestone_make(MILESTONE_TRANSFER, o->admin.who, "conductorctl %s", o->admin.command);
    milestones_put(c, &r);
}

/* ---- requests to consensus ---- */

void requests_note_result(struct conductor *c, const struct msg_note *m)
{
    struct msg_note note = *m;
    note.request[sizeof note.request - 1] = note.who[sizeof note.who - 1] = '\0';
    note.params[sizeof note.params - 1] = note.text[sizeof note.text - 1] = '\0';
    struct event_record r = event_record_make(RECORDED_OPERATOR, note.request, note.rc == 0 ? note.params : note.text);
    event_copy_text(r.detail, sizeof r.detail, note.params);
    r.code = note.rc;
    note_operator(c, &r, note.params, note.who, note.command);
    if (note.rc == 0 && note.effect == EFFECT_MEMBERS)
        member_changes_note_request(&c->milestones.members, note.number, note.who);
    if (note.rc != 0 || note.effect != EFFECT_HEAD)
        return;
    r = milestone_make(MILESTONE_ORDER, note.who, "block %" PRIu64 " was chosen as the consensus head", note.number);
    r.head.number = note.number;
    milestones_put(c, &r);
}

/* A halt and its end have a line of their own in the history. */
static void note_order_milestone(struct conductor *c, const struct order_command *order, uint64_t index)
{
    const bool is_drain = order->verb == ORDER_VERB_DRAIN, names_member = is_drain || order->verb == ORDER_VERB_UNDRAIN;
    struct event_record r;
    if (names_member && strcmp(order->text, BATCHER_DRAIN_NAME) == 0)
        r = milestone_make(MILESTONE_ORDER, order->by, "op-batcher was %s", is_drain ? "stopped" : "started again");
    else if (names_member)
        r = milestone_make(MILESTONE_ORDER, order->by, "%s was %s", order->text, is_drain ? "drained" : "undrained");
    else if (order->verb == ORDER_VERB_TAKE_OVER || order->verb == ORDER_VERB_HAND_BACK)
        r = milestone_make(MILESTONE_ORDER, order->by, "a %s the Go op-conductor was begun",
                           order->verb == ORDER_VERB_TAKE_OVER ? "takeover from" : "hand-back to");
    else
        return;
    r.count = index;
    milestones_put(c, &r);
    if (is_drain && strcmp(order->text, c->facts.opts->server_id) == 0)
        memcpy(c->requests.drained_by, order->by, WHO_SIZE);
}

void requests_note_order(struct conductor *c, const struct msg_order_applied *m)
{
    static const char *const names[ORDER_VERB_COUNT] = {[ORDER_VERB_HALT] = "halt",
                                                        [ORDER_VERB_HALT_BY_PAUSING] = "pause",
                                                        [ORDER_VERB_END_HALT] = "resume",
                                                        [ORDER_VERB_DRAIN] = "drain",
                                                        [ORDER_VERB_UNDRAIN] = "undrain",
                                                        [ORDER_VERB_TAKE_OVER] = "take_over",
                                                        [ORDER_VERB_HAND_BACK] = "hand_back",
                                                        [ORDER_VERB_IN_CHARGE] = "in_charge",
                                                        [ORDER_VERB_GO_IN_CHARGE] = "go_in_charge"};
    struct order_command order = m->order;
    if (order.verb >= ORDER_VERB_COUNT || names[order.verb] == NULL)
        return;
    order.by[sizeof order.by - 1] = order.text[sizeof order.text - 1] = '\0';
    struct event_record r = event_record_make(RECORDED_ORDER, names[order.verb], order.text);
    event_copy_text(r.detail, sizeof r.detail, order.by);
    r.head = m->head;
    r.count = m->index;
    events_put(c, &r);
    note_order_milestone(c, &order, m->index);
}
