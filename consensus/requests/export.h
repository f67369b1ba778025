/* Hands out payloads in sealed memfds: for op-node the head and all payloads above a height (EXPORT),
 * and single payloads for readers (PAYLOAD_GET).
 */
#ifndef OC_CONSENSUS_REQUESTS_EXPORT_H
#define OC_CONSENSUS_REQUESTS_EXPORT_H

#include "consensus/requests/log_wait.h"
#include "shared/ipc/chan.h"

#define EXPORTS_IN_FLIGHT_MAX 4

struct node;

struct payload_export {
    struct log_wait wait; /* for a barrier. Must be first: `done` gets only this. */
    struct msg_export request;
    struct msg_export_result result;
    /* The copy, which may take many turns of the loop: */
    uint64_t next_turn_ns; /* 0: none is under way */
    int fd;
    uint64_t number;       /* of the block that is being copied … */
    size_t copied_bytes;   /* … and how much of it is done */
    uint64_t first_number; /* where to go on after the oldest block */
};

/* Handles EXPORT from the supervisor; answers after a barrier in this term. */
void export_request(struct node *n, const struct chan_msg *msg);
/* Goes on with large exports. */
void export_tick(struct node *n, uint64_t now_ns);
uint64_t export_deadline_ns(const struct node *n); /* UINT64_MAX: none */
/* Handles PAYLOAD_GET from rpcd; answers at once. */
void export_get_payload(struct node *n, const struct chan_msg *msg);

#endif
