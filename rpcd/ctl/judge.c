/* Implements judge.h. */
#include "rpcd/ctl/judge.h"

#include "rpcd/ctl/conductorctl.h"

#include <inttypes.h>
#include <string.h>

const char *judge_leader(const cJSON *status)
{
    return field_text(field_get(status, "leader"), "id");
}

bool judge_passes_calls_on(const cJSON *status)
{
    return field_get(status, "halt") != NULL;
}

bool judge_is_silent(const cJSON *status, const cJSON *member)
{
    return !member_is_self(status, member) && field_number(member, "contact_age_ms") >= CTL_SILENCE_MS;
}

static bool is_heard(const cJSON *status, const cJSON *member, char why[JUDGE_WHY_SIZE])
{
    const char *name = field_text(member, "id");
    if (judge_is_silent(status, member))
        snprintf(why, JUDGE_WHY_SIZE, "%.128s has been silent for %" PRIu64 " s", name,
                 field_number(member, "contact_age_ms") / 1000);
    else if (!member_is_self(status, member) && !cJSON_IsNumber(field_get(member, "contact_age_ms")))
        snprintf(why, JUDGE_WHY_SIZE, "%.128s is silent: it was never heard from", name);
    else if (cJSON_IsFalse(field_get(member, "connected"))) /* an earlier release does not say */
        snprintf(why, JUDGE_WHY_SIZE, "%.128s is not connected", name);
    else
        return true;
    return false;
}

/* NULL if there is none, or it is old. */
static const cJSON *find_record(const cJSON *member)
{
    const cJSON *record = field_get(member, "record");
    return cJSON_IsObject(record) && field_number(record, "age_ms") < CTL_SILENCE_MS ? record : NULL;
}

bool judge_is_ready(const cJSON *status, const cJSON *member, char ret_why[JUDGE_WHY_SIZE])
{
    char unused[JUDGE_WHY_SIZE], *why = ret_why != NULL ? ret_why : unused;
    const char *name = field_text(member, "id"), *reason = member_reason(member);
    if (!member_is_voter(member))
        snprintf(why, JUDGE_WHY_SIZE, "%.128s has no vote", name);
    else if (!is_heard(status, member, why))
        return false;
    else if (field_is(member, "drained"))
        snprintf(why, JUDGE_WHY_SIZE, "%.128s is drained", name);
    else if (find_record(member) == NULL)
        snprintf(why, JUDGE_WHY_SIZE, "%.128s does not report how it is", name);
    else if (strcmp(reason, "ready") != 0)
        snprintf(why, JUDGE_WHY_SIZE, "%.128s is not ready: %.64s", name, reason);
    else
        return true;
    return false;
}

bool judge_has_other_ready(const cJSON *status, const char *name)
{
    const cJSON *member;
    cJSON_ArrayForEach(member, field_get(status, "servers"))
    {
        if (strcmp(field_text(member, "id"), name) != 0 && judge_is_ready(status, member, NULL))
            return true;
    }
    return false;
}

bool judge_target(const cJSON *status, const char *name, bool needs_ready, char ret_why[JUDGE_WHY_SIZE])
{
    const cJSON *member = member_find(status, name);
    if (member == NULL) {
        snprintf(ret_why, JUDGE_WHY_SIZE, "%.128s is not a member", name);
        return false;
    }
    return needs_ready ? judge_is_ready(status, member, ret_why) : is_heard(status, member, ret_why);
}

/* Such a leader hands leadership on at once. */
static bool gives_way(const cJSON *member, const char *reason)
{
    return field_is(member, "drained") || strcmp(reason, "stopped") == 0 || strcmp(reason, "witness") == 0;
}

bool judge_is_kept_back(const cJSON *member, const char *reason)
{
    return !member_is_voter(member) || gives_way(member, reason) || strcmp(reason, "paused") == 0;
}

/* A sequencer that does not commit its blocks here, as before a cut-over, goes on whoever leads. */
static bool does_chain_run(const cJSON *status)
{
    return field_is(status, "sequencer_active") && !cJSON_IsFalse(field_get(status, "conductor_enabled")) &&
           cJSON_IsObject(field_get(status, "unsafe_head")) &&
           strcmp(field_text(field_get(status, "halt"), "kind"), "ordered") != 0;
}

