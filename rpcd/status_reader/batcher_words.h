/* Puts the state of op-batcher into words, for the findings, conductorctl and the status page. */
#ifndef OC_RPCD_STATUS_READER_BATCHER_WORDS_H
#define OC_RPCD_STATUS_READER_BATCHER_WORDS_H

#include "rpcd/status_reader/conductor_status.h"

#define BATCHER_LINE_SIZE 512

/* Says what a candidate does or could do, such as "runs it" or "ready". */
const char *batcher_words_candidate(const struct member_status *m);
/* Appends the state and the place, such as "running on seq-2". */
void batcher_words_add_state(const struct conductor_status *s, char *buf, size_t size);
/* Appends the balance and for how long it lasts. The funds must be known. */
void batcher_words_add_funds(const struct status_batcher *b, char *buf, size_t size);
/* Writes the state, the last batch and the funds in one line, which is "" if the cluster knows of no op-batcher. */
void batcher_words_summarize(const struct conductor_status *s, char ret[BATCHER_LINE_SIZE]);

#endif
