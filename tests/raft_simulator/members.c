/* The operator who changes the members, often several times directly after one another, and what may befall the leader
 * meanwhile. */
#include "raft_sim.h"

#include <inttypes.h>
#include <stdio.h>

void sim_fill_member(struct member *m, uint64_t id)
{
    *m = (struct member){.id = id, .role = MEMBER_VOTER};
    snprintf(m->address, sizeof m->address, "n%" PRIu64 "@host:%" PRIu64, id, id);
}

static const struct member *find(const struct membership *m, uint64_t id)
{
    for (unsigned i = 0; i < m->count; i++)
        if (m->members[i].id == id)
            return &m->members[i];
    return NULL;
}

static unsigned count_voters(const struct membership *m)
{
    unsigned voters = 0;
    for (unsigned i = 0; i < m->count; i++)
        voters += m->members[i].role == MEMBER_VOTER;
    return voters;
}

/* Returns 0 when it is under way. */
static int remove_chosen(struct sim *s, struct driver *d)
{
    const struct member *m = find(driver_view(d).membership, s->remove_next);
    bool is_voter = m != NULL && m->role == MEMBER_VOTER;
    int rc = is_voter ? driver_member_remove(d, s->now_ms, s->remove_next) : -1;
    if (!is_voter || rc == 0)
        s->remove_next = 0;
    return rc;
}

/* Likewise. */
static int change_any(struct sim *s, struct driver *d)
{
    uint64_t id = 1 + sim_random(s, s->node_count);
    const struct membership *now = driver_view(d).membership;
    const struct member *m = find(now, id);
    struct member fresh;
    if (m == NULL) {
        sim_fill_member(&fresh, id);
        fresh.role = sim_chance(s, 80) ? MEMBER_SPARE : MEMBER_NON_VOTER;
        bool replaces = count_voters(now) > 2 && sim_chance(s, 40);
        return driver_member_add(d, s->now_ms, &fresh, replaces ? now->members[sim_random(s, now->count)].id : 0);
    }
    if (m->role == MEMBER_VOTER) {
        if (count_voters(now) <= 2 && !sim_chance(s, 10))
            return -1;
        for (const struct member *other = now->members; other < now->members + now->count; other++)
            if (other->role == MEMBER_NON_VOTER && sim_chance(s, 50))
                return driver_member_swap(d, s->now_ms, id, other->id);
        return sim_chance(s, 50) ? driver_member_remove(d, s->now_ms, id)
                                 : driver_member_set_role(d, s->now_ms, id, MEMBER_NON_VOTER);
    }
    if (sim_chance(s, 2))
        driver_catch_up_cancel(d);
    if (driver_catch_up_state(d, s->now_ms, id) == CATCH_UP_FINISHED) {
        driver_catch_up_cancel(d);
        return driver_member_set_role(d, s->now_ms, id, MEMBER_VOTER);
    }
    if (m->role == MEMBER_SPARE && sim_chance(s, 30))
        return driver_member_set_role(d, s->now_ms, id, MEMBER_NON_VOTER);
    return driver_catch_up_start(d, s->now_ms, id);
}

/* The change reaches only some, perhaps not even the leader's own disk, and the leader is lost. */
static void lose_leader(struct sim *s, struct sim_node *leader)
{
    unsigned l = (unsigned)(leader - s->nodes);
    for (unsigned i = 0; i < s->node_count; i++)
        s->network.cut[l][i] = s->network.cut[i][l] = sim_chance(s, 50);
    if (sim_chance(s, 50))
        leader->disk.busy_until_ms = s->now_ms + 100;
    leader->crash_at_ms = s->now_ms + 1 + sim_random(s, 30);
}

void sim_change_members(struct sim *s)
{
    struct sim_node *leader = s->changes_left > 0 ? sim_leader(s) : NULL;
    if (leader == NULL || leader->frozen_until_ms > s->now_ms)
        return;
    struct driver_view v = driver_view(leader->driver);
    if (v.membership->index != v.committed_membership->index)
        return;
    if (leader->crash_at_ms == 0 && sim_chance(s, 15))
        lose_leader(s, leader);
    if ((s->remove_next != 0 ? remove_chosen : change_any)(s, leader->driver) != 0)
        return;
    s->changes_left--;
    s->changes_count++;
}
