#include "consensus/transfer/transfer_leadership.h"

#include "consensus/core/core.h"
#include "consensus/entries/identity.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/base/min_max.h"

#include <stdio.h>
#include <string.h>

#define TRY_AGAIN_MS 10
#define TIMEOUT_TEXT "leadership transfer timeout"

/* Replies to the supervisor. If `text` is empty, a failure gets the error code's standard text. */
static void reply(struct core *core, struct transfer *transfer, uint64_t request_id, int rc, const char *text,
                  uint64_t leader_id)
{
    struct msg_transfer_result result = {.rc = rc, .stepped_down = rc == 0 && transfer->has_stepped_down};
    if (rc != 0)
        snprintf(result.text, sizeof result.text, "%s", *text ? text : err_text(rc));
    else
        core_server_name(core, leader_id, result.new_leader_id);
    core_send_supervisor(core, MSG_TRANSFER_RESULT, request_id, &result, -1);
}

static void finish(struct core *core, struct transfer *transfer, int rc, const char *text, uint64_t leader_id)
{
    transfer->is_active = false;
    reply(core, transfer, transfer->request_id, rc, text, leader_id);
}

/* Resolves the target's name. An empty name sets *ret_id to 0, for the most up-to-date voter. The error texts match
 * those of the Go op-conductor. */
static int find_target(const struct core *core, const char *name, uint64_t *ret_id, char text[TEXT_SIZE])
{
    const struct membership *m = core_membership(core);
    const struct member *target = identity_find_name(m, name);
    unsigned others = 0;
    *ret_id = *name && target != NULL ? target->id : 0;
    if (strcmp(name, core->config.common.server_id) == 0) {
        snprintf(text, TEXT_SIZE, "cannot transfer leadership to itself");
        return OC_ERANGE;
    }
    int rc = core_check_leader(core);
    if (rc != 0)
        return rc;
    for (unsigned i = 0; i < m->count; i++)
        if (m->members[i].role == MEMBER_VOTER && m->members[i].id != core->raft_id)
            others++;
    if (*name && (target == NULL || target->role != MEMBER_VOTER))
        snprintf(text, TEXT_SIZE, "cannot find replication state for %s", name);
    else if (others == 0)
        snprintf(text, TEXT_SIZE, "cannot find peer");
    return *text ? OC_EUNKNOWN : 0;
}

/* Ends a transfer that has timed out or cannot succeed: steps down if the request allows that, and otherwise fails the
 * request. */
static void fail_or_step_down(struct core *core, struct transfer *transfer, uint64_t now_ns)
{
    const int rc =
        transfer->steps_down ? driver_step_down(core->driver, now_ns / 1000000, transfer->target_id) : OC_EDEADLINE;
    if (rc == 0)
        LOG_WARN(
            "Stepped down, because the transfer of leadership did not succeed. Check the links to the other voters");
    if (rc != 0 && rc != OC_ENOTLEADER) {
        finish(core, transfer, OC_EDEADLINE, TIMEOUT_TEXT, 0);
        return;
    }
    transfer->has_stepped_down = true;
    /* The reply is left to transfer_on_view, which runs after the supervisor has been told of the lost leadership. */
    transfer->has_started = true;
    transfer->deadline_ns = transfer->next_check_ns = UINT64_MAX;
    core_mark_dirty(core);
}

static bool must_step_down_early(const struct core *core, const struct transfer *transfer, uint64_t now_ns)
{
    return transfer->steps_down && driver_is_replication_overdue(core->driver, now_ns / 1000000, transfer->target_id);
}

/* Starts the transfer once the target follows this leader. A target that has just restarted ignores TimeoutNow until a
 * heartbeat has reached it, so a transfer that started before then would only time out. */
