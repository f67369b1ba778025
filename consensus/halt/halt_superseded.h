/* Runs the rules of rules/superseded.h. It asks the other members' addresses after an absence, collects what this node
 * and the other members have heard of other clusters, and halts this cluster if one of those has superseded it. The
 * halt is an ordinary one in the orders, so it binds every later leader, and only an operator ends it. */
#ifndef OC_CONSENSUS_HALT_HALT_SUPERSEDED_H
#define OC_CONSENSUS_HALT_HALT_SUPERSEDED_H

#include "consensus/rules/superseded.h"

struct core;
struct frame_hello;
struct msg_status_report;
struct peer_probe;
struct superseded_state;

/* The question to one member's address. */
struct address_question {
    const struct core *core;
    struct superseded_state *owner;
    char host_port[SERVER_ADDR_SIZE];
    uint64_t deadline_ms;     /* 0 unless the question is open. */
    uint64_t retry_ms;        /* When the next attempt is due. */
    struct peer_probe *probe; /* The current attempt, or NULL. */
    /* The Raft ID of the member that has answered, if its release does not say whether the cluster is committing. */
    uint64_t earlier_release_id;
};

struct superseded_state {
    struct superseded rule;
    struct address_question questions[CLUSTER_SERVERS_MAX];
    uint64_t block_ms, late_ms; /* From the supervisor's last status report. */
};

/* Notes the hello of another cluster that has answered at a member's address. */
void halt_superseded_on_hello(const struct core *core, struct superseded_state *s, const struct frame_hello *hello);
/* Reads the supervisor's part of this node's status report, and adds the other cluster that this node has heard. */
void halt_superseded_on_status_report(const struct core *core, struct superseded_state *s,
                                      struct msg_status_report *report);
/* Call these two when an applied entry has changed the consensus head or the orders, unless the entry is only applied
 * again after a restart. `was_superseded` says whether the halt of a superseded cluster was in force before it. */
void halt_superseded_on_head(const struct core *core, struct superseded_state *s, bool is_rewind);
void halt_superseded_on_orders(const struct core *core, struct superseded_state *s, bool was_superseded);
/* Asks the members' addresses and proposes the halt, if either is due. Call this in every iteration of the event loop,
 * before the supervisor can learn that this node has been elected. */
void halt_superseded_review(struct core *core, struct superseded_state *s);
/* Cancels the open questions. */
void halt_superseded_close(struct superseded_state *s);
/* Returns the cluster that has superseded this one, or NULL. A halted cluster is not committing, so during a halt this
 * is any cluster with a higher head. */
const struct other_cluster_report *halt_superseded_find(const struct core *core, const struct superseded_state *s);
/* Returns the other cluster to show in the status, or all zeros. */
struct other_cluster_report halt_superseded_find_published(const struct core *core, const struct superseded_state *s);

#endif
