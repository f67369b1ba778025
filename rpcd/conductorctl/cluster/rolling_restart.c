/* conductorctl node restart --rolling restarts every managed op-node, one at a time. This file makes the calls and
 * waits. rolling_plan.h explains the procedure and makes the decisions.
 *
 * All progress is tracked in this process and nothing is stored in the cluster, so the command can be interrupted at
 * any point without cleanup. */
#include "rpcd/conductorctl/cluster/cluster.h"
#include "rpcd/conductorctl/cluster/rolling_plan.h"
#include "shared/base/clock.h"

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#define GRACE_DEFAULT_S 30
#define TIMEOUT_DEFAULT_S 120
/* The rolling restart gives up on a new leader that commits no block for this long. This exceeds any block time, and a
 * failover normally replaces such a leader much sooner. */
#define STALL_MS 30000
/* After this many blocks of a new leader, the followers have reported whether they get them by gossip. */
#define GOSSIP_BLOCKS 6
#define TRANSFER_BACK_MS 10000
/* The most leadership transfers that a rolling restart attempts, so that it ends even if leadership keeps returning to
 * the old leader. */
#define TRANSFERS_MAX 3

struct rolling {
    const struct ctl_request *req;
    struct survey survey;
    struct rolling_plan plan;
    uint64_t grace_ms, timeout_ms;
    unsigned transfers;
    bool tests_gossip; /* Gossip worked before the restarts, so a new leader must show that it still does. */
};

static volatile sig_atomic_t is_interrupted;

static void on_signal(int number)
{
    (void)number;
    is_interrupted = 1;
}

/* Makes a signal stop the rolling restart before its next step. A second signal of the same kind ends the program at
 * once. */
static void catch_signals(void)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
    const struct sigaction action = {.sa_handler = on_signal, .sa_flags = (int)SA_RESETHAND};
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        struct sigaction before;
        if (sigaction(numbers[i], &action, &before) == 0 && before.sa_handler == SIG_IGN && numbers[i] == SIGHUP)
            (void)sigaction(SIGHUP, &before, NULL); /* Under nohup, SIGHUP must stay ignored. */
    }
}

/* Returns a copy of the request whose calls go to the member `name`. */
static struct ctl_request request_for_member(const struct rolling *r, const char *name)
{
    struct ctl_request targeted = *r->req;
    targeted.node = strcmp(name, r->survey.names[r->survey.self]) != 0 ? name : NULL;
    return targeted;
}

static struct conductor_status *ask_status(const struct rolling *r, const char *name)
{
    const struct ctl_request targeted = request_for_member(r, name);
    struct conductor_status *own = NULL;
    (void)ctl_ask_status(NULL, &targeted, CALL_TIMEOUT_SHORT_MS, &own);
    return own;
}

/* Asks again for a moment if the member does not answer, because its rpcd may be restarting. */
static struct conductor_status *await_status(const struct rolling *r, const char *name)
{
    const uint64_t end_ms = clock_mono_ms() + CLUSTER_SETTLE_MS;
    struct conductor_status *own = ask_status(r, name);
    while (!own->has_answered && clock_mono_ms() < end_ms) {
        ctl_status_free(own);
        ctl_sleep_ms(CLUSTER_POLL_MS);
        own = ask_status(r, name);
    }
    return own;
}

static bool send_command(FILE *err, const struct rolling *r, const char *name, const char *method, const char *params)
{
    const struct ctl_request targeted = request_for_member(r, name);
    cJSON *result = NULL;
    const int code = ctl_ask(err, &targeted, method, params, &result);
    cJSON_Delete(result);
    return code == CTL_OK;
}

/* Prints why the command is waiting, unless it has only just begun to wait or has already printed that reason. */
static void print_wait_reason(const struct rolling *r, const char *name, const char *why, uint64_t waited_ms,
                              char last_printed[PREFLIGHT_WHY_SIZE])
{
    if (waited_ms < CLUSTER_SETTLE_MS || strcmp(why, last_printed) == 0)
        return;
    cluster_print_line(r->req, "%s: waiting: %s", name, why);
    snprintf(last_printed, PREFLIGHT_WHY_SIZE, "%s", why);
}

/* ---- steps (each returns whether the rolling restart continues) ---- */

