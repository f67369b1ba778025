/* Builds the environments of the workers and of op-node. */
#include "supervisor/process/child_environment.h"

#include "shared/base/err.h"
#include "shared/base/invariant.h"
#include "shared/clients/client_kinds.h"
#include "supervisor/config/env.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ADDED_PER_CLIENT 4
#define ADDED_MAX ((size_t)ADDED_PER_CLIENT * CLIENT_KIND_COUNT)
/* The space for the variables that are added for one kind of client, not counting the conductor's URL. */
#define ADDED_BYTES 256
#define CONDUCTORS_VARIABLES                                                                                           \
    "NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID", "LISTEN_FDS", "LISTEN_PID", "LISTEN_FDNAMES", "OP_CONDUCTOR_*"

/* Returns whether the name of the entry "NAME=VALUE" is in `keys`. A key that ends with '*' matches as a prefix. */
static bool key_is_in(const char *entry, const char *const *keys)
{
    for (; *keys; keys++) {
        size_t len = strcspn(*keys, "*");
        if (strncmp(entry, *keys, len) == 0 && ((*keys)[len] == '*' || entry[len] == '='))
            return true;
    }
    return false;
}

static size_t count_entries(char *const envp[])
{
    size_t n = 0;
    while (envp[n] != NULL)
        n++;
    return n;
}

/* Returns a new array with those entries of `envp` whose name is in `keys` (if `listed` is true) or is not in `keys`
 * (if `listed` is false). The same allocation has space for ADDED_MAX more entries, and for `bytes` of their text at
 * *ret_text. */
static char **pick_entries(char *const envp[], const char *const *keys, bool listed, size_t bytes, char **ret_text)
{
    size_t capacity = count_entries(envp) + ADDED_MAX + 1;
    char **env = calloc(1, capacity * sizeof *env + bytes);
    if (env == NULL)
        return NULL;
    *ret_text = (char *)(env + capacity);
    for (size_t n = 0; *envp != NULL; envp++)
        if (key_is_in(*envp, keys) == listed)
            env[n++] = *envp;
    return env;
}

char **child_environment_build_worker(char *const envp[])
{
    static const char *const wanted[] = {
        "PATH",
        "LANG",
        "LC_*",
        "TZ",
        "TMPDIR",
        "SSL_CERT_FILE",
        "SSL_CERT_DIR",
        "MALLOC_*",
        "GLIBC_TUNABLES",
        "ASAN_OPTIONS",
        "UBSAN_OPTIONS",
        "LSAN_OPTIONS",
        "TSAN_OPTIONS",
        "LLVM_PROFILE*",
        "GCOV_*",
        "OPENSSL_CONF",
        NULL,
    };
    char *text;

    return pick_entries(envp, wanted, true, 0, &text);
}

/* Adds "key=value" to `env`, storing the string at `text`. A value that the operator has set is replaced only if
 * `is_forced`. Returns where the next string can be stored. */
static char *add_entry(char **env, char *text, const char *key, const char *value, bool is_forced)
{
    if (key == NULL || value == NULL || (!is_forced && env_find(env, key) != NULL))
        return text;
    char **out = env;
    for (; *env != NULL; env++)
        if (!key_is_in(*env, (const char *const[]){key, NULL}))
            *out++ = *env;
    out[0] = text;
    out[1] = NULL;
    return text + sprintf(text, "%s=%s", key, value) + 1;
}

/* Each supported consensus client has its own names for the variables that make it start stopped and use the conductor.
 * The variables of all clients are set, because the kind of client is detected only once it runs. A client that had
 * started without its variables could by then be sequencing without the conductor. */
char **child_environment_build_node(char *const envp[], const char *rpc_url, bool json_log)
{
    static const char *const unwanted[] = {CONDUCTORS_VARIABLES, "OP_BATCHER_*", NULL};
    char *text;
    const size_t url_bytes = rpc_url != NULL ? strlen(rpc_url) : 0;
    char **env = pick_entries(envp, unwanted, false, CLIENT_KIND_COUNT * (url_bytes + ADDED_BYTES), &text);
    for (unsigned kind = 0; env != NULL && kind < CLIENT_KIND_COUNT; kind++) {
        const struct client *client = client_of(kind);
        text = add_entry(env, text, client->stopped_variable, "true", true);
        text = add_entry(env, text, client->enabled_variable, rpc_url != NULL ? "true" : NULL, false);
        text = add_entry(env, text, client->conductor_variable, rpc_url, false);
        text = add_entry(env, text, client->log_format_variable, json_log ? "json" : NULL, false);
    }
    return env;
}

char **child_environment_build_batcher(char *const envp[], const struct default_variable *defaults, size_t count,
                                       char *entry)
{
    const char *const unwanted[] = {CONDUCTORS_VARIABLES,
                                    "OP_NODE_*",
                                    "KONA_*",
                                    "BASE_NODE_*",
                                    entry != NULL ? "OP_BATCHER_MAX_CHANNEL_DURATION" : NULL,
                                    NULL};
    char *text;
    size_t bytes = 0;
    INVARIANT(count < ADDED_MAX, "the added variables fit", LOG_U("count", count));
    for (const struct default_variable *d = defaults; d < defaults + count; d++)
        bytes += d->value != NULL ? strlen(d->name) + strlen(d->value) + 2 : 0;
    char **env = pick_entries(envp, unwanted, false, bytes, &text);
    if (env == NULL)
        return NULL;
    env[count_entries(env)] = entry;
    for (const struct default_variable *d = defaults; d < defaults + count; d++) {
        const char *given = env_find(env, d->name);
        text = add_entry(env, text, d->name, d->value, given == NULL || *given == '\0');
    }
    return env;
}

int child_environment_check_node(char *const envp[], char *error, size_t error_size)
{
    const char *saved = env_find(envp, CLIENT_SAVED_STATE_VARIABLE);
    if (saved == NULL || saved[0] == '\0')
        return 0;
    snprintf(error, error_size,
             "unset " CLIENT_SAVED_STATE_VARIABLE
             ": with it, op-node could start to sequence on its own, but a managed op-node "
             "must always start stopped");
    return OC_ESYNTAX;
}
