#include "supervisor/config/node_exposure.h"

#include "shared/base/err.h"
#include "shared/base/redact.h"
#include "shared/base/url.h"
#include "shared/clients/client_secrets.h"
#include "supervisor/config/env.h"
#include "supervisor/config/options_internal.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ADDED_MAX ((size_t)CLIENT_SECRET_COUNT + CLIENT_KIND_COUNT)
/* The space for one added variable, not counting the values that come from the command. */
#define ADDED_BYTES (ENV_NAME_SIZE + sizeof(struct url_server))

/* Returns the client whose name the program has, perhaps followed by a version. Any other program counts as a start
 * script, which might drop variables or read its arguments, and yields CLIENT_UNKNOWN. */
static enum client_kind find_client(const char *program)
{
    const char *slash = strrchr(program, '/'), *name = slash != NULL ? slash + 1 : program;
    for (unsigned kind = CLIENT_OP_NODE; kind < CLIENT_KIND_COUNT; kind++) {
        const size_t len = strlen(client_of(kind)->name);
        if (strncmp(name, client_of(kind)->name, len) == 0 && name[len + strspn(name + len, "-_.v0123456789")] == '\0')
            return (enum client_kind)kind;
    }
    return CLIENT_UNKNOWN;
}

static bool is_name(const char *text, size_t len, const char *name)
{
    return name != NULL && strlen(name) == len && strncmp(text, name, len) == 0;
}

/* Returns how many words, 0 to 2, the flag of `secret` takes at `words`. Unless that is 0, sets its value. */
static unsigned match_flag(char *const *words, const struct client_secret *secret, const char **ret_value)
{
    const size_t dashes = strspn(words[0], "-");
    const char *name = words[0] + dashes;
    const size_t len = strcspn(name, "=");
    if (dashes == 0 || !(is_name(name, len, secret->flag) || is_name(name, len, secret->alias)))
        return 0;
    if (name[len] == '=') {
        *ret_value = name + len + 1;
        return 1;
    }
    *ret_value = words[1];
    return words[1] != NULL ? 2 : 0;
}

/* Returns whether the command has a secret in this flag, and a variable can take the flag's place. */
static bool can_move(char *const *argv, const struct client_secret *secret)
{
    const enum client_kind kind = find_client(argv[0]);
    unsigned count = 0;
    bool is_secret = secret->form == SECRET_FORM_KEY;
    for (char *const *word = argv + 1; *word != NULL; word++) {
        const char *value;
        if (match_flag(word, secret, &value) == 0)
            continue;
        count++;
        is_secret = is_secret || strcmp(REDACTED(SECRET_IN_URL, value), value) != 0;
    }
    /* The variables of the other clients hold only one value. */
    return is_secret && secret->variable[kind] != NULL && (count == 1 || (count > 1 && kind == CLIENT_OP_NODE));
}

/* Removes the flag from `argv`, and writes its variable to `text`. Returns the end of that string. */
static char *move_flag(char **argv, const struct client_secret *secret, char *text)
{
    char *const first = text + sprintf(text, "%s=", secret->variable[find_client(argv[0])]);
    char *end = first, **kept = argv + 1;
    for (char **word = argv + 1; *word != NULL;) {
        const char *value;
        const unsigned taken = match_flag(word, secret, &value);
        if (taken == 0) {
            *kept++ = *word++;
            continue;
        }
        if (!secret->is_list)
            end = first;
        end += sprintf(end, "%s%s", end != first ? "," : "", value);
        word += taken;
    }
    *kept = NULL;
    return end + 1;
}

/* Appends NAME=VALUE to `envp`, and removes any other entry of that name. */
static void set_variable(char **envp, char *entry)
{
    char **kept = envp;
    for (; *envp != NULL; envp++)
        if (strncmp(*envp, entry, strcspn(entry, "=") + 1) != 0)
            *kept++ = *envp;
    kept[0] = entry;
    kept[1] = NULL;
}

static char **copy_array(char *const *array, size_t spare)
{
    size_t count = 0;
    while (array[count] != NULL)
        count++;
    char **copy = calloc(count + spare + 1, sizeof *copy);
    return copy != NULL ? memcpy(copy, array, count * sizeof *copy) : NULL;
}

