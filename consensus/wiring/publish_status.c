#include "consensus/wiring/publish_status.h"

#include "consensus/core/replication.h"
#include "consensus/entries/feature_level.h"
#include "consensus/entries/identity.h"
#include "consensus/wiring/node.h"
#include "shared/base/clock.h"
#include "shared/base/log.h"
#include "shared/base/min_max.h"
#include "shared/shm/page_contents.h"

#include <stdio.h>
#include <string.h>

static const uint64_t suffrages[] = {
    [MEMBER_VOTER] = SUFFRAGE_VOTER, [MEMBER_NON_VOTER] = SUFFRAGE_NONVOTER, [MEMBER_SPARE] = SUFFRAGE_STAGING};

/* Returns the time since the last message of any kind from the member, or UINT64_MAX if there was none. */
static uint64_t find_contact_age_ms(const struct core *core, uint64_t id, uint64_t now_ms)
{
    const uint64_t contact_ms = max_u64(peers_contact_ms(core->peers, id), driver_last_contact_ms(core->driver, id));
    return contact_ms != 0 ? saturating_sub(now_ms, contact_ms) : UINT64_MAX;
}

static void fill_server(const struct node *n, const struct member *m, uint64_t now_ms, struct page_server *s)
{
    (void)identity_parse_address(m->address, s->id, s->addr);
    s->suffrage = suffrages[m->role];
    if (m->id != n->core.raft_id)
        s->contact_age_ms = find_contact_age_ms(&n->core, m->id, now_ms);
    s->is_connected = m->id == n->core.raft_id || peers_is_connected(n->core.peers, m->id);
    s->is_drained = orders_is_drained(state_orders(n->core.state), s->id);
    s->is_replica = core_is_replica(&n->core, m->id);
    s->queued_bytes = peers_queued_bytes(n->core.peers, m->id);
    s->is_placeholder = identity_is_placeholder(m);
    s->is_absent = core_view(&n->core).state == RAFT_ROLE_LEADER && m->id != n->core.raft_id &&
                   !driver_is_followed_by(n->core.driver, m->id);
    s->is_catching_up = core_view(&n->core).state == RAFT_ROLE_LEADER && m->role != MEMBER_VOTER &&
                        !driver_is_caught_up(n->core.driver, now_ms, m->id);
    s->may_have_lost_tail = driver_awaits_log_end_of(n->core.driver, m->id);
    s->level = peers_announced_level(n->core.peers, m->id);
    snprintf(s->version, sizeof s->version, "%s", peers_version(n->core.peers, m->id));
    snprintf(s->refusal, sizeof s->refusal, "%s", peers_refusal(n->core.peers, m->id));
    if (!peers_get_status_report(n->core.peers, m->id, now_ms, &s->report, &s->report_age_ms))
        s->report_age_ms = UINT64_MAX;
}

static void fill_servers(const struct node *n, const struct driver_view *view, struct page_consensus *page)
{
    uint64_t now_ms = clock_mono_ms();
    struct replication_report replication;
    replication_get_report(&n->core, now_ms, &replication);
    page->membership_version = view->membership->index;
    page->server_count = view->membership->count;
    for (unsigned i = 0; i < view->membership->count; i++) {
        const struct member *m = &view->membership->members[i];
        fill_server(n, m, now_ms, &page->servers[i]);
        page->servers[i].replication = replication_find_member(&replication, m->id);
        if (m->id == view->leader_id) {
            memcpy(page->leader_id, page->servers[i].id, sizeof page->leader_id);
            memcpy(page->leader_addr, page->servers[i].addr, sizeof page->leader_addr);
        }
    }
}

static void fill_retention(const struct node *n, struct page_consensus *page)
{
    page->retained_count = retained_count(&n->core, &n->backfill);
    page->replay_depth = retained_replay_depth(&n->core, &n->backfill);
    page->retained_bytes =
        retained_is_on_disk(&n->core) ? n->backfill.retained.disk.block_bytes : window_bytes(&n->core.state->window);
    page->retained_limit_bytes =
        retained_is_on_disk(&n->core) ? n->backfill.retained.disk.cap_bytes : n->core.config.window_bytes;
    page->index_is_capped = retained_index_is_capped(&n->core, &n->backfill);
    page->retained_is_capped = retained_is_capped(&n->core, &n->backfill) || page->index_is_capped != 0;
    page->copies = n->backfill.copies.result;
    if (page->copies.awaited_id != 0)
        core_server_name(&n->core, page->copies.awaited_id, page->awaited_member);
    page->retained_damaged_total = n->backfill.retained.disk.damaged_total;
    page->quarantine_bytes = n->backfill.retained.disk.quarantine_bytes;
    memcpy(page->quarantines, block_index_quarantines(state_block_index(n->core.state)), sizeof page->quarantines);
}

