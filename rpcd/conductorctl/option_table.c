#include "rpcd/conductorctl/option_table.h"

#include <string.h>

#define FIELD(name) offsetof(struct ctl_request, name)
#define TIMEOUT "--timeout", NULL, "SECONDS", false, FIELD(timeout)
#define FORCE "--force", NULL, NULL, false, FIELD(is_forced)

const struct ctl_option option_table[] = {
    {"--rpc", NULL, "URL", true, FIELD(rpc), NULL,
     "address of the conductor: http(s)://HOST:PORT, or the path of its admin socket"},
    {"--ca", NULL, "FILE", true, FIELD(ca), NULL,
     "additional CA for HTTPS (default: $CONDUCTORCTL_CA, or the CAs of the local conductor)"},
    {"--json", NULL, NULL, false, FIELD(is_json), NULL,
     "print JSON; events, logs and streams have one object per line"},
    {"--yes", NULL, NULL, false, FIELD(is_yes), NULL, "skip the confirmation prompt, which fails without a terminal"},
    {"--help", "-h", NULL, false, FIELD(is_help), NULL, "show the help and exit (also -h)"},
    {"--version", "-v", NULL, false, FIELD(is_version), NULL, "print the version of conductorctl and exit (also -v)"},
    {"--node", NULL, "NAME", true, FIELD(node),
     "status, leader, active, members, events, settings, reload, wait-ready, pause, unpause, resume, stop, node start, "
     "node stop, node restart, restart, override, accept-loss, call",
     "run the command on member NAME"},
    {"--node", NULL, "NAME", true, FIELD(node),
     "doctor, drain, undrain, transfer, migrate, add-voter, add-nonvoter, demote, remove, batcher move",
     "another way to give the argument NAME"},
    {"--all", NULL, NULL, false, FIELD(is_all), "pause, unpause, resume, reload", "run the command on all members"},
    {"--reason", NULL, "TEXT", true, FIELD(reason), "halt, transfer", "reason to show in the history"},
    {"--withhold", NULL, NULL, false, FIELD(is_withholding), "halt",
     "keep the blocks that are not on L1 from op-batcher, also during a halt"},
    {"--post", NULL, NULL, false, FIELD(is_posting), "halt", "let op-batcher load the withheld blocks"},
    {"--rolling", NULL, NULL, false, FIELD(is_rolling), "node restart",
     "restart all op-nodes one at a time, ending with the leader"},
    {"--grace", NULL, "SECONDS", false, FIELD(grace), "node restart",
     "with --rolling, how long the new leader must commit blocks (default: 30)"},
    {"--verbose", NULL, NULL, false, FIELD(is_verbose), "status",
     "also show the details of this node, as a pipe always gets them"},
    {"--verbose", NULL, NULL, false, FIELD(is_verbose), "doctor",
     "show every check and fix, as a pipe always gets them"},
    {"--watch", NULL, NULL, false, FIELD(is_watch), "status", "show a live full-screen view until you press q"},
    {"--since", NULL, "TIME", true, FIELD(since), "history, timeline, events",
     "begin at an age such as 12h, or at a date, 'YYYY-MM-DD [HH:MM]'; for timeline and events, a bare number is "
     "the sequence number of an event of this node"},
    {"--until", NULL, "TIME", true, FIELD(until), "history",
     "end at an age or a date, written as for --since (default: now)"},
    {"--limit", NULL, "N", false, FIELD(limit), "events, timeline",
     "show N events, at most 1000 (default: the last 100)"},
    {"-n", NULL, "LINES", false, FIELD(lines), "node logs", "number of lines to show (default: 100)"},
    {"--follow", "-f", NULL, false, FIELD(is_follow), "events, timeline, node logs, flashblocks",
     "keep printing until Ctrl-C (also -f)"},
    {"--ready", NULL, NULL, false, FIELD(is_ready), "wait-ready", "wait until this node can take over (the default)"},
    {"--leading", NULL, NULL, false, FIELD(is_leading), "wait-ready",
     "wait until this node is the leader and is sequencing"},
    {"--publishing", NULL, NULL, false, FIELD(is_publishing), "wait-ready",
     "wait until this node leads, and another member gets its blocks by gossip"},
    {TIMEOUT, "wait-ready", "how long to wait (default: 60)"},
    {TIMEOUT, "bootstrap", "how long to wait (default: 60, but 5 for an unreachable RPC address)"},
    {TIMEOUT, "halt", "how long to wait for the sequencers to stop (default: 10)"},
    {TIMEOUT, "drain", "how long to wait for the leadership transfer (default: 30)"},
    {TIMEOUT, "node restart", "with --rolling, how long to wait for each step (default: 120)"},
    {TIMEOUT, "migrate", "how long to wait for the first block, and for gossip (default: 30)"},
    {TIMEOUT, "batcher move, batcher restart, batcher start", "how long to wait until op-batcher runs (default: 60)"},
    {TIMEOUT, "batcher stop", "how long to wait until op-batcher has stopped (default: 30)"},
    {TIMEOUT, "batcher flush", "how long to wait until the block is safe (default: 600)"},
    {"--here", NULL, NULL, false, FIELD(is_here), "batcher start", "run op-batcher on this node, which has no leader"},
    {"--abort", NULL, NULL, false, FIELD(is_abort), "migrate", "start the old sequencer again, if that is safe"},
    {"--node-rpc", NULL, "URL", true, FIELD(node_rpc), "migrate",
     "address of the old op-node (default: the conductor's --node.rpc)"},
    {"--block-time", NULL, "MS", false, FIELD(block_time), "doctor, bench-disk",
     "block time for the disk check (default: 2000; doctor asks op-node)"},
    {"--heartbeat-timeout", NULL, "MS", false, FIELD(heartbeat_timeout), "doctor, bench-disk",
     "election timeout for the disk check (default: 300; doctor asks the node)"},
    {"--dir", NULL, "DIR", true, FIELD(dir), "doctor", "also benchmark the disk that holds DIR"},
    {"--if-healthy", NULL, NULL, false, FIELD(is_if_healthy), "transfer",
     "with NAME, do nothing unless it is as healthy as a working leader"},
    {FORCE, "transfer", "skip the safety checks"},
    {FORCE, "drain", "drain even if no other voter is ready, or the quorum needs this one"},
    {FORCE, "resume, unpause", "continue even if that forks the chain, or replaces blocks from outside the cluster"},
    {FORCE, "shadow hand-back", "proceed even if the op-nodes of a quorum lack committed blocks"},
    {FORCE, "remove, demote", "proceed even if the cluster loses its quorum, or blocks that only this member has"},
    {FORCE, "node restart", "with --rolling, skip members that are unreachable or not ready"},
    {FORCE, "adopt-head, adopt-head majority", "discard committed blocks even if doctor does not recommend it"},
    {FORCE, "backup, restore", "proceed even if the copy lacks blocks"},
    {"--dry-run", NULL, NULL, false, FIELD(is_dry_run),
     "remove, demote, adopt-head, adopt-head majority, accept-loss, restore, force-new-cluster",
     "only show which blocks would be discarded, and whether they are recoverable"},
};