static void try_start(struct core *core, struct transfer *transfer, uint64_t now_ns)
{
    if (transfer->target_id && core_check_leader(core) == 0 &&
        !driver_is_followed_by(core->driver, transfer->target_id))
        return;
    int rc = driver_transfer(core->driver, now_ns / 1000000, transfer->target_id, transfer->is_operator_target);
    if (rc != 0)
        finish(core, transfer, rc, "", 0);
    else
        transfer->has_started = true;
}

void transfer_request(struct core *core, struct transfer *transfer, const struct chan_msg *msg)
{
    struct msg_transfer req;
    char text[TEXT_SIZE] = "";
    uint64_t id, now_ns = clock_mono_ns();
    memcpy(&req, msg->body, sizeof req);
    req.target_id[SERVER_ID_SIZE - 1] = '\0';
    int rc = find_target(core, req.target_id, &id, text);
    if (rc == 0 && transfer->is_active)
        rc = OC_ETRANSFER;
    if (rc != 0) {
        reply(core, transfer, msg->request_id, rc, text, 0);
        return;
    }
    LOG_INFO("Transferring leadership", LOG_S("to", req.target_id[0] ? req.target_id : "the most up-to-date voter"));
    *transfer = (struct transfer){.is_active = true,
                                  .target_id = id,
                                  .is_operator_target = id && req.is_operator_choice,
                                  .steps_down = req.steps_down != 0,
                                  .request_id = msg->request_id,
                                  .deadline_ns = now_ns + req.timeout_ms * UINT64_C(1000000)};
    /* A target that the supervisor chose gets only one election timeout to become reachable, because the supervisor can
     * choose another. */
    transfer->start_deadline_ns = transfer->is_operator_target
                                      ? transfer->deadline_ns
                                      : now_ns + core->config.election_timeout_ms * UINT64_C(1000000);
    transfer_tick(core, transfer, now_ns);
}

void transfer_on_view(struct core *core, struct transfer *transfer, const struct driver_view *view)
{
    if (!transfer->is_active)
        return;
    const bool has_new_leader = view->leader_id != 0 && view->leader_id != core->raft_id;
    if (view->state == RAFT_ROLE_STOPPED) {
        finish(core, transfer, OC_ESHUTDOWN, "", 0);
    } else if (view->state != RAFT_ROLE_LEADER && (transfer->steps_down || has_new_leader)) {
        finish(core, transfer, 0, "", view->leader_id);
    } else if (view->state == RAFT_ROLE_LEADER && transfer->has_started && !view->transferring) {
        /* The driver has aborted the transfer, and this server still leads. */
        if (transfer->steps_down) {
            /* The next transfer_tick steps down. Doing it here would change the Raft state while the caller is still
             * publishing `view`. */
            transfer->deadline_ns = clock_mono_ns();
            return;
        }
        if (!transfer->is_operator_target) {
            finish(core, transfer, OC_EDEADLINE, TIMEOUT_TEXT, 0);
            return;
        }
        transfer->has_started = false;
        transfer->next_check_ns = clock_mono_ns() + TRY_AGAIN_MS * UINT64_C(1000000);
    }
}

void transfer_tick(struct core *core, struct transfer *transfer, uint64_t now_ns)
{
    if (!transfer->is_active)
        return;
    const bool is_start_overdue = !transfer->has_started && now_ns >= transfer->start_deadline_ns;
    if (now_ns >= transfer->deadline_ns || is_start_overdue || must_step_down_early(core, transfer, now_ns)) {
        fail_or_step_down(core, transfer, now_ns);
    } else if (now_ns >= transfer->next_check_ns) {
        transfer->next_check_ns = now_ns + TRY_AGAIN_MS * UINT64_C(1000000);
        if (!transfer->has_started)
            try_start(core, transfer, now_ns);
    }
}

uint64_t transfer_deadline_ns(const struct transfer *transfer)
{
    if (!transfer->is_active)
        return UINT64_MAX;
    if (transfer->has_started && !transfer->steps_down)
        return transfer->deadline_ns;
    return min_u64(transfer->next_check_ns, transfer->deadline_ns);
}
