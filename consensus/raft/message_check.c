/* Validates each Raft message before any part of it is stored or passed to libraft, which does no validation itself.
 * The dissertation assumes that servers follow the protocol, but one malformed message from a faulty member could crash
 * every server or corrupt its log. The checks reject only what no correct member sends. Delayed and duplicated messages
 * pass. */
#include "consensus/entries/identity.h"
#include "consensus/raft/driver_internal.h"
#include "shared/base/err.h"

#include <string.h>

/* The furthest that a received snapshot may be ahead of this server's log. A real log would need a thousand entries per
 * second for thirty years to get that far. */
#define INDEX_JUMP_MAX (UINT64_C(1) << 40)
/* The upper bound for log indexes in messages. It is far above any real index, and far below an overflow. */
#define NUMBER_MAX (UINT64_C(1) << 62)
/* The furthest that a message's term may be ahead of this server's. Each election raises the term by one, so this many
 * elections would take months. A huge term that was stored would spread to all members, and could leave no terms for
 * future elections. */
#define TERM_JUMP_MAX (UINT64_C(1) << 24)
/* The upper bound for terms. It is twice the largest term that earlier releases accepted, so that a cluster whose term
 * is already at that old limit can still hold elections. */
#define TERM_MAX (UINT64_C(1) << 63)

/* Returns whether the configuration has at least one voter, and a valid address for every member. */
static bool is_usable(const struct membership *m)
{
    char host[SERVER_ADDR_SIZE], host_port[SERVER_ADDR_SIZE];
    uint16_t port;
    for (unsigned i = 0; i < m->count; i++)
        if (identity_parse_address(m->members[i].address, NULL, host_port) != 0 ||
            host_port_split(host_port, host, sizeof host, &port) != NULL)
            return false;
    return configuration_count_voters(m) > 0;
}

/* Counts the members of `a` that are missing from `b`, or have a different role or address in `b`. */
static unsigned count_missing(const struct membership *a, const struct membership *b)
{
    unsigned n = 0;
    for (unsigned i = 0; i < a->count; i++) {
        const struct member *other = identity_find_id(b, a->members[i].id);
        if (other == NULL || other->role != a->members[i].role || strcmp(other->address, a->members[i].address) != 0)
            n++;
    }
    return n;
}

/* Returns whether `next` differs from `last` by exactly the two role changes of driver_member_swap: one member is
 * demoted to non-voter, and one non-voter is marked for promotion (MEMBER_SPARE). */
static bool is_swap(const struct membership *next, const struct membership *last)
{
    unsigned demoted = 0, chosen = 0;
    for (unsigned i = 0; i < next->count && next->count == last->count; i++) {
        const struct member *is = &next->members[i], *was = &last->members[i];
        if (is->id != was->id || strcmp(is->address, was->address) != 0)
            return false;
        if (was->role != MEMBER_NON_VOTER && is->role == MEMBER_NON_VOTER)
            demoted++;
        if (was->role == MEMBER_NON_VOTER && is->role == MEMBER_SPARE)
            chosen++;
    }
    return demoted == 1 && chosen == 1 && count_missing(next, last) == 2;
}

/* Returns whether the configuration `next` may directly follow `last`. A normal change adds, removes, alters or
 * replaces one member. There are two exceptions: driver_member_swap changes two roles, and an operator can force a
 * surviving member to become the only one. */
static bool may_follow(const struct membership *next, const struct membership *last)
{
    char name[SERVER_ID_SIZE];
    if (next->count == 1 && identity_parse_address(next->members[0].address, name, NULL) == 0 &&
        identity_find_name(last, name) != NULL)
        return true;
    return (count_missing(next, last) <= 1 && count_missing(last, next) <= 1) || is_swap(next, last);
}

static bool check_change(const struct driver *d, const struct wire_msg *m)
{
    uint64_t prev = m->append.prev_log_index;
    struct entry *e = m->append.entry;
    struct membership next;
    if (configuration_from_entry(e, &next) != 0 || !is_usable(&next))
        return false;
    /* Compare the new configuration with this server's latest one only if this server's log matches the sender's up to
     * the new entry. Otherwise, this server's latest configuration may not be the one that the change was based on. */
    bool is_next = d->latest.count > 0 && d->latest.index <= prev && prev <= d->log.last &&
                   driver_term_of(d, prev) == m->append.prev_log_term;
    return !is_next || may_follow(&next, &d->latest);
}

static bool check_snapshot(const struct driver *d, const struct snapshot *s)
{
    uint8_t bytes[(SERVER_ADDR_SIZE + SERVER_ID_SIZE + 64) * CLUSTER_SERVERS_MAX];
    const struct membership *m = &s->membership;
    struct membership same;
    if (m->index == 0 || m->index > s->index || m->count == 0 || m->count > CLUSTER_SERVERS_MAX ||
        (s->index > d->log.last && s->index - d->log.last > INDEX_JUMP_MAX))
        return false;
    for (unsigned i = 0; i < m->count; i++)
        if (memchr(m->members[i].address, 0, MEMBER_ADDRESS_SIZE) == NULL)
            return false;
    configuration_encode(m, bytes);
    return configuration_decode(bytes, configuration_len(m), &same) == 0 && is_usable(&same);
}

