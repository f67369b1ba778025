/* Tells the other processes of this machine the state of consensus: on the status page, and by the message LEADERSHIP.
 * The page is always updated before the message is sent. */
#ifndef OC_CONSENSUS_PUBLISH_STATUS_H
#define OC_CONSENSUS_PUBLISH_STATUS_H

#include "shared/proto/message_bodies.h"

struct node;

struct publisher {
    uint64_t page_ns;      /* when the page was last written */
    uint64_t beat_ns;      /* … or only its heartbeat */
    uint64_t lease_end_ms; /* as on the page */
    bool sent_once;
    struct msg_leadership sent;
};

void publish_page(struct node *n);
void publish_beat(struct node *n, uint64_t now_ns);
/* Sends LEADERSHIP if it was never sent, or if anything but the head has changed. */
void publish_leadership(struct node *n);
/* Makes the next publish_leadership send its message even if nothing has changed. */
void publish_forget_leadership(struct node *n);

#endif
