/* What healthd knows about the client behind --node.rpc: its kind, and what keeps it from taking blocks. Pure. */
#ifndef OC_HEALTHD_CHECKS_CLIENT_WATCH_H
#define OC_HEALTHD_CHECKS_CLIENT_WATCH_H

#include "healthd/rpc/node_status.h"

/* op-node finds its head within this time after its start, unless it waits for a block. */
#define CLIENT_BLANK_MS 1000
/* If it has none after this time, no block has come that it could take. */
#define CLIENT_NO_HEAD_MS 5000
/* A status that takes longer is not answered from memory. */
#define CLIENT_SLOW_STATUS_MS 100

struct client_watch {
    bool has_had_head;               /* this process of op-node. A status without one then means that it resets */
    uint64_t blank_ns;               /* since when it answers without ever having had one; 0: it does not */
    uint64_t el_number, el_lacks_ns; /* the execution client's head, and since when it has lacked blocks there */
    uint64_t status_ms;              /* how long the last status took */
    uint64_t contact_ns;             /* the last answer, or the end of the last full check without one */
};

/* A full check in which op-node answered no call. */
struct unanswered_check {
    uint64_t begun_ns, timeout_ms;
    bool is_evidence; /* the calls timed out or were refused, so it was not healthd that failed */
};

/* Another process may answer from now on. */
void client_watch_note_possible_restart(struct client_watch *w);

/* Puts the execution client's head into a status that has none, where that is known to be op-node's head, too. */
void client_watch_fill_status(const struct client_report *r, const struct block_id *el_head, uint64_t el_timestamp,
                              struct node_status *status);
/* status: as op-node gave it. */
void client_watch_note_status(struct client_watch *w, const struct node_status *status, uint64_t now_ns,
                              struct client_report *r);
/* At a full check. el_number: UINT64_MAX if not known. el_lacks: see check_lost_blocks. */
void client_watch_note_el(struct client_watch *w, uint64_t el_number, bool el_lacks, uint64_t now_ns,
                          struct client_report *r);
void client_watch_note_result(const struct msg_node_result *result, struct client_report *r);

void client_watch_note_answer(struct client_watch *w, uint64_t now_ns, struct client_report *r);
void client_watch_note_silence(struct client_watch *w, const struct unanswered_check *check, uint64_t now_ns,
                               struct client_report *r);

/* Whether more callers would only make op-node's status slower. */
bool client_watch_is_slow(const struct client_watch *w, const struct client_report *r);
/* How long to wait for a status, if a client that answers from memory gets usual_ms. */
uint64_t client_watch_timeout_ms(const struct client_watch *w, const struct client_report *r, uint64_t usual_ms);

#endif
