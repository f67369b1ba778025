/* Encodes the shared pages as the results of conductor_status and conductor_clusterMembership.
 * rpcd/methods/descriptions.toml describes the fields.
 *
 * The JSON keys are public, and some differ from the terms in the code: "record" is the status report, "fitness" the
 * rank inputs, "ability" the eligibility, "kept" the retained payloads, "handover" a transfer, "trouble" a client
 * fault, and "outside" the reason for not being a member. */
#include "rpcd/status/batcher_json.h"
#include "rpcd/status/flashblocks.h"
#include "rpcd/status/heads.h"
#include "rpcd/status/outlook_json.h"
#include "rpcd/status/proxy_polls.h"
#include "rpcd/status/recovery_json.h"
#include "rpcd/status/shadow_status.h"
#include "rpcd/status/status.h"
#include "rpcd/status_reader/conductor_status.h"
#include "rpcd/status_reader/status_names.h"

#include "shared/base/clock.h"
#include "shared/base/min_max.h"
#include "shared/payload/hex.h"
#include "shared/proto/ready_reason.h"
#include "shared/proto/wait_reason.h"

#include <inttypes.h>
#include <string.h>

void status_put_block(struct text *out, const struct block_id *b)
{
    char hex[2 * HASH_SIZE];
    hex_encode(b->hash, HASH_SIZE, hex);
    text_put(out, "{\"number\":%" PRIu64 ",\"hash\":\"0x%.*s\"}", b->number, (int)sizeof hex, hex);
}

static void put_block(struct text *out, bool is_known, const struct block_id *b)
{
    if (is_known && heads_is_known(b))
        status_put_block(out, b);
    else
        text_put(out, "null");
}

static const char *bool_text(bool b)
{
    return b ? "true" : "false";
}

static const char *tristate_text(bool is_known, uint32_t t)
{
    return !is_known || t == NODE_DONT_KNOW ? "null" : bool_text(t == NODE_YES);
}

const char *status_child_name(unsigned child)
{
    static const char *const names[CHILD_COUNT] = {
        [CHILD_CONSENSUS] = "consensus", [CHILD_HEALTHD] = "healthd", [CHILD_RPCD] = "rpcd",
        [CHILD_RELAY] = "relay",         [CHILD_NODE] = "op-node",
    };
    return child < CHILD_COUNT ? names[child] : "unknown";
}

static void put_chain(struct text *o, const struct chain_id *c)
{
    char hex[2 * HASH_SIZE];
    hex_encode(c->genesis, HASH_SIZE, hex);
    if (chain_id_is_known(c))
        text_put(o, ",\"chain\":{\"l1_id\":%" PRIu64 ",\"l2_id\":%" PRIu64 ",\"genesis\":\"0x%.*s\"}", c->l1_id,
                 c->l2_id, (int)sizeof hex, hex);
    else
        text_put(o, ",\"chain\":null");
}

static void put_facts(struct text *o, const struct page_consensus *p, const struct page_server *s)
{
    const struct chain_facts *f = &s->report.facts;
    const struct endpoint_lag lag = heads_endpoint_lag(p, s);
    put_chain(o, &f->chain);
    if (f->node_id != 0)
        text_put(o, ",\"node_id\":\"%016" PRIx64 "\"", f->node_id);
    else
        text_put(o, ",\"node_id\":\"\"");
    text_put(o, ",\"l1_endpoint\":{\"state\":\"%s\",\"chain_id\":%" PRIu64 ",\"lag\":%" PRIu64 ",\"head\":",
             status_name_of(NAMES_OF_ENDPOINT, f->endpoint_state), f->endpoint_id, lag.blocks);
    put_block(o, f->endpoint_state == L1_ENDPOINT_OK, &f->endpoint.head);
    text_put(o, ",\"lag_s\":%" PRIu64 ",\"quota_code\":%" PRId64 "}", lag.seconds, s->report.endpoint.quota_code);
}

