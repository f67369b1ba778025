/* The subcommands of conductorctl batcher. Each gives one order, and waits until its effect shows in the status. */
#include "rpcd/conductorctl/cluster/cluster.h"
#include "rpcd/findings/check_batches.h"
#include "rpcd/status_reader/batcher_words.h"
#include "rpcd/status_reader/phrase.h"
#include "shared/base/clock.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define START_TIMEOUT_S 60
#define STOP_TIMEOUT_S 30
/* L1 must include the batch, and op-node reads it only after its confirmation depth. */
#define FLUSH_TIMEOUT_S 600
#define FLUSH_POLL_MS 500

enum progress { PROGRESS_PENDING, PROGRESS_DONE, PROGRESS_FAILED };

/* Judges the status `now` against the one from before the order. */
typedef enum progress (*progress_fn)(const struct ctl_request *req, const struct conductor_status *before,
                                     const struct conductor_status *now);

/* Returns the last status, which the caller frees. */
static struct conductor_status *wait_for(const struct ctl_request *req, const struct conductor_status *before,
                                         progress_fn judge, uint64_t default_s, enum progress *ret_progress)
{
    const uint64_t end_ms = clock_mono_ms() + cluster_read_seconds_ms(req->timeout, default_s);
    for (;;) {
        const bool is_last = clock_mono_ms() >= end_ms;
        struct conductor_status *now = cluster_fetch_status(req);
        *ret_progress = now->has_answered ? judge(req, before, now) : PROGRESS_PENDING;
        if (*ret_progress != PROGRESS_PENDING || is_last)
            return now;
        ctl_status_free(now);
        ctl_sleep_ms(default_s == FLUSH_TIMEOUT_S ? FLUSH_POLL_MS : CLUSTER_POLL_MS);
    }
}

/* Prints what is not true, and doctor's explanation if it has one. */
static void explain(const struct conductor_status *s, const char *unmet)
{
    char state[BATCHER_LINE_SIZE] = "";
    struct doctor_report *report = malloc(sizeof *report);
    const struct doctor_finding *cause = NULL;
    if (report != NULL) {
        report->count = 0;
        doctor_check_batcher(report, s);
        cause = doctor_next_step(report);
    }
    batcher_words_add_state(s, state, sizeof state);
    (void)fflush(stdout);
    if (!s->has_answered)
        fprintf(stderr, "conductorctl: %s, as far as is known: the conductor no longer answers\n", unmet);
    else if (cause != NULL && cause->id <= FINDING_BATCHER_DUPLICATED)
        fprintf(stderr, "conductorctl: %s: %s\nconductorctl: %s\n", unmet, cause->text, cause->fix);
    else if (s->batcher.state == POSTING_UNKNOWN)
        fprintf(stderr, "conductorctl: %s: the cluster knows of no op-batcher\n", unmet);
    else
        fprintf(stderr, "conductorctl: %s: op-batcher is %s (see conductorctl batcher)\n", unmet, state);
    free(report);
}

static int send_order(const struct ctl_request *req)
{
    char *params = req->word_count > 0 ? cluster_make_params(req->words[0], NULL, false) : NULL;
    cJSON *result = NULL;
    const int code = ctl_ask(stderr, req, req->is_here ? "conductor_takeBatcher" : req->method,
                             params != NULL ? params : "[]", &result);
    free(params);
    cJSON_Delete(result);
    return code;
}

static int finish(const struct ctl_request *req, struct conductor_status *before, struct conductor_status *now,
                  enum progress progress)
{
    if (progress == PROGRESS_DONE && req->is_json)
        ctl_print_json_line(field_get(now->json, "batcher"));
    ctl_status_free(before);
    ctl_status_free(now);
    if (progress == PROGRESS_PENDING)
        return CTL_UNMET;
    return progress == PROGRESS_DONE ? CTL_OK : CTL_REFUSED;
}

static bool has_candidate(const struct conductor_status *s)
{
    FOR_EACH_MEMBER (m, s)
        if (m->batcher.fitness > FITNESS_NO_COMMAND)
            return true;
    return false;
}

/* ---- move, restart and start ---- */

