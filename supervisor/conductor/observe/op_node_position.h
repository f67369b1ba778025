/* Where op-node stands. Consensus judges that (enum placement). This keeps what it needs to know, and since when it is
 * so. It only observes: decide/course.h says what follows. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_OP_NODE_POSITION_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_OP_NODE_POSITION_H

#include "shared/shm/page_contents.h"

struct op_node_position {
    enum head_position kind;
    uint64_t since_ns;
    struct block_id rewound_to, rewound_from; /* see msg_status_report */
    uint64_t rewound_ns;
    uint64_t l1_breaks, l1_jumps;      /* at that time: see msg_health */
    struct block_id l1_head;           /* at that time */
    bool is_repeated;                  /* it had gone back to that block on an earlier L1 head, too */
    struct block_id own_head_start_l1; /* op-node's L1 head when its sequencer was last started on its own head */
};

/* op-node has gone back from h->rewound_from to h->left_for. */
void position_note_rewind(struct op_node_position *p, const struct msg_health *h, uint64_t now_ns);
void position_forget_rewind(struct op_node_position *p);
/* Its sequencer was started on its own head, when it had that L1 head. */
void position_note_own_head_start(struct op_node_position *p, const struct block_id *l1_head);
/* Call it when op-node's head or the page may have changed. */
void position_update(struct op_node_position *p, const struct msg_health *h, const struct page_consensus *page,
                     uint64_t now_ns);

/* Whether the sequencer's block would be better evidence if op-node went back once more. Only a reset makes it forget
 * the L1 block that it wants to build on. */
bool position_is_rewind_outdated(const struct op_node_position *p, const struct msg_health *h);
/* Fills in the facts about op-node that consensus needs. */
void position_fill_report(const struct op_node_position *p, const struct msg_health *h,
                          struct msg_status_report *record);

#endif
