/* The invariants: what must hold in every run. */
#include "raft_sim.h"

#include "shared/base/time_limits.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void describe(const struct sim_node *n)
{
    static const char *const roles[] = {[RAFT_ROLE_FOLLOWER] = "follower",
                                        [RAFT_ROLE_CANDIDATE] = "candidate",
                                        [RAFT_ROLE_LEADER] = "leader",
                                        [RAFT_ROLE_STOPPED] = "stopped"};
    if (n->driver == NULL) {
        printf("\n    %" PRIu64 ": down", n->id);
        return;
    }
    struct driver_view v = driver_view(n->driver);
    printf("\n    %" PRIu64 ": %s, term %" PRIu64 ", last %" PRIu64 ", committed %" PRIu64 ", members @%" PRIu64 ":",
           n->id, roles[v.state], v.term, v.last_index, v.commit_index, v.membership->index);
    for (unsigned i = 0; i < v.membership->count; i++)
        printf(" %" PRIu64 "%s", v.membership->members[i].id, v.membership->members[i].role == MEMBER_VOTER ? "" : "-");
}

void sim_fail(struct sim *s, const char *format, ...)
{
    va_list args;
    printf("\nFAILED: seed %" PRIu64 " at %" PRIu64 " ms: ", s->seed, s->now_ms);
    va_start(args, format);
    vprintf(format, args);
    va_end(args);
    for (unsigned i = 0; i < s->node_count; i++)
        describe(&s->nodes[i]);
    printf("\nreplay: raft_sim --seeds 1 --from %" PRIu64 " --verbose\n", s->seed);
    fflush(stdout);
    abort();
}

/* An entry that is applied must be durable on a majority of the voters; seen by the one who decided
 * that, the leader. */
static void check_majority(struct sim *s, struct sim_node *leader, uint64_t index, uint64_t term)
{
    struct driver_view v = driver_view(leader->driver);
    unsigned voters = 0, have = 0;
    for (unsigned i = 0; i < v.membership->count; i++) {
        if (v.membership->members[i].role != MEMBER_VOTER)
            continue;
        voters++;
        for (unsigned k = 0; k < s->node_count; k++) {
            const struct sim_disk *disk = &s->nodes[k].disk;
            /* The original of a copy may have acknowledged the entry. */
            if (s->nodes[k].id == v.membership->members[i].id && (disk->is_copy || sim_disk_has(disk, index, term)))
                have++;
        }
    }
    /* What the log was when it was restored may have been applied by others long ago. */
    if (have <= voters / 2)
        sim_fail(s, "node %" PRIu64 " applied entry %" PRIu64 " that only %u of %u voters have", leader->id, index,
                 have, voters);
}

void sim_check_applied(struct sim *s, struct sim_node *n, uint64_t index, uint64_t term, struct entry *e)
{
    if (index != n->last_applied + 1)
        sim_fail(s, "node %" PRIu64 " applied %" PRIu64 " after %" PRIu64, n->id, index, n->last_applied);
    n->last_applied = index;
    const char *wrong = agreement_note_applied(&s->agreement, index, term, e, n->state);
    if (wrong != NULL)
        sim_fail(s, "node %" PRIu64 ", entry %" PRIu64 " of term %" PRIu64 ": %s", n->id, index, term, wrong);
    struct driver_view v = driver_view(n->driver);
    if (v.state == RAFT_ROLE_LEADER && term == v.term)
        check_majority(s, n, index, term);
    for (unsigned i = 0; i < n->pending_count;) {
        if (n->pending[i].index != index) {
            i++;
            continue;
        }
        if (n->pending[i].term == term) {
            s->acknowledged_count++;
            if (index > s->max_acknowledged)
                s->max_acknowledged = index;
        }
        n->pending[i] = n->pending[--n->pending_count];
    }
}

void sim_check_restored(struct sim *s, struct sim_node *n, const struct snapshot *snapshot)
{
    const char *wrong = agreement_check_restored(&s->agreement, snapshot, n->state);
    if (wrong != NULL)
        sim_fail(s, "node %" PRIu64 ", entry %" PRIu64 ": %s", n->id, snapshot->index, wrong);
}

void sim_check_view(struct sim *s, struct sim_node *n)
{
    struct driver_view v = driver_view(n->driver);
    if (v.term > n->disk.term)
        sim_fail(s, "node %" PRIu64 " is in term %" PRIu64 " and its disk in %" PRIu64, n->id, v.term, n->disk.term);
    if (v.state != RAFT_ROLE_LEADER)
        return;
    if (v.leader_ready && v.term > s->ready_term)
        s->ready_term = v.term;
    const char *wrong = agreement_note_leader(&s->agreement, v.term, n->id);
    if (wrong != NULL)
        sim_fail(s, "node %" PRIu64 " leads term %" PRIu64 ": %s", n->id, v.term, wrong);
}

void sim_check_members(struct sim *s, struct sim_node *n)
{
    const char *wrong = sim_disk_check_members(&n->disk, n->driver);
    if (wrong != NULL)
        sim_fail(s, "node %" PRIu64 ": %s", n->id, wrong);
}

bool sim_claims_leadership(const struct sim *s, const struct sim_node *n)
{
    const uint64_t spare_ms = limit_leader_silence_ms(SIM_ET_MS) - SIM_ET_MS;
    return n->driver != NULL && s->now_ms - spare_ms < driver_lease_end_ms(n->driver) &&
           driver_view(n->driver).leader_ready;
}

void sim_check_leases(struct sim *s)
{
    for (const struct sim_node *n = s->nodes; n < s->nodes + s->node_count; n++)
        if (sim_claims_leadership(s, n) && driver_view(n->driver).term < s->ready_term)
            sim_fail(s, "node %" PRIu64 " holds a lease although term %" PRIu64 " has a ready leader", n->id,
                     s->ready_term);
}