static enum progress judge_start(const struct ctl_request *req, const struct conductor_status *before,
                                 const struct conductor_status *now)
{
    const struct member_status *holder = member_find(now, now->batcher.holder);
    const bool is_start = strcmp(req->command, "batcher start") == 0;
    const bool is_new_process = holder->batcher.starts != member_find(before, holder->id)->batcher.starts;
    const char *wanted = req->is_here ? before->node : req->words[0];
    const bool must_leave = wanted == NULL && strcmp(req->command, "batcher move") == 0;
    const bool is_in_place = must_leave ? strcmp(holder->id, before->batcher.holder) != 0
                                        : wanted == NULL || strcmp(holder->id, wanted) == 0;
    /* The order has lifted the stop, but the cluster has another reason to run no op-batcher. */
    const bool is_held_back = now->batcher.reason == VACANT_UNMANAGED || now->batcher.state == POSTING_WITHHELD;
    if (is_start && !req->is_here && (is_held_back || !has_candidate(now)))
        return PROGRESS_FAILED;
    if (!is_in_place)
        return PROGRESS_PENDING;
    if (member_runs_batcher(holder) && (is_new_process || is_start || wanted != NULL))
        return PROGRESS_DONE;
    return is_new_process && holder->batcher.state == BATCHER_FAILING ? PROGRESS_FAILED : PROGRESS_PENDING;
}

int ctl_batcher_start(const struct ctl_request *req)
{
    struct conductor_status *before = NULL;
    enum progress progress;
    int code = ctl_ask_status(stderr, req, CALL_TIMEOUT_LONG_MS, &before);
    if (code == CTL_OK)
        code = send_order(req);
    if (code != CTL_OK) {
        ctl_status_free(before);
        return code;
    }
    struct conductor_status *now = wait_for(req, before, judge_start, START_TIMEOUT_S, &progress);
    if (progress == PROGRESS_DONE)
        cluster_print_line(req, "op-batcher runs on %s.", now->batcher.holder);
    else if (now->has_answered && !has_candidate(now))
        fprintf(stderr, "conductorctl: op-batcher may run, but no member is known to have --batcher.command\n");
    else if (now->batcher.reason == VACANT_UNMANAGED)
        fprintf(stderr, "conductorctl: the order was accepted, but the managed op-batcher starts only once the "
                        "unmanaged one has stopped\n");
    else
        explain(now, "the order was accepted, but has not taken effect");
    return finish(req, before, now, progress);
}

/* ---- stop ---- */

bool cluster_has_ended_batcher(const struct conductor_status *status)
{
    FOR_EACH_MEMBER (m, status)
        if (m->is_current && m->batcher.state != BATCHER_OFF)
            return false;
    return true;
}

/* A holder that is cut off keeps its op-batcher running, also after it has been replaced. */
bool cluster_warn_of_running_batcher(const struct conductor_status *status)
{
    bool is_found = false;
    FOR_EACH_MEMBER (m, status) {
        if (m->batcher.state == BATCHER_OFF)
            continue;
        fprintf(stderr,
                "conductorctl: the order is recorded, but %s %s. Make sure that it has stopped there, for example by "
                "stopping op-conductor\n",
                m->id,
                m->is_current ? "still has op-batcher" : "is unreachable, and had op-batcher when it last reported");
        is_found = true;
    }
    return is_found;
}

static enum progress judge_stop(const struct ctl_request *req, const struct conductor_status *before,
                                const struct conductor_status *now)
{
    (void)req;
    (void)before;
    return cluster_has_ended_batcher(now) && now->batcher.holder[0] == '\0' ? PROGRESS_DONE : PROGRESS_PENDING;
}