int private_command_make(const struct options *opts, char *const envp[], struct private_command *ret)
{
    size_t bytes = ADDED_MAX * ADDED_BYTES;
    for (char *const *word = opts->node_argv; *word != NULL; word++)
        bytes += strlen(*word) + 1;
    *ret = (struct private_command){copy_array(opts->node_argv, 0), copy_array(envp, ADDED_MAX), malloc(bytes)};
    if (ret->argv == NULL || ret->envp == NULL || ret->text == NULL)
        return -ENOMEM;
    char *text = ret->text;
    for (const struct client_secret *s = client_secrets; s < client_secrets + CLIENT_SECRET_COUNT; s++) {
        if (!can_move(ret->argv, s))
            continue;
        char *const entry = text;
        text = move_flag(ret->argv, s, text);
        set_variable(ret->envp, entry);
    }
    /* A start script may run any of the clients. */
    const struct url_server rpc = url_find_server(opts->node_rpc);
    const char *host = url_server_is_address(&rpc) && url_host_is_loopback(rpc.host) ? rpc.host : "127.0.0.1";
    for (unsigned kind = CLIENT_OP_NODE; kind < CLIENT_KIND_COUNT; kind++) {
        const char *name = client_of(kind)->rpc_addr_variable, *given = env_find(ret->envp, name);
        if (given != NULL && *given != '\0')
            continue;
        char *const entry = text;
        text += sprintf(text, "%s=%s", name, host) + 1;
        set_variable(ret->envp, entry);
    }
    return 0;
}

void private_command_free(struct private_command *command)
{
    free(command->argv);
    free(command->envp);
    free(command->text);
}

/* ---- what cannot be kept private ---- */

/* Returns whether `word` has the flag anywhere, as the script after "sh -c" may. */
static bool mentions_flag(const char *word, const char *name)
{
    for (const char *at = word; name != NULL && (at = strstr(at, name)) != NULL; at++)
        if (at > word && at[-1] == '-' && strchr("= \t\n\"'", at[strlen(name)]) != NULL)
            return true;
    return false;
}

/* Returns whether `word` assigns a literal value to the variable, as an argument of env does. */
static bool assigns_variable(const char *word, const char *name)
{
    const char *at = name != NULL ? strstr(word, name) : NULL;
    if (at == NULL || at[strlen(name)] != '=')
        return false;
    at += strlen(name) + 1;
    return strchr("$` ", at[strspn(at, "\"'")]) == NULL;
}

static bool has_key(char *const *argv, const struct client_secret *secret)
{
    for (; *argv != NULL; argv++) {
        if (mentions_flag(*argv, secret->flag) || mentions_flag(*argv, secret->alias))
            return true;
        for (unsigned kind = CLIENT_OP_NODE; kind < CLIENT_KIND_COUNT; kind++)
            if (assigns_variable(*argv, secret->variable[kind]))
                return true;
    }
    return false;
}

static const char *find_variable(const struct client_secret *secret, enum client_kind kind)
{
    if (secret->variable[kind] != NULL)
        return secret->variable[kind];
    return secret->variable[secret->variable[CLIENT_OP_NODE] != NULL ? CLIENT_OP_NODE : CLIENT_KONA];
}

/* `argv` is a command line that every local user could read. */
static int refuse_keys(char *const *argv, char *err, size_t err_size)
{
    for (const struct client_secret *s = client_secrets; s < client_secrets + CLIENT_SECRET_COUNT; s++) {
        if (s->form != SECRET_FORM_KEY || !has_key(argv, s))
            continue;
        snprintf(err, err_size,
                 "invalid config: every user of this machine could read op-node's --%s on a command line: remove it "
                 "from the command, and set %s in the environment or in the file of --config",
                 s->flag, find_variable(s, find_client(argv[0])));
        return OC_ESYNTAX;
    }
    return 0;
}

/* Returns whether the loopback address that op-node would get is certain to keep the conductor from reaching it. A
 * program that gets no visible setting for the admin API, which the conductor needs, is a script that may also set the
 * address. */
static bool needs_other_address(const struct options *opts, char *const envp[])
{
    const enum client_kind kind = find_client(opts->node_argv[0]);
    return kind != CLIENT_UNKNOWN && !url_is_ipc(opts->node_rpc) &&
           !url_host_is_loopback(url_find_server(opts->node_rpc).host) &&
           options_node_switch_is(opts, envp, "rpc.enable-admin", client_of(kind)->admin_variable, true) &&
           options_find_node_setting(opts, envp, "rpc.addr", client_of(kind)->rpc_addr_variable) == NULL;
}

int options_check_node_exposure(const struct options *opts, const struct given *given, char *err, size_t err_size)
{
    if (opts->node_argv == NULL)
        return 0;
    if (needs_other_address(opts, given->envp)) {
        snprintf(err, err_size,
                 "invalid config: op-node's admin API has no authentication, so it listens on loopback, which "
                 "--node.rpc does not name: use 127.0.0.1 there, or add --rpc.addr to op-node's command");
        return OC_ESYNTAX;
    }
    /* A command among the conductor's own arguments is public already, also in those of sudo or a container runtime. */
    if (given->command != NULL || given->by[flag_find("node.command", strlen("node.command"))] == GIVEN_BY_LINE)
        return refuse_keys(opts->node_argv, err, err_size);
    struct private_command command;
    int rc = private_command_make(opts, (char *const[]){NULL}, &command);
    if (rc == 0)
        rc = refuse_keys(command.argv, err, err_size);
    else
        snprintf(err, err_size, "out of memory");
    private_command_free(&command);
    return rc;
}
