/* Limits the number of accepted connections and the memory that they use. Each class of connection has its own limit.
 * When a class is full, the new connection is accepted and the one that has been idle longest is closed. Neither a
 * non-member nor a server that only claims a member's name can therefore evict a member's connection. */
#include "consensus/peers/peers_internal.h"

#include "shared/base/err.h"
#include "shared/base/log.h"

#include <netinet/in.h>
#include <string.h>

/* An accepted connection is closed after this long without data. A healthy control connection is never idle this long,
 * because it carries a status report at least every LIMIT_REPORT_REPEAT_MS. */
#define IDLE_TIMEOUT_MS 10000

/* The rate limit for TLS handshakes, each of which takes up to 1 ms of CPU time. A member needs only a few, when it
 * starts. */
#define HANDSHAKE_PERIOD_MS 100
#define HANDSHAKES_PER_PERIOD 10

enum conn_class {
    CLASS_HANDSHAKE, /* The TLS handshake is not complete. */
    /* A non-member, a caller that only asks for this server's identity (PURPOSE_PROBE), or a connection without a hello
     * yet. */
    CLASS_NON_MEMBER,
    CLASS_CLAIMED, /* The hello claims a member's ID, but the address challenge is unanswered. */
    CLASS_MEMBER,
};

/* The maximum number of accepted connections in each class. The limits for CLASS_CLAIMED and CLASS_MEMBER apply
 * separately to each member and connection purpose. The other two apply to the whole class. */
static const unsigned MAX_CONNS[] = {
    [CLASS_HANDSHAKE] = 128, [CLASS_NON_MEMBER] = 128, [CLASS_CLAIMED] = 8, [CLASS_MEMBER] = 2};

static enum conn_class class_of(const struct conn *c)
{
    if (c->peers->certificates != NULL && !c->is_up && (c->tls == NULL || !tls_stream_is_ready(c->tls)))
        return CLASS_HANDSHAKE;
    if (c->purpose == PURPOSE_PROBE || identity_find_id(&c->peers->membership, c->hello.raft_id) == NULL)
        return CLASS_NON_MEMBER;
    return c->is_up ? CLASS_MEMBER : CLASS_CLAIMED;
}

static bool is_same_class(const struct conn *a, const struct conn *b)
{
    enum conn_class class = class_of(a);
    return class == class_of(b) &&
           (class <= CLASS_NON_MEMBER || (a->hello.raft_id == b->hello.raft_id && a->purpose == b->purpose));
}

void conn_enforce_limit(struct conn *c)
{
    struct conn *idlest = NULL;
    unsigned count = 1;
    for (struct conn *other = c->peers->conns; other != NULL; other = other->next) {
        if (other == c || other->dialed || !is_same_class(c, other))
            continue;
        count++;
        /* In a tie the older connection is chosen, which comes later in the list. */
        if (idlest == NULL || other->received_ms <= idlest->received_ms)
            idlest = other;
    }
    if (idlest != NULL && count > MAX_CONNS[class_of(c)])
        conn_close(idlest);
}

/* If partially received payloads use more than max_bytes, closes the connection with such a payload that has been idle
 * longest. Returns false if that connection is `c`, which the caller must then close. */
static bool enforce_buffer_limit(const struct conn *c, bool only_non_members, size_t max_bytes)
{
    struct conn *idlest = NULL;
    size_t buffered = 0;
    for (struct conn *other = c->peers->conns; other != NULL; other = other->next) {
        size_t bytes = frame_receiver_buffered_bytes(other->receiver);
        if (bytes == 0 || (only_non_members && class_of(other) > CLASS_NON_MEMBER))
            continue;
        buffered += bytes;
        if (idlest == NULL || other->received_ms <= idlest->received_ms)
            idlest = other;
    }
    if (buffered <= max_bytes)
        return true;
    if (conn_may_log_refusal(c))
        LOG_WARN(
            "Incoming Raft messages exceed this node's buffer limit: set --raft.window-bytes the same on every node",
            LOG_S("server", idlest->hello.name), LOG_S("from", idlest->address), LOG_U("bytes", buffered),
            LOG_U("limit", max_bytes));
    if (idlest == c)
        return false;
    conn_close(idlest);
    return true;
}

int conn_limit_buffered(const struct conn *c)
{
    size_t max_bytes = c->peers->buffered_max_bytes;
    return enforce_buffer_limit(c, true, max_bytes / 2) && enforce_buffer_limit(c, false, max_bytes) ? 0 : OC_EFULL;
}

static bool is_same_host(const struct sockaddr *a, const struct sockaddr *b)
{
    const struct frame_ip ip_a = hint_ip_of(a), ip_b = hint_ip_of(b);
    return memcmp(&ip_a, &ip_b, sizeof ip_a) == 0;
}

bool peers_allow_handshake(struct peers *p, const struct sockaddr *from, uint64_t now_ms)
{
    struct handshake_budget *budget = &p->handshakes;
    for (struct peer *peer = p->list; peer != NULL; peer = peer->next)
        if (is_same_host((const struct sockaddr *)&peer->control.addr, from))
            budget = &peer->handshakes;
    if (budget->period != now_ms / HANDSHAKE_PERIOD_MS)
        *budget = (struct handshake_budget){.period = now_ms / HANDSHAKE_PERIOD_MS};
    return p->certificates == NULL || budget->count++ < HANDSHAKES_PER_PERIOD;
}

static bool is_idle(const struct conn *c, uint64_t now_ms)
{
    if (!c->is_up)
        return now_ms - c->opened_ms > HELLO_TIMEOUT_MS;
    /* A member's log connection is normally idle, because only a leader sends entries. It times out only if it stops in
     * the middle of a payload. */
    bool may_be_idle =
        c->purpose == PURPOSE_LOG && class_of(c) != CLASS_NON_MEMBER && frame_receiver_buffered_bytes(c->receiver) == 0;
    return !may_be_idle && now_ms - c->received_ms > IDLE_TIMEOUT_MS;
}

void peers_close_idle(struct peers *p, uint64_t now_ms)
{
    struct conn *next;
    for (struct conn *c = p->conns; c != NULL; c = next) {
        next = c->next;
        if (c->dialed || !is_idle(c, now_ms))
            continue;
        if (class_of(c) == CLASS_CLAIMED && conn_may_log_refusal(c))
            LOG_WARN("Closed a connection that claimed a member's name, because the member did not confirm it: check "
                     "that this node can reach the member's address in the configuration",
                     LOG_S("server", c->hello.name), LOG_S("from", c->address));
        conn_close(c);
    }
}
