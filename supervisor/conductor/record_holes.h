/* Passes what op-node receives to incident/gossip_holes.h, and turns each hole into an event, a log line and a count.
 */
#ifndef OC_SUPERVISOR_CONDUCTOR_RECORD_HOLES_H
#define OC_SUPERVISOR_CONDUCTOR_RECORD_HOLES_H

struct conductor;
struct msg_node_result;

/* Notes the result of a follower's replay. Call this before the sequencer gets the result. */
void record_holes_on_replay(struct conductor *c, const struct msg_node_result *result);
/* Notes the blocks that a successful start of the sequencer has replayed. */
void record_holes_on_start(struct conductor *c, const struct msg_node_result *result);
/* Notes op-node's head and the members' reports, and records a hole that they confirm. */
void record_holes(struct conductor *c);

#endif
