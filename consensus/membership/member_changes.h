/* Adds, demotes and removes members. To add a voter, the leader asks it for its identity, adds it as a spare, lets it
 * catch up with the log, and then gives it its vote. So a spare is always meant to vote, and the next leader can finish
 * the job. Requests run one at a time, and each has a deadline. Repeating a request that took effect succeeds.
 */
#ifndef OC_CONSENSUS_MEMBERSHIP_MEMBER_CHANGES_H
#define OC_CONSENSUS_MEMBERSHIP_MEMBER_CHANGES_H

#include "consensus/core/log_wait.h"
#include "consensus/transfer/last_block.h"
#include "shared/ipc/chan.h"

#define MEMBER_OPS_MAX 8 /* waiting or running; more are refused */

struct core;
struct peer_probe;

enum member_step {
    STEP_PROBE,   /* ask the server at this address for its identity */
    STEP_DECIDE,  /* compare with the configuration */
    STEP_ADD,     /* in place of old_id, if there is one */
    STEP_SWAP,    /* demote replaced_id, and make the standby a spare */
    STEP_CONNECT, /* wait until it is connected */
    STEP_CATCH_UP,
    STEP_PROMOTE,
    STEP_LAST_BLOCK, /* a leader that gives up its vote finishes its block first */
    STEP_DEMOTE,
    STEP_REMOVE,
};

struct member_job {
    enum member_step step;
    bool is_repair;      /* no operator asked for it */
    uint64_t request_id; /* 0: nobody waits for the answer */
    struct msg_member_op op;
    uint64_t term;      /* in which this server leads; 0 before STEP_DECIDE */
    uint64_t target_id; /* raft ids */
    uint64_t old_id;
    uint64_t replaced_id;
    struct member added;
    uint64_t connected_ms;    /* when the job last did not wait for a connection to the server */
    uint64_t quorum_check_ms; /* when check_quorum began to wait; 0: it does not */
    uint64_t block_due_ms;    /* when STEP_LAST_BLOCK stops waiting; 0: it has not begun */
};

struct member_changes {
    struct last_blocks *last_blocks;
    struct member_job jobs[MEMBER_OPS_MAX]; /* the first one runs */
    unsigned count;
    uint64_t next_poll_ns;
    /* Of the first job: */
    struct peer_probe *probe;
    struct core *probe_core; /* For the callback of the probe, which has only one context pointer. */
    struct log_wait change;  /* submitted, but not committed yet */
    bool is_committed;       /* the change was committed */
    char text[TEXT_SIZE];    /* why it failed */
};

/* Handles MEMBER_OP from rpcd; answers later, or at once if it refuses the request. */
void member_changes_request(struct core *core, struct member_changes *changes, const struct chan_msg *msg);
/* Begins a change that the leader has decided on itself. No other job may run. raft_id: of the server to add.
 * replaced_id: the member whose vote that server, a standby, takes; 0: none. */
void member_changes_start_repair(struct member_changes *changes, const struct msg_member_op *op, uint64_t raft_id,
                                 uint64_t replaced_id);
/* rpcd is gone: the running job goes on without an answer, and the waiting ones are dropped. */
void member_changes_drop_callers(struct member_changes *changes);
void member_changes_on_view(struct core *core, struct member_changes *changes);
void member_changes_tick(struct core *core, struct member_changes *changes, uint64_t now_ns);
uint64_t member_changes_deadline_ns(const struct member_changes *changes); /* UINT64_MAX: none */

#endif
