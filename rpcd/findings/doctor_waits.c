/* The checks of conductorctl doctor that say why a node does not act: what it waits for, and whether it is held back.
 */
#include "rpcd/fields/member.h"
#include "rpcd/findings/doctor_orders.h"
#include "rpcd/findings/findings.h"
#include "shared/proto/wait_reason.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

struct remedy {
    enum doctor_severity severity;
    const char *fix; /* NULL: no finding */
};

/* The steps of a start or a handover are left out, because each has a deadline. WAIT_OPERATOR has the findings "paused"
 * and "stopped", which know when a resume would do harm, and "drained". WAIT_HALT has the finding "halt". */
static const struct remedy remedies[WAIT_REASON_COUNT] = {
    [WAIT_LEADER] = {DOCTOR_WARNING, "check that a majority of the voters runs, and that this node is a member"},
    [WAIT_HEALTH_CHECK] = {DOCTOR_WARNING, "wait a few seconds. If it stays so, check that healthd runs, and that "
                                           "op-node answers at --node.rpc"},
    [WAIT_OP_NODE] = {DOCTOR_ERROR, "check that op-node runs with --conductor.enabled and the admin API, and that "
                                    "--node.rpc is right. If this is a witness, start a voter that has an op-node"},
    [WAIT_RETRY] = {DOCTOR_WARNING, "conductorctl events shows what failed, and op-node's log why"},
    [WAIT_EVIDENCE] = {DOCTOR_WARNING,
                       "wait a minute. If it stays so, start the voters that are down, and compare the "
                       "L1 endpoints of the op-nodes. conductorctl doctor NAME shows what another voter knows"},
    [WAIT_ADOPTION] = {DOCTOR_WARNING, "wait half a minute. If it stays so, start the voters that are down. If "
                                       "op-node's blocks are right, give its head to conductorctl adopt-head"},
    [WAIT_CLIENT_HEAD] = {DOCTOR_WARNING, "wait while the execution client starts or syncs. If it stays so, read its "
                                          "log"},
    [WAIT_QUIET] = {DOCTOR_WARNING, "wait a few seconds. If it stays so, look for a sequencer outside this cluster"},
    [WAIT_OTHER_SEQUENCER] = {DOCTOR_ERROR,
                              "find the op-node that builds these blocks. If it should not, call admin_stopSequencer "
                              "there. If it belongs to the chain's real cluster, stop this conductor instead"},
    [WAIT_TURN] = {DOCTOR_WARNING, "wait half a minute. With --raft.initial-members, servers form only one cluster"},
    [WAIT_SAFE_HEAD] = {DOCTOR_ERROR,
                        "check that op-batcher runs, reaches the leader and can pay, then op-node's L1 endpoint. The "
                        "chain goes on by itself when batches arrive. Another leader would not help"},
    [WAIT_BETTER_VOTER] = {DOCTOR_ERROR,
                           "read op-node's log and conductorctl events, and run conductorctl doctor NAME for the other "
                           "voters: a fault that all share moves no leadership. If op-node runs with "
                           "--sequencer.max-safe-lag, give the conductor that flag too, and check op-batcher"},
    [WAIT_LASTING_FAULT] = {DOCTOR_WARNING, "repair what the other findings name. If only this node has the fault, it "
                                            "hands over by itself"},
};

/* WAIT_REASON_COUNT: a later release has named it. */
static unsigned find_reason(const char *name)
{
    unsigned reason = 0;
    while (reason < WAIT_REASON_COUNT && strcmp(wait_reason_words(reason)->name, name) != 0)
        reason++;
    return reason;
}

static void describe_safe_lag(const cJSON *status, char *ret, size_t size)
{
    const uint64_t head = field_number(field_get(status, "node_head"), "number");
    const uint64_t safe = field_number(field_get(status, "safe_head"), "number");
    if (cJSON_IsObject(field_get(status, "safe_head")) && head >= safe)
        snprintf(ret, size, ". The safe head is %" PRIu64 " blocks behind", head - safe);
}

/* op-node does not say why it builds nothing, so this lists what may explain it. */
static void describe_standstill(const cJSON *status, char *ret, size_t size)
{
    const cJSON *server;
    describe_safe_lag(status, ret, size);
    size_t len = strlen(ret);
    snprintf(ret + len, size - len,
             ". Health: %s. Failed commits: %" PRIu64 ". Ability of the voters:", field_text(status, "health_reason"),
             field_number(status, "commits_failed"));
    const char *comma = "";
    cJSON_ArrayForEach(server, field_get(status, "servers"))
    {
        const cJSON *record = field_get(server, "record");
        const char *ability = field_text(field_get(record, "fitness"), "ability");
        if (!member_is_voter(server))
            continue;
        if (!cJSON_IsObject(record) || field_number(record, "age_ms") > DOCTOR_RECORD_MAX_MS)
            ability = "silent";
        len = strlen(ret);
        snprintf(ret + len, size - len, "%s %s %s", comma, field_text(server, "id"),
                 ability[0] != '\0' ? ability : "unknown");
        comma = ",";
    }
}

static void judge_reason(struct doctor_report *r, const cJSON *status)
{
    static const struct remedy of_later_release = {DOCTOR_WARNING, "run the conductorctl of that node's release"};
    const char *name = field_text(status, "waits_for");
    const unsigned reason = find_reason(name);
    const struct remedy *remedy = reason < WAIT_REASON_COUNT ? &remedies[reason] : &of_later_release;
    char known[sizeof r->findings[0].text] = "";
    if (name[0] == '\0' || remedy->fix == NULL)
        return;
    if (orders_stop_chain(status) && reason == WAIT_BETTER_VOTER)
        return; /* the findings "halt" and "drained" say why */
    if (reason == WAIT_OTHER_SEQUENCER && strcmp(field_text(status, "ready_reason"), "another_sequencer") == 0)
        return; /* the finding "readiness" has the steps for a new cluster */
    if (reason == WAIT_SAFE_HEAD)
        describe_safe_lag(status, known, sizeof known);
    else if (reason == WAIT_BETTER_VOTER)
        describe_standstill(status, known, sizeof known);
    doctor_add(r, remedy->severity, "waits", remedy->fix, "this node waits for %s%s",
               field_text(status, "waits_for_text"), known);
}

static void judge_held_down(struct doctor_report *r, const cJSON *status)
{
    const cJSON *record = field_get(member_find(status, field_text(status, "node")), "record");
    const uint64_t failures = field_number(field_get(record, "fitness"), "failures");
    char fix[sizeof r->findings[0].fix], times[48] = "";
    if (strcmp(field_text(status, "ready_reason"), "held_down") != 0)
        return;
    if (failures > 1)
        snprintf(times, sizeof times, " %" PRIu64 " times in a row", failures);
    snprintf(fix, sizeof fix,
             "conductorctl events shows why. This ends by itself: it lasts %" PRIu64 " s, and twice as long after each "
             "further failure in a row, up to %" PRIu64 " minutes",
             LIMIT_DOUBT_FIRST_MS / 1000, LIMIT_DOUBT_MAX_MS / 60000);
    doctor_add(r, DOCTOR_WARNING, "readiness", fix, "this node gave up leadership%s, so other voters go first", times);
}

void doctor_judge_waits(struct doctor_report *r, const cJSON *status)
{
    judge_reason(r, status);
    judge_held_down(r, status);
}
