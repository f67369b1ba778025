/* Tells healthd, through the supervisor, what to look up: whether certain L1 origins of committed blocks are still on
 * L1, and which ancestor op-node's unsafe head has at a certain height. The answers return in this node's status
 * report, and are the evidence for moving the consensus head. */
#ifndef OC_CONSENSUS_REWIND_EVIDENCE_QUERY_H
#define OC_CONSENSUS_REWIND_EVIDENCE_QUERY_H

#include <stdint.h>

struct leader_view;
struct core;
struct rewind;

/* Builds the list of what healthd should look up (MSG_EVIDENCE_QUERY), and sends it if it differs from the last one
 * sent. */
void evidence_query_send(struct core *core, struct rewind *rewind, const struct leader_view *v, uint64_t now_ms);
/* Forgets the last query sent, so that the next one is sent even if it is the same. */
void evidence_query_forget(struct rewind *rewind);

#endif
