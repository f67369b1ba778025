/* Lets the leader's supervisor detect both steps of a halt by pausing (see consensus/rules/halt_by_pausing.h): all
 * members are paused, and then the leader's sequencer stops while op-node keeps running. Consensus normally records the
 * first step in the Raft log. This module catches the halts for which that record is missing: in a single-node cluster,
 * after a member has restarted or failed between the steps, and at a feature level without orders. The functions change
 * only struct pause_watch. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_PAUSE_WATCH_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_PAUSE_WATCH_H

#include "supervisor/conductor/observe/cluster.h"
#include "supervisor/conductor/observe/op_node.h"

enum watched_sequencer { WATCHED_NOTHING, WATCHED_RUNNING, WATCHED_STOP };

struct pause_watch {
    /* The first step of a halt by pausing has happened (every voter was paused or unreachable), and no voter has
     * cancelled that step since, for example by being resumed. */
    bool all_were_paused;
    /* The voters that have reported a pause while all_were_paused was set, as bits by position in the membership. */
    uint32_t seen_paused;
    uint64_t membership_version; /* The version of the membership to which the bits of seen_paused refer. */
    enum watched_sequencer sequencer;
};

/* Checks the members' pause states and the local sequencer for the two steps of a halt by pausing. `pause_state` is
 * this node's own pause state. */
void pause_watch_update(struct pause_watch *w, const struct known_cluster *k, enum pause_state pause_state,
                        const struct op_node *node);

static inline bool pause_watch_sees_halt(const struct pause_watch *w)
{
    return w->all_were_paused && w->sequencer == WATCHED_STOP;
}

#endif
