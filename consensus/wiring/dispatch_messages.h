/* The consensus worker's two channels, to the supervisor and to the current rpcd. Each incoming message is passed to
 * its handler. */
#ifndef OC_CONSENSUS_WIRING_DISPATCH_MESSAGES_H
#define OC_CONSENSUS_WIRING_DISPATCH_MESSAGES_H

#include "shared/ipc/chan.h"

struct node;
struct channels;

/* Opens the channel to the supervisor. Returns NULL if out of memory. */
struct channels *channels_new(struct node *n);
void channels_free(struct channels *l); /* Accepts NULL. The socket to the supervisor stays open until worker_close. */
/* Sends or queues a message, or drops it if the queue is full. If a reply is dropped, the supervisor's request times
 * out. Dropped state updates are sent again when the supervisor's next message arrives. */
void channels_send_supervisor(struct channels *l, enum msg_type type, uint64_t request_id, const void *body, int fd);
bool channels_have_rpcd(const struct channels *l);
/* Sends or queues a message to rpcd, or drops it if the queue is full or no rpcd is connected. */
void channels_send_rpcd(struct channels *l, enum msg_type type, uint64_t request_id, const void *body, int fd);

#endif
