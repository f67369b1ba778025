/* Checks that each peer's certificate is for the server that the peer claims to be. Which server a certificate is for
 * depends on the names of the other members (see consensus/tls/names.h), so the check runs at the hello and again
 * whenever the membership changes. */
#include "consensus/peers/peers_internal.h"

#include "shared/base/log.h"

#include <stdio.h>
#include <string.h>

void peers_set_listed(struct peers *p, const struct member_list *listed)
{
    p->listed = listed;
}

void peers_find_names(const struct peers *p, struct member_names *ret)
{
    char name[SERVER_ID_SIZE];
    ret->count = 0;
    (void)member_names_add(ret, p->self.name);
    for (unsigned i = 0; i < p->membership.count; i++)
        if (identity_parse_address(p->membership.members[i].address, name, NULL) == 0)
            (void)member_names_add(ret, name);
    for (unsigned i = 0; p->listed != NULL && i < p->listed->count; i++)
        (void)member_names_add(ret, p->listed->members[i].name);
}

static bool has_own_name(const struct conn *c, const struct member_names *names, char reason[NAMES_REASON_SIZE])
{
    return c->tls == NULL || tls_stream_check_peer_name(c->tls, c->peers->certificates, c->hello.name, names, reason);
}

/* Returns whether this server and its connected members could keep their certificates if a new server joined. `names`
 * lists the members' names and the new one. A member's certificate that also contains the new name could no longer be
 * attributed to one server, which would disconnect that member. */
static bool keeps_members_valid(const struct peers *p, const struct member_names *names, char reason[NAMES_REASON_SIZE])
{
    for (const struct peer *peer = p->list; peer != NULL; peer = peer->next)
        if (peer->control.established != NULL && !has_own_name(peer->control.established, names, reason))
            return false;
    return certificates_check_own_name(p->certificates, names, reason);
}

bool conn_check_certificate(const struct conn *c, char *text, size_t text_size)
{
    struct peers *p = c->peers;
    const struct member *m = identity_find_id(&p->membership, c->hello.raft_id);
    char name[SERVER_ID_SIZE], reason[NAMES_REASON_SIZE];
    struct member_names names;
    if (c->tls == NULL)
        return true;
    if (m == NULL || identity_parse_address(m->address, name, NULL) != 0)
        snprintf(name, sizeof name, "%s", c->hello.name);
    peers_find_names(p, &names);
    /* Any certificate holder could send a member's Raft ID together with its own name, so the name in the hello must be
     * the member's configured name. */
    if (strcmp(name, c->hello.name) != 0)
        snprintf(text, text_size, "its certificate is not for server %s", name);
    else if (!has_own_name(c, &names, reason))
        snprintf(text, text_size, "the certificate is %s", reason);
    else if (member_names_add(&names, name) && !keeps_members_valid(p, &names, reason))
        snprintf(text, text_size, "if that server is added, the certificate of a member is %s", reason);
    else
        return true;
    p->tls_refused_total++;
    return false;
}

/* Returns whether this server could switch to the renewed `certificates` without losing a connected member. Only
 * accepted connections are examined, because only they show a member's current certificate. A member redials after its
 * own renewal, while the connections that this server dialed stay open. */
bool peers_check_renewal(const struct peers *p, const struct certificates *certificates, char *text, size_t text_size)
{
    char reason[NAMES_REASON_SIZE];
    struct member_names names;
    peers_find_names(p, &names);
    for (const struct conn *c = p->conns; c != NULL; c = c->next) {
        if (c->dialed || !c->is_up || c->tls == NULL || identity_find_id(&p->membership, c->hello.raft_id) == NULL ||
            tls_stream_check_both_names(c->tls, certificates, c->hello.name, &names, reason))
            continue;
        snprintf(text, text_size,
                 "they would disconnect this member from %s: one certificate is %s. First give every member a "
                 "certificate with both its old and its new name",
                 c->hello.name, reason);
        return false;
    }
    return true;
}

void peers_close_misnamed(struct peers *p)
{
    char reason[NAMES_REASON_SIZE];
    struct member_names names;
    peers_find_names(p, &names);
    for (struct conn *c = p->conns; c != NULL;) {
        if (c->hello.raft_id == 0 || has_own_name(c, &names, reason)) {
            c = c->next;
            continue;
        }
        LOG_WARN("Closed a connection to another conductor, because of the names in its certificate",
                 LOG_S("server", c->hello.name), LOG_S("address", c->address), LOG_S("it_is", reason));
        conn_end(c, UV_ECONNABORTED);
        c = p->conns; /* Restart the scan, because the `down` callback may have closed other connections. */
    }
}
