/* Serves the calls that other members pass on (conductor_onMember). */
#ifndef OC_RPCD_METHODS_SERVE_FORWARDED_CALL_H
#define OC_RPCD_METHODS_SERVE_FORWARDED_CALL_H

#include "shared/ipc/chan.h"

struct rpcd;

/* Handles SERVE. Returns 0 or OC_EPROTO. */
int serve_forwarded_call(struct rpcd *app, const struct chan_msg *msg);

#endif
