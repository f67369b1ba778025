/* Logs that this node has lost its leader or its quorum. Other lines show only the effects, such as a stale head. */
#ifndef OC_SUPERVISOR_CONDUCTOR_QUORUM_LOG_H
#define OC_SUPERVISOR_CONDUCTOR_QUORUM_LOG_H

#include "supervisor/conductor/observe/facts.h"

/* What quorum_log_update() remembers from one call to the next. It starts as all zero. */
struct quorum_log {
    bool was_following;
    bool is_lost;           /* The log has said that the quorum is lost, and not yet that it is back. */
    uint64_t leaderless_ns; /* With is_lost, since when this node has had no leader. */
    uint64_t logged_ns;     /* With is_lost, when the log last said so. */
};

/* Logs what has changed since the last call, and a reminder every LOG_REPEAT_REMINDER_MS while the quorum is lost. */
void quorum_log_update(struct quorum_log *state, const struct facts *f);

#endif
