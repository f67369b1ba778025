/* conductorctl reload makes one node or all nodes reread their configuration, and prints what has changed. */
#include "rpcd/conductorctl/cluster/cluster.h"

static void print_prefix(const char *node)
{
    if (node != NULL)
        printf("%s: ", node);
}

/* Prints a list of strings on one line after `label`. Returns false, without printing, if the list is empty. */
static bool print_list(const char *node, const char *label, const char *separator, const cJSON *list)
{
    const cJSON *item;
    bool has_any = false;
    cJSON_ArrayForEach(item, list)
    {
        if (!cJSON_IsString(item))
            continue;
        field_sanitize(item->valuestring, false);
        if (!has_any)
            print_prefix(node);
        printf("%s%s", has_any ? separator : label, item->valuestring);
        has_any = true;
    }
    if (has_any)
        printf("\n");
    return has_any;
}

static void print_outcome(const char *node, const cJSON *result)
{
    if (!print_list(node, "changed: ", ", ", field_get(result, "changed"))) {
        print_prefix(node);
        printf("nothing has changed\n");
    }
    (void)print_list(node, "needs a restart: ", ", ", field_get(result, "needs_restart"));
    (void)print_list(node, "note: ", "; ", field_get(result, "notes"));
    ctl_print_warnings(node, result);
}

static int reload_all(const struct ctl_request *req)
{
    struct survey s;
    int code = survey_begin(stderr, req, &s);
    if (code != CTL_OK)
        return code;
    /* Find hung nodes first, with a harmless call that has a short timeout. The reload calls below have a long timeout,
     * and skip the nodes that did not answer this call. */
    survey_ask_all(&s, "conductor_paused", "[]", CALL_TIMEOUT_SHORT_MS);
    /* All calls pass through the node at --rpc, so it reloads last. After its reload, it may require another JWT secret
     * or present another certificate. */
    for (unsigned i = 0; i < s.count; i++)
        if (i != s.self)
            survey_prepare(&s, i, req->method, "[]", CALL_TIMEOUT_LONG_MS);
    survey_send(&s);
    survey_prepare(&s, s.self, req->method, "[]", CALL_TIMEOUT_LONG_MS);
    survey_send(&s);
    if (req->is_json)
        survey_print_json(&s);
    for (unsigned i = 0; i < s.count && !req->is_json; i++)
        if (s.calls[i].failure == CALL_SUCCEEDED)
            print_outcome(s.names[i], s.calls[i].result);
    code = survey_explain(&s, "reload");
    survey_end(&s);
    return code;
}

int ctl_reload(const struct ctl_request *req)
{
    cJSON *result = NULL;
    if (req->is_all)
        return reload_all(req);
    const int code = ctl_ask(stderr, req, req->method, "[]", &result);
    if (code == CTL_OK && req->is_json)
        ctl_print(req, result);
    else if (code == CTL_OK)
        print_outcome(NULL, result);
    cJSON_Delete(result);
    return code;
}
