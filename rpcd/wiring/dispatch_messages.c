#include "rpcd/wiring/dispatch_messages.h"

#include "rpcd/core/rpcd.h"
#include "rpcd/http/http_servers.h"
#include "rpcd/methods/commit_calls.h"
#include "rpcd/methods/serve_forwarded_call.h"
#include "rpcd/shadow/go_conductor.h"
#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/proto/proto.h"

#include <string.h>

static void review_go(struct rpcd *app)
{
    if (app->go != NULL)
        go_conductor_review(app->go);
}

static int on_consensus_message(void *ctx, struct chan_msg *msg)
{
    struct rpcd *app = ctx;
    switch (msg->type) {
    case MSG_SERVE:
        return serve_forwarded_call(app, msg);
    case MSG_RING_OPEN:
        channels_confirm_consensus(app->channels);
        commits_wake(app->commits);
        review_go(app);
        return 0;
    case MSG_SHADOW_CHANGED:
        review_go(app);
        return 0;
    default:
        channels_handle_answer(app->channels, ROLE_CONSENSUS, msg);
        return 0;
    }
}

/* Maps another process's shared page. A failure is only logged, because a faulty worker that corrupts its own page must
 * not bring down rpcd. */
static void map_page(struct rpcd *app, struct chan_msg *msg)
{
    struct msg_page page;
    memcpy(&page, msg->body, sizeof page);
    int rc = status_set_page(&app->status, &page, msg->fd);
    if (rc < 0)
        LOG_ERROR("Cannot map a shared page", LOG_S("owner", proc_role_name((enum proc_role)page.owner_role)),
                  LOG_E(rc));
}

static int handle_peer_down(struct rpcd *app, const struct chan_msg *msg)
{
    struct msg_peer peer;
    memcpy(&peer, msg->body, sizeof peer);
    if (peer.role == ROLE_CONSENSUS) {
        channels_close_consensus(app->channels);
        /* Set the flag here too, because channels_close_consensus sets it only if a channel was open. */
        app->status.is_consensus_down = true;
    }
    return 0;
}

static int on_supervisor_message(void *ctx, struct chan_msg *msg)
{
    struct rpcd *app = ctx;
    bool was_draining = app->worker.draining;
    int rc = worker_handle(&app->worker, msg);
    /* If the channel to consensus is closed, tell the supervisor again at each ping, because a full send queue may have
     * dropped the first notification. */
    if (msg->type == MSG_PING)
        channels_report_if_closed(app->channels);
    if (rc != 0) {
        if (app->worker.draining && !was_draining)
            http_servers_drain(app);
        return rc < 0 ? rc : 0;
    }
    switch (msg->type) {
    case MSG_START:
        return worker_ready(&app->worker);
    case MSG_PEER_UP:
        return channels_open_consensus(app->channels, msg);
    case MSG_PEER_DOWN:
        return handle_peer_down(app, msg);
    case MSG_PAGE:
        map_page(app, msg);
        return 0;
    case MSG_EVENT_RING:
        return status_map_events(&app->status.events, msg->fd);
    case MSG_HISTORY_RING:
        return status_map_events(&app->status.history, msg->fd);
    case MSG_COPIES_RING:
        return status_map_events(&app->status.copies, msg->fd);
    case MSG_LISTENER:
        return http_servers_add_listener(app, msg);
    case MSG_ADMIN_RESULT:
    case MSG_ASK_SETTINGS_RESULT:
    case MSG_NODE_LOG_RESULT:
        channels_handle_answer(app->channels, ROLE_SUPERVISOR, msg);
        return 0;
    default:
        return OC_EPROTO;
    }
}

/* rpcd exits when the supervisor is gone, because rpcd could then give only stale answers. */
static void on_supervisor_end(void *ctx, int rc)
{
    http_servers_exit(ctx, rc == OC_ECLOSED ? WORKER_EXIT_OK : WORKER_EXIT_INTERNAL);
}

const struct channel_handlers dispatch_handlers = {
    .on_supervisor_message = on_supervisor_message,
    .on_consensus_message = on_consensus_message,
    .on_supervisor_end = on_supervisor_end,
};
