/* Secrets that we have given to another program, which may repeat them outside of URLs: op-node prints a misspelt
 * variable with its value, and a provider's error may repeat the key. Pure. */
#ifndef OC_SHARED_BASE_KNOWN_SECRETS_H
#define OC_SHARED_BASE_KNOWN_SECRETS_H

#include <stddef.h>

#define KNOWN_SECRETS_MAX 64

struct known_secrets {
    unsigned count;
    struct known_secret {
        const char *text; /* borrowed */
        size_t len;
    } all[KNOWN_SECRETS_MAX];
};

void known_secrets_add(struct known_secrets *k, const char *text, size_t len);

/* Adds a long password, and what looks like a key behind the host. No word of a sentence is that long. */
void known_secrets_find_in_url(struct known_secrets *k, const char *url);

/* Adds what looks secret in a list of arguments or variables, which ends with NULL. The list may be NULL. */
void known_secrets_find(struct known_secrets *k, char *const entries[]);

/* Writes 'x' over each of them. */
void known_secrets_redact(const struct known_secrets *k, char *line, size_t len);

#endif
