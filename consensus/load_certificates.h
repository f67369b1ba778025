/* Loads the mTLS certificates that the supervisor sends, at startup and after a reload. */
#ifndef OC_CONSENSUS_LOAD_CERTIFICATES_H
#define OC_CONSENSUS_LOAD_CERTIFICATES_H

#include "consensus/node.h"

/* Installs the certificates that the worker was started with. Returns 0, or logs the reason and returns -1. */
int certificates_load_first(struct node *n);

/* Handles MSG_CERTIFICATES, and replies after parsing. If the new certificates are rejected, the old ones stay in use.
 * Returns 0 or OC_EPROTO. */
int certificates_load_new(struct node *n, const struct chan_msg *msg);

#endif
