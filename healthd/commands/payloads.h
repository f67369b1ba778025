/* Reads the payloads that the supervisor attaches to a replay command. They arrive in a sealed memfd, in which each
 * payload record is preceded by its length as a uint64_t. */
#ifndef OC_HEALTHD_COMMANDS_PAYLOADS_H
#define OC_HEALTHD_COMMANDS_PAYLOADS_H

#include "shared/payload/record.h"

#include <stddef.h>
#include <stdint.h>

/* A sanity limit, far above the number of payloads that consensus exports for one command. */
#define PAYLOADS_MAX 65536

struct payloads;

/* Maps the memfd, and checks that it has exactly `count` valid records, each the child of the one before. The caller
 * still owns `fd`. Returns 0, or a negative code with the error message in ret_text. */
int payloads_open(int fd, uint64_t count, struct payloads **ret, char *ret_text, size_t text_size);
void payloads_close(struct payloads *r); /* Accepts NULL. */

size_t payloads_count(const struct payloads *r); /* Returns 0 if `r` is NULL. */
const struct payload_view *payloads_get(const struct payloads *r, size_t i);

#endif
