#include "rpcd/status/shadow_status.h"

#include "rpcd/status_reader/conductor_status.h"
#include "rpcd/status_reader/status_names.h"
#include "shared/base/clock.h"
#include "shared/base/manual_path.h"
#include "shared/base/min_max.h"
#include "shared/proto/ready_reason.h"
#include "shared/shm/page_members.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define FOR_EACH_SERVER(s, p)                                                                                          \
    for (const struct page_server *(s) = skip_replicas(p, (p)->servers); (s) != NULL; (s) = skip_replicas(p, (s) + 1))
#define TOKENLESS_RECENT_MS 60000
/* The block time of the fastest chains. The rollup config cannot tell, because it counts in seconds. */
#define BLOCK_TIME_MIN_MS 200
#define OBSTACLE(...) (snprintf(ret_text, TEXT_SIZE, __VA_ARGS__), true)

/* Replicas have no part in shadow mode. Returns the first other member from `s` on, or NULL. */
static const struct page_server *skip_replicas(const struct page_consensus *p, const struct page_server *s)
{
    for (; s < p->servers + p->server_count; s++)
        if (s->is_replica == 0)
            return s;
    return NULL;
}

static bool is_current(const struct page_server *s)
{
    return s->report_age_ms <= LIMIT_REPORT_AGE_MS &&
           member_counts_as_reachable(s->is_connected != 0, s->contact_age_ms);
}

static bool is_witness(const struct page_server *s)
{
    return s->report.reason == READY_WITNESS;
}

const struct page_server *shadow_find_go_leader(const struct page_consensus *p)
{
    const struct page_server *leader = NULL;
    FOR_EACH_SERVER (s, p) {
        if (!is_current(s) || s->report.shadow.go_leads == 0)
            continue;
        if (leader != NULL)
            return NULL;
        leader = s;
    }
    return leader;
}

/* A Go conductor without a member beside it could be neither paused nor kept from committing. */
static bool find_missing_conductor(const struct page_consensus *p, const char *way_out, char ret_text[TEXT_SIZE])
{
    unsigned sequencers = 0;
    FOR_EACH_SERVER (s, p) {
        if (!is_current(s))
            return OBSTACLE("%.64s does not answer%s", s->id, way_out);
        if (is_witness(s))
            continue;
        if (page_server_find_fault(s) != MEMBER_WORKS)
            return OBSTACLE("%.64s %s%s", s->id, member_describe_fault(page_server_find_fault(s)), way_out);
        sequencers++;
        if (s->report.shadow.go_state == GO_NOT_CONFIGURED)
            return OBSTACLE("%.64s runs without --shadow.go-rpc", s->id);
        if (s->report.shadow.go_state == GO_UNREACHABLE)
            return OBSTACLE("the Go conductor on %.64s does not answer%s", s->id, way_out);
    }
    FOR_EACH_SERVER (s, p)
        if (!is_witness(s) && s->report.shadow.go_members != sequencers)
            return OBSTACLE("the Go conductor on %.64s lists %u members, but this cluster has %u beside an op-node",
                            s->id, s->report.shadow.go_members, sequencers);
    return false;
}

/* Neither cluster knows the orders that an operator gave the other. After the switch, a node that was taken out of
 * service could therefore sequence. */
static bool find_voided_order(const struct page_server *s, bool is_takeover, char ret_text[TEXT_SIZE])
{
    if (is_takeover && s->report.shadow.go_state == GO_PAUSED && s->is_drained == 0)
        return OBSTACLE("the Go conductor on %.64s is paused, which this cluster would ignore: resume it, or run "
                        "conductorctl drain %.64s",
                        s->id, s->id);
    if (is_takeover || is_witness(s))
        return false;
    if (s->is_drained != 0)
        return OBSTACLE("%.64s is drained, which Go would ignore: first run conductorctl undrain %.64s", s->id, s->id);
    if (s->report.reason == READY_STOPPED)
        return OBSTACLE("%.64s is stopped, which Go would ignore: first restart its conductor", s->id);
    if (s->report.paused != 0)
        return OBSTACLE("%.64s is paused, which Go would ignore: first run conductorctl unpause --node %.64s", s->id,
                        s->id);
    return false;
}

static bool find_takeover_obstacle(const struct page_consensus *p, const struct page_server *active,
                                   char ret_text[TEXT_SIZE])
{
    const struct msg_status_report *r = &active->report;
    if (r->sequencing == 0)
        return OBSTACLE("Go leads on %.64s, but that op-node is not sequencing", active->id);
    if (r->shadow.is_last_unreadable != 0)
        return OBSTACLE("%.64s cannot read the commits of its op-node", active->id);
    if (r->shadow.last_number == 0 || r->shadow.last_number + 1 < r->unsafe_head.number)
        return OBSTACLE("the op-node of %.64s does not commit through its RPC port", active->id);
    FOR_EACH_SERVER (s, p) {
        const bool is_needed = s == active || (s->suffrage == SUFFRAGE_VOTER && s->is_drained == 0 && !is_witness(s));
        if (is_needed && s->report.reason != READY_OK)
            return OBSTACLE("%.64s is not ready: %s", s->id, ready_reason_texts(s->report.reason)->name);
    }
    return false;
}

