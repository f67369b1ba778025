/* Takes the certificates for TLS from the supervisor, at the start and when they have changed. */
#ifndef OC_CONSENSUS_LOAD_CERTIFICATES_H
#define OC_CONSENSUS_LOAD_CERTIFICATES_H

#include "consensus/node.h"

/* Uses the certificates of the configuration. Returns 0, or -1 if they are wrong; it logs why. */
int certificates_load_first(struct node *n);

/* Handles MSG_CERTIFICATES. Answers later, and keeps the old ones if the new ones are wrong. Returns 0 or OC_EPROTO. */
int certificates_load_new(struct node *n, const struct chan_msg *msg);

#endif
