/* conductorctl pause and resume, for one node or for all. */
#include "rpcd/ctl/cluster/cluster.h"

#include <string.h>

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

static int end_halt(const struct ctl_request *req, const cJSON *halt)
{
    struct ctl_request aimed = *req;
    char text[CTL_HALT_SIZE];
    cJSON *result = NULL;
    aimed.node = NULL;
    aimed.is_for_leader = true;
    int code = ctl_aim(&aimed);
    if (code == CTL_OK)
        code = ctl_ask(stderr, &aimed, "conductor_endHalt", "[]", &result);
    ctl_describe_halt(halt, text, sizeof text);
    if (code == CTL_OK)
        cluster_say(req, "the halt has ended: %s", text);
    else
        fprintf(stderr, "conductorctl: the halt goes on: %s. To end it needs a leader and a majority\n", text);
    cJSON_Delete(result);
    return code;
}

/* Pauses end first, so that the leader is active when the halt ends. */
int ctl_resume(const struct ctl_request *req)
{
    cJSON *status = cluster_look(req);
    int code = req->is_all ? switch_all(req, true) : switch_one(req);
    if (status == NULL && code == CTL_OK) /* it was slow, and a halt must not be overlooked */
        code = ctl_call(stderr, req->rpc, "conductor_status", "[]", &status);
    const cJSON *halt = field_get(status, "halt");
    const int ended = cJSON_IsObject(halt) && code != CTL_UNREACHABLE ? end_halt(req, halt) : CTL_OK;
    if (code == CTL_OK)
        code = ended;
    if (code == CTL_OK && !req->is_all)
        cluster_print_done(req);
    cJSON_Delete(status);
    return code;
}
