/* The versions that a member's clients state. They are only shown to operators, and no decision depends on them. */
#ifndef OC_SHARED_PROTO_CLIENT_VERSIONS_H
#define OC_SHARED_PROTO_CLIENT_VERSIONS_H

#include <stddef.h>
#include <string.h>

/* Each is "" until the client has told it, and keeps its last value while the client is down. */
struct client_versions {
    char consensus[64]; /* The result of optimism_version. */
    char execution[96]; /* The result of web3_clientVersion. */
};

/* Leaves only characters that need no escaping in a terminal, a JSON string or the label of a metric. */
static inline void client_version_sanitize(char *text, size_t size)
{
    text[size - 1] = '\0';
    for (; *text != '\0'; text++)
        if (*text < ' ' || *text > '~' || strchr("\"\\<>", *text) != NULL)
            *text = '?';
}

/* Makes the versions safe to use if they come from a client, another process or another member. */
static inline void client_versions_sanitize(struct client_versions *v)
{
    client_version_sanitize(v->consensus, sizeof v->consensus);
    client_version_sanitize(v->execution, sizeof v->execution);
}

#endif
