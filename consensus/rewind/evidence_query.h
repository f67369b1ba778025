/* Tells healthd, through the supervisor, which L1 origins to look up on L1, and at which height to look up the ancestor
 * of op-node's unsafe head. The answers return in this node's status report, and are the evidence for moving the
 * consensus head. */
#ifndef OC_CONSENSUS_REWIND_EVIDENCE_QUERY_H
#define OC_CONSENSUS_REWIND_EVIDENCE_QUERY_H

#include <stdint.h>

struct leader_view;
struct core;
struct rewind;

/* Builds the query, and sends it if it differs from the last one sent. */
void evidence_query_send(struct core *core, struct rewind *rewind, const struct leader_view *v, uint64_t now_ms);
/* Forgets the last query sent, so that the next one is sent even if it is the same. */
void evidence_query_forget(struct rewind *rewind);

#endif
