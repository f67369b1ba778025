/* The secrets in op-node's command and environment. op-node logs some of them outside of URLs: it prints a misspelt
 * variable with its value, and a provider's error may repeat the key. Pure. */
#ifndef OC_SUPERVISOR_OUTPUT_KNOWN_SECRETS_H
#define OC_SUPERVISOR_OUTPUT_KNOWN_SECRETS_H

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

/* Adds what looks secret in a list of arguments or variables, which ends with NULL. The list may be NULL. */
void known_secrets_find(struct known_secrets *k, char *const entries[]);

/* Writes 'x' over each of them. */
void known_secrets_cover(const struct known_secrets *k, char *line, size_t len);

#endif
