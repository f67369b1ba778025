#include "rpcd/conductorctl/cluster/outcome.h"

#include "rpcd/conductorctl/preflight.h"
#include "rpcd/status_reader/json_field.h"
#include "rpcd/status_reader/phrase.h"
#include "rpcd/status_reader/status_words.h"

#include <inttypes.h>
#include <string.h>

#define SAY(...) phrase_add(ret, OUTCOME_SIZE, __VA_ARGS__)

/* Returns the block on which the leader has last started its sequencer in the current term, or NULL. */
static const cJSON *find_start_block(const struct outcome_facts *f)
{
    const cJSON *event, *block = NULL;
    cJSON_ArrayForEach(event, field_get(f->events, "events"))
    {
        const bool is_start = strcmp(field_text(event, "kind"), "sequencer_start") == 0;
        if (is_start && field_number(event, "code") == 0 && field_number(event, "term") == f->status->term)
            block = field_get(event, "head");
    }
    return cJSON_IsObject(block) ? block : NULL;
}

static bool describe_transfer(const struct outcome_facts *f, char ret[OUTCOME_SIZE])
{
    const struct conductor_status *s = f->status;
    const cJSON *block = find_start_block(f);
    if (!s->is_leader)
        return false;
    if (f->argument[0] != '\0' && strcmp(f->argument, s->node) != 0) {
        SAY("%s leads, not %s. See conductorctl status.", s->node, f->argument);
        return false;
    }
    if (s->shadow.mode != SHADOW_OFF) {
        SAY("%s leads the shadowing cluster.", s->node);
    } else if (s->halt.kind != HALT_NONE) {
        SAY("%s leads, and the chain is still halted.", s->node);
    } else if (s->sequencer_active == NODE_YES && block != NULL) {
        SAY("%s leads, and continued from block %" PRIu64 ".", s->node, field_number(block, "number"));
    } else if (s->sequencer_active == NODE_YES) {
        SAY("%s leads and sequences.", s->node);
    } else if (s->readiness != READY_OK) {
        SAY("%s leads, but does not sequence yet: %s.", s->node, words_describe_node(s));
    } else {
        SAY("%s leads, but does not sequence yet. See conductorctl status.", s->node);
        return false;
    }
    return true;
}

static bool describe_pause(const struct outcome_facts *f, char ret[OUTCOME_SIZE])
{
    const struct conductor_status *s = f->status;
    if (s->is_paused)
        SAY("%s is paused%s.\nTo end that: conductorctl unpause %s", s->node,
            s->sequencer_active == NODE_YES ? ", and its op-node still sequences" : "", s->node);
    return s->is_paused;
}

static bool describe_unpause(const struct outcome_facts *f, char ret[OUTCOME_SIZE])
{
    const struct conductor_status *s = f->status;
    if (!s->is_paused)
        SAY("%s is not paused%s.", s->node, s->is_stopped ? ", but remains stopped until its conductor restarts" : "");
    return !s->is_paused;
}

static bool describe_stop(const struct outcome_facts *f, char ret[OUTCOME_SIZE])
{
    const struct conductor_status *s = f->status;
    const bool is_sequencing = s->sequencer_active == NODE_YES;
    if (!s->is_stopped)
        return false;
    SAY("%s is stopped until its conductor restarts%s.", s->node,
        is_sequencing ? ", but its op-node still sequences" : "");
    return !is_sequencing || s->is_paused;
}

static bool describe_undrain(const struct outcome_facts *f, char ret[OUTCOME_SIZE])
{
    const struct member_status *m = member_find(f->status, f->argument);
    if (!f->status->is_leader || m->is_drained)
        return false;
    SAY("%s is not drained.", f->argument);
    return true;
}

static bool describe_membership(const struct outcome_facts *f, bool is_confirmed, const char *state,
                                char ret[OUTCOME_SIZE])
{
    const struct conductor_status *s = f->status;
    if (!is_confirmed)
        return false;
    SAY("%s is %s.", f->argument, state);
    /* A node that was removed no longer learns of the membership. */
    if (s->is_leader && s->self->exists)
        SAY(" The cluster has %u voter%s, and a quorum needs %u.", s->voters, s->voters == 1 ? "" : "s", s->quorum);
    return true;
}

