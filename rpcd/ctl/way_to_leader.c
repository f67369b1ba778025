/* Implements way_to_leader.h. */
#include "rpcd/ctl/way_to_leader.h"

#include "rpcd/ctl/judge.h"
#include "shared/proto/outside_text.h"

#include <stdio.h>
#include <string.h>

#define PROBLEM "leader_problem"
#define REFUSES "leader_refuses"

void way_note_failure(cJSON *own, const struct call *call)
{
    const char *text = call->problem;
    if (strncmp(text, "refused: ", 9) == 0)
        text += 9;
    (void)cJSON_AddStringToObject(own, PROBLEM, text);
    (void)cJSON_AddBoolToObject(own, REFUSES, call->failure == CALL_REFUSED);
}

enum way way_judge(const cJSON *status, char ret_why[WAY_TEXT_SIZE])
{
    char unused[WAY_TEXT_SIZE], *why = ret_why != NULL ? ret_why : unused;
    const char *node = field_text(status, "node"), *leader = judge_leader(status);
    const char *outside = field_text(status, "outside"), *problem = field_text(status, PROBLEM);
    const char *no_leader = member_explain_no_leader(status);
    if (status == NULL) {
        snprintf(why, WAY_TEXT_SIZE, "the conductor does not answer");
        return WAY_NO_LEADER;
    }
    if (leader[0] != '\0' && strcmp(leader, node) == 0 && strstr(outside, OUTSIDE_REMOVED) == NULL)
        return WAY_OPEN;
    if (outside[0] != '\0') {
        snprintf(why, WAY_TEXT_SIZE, "%.128s is not a member: %.500s", node, outside);
        return WAY_OUTSIDE;
    }
    if (no_leader != NULL) {
        const bool is_alone = cJSON_GetArraySize(field_get(status, "servers")) == 0;
        snprintf(why, WAY_TEXT_SIZE, "%.128s %s%s", node, no_leader,
                 is_alone ? "" : ", and a leader needs a majority of the voters");
        return is_alone && !member_is_consensus_down(status) ? WAY_OUTSIDE : WAY_NO_LEADER;
    }
    if (!judge_passes_calls_on(status)) {
        snprintf(why, WAY_TEXT_SIZE, "%.128s is not the leader, and runs an earlier release, which passes nothing on",
                 node);
        return WAY_EARLIER;
    }
    if (strstr(problem, "earlier release") != NULL) {
        snprintf(why, WAY_TEXT_SIZE, "the leader runs an earlier release, which takes no calls from other members");
        return WAY_EARLIER;
    }
    snprintf(why, WAY_TEXT_SIZE, "%.128s cannot reach the leader: %.500s", node,
             problem[0] != '\0' ? problem : "leadership is moving");
    return field_is(status, REFUSES) ? WAY_REFUSED : WAY_NO_LEADER;
}

void way_explain(const cJSON *status, char ret[WAY_TEXT_SIZE])
{
    ret[0] = '\0';
    const enum way way = way_judge(status, ret);
    const size_t len = strlen(ret), room = WAY_TEXT_SIZE - len;
    if (way == WAY_OPEN && field_is(status, "leader_ready"))
        snprintf(ret, room, "%s leads now: try again", judge_leader(status));
    else if (way == WAY_OPEN)
        snprintf(ret, room,
                 "no majority of the voters confirms that %s leads. Start those that are down, and try again",
                 judge_leader(status));
    else if (way == WAY_OUTSIDE)
        snprintf(ret + len, room, ". Run this on a member");
    else if (way == WAY_NO_LEADER)
        snprintf(ret + len, room, ". Try on another member, or start the voters that are down");
    else
        snprintf(ret + len, room, ". %s leads (consensus address %s): run this there, or add --rpc URL",
                 judge_leader(status), field_text(field_get(status, "leader"), "addr"));
}

bool way_was_wrong(const struct call *call)
{
    return call->failure == CALL_REFUSED &&
           (strstr(call->problem, "not the leader") != NULL || strstr(call->problem, "leadership lost") != NULL);
}
