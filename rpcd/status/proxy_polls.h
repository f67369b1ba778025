/* Finds the sequencers that the operator's load balancer does not list. The function is pure. */
#ifndef OC_RPCD_STATUS_PROXY_POLLS_H
#define OC_RPCD_STATUS_PROXY_POLLS_H

#include "shared/shm/page_contents.h"

/* Returns whether the member can lead, and nothing polls its GET /leader although that of another voter is polled. */
bool proxy_polls_omit(const struct page_consensus *c, const struct page_server *member);

#endif