static void put_rank_inputs(struct text *o, const struct msg_status_report *r)
{
    const struct rank_inputs *f = &r->rank_inputs;
    const char *comma = "";
    if (f->eligibility == ELIGIBILITY_UNREPORTED) {
        text_put(o, ",\"fitness\":null,\"disk_ms\":null");
        return;
    }
    text_put(o, ",\"fitness\":{\"ability\":\"%s\",\"failures\":%u,\"failing\":[",
             status_name_of(NAMES_OF_ELIGIBILITY, f->eligibility), f->failures);
    for (uint32_t reason = HEALTH_OK + 1; reason < HEALTH_REASON_COUNT; reason++) {
        if ((f->failing & HEALTH_BIT(reason)) == 0)
            continue;
        text_put(o, "%s\"%s\"", comma, status_name_of(NAMES_OF_HEALTH, reason));
        comma = ",";
    }
    text_put(o, "],\"is_behind\":%s,\"l1_timestamp\":%" PRIu64 "},\"disk_ms\":%" PRIu64, bool_text(f->is_behind != 0),
             f->l1_timestamp, r->disk_ms);
}

static void put_failover(struct text *o, const struct page_consensus *p, const struct page_server *s)
{
    const struct failover_report *f = &s->report.failover;
    text_put(o, ",\"failover\":{\"timeouts\":%" PRIu64 ",\"gossip\":\"%s\",\"suspected\":%s,\"empty_blocks\":%" PRIu64,
             heads_timeouts(p, s), status_name_of(NAMES_OF_GOSSIP, heads_gossip(p, s)),
             bool_text(f->suspected_term != 0), f->empty_blocks);
    text_put(o, ",\"unpublished\":%s,\"misses\":%u", bool_text(s->report.has_published_nothing != 0),
             s->report.attempt.misses);
    text_put(o, ",\"last_received\":%" PRIu64, s->report.holes.last_received);
    const bool has_rounds = attempt_report_is_sent(&s->report.attempt);
    text_put(o, ",\"attempt\":\"%s\",\"no_peers\":%s,\"lacks_quorum\":%s}",
             has_rounds ? status_name_of(NAMES_OF_ATTEMPT, heads_attempt(p, s)) : "unknown",
             bool_text(s->report.attempt.has_no_peers != 0), bool_text(s->report.attempt.lacks_quorum != 0));
}

static void put_status_report(struct text *o, const struct page_consensus *p, const struct page_server *s)
{
    if (s->report_age_ms == UINT64_MAX) {
        text_put(o, "null");
        return;
    }
    text_put(o, "{\"age_ms\":%" PRIu64 ",\"ready_reason\":\"%s\",\"paused\":%s,\"sequencing\":%s,\"unsafe_head\":",
             s->report_age_ms, ready_reason_texts(status_report_readiness(&s->report, s->replication.lag_ms))->name,
             bool_text(s->report.paused != 0), bool_text(s->report.sequencing != 0));
    put_block(o, true, &s->report.unsafe_head);
    text_put(o, ",\"safe_head\":");
    put_block(o, true, &s->report.safe_head);
    text_put(o, ",\"derived_number\":%" PRIu64, heads_derived_number(&s->report));
    put_facts(o, p, s);
    put_rank_inputs(o, &s->report);
    put_failover(o, p, s);
    outlook_put_member(o, &s->report.outlook, clock_wall_ms() / 1000);
    text_put(o, ",\"consensus_client_version\":\"%s\",\"execution_client_version\":\"%s\"",
             s->report.versions.consensus, s->report.versions.execution);
    text_put(o, ",\"unpolled\":%s", bool_text(proxy_polls_omit(p, s)));
    text_put(o, ",\"veto\":\"%s\"", status_name_of(NAMES_OF_VETO, s->report.split_brain.veto));
    text_put(o, ",\"applied_index\":%" PRIu64, s->report.applied_index);
    text_put(o, ",\"slow_commit_ms\":%" PRIu32 ",\"commits_time_out\":%s", s->report.replication.slow_commits.took_ms,
             bool_text(s->report.replication.slow_commits.has_timed_out != 0));
    text_put(o, ",\"wall_ms\":%" PRIu64 ",\"priority\":%" PRIu64 "}", s->report.wall_ms, s->report.priority);
}

