/* Decides whether the network makes this server's commits slow. It does if two have recently taken longer than
 * LIMIT_SLOW_COMMIT_MS, whether they succeeded or not, while a link to a voter held up data. One is not enough, because
 * a new leader's first large block takes several round trips on any long link. */
#ifndef OC_CONSENSUS_RULES_SLOW_COMMITS_H
#define OC_CONSENSUS_RULES_SLOW_COMMITS_H

#include "shared/proto/replication_report.h"

struct ended_commit {
    uint64_t began_ms, ended_ms;
    uint64_t held_up_ms; /* When a link to a voter last held up data, or 0 if none has. */
    bool has_timed_out;
};

/* Initialize it with zeros. A time of 0 means never. */
struct slow_commits {
    uint64_t took_ms;                  /* The duration of the last slow commit. */
    uint64_t ended_ms, prior_ended_ms; /* When it and the slow commit before it ended. */
    uint64_t timed_out_ms;             /* When a slow commit last failed at its deadline. */
};

/* Notes a commit of any duration. */
void slow_commits_note(struct slow_commits *s, const struct ended_commit *commit);
struct slow_commit_report slow_commits_report(const struct slow_commits *s, uint64_t now_ms);

#endif
