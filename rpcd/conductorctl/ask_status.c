/* Fetches a node's status and decodes it. */
#include "rpcd/conductorctl/conductorctl.h"

#include <stdlib.h>

struct owned_status {
    struct conductor_status status; /* This must be the first member, because ctl_status_free casts its address. */
    cJSON *json;
};

/* The status that all failed calls return, so that their callers have nothing to free. */
static struct conductor_status no_answer;

static struct conductor_status *decode_and_own(cJSON *json, void (*decode)(const cJSON *, struct conductor_status *))
{
    static bool has_warned;
    if (json == NULL) {
        decode(NULL, &no_answer);
        return &no_answer;
    }
    struct owned_status *owned = malloc(sizeof *owned);
    if (owned == NULL) {
        fprintf(stderr, "conductorctl: out of memory\n");
        exit(CTL_REFUSED);
    }
    owned->json = json;
    decode(json, &owned->status);
    /* A field of the wrong type is only a warning, because it must not prevent an emergency command such as halt. */
    if (owned->status.invalid_key != NULL && !has_warned) {
        fprintf(stderr, "conductorctl: warning: the status field \"%s\" has an unexpected type and is ignored\n",
                owned->status.invalid_key);
        has_warned = true;
    }
    return &owned->status;
}

struct conductor_status *ctl_status_from_json(cJSON *json)
{
    return decode_and_own(json, conductor_status_decode);
}

void ctl_status_free(struct conductor_status *status)
{
    if (status == NULL || status == &no_answer)
        return;
    cJSON_Delete(((struct owned_status *)status)->json);
    free(status);
}

int ctl_call_status(FILE *err, const char *rpc, long timeout_ms, struct conductor_status **ret)
{
    cJSON *json = NULL;
    const int code = ctl_call_within(err, rpc, "conductor_status", "[]", timeout_ms, &json);
    *ret = ctl_status_from_json(json);
    return code;
}

int ctl_ask_status(FILE *err, const struct ctl_request *req, long timeout_ms, struct conductor_status **ret)
{
    cJSON *json = NULL;
    const int code = ctl_ask_within(err, req, "conductor_status", "[]", timeout_ms, &json);
    *ret = ctl_status_from_json(json);
    return code;
}

int ctl_ask_membership(FILE *err, const struct ctl_request *req, long timeout_ms, struct conductor_status **ret)
{
    cJSON *json = NULL;
    const int code = ctl_ask_within(err, req, "conductor_clusterMembership", "[]", timeout_ms, &json);
    *ret = decode_and_own(json, conductor_status_decode_membership);
    return code;
}