/* Opens a member's JSON object with the fields that conductor_status and conductor_clusterMembership share. The caller
 * closes the object. */
static void put_server(struct text *o, const struct page_server *s, bool is_first)
{
    text_put(o, "%s{\"id\":", is_first ? "" : ",");
    text_add_json(o, s->id);
    text_put(o, ",\"addr\":");
    text_add_json(o, s->addr);
    text_put(o, ",\"suffrage\":%" PRIu64, s->suffrage);
}

static void put_replication(struct text *o, const struct member_replication *r)
{
    text_put(o, ",\"log_lag_ms\":%" PRIu32 ",\"round_trip_ms\":%u,\"loss_per_10000\":%u", r->lag_ms,
             (unsigned)r->link.round_trip_ms, (unsigned)r->link.loss_per_10000);
}

static void put_servers(struct text *o, const struct page_consensus *p)
{
    text_put(o, "[");
    for (uint64_t i = 0; i < p->server_count; i++) {
        const struct page_server *s = &p->servers[i];
        put_server(o, s, i == 0);
        text_put(o, ",\"connected\":%s,\"reachable\":%s", bool_text(s->is_connected != 0),
                 bool_text(member_counts_as_reachable(s->is_connected != 0, s->contact_age_ms)));
        text_put(o, ",\"fault\":\"%s\"", status_name_of(NAMES_OF_MEMBER_FAULT, page_server_find_fault(s)));
        text_put(o, ",\"catching_up\":%s,\"replica\":%s", bool_text(s->is_catching_up != 0),
                 bool_text(s->is_replica != 0));
        text_put(o, ",\"drained\":%s,\"awaited\":%s,\"forked\":%s,\"contact_age_ms\":", bool_text(s->is_drained != 0),
                 bool_text(s->may_have_lost_tail != 0), bool_text(heads_are_forked(p, s)));
        if (s->contact_age_ms == UINT64_MAX)
            text_put(o, "null");
        else
            text_put(o, "%" PRIu64, s->contact_age_ms);
        put_replication(o, &s->replication);
        text_put(o, ",\"level\":%" PRIu64 ",\"version\":", s->level);
        text_add_json(o, s->version);
        text_put(o, ",\"refusal\":");
        text_add_json(o, s->refusal);
        text_put(o, ",\"refusal_reason\":\"%s\",\"record\":",
                 reason_name(reason_from_text(REASON_OF_MEMBERSHIP, s->refusal)));
        put_status_report(o, p, s);
        text_put(o, "}");
    }
    text_put(o, "]");
}

bool status_put_membership(const struct status *s, struct text *out)
{
    struct page_consensus page;
    if (!status_read_consensus_any_age(s, &page))
        return false;
    text_put(out, "{\"servers\":[");
    for (uint64_t i = 0; i < page.server_count; i++) {
        put_server(out, &page.servers[i], i == 0);
        /* Without replicas, the result is exactly that of the Go op-conductor. */
        text_put(out, "%s}", page.servers[i].is_replica != 0 ? ",\"replica\":true" : "");
    }
    text_put(out, "],\"version\":%" PRIu64 "}", page.membership_version);
    return true;
}

static void put_wait_reason(struct text *o, uint64_t reason)
{
    const struct wait_reason_texts *words = wait_reason_texts(reason);
    if (words == wait_reason_texts(WAIT_NONE))
        text_put(o, ",\"waits_for\":null,\"waits_for_text\":\"\"");
    else
        text_put(o, ",\"waits_for\":\"%s\",\"waits_for_text\":\"%s\"", words->name, words->phrase);
}

