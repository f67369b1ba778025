/* Pure: why a command does not reach the leader, and what to do about it. */
#ifndef OC_RPCD_CTL_WAY_TO_LEADER_H
#define OC_RPCD_CTL_WAY_TO_LEADER_H

#include "rpcd/ctl/call.h"

#define WAY_TEXT_SIZE 1024

enum way {
    WAY_OPEN,      /* the status is that of the leader */
    WAY_OUTSIDE,   /* the node asked is not a member */
    WAY_NO_LEADER, /* it knows none, or the one that it knows does not answer. That may pass */
    WAY_REFUSED,   /* the leader takes no calls from it, as a rule because of another secret */
    WAY_EARLIER,   /* the leader, or the node asked, is of a release that passes no calls on */
};

/* Keeps in the status of the node asked why its call to the leader has failed. */
void way_note_failure(cJSON *own, const struct call *call);
/* `status` comes from cluster_look. Unless the way is open, ret_why gets the cause. It may be NULL. */
enum way way_judge(const cJSON *status, char ret_why[WAY_TEXT_SIZE]);
/* The cause and the next step. */
void way_explain(const cJSON *status, char ret[WAY_TEXT_SIZE]);
/* Whether a call has failed only because its node does not lead, or leads no more. */
bool way_was_wrong(const struct call *call);

#endif