/* Returns whether the message claims to come from a second leader of the term that this server leads. */
static bool is_second_leader(const struct driver *d, const struct wire_msg *m)
{
    return driver_is_leader(d) && m->term == raft_current_term(&d->raft);
}

/* Returns whether the message gives a committed entry a different term than this server's log does. The current leader
 * has every committed entry (section 3.6 of the Raft dissertation), so only a leader of an old term may disagree. */
static bool contradicts_commit(const struct driver *d, const struct wire_msg *m, uint64_t index, uint64_t term)
{
    if (m->term < raft_current_term(&d->raft) || index > raft_commit_index(&d->raft))
        return false;
    const uint64_t own_term = driver_term_of(d, index);
    return own_term != 0 && own_term != term;
}

static bool check_entry(const struct driver *d, const struct wire_msg *m)
{
    const uint64_t prev = m->append.prev_log_index;
    const struct entry *e = m->append.entry;
    if (entry_term(e) == 0 || entry_term(e) > m->term || entry_term(e) < m->append.prev_log_term)
        return false;
    if (entry_type(e) < ENTRY_COMMAND || entry_type(e) > ENTRY_CHANGE)
        return false;
    if (contradicts_commit(d, m, prev + 1, entry_term(e)))
        return false;
    if (prev == 0 && entry_type(e) != ENTRY_CHANGE)
        return false; /* The first entry of a log must be a configuration. */
    if (entry_type(e) == ENTRY_CHANGE)
        return check_change(d, m);
    if (entry_type(e) == ENTRY_BARRIER)
        return entry_len(e) == BARRIER_BYTES;
    return true; /* The contents of a command are checked separately, in driver_is_unreadable. */
}

static bool check_append(const struct driver *d, const struct wire_msg *m)
{
    const uint64_t prev = m->append.prev_log_index, prev_term = m->append.prev_log_term;
    if (prev >= NUMBER_MAX || m->append.leader_commit >= NUMBER_MAX)
        return false;
    if ((prev == 0) != (prev_term == 0) || prev_term > m->term)
        return false;
    if (is_second_leader(d, m) || (prev > 0 && contradicts_commit(d, m, prev, prev_term)))
        return false;
    return m->append.entry == NULL || check_entry(d, m);
}

static bool check_install(const struct driver *d, const struct wire_msg *m)
{
    const struct snapshot *s = m->install.snapshot;
    if (s == NULL || s->index == 0 || s->index >= NUMBER_MAX || s->term == 0 || s->term > m->term)
        return false;
    if (s->membership.index != m->install.conf_index || !check_snapshot(d, s))
        return false;
    return !is_second_leader(d, m) && !contradicts_commit(d, m, s->index, s->term);
}

static bool check_vote_request(uint64_t from, const struct wire_msg *m)
{
    const uint64_t last_index = m->request_vote.last_log_index, last_term = m->request_vote.last_log_term;
    if (m->request_vote.candidate_id != from || m->request_vote.disrupt_leader > 1 || m->request_vote.pre_vote > 1)
        return false;
    return last_index < NUMBER_MAX && last_term <= m->term && (last_index == 0) == (last_term == 0);
}

static bool check_kind(const struct driver *d, uint64_t from, const struct wire_msg *m)
{
    if (from == 0 || from == d->options.self_id || m->term == 0 || m->term >= TERM_MAX)
        return false;
    switch (m->kind) {
    case WIRE_REQUEST_VOTE:
        return check_vote_request(from, m);
    case WIRE_VOTE_RESULT:
        return m->vote_result.granted <= 1 && m->vote_result.pre_vote <= 1;
    case WIRE_APPEND:
        return check_append(d, m);
    case WIRE_APPEND_RESULT:
        return m->append_result.rejected < NUMBER_MAX && m->append_result.last_log_index < NUMBER_MAX;
    case WIRE_INSTALL_SNAPSHOT:
        return check_install(d, m);
    case WIRE_TIMEOUT_NOW:
        return m->timeout_now.last_log_index < NUMBER_MAX && m->timeout_now.last_log_term <= m->term;
    default:
        return false;
    }
}

int driver_check_message(const struct driver *d, uint64_t from, const struct wire_msg *m)
{
    /* A server without a configuration is about to join a cluster, so it accepts an arbitrarily large jump to the term
     * of the leader that sends it the log. */
    bool is_joining = d->latest.count == 0 && (m->kind == WIRE_APPEND || m->kind == WIRE_INSTALL_SNAPSHOT);
    if (!is_joining && m->term > raft_current_term(&d->raft) + TERM_JUMP_MAX)
        return m->term < TERM_MAX ? OC_ETERM : OC_EPROTO;
    return check_kind(d, from, m) ? 0 : OC_EPROTO;
}

bool driver_is_unreadable(const struct driver *d, const struct wire_msg *m)
{
    if (m->kind == WIRE_INSTALL_SNAPSHOT)
        return d->io.check_snapshot(d->io.ctx, m->install.snapshot) != 0;
    struct entry *e = m->append.entry;
    return e != NULL && entry_type(e) == ENTRY_COMMAND && d->io.check_command(d->io.ctx, e) != 0;
}
