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
        if ((strcmp(s->names[i], judge_leader(s->status)) == 0) == wants_leader)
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
        if (s.calls[i].failure == CALL_FINE)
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
        cluster_say(req, "a sequencer that runs goes on, without failover. To stop the chain: conductorctl halt");
    return code;
}

static bool has_no_halt(const cJSON *status, const char *unused)
{
    (void)unused;
    return status != NULL && !cJSON_IsObject(field_get(status, "halt"));
}

/* Asks all members until none knows of a halt, because until then each may count as paused. */
static void ask_until_told(struct survey *s)
{
    const uint64_t begin_ms = clock_mono_ms();
    for (;;) {
        bool are_told = true;
        survey_ask_all(s, "conductor_status", "[]", CALL_TIMEOUT_SHORT_MS);
        for (unsigned i = 0; i < s->count; i++)
            are_told &= s->calls[i].result == NULL || has_no_halt(s->calls[i].result, NULL);
        if (are_told || clock_mono_ms() - begin_ms >= CLUSTER_SETTLE_MS)
            return;
        ctl_pause_ms(CLUSTER_POLL_MS / 5);
    }
}

/* After a halt: names the members that stay paused, and fails if the chain cannot go on. */
static int check_sequencers(const struct ctl_request *req)
{
    struct survey s;
    unsigned able = 0, paused = 0;
    if (survey_begin(NULL, req, &s) != CTL_OK)
        return CTL_OK; /* the halt has ended all the same */
    ask_until_told(&s);
    for (unsigned i = 0; i < s.count; i++) {
        char why[JUDGE_WHY_SIZE];
        const cJSON *member = member_find(s.status, s.names[i]), *own = s.calls[i].result;
        const char *reason = own != NULL ? field_text(own, "ready_reason") : member_reason(member);
        if (own == NULL && !judge_target(s.status, s.names[i], false, why))
            continue;
        able += !judge_is_kept_back(member, reason) || field_is(own, "sequencer_active");
        if (strcmp(reason, "paused") != 0)
            continue;
        cluster_say(req, "%s stays paused. To end that: conductorctl resume --node %s", s.names[i], s.names[i]);
        paused++;
    }
    survey_end(&s);
    if (able == 0)
        fprintf(stderr, "conductorctl: THE CHAIN STILL STANDS: no voter may sequence. %s\n",
                paused > 0 ? "Run conductorctl resume --all"
                           : "Undrain one, or restart one that is stopped or down (see conductorctl status)");
    return able > 0 ? CTL_OK : CTL_REFUSED;
}

/* The resume itself can cause a failover, because a leader whose op-node is down transfers leadership as soon as it is
 * unpaused. So a rejected call is repeated with the new leader. Ending a halt twice is harmless. */
static int ask_leader_to_end_halt(const struct ctl_request *req)
{
    const uint64_t begin_ms = clock_mono_ms();
    for (;;) {
        const bool is_last = clock_mono_ms() - begin_ms >= ELECTION_MS;
        struct ctl_request aimed = *req;
        cJSON *result = NULL;
        aimed.node = NULL;
        aimed.is_for_leader = true;
        if (ctl_aim(&aimed) != CTL_OK)
            return CTL_REFUSED;
        const int code = ctl_ask(is_last ? stderr : NULL, &aimed, "conductor_endHalt", "[]", &result);
        cJSON_Delete(result);
        if (code == CTL_OK || is_last)
            return code;
        ctl_pause_ms(CLUSTER_POLL_MS);
    }
}

static int end_halt(const struct ctl_request *req, const cJSON *before)
{
    const cJSON *halt = field_get(before, "halt");
    const bool is_by_pauses = strcmp(field_text(halt, "kind"), "paused") == 0;
    char text[CTL_HALT_SIZE];
    cJSON *result = NULL;
    int code;
    if (is_by_pauses && !cluster_is_leaders(before)) { /* the leader takes no call, but it hears of the resume */
        result = cluster_wait(req, has_no_halt, NULL, CLUSTER_SETTLE_MS);
        code = has_no_halt(result, NULL) ? CTL_OK : CTL_REFUSED;
    } else {
        code = ask_leader_to_end_halt(req);
    }
    cJSON_Delete(result);
    ctl_describe_halt(halt, text, sizeof text);
    if (code != CTL_OK) {
        fprintf(stderr, "conductorctl: the halt was not seen to end: %s.%s See conductorctl status\n", text,
                is_by_pauses ? " It ends when a leader hears of this resume." : "");
        return code;
    }
    cluster_say(req, "the halt has ended: %s", text);
    return check_sequencers(req);
}

/* Pauses end first, so that the leader is active when the halt ends. */
static int resume(const struct ctl_request *req, const cJSON *status)
{
    char why[WAY_TEXT_SIZE];
    const enum way way = way_judge(status, why);
    const bool is_halted = cJSON_IsObject(field_get(status, "halt"));
    const bool is_cut_off = way == WAY_NO_LEADER || way == WAY_OUTSIDE;
    /* A resume that is noted now would end a halt by pauses later, when nobody expects it. */
    if (is_halted && is_cut_off) {
        cluster_explain_way("the halt goes on, and nothing was changed: ", status);
        return CTL_REFUSED;
    }
    const int code = req->is_all ? switch_all(req, true) : switch_one(req);
    if (!is_halted) {
        if (code == CTL_OK && is_cut_off && judge_passes_calls_on(status))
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
    cJSON *status = NULL;
    int code = ctl_call(stderr, req->rpc, "conductor_status", "[]", &status);
    if (code != CTL_OK)
        return code;
    /* Only a leader that has applied its log knows for sure whether there is a halt. */
    cJSON *newer = cluster_wait(req, cluster_is_settled, NULL, ELECTION_MS);
    code = resume(req, newer != NULL ? newer : status);
    if (code == CTL_OK && !req->is_all)
        cluster_print_done(req);
    cJSON_Delete(newer);
    cJSON_Delete(status);
    return code;
}
