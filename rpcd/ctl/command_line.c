/* Parses conductorctl's command line and prints its help. */
#include "rpcd/ctl/conductorctl.h"
#include "rpcd/rpc/method_table.h"
#include "shared/base/hide.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { ASKS = 1, ASKS_TWICE = 2, FOR_LEADER = 4 };

struct command {
    const char *name; /* one word or two */
    const char *args;
    unsigned args_min, args_max;
    unsigned flags;
    enum method_id method; /* METHOD_COUNT: not a single fixed method */
    ctl_run_fn run;        /* NULL: the command is one call */
    const char *help;
};

/* A name may have several rows, which differ in their number of arguments. */
static const struct command commands[] = {
    {"status", "", 0, 0, 0, METHOD_STATUS, NULL, "show the cluster and this node"},
    {"leader", "", 0, 0, 0, METHOD_LEADER_WITH_ID, NULL, "show who leads"},
    {"active", "", 0, 0, 0, METHOD_ACTIVE, NULL,
     "print false if this conductor is paused, stopped or halted, else true"},
    {"members", "", 0, 0, 0, METHOD_CLUSTER_MEMBERSHIP, NULL, "list the members of the cluster"},
    {"events", "", 0, 0, 0, METHOD_EVENTS, ctl_events, "show what happened on this node, when and why"},
    {"timeline", "", 0, 0, 0, METHOD_EVENTS, ctl_timeline, "show what happened on all members, and who asked for it"},
    {"report", "[FILE]", 0, 1, 0, METHOD_COUNT, ctl_report,
     "write one file about all members for a bug report, without secrets"},
    {"settings", "", 0, 0, 0, METHOD_SETTINGS, NULL, "show the settings that are in effect"},
    {"reload", "", 0, 0, 0, METHOD_RELOAD, ctl_reload, "read the configuration again, and say what needs a restart"},
    {"payload", "", 0, 0, 0, METHOD_LATEST_PAYLOAD, NULL, "print the newest committed payload, as JSON"},
    {"flashblocks", "[WS-URL...]", 0, CTL_WORDS_MAX, 0, METHOD_COUNT, ctl_flashblocks,
     "show the relay; with --follow, what it sends, or what these URLs send"},
    {"doctor", "[NAME|URL...]", 0, CTL_WORDS_MAX, 0, METHOD_COUNT, ctl_doctor,
     "find problems and say how to fix them, also those of these members, or of the conductors at these URLs"},
    {"bench-disk", "DIR", 1, 1, 0, METHOD_COUNT, ctl_bench_disk,
     "measure whether a disk is fast enough for the Raft log"},
    {"wait-ready", "", 0, 0, 0, METHOD_COUNT, ctl_wait_ready, "wait until this node is ready to take over"},
    {"halt", "", 0, 0, ASKS, METHOD_COUNT, ctl_halt, "stop the chain until resume, whatever restarts"},
    {"pause", "", 0, 0, 0, METHOD_PAUSE, ctl_pause, "leave op-node's sequencer alone until resume"},
    {"resume", "", 0, 0, 0, METHOD_RESUME, ctl_resume, "end a halt of the chain, and this node's pause"},
    {"drain", "NAME", 1, 1, FOR_LEADER, METHOD_COUNT, ctl_drain, "keep a member from leading until undrain"},
    {"undrain", "NAME", 1, 1, FOR_LEADER, METHOD_COUNT, ctl_undrain, "let it lead again"},
    {"stop", "", 0, 0, ASKS, METHOD_STOP, NULL, "do not sequence again until op-conductor is restarted"},
    {"transfer", "", 0, 0, FOR_LEADER, METHOD_TRANSFER_LEADER, ctl_transfer,
     "hand leadership to the best voter, unless that would stop the chain"},
    {"transfer", "NAME", 1, 1, FOR_LEADER, METHOD_TRANSFER_LEADER_TO, ctl_transfer,
     "hand leadership to this voter, if it is ready"},
    {"transfer", "NAME HOST:PORT", 2, 2, FOR_LEADER, METHOD_TRANSFER_LEADER_TO, ctl_transfer,
     "the same, even if it is paused or not ready"},
    {"bootstrap", "NAME=HOST:PORT[@RPC]...", 1, CTL_WORDS_MAX, 0, METHOD_COUNT, ctl_bootstrap,
     "form a cluster of these nodes, or complete it"},
    {"add-voter", "NAME [HOST:PORT [VERSION]]", 1, 3, FOR_LEADER, METHOD_ADD_VOTER, ctl_change_member,
     "add a voter, or turn a standby into a voter"},
    {"add-nonvoter", "NAME [HOST:PORT [VERSION]]", 1, 3, FOR_LEADER, METHOD_ADD_NONVOTER, ctl_change_member,
     "add a standby: a member without a vote"},
    {"demote", "NAME [VERSION]", 1, 2, ASKS | FOR_LEADER, METHOD_DEMOTE_VOTER, ctl_change_member,
     "turn a voter into a standby"},
    {"remove", "NAME [VERSION]", 1, 2, ASKS | FOR_LEADER, METHOD_REMOVE_SERVER, ctl_change_member,
     "remove a member from the cluster"},
    {"node start", "", 0, 0, 0, METHOD_START_NODE, NULL, "start the managed op-node"},
    {"node stop", "", 0, 0, ASKS, METHOD_STOP_NODE, NULL, "stop the managed op-node until node start"},
    {"node restart", "", 0, 0, ASKS, METHOD_RESTART_NODE, NULL, "restart the managed op-node"},
    {"node logs", "", 0, 0, 0, METHOD_NODE_LOGS, ctl_node_logs, "show the newest output of the managed op-node"},
    {"restart", "WORKER", 1, 1, ASKS, METHOD_RESTART_WORKER, NULL, "restart consensus, healthd, rpcd or relay"},
    {"override", "true|false", 1, 1, ASKS, METHOD_OVERRIDE_LEADER, NULL,
     "make this node claim to lead, whatever Raft says"},
    {"adopt-head", "NUMBER HASH", 2, 2, ASKS | ASKS_TWICE | FOR_LEADER, METHOD_ADOPT_HEAD, NULL,
     "make this block the unsafe head"},
    {"adopt-head majority", "", 0, 0, ASKS | ASKS_TWICE | FOR_LEADER, METHOD_ADOPT_HEAD, NULL,
     "rewind to where the op-nodes can continue, if doctor advises it"},
    {"discarded", "", 0, 0, 0, METHOD_COUNT, ctl_discarded,
     "print the quarantined payloads that adopt-head has discarded, as JSON, newest first"},
    {"accept-loss", "", 0, 0, ASKS | ASKS_TWICE, METHOD_ACCEPT_LOSS, NULL,
     "give up the entries that this node's Raft log has lost"},
    {"backup", "DIR TO", 2, 2, 0, METHOD_COUNT, ctl_run_offline_tool,
     "copy the storage of a stopped node, and check the copy"},
    {"restore", "FROM DIR", 2, 2, 0, METHOD_COUNT, ctl_run_offline_tool,
     "make a storage from a backup; the node then counts as another member"},
    {"force-new-cluster", "DIR", 1, 1, 0, METHOD_COUNT, ctl_run_offline_tool,
     "make a stopped node the only member of a new cluster"},
    {"token", "read|node|batcher|operate", 1, 1, 0, METHOD_COUNT, ctl_token,
     "print the token that op-node, op-batcher and others need with --rpc.jwt-secret"},
    {"pki init", "[DIR]", 0, 1, 0, METHOD_COUNT, ctl_pki_init, "make a CA for the certificates of the conductors"},
    {"pki issue", "NAME[,HOST...] [DIR]", 1, 2, 0, METHOD_COUNT, ctl_pki_issue,
     "make or renew a member's certificate; with hosts, that of its RPC port"},
    {"invite", "NAME [DIR]", 1, 2, 0, METHOD_COUNT, ctl_invite,
     "print what op-conductor-install --join needs on a new machine"},
    {"call", "METHOD [PARAMS-JSON]", 1, 2, 0, METHOD_COUNT, NULL, "call any RPC method, for example conductor_leader"},
};
#define COMMAND_COUNT (sizeof commands / sizeof commands[0])

