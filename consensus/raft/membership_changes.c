/* Changes the Raft configuration, and converts it to and from libraft's representation.
 *
 * Changes follow section 4.1 of the Raft dissertation. Each entry adds or removes at most one voter, so any old quorum
 * overlaps any new one, and a server uses a configuration as soon as it is in its log. A leader starts a change only if
 * both of these hold:
 *
 * 1. The previous change is committed. Two changes together could produce quorums that do not overlap.
 * 2. The leader has committed an entry of its own term. An earlier leader's uncommitted change could otherwise return
 *    and compete with the new one. The dissertation omits this condition, which its author added later.
 *
 * A new voter is added without a vote, catches up (catch_up.c), and is then promoted. Of the two roles without a
 * vote, MEMBER_NON_VOTER always receives the log, and MEMBER_SPARE receives it only during a catch-up.
 *
 * A leader may demote or remove itself, and steps down once that change is committed (section 4.2.2). That section
 * expects the server to keep campaigning until then, but libraft never lets a non-voter campaign. Instead, the server
 * may vote for a candidate that lacks the change (votes.c), and the change must leave at least two voters.
 */
#include "consensus/entries/identity.h"
#include "consensus/raft/driver_internal.h"
#include "shared/base/err.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

/* ---- conversion ---- */

int driver_configuration_from(const struct membership *m, struct raft_configuration *ret_configuration)
{
    raft_configuration_init(ret_configuration);
    for (unsigned i = 0; i < m->count; i++) {
        const struct member *s = &m->members[i];
        if (raft_configuration_add(ret_configuration, s->id, s->address, (int)s->role) != 0) {
            raft_configuration_close(ret_configuration);
            return -ENOMEM;
        }
    }
    return 0;
}

/* Copies libraft's configuration to d->latest if it has changed. A change normally shows in libraft's configuration
 * indexes, but a new configuration entry may also overwrite another at the same index. The caller therefore sets
 * has_new_change whenever it has appended such an entry. */
void driver_refresh_membership(struct driver *d, bool has_new_change)
{
    const struct raft *r = &d->raft;
    const struct raft_configuration *c = &r->configuration;
    uint64_t committed = r->configuration_committed_index, uncommitted = r->configuration_uncommitted_index;
    if (!has_new_change && d->latest_committed_index == committed && d->latest_uncommitted_index == uncommitted)
        return;
    d->membership_revision++;
    d->latest_committed_index = committed;
    d->latest_uncommitted_index = uncommitted;
    d->latest = (struct membership){.index = uncommitted != 0 ? uncommitted : committed};
    for (unsigned i = 0; i < c->n && i < CLUSTER_SERVERS_MAX; i++) {
        struct member *m = &d->latest.members[d->latest.count++];
        m->id = c->servers[i].id;
        m->role = (enum member_role)c->servers[i].role;
        snprintf(m->address, sizeof m->address, "%s", c->servers[i].address);
    }
}

void driver_confirm_membership(struct driver *d, const struct membership *m)
{
    struct raft_event event = {.type = RAFT_CONFIGURATION};
    const bool was_leader = driver_is_leader(d);
    event.configuration.index = m->index;
    if (driver_configuration_from(m, &event.configuration.conf) != 0)
        driver_fail(d, -ENOMEM, "out of memory for a configuration");
    else
        driver_step_or_fail(d, &event, "configuration");
    /* The committed change has demoted or removed this leader. Announce the step-down, so that the voters need not wait
     * for their election timeout. */
    if (was_leader && !d->failed && !driver_is_leader(d))
        driver_announce_step_down(d);
}

/* ---- changes ---- */

int driver_enter_for_change(struct driver *d, uint64_t now_ms)
{
    int rc = driver_enter_as_leader(d, now_ms);
    if (rc != 0)
        return rc;
    const bool is_changing = d->raft.configuration_uncommitted_index != 0 || d->raft.leader_state.promotee_id != 0;
    return !driver_is_ready(d) || is_changing ? OC_ECHANGING : 0;
}

/* Starts a membership change by copying the latest configuration to *ret_next. *ret_member points to the member `id` in
 * that copy, or to the first unused slot if `id` is 0. */