bool judge_transfer(const cJSON *status, char ret_why[JUDGE_WHY_SIZE])
{
    unsigned others = 0, can_lead = 0, can_sequence = 0;
    const cJSON *member;
    cJSON_ArrayForEach(member, field_get(status, "servers"))
    {
        const char *reason = member_reason(member);
        if (member_is_self(status, member) || !member_is_voter(member))
            continue;
        others++;
        if (!is_heard(status, member, ret_why) || gives_way(member, reason))
            continue;
        can_lead++;
        /* Other faults may pass, or leave it able to build blocks. */
        can_sequence += strcmp(reason, "paused") != 0 && strcmp(reason, "node_down") != 0 &&
                        strcmp(reason, "conductor_disabled") != 0 && strcmp(reason, "other_chain") != 0;
    }
    if (others == 0)
        snprintf(ret_why, JUDGE_WHY_SIZE, "%.128s is the only voter. Add one with conductorctl add-voter",
                 judge_leader(status));
    else if (can_lead == 0)
        snprintf(ret_why, JUDGE_WHY_SIZE,
                 "no other voter can lead: each is silent, stopped, drained or a witness (see conductorctl status)");
    else if (can_sequence == 0 && does_chain_run(status))
        snprintf(ret_why, JUDGE_WHY_SIZE,
                 "the chain would stop: the other voters are paused or cannot sequence (see conductorctl status). "
                 "%s. To transfer anyway, add --force",
                 cJSON_IsObject(field_get(status, "halt")) ? "A halt is in force" : "Resume or repair one");
    else
        return true;
    return false;
}

bool judge_is_removed(const cJSON *status, const char *name)
{
    const char *node = field_text(status, "node");
    if (strcmp(node, name) == 0)
        return strstr(field_text(status, "outside"), "was removed") != NULL; /* by its log, or by a peer */
    return node[0] != '\0' && strcmp(node, judge_leader(status)) == 0 && member_find(status, name) == NULL;
}

/* A new leader may show a change that no majority has yet. */
static const cJSON *find_confirmed(const cJSON *status, const char *name)
{
    const bool is_leaders = strcmp(field_text(status, "node"), judge_leader(status)) == 0;
    return is_leaders && field_is(status, "leader_ready") ? member_find(status, name) : NULL;
}

bool judge_is_voter(const cJSON *status, const char *name)
{
    return member_is_voter(find_confirmed(status, name));
}

bool judge_is_standby(const cJSON *status, const char *name)
{
    return find_confirmed(status, name) != NULL && !judge_is_voter(status, name);
}

const char *judge_find_sequencer(const cJSON *status)
{
    const cJSON *member;
    if (field_is(status, "sequencer_active"))
        return field_text(status, "node");
    cJSON_ArrayForEach(member, field_get(status, "servers"))
    {
        if (field_is(find_record(member), "sequencing"))
            return field_text(member, "id");
    }
    return NULL;
}

const char *judge_find_lost_sequencer(const cJSON *status)
{
    const cJSON *member;
    cJSON_ArrayForEach(member, field_get(status, "servers"))
    {
        char why[JUDGE_WHY_SIZE];
        const bool is_lost = !is_heard(status, member, why) || find_record(member) == NULL;
        if (is_lost && field_is(field_get(member, "record"), "sequencing"))
            return field_text(member, "id");
    }
    return NULL;
}

/* What the member's clock shows now; 0 if unknown. */
static int64_t read_clock_ms(const cJSON *member)
{
    const cJSON *record = find_record(member);
    const uint64_t wall_ms = field_number(record, "wall_ms");
    return wall_ms == 0 || wall_ms > INT64_MAX / 2 ? 0 : (int64_t)(wall_ms + field_number(record, "age_ms"));
}

int64_t judge_clock_ahead_ms(const cJSON *status, const cJSON *member)
{
    const int64_t ours = read_clock_ms(member_find(status, field_text(status, "node"))), theirs = read_clock_ms(member);
    return ours != 0 && theirs != 0 ? theirs - ours : 0;
}
