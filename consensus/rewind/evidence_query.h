/* Tells healthd, through the supervisor, which facts the judge needs (struct msg_question). */
#ifndef OC_CONSENSUS_REWIND_EVIDENCE_QUERY_H
#define OC_CONSENSUS_REWIND_EVIDENCE_QUERY_H

#include <stdint.h>

struct leader_view;
struct core;
struct rewind;

/* Sends the question if it has changed. */
void evidence_query_send(struct core *core, struct rewind *rewind, const struct leader_view *v, uint64_t now_ms);
/* Forgets the last query sent, so that the next one is sent even if it is the same. */
void evidence_query_forget(struct rewind *rewind);

#endif
