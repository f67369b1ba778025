/* Dispatches the messages that rpcd receives from the supervisor and from consensus. */
#ifndef OC_RPCD_WIRING_DISPATCH_MESSAGES_H
#define OC_RPCD_WIRING_DISPATCH_MESSAGES_H

#include "rpcd/core/channels.h"

extern const struct channel_handlers dispatch_handlers;

#endif