static void put_supervisor(struct text *o, const struct page_supervisor *p, bool is_known, const struct halt *halt)
{
    text_put(o,
             ",\"overridden\":%s,\"paused\":%s,\"stopped\":%s,\"active\":%s,\"healthy\":%s,\"ready_reason\":\"%s\""
             ",\"certificates_refused\":%s,\"last_handover_us\":%" PRIu64 ",\"last_handover_wall_ms\":%" PRIu64
             ",\"children\":[",
             bool_text(p->overridden != 0), bool_text(p->paused != 0), bool_text(p->stopped != 0),
             bool_text(is_known && status_is_active(p, halt)), bool_text(p->healthy != 0),
             ready_reason_texts(is_known ? p->ready_reason : READY_UNKNOWN)->name,
             bool_text(p->certificates_refused != 0), p->last_takeover_us, p->last_takeover_wall_ms);
    for (unsigned i = 0; i < CHILD_COUNT; i++) {
        const struct page_child *c = &p->children[i];
        if (!status_has_child(p, i))
            continue;
        text_put(o, "%s{\"name\":\"%s\",\"state\":\"%s\",\"pid\":%u,\"incarnation\":%u,\"restarts\":%u,\"failures\":%u",
                 i > 0 ? "," : "", status_child_name(i), lifecycle_state_name((enum lifecycle_state)c->state), c->pid,
                 c->incarnation, c->restarts, c->failures);
        text_put(o, ",\"uptime_ms\":%" PRIu64 "}", c->pid != 0 ? saturating_sub(clock_mono_ms(), c->spawned_ms) : 0);
    }
    text_put(o, "]");
}

static void put_health(struct text *o, const struct page_health *h, bool is_known, bool is_healthy, uint64_t now_ms)
{
    const struct msg_health *l = &h->last;
    /* healthd knows only op-node's sync status. The supervisor overrules a stale head if the commits are timely. */
    const bool is_overruled = is_healthy && l->reason == HEALTH_UNSAFE_LAG;
    const enum health_reason reason = is_overruled ? HEALTH_OK : (enum health_reason)l->reason;
    text_put(o, ",\"health_reason\":\"%s\",\"health_text\":",
             status_name_of(NAMES_OF_HEALTH, is_known ? reason : HEALTH_UNKNOWN));
    text_add_json(o, is_overruled ? "" : l->text);
    text_put(o, ",\"sequencer_active\":%s,\"conductor_enabled\":%s,\"el_syncing\":%s,\"node_head\":",
             tristate_text(is_known, l->sequencer_active), tristate_text(is_known, l->conductor_enabled),
             tristate_text(is_known, l->el_syncing));
    put_block(o, l->node_reachable != 0, &l->unsafe_head);
    text_put(o, ",\"safe_head\":");
    put_block(o, l->node_reachable != 0, &l->safe_head);
    text_put(o, ",\"safe_lag_s\":%" PRIu64 ",\"l1_head\":", heads_safe_lag_s(l));
    put_block(o, l->node_reachable != 0, &l->l1_head);
    text_put(o, ",\"l1_lag_s\":%" PRIu64, heads_l1_lag_s(l, now_ms / 1000));
}

static void put_unknown_fork(struct text *o, struct hard_fork fork, uint64_t head_time_s)
{
    if (fork.time_s == 0) {
        text_put(o, ",\"unknown_fork\":null");
        return;
    }
    fork.name[sizeof fork.name - 1] = '\0';
    text_put(o, ",\"unknown_fork\":{\"name\":");
    text_add_json(o, fork.name);
    text_put(o, ",\"time_s\":%" PRIu64 ",\"active\":%s}", fork.time_s, bool_text(head_time_s >= fork.time_s));
}

