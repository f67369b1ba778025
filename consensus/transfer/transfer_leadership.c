#include "consensus/transfer/transfer_leadership.h"

#include "consensus/dispatch_messages.h"
#include "consensus/entries/identity.h"
#include "consensus/node.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/log.h"

#include <stdio.h>
#include <string.h>

#define TRY_AGAIN_MS 10
#define TIMEOUT_TEXT "leadership transfer timeout"

/* text: empty for the error code's own text. */
static void answer(struct node *n, uint64_t request_id, int rc, const char *text, uint64_t leader_id)
{
    struct msg_transfer_result result = {.rc = rc, .stepped_down = rc == 0 && n->transfer.has_stepped_down};
    if (rc != 0)
        snprintf(result.text, sizeof result.text, "%s", *text ? text : err_text(rc));
    else
        node_server_name(n, leader_id, result.new_leader_id);
    channels_send_supervisor(n->channels, MSG_TRANSFER_RESULT, request_id, &result, -1);
}

static void finish(struct node *n, int rc, const char *text, uint64_t leader_id)
{
    n->transfer.is_active = false;
    answer(n, n->transfer.request_id, rc, text, leader_id);
}

/* ret_id: 0 for the most up-to-date voter. The texts are those of the Go op-conductor. */
static int find_target(const struct node *n, const char *name, uint64_t *ret_id, char text[TEXT_SIZE])
{
    const struct membership *m = node_membership(n);
    const struct member *target = identity_find_name(m, name);
    unsigned others = 0;
    *ret_id = *name && target != NULL ? target->id : 0;
    if (strcmp(name, n->config.common.server_id) == 0) {
        snprintf(text, TEXT_SIZE, "cannot transfer leadership to itself");
        return OC_ERANGE;
    }
    int rc = node_check_leader(n);
    if (rc != 0)
        return rc;
    for (unsigned i = 0; i < m->count; i++)
        others += m->members[i].role == MEMBER_VOTER && m->members[i].id != n->raft_id;
    if (*name && (target == NULL || target->role != MEMBER_VOTER))
        snprintf(text, TEXT_SIZE, "cannot find replication state for %s", name);
    else if (others == 0)
        snprintf(text, TEXT_SIZE, "cannot find peer");
    return *text ? OC_EUNKNOWN : 0;
}

/* The target did not take over in time, or will not. */
static void give_up(struct node *n, uint64_t now_ns)
{
    struct transfer *t = &n->transfer;
    const int rc = t->steps_down ? driver_step_down(n->driver, now_ns / 1000000, t->target_id) : OC_EDEADLINE;
    if (rc == 0)
        LOG_WARN(
            "Stepped down, because the transfer of leadership did not succeed. Check the links to the other voters");
    if (rc != 0 && rc != OC_ENOTLEADER) {
        finish(n, OC_EDEADLINE, TIMEOUT_TEXT, 0);
        return;
    }
    t->has_stepped_down = true;
    t->has_started = true; /* transfer_on_view answers, after the supervisor has heard that this node does not lead */
    t->deadline_ns = t->next_check_ns = UINT64_MAX;
    n->is_dirty = true;
}

static bool is_hopeless(const struct node *n, uint64_t now_ns)
{
    return n->transfer.steps_down && driver_is_replication_overdue(n->driver, now_ns / 1000000, n->transfer.target_id);
}

/* The driver tells the target only once, and gives up after a while. A target that has just been restarted
 * ignores the message until it has heard from the leader. So wait for that first. */
static void try_begin(struct node *n, uint64_t now_ns)
{
    struct transfer *t = &n->transfer;
    if (t->target_id && node_check_leader(n) == 0 && !driver_is_followed_by(n->driver, t->target_id))
        return;
    int rc = driver_transfer(n->driver, now_ns / 1000000, t->target_id, t->is_operator_target);
    if (rc != 0)
        finish(n, rc, "", 0);
    else
        t->has_started = true;
}

void transfer_request(struct node *n, const struct chan_msg *msg)
{
    struct transfer *t = &n->transfer;
    struct msg_transfer req;
    char text[TEXT_SIZE] = "";
    uint64_t id, now_ns = clock_mono_ns();
    memcpy(&req, msg->body, sizeof req);
    req.target_id[SERVER_ID_SIZE - 1] = '\0';
    int rc = find_target(n, req.target_id, &id, text);
    if (rc == 0 && t->is_active)
        rc = OC_ETRANSFER;
    if (rc != 0) {
        answer(n, msg->request_id, rc, text, 0);
        return;
    }
    LOG_INFO("Transferring leadership", LOG_S("to", req.target_id[0] ? req.target_id : "the most up-to-date voter"));
    *t = (struct transfer){.is_active = true,
                           .target_id = id,
                           .is_operator_target = id && req.is_operator_choice,
                           .steps_down = req.steps_down != 0,
                           .request_id = msg->request_id,
                           .deadline_ns = now_ns + req.timeout_ms * UINT64_C(1000000)};
    /* If the supervisor chose the target, do not wait long for it: the supervisor can choose another one. */
    t->start_deadline_ns =
        t->is_operator_target ? t->deadline_ns : now_ns + n->config.election_timeout_ms * UINT64_C(1000000);
    transfer_tick(n, now_ns);
}

void transfer_on_view(struct node *n, const struct driver_view *view)
{
    struct transfer *t = &n->transfer;
    if (!t->is_active)
        return;
    if (view->state == RAFT_ROLE_STOPPED) {
        finish(n, OC_ESHUTDOWN, "", 0);
    } else if (view->state != RAFT_ROLE_LEADER &&
               (t->steps_down || (view->leader_id && view->leader_id != n->raft_id))) {
        finish(n, 0, "", view->leader_id);
    } else if (view->state == RAFT_ROLE_LEADER && t->has_started && !view->transferring) {
        /* The target did not take over in time, and this server still leads. */
        if (t->steps_down) {
            t->deadline_ns = clock_mono_ns(); /* not here: this view is being published */
            return;
        }
        if (!t->is_operator_target) {
            finish(n, OC_EDEADLINE, TIMEOUT_TEXT, 0);
            return;
        }
        t->has_started = false;
        t->next_check_ns = clock_mono_ns() + TRY_AGAIN_MS * UINT64_C(1000000);
    }
}

void transfer_tick(struct node *n, uint64_t now_ns)
{
    struct transfer *t = &n->transfer;
    if (!t->is_active)
        return;
    if (now_ns >= t->deadline_ns || (!t->has_started && now_ns >= t->start_deadline_ns) || is_hopeless(n, now_ns)) {
        give_up(n, now_ns);
    } else if (now_ns >= t->next_check_ns) {
        t->next_check_ns = now_ns + TRY_AGAIN_MS * UINT64_C(1000000);
        if (!t->has_started)
            try_begin(n, now_ns);
    }
}

uint64_t transfer_deadline_ns(const struct transfer *t)
{
    if (!t->is_active)
        return UINT64_MAX;
    return (!t->has_started || t->steps_down) && t->next_check_ns < t->deadline_ns ? t->next_check_ns : t->deadline_ns;
}
