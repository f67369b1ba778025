/* Whether a leader hands over. It does so only to a voter that outranks it. Pure.
 *
 *   the leader                        hands over
 *   commits no blocks                 at once. If the transfer cannot succeed, it steps down
 *   is about to start its sequencer   at once
 *   commits blocks                    when the difference has lasted, and at the end of a block
 *   is drained                        at once; if it commits blocks, at the end of one
 */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_GIVE_WAY_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_GIVE_WAY_H

#include "shared/proto/wait_reason.h"
#include "supervisor/conductor/decide/ranking.h"

struct give_way_input {
    uint64_t now_ns;
    struct pace pace;
    enum ability ability;                /* of the leader */
    unsigned grounds;                    /* on which the best other voter outranks it; 0: none does */
    uint64_t outranked_ns[GROUND_COUNT]; /* since when */
    bool is_lost;                        /* see fitness_is_lost */
    bool is_drained;                     /* its ability is then MAYBE while it commits blocks */
    bool is_about_to_start;
    struct wait kept;     /* a reason to stay */
    unsigned transfers;   /* that have failed in a row … */
    uint64_t transfer_ns; /* … and when the last one did */
};

struct give_way {
    bool is_due;
    bool is_urgent;   /* no block is on its way, so none is waited for */
    const char *why;  /* for the log */
    struct wait wait; /* if it is outranked, but not due */
};

struct give_way give_way_judge(const struct give_way_input *in);

#endif
