#include "supervisor/conductor/record_events.h"

#include "shared/base/log.h"
#include "shared/base/min_max.h"
#include "shared/proto/ready_reason.h"
#include "supervisor/conductor/conductor_internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* ---- state changes ---- */

/* Stores `state` as the last state for this kind of event, and returns whether it differs from the previous one. The
 * initial state is 0. */
static bool has_changed(struct conductor *c, enum event_kind kind, uint64_t state)
{
    bool changed = c->events.last_state[kind] != state;
    c->events.last_state[kind] = state;
    return changed;
}

/* Adds the cause to the event of a node that was elected or has lost its leader, and logs it. The winner of an election
 * knows best why it campaigned, so the other members do not repeat the cause when they learn of that winner. */
static void add_election_cause(const struct conductor *c, struct event_record *r)
{
    const struct cause cause = incidents_find_election_cause(c);
    char text[CAUSE_TEXT_SIZE] = "the previous leader was lost";
    if (cause.election != ELECTION_UNKNOWN)
        cause_describe(&cause, text);
    event_copy_text(r->text, sizeof r->text, text);
    event_copy_text(r->detail, sizeof r->detail, cause_name(&cause));
    LOG_INFO(cluster_is_led_here(&c->facts.cluster) ? "Elected as leader" : "No leader is known",
             LOG_U("term", c->facts.cluster.last.term), LOG_S("cause", text));
}

static void record_leadership(struct conductor *c)
{
    const struct facts *f = &c->facts;
    const bool is_ours = cluster_is_led_here(&f->cluster);
    const char *id = is_ours ? f->opts->server_id : f->cluster.last.leader_id;
    const bool is_other_leader = strcmp(c->events.leader_id, id) != 0;

    /* An event is recorded when `state` or the leader's name changes. `state` combines the term with whether this node
     * leads. It stays 0 while no leader is known, so that a series of failed elections causes only one event. */
    uint64_t state = 0;
    if (*id != '\0')
        state = f->cluster.last.term * 2 + (is_ours ? 1 : 0);
    if (!has_changed(c, RECORDED_LEADERSHIP, state) && !is_other_leader)
        return;
    event_copy_text(c->events.leader_id, sizeof c->events.leader_id, id);

    /* A consensus worker that is starting can report a leader before it counts as up. */
    const char *text = "";
    if (!f->cluster.is_up && *id == '\0')
        text = "consensus is down";
    else if (!is_ours && strcmp(id, f->opts->server_id) == 0)
        text = "elected, but not yet confirmed by a quorum";
    struct event_record r = event_record_make(RECORDED_LEADERSHIP, id, text);
    if (*text == '\0' && (is_ours || *id == '\0'))
        add_election_cause(c, &r);
    r.code = is_ours;
    r.head = f->cluster.last.head;
    events_put(c, &r);
}

static void record_health(struct conductor *c)
{
    const struct facts *f = &c->facts;
    const struct msg_health *h = &f->node.health;
    const bool is_healthy = op_node_is_healthy(&f->node);
    if (!f->node.is_checked) {
        c->events.last_state[RECORDED_HEALTH] = 0;
        return;
    }
    /* The number that has_changed compares differs for each health check that can fail, so that a change of the
     * failure's reason causes an event. 0 means that op-node has not been checked. */
    enum { STATE_HEALTHY = 1, STATE_FIRST_REASON };
    if (!has_changed(c, RECORDED_HEALTH, is_healthy ? STATE_HEALTHY : STATE_FIRST_REASON + h->reason))
        return;
    struct event_record r = is_healthy ? event_record_make(RECORDED_HEALTH, "healthy", "")
                                       : event_record_make(RECORDED_HEALTH, "unhealthy", h->text);
    r.code = (int32_t)h->reason;
    r.head = h->unsafe_head;
    snprintf(r.detail, sizeof r.detail, "safe=%" PRIu64 " el=%" PRIu64 " peers=%" PRIu64, h->safe_head.number,
             h->el_head.number, h->peer_count);
    events_put(c, &r);
}

/* On a chain that is behind the clock, a follower's head is stale whenever its last health check is a few commits
 * old. Two events for each check would push everything else out of the history, so a stale head makes a ready node
 * unready here only if it lasts. The health event reports it at once. */