#define FIELD(name) offsetof(struct ctl_request, name)

static const struct option {
    const char *name, *short_name, *value;
    bool is_text;         /* else the value is a number */
    size_t field;         /* a const char * if there is a value, else a bool */
    const char *commands; /* NULL: all */
    const char *help;
} options[] = {
    {"--rpc", NULL, "URL", true, FIELD(rpc), NULL,
     "address of the conductor: http(s)://HOST:PORT, or the path of its admin socket"},
    {"--ca", NULL, "FILE", true, FIELD(ca), NULL,
     "also trust this CA for https (default: $CONDUCTORCTL_CA, else those of this machine's conductor)"},
    {"--json", NULL, NULL, false, FIELD(is_json), NULL,
     "print the answer as JSON (events, node logs, --follow: one object per line)"},
    {"--yes", NULL, NULL, false, FIELD(is_yes), NULL, "do not ask for confirmation"},
    {"--help", "-h", NULL, false, FIELD(is_help), NULL, "print this text"},
    {"--version", "-v", NULL, false, FIELD(is_version), NULL, "print the version of conductorctl"},
    {"--node", NULL, "NAME", true, FIELD(node),
     "status, leader, active, members, events, settings, reload, wait-ready, pause, resume, stop, node start, "
     "node stop, node restart, restart, override, accept-loss, call",
     "do it on that member"},
    {"--all", NULL, NULL, false, FIELD(is_all), "pause, resume, reload", "do it on all members"},
    {"--reason", NULL, "TEXT", true, FIELD(reason), "halt", "why; status and the events show it"},
    {"--rolling", NULL, NULL, false, FIELD(is_rolling), "node restart",
     "do it on all members, one at a time, and on the leader last"},
    {"--grace", NULL, "SECONDS", false, FIELD(grace), "node restart",
     "how long the new leader of --rolling must commit blocks (default: 30)"},
    {"--watch", NULL, NULL, false, FIELD(is_watch), "status", "show it live on the whole screen, until q"},
    {"--since", NULL, "N", false, FIELD(since), "events, timeline", "show all events of this node after its number N"},
    {"--limit", NULL, "N", false, FIELD(limit), "events, timeline",
     "show only N events, at most 1000 (default: the newest 100)"},
    {"-n", NULL, "LINES", false, FIELD(lines), "node logs", "show the newest LINES lines (default: 100)"},
    {"--follow", "-f", NULL, false, FIELD(is_follow), "events, timeline, node logs, flashblocks",
     "show new ones as they come, until Ctrl-C (also -f)"},
    {"--ready", NULL, NULL, false, FIELD(is_ready), "wait-ready", "wait until this node can take over (the default)"},
    {"--leading", NULL, NULL, false, FIELD(is_leading), "wait-ready",
     "wait until this node leads and its op-node sequences"},
    {"--timeout", NULL, "SECONDS", false, FIELD(timeout), "wait-ready, bootstrap, halt, drain, node restart",
     "give up after this time (default: 60; halt 10, drain 30, each step of --rolling 120)"},
    {"--block-time", NULL, "MS", false, FIELD(block_time), "doctor, bench-disk",
     "the block time that the disk must keep up with (default: 2000; doctor asks op-node)"},
    {"--heartbeat-timeout", NULL, "MS", false, FIELD(heartbeat_timeout), "doctor, bench-disk",
     "the election timeout that a vote must fit into (default: 300; doctor asks the node)"},
    {"--dir", NULL, "DIR", true, FIELD(dir), "doctor", "also measure the disk of this directory"},
    {"--force", NULL, NULL, false, FIELD(is_forced),
     "remove, demote, adopt-head, adopt-head majority, transfer, drain, node restart",
     "proceed even if members are not ready, the chain stops or acknowledged blocks are lost"},
    {"--dry-run", NULL, NULL, false, FIELD(is_dry_run),
     "remove, demote, adopt-head, adopt-head majority, accept-loss, restore, force-new-cluster",
     "show which blocks would be discarded and whether they can still return; change nothing"},
};
#define OPTION_COUNT (sizeof options / sizeof options[0])

