/* The receiving side of conductor_onMember: verifies and runs the calls that other members forward. forward_call.c
 * describes the whole path. */
#ifndef OC_RPCD_METHODS_SERVE_FORWARDED_CALL_H
#define OC_RPCD_METHODS_SERVE_FORWARDED_CALL_H

#include "shared/ipc/chan.h"

struct rpcd;

/* Queues the forwarded call in a MSG_SERVE from consensus. Returns 0, or OC_EPROTO if the message is malformed. */
int serve_forwarded_call(struct rpcd *app, const struct chan_msg *msg);

#endif
