#include "supervisor/conductor/quorum_log.h"

#include "shared/base/log.h"
#include "shared/base/log_repeat.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

#include <stdio.h>
#include <string.h>

struct voters {
    unsigned count, reachable; /* Both include this node, if it is a voter. */
    char unreachable[CLUSTER_SERVERS_MAX * SERVER_ID_SIZE];
};

static void count_voters(const struct known_cluster *k, struct voters *ret)
{
    *ret = (struct voters){0};
    for (const struct page_server *s = k->view.servers; s < k->view.servers + k->view.server_count; s++) {
        if (s->suffrage != SUFFRAGE_VOTER)
            continue;
        ret->count++;
        if (s->is_connected != 0 && s->contact_age_ms <= LIMIT_UNREACHABLE_MS) {
            ret->reachable++;
            continue;
        }
        const size_t used = strlen(ret->unreachable);
        snprintf(ret->unreachable + used, sizeof ret->unreachable - used, "%s%.*s", used > 0 ? "," : "",
                 SERVER_ID_SIZE - 1, s->id);
    }
}

/* A leader that transfers leadership or steps down has not failed, so its followers do not warn. */
static void log_failed_leader(struct quorum_log *state, const struct known_cluster *k)
{
    const uint64_t cause = k->last.election_cause;
    const bool has_lost_leader = state->was_following && *k->last.leader_id == '\0';
    state->was_following = cluster_is_led_elsewhere(k);
    if (has_lost_leader && (cause == ELECTION_CLOSED || cause == ELECTION_SILENCE))
        LOG_WARN("Lost contact with the leader", LOG_S("leader_id", k->leader_id),
                 LOG_S("cause", cause == ELECTION_CLOSED ? "its connection closed" : "it went silent"));
}

static void log_return(struct quorum_log *state, uint64_t now_ns)
{
    if (state->is_lost)
        LOG_ALWAYS(LOG_INFO, "Quorum is back", LOG_U("ms", (now_ns - state->leaderless_ns) / MS_NS));
    state->is_lost = false;
}

void quorum_log_update(struct quorum_log *state, const struct facts *f)
{
    const struct known_cluster *k = &f->cluster;
    struct voters voters;

    log_failed_leader(state, k);
    if (*k->last.leader_id != '\0') {
        log_return(state, f->now_ns);
        return;
    }
    /* A consensus worker that has just started reaches nobody at first, and a node outside the membership never does.
     * Neither says anything about the quorum. */
    const bool has_waited = saturating_sub(f->now_ns, k->leaderless_ns) > LIMIT_UNREACHABLE_MS * MS_NS;
    if (!k->is_up || !has_waited || cluster_own_bit(k) == 0)
        return;
    count_voters(k, &voters);
    if (2 * voters.reachable > voters.count) {
        log_return(state, f->now_ns);
        return;
    }
    if (state->is_lost && f->now_ns < state->logged_ns + LOG_REPEAT_REMINDER_MS * MS_NS)
        return;
    if (!state->is_lost)
        state->leaderless_ns = k->leaderless_ns;
    state->is_lost = true;
    state->logged_ns = f->now_ns;
    /* This node cannot tell whether the others are down, or carry on without it behind a partition. */
    LOG_ALWAYS(LOG_ERROR, "Quorum is lost: this node cannot reach a majority of the voters",
               LOG_U("reachable", voters.reachable), LOG_U("voters", voters.count),
               LOG_S("unreachable", voters.unreachable), LOG_U("ms", (f->now_ns - state->leaderless_ns) / MS_NS));
}
