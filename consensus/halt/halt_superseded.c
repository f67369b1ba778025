#include "consensus/halt/halt_superseded.h"

#include "consensus/core/core.h"
#include "shared/base/clock.h"
#include "shared/base/time_limits.h"

#include <endian.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

_Static_assert(CLUSTER_NAME_BYTES == sizeof(uint64_t), "a status report holds the public half of a cluster ID");

/* Without a consensus head, the result is so high that no cluster supersedes this one. Such a cluster commits only
 * above its members' heads, and the supervisor's fence guards its start. */
static uint64_t own_height(const struct core *core)
{
    const uint64_t height = core_known_height(core);
    return height != 0 ? height : UINT64_MAX;
}

static uint64_t commit_span_ms(const struct superseded_state *s)
{
    return superseded_commit_span_ms(s->block_ms != 0 ? s->block_ms : DEFAULT_BLOCK_TIME_MS, s->late_ms);
}

/* ---- evidence ---- */

void halt_superseded_on_hello(const struct core *core, struct superseded_state *s, const struct frame_hello *hello)
{
    const struct chain_id *chain = core_known_chain(core);
    /* Before a forced cluster is resumed, the old cluster makes it refuse the resume. A halt would add nothing. */
    if (!chain_id_is_known(chain) || !chain_id_is_known(&hello->chain) || chain_id_differs(chain, &hello->chain) ||
        storage_identity(core->storage)->fresh_bootstrap)
        return;
    struct other_cluster_report other = {.height = hello->formation.height,
                                         .is_forced = (hello->features & FEATURE_FORCED) != 0};
    /* Forcing a node commits the last block of its log, which its old cluster may never have committed. */
    if (other.is_forced != 0 && other.height > 0)
        other.height--;
    memcpy(&other.id, hello->cluster_id, sizeof other.id);
    other.id = le64toh(other.id);
    snprintf(other.name, sizeof other.name, "%s", hello->name);
    superseded_note_cluster(&s->rule, &other, true, clock_boot_ms());
    /* A hypervisor may stop all clocks of a paused machine. Such a freeze shows only in that the server seems to have
     * been a member a moment ago, and yet has had the time to commit blocks in another cluster. */
    const uint64_t contact_ms = peers_contact_ms(core->peers, hello->raft_id);
    if (other.is_forced == 0 && other.height > own_height(core) && contact_ms != 0 &&
        clock_mono_ms() < contact_ms + LIMIT_ABSENCE_MS)
        superseded_note_stop(&s->rule);
}

void halt_superseded_on_status_report(const struct core *core, struct superseded_state *s,
                                      struct msg_status_report *report)
{
    const struct other_cluster_report *other = superseded_find_to_report(&s->rule, own_height(core), clock_boot_ms());
    s->block_ms = report->block_ms;
    s->late_ms = report->late_ms;
    if (other != NULL)
        report->split_brain.other_cluster = *other;
}

void halt_superseded_on_head(const struct core *core, struct superseded_state *s, bool is_rewind)
{
    const uint64_t height = state_head(core->state)->number + 1;
    if (is_rewind)
        superseded_note_rewind(&s->rule, height);
    else if (state_head_payload(core->state) != NULL) /* An adopted head has none, and nobody has committed it. */
        superseded_note_block(&s->rule, height, commit_span_ms(s), clock_boot_ms());
}

void halt_superseded_on_orders(const struct core *core, struct superseded_state *s, bool was_superseded)
{
    const struct orders *orders = state_orders(core->state);
    /* The text of a forced end names the loss that the operator has accepted. */
    const bool is_forced = orders->last.text[0] != '\0' && halt_superseded_find(core, s) != NULL;
    if (orders->halt.kind == HALT_ORDERED || orders->halt.kind == HALT_PAUSED)
        superseded_note_stop(&s->rule);
    else if (orders->last.verb == ORDER_VERB_END_HALT && (was_superseded || is_forced))
        superseded_note_choice(&s->rule, clock_boot_ms());
}

static bool get_recent_report(const struct core *core, uint64_t id, struct msg_status_report *ret)
{
    uint64_t age_ms;
    return peers_get_status_report(core->peers, id, clock_mono_ms(), ret, &age_ms) && age_ms <= LIMIT_REPORT_AGE_MS;
}

/* The leader may be the one member that does not reach the other cluster. */
static void read_members_reports(const struct core *core, struct superseded_state *s, uint64_t now_ms)
{
    const struct membership *all = core_membership(core);
    for (const struct member *m = all->members; m < all->members + all->count; m++) {
        struct msg_status_report report;
        if (m->id != core->raft_id && get_recent_report(core, m->id, &report) &&
            report.split_brain.other_cluster.height != 0)
            superseded_note_cluster(&s->rule, &report.split_brain.other_cluster, false, now_ms);
    }
}

/* ---- asking the members' addresses ---- */

static void on_answer(void *ctx, int rc, const struct frame_hello *hello, const char *text)
{
    struct address_question *q = ctx;
    (void)text;
    q->probe = NULL;
    /* A failure is no answer. The conductor there may be restarting, or this machine's network may not be up yet. */
    q->retry_ms = clock_boot_ms() + LIMIT_RETRY_MS;
    if (rc == 0 || q->retry_ms >= q->deadline_ms)
        q->deadline_ms = 0;
    if (rc != 0 || !identity_has_cluster(hello->cluster_id))
        return;
    if (!identity_is_same_cluster(hello->cluster_id, storage_identity(q->core->storage)->cluster_id)) {
        halt_superseded_on_hello(q->core, q->owner, hello);
        return;
    }
    superseded_note_answer(&q->owner->rule, hello->formation.height, hello->committing_ms, clock_boot_ms());
    if ((hello->features & FEATURE_COMMITTING_MS) == 0)
        q->earlier_release_id = hello->raft_id;
}