static void put_client(struct text *o, const struct msg_health *health, const struct page_supervisor *supervisor)
{
    const struct client_report *c = &health->client;
    if (c->kind == CLIENT_AUTO) {
        text_put(o, ",\"client\":null");
        return;
    }
    text_put(o,
             ",\"client\":{\"kind\":\"%s\",\"managed\":%s,\"has_engine\":%s,\"gas_limit\":%" PRIu64
             ",\"trouble\":\"%s\",\"block_bytes\":%" PRIu64 ",\"block\":",
             client_of(c->kind)->name, bool_text(supervisor->node_managed != 0), bool_text(c->has_engine != 0),
             c->gas_limit, status_name_of(NAMES_OF_CLIENT_FAULT, c->fault),
             c->fault != CLIENT_FAULT_NONE ? c->block_bytes : 0);
    put_block(o, c->fault != CLIENT_FAULT_NONE, &c->block);
    put_unknown_fork(o, c->unknown_fork, health->unsafe_timestamp);
    text_put(o, ",\"txpool\":\"%s\"", status_name_of(NAMES_OF_TXPOOL, c->txpool));
    text_put(o, ",\"engine\":\"%s\",\"first_reset\":%s,\"supernode\":%s}", status_name_of(NAMES_OF_ENGINE, c->engine),
             bool_text(c->is_in_first_reset != 0), bool_text(c->is_supernode != 0));
}

static void put_tally(struct text *o, const char *key, const struct block_tally *t)
{
    if (t->count == 0)
        text_put(o, ",\"%s\":null", key);
    else
        text_put(o, ",\"%s\":{\"count\":%" PRIu64 ",\"first\":%" PRIu64 ",\"last\":%" PRIu64 "}", key, t->count,
                 t->first, t->last);
}

static void put_copies(struct text *o, const struct page_consensus *p)
{
    put_tally(o, "below_quorum", &p->copies.scarce);
    text_put(o, ",\"fewest_voters\":%" PRIu64, p->copies.fewest_voters);
    put_tally(o, "unavailable", &p->copies.unavailable);
    put_tally(o, "awaited", &p->copies.awaited);
    text_put(o, ",\"awaited_member\":");
    text_add_json(o, p->awaited_member);
}

