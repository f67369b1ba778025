/* The receiving side of conductor_onMember: verifies and runs the calls that other members forward. forward_call.c
 * describes the whole path. */
#ifndef OC_RPCD_METHODS_SERVE_FORWARDED_CALL_H
#define OC_RPCD_METHODS_SERVE_FORWARDED_CALL_H

#include "shared/ipc/chan.h"

struct rpcd;

/* Handles MSG_SERVE, in which consensus delivers a call that another member has forwarded, by queueing the call to be
 * run. Returns 0, or OC_EPROTO if the message is malformed. */
int serve_forwarded_call(struct rpcd *app, const struct chan_msg *msg);

#endif