void publish_page(struct node *n)
{
    const struct driver_view view = core_view(&n->core);
    const struct block_id *head = state_head(n->core.state);
    const struct rewind *rewind = &n->rewind;
    const struct chain_id *stored_chain =
        /* The page prefers this chain ID to the one in the status reports, which is unknown until they arrive. */
        block_index_chain_id(state_block_index(n->core.state));
    const size_t used_bytes = page_consensus_bytes(view.membership->count);
    struct page_consensus page; /* No initializer, which would also clear the unused server slots. */
    memset(&page, 0, used_bytes);
    page.state = view.state;
    page.leader_ready = view.leader_ready;
    page.term = view.term;
    page.lease_end_ms = n->publisher.lease_end_ms = driver_lease_end_ms(n->core.driver);
    page.election_timeout_ms = n->core.config.election_timeout_ms;
    page.transferring = view.transferring;
    page.relay_opens_ms = max_u64(last_block_relay_opens_ms(&n->last_blocks.for_transfer, view.term),
                                  last_block_relay_opens_ms(&n->last_blocks.for_membership, view.term));
    page.shadow = shadow_find_state(&n->core, &n->shadow, NULL);
    page.missing_blocks = shadow_count_missing_blocks(&n->core);
    page.head_changed_ms = n->core.head_changed_ms;
    page.built_term = n->core.built_term;
    page.built_first = n->core.built_first;
    page.head_runs = n->core.head_runs;
    page.burst_ms = n->core.head_changed_ms - n->core.burst_began_ms;
    page.commit_index = view.commit_index;
    page.applied_index = view.applied_index;
    page.last_index = view.last_index;
    page.lost_tail_index = view.lost_index;
    page.is_unchecked_copy = view.is_unchecked_copy;
    page.durable_index = view.durable_index;
    page.first_index = view.first_index;
    page.snapshot_index = view.snapshot_index;
    page.elections_total = view.elections;
    page.rewinds_total = n->rewind.rewinds_total;
    page.rewound_blocks_total = n->rewind.rewound_blocks_total;
    if (rewind->verdict.evidence.kind == EVIDENCE_REFUSED)
        page.refused = rewind->verdict.evidence.lost;
    page.recovery = n->rewind.recovery.advice;
    page.marks = block_index_marks(state_block_index(n->core.state));
    const struct epoch *safe_epoch = block_index_epoch_of(state_block_index(n->core.state), page.marks.safe);
    if (safe_epoch != NULL)
        page.safe_mark_origin = safe_epoch->origin;
    page.lacks_origins = block_index_lacks_origins(state_block_index(n->core.state));
    page.mismatches_total = n->mismatches_total;
    page.chain = *(chain_id_is_known(stored_chain) ? stored_chain : &rewind->chain);
    page.head_position = rewind->head_position;
    page.assessed_head = rewind->assessed_head;
    if (rewind->head_position == POSITION_ON_ORPHANED && rewind->verdict.reason == REWIND_L1_REORG)
        page.last_good = rewind->verdict.head;
    fill_retention(n, &page);
    page.commits_total = n->commits.ok_total;
    page.commits_failed_total = n->commits.failed_total;
    page.future_blocks_total = n->commits.future_total;
    page.last_commit_us = n->commits.last_us;
    page.last_commit_number = n->commits.last_number;
    page.last_commit_timestamp = n->commits.last_timestamp;
    page.window_count = window_count(&n->core.state->window);
    page.window_bytes = window_bytes(&n->core.state->window);
    page.disk_bytes = storage_disk_bytes(n->core.storage);
    page.disk_ms = driver_disk_ms(n->core.driver, clock_mono_ms());
    page.certificate_expires_s = (uint64_t)n->certificates.validity.expire_s;
    page.expires_with_ca = n->certificates.validity.expires_with_ca;
    page.certificate_renewal_s = (uint64_t)n->certificates.validity.renewal_s;
    page.is_ca_due_first = n->certificates.validity.is_ca_due_first;
    page.tls_refused_total = peers_tls_refused_total(n->core.peers);
    page.level = core_level(&n->core);
    page.highest_level = LEVEL_HIGHEST;
    page.halt = orders_find_published_halt(&n->core);
    page.withholds_blocks = orders_withhold_blocks(&n->core, &n->halts);
    page.is_batcher_stopped = orders_stop_batcher(&n->core);
    page.is_forced = storage_former_members(n->core.storage) != NULL;
    page.outside_head = outside_watch_find_published(&n->core, &n->halts.outside);
    page.other_cluster = halt_superseded_find_published(&n->core, &n->superseded);
    page.are_all_paused = n->halts.pauses.are_all_paused;
    const struct order_command *last = &state_orders(n->core.state)->last;
    if (last->verb == ORDER_VERB_IN_CHARGE || last->verb == ORDER_VERB_GO_IN_CHARGE)
        memcpy(page.cancelled_switch, last->text, sizeof page.cancelled_switch);
    page.head_valid = head != NULL;
    uint64_t now_ns = clock_mono_ns();
    if (head != NULL)
        page.head = *head;
    if (core_cluster_is_established(&n->core))
        memcpy(page.cluster_id, storage_identity(n->core.storage)->cluster_id, sizeof page.cluster_id);
    memcpy(page.self_addr, n->core.advertised, sizeof page.self_addr);
    page.non_member_reason = n->formation.non_member_reason.code;
    memcpy(page.non_member_text, n->formation.non_member_reason.text, sizeof page.non_member_text);
    fill_servers(n, &view, &page);
    page_publish_part(n->worker.page, &page, used_bytes, now_ns);
    n->publisher.page_ns = n->publisher.beat_ns = now_ns;
}

