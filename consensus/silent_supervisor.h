/* Keeps a node whose supervisor hangs from leading, because only the supervisor can start the sequencer. */
#ifndef OC_CONSENSUS_SILENT_SUPERVISOR_H
#define OC_CONSENSUS_SILENT_SUPERVISOR_H

#include <stdint.h>

struct core;

/* While the supervisor's last status report is older than LIMIT_REPORT_AGE_MS, this node uses the longest campaign
 * delay, so that another voter wins an election. If this node leads and users get no timely blocks, it also
 * transfers leadership to the most eligible voter. */
void silent_supervisor_tick(struct core *core, uint64_t now_ms);

#endif
