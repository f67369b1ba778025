/* Pure: whether a command can be routed to the leader, and what to do if not. */
#ifndef OC_RPCD_CTL_LEADER_ROUTE_H
#define OC_RPCD_CTL_LEADER_ROUTE_H

#include "rpcd/ctl/call.h"
#include "rpcd/report/conductor_status.h"

#define ROUTE_TEXT_SIZE 1024

enum route {
    ROUTE_OPEN,        /* the status is the leader's */
    ROUTE_NOT_MEMBER,  /* the node asked is not a member */
    ROUTE_NO_LEADER,   /* it knows none, or cannot reach it. This may be transient */
    ROUTE_REJECTED,    /* the leader rejects its calls, usually because their JWT secrets differ */
    ROUTE_UNSUPPORTED, /* the leader or the node asked runs a release that does not forward calls */
};

/* Records in the status of the node asked why its call to the leader has failed. */
void route_note_failure(struct conductor_status *own, const struct call *call);
/* `status` comes from cluster_fetch_status. Unless the route is open, ret_why gets the cause. It may be NULL. */
enum route route_check(const struct conductor_status *status, char ret_why[ROUTE_TEXT_SIZE]);
/* The cause and the next step. */
void route_explain(const struct conductor_status *status, char ret[ROUTE_TEXT_SIZE]);
/* Whether a call has failed only because its node is not, or is no longer, the leader. */
bool route_was_stale(const struct call *call);

#endif
