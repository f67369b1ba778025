#include "rpcd/conductorctl/arguments.h"

#include "rpcd/conductorctl/command_lookup.h"
#include "rpcd/conductorctl/event_position.h"
#include "rpcd/conductorctl/since.h"
#include "shared/base/clock.h"
#include "shared/base/redact.h"
#include "shared/base/typing_mistakes.h"
#include "shared/base/url.h"
#include "shared/proto/proto.h"

#include <curl/curl.h>
#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define HOST_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_:[]%"
#define HASH_DIGITS 64

__attribute__((format(printf, 2, 3))) static int refuse(struct ctl_request *req, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    vsnprintf(req->error, sizeof req->error, fmt, args);
    va_end(args);
    return CTL_USAGE;
}

/* Records the first value that looks like a mistake. `label` is the option, or the argument's name in the help. */
static void suspect(struct ctl_request *req, const char *label, const char *value, const char *problem)
{
    if (problem == NULL || req->suspect.problem != NULL)
        return;
    req->suspect = (struct ctl_suspect){.value = value, .problem = problem};
    snprintf(req->suspect.label, sizeof req->suspect.label, "%s", label);
}

void arguments_warn(const struct ctl_request *req)
{
    if (req->suspect.problem != NULL)
        fprintf(stderr, "conductorctl: warning: %s %s\n", req->suspect.label, req->suspect.problem);
}

bool arguments_explain_failure(const struct ctl_request *req, int code)
{
    if (req->suspect.problem == NULL)
        return false;
    /* A conductor that refuses a command was found, and one that is down says nothing about the other arguments. */
    return code == (req->suspect.is_about_connection ? CTL_UNREACHABLE : CTL_REFUSED);
}

/* A file that exists is meant, however odd its name. */
static const char *find_mistake_in_path(const char *path)
{
    return path == NULL || access(path, F_OK) == 0 ? NULL : typing_find_mistake(TYPED_PATH, path);
}

/* ---- the conductor's address ---- */

static bool ends_with(const char *text, const char *suffix)
{
    return strlen(text) > strlen(suffix) && strcmp(text + strlen(text) - strlen(suffix), suffix) == 0;
}

/* HOST and HOST:PORT work without a scheme, even after "unix:", so only what cannot be a host counts as a path. */
static bool is_relative_path(const char *text, bool has_unix_prefix)
{
    struct stat st;
    if (text[0] == '.')
        return true;
    if (text[0] == '/' || text[0] == '~' || text[0] == '$' || strchr(text, ':') != NULL)
        return false;
    const bool is_socket = stat(text, &st) == 0 && S_ISSOCK(st.st_mode);
    return ends_with(text, ".sock") || (is_socket && (has_unix_prefix || strchr(text, '/') != NULL));
}

static void make_absolute(const char *path, char ret[CTL_RPC_SIZE])
{
    const size_t limit = sizeof((struct sockaddr_un *)NULL)->sun_path;
    char directory[PATH_MAX];
    if (strncmp(path, "./", 2) == 0)
        path += 2;
    /* The link in /proc keeps the path within the limit of a socket address, however deep the directory is. */
    const bool fits = getcwd(directory, sizeof directory) != NULL && strlen(directory) + 1 + strlen(path) < limit;
    snprintf(ret, CTL_RPC_SIZE, "%.200s/%.1800s", fits ? directory : "/proc/self/cwd", path);
}

const char *arguments_read_rpc(const char *typed, char ret[CTL_RPC_SIZE])
{
    const bool has_unix_prefix = strncasecmp(typed, "unix:", strlen("unix:")) == 0;
    const char *text = typed + (has_unix_prefix ? strlen("unix:") : 0);
    if (is_relative_path(text, has_unix_prefix))
        make_absolute(text, ret);
    else
        snprintf(ret, CTL_RPC_SIZE, "%s", text);
    url_lower_scheme(ret);
    return ret;
}

static const char *find_mistake_in_socket(const char *path)
{
    if (path[1] == '/' && path[2] != '/' && access(path, F_OK) != 0)
        return "has two slashes before a name: write http://HOST:PORT, unix:PATH or only the path";
    return find_mistake_in_path(path);
}