static int begin(struct driver *d, uint64_t now_ms, uint64_t id, struct membership *ret_next,
                 struct member **ret_member)
{
    int rc = driver_enter_for_change(d, now_ms);
    if (rc != 0)
        return rc;
    *ret_next = d->latest;
    *ret_member = ret_next->members;
    while (*ret_member < ret_next->members + ret_next->count && (*ret_member)->id != id)
        ++*ret_member;
    const bool is_found = *ret_member < ret_next->members + ret_next->count;
    return id == 0 || is_found ? 0 : OC_EUNKNOWN;
}

/* Appends the new configuration to the log. Unchanged members must keep their order, because libraft relies on it. */
static int submit(struct driver *d, const struct membership *m)
{
    struct membership checked;
    unsigned voters = configuration_count_voters(m);
    /* A leader that removes or demotes itself must leave at least two voters. It cannot campaign once the change is in
     * its log, and it may lose leadership before the others have the change. They then still use the old configuration,
     * and must be able to form its quorum among themselves. */
    if (voters == 0 || (voters < 2 && !configuration_has_voter(m, d->options.self_id)))
        return OC_ERANGE;
    struct entry *e = configuration_to_entry(m, 0);
    if (e != NULL && configuration_from_entry(e, &checked) != 0) {
        entry_unref(e);
        return OC_ERANGE;
    }
    int rc = driver_submit_own(d, e);
    driver_leave(d);
    return rc;
}

int driver_member_add(struct driver *d, uint64_t now_ms, const struct member *added, uint64_t old_id)
{
    struct membership m;
    struct member *slot;
    int rc = begin(d, now_ms, old_id, &m, &slot);
    if (rc != 0)
        return rc;
    if (slot == m.members + CLUSTER_SERVERS_MAX || old_id == d->options.self_id || added->id == 0 ||
        added->address[0] == 0 || added->role == MEMBER_VOTER)
        return OC_ERANGE;
    for (const struct member *other = m.members; other < m.members + m.count; other++)
        if (other != slot && (other->id == added->id || strcmp(other->address, added->address) == 0))
            return -EEXIST;
    if (old_id == 0)
        m.count++;
    *slot = *added;
    return submit(d, &m);
}

int driver_member_set_role(struct driver *d, uint64_t now_ms, uint64_t id, enum member_role role)
{
    struct membership m;
    struct member *member;
    int rc = begin(d, now_ms, id, &m, &member);
    if (rc != 0)
        return rc;
    if (member->role == role)
        return -EEXIST;
    member->role = role;
    return submit(d, &m);
}

int driver_member_swap(struct driver *d, uint64_t now_ms, uint64_t demoted_id, uint64_t non_voter_id)
{
    struct membership m;
    struct member *demoted;
    int rc = begin(d, now_ms, demoted_id, &m, &demoted);
    if (rc != 0)
        return rc;
    const struct member *non_voter = identity_find_id(&m, non_voter_id);
    if (non_voter == NULL || non_voter->role != MEMBER_NON_VOTER || demoted->role == MEMBER_NON_VOTER)
        return OC_EUNKNOWN;
    demoted->role = MEMBER_NON_VOTER;
    m.members[non_voter - m.members].role = MEMBER_SPARE;
    return submit(d, &m);
}

int driver_member_remove(struct driver *d, uint64_t now_ms, uint64_t id)
{
    struct membership m;
    struct member *member;
    int rc = begin(d, now_ms, id, &m, &member);
    if (rc != 0)
        return rc;
    m.count--;
    memmove(member, member + 1, (size_t)(&m.members[m.count] - member) * sizeof *member);
    return submit(d, &m);
}

int driver_renew_address(struct driver *d, uint64_t now_ms)
{
    struct membership m;
    struct member *self;
    int rc = begin(d, now_ms, d->options.self_id, &m, &self);
    if (rc != 0)
        return rc;
    if (!configuration_has_sole_voter(&m, d->options.self_id) || strcmp(self->address, d->options.self_address) == 0)
        return -EEXIST;
    memcpy(self->address, d->options.self_address, sizeof self->address);
    return submit(d, &m);
}
