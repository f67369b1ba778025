/* Calls all members concurrently, and reports which calls have failed. */
#include "rpcd/conductorctl/cluster/cluster.h"

#include <string.h>

static void add_node(struct survey *s, const char *rpc, const char *name, bool is_self)
{
    if (is_self)
        s->self = s->count;
    s->names[s->count] = name;
    s->calls[s->count++] = (struct call){.rpc = rpc, .member = is_self ? NULL : name};
}

int survey_begin(FILE *err, const struct ctl_request *req, struct survey *ret)
{
    memset(ret, 0, sizeof *ret);
    const int code = ctl_call_status(err, req->rpc, CALL_TIMEOUT_LONG_MS, &ret->status);
    if (code != CTL_OK)
        return code;
    const char *self = ret->status->node;
    if (!member_find(ret->status, self)->exists)
        add_node(ret, req->rpc, self, true);
    FOR_EACH_MEMBER (member, ret->status) {
        add_node(ret, req->rpc, member->id, member->is_self);
        struct call *call = &ret->calls[ret->count - 1];
        if (!preflight_target(ret->status, member->id, false, call->problem))
            call->failure = CALL_NOT_REACHED;
    }
    return CTL_OK;
}

void survey_prepare(struct survey *s, unsigned node, const char *method, const char *params, long timeout_ms)
{
    struct call *call = &s->calls[node];
    if (call->failure != CALL_SUCCEEDED)
        return;
    cJSON_Delete(call->result);
    call->result = NULL;
    call->method = method;
    call->params = params;
    call->timeout_ms = timeout_ms;
}

void survey_send(struct survey *s)
{
    call_all(s->calls, s->count);
    for (unsigned i = 0; i < s->count; i++)
        s->calls[i].method = NULL;
}

void survey_ask_all(struct survey *s, const char *method, const char *params, long timeout_ms)
{
    for (unsigned i = 0; i < s->count; i++)
        survey_prepare(s, i, method, params, timeout_ms);
    survey_send(s);
}

struct conductor_status *survey_decode_status(struct survey *s, unsigned node)
{
    cJSON *json = s->calls[node].result;
    s->calls[node].result = NULL;
    return ctl_status_from_json(json);
}

int survey_explain(const struct survey *s, const char *command)
{
    unsigned missed = 0, failed = 0;
    (void)fflush(stdout);
    for (unsigned i = 0; i < s->count; i++) {
        const struct call *call = &s->calls[i];
        if (call->failure == CALL_SUCCEEDED)
            continue;
        /* A replica that is down or stopped must not fail a script that maintains the sequencers. */
        const bool is_warning = member_is_other_replica(member_find(s->status, s->names[i]));
        fprintf(stderr, "conductorctl: %s%s: %s%s\n", is_warning ? "warning: replica " : "", s->names[i],
                call->failure == CALL_REFUSED ? "" : "not reached: ", call->problem);
        missed++;
        if (!is_warning)
            failed++;
    }
    if (s->status->is_consensus_down) {
        fprintf(stderr, "conductorctl: %s reached no other member: %s %s\n", command, s->names[s->self],
                conductor_status_explain_no_leader(s->status));
        return CTL_REFUSED;
    }
    if (failed > 0)
        fprintf(stderr, "conductorctl: %s worked on %u of %u members\n", command, s->count - missed, s->count);
    return failed > 0 ? CTL_REFUSED : CTL_OK;
}

void survey_print_json(const struct survey *s)
{
    cJSON *root = cJSON_CreateObject(), *list = cJSON_AddArrayToObject(root, "members");
    for (unsigned i = 0; i < s->count && list != NULL; i++) {
        const struct call *call = &s->calls[i];
        const bool is_fine = call->failure == CALL_SUCCEEDED;
        cJSON *item = cJSON_CreateObject();
        (void)cJSON_AddStringToObject(item, "node", s->names[i]);
        (void)cJSON_AddItemToObject(item, "result", is_fine ? cJSON_Duplicate(call->result, true) : cJSON_CreateNull());
        (void)cJSON_AddItemToObject(item, "error", is_fine ? cJSON_CreateNull() : cJSON_CreateString(call->problem));
        (void)cJSON_AddItemToArray(list, item);
    }
    ctl_print_json_line(root);
    cJSON_Delete(root);
}

void survey_end(struct survey *s)
{
    for (unsigned i = 0; i < s->count; i++)
        cJSON_Delete(s->calls[i].result);
    ctl_status_free(s->status);
}
