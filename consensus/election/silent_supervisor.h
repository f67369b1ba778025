/* Keeps a node whose supervisor hangs from leading, because only the supervisor can start the sequencer. */
#ifndef OC_CONSENSUS_ELECTION_SILENT_SUPERVISOR_H
#define OC_CONSENSUS_ELECTION_SILENT_SUPERVISOR_H

#include <stdint.h>

struct core;

struct silent_supervisor {
    uint64_t transfer_term; /* The last term in which this module began a transfer, or 0. */
};

/* While the supervisor's last status report is older than LIMIT_REPORT_AGE_MS, this node uses the longest campaign
 * delay, so that another voter wins an election. If this node leads and a block is late or the silence lasts, it also
 * transfers leadership to the most eligible voter, and steps down if that fails. */
void silent_supervisor_tick(struct core *core, struct silent_supervisor *silent, uint64_t now_ms);

#endif
