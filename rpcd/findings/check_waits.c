/* Explains why a node does not act, by reporting its wait reason and its hold-down. */
#include "rpcd/findings/check_links.h"
#include "rpcd/findings/describe_round.h"
#include "rpcd/findings/describe_stall.h"
#include "rpcd/findings/expected_symptoms.h"
#include "rpcd/findings/findings.h"
#include "rpcd/status_reader/phrase.h"
#include "rpcd/status_reader/status_words.h"

#include <inttypes.h>
#include <stdio.h>

/* The finding and the fix for each wait reason. Waits within a sequencer start or a leadership transfer have no entry,
 * because a timeout ends them. WAIT_OPERATOR and WAIT_HALT have none either, because other checks report them, and
 * those checks know when advising `conductorctl resume` would do harm. */
static const struct remedy {
    enum finding_id id;
    const char *fix;
} remedies[WAIT_REASON_COUNT + 1] = {
    [WAIT_LEADER] = {FINDING_WAITING, "check that a quorum of the voters is running, and that this node is a member"},
    [WAIT_HEALTH_CHECK] =
        {FINDING_WAITING,
         "wait a few seconds. If this persists, check that healthd is running, and that op-node answers at --node.rpc"},
    [WAIT_OP_NODE] = {FINDING_LEADER_BLOCKED,
                      "check that op-node runs with --conductor.enabled and the admin API, and that --node.rpc is "
                      "correct. If this is a witness, start a voter that has an op-node"},
    [WAIT_RETRY] = {FINDING_WAITING, "conductorctl events shows what failed, and op-node's log shows why"},
    [WAIT_EVIDENCE] = {FINDING_WAITING,
                       "wait a minute. If this persists, start the voters that are down, and compare the L1 endpoints "
                       "of the op-nodes. conductorctl doctor NAME shows another voter's view"},
    [WAIT_ADOPTION] = {FINDING_WAITING, "wait 30 s. If this persists, start the voters that are down. If op-node's "
                                        "blocks are canonical, pass its head to conductorctl adopt-head"},
    [WAIT_CLIENT_HEAD] = {FINDING_WAITING,
                          "wait while the execution client starts or syncs. If this persists, read its log"},
    [WAIT_QUIET] = {FINDING_WAITING, "wait a few seconds. If this persists, look for a sequencer outside this cluster"},
    [WAIT_OTHER_SEQUENCER] = {FINDING_LEADER_BLOCKED,
                              "find the op-node that builds these blocks. If it should not, call admin_stopSequencer "
                              "there. If it belongs to the chain's real cluster, stop this conductor instead"},
    [WAIT_TURN] = {FINDING_WAITING, "wait 30 s. With --raft.initial-members, the nodes form only one cluster"},
    [WAIT_SAFE_HEAD] =
        {FINDING_SAFE_LAG_LIMIT,
         "check op-batcher with conductorctl batcher, then op-node's L1 "
         "endpoint. The chain continues by itself when batches arrive. A failover would not help. If op-batcher works, "
         "restart the op-nodes, because they may have missed an L1 reorg"},
    [WAIT_BETTER_VOTER] = {FINDING_LEADER_BLOCKED,
                           "read op-node's log and conductorctl events, and run conductorctl doctor NAME for the other "
                           "voters: if all their attempts fail, they probably share the fault. If op-node runs with "
                           "--sequencer.max-safe-lag, give the conductor that flag too, and check op-batcher"},
    [WAIT_FAILOVER_DELAY] =
        {FINDING_WAITING,
         "fix the other findings. If only this node has the fault, it transfers leadership automatically"},
    [WAIT_REASON_COUNT] = {FINDING_WAITING, "use the conductorctl of that node's release, which knows this reason"},
};

/* Appends details that may explain a stall to `ret`: the lag of the safe head, the node's health, the number of failed
 * commits and the voters' eligibility. op-node itself does not report why it builds no blocks. */
static void add_stall_details(const struct conductor_status *s, char ret[DOCTOR_TEXT_SIZE])
{
    const char *separator = "";
    if (s->safe_head.is_known && s->node_head.number >= s->safe_head.number)
        phrase_add(ret, DOCTOR_TEXT_SIZE, ". The safe head is %" PRIu64 " blocks behind",
                   s->node_head.number - s->safe_head.number);
    if (s->wait == WAIT_SAFE_HEAD)
        return;
    phrase_add(ret, DOCTOR_TEXT_SIZE,
               ". Health: %s. Failed commits: %" PRIu64 ". Voters:", words_describe_check(s->health),
               s->commits_failed);
    FOR_EACH_MEMBER (m, s) {
        if (!m->is_voter)
            continue;
        phrase_add(ret, DOCTOR_TEXT_SIZE, "%s %s (%s)", separator, m->id,
                   m->is_current ? words_describe_eligibility(m->eligibility) : "not reporting");
        separator = ",";
    }
}

static void check_wait(struct doctor_report *r, const struct conductor_status *s)
{
    const struct remedy *remedy = &remedies[s->wait];
    char text[DOCTOR_TEXT_SIZE] = "";
    if (remedy->id == FINDING_NONE || member_op_node_hangs(s->self))
        return;
    if (s->wait == WAIT_BETTER_VOTER && expected_no_blocks(s))
        return; /* The finding "halted" or "drained" already explains the wait. */
    if (s->wait == WAIT_OTHER_SEQUENCER && s->readiness == READY_SPLIT_BRAIN)
        return; /* The finding "split_brain" already explains the wait, and has the right fix. */
    if (s->wait == WAIT_ADOPTION && s->outside_head.block.is_known && !s->outside_head.has_quorum)
        return; /* The finding "outside_blocks" does. */
    if (s->wait == WAIT_EVIDENCE && s->last_good.is_known && client_has(s->client.kind, QUIRK_KEEPS_ORPHANED))
        return; /* The finding "client_on_orphaned_blocks" does, and waiting would not help. */
    if (expected_other_conductor(s))
        return; /* The finding "commits_elsewhere" does. */
    if (s->is_leader && s->wait == WAIT_BETTER_VOTER) {
        describe_stall(s, text);
        describe_round(s, text);
    } else {
        snprintf(text, sizeof text, "%s%s waits for %s", s->is_leader ? s->node : "this node",
                 s->is_leader ? " leads, and" : "", s->wait_text);
    }
    if (s->wait == WAIT_SAFE_HEAD || s->wait == WAIT_BETTER_VOTER)
        add_stall_details(s, text);
    const char *fix = s->wait == WAIT_BETTER_VOTER && links_delay_commits(s) ? LINKS_FIX : remedy->fix;
    doctor_add(r, remedy->id == FINDING_WAITING ? DOCTOR_WARNING : DOCTOR_ERROR,
               s->is_leader ? remedy->id : FINDING_WAITING, fix, "%s", text);
}

static void check_hold_down(struct doctor_report *r, const struct conductor_status *s)
{
    char times[48] = "";
    if (s->readiness != READY_HELD_DOWN)
        return;
    if (s->self->failures > 1)
        snprintf(times, sizeof times, " %" PRIu64 " times in a row", s->self->failures);
    doctor_add(r, DOCTOR_WARNING, FINDING_HELD_DOWN,
               "conductorctl events shows why. The hold-down ends when blocks are timely again, or within five "
               "minutes of the last voter's attempt. If you have repaired this node, conductorctl unpause "
               "lets it retry now",
               "this node is in hold-down: it gave up leadership%s, so other voters are preferred", times);
}

void doctor_check_waits(struct doctor_report *r, const struct conductor_status *s)
{
    check_wait(r, s);
    check_hold_down(r, s);
}