static bool wait_until_ready_again(const struct rolling *r, struct rolling_member *m, uint64_t incarnation)
{
    const char *name = m->name;
    const uint64_t begin_ms = clock_mono_ms();
    char why[PREFLIGHT_WHY_SIZE] = "", last_printed[PREFLIGHT_WHY_SIZE] = "";
    while (is_interrupted == 0) {
        struct conductor_status *own = ask_status(r, name);
        const enum rolling_result result = rolling_check_restarted(own, incarnation, why);
        const uint64_t waited_ms = clock_mono_ms() - begin_ms;
        m->incarnation = rolling_incarnation(own);
        ctl_status_free(own);
        if (result == ROLLING_GOOD) {
            cluster_print_line(r->req, "%s: ready again after %.1f s", name, (double)waited_ms / 1e3);
            return true;
        }
        if (result == ROLLING_BAD || waited_ms >= r->timeout_ms) {
            fprintf(stderr, "conductorctl: %s %s: %s. On that machine, see conductorctl node logs\n", name,
                    result == ROLLING_BAD ? "failed to restart" : "did not become ready within --timeout", why);
            return false;
        }
        print_wait_reason(r, name, why, waited_ms, last_printed);
        ctl_sleep_ms(CLUSTER_POLL_MS);
    }
    return false;
}

static bool restart(struct rolling *r, struct rolling_member *m)
{
    struct conductor_status *own = await_status(r, m->name);
    const uint64_t incarnation = rolling_incarnation(own);
    const bool runs = own->op_node != NULL && own->op_node->state == LIFE_RUNNING;
    const char *why = !own->has_answered ? "it does not answer" : "its op-node does not run";
    ctl_status_free(own);
    if (!runs) { /* An operator may have stopped this op-node on purpose, so it is not started again. */
        fprintf(stderr, "conductorctl: %s: %s any more\n", m->name, why);
        m->state = ROLLING_SKIPPED;
        return r->req->is_forced;
    }
    if (is_interrupted != 0)
        return false;
    cluster_print_line(r->req, "%s: restarting op-node", m->name);
    if (!send_command(stderr, r, m->name, "conductor_restartNode", "[]"))
        return false;
    m->state = ROLLING_BEGUN;
    if (!wait_until_ready_again(r, m, incarnation))
        return false;
    m->state = ROLLING_DONE;
    return true;
}

static bool leads(const struct conductor_status *status, const char *name)
{
    return status->is_leader && strcmp(status->leader_id, name) == 0;
}

/* A predicate for cluster_wait. Returns true if the member `name` leads or is ready to. It also returns true after a
 * signal, to end the wait. */
static bool can_lead(const struct conductor_status *status, const char *name)
{
    if (is_interrupted != 0 || leads(status, name))
        return true;
    return status->is_leader && member_is_ready(member_find(status, name));
}

static bool transfer(FILE *err, const struct rolling *r, const struct conductor_status *status, const char *name)
{
    char *params = cluster_make_params(name, member_find(status, name)->addr, false);
    const bool is_done = send_command(err, r, status->leader_id, "conductor_transferLeaderToServer", params);
    free(params);
    if (is_done)
        ctl_status_free(cluster_wait(r->req, leads, name, CLUSTER_SETTLE_MS));
    return is_done;
}

static void transfer_back(const struct rolling *r, const char *name)
{
    bool is_back = false;
    /* The current leader has failed in its grace period, and may have started a transfer by itself. This transfer can
     * collide with that one, so it is retried. */
    for (unsigned tries = 0; tries < TRANSFERS_MAX && !is_back && is_interrupted == 0; tries++) {
        ctl_sleep_ms(tries * CLUSTER_SETTLE_MS / 4);
        struct conductor_status *status = cluster_wait(r->req, can_lead, name, TRANSFER_BACK_MS);
        const bool is_able = can_lead(status, name) && is_interrupted == 0;
        FILE *err = tries + 1 == TRANSFERS_MAX ? stderr : NULL;
        is_back = leads(status, name) || (is_able && transfer(err, r, status, name));
        ctl_status_free(status);
        if (!is_able)
            break;
    }
    if (is_back)
        cluster_print_line(r->req, "%s leads again", name);
    else
        fprintf(stderr,
                "conductorctl: leadership was not transferred back. When that node is ready, run: conductorctl "
                "transfer %s\n",
                name);
}

