/* Tracks the position of op-node's unsafe head relative to the committed chain (enum head_position), and op-node's last
 * rewind. The consensus worker computes the position from this node's status report. decide/recovery_action.h chooses
 * what to do about it. The functions change only their output arguments. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_OP_NODE_POSITION_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_OP_NODE_POSITION_H

#include "shared/shm/page_contents.h"

struct op_node_position {
    enum head_position kind;
    uint64_t since_ns;
    uint64_t orphaned_ns; /* Since when op-node has been on orphaned blocks, or 0 if it has left them. */
    /* The heads after and before op-node's last rewind, or all zero once that rewind is no longer evidence. */
    struct block_id rewound_to, rewound_from;
    uint64_t rewound_ns;
    /* Two counters of the health report, as of op-node's last rewind. The first counts the reorgs of op-node's L1 head.
     * The second also counts the times that this head skipped blocks. */
    uint64_t l1_reorg_count, l1_discontinuity_count;
    struct block_id l1_head; /* op-node's L1 head at the last rewind. */
    bool is_repeated;        /* op-node had already rewound to the same block under an earlier L1 head. */
    /* op-node's L1 head when the sequencer was last started on op-node's own head. */
    struct block_id own_head_start_l1;
};

/* Notes that op-node has rewound from h->rewound_from to h->rewound_to. */
void position_note_rewind(struct op_node_position *p, const struct msg_health *h, uint64_t now_ns);
void position_forget_rewind(struct op_node_position *p);
/* Notes that the sequencer was started on op-node's own head, at a time when op-node's L1 head was `l1_head`. */
void position_note_own_head_start(struct op_node_position *p, const struct block_id *l1_head);
/* Updates p->kind, the position of op-node's head relative to the committed chain. Call this whenever that head or the
 * consensus worker's page may have changed. */
void position_update(struct op_node_position *p, const struct msg_health *h, const struct page_consensus *page,
                     uint64_t now_ns);

/* Returns whether a second rewind of op-node would be better evidence of an L1 reorg than the last one. op-node chooses
 * its next L1 origin afresh only when it rewinds, so a rewind reflects its view of L1 at that time. A new rewind is
 * better if op-node's L1 head has since reorged or skipped blocks. Any other new L1 head is enough too, unless the last
 * rewind already repeated an earlier one. */
bool position_is_rewind_outdated(const struct op_node_position *p, const struct msg_health *h);
/* Fills in the parts of the status report from which consensus computes the position of op-node's head (enum
 * head_position) and the evidence of an L1 reorg. */
void position_fill_report(const struct op_node_position *p, const struct msg_health *h,
                          struct msg_status_report *report);

#endif
