/* Derives the client_report from op-node's responses: which blocks op-node needs, which fault keeps it from accepting
 * blocks, and how slow or unresponsive it is. This module does no I/O. */
#ifndef OC_HEALTHD_CHECKS_OP_NODE_FAULTS_H
#define OC_HEALTHD_CHECKS_OP_NODE_FAULTS_H

#include "healthd/rpc/node_status.h"
#include "shared/proto/messages_supervisor_healthd.h"

/* After its start, op-node reports a head within this time, unless it is waiting to receive a block. */
#define CLIENT_BLANK_MS 1000
/* If op-node has responded for this long without ever reporting a head, that is the fault CLIENT_FAULT_NO_HEAD. */
#define CLIENT_NO_HEAD_MS 5000
/* If optimism_syncStatus takes longer than this, the consensus client is assumed to query L1 for each such call. For a
 * client that is known to answer from memory, only the time beyond that of its other calls counts. */
#define CLIENT_SLOW_STATUS_MS 100

struct client_watch {
    bool has_had_head; /* This op-node process has reported a head, so a sync status without one means a reset. */
    uint64_t blank_ns; /* When op-node began to respond without a head. 0 once it has had one. */
    /* el_number is the execution client's head. el_lacks_ns is the time since which that head has not moved although
     * the execution client lacks blocks that no replay can supply. It is 0 if there is no such gap. */
    uint64_t el_number, el_lacks_ns;
    uint64_t status_ms; /* The duration of the last optimism_syncStatus call. */
    /* By how much that call has last outlasted the other calls of its round. A hang would have delayed those too. */
    uint64_t status_extra_ms;
    uint64_t contact_ns; /* The time of op-node's last response, or the end of the last unanswered full check. */
};

/* A full check in which op-node answered no call. */
struct unanswered_check {
    uint64_t begun_ns, timeout_ms;
    bool is_evidence; /* All calls timed out or were refused, so the fault is op-node's and not healthd's. */
};

/* Call this when op-node may have restarted. Its sync status may have no head both after a start and during a reset,
 * and the first case must not be mistaken for the second. */
void client_watch_note_possible_restart(struct client_watch *w);

/* If op-node's sync status has no head, fills in the execution client's head, provided that op-node is known to be on
 * that block. That is known for a client with QUIRK_OMITS_HEAD, and for any client that is still at the genesis block
 * and waits to receive a block. */
void client_watch_fill_status(const struct client_report *r, const struct block_id *el_head, uint64_t el_timestamp,
                              struct node_status *status);
/* Records whether op-node's status has a head, and clears r->fault if the status shows that the fault is over. Pass the
 * status as op-node sent it, before client_watch_fill_status has changed it. */
void client_watch_note_status(struct client_watch *w, const struct node_status *status, uint64_t now_ns,
                              struct client_report *r);
/* Updates r->needs_from, the first block that must be replayed to op-node, and the faults that missing blocks cause.
 * Call this after each full check. el_number is the execution client's head, or UINT64_MAX if unknown. el_lacks is true
 * if lost_blocks_judge has confirmed that the execution client has lost blocks. */
void client_watch_note_el(struct client_watch *w, uint64_t el_number, bool el_lacks, uint64_t now_ns,
                          struct client_report *r);
void client_watch_note_result(const struct msg_node_result *result, struct client_report *r);

void client_watch_note_answer(struct client_watch *w, uint64_t now_ns, struct client_report *r);
void client_watch_note_silence(struct client_watch *w, const struct unanswered_check *check, uint64_t now_ns,
                               struct client_report *r);

/* Returns true if op-node is slow to answer optimism_syncStatus. Additional calls of that method would then queue up
 * and delay each other. */
bool client_watch_is_slow(const struct client_watch *w, const struct client_report *r);
/* Returns the timeout for optimism_syncStatus, which is usual_ms unless the client is slow. */
uint64_t client_watch_timeout_ms(const struct client_watch *w, const struct client_report *r, uint64_t usual_ms);

#endif
