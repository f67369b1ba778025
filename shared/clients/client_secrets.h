/* The flags of the consensus clients whose values are secret or may be, and the variables that can replace them. */
#ifndef OC_SHARED_CLIENTS_CLIENT_SECRETS_H
#define OC_SHARED_CLIENTS_CLIENT_SECRETS_H

#include "shared/clients/client_kinds.h"

enum secret_form {
    SECRET_FORM_KEY, /* Every value is a secret. */
    SECRET_FORM_URL, /* A value is a secret if it has more than a scheme, a host and a port. */
};

struct client_secret {
    const char *flag, *alias; /* The names have no dashes in front. `alias` may be NULL. */
    enum secret_form form;
    bool is_list; /* op-node collects the values of a repeated flag, and splits the variable at commas. */
    const char *variable[CLIENT_KIND_COUNT]; /* It is NULL for a client that lacks the flag. */
};

#define CLIENT_SECRET_COUNT 12
extern const struct client_secret client_secrets[CLIENT_SECRET_COUNT];

/* op-batcher parses its flags with op-node's library, so its variables stand in the place of op-node's. */
#define BATCHER_SECRET_COUNT 5
extern const struct client_secret batcher_secrets[BATCHER_SECRET_COUNT];

#endif