int ctl_batcher_stop(const struct ctl_request *req)
{
    struct conductor_status *before = NULL;
    enum progress progress;
    char blocks[DOCTOR_TEXT_SIZE] = "";
    int code = ctl_ask_status(stderr, req, CALL_TIMEOUT_LONG_MS, &before);
    if (code == CTL_OK)
        code = send_order(req);
    if (code != CTL_OK) {
        ctl_status_free(before);
        return code;
    }
    struct conductor_status *now = wait_for(req, before, judge_stop, STOP_TIMEOUT_S, &progress);
    if (now->window.unsafe_blocks > 0 && !now->window.has_expired)
        batches_describe_unposted(now, blocks, sizeof blocks);
    if (progress != PROGRESS_DONE) {
        explain(now, "the stop is recorded, but has not taken effect");
    } else if (cluster_warn_of_running_batcher(now)) {
        progress = PROGRESS_FAILED;
    } else if (!now->batcher.is_managed) {
        fprintf(stderr, "conductorctl: the stop is recorded, but it does not affect an unmanaged op-batcher: stop that "
                        "yourself. To end the stop: conductorctl batcher start\n");
        progress = PROGRESS_FAILED;
    } else {
        cluster_print_line(req, "op-batcher is stopped.\n%s%sTo start it: conductorctl batcher start", blocks,
                           blocks[0] != '\0' ? ".\n" : "");
    }
    return finish(req, before, now, progress);
}

/* ---- flush ---- */

/* The status has `batcher` only if the cluster knows of an op-batcher, and one may bypass the conductors. */
static uint64_t find_safe_number(const struct conductor_status *s)
{
    if (s->batcher.state != POSTING_UNKNOWN)
        return s->batcher.safe_number;
    return s->window.size != 0 ? s->window.safe_number : s->safe_mark;
}

static enum progress judge_flush(const struct ctl_request *req, const struct conductor_status *before,
                                 const struct conductor_status *now)
{
    (void)req;
    /* The safe head then passes the block as well, but only because op-node has replaced it. */
    if (now->window.has_expired)
        return PROGRESS_FAILED;
    if (find_safe_number(now) >= before->consensus_head.number)
        return PROGRESS_DONE;
    const bool is_held = now->batcher.state == POSTING_STOPPED || now->batcher.state == POSTING_WITHHELD;
    return is_held ? PROGRESS_FAILED : PROGRESS_PENDING;
}

int ctl_batcher_flush(const struct ctl_request *req)
{
    struct conductor_status *before = NULL;
    enum progress progress;
    char unmet[128];
    int code = ctl_ask_status(stderr, req, CALL_TIMEOUT_LONG_MS, &before);
    const uint64_t head = before->consensus_head.number;
    const bool is_needed = code == CTL_OK && judge_flush(req, before, before) == PROGRESS_PENDING;
    if (is_needed && before->batcher.is_managed)
        code = send_order(req);
    else if (is_needed)
        cluster_print_line(req, "The cluster does not run op-batcher, so it cannot flush it. Call admin_flushBatcher "
                                "on op-batcher's own RPC port, which needs its --rpc.enable-admin.");
    if (code != CTL_OK) {
        ctl_status_free(before);
        return code;
    }
    if (is_needed)
        cluster_print_line(req, "Waiting until block %" PRIu64 " is safe. The safe head is block %" PRIu64 ".", head,
                           find_safe_number(before));
    struct conductor_status *now = wait_for(req, before, judge_flush, FLUSH_TIMEOUT_S, &progress);
    snprintf(unmet, sizeof unmet, "block %" PRIu64 " is not safe, and the safe head is block %" PRIu64, head,
             find_safe_number(now));
    const bool is_working = now->batcher.state == POSTING_RUNNING && !now->batcher.is_duplicated;
    if (progress == PROGRESS_DONE)
        cluster_print_line(req, "Block %" PRIu64 " is safe%s.", head,
                           now->consensus_head.number > find_safe_number(now) ? ", but the chain has newer ones" : "");
    else if (now->window.has_expired)
        fprintf(stderr, "conductorctl: the sequencing window has expired: see conductorctl doctor\n");
    else if (is_working && now->batcher.is_managed)
        fprintf(stderr,
                "conductorctl: %s. op-batcher on %s has loaded block %" PRIu64 ", and the flush goes on. L1 has not "
                "included the batch yet, or the op-nodes have not read it\n",
                unmet, now->batcher.holder, now->batcher.loaded_number);
    else if (is_working)
        fprintf(stderr,
                "conductorctl: %s. The unmanaged op-batcher works, but has not been flushed, or L1 has not included "
                "its batch yet\n",
                unmet);
    else
        explain(now, unmet);
    return finish(req, before, now, progress);
}
