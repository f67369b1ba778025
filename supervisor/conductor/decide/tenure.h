/* What a node remembers of its own time as leader. Each node judges only itself, and tells the others. Pure.
 *
 * A node that had to give way is doubted for a while, twice as long after each failure in a row. If it had tried and
 * committed nothing, it also comes last for the rest of that standstill. So when no node can build, each tries once,
 * and the rounds get longer. */
#ifndef OC_SUPERVISOR_CONDUCTOR_DECIDE_TENURE_H
#define OC_SUPERVISOR_CONDUCTOR_DECIDE_TENURE_H

#include "supervisor/conductor/decide/ranking.h"

struct tenure {
    /* While it leads: */
    uint64_t begin_number;               /* the consensus head when it began */
    uint64_t allowed_ns;                 /* no block is due before this time */
    uint64_t needed_ns;                  /* when it last had a known reason to need time */
    uint64_t fed_ns;                     /* when op-node last took some of many blocks that it lacks */
    uint64_t batch_due_ns;               /* until when a batch that ends a stall of all may be on its way to op-node */
    bool has_started;                    /* its sequencer has run */
    bool gives_way;                      /* it has decided to hand over */
    enum ability tried_as;               /* it is late now, and looks that able. ABILITY_NONE: it is not late */
    unsigned grounds;                    /* on which another voter outranks it (enum ground) … */
    uint64_t outranked_ns[GROUND_COUNT]; /* … and since when */
    unsigned transfers;                  /* that have failed in a row … */
    uint64_t transfer_ns;                /* … when the last one did … */
    uint32_t failed_places;              /* … and their targets: a bit for each place on consensus's page */
    /* Afterwards: */
    unsigned failures; /* in a row */
    uint64_t failed_ns;
    enum ability failed_as; /* tried_as at that time */
    uint64_t stepped_down_ns;
};

/* What a leader has found in one look at itself and the others. */
struct tenure_look {
    bool is_excused;   /* no block can be expected of it now, for a reason that another leader would have, too */
    bool is_held_back; /* as all others are, by the limit on the safe lag */
    bool needs_time;
    bool sequences;
    bool has_succeeded; /* it has committed a row of blocks, and they are not old */
    enum ability tried_as;
    unsigned grounds;
};

/* is_named: an operator has chosen this node, which overrides its failures. */
void tenure_begin(struct tenure *t, uint64_t head_number, bool is_named, uint64_t now_ns);
void tenure_end(struct tenure *t, uint64_t now_ns);
void tenure_take_look(struct tenure *t, const struct tenure_look *look, uint64_t now_ns);
/* The time until the next block counts from then, for a reason that is not this node's fault. */
void tenure_allow(struct tenure *t, uint64_t from_ns);
void tenure_note_resume(struct tenure *t, uint64_t now_ns);
/* Consensus has given blocks up. Who failed on the old head may do well on this one. */
void tenure_note_rewind(struct tenure *t, uint64_t now_ns);
/* op-node was restarted, or passes a check again. What made this node fail may be gone. */
void tenure_note_repair(struct tenure *t);
void tenure_note_fed(struct tenure *t, uint64_t now_ns);
void tenure_note_giving_way(struct tenure *t, bool gives_way);
/* place: of the target on consensus's page; CLUSTER_SERVERS_MAX: not known. */
void tenure_note_failed_transfer(struct tenure *t, unsigned place, uint64_t now_ns);
void tenure_note_step_down(struct tenure *t, uint64_t now_ns);

/* steady_ns in these: when the chain has last had a row of blocks. */
unsigned tenure_count_failures(const struct tenure *t, uint64_t steady_ns, uint64_t now_ns);
bool tenure_is_doubted(const struct tenure *t, uint64_t now_ns);
/* Stepping down helps if this node's links are at fault. If it leads again soon after, the others could do no better,
 * and it only repeats the transfer. */
bool tenure_may_step_down(const struct tenure *t, uint64_t now_ns);
/* Lowers how able a node looks by what it has shown. */
enum ability tenure_judge(const struct tenure *t, enum ability looks, uint64_t steady_ns, uint64_t now_ns);

#endif