static void print_options(bool is_general)
{
    for (size_t i = 0; i < OPTION_COUNT; i++) {
        const struct option *o = &options[i];
        char left[64];
        if ((o->commands == NULL) != is_general)
            continue;
        snprintf(left, sizeof left, "%s%s%s", o->name, o->value != NULL ? " " : "", o->value != NULL ? o->value : "");
        printf("  %-20s %s%s%s\n", left, is_general ? "" : o->commands, is_general ? "" : ": ", o->help);
    }
}

void ctl_print_help(void)
{
    printf("conductorctl - query and control an op-conductor\n\n"
           "Usage: conductorctl [OPTIONS] COMMAND [ARGUMENTS]\n\n"
           "Commands:\n");
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        char left[64];
        snprintf(left, sizeof left, "%s%s%s", commands[i].name, commands[i].args[0] != '\0' ? " " : "",
                 commands[i].args);
        printf("  %-39s %s\n", left, commands[i].help);
    }
    printf("\nOptions:\n");
    print_options(true);
    printf("\nOptions of some commands:\n");
    print_options(false);
    printf("\nWithout --rpc, conductorctl uses $CONDUCTORCTL_RPC, else the admin socket\n" CTL_ADMIN_SOCKET
           ", else http://127.0.0.1:8545.\n"
           "HOST:PORT is a member's consensus address. VERSION comes from 'members': if the membership has\n"
           "changed since then, the command is refused. Any member takes commands for the leader, or for all.\n"
           "After --, no word is an option.\n\n"
           "Exit codes: 0 done, 1 refused, failed or not done on all members, 2 wrong usage or not confirmed,\n"
           "3 conductor not reachable, 4 wait-ready gave up, or a check found an error, 5 a check found a warning.\n");
}