static enum rolling_result poll_grace(const struct rolling *r, struct rolling_grace *grace, uint64_t begin_ms,
                                      char ret_why[PREFLIGHT_WHY_SIZE])
{
    struct conductor_status *status = cluster_fetch_status(r->req);
    const enum rolling_result result = rolling_check_grace(grace, status, clock_mono_ms() - begin_ms, ret_why);
    ctl_status_free(status);
    return result;
}

/* Asks all members whether an op-node has exited. If so, returns true and says which in ret_why. An exit of the new
 * leader's op-node takes precedence. */
static bool find_exit(struct rolling *r, const struct rolling_member *leader, char ret_why[PREFLIGHT_WHY_SIZE])
{
    const struct rolling_member *exited = NULL;
    survey_ask_all(&r->survey, "conductor_status", "[]", CALL_TIMEOUT_SHORT_MS);
    for (unsigned i = 0; i < r->plan.count; i++) {
        struct conductor_status *own = survey_decode_status(&r->survey, i);
        if (exited != leader && rolling_has_exited(&r->plan.members[i], own))
            exited = &r->plan.members[i];
        ctl_status_free(own);
    }
    if (exited == leader)
        snprintf(ret_why, PREFLIGHT_WHY_SIZE, "its op-node has exited");
    else if (exited != NULL)
        snprintf(ret_why, PREFLIGHT_WHY_SIZE, "the op-node of %.128s has exited", exited->name);
    return exited != NULL;
}

static bool run_grace_period(struct rolling *r, const struct rolling_step *step, const struct conductor_status *before)
{
    const char *name = r->plan.members[step->member].name;
    struct rolling_grace grace = {.leader = &r->plan.members[step->member],
                                  .not_restarted = r->plan.members[step->not_restarted].name,
                                  .grace_ms = r->grace_ms,
                                  .stall_ms = STALL_MS,
                                  .awaits_gossip = r->tests_gossip && before->halt.kind == HALT_NONE};
    char why[PREFLIGHT_WHY_SIZE] = "";
    const uint64_t begin_ms = clock_mono_ms();
    /* The first poll records the term. It precedes the announcement, so that no later election goes unnoticed. */
    enum rolling_result result = poll_grace(r, &grace, begin_ms, why);
    cluster_print_line(r->req, "%s: leads, and must %s for %" PRIu64 " s", name,
                       before->halt.kind != HALT_NONE ? "stay ready (the chain is halted)" : "commit blocks",
                       r->grace_ms / 1000);
    if (grace.leader->state != ROLLING_DONE && step->action == ROLLING_TRANSFER)
        cluster_print_line(r->req, "%s: its op-node was not restarted, so this does not test a new version", name);
    while (result == ROLLING_NOT_YET && is_interrupted == 0) {
        ctl_sleep_ms(CLUSTER_POLL_MS);
        result = poll_grace(r, &grace, begin_ms, why);
    }
    /* After a failure, an exit is the more useful explanation: it is the usual cause of a lost leadership. */
    if (result != ROLLING_NOT_YET && find_exit(r, grace.leader, why))
        result = ROLLING_BAD;
    if (result == ROLLING_NOT_YET)
        fprintf(stderr, "conductorctl: %s has not finished its grace period. The op-node of %s was not restarted\n",
                name, grace.not_restarted);
    if (result == ROLLING_GOOD && grace.leader->state != ROLLING_PENDING)
        r->plan.verified = name;
    if (result == ROLLING_BAD) {
        fprintf(stderr, "conductorctl: %s failed in the grace period: %s\n", name, why);
        transfer_back(r, grace.not_restarted);
    }
    return result == ROLLING_GOOD;
}

static bool run_step(struct rolling *r, const struct rolling_step *step, const struct conductor_status *status)
{
    struct rolling_member *m = &r->plan.members[step->member];
    if (step->action == ROLLING_RESTART)
        return restart(r, m);
    if (step->action == ROLLING_VERIFY)
        return run_grace_period(r, step, status);
    if (r->transfers++ == TRANSFERS_MAX) {
        fprintf(stderr, "conductorctl: %s still leads after %d attempts to transfer leadership\n", status->leader_id,
                TRANSFERS_MAX);
        return false;
    }
    cluster_print_line(r->req, "%s: transferring leadership to %s", status->leader_id, m->name);
    if (transfer(stderr, r, status, m->name))
        return run_grace_period(r, step, status);
    /* The call also fails if its answer is lost, or if another transfer is under way. Leadership may thus be about to
     * move, so the caller chooses the next step afresh. */
    cluster_print_line(r->req, "%s: checking which node leads now", status->leader_id);
    ctl_status_free(cluster_wait(r->req, leads, m->name, CLUSTER_SETTLE_MS));
    return true;
}

