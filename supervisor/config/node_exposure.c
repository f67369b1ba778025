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

bool command_runs_program(char *const *argv, const char *name)
{
    const char *slash = strrchr(argv[0], '/'), *file = slash != NULL ? slash + 1 : argv[0];
    const size_t len = strlen(name);
    return strncmp(file, name, len) == 0 && file[len + strspn(file + len, "-_.v0123456789")] == '\0';
}

/* Returns CLIENT_UNKNOWN for a start script. */
static enum client_kind find_client(char *const *argv)
{
    for (unsigned kind = CLIENT_OP_NODE; kind < CLIENT_KIND_COUNT; kind++)
        if (command_runs_program(argv, client_of(kind)->name))
            return (enum client_kind)kind;
    return CLIENT_UNKNOWN;
}

/* A managed program, with its secret flags. */
struct program {
    const char *name;
    char *const *argv;
    const struct client_secret *secrets, *secrets_end;
    enum client_kind kind; /* Selects the variable of each secret. */
};

static struct program describe_node(const struct options *opts)
{
    return (struct program){"op-node", opts->node_argv, client_secrets, client_secrets + CLIENT_SECRET_COUNT,
                            find_client(opts->node_argv)};
}

static struct program describe_batcher(const struct options *opts)
{
    return (struct program){"op-batcher", opts->batcher_argv, batcher_secrets, batcher_secrets + BATCHER_SECRET_COUNT,
                            command_runs_program(opts->batcher_argv, "op-batcher") ? CLIENT_OP_NODE : CLIENT_UNKNOWN};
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
static bool can_move(char *const *argv, enum client_kind kind, const struct client_secret *secret)
{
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
static char *move_flag(char **argv, enum client_kind kind, const struct client_secret *secret, char *text)
{
    char *const first = text + sprintf(text, "%s=", secret->variable[kind]);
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

/* Sets *ret_text to the unused part of ret->text. */
static int move_secrets(const struct program *p, char *const envp[], struct private_command *ret, char **ret_text)
{
    size_t bytes = ADDED_MAX * ADDED_BYTES;
    for (char *const *word = p->argv; *word != NULL; word++)
        bytes += strlen(*word) + 1;
    *ret = (struct private_command){copy_array(p->argv, 0), copy_array(envp, ADDED_MAX), malloc(bytes)};
    if (ret->argv == NULL || ret->envp == NULL || ret->text == NULL)
        return -ENOMEM;
    *ret_text = ret->text;
    for (const struct client_secret *s = p->secrets; s < p->secrets_end; s++) {
        if (!can_move(ret->argv, p->kind, s))
            continue;
        char *const entry = *ret_text;
        *ret_text = move_flag(ret->argv, p->kind, s, entry);
        set_variable(ret->envp, entry);
    }
    return 0;
}

int private_command_make_batcher(const struct options *opts, char *const envp[], struct private_command *ret)
{
    const struct program batcher = describe_batcher(opts);
    return move_secrets(&batcher, envp, ret, &(char *){NULL});
}

int private_command_make(const struct options *opts, char *const envp[], struct private_command *ret)
{
    const struct program node = describe_node(opts);
    char *text;
    if (move_secrets(&node, envp, ret, &text) < 0)
        return -ENOMEM;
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
static int refuse_keys(const struct program *p, char *const *argv, char *err, size_t err_size)
{
    for (const struct client_secret *s = p->secrets; s < p->secrets_end; s++) {
        if (s->form != SECRET_FORM_KEY || !has_key(argv, s))
            continue;
        snprintf(err, err_size,
                 "invalid config: every user of this machine could read %s's --%s on a command line: remove it "
                 "from the command, and set %s in the environment or in the file of --config",
                 p->name, s->flag, find_variable(s, p->kind));
        return OC_ESYNTAX;
    }
    return 0;
}

/* A command among the conductor's own arguments is public already, also in those of sudo or a container runtime. */
static int check_keys(const struct program *p, bool is_argument, char *err, size_t err_size)
{
    if (is_argument)
        return refuse_keys(p, p->argv, err, err_size);
    struct private_command command;
    int rc = move_secrets(p, (char *const[]){NULL}, &command, &(char *){NULL});
    if (rc == 0)
        rc = refuse_keys(p, command.argv, err, err_size);
    else
        snprintf(err, err_size, "out of memory");
    private_command_free(&command);
    return rc;
}

static bool is_given_by_line(const struct given *given, const char *flag_name)
{
    return given->by[flag_find(flag_name, strlen(flag_name))] == GIVEN_BY_LINE;
}

int options_check_batcher_exposure(const struct options *opts, const struct given *given, char *err, size_t err_size)
{
    const struct program batcher = describe_batcher(opts);
    return check_keys(&batcher, is_given_by_line(given, "batcher.command"), err, err_size);
}

/* Returns whether the loopback address that op-node would get is certain to keep the conductor from reaching it. A
 * program that gets no visible setting for the admin API, which the conductor needs, is a script that may also set the
 * address. */
static bool needs_other_address(const struct options *opts, char *const envp[])
{
    const enum client_kind kind = find_client(opts->node_argv);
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
    const struct program node = describe_node(opts);
    return check_keys(&node, given->command != NULL || is_given_by_line(given, "node.command"), err, err_size);
}
