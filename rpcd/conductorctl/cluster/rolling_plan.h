/* The decisions of a rolling restart, as functions without I/O. rolling_restart.c executes them.
 *
 * A restart usually loads a new op-node version, which may be faulty. The procedure therefore keeps the chain running,
 * and keeps one op-node on the old version until the new version has built blocks:
 *
 * 1. The followers restart one at a time, each only while another voter is ready to sequence, unless it is paused,
 *    drained, in hold-down or a standby. Each must be healthy and at the consensus head again before the next one
 *    restarts. Every step waits while a voter fetches unsafe payloads that the others cannot spare.
 * 2. When only the leader is left, leadership is transferred to a ready voter, preferably a restarted one.
 * 3. During a grace period, the new leader must keep leading and committing blocks, and the op-node that was not
 *    restarted must import them. No op-node may have exited unasked since the rolling restart last found it healthy.
 *    If gossip worked before, another member must also receive the blocks by gossip. If any of that fails,
 *    leadership is transferred back, and the rolling restart ends.
 * 4. The former leader restarts.
 *
 * Each step is chosen from a fresh status, because a failover can move leadership at any time. If it has already moved
 * to a restarted member, step 2 is skipped, but step 3 still precedes the last restart.
 *
 * During an ordered halt no blocks are built, so the new leader only has to stay healthy. During a halt by pausing with
 * no running sequencer, steps 2 and 3 are skipped, and no voter has to be ready. */
#ifndef OC_RPCD_CONDUCTORCTL_CLUSTER_ROLLING_PLAN_H
#define OC_RPCD_CONDUCTORCTL_CLUSTER_ROLLING_PLAN_H

#include "rpcd/conductorctl/preflight.h"
#include "shared/proto/chain_facts.h"

/* The restart of an op-node counts as failed once the new op-node has exited this many times. */
#define ROLLING_EXITS_MAX 3
/* An op-node counts as caught up within this many blocks of the consensus head, because its head is only sampled, and a
 * follower may lack the newest block. */
#define ROLLING_LAG_MAX_BLOCKS 2

enum rolling_state {
    ROLLING_PENDING,
    ROLLING_BEGUN, /* The member's op-node was restarted, but has not yet been seen ready. */
    ROLLING_DONE,
    ROLLING_SKIPPED,   /* The member is down or not ready, so it is not restarted. */
    ROLLING_UNMANAGED, /* The member is a witness, or its op-node is unmanaged. */
    ROLLING_REPLICA,   /* The member is a replica. It is left out, so that its faults cannot hold up the sequencers. */
};

struct rolling_member {
    const char *name;
    enum rolling_state state;
    /* When the rolling restart began, the member was ready, or in a hold-down that its restart will end. */
    bool is_ready;
    /* The incarnation of the member's op-node when the rolling restart began, or when it was ready after its restart.
     */
    uint64_t incarnation;
    uint64_t uptime_ms;           /* The age of its op-node when the rolling restart began. */
    char why[PREFLIGHT_WHY_SIZE]; /* The explanation for ROLLING_SKIPPED and ROLLING_UNMANAGED. */
};

struct rolling_plan {
    unsigned count;
    struct rolling_member members[CLUSTER_SERVERS_MAX + 1];
    const char *first_leader;
    const char *verified; /* The member that has led successfully for the --grace period, or NULL. */
};

enum rolling_action {
    ROLLING_FINISH,
    ROLLING_WAIT,     /* Wait until the obstacle described in `why` is gone. */
    ROLLING_RESTART,  /* Restart the op-node of `member`. */
    ROLLING_TRANSFER, /* Transfer leadership to `member`, and then verify it as in ROLLING_VERIFY. */
    ROLLING_VERIFY,   /* `member` already leads. Check that it keeps committing blocks for --grace seconds. */
};

struct rolling_step {
    enum rolling_action action;
    unsigned member;
    /* A member whose op-node has not been restarted. Leadership returns to it if the new leader fails. */
    unsigned not_restarted;
    bool awaits_payloads; /* The obstacle is a fetch, which ends by itself. */
    char why[PREFLIGHT_WHY_SIZE];
};

enum rolling_result { ROLLING_GOOD, ROLLING_NOT_YET, ROLLING_BAD };

/* Sets the initial state of a member from `own`, the member's own status. */
void rolling_classify(struct rolling_member *m, const struct conductor_status *own);
/* Returns whether the rolling restart can keep the chain running, which requires another ready voter while each op-node
 * restarts. If not, ret_why receives the cause and the operator's next step. */
bool rolling_can_finish(const struct rolling_plan *plan, const struct conductor_status *status,
                        char ret_why[PREFLIGHT_WHY_SIZE]);
/* Returns a step of ROLLING_VERIFY if an earlier rolling restart may have been interrupted in its grace period, and
 * otherwise one of ROLLING_FINISH. The last op-node with the old version then runs on a follower, where it would be
 * restarted before any new one has proved itself. */
struct rolling_step rolling_find_unfinished_grace(const struct rolling_plan *plan,
                                                  const struct conductor_status *status, uint64_t grace_ms);
/* Chooses the next step of the rolling restart. `status` is the leader's, or that of the node at --rpc if no leader is
 * reachable. */
struct rolling_step rolling_choose(const struct rolling_plan *plan, const struct conductor_status *status);

/* Returns the incarnation of the member's managed op-node, which increases with each start, or 0 if op-node is
 * unmanaged. */
uint64_t rolling_incarnation(const struct conductor_status *own);
/* Checks whether a member has recovered from its op-node's restart. `incarnation` is from before the restart. The
 * result is ROLLING_GOOD if a newer op-node runs, is healthy, and is at the consensus head. Otherwise ret_why receives
 * the reason. */
enum rolling_result rolling_check_restarted(const struct conductor_status *own, uint64_t incarnation,
                                            char ret_why[PREFLIGHT_WHY_SIZE]);
/* Returns whether `own` shows that the member's op-node has exited unasked. A restarted op-node that exits suggests a
 * faulty version. One that exits before its restart comes back with the new version, so its acceptance of the new
 * leader's blocks proves nothing. */
bool rolling_has_exited(const struct rolling_member *m, const struct conductor_status *own);

/* The state of the grace period, in which a new leader with a restarted op-node must prove that it builds valid
 * blocks. */
struct rolling_grace {
    const struct rolling_member *leader;
    const char *not_restarted;
    uint64_t grace_ms, stall_ms;
    bool awaits_gossip; /* The leader has yet to prove that it publishes its blocks (canary.h). */
    /* The following fields must start at zero. */
    uint64_t term, first_head, head;
    uint64_t last_block;  /* The last block of the grace period, which the `not_restarted` member must import. */
    uint64_t progress_ms; /* When the consensus head last advanced, or the leader was last healthy during a halt. */
};

/* Checks with a fresh status whether the new leader has passed its grace period, has failed it, or must be watched
 * longer. Updates `p`. `now_ms` counts from the start of the grace period. For ROLLING_BAD, ret_why receives the
 * reason. */
enum rolling_result rolling_check_grace(struct rolling_grace *p, const struct conductor_status *status, uint64_t now_ms,
                                        char ret_why[PREFLIGHT_WHY_SIZE]);

#endif
