/* Tells healthd, through the supervisor, which facts the judge needs (struct msg_question). */
#ifndef OC_CONSENSUS_REWIND_EVIDENCE_QUERY_H
#define OC_CONSENSUS_REWIND_EVIDENCE_QUERY_H

#include <stdint.h>

struct leader_view;
struct node;

/* Sends the question if it has changed. */
void evidence_query_send(struct node *n, const struct leader_view *v, uint64_t now_ms);

#endif
