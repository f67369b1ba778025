/* Shares the server's reading fairly among connections.
 *
 * A turn is one iteration of the event loop. Each group of connections (enum http_read_class) may read a limited number
 * of bytes per turn. If a group reaches its limit, the connections that have already read must wait until all other
 * readable connections of the group have read too. This sequence of turns is a round. Without rounds, the first
 * connections could starve the last, because libuv always serves connections in the same order. */
#include "shared/http/server_internal.h"

/* The number of bytes that all priority connections together may read in one turn (iteration of the event loop). It is
 * large so that a commit is read in few turns, because other clients can make every turn slow. */
#define PRIORITY_TURN_BYTES ((size_t)8 << 20)

static struct http_read_group *group_of(const struct http_conn *c)
{
    if (c->has_priority)
        return &c->server->read_groups[READ_PRIORITY];
    return &c->server->read_groups[c->was_answered ? READ_ANSWERED : READ_NEW];
}

bool http_fairness_allow_read(struct http_conn *c)
{
    const uint64_t turn = c->server->turn;
    struct http_read_group *group = group_of(c);
    const bool was_served = c->read_turn >= group->round_start;
    /* Only a priority connection, whose latest request had priority as a commit does, may read repeatedly within one
     * turn (loop iteration). Any other connection reads once, and then waits until every readable connection of its
     * group (enum http_read_class) has read too. That keeps the wait short for a new connection, whose first request
     * may turn out to be a priority request. */
    const bool may_continue = c->has_priority && c->read_turn == turn;
    if (was_served && !may_continue)
        return false;
    if (group->read_bytes >= (c->has_priority ? PRIORITY_TURN_BYTES : HTTP_TURN_BYTES)) {
        if (!was_served)
            group->has_waiting = true;
        return false;
    }
    c->read_turn = turn;
    return true;
}

void http_fairness_count_read(struct http_conn *c, size_t read_bytes)
{
    group_of(c)->read_bytes += read_bytes;
}

void http_fairness_end_turn(struct http_server *s)
{
    s->turn++;
    for (size_t i = 0; i < READ_CLASS_COUNT; i++) {
        struct http_read_group *group = &s->read_groups[i];
        if (!group->has_waiting)
            group->round_start = s->turn;
        group->read_bytes = 0;
        group->has_waiting = false;
    }
}
