#include "rpcd/findings/check_links.h"

#include "rpcd/status_reader/phrase.h"

#include <inttypes.h>

#define APPEND(...) phrase_add(ret, DOCTOR_TEXT_SIZE, __VA_ARGS__)
#define LOSSY_PER_10000 10

static bool has_slow_disk(const struct member_status *m)
{
    return m->is_current && m->disk_ms > LIMIT_SLOW_COMMIT_MS / 2;
}

/* A link with too little bandwidth shows here too, because its queue lengthens the round trip and overflows. */
static bool has_poor_link(const struct member_status *m)
{
    return m->round_trip_ms >= LIMIT_DISTANT_MS || m->loss_per_10000 >= LOSSY_PER_10000;
}

static bool is_held_up_by_link(const struct member_status *m)
{
    return m->is_voter && m->is_reachable && has_poor_link(m) && !has_slow_disk(m);
}

/* Returns the member whose commits the network has delayed most, or NULL. Slow commits cause failovers, so that may be
 * a former leader. */
static const struct member_status *find_slowest(const struct conductor_status *s)
{
    const struct member_status *slowest = NULL;
    FOR_EACH_MEMBER (m, s) {
        if (!m->is_current || m->slow_commit_ms == 0)
            continue;
        if (m->commits_time_out)
            return m;
        if (slowest == NULL || m->slow_commit_ms > slowest->slow_commit_ms)
            slowest = m;
    }
    return slowest;
}

/* The links are not the cause if the voters on good links are a quorum with sound disks. Those would have committed the
 * block in time, unless their hosts are overloaded. */
bool links_delay_commits(const struct conductor_status *s)
{
    unsigned held_up = 0, unhindered = 0;
    if (find_slowest(s) == NULL || has_slow_disk(s->leader))
        return false;
    FOR_EACH_MEMBER (m, s) {
        if (is_held_up_by_link(m))
            held_up++;
        else if (member_is_working_voter(m) && !has_slow_disk(m))
            unhindered++;
    }
    return held_up > 0 && unhindered < s->quorum;
}

static void describe_link(const struct conductor_status *s, const struct member_status *m, char ret[DOCTOR_TEXT_SIZE])
{
    APPEND("the link from %s to %s has a round trip of %" PRIu64 " ms and %.1f%% packet loss", s->leader_id, m->id,
           m->round_trip_ms, (double)m->loss_per_10000 / 100);
}

void links_describe_delay(const struct conductor_status *s, char ret[DOCTOR_TEXT_SIZE])
{
    const char *separator = ": ";
    const struct member_status *slowest = find_slowest(s);
    if (slowest != NULL && !slowest->commits_time_out)
        APPEND("commits are slow, and one took %" PRIu64 " ms", slowest->slow_commit_ms);
    else
        APPEND("commits time out");
    FOR_EACH_MEMBER (m, s) {
        if (!is_held_up_by_link(m))
            continue;
        APPEND("%s", separator);
        describe_link(s, m, ret);
        separator = ", and ";
    }
}

static void report_log_lag(struct doctor_report *r, const struct conductor_status *s, const struct member_status *m)
{
    char ret[DOCTOR_TEXT_SIZE] = "";
    const char *fix = "wait if it has just started. Otherwise check the load of its host, and the disk of its "
                      "--raft.storage.dir";
    APPEND("the Raft log of %s lags by %" PRIu64 " s%s", m->id, m->log_lag_ms / 1000,
           m->is_voter ? ", so the chain would stall if the quorum needed its vote" : "");
    if (has_slow_disk(m)) {
        APPEND(". A write to its disk takes %" PRIu64 " ms", m->disk_ms);
    } else if (has_poor_link(m)) {
        APPEND(": ");
        describe_link(s, m, ret);
        fix = "wait if it has just started. Otherwise " LINKS_FIX;
    }
    doctor_add_about(r, m->id, DOCTOR_WARNING, FINDING_LOG_LAGS, fix, "%s", ret);
}

void doctor_check_links(struct doctor_report *r, const struct conductor_status *s)
{
    const struct member_status *slowest = find_slowest(s);
    if (slowest != NULL && links_delay_commits(s)) {
        char text[DOCTOR_TEXT_SIZE] = "";
        links_describe_delay(s, text);
        doctor_add(r, slowest->commits_time_out ? DOCTOR_ERROR : DOCTOR_WARNING, FINDING_SLOW_LINK, LINKS_FIX, "%s",
                   text);
    }
    FOR_EACH_MEMBER (m, s)
        if (member_log_lags(m))
            report_log_lag(r, s, m);
}
