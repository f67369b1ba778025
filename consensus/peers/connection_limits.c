/* Limits the number of accepted connections and the memory that they take. A new connection is always accepted. If
 * there are too many of its class, the one that was silent for the longest time is closed. So strangers never push out
 * a member. Nor does a server that only claims a member's name. */
#include "consensus/peers/peers_internal.h"

#include "shared/base/err.h"
#include "shared/base/log.h"

#include <netinet/in.h>
#include <string.h>

#define CLOSE_SILENT_MS 10000 /* a control connection carries a record every RECORD_REPEAT_MS */

/* A member makes a few handshakes when it starts. One takes up to 1 ms of this process's time. */
#define HANDSHAKE_PERIOD_MS 100
#define HANDSHAKES_PER_PERIOD 10

enum conn_class {
    CLASS_HANDSHAKE, /* must show a certificate first */
    CLASS_STRANGER,  /* no hello yet, not a member, or a probe */
    CLASS_CLAIMED,   /* under a member's id, without proof */
    CLASS_MEMBER,
};

/* One limit for all handshakes and one for all strangers together. The others apply to each member and purpose. */
static const unsigned MAX_CONNS[] = {
    [CLASS_HANDSHAKE] = 128, [CLASS_STRANGER] = 128, [CLASS_CLAIMED] = 8, [CLASS_MEMBER] = 2};

static enum conn_class class_of(const struct conn *c)
{
    if (c->peers->certificates != NULL && !c->is_up && (c->tls == NULL || !tls_stream_is_ready(c->tls)))
        return CLASS_HANDSHAKE;
    if (c->purpose == PURPOSE_PROBE || identity_find_id(&c->peers->membership, c->hello.raft_id) == NULL)
        return CLASS_STRANGER;
    return c->is_up ? CLASS_MEMBER : CLASS_CLAIMED;
}

static bool is_same_class(const struct conn *a, const struct conn *b)
{
    enum conn_class class = class_of(a);
    return class == class_of(b) &&
           (class <= CLASS_STRANGER || (a->hello.raft_id == b->hello.raft_id && a->purpose == b->purpose));
}

void conn_enforce_limit(struct conn *c)
{
    struct conn *silent = NULL;
    unsigned count = 1;
    for (struct conn *other = c->peers->conns; other != NULL; other = other->next) {
        if (other == c || other->dialed || !is_same_class(c, other))
            continue;
        count++;
        if (silent == NULL || other->heard_ms <= silent->heard_ms) /* if equal, the older one */
            silent = other;
    }
    if (silent != NULL && count > MAX_CONNS[class_of(c)])
        conn_close(silent);
}

/* If the payloads that are arriving take more than max_bytes, closes the connection that was silent for the longest
 * time. Returns false if that is c itself, which the caller has to close. */
static bool make_room(const struct conn *c, bool of_strangers, size_t max_bytes)
{
    struct conn *silent = NULL;
    size_t held = 0;
    for (struct conn *other = c->peers->conns; other != NULL; other = other->next) {
        size_t bytes = frame_receiver_held_bytes(other->receiver);
        if (bytes == 0 || (of_strangers && class_of(other) > CLASS_STRANGER))
            continue;
        held += bytes;
        if (silent == NULL || other->heard_ms <= silent->heard_ms)
            silent = other;
    }
    if (held <= max_bytes)
        return true;
    if (conn_may_log_refusal(c))
        LOG_WARN(
            "Incoming Raft messages exceed this node's buffer limit: set --raft.window-bytes the same on every node",
            LOG_S("server", silent->hello.name), LOG_S("from", silent->address), LOG_U("bytes", held),
            LOG_U("limit", max_bytes));
    if (silent == c)
        return false;
    conn_close(silent);
    return true;
}

int conn_check_held(const struct conn *c)
{
    size_t max_bytes = c->peers->held_max_bytes;
    return make_room(c, true, max_bytes / 2) && make_room(c, false, max_bytes) ? 0 : OC_EFULL;
}

static bool is_same_host(const struct sockaddr *a, const struct sockaddr *b)
{
    const struct frame_ip ip_a = hint_ip_of(a), ip_b = hint_ip_of(b);
    return memcmp(&ip_a, &ip_b, sizeof ip_a) == 0;
}

bool peers_may_shake_hands(struct peers *p, const struct sockaddr *from, uint64_t now_ms)
{
    struct handshake_budget *budget = &p->handshakes;
    for (struct peer *peer = p->list; peer != NULL; peer = peer->next)
        if (is_same_host((const struct sockaddr *)&peer->control.addr, from))
            budget = &peer->handshakes;
    if (budget->period != now_ms / HANDSHAKE_PERIOD_MS)
        *budget = (struct handshake_budget){.period = now_ms / HANDSHAKE_PERIOD_MS};
    return p->certificates == NULL || budget->count++ < HANDSHAKES_PER_PERIOD;
}

static bool is_silent(const struct conn *c, uint64_t now_ms)
{
    if (!c->is_up)
        return now_ms - c->opened_ms > HELLO_TIMEOUT_MS;
    /* Only a leader sends entries, so silence means nothing, unless it began in the middle of a payload. */
    bool may_be_silent =
        c->purpose == PURPOSE_LOG && class_of(c) != CLASS_STRANGER && frame_receiver_held_bytes(c->receiver) == 0;
    return !may_be_silent && now_ms - c->heard_ms > CLOSE_SILENT_MS;
}

void peers_close_silent(struct peers *p, uint64_t now_ms)
{
    struct conn *next;
    for (struct conn *c = p->conns; c != NULL; c = next) {
        next = c->next;
        if (c->dialed || !is_silent(c, now_ms))
            continue;
        if (class_of(c) == CLASS_CLAIMED && conn_may_log_refusal(c))
            LOG_WARN("Closed a connection that claimed a member's name, because the member did not confirm it: check "
                     "that this node can reach the member's address in the configuration",
                     LOG_S("server", c->hello.name), LOG_S("from", c->address));
        conn_close(c);
    }
}
