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

/* Returns whether the member may be drained without --force. The result is false only if it is an undrained voter and
 * no other voter is ready to sequence. Other errors, such as an unknown name, are left for the leader to report. */
static bool may_drain(const struct conductor_status *status, const char *name)
{
    const struct member_status *member = member_find(status, name);
    return !status->is_leader || !member->is_voter || member->is_drained || preflight_has_other_ready(status, name);
}

/* A drain precedes maintenance, so it must not suggest that a voter can be stopped while the quorum needs it. Beside an
 * unreachable voter this is only a warning, because scripts drain a failing leader in that state. A voter whose disk
 * hangs or whose log lags looks alive to such scripts, so then the drain needs --force. Returns whether the drain may
 * proceed. */
static bool check_quorum(const struct ctl_request *req, const struct conductor_status *status, const char *name)
{
    const struct member_status *member = member_find(status, name);
    if (!status->is_leader || !member_is_needed_for_quorum(status, member))
        return true;
    FOR_EACH_MEMBER (m, status) {
        if (!m->is_voter || !m->is_reachable || member_is_working_voter(m) || req->is_forced)
            continue;
        fprintf(stderr,
                "conductorctl: refused: the %s of %s %s, so the chain would stop during the maintenance of %s. "
                "Repair or replace that voter first. To drain anyway, add --force\n",
                member_disk_hangs(m) ? "disk" : "Raft log", m->id, member_disk_hangs(m) ? "hangs" : "lags", name);
        return false;
    }
    fprintf(stderr,
            "conductorctl: warning: another voter has failed, so the chain stops if you stop the conductor of %s\n",
            name);
    return true;
}

static int send_order(const struct ctl_request *req, const char *method)
{
    cJSON *result = NULL;
    char *params = cluster_make_params(req->member, NULL, req->is_forced);
    const int code = ctl_ask(stderr, req, method, params, &result);
    free(params);
    cJSON_Delete(result);
    return code;
}

int ctl_drain(const struct ctl_request *req)
{
    const char *name = req->words[0];
    struct conductor_status *status = cluster_wait(req, may_drain, name, req->is_forced ? 0 : CLUSTER_SETTLE_MS);
    const bool is_allowed = req->is_forced || may_drain(status, name);
    const bool has_target = preflight_has_other_ready(status, name);
    const bool endangers_quorum = is_allowed && !check_quorum(req, status, name);
    if (status->shadow.mode != SHADOW_OFF)
        fprintf(stderr, "conductorctl: warning: the Go op-conductor is in charge, and ignores drains\n");
    ctl_status_free(status);
    if (endangers_quorum)
        return CTL_REFUSED;
    if (!is_allowed) {
        fprintf(stderr,
                "conductorctl: refused: no voter but %s is ready, so the chain would stop (see conductorctl status). "
                "To drain it anyway, add --force\n",
                name);
        return CTL_REFUSED;
    }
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