void halt_superseded_close(struct superseded_state *s)
{
    for (struct address_question *q = s->questions; q < s->questions + CLUSTER_SERVERS_MAX; q++) {
        peer_probe_cancel(q->probe);
        *q = (struct address_question){0};
    }
}

static void open_questions(const struct core *core, struct superseded_state *s, uint64_t now_ms)
{
    const struct membership *all = core_membership(core);
    halt_superseded_close(s);
    if (!core_has_blocks(core))
        return;
    for (unsigned i = 0; i < all->count; i++) {
        struct address_question *q = &s->questions[i];
        char name[SERVER_ID_SIZE], host_port[SERVER_ADDR_SIZE];
        if (identity_parse_address(all->members[i].address, name, host_port) != 0 ||
            strcmp(name, core->config.common.server_id) == 0)
            continue;
        *q = (struct address_question){.core = core, .owner = s, .deadline_ms = now_ms + LIMIT_ASK_ADDRESS_MS};
        memcpy(q->host_port, host_port, sizeof q->host_port);
    }
}

/* Starts the attempts that are due, and returns whether any question is still open. */
static bool ask_members(const struct core *core, struct superseded_state *s, uint64_t now_ms)
{
    bool is_any_open = false;
    for (struct address_question *q = s->questions; q < s->questions + CLUSTER_SERVERS_MAX; q++) {
        if (q->probe == NULL && now_ms >= q->retry_ms && now_ms < q->deadline_ms)
            q->probe = peer_probe_start(core->peers, q->host_port, q->deadline_ms - now_ms, on_answer, q);
        is_any_open = is_any_open || q->probe != NULL || now_ms < q->deadline_ms;
    }
    return is_any_open;
}

/* A rolling upgrade must neither wait nor halt the chain. If the leader's release does not answer whether the cluster
 * is committing, its first report of a running sequencer therefore stands in. After a freeze, that report may be an old
 * one from the socket. */
static void read_earlier_leader(const struct core *core, struct superseded_state *s, uint64_t now_ms)
{
    const uint64_t leader_id = core_view(core).leader_id;
    for (struct address_question *q = s->questions; q < s->questions + CLUSTER_SERVERS_MAX; q++) {
        struct msg_status_report report;
        if (leader_id == 0 || q->earlier_release_id != leader_id || s->rule.was_frozen ||
            !get_recent_report(core, leader_id, &report) || report.sequencing == 0)
            continue;
        q->earlier_release_id = 0;
        superseded_note_answer(&s->rule, 0, commit_span_ms(s), now_ms);
    }
}

static void track_presence(struct core *core, struct superseded_state *s, uint64_t now_ms)
{
    const enum presence before = s->rule.presence;
    struct presence_input in = {.now_ms = now_ms,
                                .height = core_known_height(core),
                                .has_leader = core_view(core).leader_id != 0,
                                .awaits_answer = ask_members(core, s, now_ms)};
    while (superseded_advance(&s->rule, &in)) {
        open_questions(core, s, now_ms);
        in.awaits_answer = ask_members(core, s, now_ms);
        core_mark_dirty(core);
    }
    if (s->rule.presence != before)
        core_mark_dirty(core);
    core_set_doubt(core, superseded_doubt_from_ms(&s->rule));
    peers_set_committing(core->peers, superseded_committing_ms(&s->rule, now_ms));
}

/* ---- the halt ---- */

static void propose_halt(struct core *core, const struct other_cluster_report *other)
{
    struct orders scratch, orders = *core_find_newest_orders(core, &scratch);
    struct order_command command = {.verb = ORDER_VERB_HALT, .by = HALT_BY_SUPERSEDED};
    uint64_t index, term;
    snprintf(command.text, sizeof command.text,
             "%.64s is in another cluster, which has committed block %" PRIu64
             ". A resume would fork the chain after block %" PRIu64,
             other->name, other->height - 1, own_height(core) - 1);
    if (orders_apply(&orders, &command, clock_wall_ms()) == ORDER_APPLIED)
        (void)core_propose_orders(core, &orders, &index, &term);
}

const struct other_cluster_report *halt_superseded_find(const struct core *core, const struct superseded_state *s)
{
    return superseded_find(&s->rule, own_height(core), clock_boot_ms());
}

void halt_superseded_review(struct core *core, struct superseded_state *s)
{
    const uint64_t now_ms = clock_boot_ms();
    read_members_reports(core, s, now_ms);
    read_earlier_leader(core, s, now_ms);
    track_presence(core, s, now_ms);
    /* The end of a halt may be an operator's choice of this cluster, which counts only once its entry is applied. */
    if (s->rule.heard_count == 0 || state_orders(core->state)->halt.kind == HALT_ORDERED)
        return;
    const struct other_cluster_report *other = halt_superseded_find(core, s);
    if (other != NULL && core_check_leader(core) == 0 && core_view(core).leader_ready)
        propose_halt(core, other);
}

struct other_cluster_report halt_superseded_find_published(const struct core *core, const struct superseded_state *s)
{
    const struct other_cluster_report *other = superseded_find_to_show(&s->rule, own_height(core), clock_boot_ms());
    return other != NULL ? *other : (struct other_cluster_report){0};
}