static enum ready_reason find_lasting_readiness(struct conductor *c)
{
    const struct assessment *a = &c->assessment;
    if (!assessment_has(a, COND(STALE_HEAD)))
        c->events.fresh_ns = c->facts.now_ns;
    const bool is_brief = c->facts.now_ns < c->events.fresh_ns + LIMIT_NO_BLOCK_MS * MS_NS;
    const bool was_ready = c->events.last_state[RECORDED_READY] == READY_OK + 1;
    const struct consequences others =
        conditions_evaluate(a->conditions & ~COND(STALE_HEAD), SCOPE_OPERATOR, ELIGIBILITY_NONE);
    return is_brief && was_ready && others.readiness == READY_OK ? READY_OK : a->readiness;
}

static void record_node(struct conductor *c)
{
    const struct facts *f = &c->facts;
    bool is_known = c->events.last_state[RECORDED_SEQ_SEEN] != 0, has_permit = c->sequencer.permit.state == PERMIT_HELD;
    enum node_tristate active = sequencer_state_as_tristate(f->node.sequencer);
    enum ready_reason ready = find_lasting_readiness(c);
    struct event_record r;
    if (has_changed(c, RECORDED_READY, (uint64_t)ready + 1)) {
        r = event_record_make(RECORDED_READY, "", ready_reason_texts(ready)->sentence);
        r.code = (int32_t)ready;
        events_put(c, &r);
    }
    /* Record each change of the sequencer's state, except when that state is temporarily unknown, or when the first
     * known state is idle. */
    if (active != NODE_DONT_KNOW && has_changed(c, RECORDED_SEQ_SEEN, (uint64_t)active + 1) &&
        (is_known || active == NODE_YES)) {
        r = event_record_make(RECORDED_SEQ_SEEN, "", "");
        r.code = active == NODE_YES;
        r.head = f->node.health.unsafe_head;
        events_put(c, &r);
    }
    if (has_changed(c, RECORDED_PERMIT, has_permit)) {
        r = event_record_make(RECORDED_PERMIT, "", "");
        r.code = has_permit;
        if (has_permit)
            r.head = f->cluster.last.head;
        events_put(c, &r);
    }
}

static void record_membership(struct conductor *c)
{
    const struct facts *f = &c->facts;
    char list[CLUSTER_SERVERS_MAX * (SERVER_ID_SIZE + 16)] = "";
    size_t used = 0;
    if (!f->cluster.view_valid || !has_changed(c, RECORDED_MEMBERSHIP, f->cluster.view.membership_version))
        return;
    for (unsigned i = 0; i < f->cluster.view.server_count; i++) {
        const struct page_server *s = &f->cluster.view.servers[i];
        const char *non_voter = s->is_replica != 0 ? "replica" : "standby";
        int n = snprintf(list + used, sizeof list - used, "%s%s %s", i > 0 ? ", " : "", s->id,
                         s->suffrage == SUFFRAGE_VOTER ? "voter" : non_voter);

        used += n > 0 ? (size_t)n : 0;
    }
    struct event_record r = event_record_make(RECORDED_MEMBERSHIP, "", "");
    r.count = f->cluster.view.membership_version;
    event_copy_text(r.detail, sizeof r.detail, list);
    events_put(c, &r);
}

static void record_contacts(struct conductor *c)
{
    struct contact_change changes[CLUSTER_SERVERS_MAX];
    unsigned count = contacts_check(&c->contacts, &c->facts.cluster, c->facts.now_ns, changes);
    for (const struct contact_change *n = changes; n < changes + count; n++) {
        struct event_record r = event_record_make(RECORDED_CONTACT, n->member->id, "");
        const struct log_attr peer = LOG_S("peer", n->member->id), address = LOG_S("address", n->member->addr);
        r.code = !n->is_unreachable;
        r.duration_us = n->silence_ns / 1000;
        events_put(c, &r);
        if (n->is_unreachable)
            LOG_WARN("Another conductor is unreachable", peer, address, LOG_U("silent_ms", n->silence_ns / MS_NS));
        else
            LOG_INFO("Another conductor is reachable again", peer, address, LOG_U("silent_ms", n->silence_ns / MS_NS));
    }
}

static void log_clock(struct conductor *c)
{
    const struct clock_check *clock = &c->facts.clock;
    if (clock->stays_wrong == c->events.is_clock_wrong)
        return;
    c->events.is_clock_wrong = clock->stays_wrong;
    if (!clock->stays_wrong)
        LOG_INFO("This machine's clock agrees with its peers again");
    else
        LOG_WARN("This machine's clock disagrees with its peers. Until it is corrected, health checks ignore the age "
                 "of blocks",
                 LOG_I("ahead_ms", clock->offset_ms));
}