/* Asks libcurl, which makes the calls, so that no URL is refused that would have worked. */
static const char *find_url_problem(const char *text)
{
    /* libcurl would read 8547 as the IPv4 address 0.0.33.99. */
    if (text[0] != '0' && strlen(text) <= strlen("65535") && text[strspn(text, "0123456789")] == '\0')
        return "is only a port: give http(s)://HOST:PORT";
    CURLU *url = curl_url();
    char *scheme = NULL, *host = NULL;
    const char *problem = NULL;
    if (url == NULL)
        return NULL;
    if (curl_url_set(url, CURLUPART_URL, text, CURLU_GUESS_SCHEME | CURLU_NON_SUPPORT_SCHEME) != CURLUE_OK ||
        curl_url_get(url, CURLUPART_SCHEME, &scheme, 0) != CURLUE_OK ||
        curl_url_get(url, CURLUPART_HOST, &host, 0) != CURLUE_OK || host[strspn(host, HOST_CHARACTERS)] != '\0')
        problem = "has no valid host and port: give http(s)://HOST:PORT, with brackets around an IPv6 address, or the "
                  "path of the admin socket";
    else if (strcmp(scheme, "http") != 0 && strcmp(scheme, "https") != 0)
        problem = "has another scheme: use http:// or https://";
    curl_free(scheme);
    curl_free(host);
    curl_url_cleanup(url);
    return problem;
}

static int check_rpc(struct ctl_request *req)
{
    const char *variable = getenv("CONDUCTORCTL_RPC"), *label = "--rpc";
    if (!req->is_rpc_given)
        label = variable != NULL && *variable != '\0' ? "CONDUCTORCTL_RPC" : "the local conductor's RPC address";
    /* A URL with a very long token does not fit into the buffer, and is used as it is. */
    if (strlen(req->rpc) < sizeof req->rpc_text)
        req->rpc = arguments_read_rpc(req->rpc, req->rpc_text);
    /* A missing socket is no usage error, because the conductor may be down or still starting. */
    if (url_is_ipc(req->rpc)) {
        suspect(req, label, req->rpc, find_mistake_in_socket(req->rpc));
        return CTL_OK;
    }
    const char *mistake = typing_find_mistake(TYPED_ENDPOINT, req->rpc), *problem = find_url_problem(req->rpc);
    if (problem != NULL)
        return refuse(req, "%s %s", label, mistake != NULL ? mistake : problem);
    if (mistake == NULL && strstr(req->rpc, ":/") == NULL)
        mistake = typing_find_mistake(TYPED_HOST, url_find_server(req->rpc).host);
    suspect(req, label, req->rpc, mistake);
    const char *ca = req->ca != NULL ? req->ca : getenv("CONDUCTORCTL_CA");
    if (url_find_server(req->rpc).is_tls)
        suspect(req, req->ca != NULL ? "--ca" : "CONDUCTORCTL_CA", ca, find_mistake_in_path(ca));
    return CTL_OK;
}

/* ---- the command's arguments ---- */

/* Copies the name that the help gives to argument `index`, such as "HOST:PORT". The last name may stand for many. */
static void find_label(const char *args, unsigned index, char ret[CTL_LABEL_SIZE])
{
    for (; index > 0 && strchr(args, ' ') != NULL; index--)
        args = strchr(args, ' ') + 1;
    args += strspn(args, "[");
    snprintf(ret, CTL_LABEL_SIZE, "%.*s", (int)strcspn(args, " []."), args);
}

static const char *find_mistake_in_hash(const char *word)
{
    const bool has_prefix = strncasecmp(word, "0x", 2) == 0;
    if (has_prefix && strlen(word + 2) == HASH_DIGITS && strspn(word + 2, "0123456789abcdefABCDEF") == HASH_DIGITS)
        return NULL;
    return "is not 0x followed by 64 hex digits";
}

/* Checks NAME=HOST:PORT[@RPC]. */
static const char *find_mistake_in_member(const char *word)
{
    char address[CTL_RPC_SIZE];
    const char *equals = strchr(word, '='), *at = strchr(word, '@');
    if (equals == NULL)
        return NULL;
    snprintf(address, sizeof address, "%.*s", (int)strcspn(equals + 1, "@"), equals + 1);
    const char *mistake = typing_find_mistake(TYPED_ADDRESS, address);
    return mistake == NULL && at != NULL ? typing_find_mistake(TYPED_ENDPOINT, at + 1) : mistake;
}

static const char *find_mistake_in_argument(const char *label, const char *word)
{
    static const char *const paths[] = {"DIR", "FILE", "FROM", "TO"};
    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++)
        if (strcmp(label, paths[i]) == 0)
            return find_mistake_in_path(word);
    if (strcmp(label, "PARAMS-JSON") == 0)
        return NULL;
    if (strcmp(label, "HOST:PORT") == 0)
        return typing_find_mistake(TYPED_ADDRESS, word);
    const char *mistake = typing_find_mistake(strstr(label, "URL") != NULL ? TYPED_ENDPOINT : TYPED_WORD, word);
    if (mistake == NULL && strcmp(label, "HASH") == 0)
        return find_mistake_in_hash(word);
    if (mistake == NULL && strcmp(label, "NAME=HOST:PORT") == 0)
        return find_mistake_in_member(word);
    return mistake;
}

