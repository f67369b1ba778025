/* Connects the workers with each other (see channel_broker.h). */
#include "supervisor/process/channel_broker.h"

#include "shared/base/fd.h"
#include "shared/base/log.h"

#include <sys/socket.h>

static bool is_up(const struct worker_channel *w)
{
    return w->chan != NULL && (w->child->state == LIFE_STARTING || w->child->state == LIFE_RUNNING);
}

static void send_page(struct worker_channel *to, enum proc_role owner, uint32_t incarnation, int fd)
{
    const struct msg_page page = {.owner_role = (uint32_t)owner, .incarnation = incarnation};
    if (fd >= 0)
        (void)worker_channel_send(to, MSG_PAGE, 0, &page, fd);
}

/* The reader needs the owner's page whenever one of the two has started. */
static void share_page(const struct worker_channel *owner, struct worker_channel *reader,
                       const struct worker_channel *started)
{
    if ((started == owner || started == reader) && is_up(reader))
        send_page(reader, owner->role, owner->child->incarnation, owner->page_fd);
}

static void send_listener(struct worker_channel *to, enum listener_kind kind, uint32_t port, int fd)
{
    const struct msg_listener listener = {.kind = (uint32_t)kind, .port = port};
    if (fd < 0)
        return;
    (void)listen(fd, SOMAXCONN); /* a worker that was taken over may have shut it down */
    (void)worker_channel_send(to, MSG_LISTENER, 0, &listener, fd);
}

static void connect_peers(struct broker *b)
{
    const struct msg_peer consensus = {.role = ROLE_CONSENSUS, .incarnation = b->consensus->child->incarnation};
    const struct msg_peer rpcd = {.role = ROLE_RPCD, .incarnation = b->rpcd->child->incarnation};
    int fds[2];
    if (b->peers_are_connected || !is_up(b->consensus) || !is_up(b->rpcd))
        return;
    int rc = fd_make_socketpair(fds);
    if (rc < 0) {
        LOG_ERROR("Cannot connect rpcd to consensus", LOG_E(rc));
        child_request_kill(b->rpcd->child, "it cannot be connected to consensus");
        return;
    }
    (void)worker_channel_send(b->consensus, MSG_PEER_UP, 0, &rpcd, fds[0]);
    (void)worker_channel_send(b->rpcd, MSG_PEER_UP, 0, &consensus, fds[1]);
    fd_close(&fds[0]);
    fd_close(&fds[1]);
    b->peers_are_connected = true;
}

void broker_on_started(struct broker *b, struct worker_channel *w)
{
    const struct msg_empty empty = {0};
    /* Connect first: once rpcd names a leader, clients send requests that need consensus. */
    connect_peers(b);
    if (w == b->rpcd || w == b->relay)
        send_page(w, ROLE_SUPERVISOR, 1, b->page_fd);
    share_page(b->consensus, b->rpcd, w);
    share_page(b->healthd, b->rpcd, w);
    share_page(b->relay, b->rpcd, w);
    share_page(b->consensus, b->relay, w);
    if (w == b->rpcd) {
        send_listener(w, LISTENER_RPC, b->rpc_port, b->rpc_fd);
        send_listener(w, LISTENER_METRICS, b->metrics_port, b->metrics_fd);
        send_listener(w, LISTENER_ADMIN, 0, b->admin_fd);
    } else if (w == b->relay) {
        send_listener(w, LISTENER_FLASHBLOCKS, b->relay_port, b->relay_fd);
    }
    if (b->events_fd >= 0 && (w == b->rpcd || w == b->consensus))
        (void)worker_channel_send(w, MSG_EVENT_RING, 0, &empty, b->events_fd);
}

void broker_on_gone(struct broker *b, struct worker_channel *w)
{
    const struct msg_peer gone = {.role = (uint32_t)w->role, .incarnation = w->child->incarnation};
    struct worker_channel *other = w == b->consensus ? b->rpcd : b->consensus;
    if (w == b->consensus && is_up(b->relay))
        (void)worker_channel_send(b->relay, MSG_PEER_DOWN, 0, &gone, -1);
    if (!b->peers_are_connected || (w != b->consensus && w != b->rpcd))
        return;
    b->peers_are_connected = false;
    if (is_up(other))
        (void)worker_channel_send(other, MSG_PEER_DOWN, 0, &gone, -1);
}
