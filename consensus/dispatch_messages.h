/* The channels of this worker, to the supervisor and to the present rpcd. Passes each message to its handler. */
#ifndef OC_CONSENSUS_DISPATCH_MESSAGES_H
#define OC_CONSENSUS_DISPATCH_MESSAGES_H

#include "shared/ipc/chan.h"

struct node;
struct channels;

/* Opens the supervisor's channel. NULL: out of memory. */
struct channels *channels_new(struct node *n);
void channels_free(struct channels *l); /* accepts NULL; worker_close closes the supervisor's channel */
/* These send or queue a message. If the queue is full, the message is dropped. Its request then ends at
 * its deadline, and news for the supervisor is repeated when the supervisor runs again. */
void channels_send_supervisor(struct channels *l, enum msg_type type, uint64_t request_id, const void *body, int fd);
bool channels_have_rpcd(const struct channels *l);
/* Without an rpcd the message is dropped. */
void channels_send_rpcd(struct channels *l, enum msg_type type, uint64_t request_id, const void *body, int fd);

#endif
