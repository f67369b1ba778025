/* Decides the result of conductor_leader from copies of the shared pages. This module does no I/O and reads no clock,
 * so the conductor simulator runs it too. */
#ifndef OC_RPCD_COMMIT_LEADER_ANSWER_H
#define OC_RPCD_COMMIT_LEADER_ANSWER_H

#include "shared/shm/page_contents.h"

struct leader_facts {
    const struct page_supervisor *supervisor; /* The fields before `leader`, or NULL if that page cannot be read. */
    const struct page_consensus *consensus;   /* The leadership fields of that page, or NULL if it is stale. */
    enum shadow_mode shadow;                  /* The mode that consensus published last, however long ago. */
};

/* Returns whether this node leads, has committed an entry of its term, and still has valid grants from a quorum. */
bool leader_answer_has_lease(const struct page_consensus *consensus, uint64_t now_ms);

/* Returns the result of conductor_leader, which is true for a leader with a lease and during a leader override.
 *
 * An op-node that is stopped before it has built its first block calls conductor_leader once. If the result is true, it
 * waits for that block without a deadline, even after SIGTERM. The result is therefore false in two cases:
 *
 * - op-conductor has begun to shut down. The processes that would commit the block may soon be gone.
 * - This node leads and is stopping its sequencer. The stop would wait for a block whose commit may be rejected.
 *
 * Without an override, the result is also false whenever another node may already lead: after this node was suspended,
 * and once a transfer target has been told to campaign. It is always false while the Go op-conductor is in charge. */
bool leader_answer_decide(const struct leader_facts *facts, uint64_t now_ms);

#endif
