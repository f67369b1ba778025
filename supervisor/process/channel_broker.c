/* Connects the workers with each other (see channel_broker.h). */
#include "supervisor/process/channel_broker.h"

#include "shared/base/fd.h"
#include "shared/base/log.h"
#include "shared/base/min_max.h"

#include <sys/socket.h>

/* The minimum time between two attempts to open the channel between rpcd and consensus, so that a channel that always
 * fails does not keep them and the supervisor busy. */
#define REOPEN_PAUSE_NS (50 * MS_NS)
/* How long rpcd has to report that a new channel to consensus works. A hung consensus worker would have been killed
 * sooner for a missed ping, so after this time the channel itself must be at fault. */
#define CONFIRM_LIMIT_NS ((WORKER_CHANNEL_PONG_LIMIT_CONSENSUS_MS + 1000) * MS_NS)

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

/* Sends the page of `owner` to `reader` if either of them is the worker that has just started. */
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
    (void)listen(fd, SOMAXCONN); /* Listen again, in case a compromised worker has shut the socket down. */
    (void)worker_channel_send(to, MSG_LISTENER, 0, &listener, fd);
}

static void connect_peers(struct broker *b, uint64_t now_ns)
{
    struct peer_channel *p = &b->peers;
    int fds[2];
    p->attempt_ns = now_ns;
    const int rc = fd_make_socketpair(fds);
    if (rc < 0) {
        if (log_repeat_should_log(&p->failure_log, (uint64_t)-rc, now_ns))
            LOG_ERROR("Cannot connect rpcd to consensus; retrying", LOG_E(rc));
        return;
    }
    p->state = PEER_CHANNEL_UNCONFIRMED;
    p->serial++;
    const struct msg_peer consensus = {ROLE_CONSENSUS, b->consensus->child->incarnation, p->serial};
    const struct msg_peer rpcd = {ROLE_RPCD, b->rpcd->child->incarnation, p->serial};
    (void)worker_channel_send(b->consensus, MSG_PEER_UP, 0, &rpcd, fds[0]);
    (void)worker_channel_send(b->rpcd, MSG_PEER_UP, 0, &consensus, fds[1]);
    fd_close(&fds[0]);
    fd_close(&fds[1]);
}

void broker_on_peer_state(struct broker *b, const struct msg_peer_state *state, uint64_t now_ns)
{
    struct peer_channel *p = &b->peers;
    if (state->serial != p->serial || p->state == PEER_CHANNEL_NONE)
        return;
    if (state->is_open == 0) {
        p->state = PEER_CHANNEL_NONE;
        p->is_reopened = true;
        return;
    }
    /* If an earlier channel had ended, warn about that only now, when the new one works. The usual reason for a channel
     * to end is that consensus is exiting, which needs no warning of its own. */
    if (p->is_reopened && log_repeat_should_log(&p->reopen_log, 0, now_ns))
        LOG_WARN("The channel between rpcd and consensus had ended, and was reopened");
    p->state = PEER_CHANNEL_OPEN;
    p->missing_since_ns = 0;
}

static uint64_t next_attempt_ns(const struct peer_channel *p)
{
    if (p->state == PEER_CHANNEL_NONE)
        return p->attempt_ns + REOPEN_PAUSE_NS;
    /* rpcd confirms a channel once consensus has answered on it, which consensus cannot do while it is still starting.
     * CONFIRM_LIMIT_NS therefore counts from the last attempt or from when both workers were running, whichever is
     * later. */
    const uint64_t waiting_since_ns = max_u64(p->attempt_ns, p->missing_since_ns);
    return waiting_since_ns + CONFIRM_LIMIT_NS;
}

uint64_t broker_tick(struct broker *b, uint64_t now_ns)
{
    struct peer_channel *p = &b->peers;
    /* The channel between rpcd and consensus counts as missing only while both are in state LIFE_RUNNING. While
     * consensus starts, it may read its Raft log for minutes without answering. */
    if (p->state == PEER_CHANNEL_OPEN || b->consensus->child->state != LIFE_RUNNING ||
        b->rpcd->child->state != LIFE_RUNNING) {
        p->missing_since_ns = 0;
        return UINT64_MAX;
    }
    if (p->missing_since_ns == 0)
        p->missing_since_ns = now_ns;
    if (now_ns >= next_attempt_ns(p))
        connect_peers(b, now_ns);
    return now_ns + REOPEN_PAUSE_NS;
}

bool broker_is_rpcd_cut_off(const struct broker *b, uint64_t now_ns)
{
    return b->peers.missing_since_ns != 0 && now_ns >= b->peers.missing_since_ns + LIMIT_RESPONSE_MS * MS_NS;
}

void broker_replace_admin_socket(struct broker *b, int fd)
{
    b->admin_fd = fd;
    if (is_up(b->rpcd))
        send_listener(b->rpcd, LISTENER_ADMIN, 0, fd);
}

void broker_on_started(struct broker *b, struct worker_channel *w, uint64_t now_ns)
{
    const struct msg_empty empty = {0};
    /* Connect rpcd to consensus before sending it the shared pages and listening sockets. With those, rpcd can tell
     * clients who leads, and the clients then send requests that rpcd must pass to consensus. */
    if (b->peers.state == PEER_CHANNEL_NONE && is_up(b->consensus) && is_up(b->rpcd))
        connect_peers(b, now_ns);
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
    if (b->events_fd >= 0 && (w == b->rpcd || w == b->consensus)) {
        (void)worker_channel_send(w, MSG_EVENT_RING, 0, &empty, b->events_fd);
        (void)worker_channel_send(w, MSG_HISTORY_RING, 0, &empty, b->history_fd);
        (void)worker_channel_send(w, MSG_COPIES_RING, 0, &empty, b->copies_fd);
    }
}

void broker_on_gone(struct broker *b, struct worker_channel *w)
{
    const struct msg_peer gone = {.role = (uint32_t)w->role, .incarnation = w->child->incarnation};
    struct worker_channel *other = w == b->consensus ? b->rpcd : b->consensus;
    if (w == b->consensus && is_up(b->relay))
        (void)worker_channel_send(b->relay, MSG_PEER_DOWN, 0, &gone, -1);
    if (w != b->consensus && w != b->rpcd)
        return;
    if (b->peers.state != PEER_CHANNEL_NONE && is_up(other))
        (void)worker_channel_send(other, MSG_PEER_DOWN, 0, &gone, -1);
    b->peers.state = PEER_CHANNEL_NONE;
    b->peers.is_reopened = false;
}
