/* conductorctl pause and resume, for one node or for all. */
#include "rpcd/ctl/cluster/cluster.h"
#include "shared/base/clock.h"

#include <string.h>

/* Conductors that have just started need a moment to elect a leader. */
#define ELECTION_MS 3000

/* Calls the leader alone, or all others at once. */
static void ask_part(struct survey *s, const char *method, bool wants_leader)
{
    for (unsigned i = 0; i < s->count; i++)
        if ((strcmp(s->names[i], s->status->leader_id) == 0) == wants_leader)
            survey_prepare(s, i, method, "[]", CALL_TIMEOUT_LONG_MS);
    survey_send(s);
}

/* An active follower would take over from a paused leader. So the leader is paused last, and resumed first. */
static int switch_all(const struct ctl_request *req, bool is_resume)
{
    struct survey s;
    int code = survey_begin(stderr, req, &s);
    if (code != CTL_OK)
        return code;
    survey_ask_all(&s, "conductor_paused", "[]", CALL_TIMEOUT_SHORT_MS); /* finds those that hang */
    ask_part(&s, req->method, is_resume);
    ask_part(&s, req->method, !is_resume);
    if (req->is_json)
        survey_print_json(&s);
    for (unsigned i = 0; i < s.count && !req->is_json; i++)
        if (s.calls[i].failure == CALL_SUCCEEDED)
            printf("%s: %s\n", s.names[i], is_resume ? "resumed" : "paused");
    code = survey_explain(&s, is_resume ? "resume" : "pause");
    survey_end(&s);
    return code;
}

static int switch_one(const struct ctl_request *req)
{
    cJSON *result = NULL;
    const int code = ctl_ask(stderr, req, req->method, "[]", &result);
    cJSON_Delete(result);
    return code;
}

int ctl_pause(const struct ctl_request *req)
{
    const int code = req->is_all ? switch_all(req, false) : switch_one(req);
    if (code == CTL_OK && !req->is_all)
        cluster_print_done(req);
    else if (code == CTL_OK)
        cluster_print_line(
            req, "a sequencer that is running continues, without failover. To stop the chain: conductorctl halt");
    return code;
}

static bool has_no_halt(const struct conductor_status *status, const char *unused)
{
    (void)unused;
    return status->has_answered && status->halt.kind == HALT_NONE;
}

/* Asks all members until none knows of a halt, because until then each may count as paused. */
static void poll_until_halt_cleared(struct survey *s)
{
    const uint64_t begin_ms = clock_mono_ms();
    for (;;) {
        bool is_cleared = true;
        survey_ask_all(s, "conductor_status", "[]", CALL_TIMEOUT_SHORT_MS);
        for (unsigned i = 0; i < s->count; i++) {
            struct conductor_status own;
            conductor_status_decode(s->calls[i].result, &own);
            is_cleared &= own.halt.kind == HALT_NONE;
        }
        if (is_cleared || clock_mono_ms() - begin_ms >= CLUSTER_SETTLE_MS)
            return;
        ctl_sleep_ms(CLUSTER_POLL_MS / 5);
    }
}

/* After a halt: names the members that stay paused, and fails if the chain cannot go on. */
static int check_sequencers(const struct ctl_request *req)
{
    struct survey s;
    unsigned may_sequence = 0, paused = 0;
    if (survey_begin(NULL, req, &s) != CTL_OK)
        return CTL_OK; /* the halt has ended all the same */
    poll_until_halt_cleared(&s);
    for (unsigned i = 0; i < s.count; i++) {
        const struct member_status *member = member_find(s.status, s.names[i]);
        struct conductor_status own;
        conductor_status_decode(s.calls[i].result, &own);
        const enum ready_reason readiness = own.has_answered ? own.readiness : member->readiness;
        if (!own.has_answered && !member->is_reachable)
            continue;
        may_sequence += !preflight_is_disabled(member, readiness) || own.sequencer_active == NODE_YES;
        if (readiness != READY_PAUSED)
            continue;
        cluster_print_line(req, "%s stays paused. To end that: conductorctl resume --node %s", s.names[i], s.names[i]);
        paused++;
    }
    survey_end(&s);
    if (may_sequence == 0)
        fprintf(stderr, "conductorctl: THE CHAIN IS STILL STALLED: no voter may sequence. %s\n",
                paused > 0 ? "Run conductorctl resume --all"
                           : "Undrain one, or restart one that is stopped or down (see conductorctl status)");
    return may_sequence > 0 ? CTL_OK : CTL_REFUSED;
}

