/* Explains what a dangerous command does to sequencing, before the operator confirms it. */
#include "rpcd/ctl/conductorctl.h"
#include "rpcd/fields/member.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct impact {
    const char *self, *leader; /* names; `self` is the node that was asked */
    bool leads;                /* self */
    bool is_blind;             /* self: its consensus process is down, so it knows no members */
    unsigned voters, heard;    /* without the node that stops or loses its vote */
    char silent[256];          /* the voters that were not heard: "b, c" */
    char ready[256];           /* the voters that can take over: "b or c" */
    char *out;
    size_t len, size;
};

__attribute__((format(printf, 2, 3))) static void say(struct impact *o, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    int n = vsnprintf(o->out + o->len, o->size - o->len, fmt, args);
    va_end(args);
    if (n > 0)
        o->len = o->len + (size_t)n < o->size ? o->len + (size_t)n : o->size - 1;
}

static void add_name(char *list, size_t size, const char *separator, const char *id)
{
    size_t len = strlen(list);
    snprintf(list + len, size - len, "%s%s", len > 0 ? separator : "", id);
}

static void count_voters(struct impact *o, const cJSON *status, const char *leaving)
{
    const cJSON *member;
    o->self = field_text(status, "node");
    o->leader = field_text(field_get(status, "leader"), "id");
    o->leads = strcmp(o->self, o->leader) == 0;
    o->is_blind = member_is_consensus_down(status);
    cJSON_ArrayForEach(member, field_get(status, "servers"))
    {
        const char *id = field_text(member, "id");
        if (!member_is_voter(member) || strcmp(id, leaving) == 0)
            continue;
        o->voters++;
        if (!member_is_self(status, member) && (!cJSON_IsNumber(field_get(member, "contact_age_ms")) ||
                                                field_number(member, "contact_age_ms") >= CTL_SILENCE_MS)) {
            add_name(o->silent, sizeof o->silent, ", ", id);
            continue;
        }
        o->heard++;
        if (strcmp(member_reason(member), "ready") == 0)
            add_name(o->ready, sizeof o->ready, " or ", id);
    }
}

static void say_who_takes_over(struct impact *o)
{
    if (o->is_blind)
        say(o, " It is unknown who takes over: the consensus process of %s is down.", o->self);
    else if (o->ready[0] == '\0')
        say(o, " No other voter is ready: SEQUENCING STOPS until one is.");
    else
        say(o, " Sequencing continues on %s.", o->ready);
}

static void say_this_node_stops(struct impact *o, const cJSON *status)
{
    if (o->leads || field_is(status, "sequencer_active"))
        say_who_takes_over(o);
    else
        say(o, " It does not sequence now, so the chain is not affected.");
}

static void say_margin(struct impact *o)
{
    unsigned needed = o->voters / 2 + 1;
    say(o, " %u voter%s", o->voters, o->voters == 1 ? " remains" : "s remain");
    if (o->heard < o->voters)
        say(o, ", but these are silent: %s", o->silent);
    if (o->heard < needed)
        say(o, ". NO BLOCK CAN BE COMMITTED and no member added or removed until a majority is back.");
    else if (o->heard == needed)
        say(o, ". The chain stops if one more fails.");
    else
        say(o, ". The chain survives the loss of %u more.", o->heard - needed);
}

static bool describe_member_change(struct impact *o, const cJSON *status, const char *command, const char *id)
{
    if (!member_is_voter(member_find(status, id)))
        return false;
    say(o, "%s loses its vote%s.", id, strcmp(command, "remove") == 0 ? " and leaves the cluster" : "");
    if (strcmp(id, o->leader) == 0) {
        say(o, " It is the leader.");
        say_who_takes_over(o);
    }
    say_margin(o);
    return true;
}

/* Without --force, consensus refuses a rewind that it has not advised, so no confirmation is needed. */
static bool describe_head(struct impact *o, const struct ctl_request *req, const cJSON *status)
{
    const cJSON *present = field_get(status, "unsafe_head");
    const bool is_rewind =
        cJSON_IsObject(present) && strtoull(req->words[0], NULL, 10) <= field_number(present, "number");
    say(o, "This moves the unsafe head from block %" PRIu64 " to block %s. %s", field_number(present, "number"),
        req->words[0],
        is_rewind ? "That is an UNSAFE REORG." : "If it does not build on the present head, that is an unsafe reorg.");
    return !is_rewind || req->is_forced || cJSON_IsObject(field_get(status, "majority_head"));
}

bool ctl_describe_impact(const struct ctl_request *req, const cJSON *status, char *ret, size_t size)
{
    struct impact o = {.out = ret, .size = size};
    const char *command = req->command, *word = req->word_count > 0 ? req->words[0] : "";
    bool is_member_change = strcmp(command, "remove") == 0 || strcmp(command, "demote") == 0;
    bool is_restart = strcmp(command, "node restart") == 0;
    ret[0] = '\0';
    count_voters(&o, status, is_member_change ? word : field_text(status, "node"));
    if (is_member_change)
        return describe_member_change(&o, status, command, word);
    if (strncmp(command, "adopt-head", strlen("adopt-head")) == 0)
        return describe_head(&o, req, status);
    if (strcmp(command, "restart") == 0) {
        if (strcmp(word, "consensus") == 0 && o.leads)
            say(&o, "%s leads. No block is committed until it or another node is elected.", o.self);
    } else if (strcmp(command, "halt") == 0) {
        say(&o, "THIS STOPS THE CHAIN. No block is committed until somebody runs conductorctl resume, even if nodes "
                "restart.");
    } else if (strcmp(command, "accept-loss") == 0) {
        say(&o, "Acknowledged blocks that only the missing voters have may be replaced. Continue only if these voters "
                "and their disks are lost for good (conductorctl doctor names them).");
    } else if (strcmp(command, "override") == 0) {
        if (strcmp(word, "true") == 0)
            say(&o, "%s will claim to lead, whatever Raft says. If another node sequences as well, the chain forks.",
                o.self);
    } else if (strcmp(command, "stop") == 0) {
        say(&o, "%s will not sequence until op-conductor is restarted. It keeps its vote.", o.self);
        say_this_node_stops(&o, status);
    } else if (member_find_op_node(status) != NULL) { /* else it will be refused */
        say(&o,
            is_restart ? "This restarts op-node of %s."
                       : "This stops op-node of %s until you run conductorctl node start.",
            o.self);
        say_this_node_stops(&o, status);
    }
    return ret[0] != '\0';
}
