/* Applies rules/outside_head.h to the members' status reports, and tells the supervisor and the other members the
 * leader's result. The supervisor then starts no sequencer, and refuses a resume. */
#ifndef OC_CONSENSUS_HALT_WATCH_OUTSIDE_HEADS_H
#define OC_CONSENSUS_HALT_WATCH_OUTSIDE_HEADS_H

#include "consensus/rules/outside_head.h"

struct core;
struct msg_status_report;
struct rewind;
struct shadow;

struct outside_watch {
    const struct rewind *rewind; /* This and `shadow` are set by node_wire. */
    const struct shadow *shadow;
    struct outside_history history;
    struct outside_head head; /* This node's result, which counts only while it leads. */
    struct accepted_loss accepted;
    bool commits_first;       /* From the supervisor's last status report. */
    uint64_t seen_request_ns; /* When the last adopt-head arrived that was taken as an operator's decision. */
};

/* Updates watch->head. Call this before the supervisor can learn that this node leads, and before a halt is ended. */
void outside_watch_review(struct core *core, struct outside_watch *watch);
/* Reads the supervisor's part of this node's status report, and adds this node's result. */
void outside_watch_on_status_report(struct core *core, struct outside_watch *watch, struct msg_status_report *report);
/* Returns the leader's result, or all zeros if there is no leader. */
struct outside_head outside_watch_find_published(const struct core *core, const struct outside_watch *watch);

#endif