/* The resume itself can cause a failover, because a leader whose op-node is down transfers leadership as soon as it is
 * unpaused. So a rejected call is repeated with the new leader. Ending a halt twice is harmless. */
static int ask_leader_to_end_halt(const struct ctl_request *req)
{
    const uint64_t begin_ms = clock_mono_ms();
    for (;;) {
        const bool is_last = clock_mono_ms() - begin_ms >= ELECTION_MS;
        struct ctl_request targeted = *req;
        cJSON *result = NULL;
        targeted.node = NULL;
        targeted.is_for_leader = true;
        if (ctl_resolve_target(&targeted) != CTL_OK)
            return CTL_REFUSED;
        const int code = ctl_ask(is_last ? stderr : NULL, &targeted, "conductor_endHalt", "[]", &result);
        cJSON_Delete(result);
        if (code == CTL_OK || is_last)
            return code;
        ctl_sleep_ms(CLUSTER_POLL_MS);
    }
}

static int end_halt(const struct ctl_request *req, const struct conductor_status *before)
{
    const bool is_halt_by_pausing = before->halt.kind == HALT_PAUSED;
    char text[CTL_HALT_SIZE];
    int code;
    if (is_halt_by_pausing && !before->is_leader) { /* the leader takes no call, but it hears of the resume */
        struct conductor_status *after = cluster_wait(req, has_no_halt, NULL, CLUSTER_SETTLE_MS);
        code = has_no_halt(after, NULL) ? CTL_OK : CTL_REFUSED;
        ctl_status_free(after);
    } else {
        code = ask_leader_to_end_halt(req);
    }
    ctl_describe_halt(&before->halt, text, sizeof text);
    if (code != CTL_OK) {
        fprintf(stderr, "conductorctl: the halt was not seen to end: %s.%s See conductorctl status\n", text,
                is_halt_by_pausing ? " It ends when a leader learns of this resume." : "");
        return code;
    }
    cluster_print_line(req, "the halt has ended. Its reason: %s", text);
    return check_sequencers(req);
}

/* Pauses end first, so that the leader is active when the halt ends. */
static int resume(const struct ctl_request *req, const struct conductor_status *status)
{
    char why[ROUTE_TEXT_SIZE];
    const enum route route = route_check(status, why);
    const bool is_halted = status->halt.kind != HALT_NONE;
    const bool is_cut_off = route == ROUTE_NO_LEADER || route == ROUTE_NOT_MEMBER;
    /* A resume that is noted now would end a halt by pauses later, when nobody expects it. */
    if (is_halted && is_cut_off) {
        cluster_explain_route("the chain stays halted, and nothing was changed: ", status);
        return CTL_REFUSED;
    }
    const int code = req->is_all ? switch_all(req, true) : switch_one(req);
    if (!is_halted) {
        if (code == CTL_OK && is_cut_off && status->can_forward)
            fprintf(stderr,
                    "conductorctl: note: if the chain is halted, run this again on a member that knows a leader: %s\n",
                    why);
        return code;
    }
    /* A command that is refused must not start the chain. With --all, a member that is down must not prevent it. */
    if (code == CTL_UNREACHABLE || (code != CTL_OK && !req->is_all)) {
        fprintf(stderr, "conductorctl: the halt was not ended. For that, resume on another member, or with --all\n");
        return code;
    }
    const int ended = end_halt(req, status);
    return code == CTL_OK ? ended : code;
}

int ctl_resume(const struct ctl_request *req)
{
    struct conductor_status *status = NULL;
    int code = ctl_call_status(stderr, req->rpc, CALL_TIMEOUT_LONG_MS, &status);
    if (code != CTL_OK)
        return code;
    /* Only a leader that has applied its log knows for sure whether there is a halt. */
    struct conductor_status *newer = cluster_wait(req, cluster_is_settled, NULL, ELECTION_MS);
    code = resume(req, newer->has_answered ? newer : status);
    if (code == CTL_OK && !req->is_all)
        cluster_print_done(req);
    ctl_status_free(newer);
    ctl_status_free(status);
    return code;
}
