/* Remembers the last changes of the consensus head. op-node's head is known only from its last sync status, which is
 * normally up to a second old. On a fast chain, the present consensus head is then several blocks further, although
 * op-node keeps up. Its lag is therefore measured against the consensus head from when that status was requested. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_HEAD_HISTORY_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_HEAD_HISTORY_H

#include <stdint.h>

/* At 200 ms blocks, this many changes span 6 s, which is twice as long as a health check is normally valid. */
#define HEAD_HISTORY_MAX 32

/* Initialize it to zero. */
struct head_history {
    struct head_change {
        uint64_t at_ns, number;
    } changes[HEAD_HISTORY_MAX]; /* The newest comes first. */
    unsigned count;
};

/* Notes that block `number` has been the consensus head since `at_ns`. */
void head_history_note(struct head_history *h, uint64_t number, uint64_t at_ns);
/* Returns the highest block that was committed at `at_ns` and has not been discarded since. For a time before the
 * history, it uses the oldest change. Returns UINT64_MAX if the history is empty. */
uint64_t head_history_find(const struct head_history *h, uint64_t at_ns);

#endif