static bool describe_voter(const struct outcome_facts *f, char ret[OUTCOME_SIZE])
{
    return describe_membership(f, confirmed_voter(f->status, f->argument), "a voter", ret);
}

static bool describe_non_voter(const struct outcome_facts *f, char ret[OUTCOME_SIZE])
{
    return describe_membership(f, confirmed_nonvoter(f->status, f->argument), "a non-voter", ret);
}

static bool describe_removal(const struct outcome_facts *f, char ret[OUTCOME_SIZE])
{
    return describe_membership(f, confirmed_removed(f->status, f->argument), "no longer a member", ret);
}

static bool describe_node_start(const struct outcome_facts *f, char ret[OUTCOME_SIZE])
{
    const struct status_process *p = f->status->op_node;
    if (p == NULL || p->state != LIFE_RUNNING)
        return false;
    SAY("The op-node of %s runs, with pid %" PRIu64 ".", f->status->node, p->pid);
    return true;
}

static bool describe_node_stop(const struct outcome_facts *f, char ret[OUTCOME_SIZE])
{
    const struct status_process *p = f->status->op_node;
    if (p == NULL || p->pid != 0)
        return false;
    SAY("The op-node of %s is stopped.\nTo start it: conductorctl node start %s", f->status->node, f->status->node);
    return true;
}

static bool describe_new_process(const struct outcome_facts *f, const char *name, char ret[OUTCOME_SIZE])
{
    const struct conductor_status *s = f->status;
    for (const struct status_process *p = s->processes; p < s->processes + s->process_count; p++) {
        /* The old process may still run when the call returns. */
        if (strcmp(p->name, name) == 0 && p->state == LIFE_RUNNING && p->uptime_ms <= f->elapsed_ms) {
            SAY("The %s process of %s runs again, with pid %" PRIu64 ".", name, s->node, p->pid);
            return true;
        }
    }
    return false;
}

static bool describe_node_restart(const struct outcome_facts *f, char ret[OUTCOME_SIZE])
{
    return describe_new_process(f, "op-node", ret);
}

static bool describe_worker_restart(const struct outcome_facts *f, char ret[OUTCOME_SIZE])
{
    return describe_new_process(f, f->argument, ret);
}

static bool describe_override(const struct outcome_facts *f, char ret[OUTCOME_SIZE])
{
    const struct conductor_status *s = f->status;
    if (s->is_overridden != (strcmp(f->argument, "true") == 0))
        return false;
    if (s->is_overridden)
        SAY("%s claims to be the leader regardless of Raft.\nTo end that: conductorctl override false %s", s->node,
            s->node);
    else
        SAY("The leader override of %s is off.", s->node);
    return true;
}

/* The sequencer may already have built on the adopted block. */
static bool describe_adoption(const struct outcome_facts *f, char ret[OUTCOME_SIZE])
{
    const struct conductor_status *s = f->status;
    if (!s->is_leader || !s->consensus_head.is_known)
        return false;
    SAY("The block was adopted, and the consensus head is now block %" PRIu64 ".", s->consensus_head.number);
    return true;
}

static bool describe_accepted_loss(const struct outcome_facts *f, char ret[OUTCOME_SIZE])
{
    const struct conductor_status *s = f->status;
    if (s->is_consensus_down || s->lost_index > 0)
        return false;
    SAY("%s votes without restriction again.", s->node);
    return true;
}

outcome_fn outcome_find(const char *command)
{
    static const struct {
        const char *command;
        outcome_fn describe;
    } rows[] = {
        {"transfer", describe_transfer},
        {"pause", describe_pause},
        {"unpause", describe_unpause},
        {"resume", describe_unpause},
        {"stop", describe_stop},
        {"undrain", describe_undrain},
        {"add-voter", describe_voter},
        {"add-nonvoter", describe_non_voter},
        {"demote", describe_non_voter},
        {"remove", describe_removal},
        {"node start", describe_node_start},
        {"node stop", describe_node_stop},
        {"node restart", describe_node_restart},
        {"restart", describe_worker_restart},
        {"override", describe_override},
        {"adopt-head", describe_adoption},
        {"adopt-head majority", describe_adoption},
        {"accept-loss", describe_accepted_loss},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (strcmp(rows[i].command, command) == 0)
            return rows[i].describe;
    return NULL;
}
