/* Where op-node stands. Consensus judges that (enum placement). This keeps what it needs to know, and since when it is
 * so. It only observes: decide/course.h says what follows. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_OP_NODE_PLACE_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_OP_NODE_PLACE_H

#include "shared/shm/page_contents.h"

struct place {
    enum placement placement;
    uint64_t since_ns;
    struct block_id went_back, went_back_from; /* see msg_self_record */
    uint64_t went_back_ns;
    struct block_id l1_at_back; /* op-node's L1 head at that time */
    struct block_id began_on;   /* its L1 head when its sequencer last began anew: a reset or a start does that … */
    uint64_t began_ns;          /* … and when */
};

/* op-node has gone back from h->left_head to h->left_for. */
void place_note_back(struct place *p, const struct msg_health *h, uint64_t now_ns);
/* The sequencer was started on this L1 head. */
void place_note_start(struct place *p, const struct block_id *l1_head, uint64_t now_ns);
/* Call it before each decision. */
void place_update(struct place *p, const struct msg_health *h, const struct page_consensus *page, uint64_t now_ns);

/* Whether the sequencer has begun anew on op-node's present L1 head. */
bool place_builds_anew(const struct place *p, const struct msg_health *h);
/* Fills in the facts about op-node that consensus needs. */
void place_report(const struct place *p, const struct msg_health *h, struct msg_self_record *record);

#endif
