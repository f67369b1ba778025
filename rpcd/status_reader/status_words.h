/* Puts the enumerated values of conductor_status into words. Text for people uses these, and never the JSON names of
 * status_names.h. status_page.js has the same words for the values that it displays itself. */
#ifndef OC_RPCD_STATUS_READER_STATUS_WORDS_H
#define OC_RPCD_STATUS_READER_STATUS_WORDS_H

#include "rpcd/status_reader/conductor_status.h"

/* Names the fault that a failing health check shows, such as "too few peers". */
const char *words_describe_check(enum health_reason check);
const char *words_describe_eligibility(enum eligibility eligibility);
const char *words_describe_endpoint(enum l1_endpoint state);
const char *words_describe_recovery(enum recovery_state state);
/* Returns the readiness reason of the member's last status report in a few words. If the member is merely "unhealthy"
 * or "down", the result names its most important failing check instead. */
const char *words_describe_member(const struct member_status *m);
/* Returns the same for the node that sent the status, which need not be a member. */
const char *words_describe_node(const struct conductor_status *s);
/* Returns the result of the last health check of the node that sent the status, with details if it has them. */
const char *words_describe_health(const struct conductor_status *s);
/* Appends the name and time of the next hard fork, which must exist, and which members are ready for it. */
void words_describe_next_fork(const struct conductor_status *s, char *buf, size_t size);

#define WORDS_BLOCKS_SIZE 112
#define WORDS_AWAITED_SIZE 240
/* Names some unsafe blocks, as in "the unsafe blocks 5 to 90". */
void words_describe_blocks(const struct block_tally *blocks, char ret_text[WORDS_BLOCKS_SIZE]);
/* Returns whether maintenance must wait for a member to fetch payloads. If so, ret_text says which. */
bool words_describe_awaited(const struct conductor_status *s, char ret_text[WORDS_AWAITED_SIZE]);

#endif
