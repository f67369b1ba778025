#include "rpcd/conductorctl/migrate/go_back.h"

#include "rpcd/conductorctl/cluster/cluster.h"
#include "rpcd/conductorctl/migrate/checks.h"
#include "shared/base/clock.h"

#include <inttypes.h>
#include <string.h>

/* How long to wait for the sequencers to stop, which includes a start that is still in progress. */
#define STOP_TIMEOUT_MS 15000
#define LEADER_TIMEOUT_MS 5000

/* A witness has no sequencer to stop, and a pause would hide that it is a witness. */
static bool is_other_voter(const struct survey *s, unsigned node)
{
    const struct member_status *m = member_find(s->status, s->names[node]);
    return node != s->self && m->is_voter && m->readiness != READY_WITNESS;
}

static void ask_other_voters(struct survey *s, const char *method)
{
    for (unsigned i = 0; i < s->count; i++)
        if (is_other_voter(s, i))
            survey_prepare(s, i, method, "[]", CALL_TIMEOUT_SHORT_MS);
    survey_send(s);
}

/* Forwarding works for the conductor's own name, too. */
static void order(const struct ctl_request *req, const char *leader, const char *method, const char *params)
{
    struct call call = {
        .rpc = req->rpc, .member = leader, .method = method, .params = params, .timeout_ms = CALL_TIMEOUT_LONG_MS};
    call_all(&call, 1);
    cJSON_Delete(call.result);
}

/* Returns whether all other voters are seen stopped. A paused leader stops its sequencer only during a halt, so one is
 * ordered if necessary. */
static bool poll_sequencers(const struct ctl_request *req, struct survey *s, char ret_why[MIGRATE_WHY_SIZE])
{
    bool are_stopped = true;
    ask_other_voters(s, "conductor_status");
    for (unsigned i = 0; i < s->count; i++) {
        struct conductor_status *own = survey_decode_status(s, i);
        if (is_other_voter(s, i) && !migrate_check_stopped(own, s->names[i], ret_why))
            are_stopped = false;
        if (own->is_leader && own->sequencer_active == NODE_YES && own->halt.kind != HALT_ORDERED &&
            !own->consensus_head.is_known)
            order(req, s->names[i], "conductor_halt", "[\"" MIGRATE_HALT_REASON "\"]");
        ctl_status_free(own);
    }
    return are_stopped;
}

static bool has_missing_answer(const struct survey *s)
{
    for (unsigned i = 0; i < s->count; i++)
        if (is_other_voter(s, i) && s->calls[i].failure != CALL_SUCCEEDED)
            return true;
    return false;
}

/* The voters that this command has paused, and must resume if the cluster has begun after all. */
struct paused_voters {
    char names[CLUSTER_NODES_MAX][CTL_NAME_SIZE];
    unsigned count;
};

static void pause_other_voters(struct survey *s, struct paused_voters *ret)
{
    ask_other_voters(s, "conductor_paused");
    for (unsigned i = 0; i < s->count; i++)
        if (is_other_voter(s, i) && cJSON_IsFalse(s->calls[i].result))
            snprintf(ret->names[ret->count++], CTL_NAME_SIZE, "%s", s->names[i]);
    ask_other_voters(s, "conductor_pause");
}

static bool stop_other_voters(const struct ctl_request *req, struct paused_voters *ret_paused,
                              char ret_why[MIGRATE_WHY_SIZE])
{
    const uint64_t end_ms = clock_mono_ms() + STOP_TIMEOUT_MS;
    struct survey s;
    snprintf(ret_why, MIGRATE_WHY_SIZE, "this host's conductor does not know the members. Start it");
    if (survey_begin(NULL, req, &s) != CTL_OK)
        return false;
    bool are_stopped = false;
    if (s.status->self->exists) {
        pause_other_voters(&s, ret_paused);
        while (!(are_stopped = poll_sequencers(req, &s, ret_why)) && !has_missing_answer(&s) &&
               clock_mono_ms() < end_ms)
            ctl_sleep_ms(CLUSTER_POLL_MS);
    }
    survey_end(&s);
    return are_stopped;
}

static bool is_conclusive(const struct conductor_status *leader, const char *unused)
{
    char why[MIGRATE_WHY_SIZE];
    (void)unused;
    return leader->consensus_head.is_known || migrate_check_no_block(leader, why);
}

/* The old op-node may have lost blocks in a crash, and kona-node gossips even those that it fails to commit. The
 * members' heads are read until the deadline, because a block may still be on its way to either side. */
static bool has_newest_block(const struct ctl_request *req, struct old_sequencer *old, char ret_why[MIGRATE_WHY_SIZE])
{
    ctl_sleep_ms(LIMIT_LAST_GOSSIP_MS);
    for (const uint64_t end_ms = clock_mono_ms() + CLUSTER_SETTLE_MS;; ctl_sleep_ms(CLUSTER_POLL_MS)) {
        struct conductor_status *leader = cluster_fetch_status(req);
        snprintf(ret_why, MIGRATE_WHY_SIZE, "the op-node of %s or its conductor does not answer", old->name);
        const bool has_block = leader->has_answered && old_sequencer_poll(old) &&
                               migrate_check_heads(leader, old->name, old->head_number, ret_why);
        ctl_status_free(leader);
        if (has_block || clock_mono_ms() >= end_ms)
            return has_block;
    }
}

