/* After the last fault: a majority goes on without those that stay dead, and then nothing happens any more. */
#include "raft_sim.h"

#include "consensus/entries/configuration.h"

#include <inttypes.h>
#include <stdio.h>

#define NOTICE_MS 300 /* a leader without a majority steps down */
#define LATE_MS 5000  /* the last messages of the time before arrive */
#define RECOVERY_MS (LATE_MS + 10000)
#define QUIET_MS 3000
#define QUIET_MESSAGES_MAX 150 /* from one node to another in a second: 60 heartbeats or their answers */
#define CHANGE_MS 1000
#define NEW_MEMBER_ID 99

static void load_lightly(struct sim *s)
{
    if (s->now_ms % 20 == 0)
        sim_load(s);
}

/* ---- who could lead ---- */

struct log_end {
    uint64_t term, index;
};

static bool is_newer(struct log_end a, struct log_end b)
{
    return a.term > b.term || (a.term == b.term && a.index > b.index);
}

static struct log_end log_end(const struct sim_node *n)
{
    struct log_end end = {.index = driver_view(n->driver).last_index};
    const struct entry *e = driver_entry_at(n->driver, end.index);
    end.term = e != NULL ? entry_term(e) : n->disk.snapshot != NULL ? n->disk.snapshot->term : 0;
    return end;
}

/* Where its log must have ended for all that it knows: what was torn may have been more than it is. */
static struct log_end expected_end(const struct sim_node *n)
{
    struct log_end torn = {n->disk.lost_term, n->disk.lost_index};
    return is_newer(torn, log_end(n)) ? torn : log_end(n);
}

static bool is_voter(const struct membership *m, uint64_t id)
{
    for (unsigned i = 0; i < m->count; i++)
        if (m->members[i].id == id)
            return m->members[i].role == MEMBER_VOTER;
    return false;
}

/* Whether it had a vote before its newest configuration. */
static bool was_voter(const struct sim_node *n)
{
    struct driver_view view = driver_view(n->driver);
    struct membership before = *view.committed_membership;
    for (uint64_t i = view.membership->index - 1; i > before.index; i--) {
        struct entry *e = driver_entry_at(n->driver, i);
        if (e != NULL && entry_type(e) == ENTRY_CHANGE) {
            (void)configuration_from_entry(e, &before);
            break;
        }
    }
    return is_voter(&before, n->id);
}

/* Returns whether the node could win an election: a majority of the voters in its newest configuration is up, and their
 * logs are not ahead of its log. The node need not be a voter itself. If that configuration demotes it and the others
 * lack the entry, it must still campaign (section 4.2.2 of the Raft dissertation) or vote for one of them. */
static bool could_win(struct sim *s, const struct sim_node *n)
{
    if (n->driver == NULL)
        return false;
    const struct membership *m = driver_view(n->driver).membership;
    bool counts = is_voter(m, n->id);
    unsigned voters = 0, votes = 0;
    for (unsigned i = 0; i < m->count; i++) {
        if (m->members[i].role != MEMBER_VOTER)
            continue;
        const struct sim_node *voter = &s->nodes[m->members[i].id - 1];
        voters++;
        if (voter->driver == NULL)
            continue;
        votes += !is_newer(expected_end(voter), log_end(n));
        counts |= was_voter(n) && is_voter(driver_view(voter->driver).membership, n->id);
    }
    return counts && votes > voters / 2;
}

static const struct sim_node *find_winner(struct sim *s)
{
    for (unsigned i = 0; i < s->node_count; i++)
        if (could_win(s, &s->nodes[i]))
            return &s->nodes[i];
    return NULL;
}

/* ---- what is expected ---- */

static bool progresses(struct sim *s)
{
    sim_run_ms(s, NOTICE_MS, load_lightly);
    uint64_t target = s->acknowledged_count + 5;
    for (uint64_t end = s->now_ms + RECOVERY_MS; s->now_ms < end;) {
        sim_run_ms(s, 100, load_lightly);
        if (sim_leader(s) != NULL && s->acknowledged_count >= target)
            return true;
    }
    return false;
}

/* A node with a lost log tail may wait for a demoted node that never campaigns. An operator must then accept the
 * loss. */
static bool accept_losses(struct sim *s)
{
    bool was_any = false;
    for (unsigned i = 0; i < s->node_count; i++) {
        struct sim_node *n = &s->nodes[i];
        if (n->driver == NULL || driver_accept_lost_tail(n->driver) != 0)
            continue;
        n->disk.lost_term = n->disk.lost_index = 0;
        was_any = true;
    }
    return was_any;
}

