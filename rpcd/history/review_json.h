/* Words each line of a review, and encodes the result of conductor_clusterHistory. */
#ifndef OC_RPCD_HISTORY_REVIEW_JSON_H
#define OC_RPCD_HISTORY_REVIEW_JSON_H

#include "rpcd/history/history_verdict.h"
#include "rpcd/status/text_buffer.h"

/* Writes only the newest `max_lines` lines. The verdict covers all. */
void review_put_json(const struct review *r, uint64_t max_lines, struct text *out);

#endif