__attribute__((format(printf, 2, 3))) static int fail(struct ctl_request *req, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    vsnprintf(req->error, sizeof req->error, fmt, args);
    va_end(args);
    return CTL_USAGE;
}

static bool is_number(const char *text)
{
    size_t len = strlen(text);
    return len > 0 && len <= 20 && strspn(text, "0123456789") == len;
}

/* Adds one argument of the type that the method's signature gives. Returns false if `word` has another type. */
static bool add_param(cJSON *params, char type, const char *word)
{
    cJSON *item = NULL;
    if (type == 's')
        item = cJSON_CreateString(word);
    else if (type == 'b' && strcmp(word, "true") == 0)
        item = cJSON_CreateTrue();
    else if (type == 'b' && strcmp(word, "false") == 0)
        item = cJSON_CreateFalse();
    else if (type == 'u' && is_number(word))
        item = cJSON_CreateRaw(word);
    return item != NULL && cJSON_AddItemToArray(params, item);
}

static int build_params(const struct command *c, struct ctl_request *ret)
{
    const struct method *m = method_get(c->method);
    cJSON *params = cJSON_CreateArray();
    int rc = CTL_OK;
    const char *types = m->params + (m->params[0] == '?' && ret->word_count > 0); /* optional, but given */
    for (unsigned i = 0; types[i] != '\0' && types[i] != '?' && rc == CTL_OK; i++) {
        /* Only VERSION has a default. The command looks up a missing address. */
        const char *word = i < ret->word_count ? ret->words[i] : types[i] == 's' ? "" : "0";
        if (!add_param(params, types[i], word))
            rc = fail(ret, "%s: '%s' is not %s", c->name, SHOWN(SECRET_OR_PATH, word),
                      types[i] == 'u' ? "a number" : "true or false");
    }
    if (ret->is_forced && strstr(m->params, "?b") != NULL)
        (void)cJSON_AddItemToArray(params, cJSON_CreateTrue());
    ret->method = m->name;
    ret->params = cJSON_PrintUnformatted(params);
    cJSON_Delete(params);
    return rc;
}

