/* Finds the parts of a PEM file that OpenSSL skips without an error, because it takes them for comments. They are
 * reported and not repaired, so that an upgrade never trusts a CA that the earlier release ignored. */
#ifndef OC_SHARED_PEM_SKIPPED_BLOCKS_H
#define OC_SHARED_PEM_SKIPPED_BLOCKS_H

#include <stddef.h>

/* Returns why a certificate or key in `text` is not read, or NULL. The result is a string literal that continues a
 * sentence whose subject is the file. */
const char *pem_find_skipped_block(const char *text, size_t len);

#endif
