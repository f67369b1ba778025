/* Redacts specific secrets that the conductor has passed to another program, which may print them outside of any URL.
 * For example, op-node logs a misspelt environment variable with its value, and an L1 provider's error message may
 * contain the API key. The functions are pure. */
#ifndef OC_SHARED_BASE_KNOWN_SECRETS_H
#define OC_SHARED_BASE_KNOWN_SECRETS_H

#include <stddef.h>

#define KNOWN_SECRETS_MAX 64

struct known_secrets {
    unsigned count;
    struct known_secret {
        const char *text; /* Points into the caller's string, which must outlive this struct. */
        size_t len;
    } all[KNOWN_SECRETS_MAX];
};

void known_secrets_add(struct known_secrets *k, const char *text, size_t len);

/* Adds the URL's password and everything in its path or query that looks like an API key. Short strings are skipped,
 * because they could also match ordinary words. */
void known_secrets_find_in_url(struct known_secrets *k, const char *url);

/* Adds everything that looks like a secret in a NULL-terminated list of command-line arguments or environment
 * variables. `entries` may be NULL. */
void known_secrets_find(struct known_secrets *k, char *const entries[]);

/* Overwrites each occurrence of a known secret in `line` with 'x' characters. */
void known_secrets_redact(const struct known_secrets *k, char *line, size_t len);

#endif