static int build_call(struct ctl_request *ret)
{
    const char *text = ret->word_count == 2 ? ret->words[1] : "[]";
    cJSON *params = cJSON_ParseWithOpts(text, NULL, true);
    bool is_array = cJSON_IsArray(params) != 0;
    cJSON_Delete(params);
    if (!is_array)
        return fail(ret, "call: PARAMS-JSON must be a JSON array, for example '[]'");
    ret->method = ret->words[0];
    ret->params = strdup(text); /* not printed by cJSON, which would round large numbers */
    return CTL_OK;
}

/* How many words the command's name takes up, or 0 if they name another command. */
static unsigned match_name(const char *name, char *const *words, unsigned count)
{
    size_t len = strcspn(name, " ");
    if (strlen(words[0]) != len || strncmp(name, words[0], len) != 0)
        return 0;
    if (name[len] == '\0')
        return 1;
    return count > 1 && strcmp(name + len + 1, words[1]) == 0 ? 2 : 0;
}

static int fail_unknown(struct ctl_request *ret, const char *word)
{
    char near[128] = "";
    size_t len = 0;
    for (size_t i = 0; i < COMMAND_COUNT && word[0] != '\0'; i++)
        if (strncmp(commands[i].name, word, strlen(word)) == 0 && len < sizeof near &&
            (i == 0 || strcmp(commands[i].name, commands[i - 1].name) != 0))
            len += (size_t)snprintf(near + len, sizeof near - len, "%s%s", len > 0 ? ", " : ": did you mean ",
                                    commands[i].name);
    return fail(ret, "unknown command '%.64s'%s%s (see conductorctl --help)", SHOWN(SECRET_OR_PATH, word), near,
                len > 0 ? "?" : "");
}

static int parse_command(char **words, unsigned count, struct ctl_request *ret)
{
    const struct command *found = NULL;
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        const struct command *c = &commands[i];
        unsigned skip = match_name(c->name, words, count);
        if (skip == 0)
            continue;
        found = c;
        if (count - skip < c->args_min || count - skip > c->args_max)
            continue;
        ret->command = c->name;
        ret->word_count = count - skip;
        memcpy(ret->words, words + skip, (count - skip) * sizeof *words);
        ret->run = c->run;
        ret->is_dangerous = (c->flags & ASKS) != 0;
        ret->is_for_leader = (c->flags & FOR_LEADER) != 0;
        ret->is_twice = (c->flags & ASKS_TWICE) != 0;
        if (c->method != METHOD_COUNT)
            return build_params(c, ret);
        return c->run == NULL ? build_call(ret) : CTL_OK;
    }
    if (found == NULL)
        return fail_unknown(ret, words[0]);
    return fail(ret, "usage: conductorctl %s%s%s", found->name, found->args[0] != '\0' ? " " : "", found->args);
}

/* ---- options ---- */

/* Whether `name` is in a list like "a, b". */
static bool has_command(const char *list, const char *name)
{
    size_t len = strlen(name);
    for (const char *at = list; (at = strstr(at, name)) != NULL; at += len)
        if ((at == list || (at > list + 1 && at[-2] == ',')) && (at[len] == '\0' || at[len] == ','))
            return true;
    return false;
}