/* A predicate for cluster_wait. The followers need a few blocks to assess a new leader. */
static bool knows_gossip(const struct conductor_status *status, const char *unused)
{
    (void)unused;
    return is_interrupted != 0 || status->halt.kind != HALT_NONE || status->leader->gossip != GOSSIP_UNKNOWN;
}

/* Establishes that the present leader works, because its op-node is the one that is kept until the end. */
static bool check_present_leader(struct rolling *r)
{
    const uint64_t wait_ms = CLUSTER_SETTLE_MS + GOSSIP_BLOCKS * r->survey.status->block_time_ms;
    struct conductor_status *status = cluster_wait(r->req, knows_gossip, NULL, wait_ms);
    const struct rolling_step step = rolling_find_unfinished_grace(&r->plan, status, r->grace_ms);
    const bool is_unproven = step.action == ROLLING_VERIFY;
    const enum gossip_state gossip = status->halt.kind == HALT_NONE ? status->leader->gossip : GOSSIP_UNKNOWN;
    r->tests_gossip = gossip == GOSSIP_RECEIVED || (is_unproven && gossip == GOSSIP_MISSING);
    if (!r->tests_gossip && is_interrupted == 0)
        cluster_print_line(r->req, "no member is known to receive blocks by gossip now, so publishing is not tested");
    if (is_unproven)
        cluster_print_line(r->req, "%s: its op-node is newer than that of %s, and has not passed a grace period",
                           status->leader_id, r->plan.members[step.not_restarted].name);
    const bool works = !is_unproven || run_grace_period(r, &step, status);
    ctl_status_free(status);
    return works;
}

static void run_steps(struct rolling *r)
{
    uint64_t since_ms = clock_mono_ms();
    char last_printed[PREFLIGHT_WHY_SIZE] = "";
    for (bool should_continue = true; should_continue && is_interrupted == 0;) {
        struct conductor_status *status = cluster_fetch_status(r->req);
        const struct rolling_step step = rolling_choose(&r->plan, status);
        const uint64_t waited_ms = clock_mono_ms() - since_ms;
        if (step.action == ROLLING_FINISH || is_interrupted != 0) {
            should_continue = false;
        } else if (step.action != ROLLING_WAIT) {
            should_continue = run_step(r, &step, status);
            since_ms = clock_mono_ms();
        } else if (waited_ms >= r->timeout_ms) {
            fprintf(stderr, "conductorctl: gave up after %" PRIu64 " s: %s\n", waited_ms / 1000, step.why);
            should_continue = false;
        } else {
            print_wait_reason(r, r->plan.members[step.member].name, step.why, waited_ms, last_printed);
            ctl_sleep_ms(CLUSTER_POLL_MS);
        }
        ctl_status_free(status);
    }
}

/* ---- initial checks and final summary ---- */

static unsigned count_state(const struct rolling *r, enum rolling_state state)
{
    unsigned count = 0;
    for (unsigned i = 0; i < r->plan.count; i++)
        if (r->plan.members[i].state == state)
            count++;
    return count;
}

static void classify_members(struct rolling *r)
{
    struct survey *s = &r->survey;
    for (unsigned i = 0; i < s->count; i++)
        if (member_find(s->status, s->names[i])->is_replica)
            s->calls[i].failure = CALL_NOT_REACHED; /* No later survey asks it. */
    survey_ask_all(s, "conductor_status", "[]", CALL_TIMEOUT_SHORT_MS);
    r->plan.count = s->count;
    r->plan.first_leader = s->status->leader_id;
    for (unsigned i = 0; i < s->count; i++) {
        struct rolling_member *m = &r->plan.members[i];
        *m = (struct rolling_member){.name = s->names[i], .state = ROLLING_SKIPPED};
        if (member_find(s->status, m->name)->is_replica) {
            m->state = ROLLING_REPLICA;
            cluster_print_line(r->req,
                               "%s: a replica is left out. To restart its op-node: conductorctl node restart --node %s",
                               m->name, m->name);
            continue;
        }
        struct conductor_status *own = survey_decode_status(s, i);
        if (own->has_answered)
            rolling_classify(m, own);
        ctl_status_free(own);
        if (s->calls[i].failure != CALL_SUCCEEDED)
            cluster_print_line(r->req, "%s: not reached: %s", m->name, s->calls[i].problem);
        else if (m->state != ROLLING_PENDING)
            cluster_print_line(r->req, "%s: %s", m->name, m->why);
    }
}

