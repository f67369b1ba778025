/* Collects what this node and the other members have heard of other clusters, and halts this cluster if one of those
 * has superseded it (rules/superseded.h). The halt is an ordinary one in the orders, so it binds every later leader,
 * and only an operator ends it. */
#ifndef OC_CONSENSUS_HALT_HALT_SUPERSEDED_H
#define OC_CONSENSUS_HALT_HALT_SUPERSEDED_H

#include "consensus/rules/superseded.h"

struct core;
struct frame_hello;
struct msg_status_report;

struct superseded_state {
    struct other_clusters heard;
    /* From the supervisor's last status report. */
    uint64_t block_ms;
    int64_t clock_error_ms;
};

/* Reads the stored dismissals. Call this once the storage is open. */
void halt_superseded_start(const struct core *core, struct superseded_state *s);
/* Notes the hello of another cluster that has answered at a member's address. */
void halt_superseded_on_hello(const struct core *core, struct superseded_state *s, const struct frame_hello *hello);
/* Reads the supervisor's part of this node's status report, and adds the other cluster that this node has heard. */
void halt_superseded_on_status_report(const struct core *core, struct superseded_state *s,
                                      struct msg_status_report *report);
/* Proposes the halt if it is due. Call this in every iteration of the event loop, before the supervisor can learn that
 * this node has been elected. */
void halt_superseded_review(struct core *core, struct superseded_state *s);
/* Returns the cluster that has superseded this one, or NULL. A halt that is in force does not change the result. */
const struct other_cluster_report *halt_superseded_find(const struct core *core, const struct superseded_state *s);
/* Returns the other cluster to show in the status, or all zeros. */
struct other_cluster_report halt_superseded_find_published(const struct core *core, const struct superseded_state *s);

#endif
