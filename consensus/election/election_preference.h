/* Biases Raft elections towards a node that can sequence. A node that is unable to sequence campaigns later, and every
 * node lets a voter with a higher --raft.priority campaign first. This changes only timeouts, so it does not affect
 * safety. */
#ifndef OC_CONSENSUS_ELECTION_ELECTION_PREFERENCE_H
#define OC_CONSENSUS_ELECTION_ELECTION_PREFERENCE_H

#include "shared/proto/status_report.h"

struct core;

/* Tells the Raft driver how long to delay its campaigns, and which voter with a higher --raft.priority to let campaign
 * first. `report` is this node's own status report. */
void election_preference_update(struct core *core, const struct msg_status_report *report);

#endif