static void expect_progress(struct sim *s)
{
    if (progresses(s))
        return;
    const struct sim_node *winner = find_winner(s);
    if (winner != NULL && !accept_losses(s))
        sim_fail(s, "nothing is committed %d ms after the last fault, although node %" PRIu64 " could lead",
                 RECOVERY_MS, winner->id);
    sim_end_faults(s, 0); /* by a message of the last moment the dead are needed */
    if (!progresses(s) && (!accept_losses(s) || !progresses(s)))
        sim_fail(s, "nothing is committed although everybody is up");
}

static uint64_t newest_term(struct sim *s)
{
    uint64_t newest = 0;
    for (unsigned i = 0; i < s->node_count; i++)
        if (s->nodes[i].driver != NULL && driver_view(s->nodes[i].driver).term > newest)
            newest = driver_view(s->nodes[i].driver).term;
    return newest;
}

/* No server deposes a leader any more: none that was removed and still runs, none that an old message reached. */
static void expect_quiet(struct sim *s)
{
    sim_run_ms(s, LATE_MS, NULL);
    uint64_t term = newest_term(s);
    for (uint64_t end = s->now_ms + QUIET_MS; s->now_ms < end;) {
        sim_run_ms(s, 1, NULL);
        if (network_rate(&s->network, s->now_ms) > QUIET_MESSAGES_MAX)
            sim_fail(s, "more than %d messages in a second, for nothing", QUIET_MESSAGES_MAX);
    }
    if (newest_term(s) != term)
        sim_fail(s, "terms still grow long after the last fault: %" PRIu64 " in %d ms", newest_term(s) - term,
                 QUIET_MS);
}

void sim_expect_complete(struct sim *s, const struct sim_node *leader)
{
    struct driver_view v = driver_view(leader->driver);
    if (v.applied_index < s->agreement.max_applied || v.applied_index < s->max_acknowledged)
        sim_fail(s, "the leader has %" PRIu64 " entries, %" PRIu64 " were applied somewhere", v.applied_index,
                 s->agreement.max_applied);
    for (unsigned i = 0; i < v.membership->count; i++) {
        const struct member *m = &v.membership->members[i];
        const struct sim_node *n = &s->nodes[m->id - 1];
        if (m->role != MEMBER_SPARE && n->driver != NULL && n->last_applied != leader->last_applied)
            sim_fail(s, "node %" PRIu64 " has applied %" PRIu64 ", the leader %" PRIu64, n->id, n->last_applied,
                     leader->last_applied);
    }
}

/* The leader still takes a change of the members, and it is committed. */
static void expect_change(struct sim *s, const struct sim_node *leader)
{
    struct member new_member;
    for (unsigned i = 0; i < s->node_count; i++)
        if (driver_catch_up_state(leader->driver, s->now_ms, i + 1) != CATCH_UP_NONE)
            return; /* with a dead one, for minutes */
    sim_fill_member(&new_member, NEW_MEMBER_ID);
    new_member.role = MEMBER_SPARE;
    int rc = driver_member_add(leader->driver, s->now_ms, &new_member, 0);
    if (rc != 0)
        sim_fail(s, "the leader takes no change of the members any more: %d", rc);
    sim_run_ms(s, CHANGE_MS, NULL);
    struct driver_view v = driver_view(leader->driver);
    if (v.membership->count == 0 || v.committed_membership->index != v.membership->index)
        sim_fail(s, "a change of the members is not committed");
}

/* Some stay dead to the end, if the others can do without them. */
static void end_faults(struct sim *s)
{
    unsigned dead = sim_chance(s, 60) ? 1 + (unsigned)sim_random(s, s->node_count / 2) : 0;
    for (unsigned tries = 0; tries < 4 && dead > 0; tries++) {
        sim_end_faults(s, dead);
        sim_run_ms(s, 2, NULL); /* the others come up */
        if (find_winner(s) != NULL)
            return;
    }
    sim_end_faults(s, 0);
}

void sim_expect_recovery(struct sim *s)
{
    end_faults(s);
    expect_progress(s);
    expect_quiet(s);
    const struct sim_node *leader = sim_leader(s);
    if (leader == NULL)
        sim_fail(s, "no leader long after the last fault");
    sim_expect_complete(s, leader);
    expect_change(s, leader);
}
