/* Commits the blocks that the leader's op-node submits. op-node gossips a block only after its commit has succeeded, so
 * every published block is on the disks of a quorum.
 *
 * 1. The payload is copied from rpcd's shared memory into a log entry. Only that copy is parsed.
 * 2. The block is validated against the chain as it will be once the whole log is applied, so a commit need not wait
 *    for the previous one. A block that conflicts with the chain or leaves a gap is rejected, and is passed to rewind/
 *    as possible evidence.
 * 3. The entry is proposed. It names the head that it was validated against, and every member ignores it if the head
 *    differs when the entry is applied.
 * 4. The commit succeeds when this node has applied that entry, and the state machine has accepted it. It fails when
 *    the entry is known to be lost, when a snapshot has skipped it, or at the deadline. In the last two cases the entry
 *    may be committed all the same. It also fails if the cluster may be superseded (rules/superseded.h).
 *
 * The end of the term does not fail the commit. Suppose that the followers store the entry, hear nothing more, and
 * elect a leader. That leader commits the block and builds on it, but only the op-node that built the block signs and
 * gossips it. If its commit failed, replicas would never receive the block. The former leader therefore answers with
 * success when it applies the entry as a follower, which is a late acknowledgement.
 *
 * That is safe because no other member can tell it from a timely acknowledgement that was slow to reach op-node. They
 * all count the block as acknowledged unless its proposer reports otherwise, which it never does while a call for the
 * block is unanswered (acknowledgements.h). The entry also precedes every entry of a later leader, so the head at which
 * that leader starts its sequencer, halts the chain or hands it back to Go includes the block. If that leader rewinds
 * first, it needs the same evidence as for any acknowledged block. tests/model/late_acknowledgement.pml checks this.
 *
 * op-node retries a failed commit. If the chain already has the block, a barrier entry is proposed instead of a second
 * copy. The barrier proves that this node still leads and that the earlier entry is committed. The block hash thus
 * does the job of the client sessions in section 6.3 of the Raft dissertation. Such a retry does fail when the term
 * ends, so a former leader acknowledges no block but the one in its own entry.
 *
 * The leader records which blocks of its term were never acknowledged. op-node has not published those, so they may be
 * replaced without an unsafe reorg.
 */
#ifndef OC_CONSENSUS_COMMIT_COMMIT_PAYLOAD_H
#define OC_CONSENSUS_COMMIT_COMMIT_PAYLOAD_H

#include "consensus/core/log_wait.h"
#include "consensus/rules/accept_or_reject_commit.h"
#include "consensus/rules/slow_commits.h"
#include "consensus/shadow/switch_control.h"
#include "shared/ipc/chan.h"
#include "shared/ipc/ring.h"
#include "shared/proto/status_report.h"

/* The most commits that may await their reply. Further ones fail with OC_EFULL. */
#define COMMITS_IN_FLIGHT_MAX 16

struct core;
struct last_blocks;
struct rewind;

struct commit {
    struct log_wait wait; /* Must be the first field, because the callback casts it to the commit. */
    bool is_duplicate;    /* The chain already has the block, so the commit waits for a barrier entry. */
    struct block_id block;
    uint64_t timestamp;
    struct commit_stamps stamps;
};

struct commits {
    /* Rejected blocks that conflict with the chain or leave a gap are reported to this module. */
    struct rewind *rewind;
    /* The pending requests to close the flashblocks relay just before the next commit is acknowledged, because that
     * block is the last before a planned change of leader. */
    struct last_blocks *last_blocks;
    const struct shadow *shadow; /* Says whether the Go op-conductor is in charge. */
    struct commit in_flight[COMMITS_IN_FLIGHT_MAX];
    struct acknowledgements acknowledgements;
    struct granted_permit permit;
    bool is_sequencing;              /* The last status report shows this node as sequencing. */
    bool is_idle;                    /* The last status report shows this node as neither paused nor sequencing. */
    bool client_commits_first;       /* It also shows that op-node gossips no block whose commit has failed. */
    uint64_t ok_total, failed_total; /* A late acknowledgement counts in neither. */
    uint64_t future_total;           /* Blocks that were rejected only because their timestamp is in the future. */
    uint64_t next_clock_warning_ms, next_level_warning_ms;
    uint64_t last_us; /* The time from copying the payload to applying its entry, for the last successful commit. */
    uint64_t last_number, last_timestamp; /* The block of that commit. */
    struct slow_commits slow;
};

/* Handles MSG_COMMIT, replies now or later, and closes msg->fd. `ring` is NULL until rpcd has sent MSG_RING. */
void commit_request(struct core *core, struct commits *commits, struct chan_msg *msg, const struct ring_view *ring);
/* Cancels the replies to all commits in flight, because rpcd has disconnected. Their entries stay in the log. */
void commit_drop_callers(struct core *core, struct commits *commits);
void commit_on_status_report(struct commits *commits, const struct msg_status_report *report);
void commit_set_permit(struct commits *commits, const struct msg_permit *permit);
/* Records, for the latency metrics, that this node's disk has the log up to `index`. It acknowledges no commit. */
void commit_on_durable(struct commits *commits, uint64_t index);

#endif