static void put_consensus(struct text *o, const struct page_consensus *p, bool is_fresh)
{
    static const uint8_t no_cluster[sizeof p->cluster_id];
    char hex[2 * sizeof p->cluster_id];
    text_put(o,
             ",\"role\":\"%s\",\"term\":%" PRIu64 ",\"commit_index\":%" PRIu64 ",\"applied_index\":%" PRIu64
             ",\"last_index\":%" PRIu64 ",\"lost_index\":%" PRIu64
             ",\"unchecked_copy\":%s,\"leader_ready\":%s,\"transferring\":%s,\"leader\":{\"id\":",
             is_fresh ? status_name_of(NAMES_OF_ROLE, p->state) : "unknown", p->term, p->commit_index, p->applied_index,
             p->last_index, p->lost_tail_index, bool_text(p->is_unchecked_copy != 0), bool_text(p->leader_ready != 0),
             bool_text(p->transferring != 0));
    text_add_json(o, p->leader_id);
    text_put(o, ",\"addr\":");
    text_add_json(o, p->leader_addr);
    text_put(o, "},\"unsafe_head\":");
    put_block(o, p->head_valid != 0, &p->head);
    text_put(o, ",\"refused_block\":");
    put_block(o, true, &p->refused);
    text_put(o, ",\"outside\":");
    text_add_json(o, p->non_member_text);
    text_put(o, ",\"outside_reason\":\"%s\",\"majority_head\":", reason_name(p->non_member_reason));
    put_block(o, p->recovery.is_advised != 0, &p->recovery.head);
    text_put(o, ",\"unproven\":");
    put_block(o, p->recovery.state == RECOVERY_UNPROVEN, &p->recovery.head);
    text_put(o, ",\"last_good\":");
    put_block(o, true, &p->last_good);
    put_chain(o, &p->chain);
    text_put(o, ",\"l1_origins_unreadable\":%s", bool_text(p->lacks_origins != 0));
    text_put(o,
             ",\"kept\":{\"blocks\":%" PRIu64 ",\"bytes\":%" PRIu64 ",\"limit_bytes\":%" PRIu64
             ",\"capped\":%s,\"index_full\":%s,\"quarantine_bytes\":%" PRIu64 ",\"damaged\":%" PRIu64,
             p->retained_count, p->retained_bytes, p->retained_limit_bytes, bool_text(p->retained_is_capped != 0),
             bool_text(p->index_is_capped != 0), p->quarantine_bytes, p->retained_damaged_total);
    put_copies(o, p);
    text_put(o, "}");
    recovery_put_status(o, p);
    text_put(o, ",\"level\":%" PRIu64 ",\"highest_level\":%" PRIu64, p->level, p->highest_level);
    text_put(o, ",\"election_timeout_ms\":%" PRIu64 ",\"disk_ms\":%" PRIu64, p->election_timeout_ms, p->disk_ms);
    text_put(o, ",\"certificate_expires_with_ca\":%s", bool_text(p->expires_with_ca != 0));
    text_put(o, ",\"certificate_renewal_s\":%" PRIu64 ",\"certificate_ca_due_first\":%s", p->certificate_renewal_s,
             bool_text(p->is_ca_due_first != 0));
    hex_encode(p->cluster_id, sizeof p->cluster_id, hex);
    int id_len = memcmp(p->cluster_id, no_cluster, sizeof no_cluster) == 0 ? 0 : (int)sizeof hex;
    text_put(o,
             ",\"certificate_expires_s\":%" PRIu64 ",\"commits\":%" PRIu64 ",\"last_commit_us\":%" PRIu64
             ",\"window\":{\"payloads\":%" PRIu64 ",\"bytes\":%" PRIu64 "},\"cluster_id\":\"%.*s\""
             ",\"membership_version\":%" PRIu64 ",\"servers\":",
             p->certificate_expires_s, p->commits_total, p->last_commit_us, p->window_count, p->window_bytes, id_len,
             hex, p->membership_version);
    put_servers(o, p);
}

static void put_orders(struct text *o, const struct page_consensus *p, const struct halt *h, bool withholds)
{
    const char *comma = "";
    text_put(o, ",\"drained\":[");
    for (const struct page_server *s = p->servers; s < p->servers + p->server_count; s++) {
        if (s->is_drained == 0)
            continue;
        text_put(o, "%s", comma);
        text_add_json(o, s->id);
        comma = ",";
    }
    if (h == NULL || h->kind == HALT_NONE) {
        text_put(o, "],\"halt\":null");
        return;
    }
    text_put(o, "],\"halt\":{\"kind\":\"%s\",\"wall_ms\":%" PRIu64 ",\"reason\":",
             h->kind == HALT_PAUSED ? "paused" : "ordered", h->wall_ms);
    text_add_json(o, h->reason);
    text_put(o, ",\"by\":");
    text_add_json(o, h->by);
    text_put(o, ",\"cause\":\"%s\",\"withholds\":%s}", halt_is_of_superseded_cluster(h) ? "superseded" : "operator",
             bool_text(withholds));
}

static void put_outside_head(struct text *o, const struct outside_head *head)
{
    if (!outside_head_shows_sequencer(head)) {
        text_put(o, ",\"outside_head\":null");
        return;
    }
    text_put(o, ",\"outside_head\":{\"member\":");
    text_add_json(o, head->member);
    text_put(o, ",\"has_quorum\":%s,\"block\":", bool_text(head->has_quorum != 0));
    put_block(o, true, &head->block);
    text_put(o, "}");
}

