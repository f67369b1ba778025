/* Decides whether a member without a vote has caught up. This is the only definition: the choice of a standby, the
 * demotion of the voter that it replaces, every promotion and the status all use it.
 *
 * As in section 4.2.1 of the Raft dissertation, replication is divided into rounds. A round begins when the member
 * lacks entries, and ends when it has stored those. The member has caught up if its last round took less than an
 * election timeout, or left it with the whole log. Commits that depend on it will then not fall behind.
 *
 * Unlike in the dissertation, the rounds never stop, so the answer is known before a promotion is attempted. libraft
 * counts rounds too, but its result is not used. It covers only one member during its promotion, and it remains
 * "finished" for the rest of the term, even if that member is demoted and becomes slow. */
#include "consensus/entries/identity.h"
#include "consensus/raft/driver_internal.h"
#include "shared/base/err.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

#include <errno.h>

static void update_round(const struct driver *d, uint64_t id, struct catch_up_round *round)
{
    const uint64_t term = raft_current_term(&d->raft), match = driver_match_index(d, id);
    if (round->term != term)
        *round = (struct catch_up_round){.term = term};
    if (match < round->end_index)
        return;
    if (match >= d->log.last)
        round->has_kept_up = true;
    else if (round->end_index != 0)
        round->has_kept_up = d->now_ms - round->began_ms < d->options.election_timeout_ms;
    round->end_index = match < d->log.last ? d->log.last : 0;
    round->began_ms = d->now_ms;
}

void driver_update_catch_up(struct driver *d)
{
    if (!driver_is_leader(d))
        return;
    for (const struct member *m = d->latest.members; m < d->latest.members + d->latest.count; m++) {
        struct catch_up_round *round = &driver_peer(d, m->id)->round;
        if (m->role == MEMBER_VOTER)
            *round = (struct catch_up_round){0};
        else
            update_round(d, m->id, round);
    }
}

bool driver_is_caught_up(const struct driver *d, uint64_t now_ms, uint64_t id)
{
    const struct driver_peer *p = driver_find_peer(d, id);
    if (p == NULL || d->failed || !driver_is_leader(d) || p->round.term != raft_current_term(&d->raft))
        return false;
    /* A round that outlasts the election timeout may still end with the whole log, as it does for every block if the
     * disk takes 400 ms and blocks take 2 s. The last result therefore stands until the member seems to hang. */
    const uint64_t limit_ms = max_u64(d->options.election_timeout_ms, LIMIT_UNREACHABLE_MS);
    return p->round.has_kept_up && (p->round.end_index == 0 || now_ms < p->round.began_ms + limit_ms);
}

static bool is_being_checked(const struct driver *d, uint64_t id)
{
    return d->catch_up.id == id && d->catch_up.term == raft_current_term(&d->raft);
}

/* Checks that `id` is another member without a vote before passing it to libraft, which would corrupt its memory on an
 * unknown ID. */
int driver_catch_up_start(struct driver *d, uint64_t now_ms, uint64_t id)
{
    struct raft_event event = {.type = RAFT_CATCH_UP};
    int rc = driver_enter_for_change(d, now_ms);
    if (rc != 0)
        return rc;
    const struct member *member = identity_find_id(&d->latest, id);
    if (member == NULL || id == d->options.self_id)
        return OC_EUNKNOWN;
    if (member->role == MEMBER_VOTER)
        return -EEXIST;
    event.catch_up.server_id = id;
    driver_step_or_fail(d, &event, "catch up");
    if (d->failed) {
        rc = OC_ESHUTDOWN;
    } else if (!is_being_checked(d, id)) {
        /* While the log does not grow, as during a halt, a member whose disk hangs still has all of it. Make the member
         * store one new entry. */
        rc = driver_submit_barrier(d);
        d->catch_up.id = rc == 0 ? id : 0;
        d->catch_up.term = raft_current_term(&d->raft);
        d->catch_up.index = d->log.last;
    }
    driver_leave(d);
    return rc;
}

void driver_catch_up_cancel(struct driver *d)
{
    d->catch_up.id = 0;
    if (driver_is_leader(d))
        libraft_cancel_catch_up(&d->raft);
}

enum catch_up_state driver_catch_up_state(const struct driver *d, uint64_t now_ms, uint64_t id)
{
    if (d->failed || !d->started || !driver_is_leader(d))
        return CATCH_UP_NONE;
    if (is_being_checked(d, id) && driver_match_index(d, id) >= d->catch_up.index && driver_is_caught_up(d, now_ms, id))
        return CATCH_UP_FINISHED;
    return d->raft.leader_state.promotee_id == id ? CATCH_UP_RUNNING : CATCH_UP_NONE;
}
