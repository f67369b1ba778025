/* Explains what a dangerous command does to sequencing, before the operator confirms it. */
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/findings/check_batches.h"
#include "rpcd/status_reader/phrase.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct impact {
    const struct conductor_status *status;
    unsigned voters, working;            /* Both counts exclude the node that stops or loses its vote. */
    char failed[256];                    /* The names of the voters that do not work, as in "b, c". */
    bool has_hung_disk, has_lagging_log; /* That is the fault of one of them. */
    char ready[256];                     /* The names of the ready voters, as in "b or c". */
    char *out;
    size_t size;
};

#define APPEND(o, ...) phrase_add((o)->out, (o)->size, __VA_ARGS__)

static void count_voters(struct impact *o, const char *leaving)
{
    FOR_EACH_MEMBER (m, o->status) {
        if (!m->is_voter || strcmp(m->id, leaving) == 0)
            continue;
        o->voters++;
        if (!member_is_working_voter(m)) {
            phrase_list(o->failed, sizeof o->failed, ", ", m->id);
            o->has_hung_disk = o->has_hung_disk || member_disk_hangs(m);
            o->has_lagging_log = o->has_lagging_log || member_log_lags(m);
            continue;
        }
        o->working++;
        if (member_is_ready(m))
            phrase_list(o->ready, sizeof o->ready, " or ", m->id);
    }
}

static void describe_successor(struct impact *o)
{
    if (o->status->is_consensus_down)
        APPEND(o, " It is unknown who takes over: the consensus process of %s is down.", o->status->node);
    else if (o->ready[0] == '\0')
        APPEND(o, " No other voter is ready: SEQUENCING STOPS until one is.");
    else
        APPEND(o, " Sequencing continues on %s.", o->ready);
}

static void describe_node_stop(struct impact *o, const struct conductor_status *status)
{
    if (status->is_leader || status->sequencer_active == NODE_YES)
        describe_successor(o);
    else
        APPEND(o, " It does not sequence now, so the chain is not affected.");
}

static void describe_quorum_margin(struct impact *o)
{
    unsigned needed = o->voters / 2 + 1;
    APPEND(o, " %u voter%s", o->voters, o->voters == 1 ? " remains" : "s remain");
    if (o->working < o->voters)
        APPEND(o, ", but these are unreachable%s%s: %s", o->has_hung_disk ? " or have a disk that hangs" : "",
               o->has_lagging_log ? " or have a Raft log that lags" : "", o->failed);
    if (o->working < needed)
        APPEND(o, ". NO BLOCK CAN BE COMMITTED and no member added or removed until the quorum is restored.");
    else if (o->working == needed)
        APPEND(o, ". The chain stops if one more fails.");
    else
        APPEND(o, ". The chain survives the loss of %u more.", o->working - needed);
}

static bool describe_member_change(struct impact *o, const struct conductor_status *status, const char *command,
                                   const char *id)
{
    if (!member_find(status, id)->is_voter)
        return false;
    APPEND(o, "%s loses its vote%s.", id, strcmp(command, "remove") == 0 ? " and leaves the cluster" : "");
    if (strcmp(id, status->leader_id) == 0) {
        APPEND(o, " It is the leader.");
        describe_successor(o);
    }
    describe_quorum_margin(o);
    return true;
}

/* Describes the effect of adopt-head, and returns whether the operator must confirm it. The only case without a
 * confirmation is a rewind that the leader will reject anyway, because the leader recommends no rewind and --force is
 * not given. */
static bool describe_head(struct impact *o, const struct ctl_request *req, const struct conductor_status *status)
{
    const struct status_block *present = &status->consensus_head;
    const bool is_rewind = present->is_known && strtoull(req->words[0], NULL, 10) <= present->number;
    APPEND(o, "This moves the consensus head from block %" PRIu64 " to block %s. %s", present->number, req->words[0],
           is_rewind ? "That is an UNSAFE REORG."
                     : "If it does not build on the present head, that is an unsafe reorg.");
    return !is_rewind || req->is_forced || status->majority_head.is_known;
}

static void describe_batcher_stop(struct impact *o, const struct conductor_status *status)
{
    APPEND(o,
           "The cluster posts NO BLOCK TO L1 until somebody runs conductorctl batcher start, even if nodes restart. ");
    if (status->window.unsafe_blocks > 0 && !status->window.has_expired) {
        batches_describe_unposted(status, o->out, o->size);
    } else if (status->window.size != 0 && !status->window.has_expired) {
        APPEND(o, "New blocks are replaced with empty ones in about ");
        phrase_add_duration(o->out, o->size, status->window.left_s);
    } else {
        APPEND(o, "op-node replaces each block that misses its sequencing window with an empty one");
    }
    APPEND(o, ".");
}

bool ctl_describe_impact(const struct ctl_request *req, const struct conductor_status *status, char *ret, size_t size)
{
    struct impact o = {.status = status, .out = ret, .size = size};
    const char *command = req->command, *argument = req->word_count > 0 ? req->words[0] : "";
    bool is_member_change = strcmp(command, "remove") == 0 || strcmp(command, "demote") == 0;
    bool is_restart = strcmp(command, "node restart") == 0;
    ret[0] = '\0';
    count_voters(&o, is_member_change ? argument : status->node);
    if (is_member_change)
        return describe_member_change(&o, status, command, argument);
    if (strncmp(command, "adopt-head", strlen("adopt-head")) == 0)
        return describe_head(&o, req, status);
    if (strcmp(command, "restart") == 0) {
        if (strcmp(argument, "consensus") == 0 && status->is_leader)
            APPEND(&o, "%s leads. No block is committed until it or another node is elected.", status->node);
    } else if (strcmp(command, "shadow take-over") == 0) {
        if (status->shadow.mode != SHADOW_OFF)
            APPEND(&o, "This cluster will commit the chain's blocks, and will pause the Go conductors.");
    } else if (strcmp(command, "shadow hand-back") == 0) {
        if (status->shadow.mode == SHADOW_OFF && status->shadow.is_used)
            APPEND(&o, "The Go op-conductor will commit the chain's blocks, and this cluster will forget its own.");
    } else if (strcmp(command, "halt") == 0) {
        if (status->shadow.mode == SHADOW_OFF || shadow_is_switching(status->shadow.mode))
            APPEND(&o,
                   "THIS STOPS THE CHAIN. No block is committed until somebody runs conductorctl resume, even if nodes "
                   "restart.");
    } else if (strcmp(command, "batcher stop") == 0) {
        describe_batcher_stop(&o, status);
    } else if (strcmp(command, "accept-loss") == 0) {
        APPEND(&o, "Committed blocks that only the missing voters have may be reorged. Continue only if these voters "
                   "and their disks are permanently lost (conductorctl doctor names them).");
    } else if (strcmp(command, "override") == 0) {
        if (strcmp(argument, "true") == 0)
            APPEND(
                &o,
                "%s will claim to lead, regardless of Raft. If another node sequences as well, the chain forks (split "
                "brain).",
                status->node);
    } else if (strcmp(command, "stop") == 0) {
        APPEND(&o, "%s will not sequence until op-conductor is restarted. It keeps its vote.", status->node);
        describe_node_stop(&o, status);
    } else if (status->op_node != NULL) {
        /* The command is `node stop` or `node restart`. Without a managed op-node, the conductor rejects both, so there
         * is nothing to describe. */
        APPEND(&o,
               is_restart ? "This restarts op-node of %s."
                          : "This stops op-node of %s until you run conductorctl node start.",
               status->node);
        describe_node_stop(&o, status);
    }
    return ret[0] != '\0';
}
