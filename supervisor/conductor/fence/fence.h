/* Keeps two clusters from sequencing one chain. Raft only orders the members of one cluster. A second one comes from a
 * lost disk, a needless --raft.bootstrap or force-new-cluster, and may know nothing of the first. Three rules, all
 * pure:
 *
 *   hold   A new cluster does nothing until an operator resumes it. automatic_pause.c watch  No sequencer starts while
 * op-node receives blocks that no member builds.                          fence.c order  Clusters that could start at
 * the same moment go one after the other, so that the watch can work.  fence.c
 *
 * All this catches mistakes, and proves nothing. Without gossip, clusters do not see each other. A block signer would
 * not close that gap: a second cluster has the same credentials, and op-batcher posts even unsigned blocks to L1. */
#ifndef OC_SUPERVISOR_CONDUCTOR_FENCE_FENCE_H
#define OC_SUPERVISOR_CONDUCTOR_FENCE_FENCE_H

#include "shared/proto/wait_reason.h"
#include "supervisor/conductor/fence/foreign_blocks.h"
#include "supervisor/conductor/observe/facts.h"

struct fence {
    struct foreign_blocks foreign;
    /* The highest block of a paused member whose operator sequences by hand, and when it last rose; 0: none. */
    uint64_t manual_number, manual_ns;
};

/* ---- watch ---- */

/* Call this when healthd has looked at op-node. is_replaying: this conductor gives it the blocks that it lacks. */
void fence_observe_node(struct fence *fence, const struct facts *f, bool is_replaying);
/* Call this when consensus's page was read. */
void fence_observe_members(struct fence *fence, const struct facts *f);
/* Whether this node's op-node receives the blocks of a rival … */
bool fence_sees_split_brain(const struct fence *fence, const struct facts *f);
/* … or that of any member does. */
bool fence_any_member_sees_split_brain(const struct fence *fence, const struct facts *f);
/* When this cluster has watched for long enough, if the watch begins at from_ns at the latest; 0: it need not. */
uint64_t fence_quiet_period_end_ns(const struct fence *fence, const struct facts *f, uint64_t from_ns);
/* What a start must wait for. needs_turn: it would be the first one, and not only bring blocks. */
struct wait fence_start_wait(const struct fence *fence, const struct facts *f, bool needs_turn);

/* ---- order ---- */

/* How long until that server's next turn; 0: it may start now. New clusters of one server cannot talk. They share only
 * the time of day, and differ only in their names. Consecutive names (node-1, node-2 …) have different turns. */
uint64_t fence_turn_wait_ms(const char *server_id, uint64_t wall_ms);

/* ---- hold ---- */

/* Whether this node's own sequencer may belong to another cluster: this cluster is new, and op-node has sequenced since
 * before this conductor started. Then it gets no permit. */
bool fence_sequencer_may_be_foreign(const struct facts *f);
/* Whether this server lost its disk and formed a new cluster, while its old cluster still runs. If its sequencer runs,
 * too, it must be stopped. */
bool fence_is_stray_bootstrap(const struct facts *f);

struct required_pause {
    enum pause pause;
    const char *why; /* for the log, if it differs from the present one */
};

/* The pause that this node must be in now. */
struct required_pause fence_required_pause(const struct fence *fence, const struct facts *f);

struct resume_answer {
    bool is_pending;     /* it takes more evidence */
    const char *refusal; /* NULL: none */
};

/* The answer to an operator who has asked at asked_ns to end a pause. */
struct resume_answer fence_answer_resume(const struct fence *fence, const struct facts *f, uint64_t asked_ns);

#endif