static bool find_hand_back_obstacle(const struct page_consensus *p, const struct page_server *go_leader,
                                    char ret_text[TEXT_SIZE])
{
    FOR_EACH_SERVER (s, p)
        if (s->report.reason == READY_NODE_DOWN)
            return OBSTACLE(
                "the op-node of %.64s does not answer, so its Go conductor cannot be resumed. " SHADOW_MANUAL_TEXT,
                s->id);
    if (go_leader->report.reason != READY_OK && strcmp(go_leader->id, p->leader_id) != 0)
        return OBSTACLE(
            "Go leads on %.64s, which is not ready (%s): repair it, or transfer Go's leadership on Go's own "
            "port",
            go_leader->id, ready_reason_texts(go_leader->report.reason)->name);
    return false;
}

bool shadow_find_obstacle(const struct page_consensus *p, bool is_takeover, char ret_text[TEXT_SIZE])
{
    const struct page_server *active = shadow_find_go_leader(p);
    ret_text[0] = '\0';
    if (p->leader_id[0] == '\0')
        return OBSTACLE("this cluster has no leader");
    if (find_missing_conductor(p, is_takeover ? "" : ". " SHADOW_MANUAL_TEXT, ret_text))
        return true;
    if (active == NULL)
        return OBSTACLE("the Go cluster does not have exactly one leader");
    if (active->suffrage != SUFFRAGE_VOTER || active->is_drained != 0)
        return OBSTACLE("Go leads on %.64s, which is drained or no voter here: transfer Go's leadership", active->id);
    if (p->halt.kind != HALT_NONE)
        return OBSTACLE("this cluster is halted");
    if (p->shadow.mode == SHADOW_UNCONFIRMED)
        return OBSTACLE("this cluster has not recorded that Go is in charge, which needs an unpaused Go conductor, and "
                        "feature level 6");
    FOR_EACH_SERVER (s, p)
        if (find_voided_order(s, is_takeover, ret_text))
            return true;
    return is_takeover ? find_takeover_obstacle(p, active, ret_text) : find_hand_back_obstacle(p, active, ret_text);
}

/* Returns how many blocks can have been committed since the members read the heads that they report. */
static uint64_t count_unreported_blocks(const struct page_consensus *p)
{
    return saturating_sub(p->head_changed_ms + LIMIT_REPORT_AGE_MS, clock_mono_ms()) / BLOCK_TIME_MIN_MS;
}

void shadow_describe_missing_blocks(const struct page_consensus *p, char ret_text[TEXT_SIZE])
{
    ret_text[0] = '\0';
    if (p->shadow.mode != SHADOW_OFF || p->missing_blocks <= SHADOW_GO_BLOCKS + count_unreported_blocks(p))
        return;
    if (p->missing_blocks >= p->head.number)
        snprintf(ret_text, TEXT_SIZE,
                 "no quorum has working op-nodes and execution clients, so a hand-back could lose the %" PRIu64
                 " acknowledged blocks that this cluster retains, up to block %" PRIu64,
                 p->retained_count, p->head.number);
    else
        snprintf(ret_text, TEXT_SIZE,
                 "the op-nodes of a quorum lack the acknowledged blocks %" PRIu64 " to %" PRIu64
                 ". Only this cluster can replay them, so a hand-back could lose them",
                 p->head.number - p->missing_blocks + 1, p->head.number);
}

static void put_member(const struct page_server *s, bool is_first, struct text *out)
{
    const struct shadow_report *r = &s->report.shadow;
    text_put(out, "%s{\"id\":", is_first ? "" : ",");
    text_add_json(out, s->id);
    text_put(out, ",\"go\":\"%s\",\"was_unpaused\":%s,\"commits_read\":%" PRIu64 ",\"commits_unreadable\":%" PRIu64 "}",
             status_name_of(NAMES_OF_GO_STATE, r->go_state), r->was_unpaused != 0 ? "true" : "false", r->read_total,
             r->unreadable_total);
}

void shadow_put_json(const struct status *s, const struct page_consensus *p, struct text *out)
{
    const enum shadow_mode mode = (enum shadow_mode)status_read_shadow(s).mode;
    const struct page_server *go_leader = shadow_find_go_leader(p);
    const uint64_t tokenless_ms = s->shadow.tokenless_ms;
    char obstacle[TEXT_SIZE], missing_blocks[TEXT_SIZE];
    bool is_used = mode != SHADOW_OFF || s->shadow.is_configured;
    FOR_EACH_SERVER (server, p)
        is_used = is_used || server->report.shadow.go_state != GO_NOT_CONFIGURED;
    if (!is_used) {
        text_put(out, "null");
        return;
    }
    const bool has_obstacle = shadow_find_obstacle(p, mode != SHADOW_OFF, obstacle);
    shadow_describe_missing_blocks(p, missing_blocks);
    text_put(out, "{\"mode\":\"%s\",\"configured\":%s,\"go_leader\":", status_name_of(NAMES_OF_SHADOW_MODE, mode),
             s->shadow.is_configured ? "true" : "false");
    text_add_json(out, go_leader != NULL ? go_leader->id : "");
    text_put(out, ",\"obstacle\":");
    text_add_json(out, has_obstacle ? MANUAL_TEXT(obstacle) : missing_blocks);
    text_put(out, ",\"go_voters\":%u,\"missing_blocks\":", s->shadow.go_voters);
    text_add_json(out, missing_blocks);
    text_put(out, ",\"cancelled\":");
    text_add_json(out, MANUAL_TEXT(p->cancelled_switch));
    text_put(out, ",\"go_error\":");
    text_add_json(out, s->shadow.error);
    text_put(out, ",\"tokenless_calls\":%s,\"members\":[",
             tokenless_ms != 0 && clock_mono_ms() < tokenless_ms + TOKENLESS_RECENT_MS ? "true" : "false");
    FOR_EACH_SERVER (server, p)
        put_member(server, server == skip_replicas(p, p->servers), out);
    text_put(out, "]}");
}
