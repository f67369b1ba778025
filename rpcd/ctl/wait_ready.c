/* conductorctl wait-ready: waits until this node can take over, or leads. */
#include "rpcd/ctl/conductorctl.h"
#include "rpcd/report/status_words.h"
#include "shared/base/clock.h"
#include "shared/base/redact.h"
#include "shared/proto/ready_reason.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define POLL_PERIOD_MS 100
#define CALL_TIMEOUT_MS 2000
#define TIMEOUT_DEFAULT_S 60
/* Progress messages begin only after this time, so that a short wait prints none. */
#define QUIET_MS 1000

/* Returns whether the node is ready or, with --leading, leads and sequences. If not, ret_why receives the reason. */
static bool is_reached(const struct ctl_request *req, const struct conductor_status *s, char *ret_why, size_t size)
{
    const char *leader = s->leader_id, *reason = words_describe_node(s);
    const char *node = s->node, *no_leader = conductor_status_explain_no_leader(s);
    if (!req->is_leading && ready_find_blocking_reason(s->readiness_name, no_leader == NULL) == NULL)
        return true;
    if (no_leader != NULL)
        snprintf(ret_why, size, "%s %s", node, no_leader);
    else if (req->is_leading && strcmp(leader, node) != 0)
        snprintf(ret_why, size, "%s leads", leader);
    else if (req->is_leading && !s->has_lease)
        snprintf(ret_why, size, "%s was elected but does not lead yet", node);
    else if (req->is_leading && s->sequencer_active != NODE_YES && s->wait_name[0] != '\0')
        snprintf(ret_why, size, "%s leads, but its op-node does not sequence (%s): it waits for %s", node, reason,
                 s->wait_text);
    else if (req->is_leading && s->sequencer_active != NODE_YES)
        snprintf(ret_why, size, "%s leads, but its op-node does not sequence (%s)", node, reason);
    else if (!req->is_leading)
        snprintf(ret_why, size, "%s is not ready: %s%s%s", node, reason, s->health_text[0] != '\0' ? ": " : "",
                 s->health_text);
    else
        return true;
    return false;
}

int ctl_wait_ready(const struct ctl_request *req)
{
    uint64_t begin_ms = clock_mono_ms();
    uint64_t timeout_s = req->timeout != NULL ? strtoull(req->timeout, NULL, 10) : TIMEOUT_DEFAULT_S;
    char why[256] = "", last_printed[256] = "";
    for (;;) {
        struct conductor_status *status = NULL;
        int code = ctl_ask_status(NULL, req, CALL_TIMEOUT_MS, &status);
        /* The token is missing or wrong. Waiting cannot help, so repeat the call to print the reason. */
        if (code == CTL_REFUSED)
            return ctl_ask_status(stderr, req, CALL_TIMEOUT_MS, &status);
        if (code != CTL_OK)
            snprintf(why, sizeof why, "%.200s does not answer",
                     req->node != NULL ? req->node : REDACTED(SECRET_IN_URL, req->rpc));
        bool is_done = code == CTL_OK && is_reached(req, status, why, sizeof why);
        if (is_done && req->is_json)
            ctl_print(req, status->json);
        else if (is_done)
            printf("%s %s\n", status->node, req->is_leading ? "leads and sequences" : "is ready");
        ctl_status_free(status);
        if (is_done)
            return CTL_OK;
        uint64_t waited_ms = clock_mono_ms() - begin_ms;
        if (waited_ms / 1000 >= timeout_s) {
            fprintf(stderr, "conductorctl: gave up after %" PRIu64 " s: %s\n", timeout_s, why);
            return code == CTL_UNREACHABLE ? CTL_UNREACHABLE : CTL_UNMET;
        }
        if (waited_ms > QUIET_MS && strcmp(why, last_printed) != 0) {
            fprintf(stderr, "waiting: %s\n", why);
            memcpy(last_printed, why, sizeof last_printed);
        }
        ctl_sleep_ms(POLL_PERIOD_MS);
    }
}