static void put_other_cluster(struct text *o, const struct other_cluster_report *other)
{
    if (other->height == 0) {
        text_put(o, ",\"other_cluster\":null");
        return;
    }
    text_put(o, ",\"other_cluster\":{\"id\":");
    text_add_json(o, other->name);
    text_put(o, ",\"head_number\":%" PRIu64 "}", other->height - 1);
}

static void put_block_age(struct text *o, const struct page_consensus *p, const struct page_health *h)
{
    const uint64_t now_ms = clock_mono_ms();
    text_put(o, ",\"head_unchanged_ms\":%" PRIu64,
             p->head_valid != 0 ? now_ms - min_u64(p->head_changed_ms, now_ms) : 0);
    if (p->head_valid != 0)
        text_put(o, ",\"last_block_age_ms\":%" PRIu64, heads_block_age_ms(p, &h->last, now_ms, clock_wall_ms()));
    else
        text_put(o, ",\"last_block_age_ms\":null");
}

void status_put_json(const struct status *s, struct text *out)
{
    struct page_consensus consensus;
    struct page_health health;
    struct page_supervisor supervisor;
    bool has_consensus = status_read_consensus(s, &consensus);
    const struct halt *halt = status_read_halt(s);
    bool has_health = status_read_health(s, &health);
    bool has_supervisor = status_read_supervisor(s, &supervisor);
    text_put(out, "{\"node\":");
    text_add_json(out, s->config->server_id);
    text_put(out, ",\"version\":");
    text_add_json(out, s->config->version);
    text_put(out, ",\"replica\":%s", bool_text(supervisor.is_replica != 0));
    put_supervisor(out, &supervisor, has_supervisor, halt);
    put_wait_reason(out, supervisor.wait_reason);
    put_health(out, &health, has_health, supervisor.healthy != 0, status_cluster_time_ms(&supervisor));
    text_put(out, ",\"below_safe_mark_s\":%" PRIu64, supervisor.below_safe_mark_s);
    const struct page_child *node = &supervisor.children[CHILD_NODE];
    const uint64_t uptime_ms = node->pid != 0 ? saturating_sub(clock_mono_ms(), node->spawned_ms) : UINT64_MAX;
    text_put(out, ",\"rereads_l1\":%s", bool_text(heads_reread_l1(&consensus, &health.last, uptime_ms)));
    put_client(out, &health.last, &supervisor);
    put_consensus(out, &consensus, has_consensus);
    text_put(out, ",\"rpc_certificate_expires_s\":%" PRIu64, s->rpc_certificate_expires_s);
    text_put(out, ",\"rpc_certificate_renewal_s\":%" PRIu64, s->rpc_certificate_renewal_s);
    failed_commits_put_json(&s->failed_commits, clock_mono_ms(), out);
    put_orders(out, &consensus, halt, status_withholds_blocks(s));
    put_outside_head(out, &consensus.outside_head);
    put_other_cluster(out, &consensus.other_cluster);
    outlook_put_cluster(out, &consensus, clock_wall_ms() / 1000);
    outlook_put_times(out, supervisor.times, &consensus);
    batcher_put_json(out, &consensus, s->config->server_id, clock_wall_ms() / 1000);
    put_block_age(out, &consensus, &health);
    text_put(out, ",\"stall_ms\":%" PRId64, status_stall_ms(&supervisor));
    text_put(out, ",\"block_time_ms\":%" PRIu64 ",\"progress_deadline_ms\":%" PRIu64, health.last.block_time_ms,
             supervisor.progress_deadline_ms);
    text_put(out, ",\"uncommitted_blocks\":%s,\"shadow\":", bool_text(supervisor.sees_uncommitted_blocks != 0));
    shadow_put_json(s, &consensus, out);
    text_put(out, ",\"flashblocks\":");
    flashblocks_put_json(s, &supervisor, out);
    text_put(out, "}");
}
