/* With the Go op-conductor, operators halt a chain in two steps: they pause every member, and stop the leader's
 * sequencer. A pause ends at a restart, and a paused leader hands over if it builds nothing. So the leader watches for
 * these steps, and then has the halt written into the log. It takes both as evidence: members that are all paused, and
 * a sequencer that has stopped while its op-node runs on. Pure. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_PAUSE_WATCH_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_PAUSE_WATCH_H

#include "supervisor/conductor/observe/cluster.h"
#include "supervisor/conductor/observe/op_node.h"

enum watched_sequencer { WATCHED_NOTHING, WATCHED_RUNNING, WATCHED_STOP };

struct pause_watch {
    bool all_were_paused; /* and none has been resumed since. One that has restarted was not */
    enum watched_sequencer sequencer;
};

/* word: this node's own. */
void pause_watch_look(struct pause_watch *w, const struct known_cluster *k, enum pause_word word,
                      enum sequencer_state sequencer);

static inline bool pause_watch_sees_halt(const struct pause_watch *w)
{
    return w->all_were_paused && w->sequencer == WATCHED_STOP;
}

#endif
