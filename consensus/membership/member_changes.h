/* Adds, demotes and removes members, for an operator or automatically (formation/). Each configuration entry changes at
 * most one vote, as in section 4.1 of the Raft dissertation. Changes run as jobs, one at a time, and each has a
 * deadline. Repeating a request that has taken effect succeeds. The steps of a job (enum member_step) are:
 *
 *   add               PROBE, DECIDE, ADD, CONNECT, CATCH_UP, PROMOTE
 *   replace a voter   DECIDE, CONNECT, CATCH_UP, SWAP, CONNECT, CATCH_UP, PROMOTE
 *   undo that         SWAP, PROMOTE
 *   demote or remove  DECIDE, LAST_BLOCK, DEMOTE or REMOVE
 *
 * PROBE asks the new server for its Raft ID. That ID depends on the server's storage ID, which the operator does not
 * know. A server that has lost its storage thus has a new Raft ID, and ADD replaces the member that has its name.
 *
 * A future voter first joins as a spare, which has no vote, and is promoted when it has caught up (section 4.2.1).
 * Unlike in the dissertation, the spare role is in the log and always means "promote this member". If the leader fails
 * before the promotion, the next leader finishes the job (formation/repair.h).
 *
 * A replacement demotes the voter only after the non-voter has caught up. If the non-voter fails right afterwards, the
 * job swaps the two back, and the demoted voter gets its vote again even if it is still unreachable. That restores the
 * configuration from before the job, in which that voter counts as soon as it returns.
 *
 * Unless it is forced, a change is refused if the reachable voters would not be a quorum afterwards (quorum_check.h),
 * or if it would take a needed copy of an unsafe payload away from them (rules/payload_copies.h).
 * A leader that removes or demotes itself (section 4.2.2) first finishes its current block (transfer/last_block.h).
 */
#ifndef OC_CONSENSUS_MEMBERSHIP_MEMBER_CHANGES_H
#define OC_CONSENSUS_MEMBERSHIP_MEMBER_CHANGES_H

#include "consensus/core/log_wait.h"
#include "consensus/transfer/last_block.h"
#include "shared/ipc/chan.h"

#define MEMBER_OPS_MAX 8 /* The most membership changes, queued or running. More requests get OC_EFULL. */

struct backfill;
struct core;
struct peer_probe;

enum member_step {
    STEP_PROBE,   /* Ask the server at the given address for its name and Raft ID. */
    STEP_DECIDE,  /* Compare the request with the configuration, and choose the next step. */
    STEP_ADD,     /* Add the server without a vote, replacing old_id if that is set. */
    STEP_SWAP,    /* In one entry, demote replaced_id and mark the target for promotion (MEMBER_SPARE). */
    STEP_CONNECT, /* Wait until the target is connected. */
    STEP_CATCH_UP,
    STEP_PROMOTE,
    STEP_LAST_BLOCK, /* If the target is the sequencing leader, wait for its current block. */
    STEP_DEMOTE,
    STEP_REMOVE,
};

enum replacement_phase {
    REPLACEMENT_NONE,      /* The job replaces nobody, or has nothing to undo. */
    REPLACEMENT_CHECKING,  /* The member replaced_id still has its role. */
    REPLACEMENT_PROMOTING, /* The voter replaced_id is demoted, and the target has no vote yet. */
    REPLACEMENT_UNDOING,   /* target_id and replaced_id are exchanged, so the demoted voter is now the target. */
};

struct member_job {
    enum member_step step;
    bool is_repair;      /* The leader started the job on its own (formation/), not for an operator. */
    uint64_t request_id; /* The ID of rpcd's request, or 0 if no reply is expected. */
    struct msg_member_op op;
    uint64_t term;        /* The term in which the job runs, or 0 before STEP_DECIDE. */
    uint64_t target_id;   /* The Raft ID of the server to add, promote, demote or remove. */
    uint64_t old_id;      /* The member whose place STEP_ADD gives to the target, or 0. */
    uint64_t replaced_id; /* The member that STEP_SWAP demotes, or 0. */
    enum replacement_phase phase;
    bool replaces_voter; /* replaced_id was a voter when the job began, and not a MEMBER_SPARE. */
    struct member added;
    uint64_t waiting_since_ms; /* When an automatic change began to wait for its target. */
    /* When the job began to wait for messages that show which voters are alive, or 0 if it is not waiting. */
    uint64_t quorum_check_ms;
    uint64_t block_due_ms; /* When STEP_LAST_BLOCK stops waiting, or 0 if its wait has not begun. */
};

struct member_changes {
    struct last_blocks *last_blocks;
    const struct backfill *backfill;
    struct member_job jobs[MEMBER_OPS_MAX]; /* jobs[0] is running, and the others are queued. */
    unsigned count;
    uint64_t next_poll_ns;
    /* The following fields belong to the running job. */
    struct peer_probe *probe;
    struct core *probe_core; /* Stored for on_probe, whose only context pointer is this struct. */
    struct log_wait change;  /* Waits for the submitted configuration entry to commit. */
    bool is_committed;       /* The entry that `change` waited for has been committed. */
    char text[TEXT_SIZE];    /* The reason for the job's failure, or empty. */
};

/* Handles MSG_MEMBER_OP from rpcd. An invalid request is answered immediately, and any other when its job ends. */
void member_changes_request(struct core *core, struct member_changes *changes, const struct chan_msg *msg);
/* Starts a change that the leader has chosen itself. No other job may be queued or running. `raft_id` is the ID of the
 * server that the change concerns. If that server replaces a voter, `replaced_id` is the voter's ID, and otherwise
 * 0. */
void member_changes_start_repair(struct member_changes *changes, const struct msg_member_op *op, uint64_t raft_id,
                                 uint64_t replaced_id);
/* Drops the queued jobs, and lets the running job continue without a reply. Call this when rpcd disconnects. */
void member_changes_drop_callers(struct member_changes *changes);
void member_changes_on_view(struct core *core, struct member_changes *changes);
void member_changes_tick(struct core *core, struct member_changes *changes, uint64_t now_ns);
/* Returns when member_changes_tick is next due, or UINT64_MAX if there is no job. */
uint64_t member_changes_deadline_ns(const struct member_changes *changes);
/* Cancels the connection attempt of STEP_PROBE, if one is in flight. Call it when the worker exits. */
void member_changes_close(struct member_changes *changes);

#endif
