/* Pure: the decisions of a rolling restart. rolling_restart.c makes the calls. */
#ifndef OC_RPCD_CTL_CLUSTER_ROLLING_PLAN_H
#define OC_RPCD_CTL_CLUSTER_ROLLING_PLAN_H

#include "rpcd/ctl/preflight.h"
#include "shared/proto/chain_facts.h"

/* An op-node that has exited this often by itself will not come back. */
#define ROLLING_EXITS_MAX 3
/* Its conductor samples op-node's head, and a follower may lack the newest block. */
#define ROLLING_LAG_MAX_BLOCKS 2

enum rolling_state {
    ROLLING_PENDING,
    ROLLING_BEGUN, /* restarted, but not seen ready yet */
    ROLLING_DONE,
    ROLLING_SKIPPED,   /* down or not ready */
    ROLLING_UNMANAGED, /* a witness, or another program runs its op-node */
};

struct rolling_member {
    const char *name;
    enum rolling_state state;
    bool is_ready;                /* by its own word, before the start */
    char why[PREFLIGHT_WHY_SIZE]; /* of the last two states */
};

struct rolling_plan {
    unsigned count;
    struct rolling_member members[CLUSTER_SERVERS_MAX + 1];
    const char *first_leader;
    const char *verified; /* the member that has led through the grace period; NULL: none */
};

enum rolling_action {
    ROLLING_FINISH,
    ROLLING_WAIT,     /* for `why` to end */
    ROLLING_RESTART,  /* `member` */
    ROLLING_TRANSFER, /* to `member`, which must then prove itself */
    ROLLING_VERIFY,   /* `member` leads already */
};

struct rolling_step {
    enum rolling_action action;
    unsigned member;
    unsigned not_restarted; /* of a transfer or a proof: who leads again if it fails */
    char why[PREFLIGHT_WHY_SIZE];
};

enum rolling_result { ROLLING_GOOD, ROLLING_NOT_YET, ROLLING_BAD };

/* Sets the state of a member from its own status. */
void rolling_classify(struct rolling_member *m, const struct conductor_status *own);
/* Whether another voter could sequence during each restart. If not, ret_why gets the cause and the next step. */
bool rolling_can_finish(const struct rolling_plan *plan, const struct conductor_status *status,
                        char ret_why[PREFLIGHT_WHY_SIZE]);
/* `status` is that of the leader, if there is one. */
struct rolling_step rolling_choose(const struct rolling_plan *plan, const struct conductor_status *status);

/* Counts the processes of the managed op-node. 0: there is none. */
uint64_t rolling_incarnation(const struct conductor_status *own);
/* Whether a member has a newer op-node than `incarnation`, which is checked and at the head.  */
enum rolling_result rolling_check_restarted(const struct conductor_status *own, uint64_t incarnation,
                                            char ret_why[PREFLIGHT_WHY_SIZE]);

/* The grace period of a new leader. */
struct rolling_grace {
    const char *leader, *not_restarted;
    uint64_t grace_ms, stall_ms;
    /* Start these at zero. */
    uint64_t term, incarnation, head;
    uint64_t last_block;  /* the last block of the grace period */
    uint64_t progress_ms; /* when the head last rose */
};

/* now_ms counts from the start of the grace period. */
enum rolling_result rolling_check_grace(struct rolling_grace *p, const struct conductor_status *status, uint64_t now_ms,
                                        char ret_why[PREFLIGHT_WHY_SIZE]);

#endif