/* Logs when a new single-node cluster begins to wait for its turn to start the sequencer (WAIT_TURN). Turns keep
 * several such clusters from starting simultaneously. Without this message, an operator who has just resumed the node
 * would expect blocks immediately. */
static void log_turn(struct conductor *c)
{
    bool waits = c->wait.reason == WAIT_TURN;
    if (waits && !c->events.waits_for_turn)
        LOG_INFO(
            "Delaying the sequencer start to avoid split brain, in case other servers have also formed a new cluster",
            LOG_U("seconds", saturating_sub(c->wait.until_ns, c->facts.now_ns) / (1000 * MS_NS) + 1));
    c->events.waits_for_turn = waits;
}

void events_note_repair(struct conductor *c, const struct msg_repair *m)
{
    struct msg_repair repair = *m;
    repair.id[sizeof repair.id - 1] = repair.text[sizeof repair.text - 1] = '\0';
    struct event_record r = event_record_make(RECORDED_REPAIR, repair.id, repair.text);
    events_put(c, &r);
}

void events_record_changes(struct conductor *c)
{
    record_leadership(c);
    record_membership(c);
    record_contacts(c);
    log_clock(c);
    events_correct_times(c);
    log_turn(c);
    record_health(c);
    record_node(c);
    incidents_record(c);
    record_holes(c);
    milestones_record_changes(c);
}

/* ---- decisions ---- */

/* Writes the inputs of a decision to `buf`. The text is stored in events, so its keys and values keep the wording of
 * earlier releases. For example, the key `order` shows the enum decide_mode, and the key `work` shows the step of the
 * sequencer operation in progress. */
static void describe_inputs(const struct conductor *c, const struct decide_input *in, char *buf, size_t size)
{
    static const char *const leaderships[LEADERSHIP_COUNT] = {"outsider", "follower", "deposed", "cut-off", "leader"};
    static const char *const modes[MODE_COUNT] = {"sequence", "pause", "shutdown", "halt", "drain"};
    static const char *const sequencers[SEQUENCER_STATE_COUNT] = {"down", "idle", "unknown", "may-run", "runs"};
    static const char *const steps[STEP_COUNT] = {"none",       "export",     "start",    "stop",
                                                  "last-block", "stop-first", "transfer", "successor"};
    static const char *const permits[PERMIT_STATUS_COUNT] = {"none", "earned", "given"};
    uint64_t block_ns = c->facts.progress.block_ns;

    snprintf(buf, size,
             "leadership=%s order=%s sequencer=%s ready=\"%s\" work=%s permit=%s last-block-ms=%" PRIu64
             " start-failures=%u%s",
             leaderships[in->leadership], modes[in->mode], sequencers[in->sequencer],
             ready_reason_texts(c->assessment.health.readiness)->sentence, steps[c->sequencer.step],
             permits[in->permit], block_ns != 0 ? (in->now_ns - block_ns) / MS_NS : 0, c->sequencer.start.failures,
             in->may_command ? "" : " healthd=down");
}

void events_note_decision(struct conductor *c, const struct decide_input *in, const struct decide_output *out)
{
    static const char *const names[DECIDE_ACTION_COUNT] = {
        [DECIDE_NOTHING] = "none",
        [DECIDE_START] = "start",
        [DECIDE_ACCEPT_RUNNING] = "adopt",
        [DECIDE_STOP] = "stop",
        [DECIDE_TRANSFER] = "hand over",
        [DECIDE_PERMIT] = "permit",
        [DECIDE_START_ON_OWN_HEAD] = "restart the sequencer",
    };
    struct event_record r = event_record_make(RECORDED_DECISION, names[out->action], out->why);

    describe_inputs(c, in, r.detail, sizeof r.detail);
    if (out->action == DECIDE_TRANSFER) {
        size_t len = strlen(r.subject);
        snprintf(r.subject + len, sizeof r.subject - len, " to %.*s", (int)(sizeof r.subject - 16),
                 in->failover.target->id);
    }
    r.head = c->facts.cluster.last.head;
    events_put(c, &r);
}

/* ---- results of sequencer operations ---- */

static const char *describe_origin(const struct conductor *c, uint32_t admin_verb)
{
    switch (admin_verb) {
    case ADMIN_TRANSFER:
    case ADMIN_TRANSFER_TO:
        return "requested by an operator";
    case ADMIN_NODE_STOP:
    case ADMIN_NODE_RESTART:
        return "an operator stops or restarts op-node";
    case ADMIN_STOP:
        return "an operator stops the conductor";
    default:
        return c->facts.controls.is_shutting_down ? "op-conductor is shutting down" : "automatic";
    }
}

