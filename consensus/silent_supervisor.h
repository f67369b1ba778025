/* What consensus does when the supervisor hangs and cannot start the sequencer. */
#ifndef OC_CONSENSUS_SILENT_SUPERVISOR_H
#define OC_CONSENSUS_SILENT_SUPERVISOR_H

#include <stdint.h>

struct core;

/* When the supervisor has been silent for a while, this node asks for votes last. If it leads and nothing is sequenced,
 * it transfers leadership to a voter that is ready. This ends when the supervisor reports again. */
void silent_supervisor_tick(struct core *core, uint64_t now_ms);

#endif