const size_t option_count = sizeof option_table / sizeof option_table[0];
_Static_assert(sizeof option_table / sizeof option_table[0] <= CTL_OPTIONS_MAX, "raise CTL_OPTIONS_MAX");

static bool is_spelled(const char *name, const char *word, size_t len)
{
    return name != NULL && strlen(name) == len && strncmp(word, name, len) == 0;
}

const struct ctl_option *option_find(const char *word, size_t len)
{
    for (const struct ctl_option *o = option_table; o < option_table + option_count; o++)
        if (is_spelled(o->name, word, len) || is_spelled(o->short_name, word, len))
            return o;
    return NULL;
}

static bool has_command(const char *list, const char *name)
{
    const size_t len = strlen(name);
    for (const char *at = list; (at = strstr(at, name)) != NULL; at += len) {
        const bool begins_item = at == list || (at > list + 1 && at[-2] == ',');
        const bool ends_item = at[len] == '\0' || at[len] == ',';
        if (begins_item && ends_item)
            return true;
    }
    return false;
}

bool option_is_accepted(const char *name, const char *command)
{
    for (const struct ctl_option *o = option_table; o < option_table + option_count; o++)
        if (strcmp(o->name, name) == 0 && (o->commands == NULL || has_command(o->commands, command)))
            return true;
    return false;
}

bool option_applies(const struct ctl_option *o, const struct command *c)
{
    if (o->commands != NULL)
        return has_command(o->commands, c->name);
    if (o->field == FIELD(rpc) || o->field == FIELD(ca))
        return (c->traits & COMMAND_LOCAL) == 0;
    if (o->field == FIELD(is_json))
        return (c->traits & COMMAND_ONE_FORMAT) == 0;
    return o->field == FIELD(is_yes) && (c->traits & (COMMAND_CONFIRMS | COMMAND_CONFIRMS_ITSELF)) != 0;
}

bool option_node_can_be_last_argument(const struct command *c)
{
    /* After an optional argument, a name could not be told from that argument. */
    return (c->traits & COMMAND_NAME_FIRST) == 0 && c->args_min == c->args_max && option_is_accepted("--node", c->name);
}

void option_list_commands(const char *name, char *ret, size_t size)
{
    size_t len = 0;
    ret[0] = '\0';
    for (const struct ctl_option *o = option_table; o < option_table + option_count && len < size; o++)
        if (strcmp(o->name, name) == 0 && o->commands != NULL)
            len += (size_t)snprintf(ret + len, size - len, "%s%s", len > 0 ? ", " : "", o->commands);
}