/* Parses --name, --name VALUE, --name=VALUE or -nVALUE at argv[*i]. Returns its row, or NULL with req->error set. */
static const struct option *take_option(char **argv, int argc, int *i, struct ctl_request *req)
{
    const char *word = argv[*i], *value = NULL;
    size_t len = word[1] == 'n' ? 2 : strcspn(word, "=");
    const struct option *o = options;
    while (o < options + OPTION_COUNT && (strlen(o->name) != len || strncmp(word, o->name, len) != 0) &&
           (o->short_name == NULL || strcmp(word, o->short_name) != 0))
        o++;
    if (o == options + OPTION_COUNT || (word[len] == '=' && o->value == NULL)) {
        (void)fail(req, "unknown option '%.64s' (see conductorctl --help)", SHOWN(SECRET_BY_MISTAKE, word));
        return NULL;
    }
    char *field = (char *)req + o->field;
    if (o->value == NULL) {
        bool yes = true;
        memcpy(field, &yes, sizeof yes);
        return o;
    }
    if (word[len] != '\0')
        value = word + len + (word[len] == '=');
    else if (*i + 1 < argc && strncmp(argv[*i + 1], "--", 2) != 0)
        value = argv[++*i];
    /* A script that has no reason at hand must still halt the chain. */
    if (value == NULL || (*value == '\0' && o->field != FIELD(reason)) || (!o->is_text && !is_number(value))) {
        (void)fail(req, "%s needs a %s: %s %s", o->name, o->is_text ? "value" : "number", o->name, o->value);
        return NULL;
    }
    memcpy(field, &value, sizeof value);
    return o;
}

static int check_combination(struct ctl_request *ret)
{
    if (ret->is_watch && ret->is_json)
        return fail(ret, "--watch is for people: leave out --json");
    if (ret->is_ready && ret->is_leading)
        return fail(ret, "give either --ready or --leading");
    if (ret->node != NULL && (ret->is_all || ret->is_rolling))
        return fail(ret, "give either --node or %s", ret->is_all ? "--all" : "--rolling");
    if (strcmp(ret->command, "node restart") == 0 && !ret->is_rolling &&
        (ret->grace != NULL || ret->timeout != NULL || ret->is_forced))
        return fail(ret, "node restart: --grace, --timeout and --force need --rolling");
    if (ret->is_watch)
        ret->run = ctl_watch_status;
    if (ret->is_rolling) {
        ret->run = ctl_rolling_restart;
        ret->is_dangerous = false; /* it asks after its own checks */
    }
    return CTL_OK;
}

int ctl_parse(int argc, char **argv, const char *rpc_default, struct ctl_request *ret)
{
    const struct option *given[OPTION_COUNT + 1];
    char *words[CTL_WORDS_MAX];
    unsigned count = 0, given_count = 0;
    bool takes_options = true;
    memset(ret, 0, sizeof *ret);
    for (int i = 1; i < argc && !ret->is_help && !ret->is_version; i++) {
        if (takes_options && strcmp(argv[i], "--") == 0) {
            takes_options = false;
            continue;
        }
        if (!takes_options || argv[i][0] != '-' || argv[i][1] == '\0') {
            if (count == CTL_WORDS_MAX)
                return fail(ret, "too many arguments: the limit is %d", CTL_WORDS_MAX);
            words[count++] = argv[i];
            continue;
        }
        const struct option *o = take_option(argv, argc, &i, ret);
        if (o == NULL)
            return CTL_USAGE;
        if (o->commands != NULL && given_count < OPTION_COUNT)
            given[given_count++] = o;
    }
    ret->is_rpc_given = ret->rpc != NULL;
    if (ret->rpc == NULL)
        ret->rpc = rpc_default;
    if (strncmp(ret->rpc, "unix:", 5) == 0)
        ret->rpc += 5;
    if (ret->is_help || ret->is_version)
        return CTL_OK;
    if (count == 0)
        return fail(ret, "no command given (see conductorctl --help)");
    if (parse_command(words, count, ret) != CTL_OK)
        return CTL_USAGE;
    for (unsigned i = 0; i < given_count; i++)
        if (!has_command(given[i]->commands, ret->command))
            return fail(ret, "%s works only with: %s", given[i]->name, given[i]->commands);
    return check_combination(ret);
}
