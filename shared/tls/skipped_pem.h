/* Finds the parts of a PEM file that OpenSSL skips without an error, because it takes them for comments. They are
 * reported and not repaired, so that an upgrade never trusts a CA that the earlier release ignored. */
#ifndef OC_SHARED_TLS_SKIPPED_PEM_H
#define OC_SHARED_TLS_SKIPPED_PEM_H

#include <stdbool.h>
#include <stddef.h>

/* Returns why a certificate or key in `text` is not read, or NULL. The result is a string literal that continues a
 * sentence whose subject is the file. */
const char *pem_find_skipped_block(const char *text, size_t len);
/* Logs that reason for the file of `flag`, and returns whether there is one. */
bool pem_warn_of_skipped_block(const char *flag, const char *text, size_t len);

#endif