void publish_beat(struct node *n, uint64_t now_ns)
{
    page_beat(n->worker.page, now_ns);
    n->publisher.beat_ns = now_ns;
}

void publish_leadership(struct node *n)
{
    struct publisher *p = &n->publisher;
    struct driver_view view = core_view(&n->core);
    const struct storage_identity *identity = storage_identity(n->core.storage);
    const struct block_id *head = state_head(n->core.state);
    /* After force-new-cluster, the former members may run their old cluster where this node does
     * not reach them. Until a member is added, the supervisor is therefore
     * told that the old cluster may still exist. */
    bool is_forced_and_alone = identity->is_forced && view.membership->count == 1;
    struct msg_leadership now = {
        .state = view.state,
        .leader_ready = view.leader_ready,
        .term = view.term,
        .is_operator_choice = view.by_operator,
        .election_cause = view.election_cause,
        .fresh_bootstrap = identity->fresh_bootstrap,
        .other_cluster = n->other_cluster == OTHER_CLUSTER_NONE && is_forced_and_alone ? OTHER_CLUSTER_UNREACHABLE
                                                                                       : n->other_cluster,
        .is_contested = n->is_contested,
        .is_unstarted = n->core.config.listed.count > 0 && !core_has_blocks(&n->core),
        .has_built = view.leader_ready && n->core.built_term == view.term,
        .has_blocks = core_has_blocks(&n->core),
        .halt_drain = orders_for_member(state_orders(n->core.state), n->core.raft_id, n->core.config.common.server_id),
        .head_valid = head != NULL};
    now.halt_drain.shadow_mode = n->shadow.state.mode;
    core_server_name(&n->core, view.leader_id, now.leader_id);
    if (p->sent_once && memcmp(&now, &p->sent, sizeof now) == 0)
        return;
    if (!p->sent_once || now.state != p->sent.state || strcmp(now.leader_id, p->sent.leader_id) != 0)
        LOG_INFO("Raft state", LOG_B("leader", now.state == RAFT_ROLE_LEADER), LOG_U("term", now.term),
                 LOG_S("leader_id", now.leader_id));
    p->sent = now;
    p->sent_once = true;
    if (head != NULL)
        now.head = *head;
    core_send_supervisor(&n->core, MSG_LEADERSHIP, 0, &now, -1);
}

void publish_forget_leadership(struct node *n)
{
    n->publisher.sent_once = false;
}