static int check_start(const struct rolling *r)
{
    char warning[256], why[PREFLIGHT_WHY_SIZE];
    struct conductor_status *status = cluster_wait(r->req, cluster_is_settled, NULL, CLUSTER_SETTLE_MS);
    const struct rolling_step step = rolling_choose(&r->plan, status);
    const bool is_blocked = step.action == ROLLING_WAIT && !step.awaits_payloads;
    int code = CTL_REFUSED;
    if (!status->is_leader)
        cluster_explain_route("refused: ", status);
    else if (count_state(r, ROLLING_SKIPPED) > 0 && !r->req->is_forced)
        fprintf(stderr, "conductorctl: refused: not all members are ready. To restart the others only, add --force\n");
    else if (step.action == ROLLING_FINISH)
        fprintf(stderr, "conductorctl: refused: no member has a managed op-node that can be restarted\n");
    else if ((!r->req->is_forced || is_blocked) && !rolling_can_finish(&r->plan, status, why))
        fprintf(stderr, "conductorctl: refused: %s\n", why);
    else if (is_blocked)
        fprintf(stderr, "conductorctl: refused: %s (see conductorctl status)\n", step.why);
    else
        code = CTL_OK;
    ctl_status_free(status);
    if (code != CTL_OK)
        return code;
    snprintf(warning, sizeof warning,
             "This restarts op-node on %u members, one at a time, and the leader's last. Leadership moves before that.",
             count_state(r, ROLLING_PENDING));
    return r->req->is_yes || ctl_confirm(r->req->command, warning, false) ? CTL_OK : CTL_USAGE;
}

static void print_summary(const struct rolling *r)
{
    static const struct {
        enum rolling_state state;
        const char *key, *label;
    } rows[] = {
        {ROLLING_DONE, "restarted", "restarted"},
        {ROLLING_BEGUN, "not_ready", "restarted, but not seen ready"},
        {ROLLING_PENDING, "left", "left to restart"},
        {ROLLING_SKIPPED, "skipped", "skipped"},
        {ROLLING_UNMANAGED, "unmanaged", "without a managed op-node"},
        {ROLLING_REPLICA, "replicas", "replicas, not restarted"},
    };
    cJSON *root = cJSON_CreateObject();
    for (size_t k = 0; k < sizeof rows / sizeof rows[0]; k++) {
        cJSON *list = cJSON_AddArrayToObject(root, rows[k].key);
        unsigned count = 0;
        for (unsigned i = 0; i < r->plan.count && list != NULL; i++) {
            const struct rolling_member *m = &r->plan.members[i];
            if (m->state != rows[k].state)
                continue;
            if (r->req->is_json)
                (void)cJSON_AddItemToArray(list, cJSON_CreateString(m->name));
            else if (count++ == 0)
                printf("%s: %s", rows[k].label, m->name);
            else
                printf(", %s", m->name);
        }
        if (count > 0)
            printf("\n");
    }
    if (r->req->is_json)
        ctl_print_json_line(root);
    cJSON_Delete(root);
}

int ctl_rolling_restart(const struct ctl_request *req)
{
    struct rolling r = {.req = req,
                        .grace_ms = cluster_read_seconds_ms(req->grace, GRACE_DEFAULT_S),
                        .timeout_ms = cluster_read_seconds_ms(req->timeout, TIMEOUT_DEFAULT_S)};
    int code = survey_begin(stderr, req, &r.survey);
    if (code != CTL_OK)
        return code;
    classify_members(&r);
    code = check_start(&r);
    if (code == CTL_OK) {
        catch_signals();
        if (check_present_leader(&r))
            run_steps(&r);
        if (is_interrupted != 0)
            fprintf(stderr, "conductorctl: interrupted. Leadership stays where it is\n");
        print_summary(&r);
        if (count_state(&r, ROLLING_DONE) + count_state(&r, ROLLING_UNMANAGED) + count_state(&r, ROLLING_REPLICA) <
            r.plan.count)
            code = CTL_REFUSED;
    }
    survey_end(&r.survey);
    return code;
}
