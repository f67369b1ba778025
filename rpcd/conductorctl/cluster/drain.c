/* conductorctl drain and undrain, which exclude a member from leadership and admit it again. */
#include "rpcd/conductorctl/cluster/cluster.h"

#include <stdlib.h>
#include <string.h>

#define TRANSFER_TIMEOUT_S 30

static bool is_led_by_other(const struct conductor_status *status, const char *name)
{
    return status->is_leader && strcmp(status->leader_id, name) != 0;
}

/* Returns whether `name` is the leader and is paused. Draining such a leader does not move leadership, because a paused
 * conductor does not stop its sequencer. */
static bool leads_paused(const struct conductor_status *status, const char *name)
{
    return status->is_leader && strcmp(status->leader_id, name) == 0 && status->is_paused;
}

static bool is_decided(const struct conductor_status *status, const char *name)
{
    return is_led_by_other(status, name) || leads_paused(status, name);
}

/* The leader decides whether the drain is safe. This only tells whether it is worth waiting before asking. */
static bool is_replaceable(const struct conductor_status *status, const char *name)
{
    const struct member_status *member = member_find(status, name);
    return !status->is_leader || !member->is_voter || member->is_drained || preflight_has_other_ready(status, name);
}

static int send_order(const struct ctl_request *req, const char *method)
{
    char *params = cluster_make_params(req->member, NULL, req->is_forced);
    cJSON *result = NULL;
    const int code = ctl_ask(stderr, req, method, params, &result);
    free(params);
    cJSON_Delete(result);
    return code;
}

int ctl_drain(const struct ctl_request *req)
{
    const char *name = req->words[0];
    /* The report of a voter that has just become ready may still be on its way to the leader. */
    struct conductor_status *status = cluster_wait(req, is_replaceable, name, req->is_forced ? 0 : CLUSTER_SETTLE_MS);
    const bool has_target = preflight_has_other_ready(status, name);
    if (status->shadow.mode != SHADOW_OFF)
        fprintf(stderr, "conductorctl: warning: the Go op-conductor is in charge, and ignores drains\n");
    ctl_status_free(status);
    int code = send_order(req, "conductor_drain");
    if (code != CTL_OK)
        return code;
    status =
        cluster_wait(req, is_decided, name, has_target ? cluster_read_seconds_ms(req->timeout, TRANSFER_TIMEOUT_S) : 0);
    if (is_led_by_other(status, name)) {
        cluster_print_line(req, "%s is drained, and %s leads.\nTo end that: conductorctl undrain %s", name,
                           status->leader_id, name);
    } else if (!has_target) {
        cluster_print_line(req, "%s is drained. It may remain the leader until another voter is ready", name);
    } else if (leads_paused(status, name) && status->halt.kind != HALT_NONE) {
        fprintf(stderr,
                "conductorctl: %s is drained, but remains the leader, because it is paused and a halt is in force. "
                "To move leadership: conductorctl transfer\n",
                name);
        code = CTL_REFUSED;
    } else if (leads_paused(status, name)) {
        fprintf(stderr,
                "conductorctl: %s is drained, but remains the leader, because it is paused. To end only that pause: "
                "conductorctl unpause --node %s\n",
                name, name);
        code = CTL_REFUSED;
    } else if (!status->is_leader) {
        cluster_explain_route("the drain is recorded, but no new leader was seen: ", status);
        code = CTL_REFUSED;
    } else {
        fprintf(stderr, "conductorctl: %s is drained, but no other member leads yet (see conductorctl doctor)\n", name);
        code = CTL_REFUSED;
    }
    if (code == CTL_OK)
        cluster_print_done(req);
    ctl_status_free(status);
    return code;
}

int ctl_undrain(const struct ctl_request *req)
{
    const int code = send_order(req, "conductor_undrain");
    if (code == CTL_OK)
        cluster_print_done(req);
    return code;
}
