/* Publishes the state of consensus to the conductor's other processes, on the shared page and in MSG_LEADERSHIP. The
 * page is always updated before the message is sent. */
#ifndef OC_CONSENSUS_WIRING_PUBLISH_STATUS_H
#define OC_CONSENSUS_WIRING_PUBLISH_STATUS_H

#include "shared/proto/messages_supervisor_consensus.h"

struct node;

struct publisher {
    uint64_t page_ns;      /* When the whole page was last written. */
    uint64_t beat_ns;      /* When the page or its heartbeat was last written. */
    uint64_t lease_end_ms; /* The end of the leader lease that the page shows. */
    bool sent_once;
    struct msg_leadership sent;
};

void publish_page(struct node *n);
void publish_beat(struct node *n, uint64_t now_ns);
/* Sends MSG_LEADERSHIP if it was never sent, or if any field but the head has changed. */
void publish_leadership(struct node *n);
/* Makes the next publish_leadership send its message even if nothing has changed. */
void publish_forget_leadership(struct node *n);

#endif