static struct event_record make_outcome(const struct conductor *c, enum event_kind kind, const char *subject,
                                        const struct outcome *o)
{
    struct event_record r = event_record_make(kind, subject, o->text);
    r.code = o->rc;
    r.duration_us = (c->facts.now_ns - o->operation->begun_ns) / 1000;
    return r;
}

/* Returns the event's code for a start or stop: 0 for success, op-node's enum node_rc if that explains the failure, or
 * else -1. */
static int32_t find_sequencer_code(const struct outcome *o)
{
    if (!o->has_failed)
        return 0;
    if (o->node != NULL && o->node->rc != NODE_OK)
        return (int32_t)o->node->rc;
    return -1;
}

void events_note_sequencer(struct conductor *c, enum event_kind kind, const struct outcome *o)
{
    const struct msg_node_result *res = o->node;
    struct event_record r = make_outcome(c, kind, "", o);
    r.code = find_sequencer_code(o);
    if (res != NULL) {
        r.head = res->head;
        r.count = res->posted_count;
        snprintf(r.detail, sizeof r.detail, "op-node answered after %" PRIu64 " us%s", res->duration_us,
                 res->rc == NODE_ALREADY ? ", no change was needed" : "");
    }
    events_put(c, &r);
}

void events_note_transfer(struct conductor *c, const struct outcome *o)
{
    const char *id = o->operation->transfer.target.target_id;
    struct event_record r = make_outcome(c, RECORDED_TRANSFER, *id != '\0' ? id : "the most up-to-date voter", o);
    event_copy_text(r.detail, sizeof r.detail, describe_origin(c, o->operation->transfer.admin_verb));
    events_put(c, &r);
}

void events_note_successor(struct conductor *c, const struct outcome *o)
{
    struct event_record r = make_outcome(c, RECORDED_TAKEN_OVER, o->operation->transfer.target.target_id, o);
    events_put(c, &r);
}

/* ---- changes of the consensus head ---- */

static void add_evidence(struct event_record *r, const struct msg_head_event *m)
{
    char names[sizeof m->attesting_voters];
    struct event_evidence *e = &r->evidence;
    snprintf(names, sizeof names, "%.*s", (int)sizeof names - 1, m->attesting_voters);
    event_copy_text(e->attesting_voters, sizeof e->attesting_voters, names);
    while (e->attesting_count < CLUSTER_SERVERS_MAX && m->evidence.attesting_voters[e->attesting_count] != 0)
        e->attesting_count++;
    e->voters = m->evidence.voters;
    e->lost = m->evidence.lost;
    e->found = m->evidence.found;
    r->code = (int32_t)m->evidence.kind;
}

void events_note_head(struct conductor *c, const struct msg_head_event *m)
{
    static const char *const names[] = {
        [HEAD_CONFLICT] = "left", [HEAD_AHEAD] = "ahead", [HEAD_REWOUND] = "rewound", [HEAD_ADVANCED] = "adopted"};
    char text[TEXT_SIZE];

    /* A proposed adoption may never take effect, and the cluster's first head replaces nothing. */
    if (m->kind >= sizeof names / sizeof names[0] || m->kind == HEAD_ADOPTED ||
        (m->kind == HEAD_ADVANCED && m->log_index == 0))
        return;
    snprintf(text, sizeof text, "consensus head %" PRIu64 ", from %" PRIu64 "%s", m->head.number, m->from_number,
             m->uncertain_count != 0 ? " or earlier" : "");
    const bool is_unpublished = m->kind == HEAD_REWOUND && m->acknowledged_count + m->uncertain_count == 0;
    struct event_record r = event_record_make(RECORDED_HEAD, is_unpublished ? "withdrawn" : names[m->kind], text);
    r.head = m->block;
    r.evidence.log_index = m->log_index;
    r.evidence.is_upper_bound = m->uncertain_count != 0;
    if (m->kind == HEAD_REWOUND) {
        r.count = m->from_number - m->uncertain_count;
        r.last_number = is_unpublished ? m->head.number : m->from_number + m->acknowledged_count - 1;
    }
    if (m->evidence.kind != EVIDENCE_NONE)
        add_evidence(&r, m);
    events_put(c, &r);
}
