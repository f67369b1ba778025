/* Authenticates members without TLS. Names and Raft IDs are not secret, so a peer that claims to be a member must prove
 * that it receives the traffic sent to that member's configured address:
 *
 * 1. This server generates a random challenge for each member. It sends the challenge only to that member's address, in
 *    the hello of the connections that it dials.
 * 2. The member echoes the challenge in a FRAME_PROOF on the connections that it dials to this server.
 * 3. Only after that proof does this server answer the member's hello and accept its frames.
 *
 * An attacker can send the member false challenges under this server's name. The member therefore echoes every
 * challenge that it has received, and this server ignores the wrong ones. The scheme does not stop an attacker who can
 * read the traffic between members.
 *
 * A server that is missing from this server's configuration may be a member of a newer one. It is accepted if its hello
 * contains the cluster key, the secret half of the cluster ID.
 *
 * A joining server first reads old configurations, which may list outdated addresses. It therefore requires no proofs
 * until it has appeared in a configuration itself.
 */
#include "consensus/peers/peers_internal.h"

#include <string.h>
#include <sys/random.h>

static bool is_none(const struct frame_challenge *t)
{
    return (t->half[0] | t->half[1]) == 0;
}

static bool is_same(const struct frame_challenge *a, const struct frame_challenge *b)
{
    return ((a->half[0] ^ b->half[0]) | (a->half[1] ^ b->half[1])) == 0;
}

bool peer_make_challenge(struct peer *peer)
{
    struct frame_challenge *t = &peer->challenge;
    return getentropy(t, sizeof *t) == 0 && !is_none(t);
}

static void send_proof(struct conn *c, const struct frame_challenge *challenge)
{
    struct frame_out out = {.payload_len = 0};
    if (is_none(challenge))
        return;
    frame_put_proof(&out, challenge);
    conn_send_small(c, &out);
}

void conn_echo_challenges(struct conn *c)
{
    const struct peer *peer = c->dialed_peer;
    send_proof(c, &peer->their_challenge);
    for (const struct conn *other = c->peers->conns; other != NULL; other = other->next)
        if (!other->dialed && other->hello.raft_id == peer->id &&
            !is_same(&other->hello.challenge, &peer->their_challenge))
            send_proof(c, &other->hello.challenge);
}

void peer_echo_challenge(const struct peer *peer, const struct frame_challenge *challenge)
{
    const struct dialer *dialers[] = {&peer->control, &peer->log};
    for (unsigned i = 0; i < 2; i++)
        if (dialers[i]->state == DIAL_HELLO && dialers[i]->pending->is_connected)
            send_proof(dialers[i]->pending, challenge);
}

bool conn_must_prove(const struct conn *c)
{
    return c->peers->has_joined && !c->dialed && !c->is_proven && c->purpose != PURPOSE_PROBE &&
           identity_find_id(&c->peers->membership, c->hello.raft_id) != NULL;
}

bool conn_check_proof(struct conn *c, const struct frame_challenge *challenge)
{
    struct peer *peer = peers_find(c->peers, c->hello.raft_id);
    if (peer == NULL || !is_same(challenge, &peer->challenge))
        return false;
    c->is_proven = true;
    /* Remember the member's challenge, so that a later dial can echo it immediately. */
    peer->their_challenge = c->hello.challenge;
    return true;
}

void peers_close_unproven(struct peers *p)
{
    struct conn *next;
    for (struct conn *c = p->conns; c != NULL; c = next) {
        next = c->next;
        if (!c->is_up || !conn_must_prove(c))
            continue;
        struct peer *peer = peers_find(p, c->hello.raft_id);
        if (peer != NULL)
            peer->their_challenge =
                /* Keep the unproven peer's challenge, which is probably genuine, to echo it on the next dial. */
                c->hello.challenge;
        conn_close(c);
    }
}

bool conn_is_non_member(const struct conn *c)
{
    const struct peers *p = c->peers;
    if (c->dialed || !identity_has_cluster(p->cluster_id))
        return false;
    const bool is_proven_member = c->is_proven && identity_find_id(&p->membership, c->hello.raft_id) != NULL;
    const bool knows_key = memcmp(p->cluster_id, c->hello.cluster_id, CLUSTER_ID_BYTES) == 0;
    return !is_proven_member && !knows_key;
}

void conn_check_added_elsewhere(const struct conn *c, unsigned kind)
{
    const struct peers *p = c->peers;
    bool is_leader = kind == WIRE_APPEND || kind == WIRE_INSTALL_SNAPSHOT;
    if (is_leader && !identity_has_cluster(p->self.cluster_id) && identity_has_cluster(c->hello.cluster_id) &&
        !identity_is_same_cluster(p->cluster_id, c->hello.cluster_id))
        p->events.added_elsewhere(p->events.ctx);
}