static bool is_worker(const char *name)
{
    static const enum proc_role roles[] = {ROLE_CONSENSUS, ROLE_HEALTHD, ROLE_RPCD, ROLE_RELAY};
    for (size_t i = 0; i < sizeof roles / sizeof *roles; i++)
        if (strcmp(name, proc_role_name(roles[i])) == 0)
            return true;
    return false;
}

/* Returns what is wrong with --since, or NULL. A bare number is a sequence number, which history does not have. */
static const char *read_since(const struct command *c, struct ctl_request *req)
{
    if (req->since == NULL)
        return NULL;
    req->has_since_time = c->run == ctl_history || !since_is_sequence(req->since);
    if (req->has_since_time)
        return since_parse(req->since, clock_wall_ms(), &req->since_ms);
    errno = 0;
    (void)strtoull(req->since, NULL, 10);
    return errno == ERANGE ? "needs a number of at most 64 bits" : NULL;
}

int arguments_check(const struct command *c, struct ctl_request *req)
{
    /* The conductor itself refuses a limit above its maximum, and scripts have always got the exit code 1 for that. */
    if (req->limit != NULL && strtoull(req->limit, NULL, 10) == 0)
        return refuse(req, "--limit needs a number from 1 to " EVENT_PAGE_LIMIT);
    const char *problem = read_since(c, req);
    if (problem != NULL)
        return refuse(req, "--since %s", problem);
    problem = req->until != NULL ? since_parse(req->until, clock_wall_ms(), &req->until_ms) : NULL;
    if (problem != NULL)
        return refuse(req, "--until %s", problem);
    for (unsigned i = 0; i < req->word_count; i++) {
        char label[CTL_LABEL_SIZE];
        find_label(c->args, i, label);
        if (strcmp(label, "WORKER") == 0 && !is_worker(req->words[i]))
            return refuse(req, "%s: no such worker: want consensus, healthd, rpcd or relay", c->name);
        if (i == 0 && strcmp(label, "NAME") == 0 && c->method != METHOD_ADD_VOTER && c->method != METHOD_ADD_NONVOTER)
            req->member = req->words[i];
        const char *mistake = find_mistake_in_argument(label, req->words[i]);
        /* The tool replaces this process, so its exit code cannot be changed later. It reads its first directory. */
        if (mistake != NULL && i == 0 && c->run == ctl_run_offline_tool)
            return refuse(req, "%s: %s %s", c->name, label, mistake);
        suspect(req, label, req->words[i], mistake);
    }
    if (req->node != NULL) {
        req->member = req->node;
        suspect(req, "--node", req->node, typing_find_mistake(TYPED_WORD, req->node));
    }
    suspect(req, "--dir", req->dir, find_mistake_in_path(req->dir));
    if ((c->traits & COMMAND_LOCAL) != 0)
        return CTL_OK;
    const bool has_suspect = req->suspect.problem != NULL;
    const int code = check_rpc(req);
    req->suspect.is_about_connection = !has_suspect;
    return code;
}

/* The commands compare the name with those in statuses, which are masked (member_name.h). */
static void use_masked_name(struct ctl_request *req, const char *name)
{
    snprintf(req->masked_member, sizeof req->masked_member, "%s", name);
    if (req->node == req->member)
        req->node = req->masked_member;
    else if (req->words[0] == req->member)
        req->words[0] = req->masked_member;
}

void arguments_check_member(struct ctl_request *req, const struct conductor_status *status)
{
    const struct member_status *similar = NULL;
    unsigned similar_count = 0;
    if (req->suspect.problem != NULL && member_find(status, req->suspect.value)->exists)
        req->suspect.problem = NULL;
    if (req->member == NULL)
        return;
    const struct member_status *named = member_find(status, req->member);
    if (named->exists) {
        use_masked_name(req, named->id);
        return;
    }
    FOR_EACH_MEMBER (member, status) {
        if (strcasecmp(member->id, req->member) == 0 || strcmp(member->addr, req->member) == 0 ||
            command_is_typo(member->id, req->member)) {
            similar = member;
            similar_count++;
        }
    }
    /* seq-4 is as close to seq-1 as to seq-2, and a guess could get the wrong member removed. */
    if (similar_count == 1)
        fprintf(stderr, "conductorctl: warning: no member has that name, but one is called %s\n", similar->id);
}
