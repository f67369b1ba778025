/* Decides whether this leader's commits are slow. They are if two of its term have recently taken longer than
 * LIMIT_SLOW_COMMIT_MS, whether they succeeded or not. One is not enough, because a new leader's first large block
 * takes several round trips on any long link. */
#ifndef OC_CONSENSUS_RULES_SLOW_COMMITS_H
#define OC_CONSENSUS_RULES_SLOW_COMMITS_H

#include <stdint.h>

struct slow_commits {
    uint64_t term;
    uint64_t took_ms;                  /* The duration of the last slow commit in `term`. */
    uint64_t ended_ms, prior_ended_ms; /* When it and the slow commit before it ended, or 0 if there was none. */
};

/* Notes a commit of any duration. */
void slow_commits_note(struct slow_commits *s, uint64_t term, uint64_t took_ms, uint64_t now_ms);
/* Returns how long the last slow commit took, or 0 if the commits of this term are not slow. */
uint64_t slow_commits_find_ms(const struct slow_commits *s, uint64_t term, uint64_t now_ms);

#endif
