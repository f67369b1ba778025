/* The payloads that come with a TAKEOVER or ADOPT command: a sealed memfd with payload records. Each record follows its
 * length (uint64_t). */
#ifndef OC_HEALTHD_COMMANDS_PAYLOADS_H
#define OC_HEALTHD_COMMANDS_PAYLOADS_H

#include "shared/payload/record.h"

#include <stddef.h>
#include <stdint.h>

/* Far more than consensus keeps. */
#define PAYLOADS_MAX 65536

struct payloads;

/* Maps the memfd, and checks that it has exactly `count` valid records, each the child of the one before. The caller
 * keeps the fd. Returns 0, or a negative code with the error message in ret_text. */
int payloads_open(int fd, uint64_t count, struct payloads **ret, char *ret_text, size_t text_size);
void payloads_close(struct payloads *r); /* accepts NULL */

size_t payloads_count(const struct payloads *r); /* 0 for NULL */
const struct payload_view *payloads_get(const struct payloads *r, size_t i);

#endif
