/* The leader watches for both steps of a halt by pauses (consensus/rules/halt_by_pausing.h): all members are paused,
 * and then its sequencer stops while op-node runs on. This catches the halts that the log has not been prepared for: in
 * a cluster of one, after a member has restarted or died between the steps, and below the level of orders. Pure. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_PAUSE_WATCH_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_PAUSE_WATCH_H

#include "supervisor/conductor/observe/cluster.h"
#include "supervisor/conductor/observe/op_node.h"

enum watched_sequencer { WATCHED_NOTHING, WATCHED_RUNNING, WATCHED_STOP };

struct pause_watch {
    bool all_were_paused;        /* or silent, and no voter has cancelled that since */
    uint32_t seen_paused;        /* the voters that have reported a pause since then, by position */
    uint64_t membership_version; /* which those positions refer to */
    enum watched_sequencer sequencer;
};

/* word: this node's own. */
void pause_watch_update(struct pause_watch *w, const struct known_cluster *k, enum pause_state pause_state,
                        const struct op_node *node);

static inline bool pause_watch_sees_halt(const struct pause_watch *w)
{
    return w->all_were_paused && w->sequencer == WATCHED_STOP;
}

#endif