/* Once their pause ends, only the veto holds the other voters back, so each of them must have received it. */
static bool has_veto_arrived(const struct ctl_request *req, const char *old)
{
    struct survey s;
    bool has_arrived = false;
    if (survey_begin(NULL, req, &s) != CTL_OK)
        return false;
    for (const uint64_t end_ms = clock_mono_ms() + LEADER_TIMEOUT_MS; !has_arrived && clock_mono_ms() < end_ms;) {
        ctl_sleep_ms(CLUSTER_POLL_MS);
        ask_other_voters(&s, "conductor_status");
        has_arrived = true;
        for (unsigned i = 0; i < s.count; i++) {
            struct conductor_status *own = survey_decode_status(&s, i);
            /* A voter heeds a report that says that the op-node sequences, whether or not it shows a veto. */
            if (is_other_voter(&s, i) && !member_find(own, old)->is_sequencing)
                has_arrived = false;
            ctl_status_free(own);
        }
    }
    survey_end(&s);
    return has_arrived;
}

static bool start_old_sequencer(struct old_sequencer *old, char ret_why[MIGRATE_WHY_SIZE])
{
    snprintf(ret_why, MIGRATE_WHY_SIZE, "the op-node of %s has not confirmed the start. See its log", old->name);
    /* migrate and migrate --abort may both be starting it. */
    return old_sequencer_poll(old) &&
           (old->is_running || old_sequencer_start(old) || (old_sequencer_poll(old) && old->is_running));
}

static void explain_failure(const char *why)
{
    (void)fflush(stdout);
    fprintf(
        stderr,
        "conductorctl: THE OLD SEQUENCER WAS NOT STARTED: %s\n"
        "conductorctl: THE CHAIN IS STALLED. After that repair, run conductorctl migrate --abort. To try the switch "
        "again instead, run conductorctl resume --all, and then conductorctl migrate\n",
        why);
}

static void end_own_halt(const struct ctl_request *req, const struct conductor_status *leader)
{
    if (strcmp(leader->halt.reason, MIGRATE_HALT_REASON) == 0)
        order(req, leader->node, "conductor_endHalt", "[]");
}

static enum go_back_result let_cluster_continue(const struct ctl_request *req, const struct conductor_status *leader,
                                                const struct paused_voters *paused)
{
    for (unsigned i = 0; i < paused->count; i++)
        order(req, paused->names[i], "conductor_resume", "[]");
    end_own_halt(req, leader);
    (void)fflush(stdout);
    fprintf(stderr,
            "conductorctl: THE OLD SEQUENCER WAS NOT STARTED: the cluster has committed block %" PRIu64 ", so the "
            "migration stands\nconductorctl: never start it again, because that would fork the chain\n",
            leader->consensus_head.number);
    return GO_BACK_TOO_LATE;
}

static enum go_back_result report_success(const struct ctl_request *req, const struct old_sequencer *old,
                                          bool was_running)
{
    if (was_running)
        printf("the migration is aborted: %s sequences, and the cluster has no block\n", old->name);
    else
        printf("the migration is aborted: %s sequences again after block %" PRIu64
               ". The cluster has no block, and its other voters are paused\n",
               old->name, old->head_number);
    printf("unless you try again now, remove --sequencer.stopped from its unit, or a restart stalls the chain\n");
    if (was_running || has_veto_arrived(req, old->name))
        return GO_BACK_DONE;
    (void)fflush(stdout);
    fprintf(stderr,
            "conductorctl: not every voter has heard that %s sequences. Keep them paused, and do not restart them, "
            "until conductorctl status shows that on each\n",
            old->name);
    return GO_BACK_FAILED;
}

enum go_back_result migrate_go_back(const struct ctl_request *req, struct old_sequencer *old)
{
    char why[MIGRATE_WHY_SIZE];
    struct paused_voters paused = {0};
    cJSON *unused = NULL;
    /* A sequencer that is found running after this call keeps its veto, even if a migrate stops it a moment later. */
    const int code =
        ctl_call_within(stderr, req->rpc, "conductor_abortMigration", "[]", CALL_TIMEOUT_SHORT_MS, &unused);
    cJSON_Delete(unused);
    if (code != CTL_OK && req->is_abort)
        return GO_BACK_FAILED;
    const bool was_running = old_sequencer_poll(old) && old->is_running;
    const bool are_stopped = was_running || (stop_other_voters(req, &paused, why) && has_newest_block(req, old, why));
    struct conductor_status *leader = cluster_wait(req, is_conclusive, NULL, LEADER_TIMEOUT_MS);
    enum go_back_result result = GO_BACK_FAILED;
    if (leader->consensus_head.is_known) {
        result = let_cluster_continue(req, leader, &paused);
    } else if (are_stopped && migrate_check_no_block(leader, why) && start_old_sequencer(old, why)) {
        end_own_halt(req, leader);
        result = report_success(req, old, was_running);
    } else {
        explain_failure(why);
    }
    ctl_status_free(leader);
    return result;
}
