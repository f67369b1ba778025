/* conductorctl wait-ready: waits until this node can take over, leads, or publishes blocks. */
#include "rpcd/conductorctl/canary.h"
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/status_reader/status_words.h"
#include "shared/base/clock.h"
#include "shared/base/min_max.h"
#include "shared/base/redact.h"
#include "shared/proto/ready_reason.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define POLL_PERIOD_MS 100
#define CALL_TIMEOUT_MS 2000
#define TIMEOUT_DEFAULT_S 60
/* Progress messages begin only after this time, so that a short wait prints none. */
#define QUIET_MS 1000
#define WHY_SIZE 256

/* The term in which the node was last seen leading, or 0, and the consensus head when that term was first seen. */
struct turn {
    uint64_t term, first_number;
    uint64_t ready_number; /* The newest block when the node was first seen ready, or 0. */
};

/* The leader's op-node counts too, because a conductor that has just started knows no consensus head until it has
 * applied its Raft log. */
static bool has_chain_begun(const struct conductor_status *s)
{
    return s->consensus_head.is_known || s->leader->unsafe_head.number > 0;
}

/* Each of the next three functions returns whether its goal is reached. If not, ret_why receives the reason. */
static bool is_ready(const struct conductor_status *s, struct turn *turn, char ret_why[WHY_SIZE])
{
    snprintf(ret_why, WHY_SIZE, "%s is not ready: %s%s%s", s->node, words_describe_node(s),
             s->health_text[0] != '\0' ? ": " : "", s->health_text);
    if (ready_find_blocking_reason(s->readiness_name, true) != NULL)
        return false;
    /* A node stays ready while its op-node starts or resets, but cannot build a block until op-node has a head. An
     * operator who restarted the next node now could leave no node that can. A witness has no op-node, and before the
     * chain has begun, an op-node may get its head only from the first block. */
    snprintf(ret_why, WHY_SIZE, "%s cannot take over yet: its op-node has no head", s->node);
    if (!s->node_head.is_known && s->readiness != READY_WITNESS && has_chain_begun(s))
        return false;
    snprintf(ret_why, WHY_SIZE, "%s should not take over yet: its op-node is still reading L1 again", s->node);
    if (s->rereads_l1)
        return false;
    /* The node can vote and lead without the older payloads, but the next step of a procedure could lose them.
     * Later blocks are left out. A member with a slow disk always lacks a few of the newest, and the wait would not
     * end. */
    if (turn->ready_number == 0)
        turn->ready_number = max_u64(s->consensus_head.number, s->retained.awaited.last);
    return !words_describe_awaited(s, ret_why) || s->retained.awaited.first > turn->ready_number;
}

static bool is_leading(const struct conductor_status *s, char ret_why[WHY_SIZE])
{
    if (strcmp(s->leader_id, s->node) != 0)
        snprintf(ret_why, WHY_SIZE, "%s leads", s->leader_id);
    else if (!s->has_lease)
        snprintf(ret_why, WHY_SIZE, "%s was elected but does not lead yet", s->node);
    else if (s->readiness == READY_DISK_HANGS)
        snprintf(ret_why, WHY_SIZE, "%s leads, but its disk hangs", s->node);
    else if (s->sequencer_active != NODE_YES)
        snprintf(ret_why, WHY_SIZE, "%s leads, but its op-node does not sequence (%s)%s%s", s->node,
                 words_describe_node(s), s->wait_name[0] != '\0' ? ": it waits for " : "", s->wait_text);
    else
        return true;
    return false;
}

static bool is_publishing(const struct conductor_status *s, struct turn *turn, char ret_why[WHY_SIZE])
{
    if (s->is_leader && s->term != turn->term)
        *turn = (struct turn){.term = s->term, .first_number = s->consensus_head.number};
    if (!is_leading(s, ret_why))
        return false;
    snprintf(ret_why, WHY_SIZE, "%s leads, but no other member has received its new blocks by gossip", s->node);
    return canary_has_published(s, turn->first_number);
}

static bool is_reached(const struct ctl_request *req, const struct conductor_status *s, struct turn *turn,
                       char ret_why[WHY_SIZE])
{
    const char *no_leader = conductor_status_explain_no_leader(s);
    if (no_leader != NULL) {
        snprintf(ret_why, WHY_SIZE, "%s %s", s->node, no_leader);
        return false;
    }
    if (req->is_publishing)
        return is_publishing(s, turn, ret_why);
    return req->is_leading ? is_leading(s, ret_why) : is_ready(s, turn, ret_why);
}

static void print_success(const struct ctl_request *req, const struct conductor_status *s)
{
    if (req->is_json)
        ctl_print(req, s->json);
    else if (req->is_publishing)
        printf("%s leads and publishes its blocks\n", s->node);
    else if (!req->is_leading && s->retained.unavailable.count > 0)
        printf("warning: no reachable member has the payloads of some unsafe blocks (see conductorctl doctor)\n"
               "%s is ready\n",
               s->node);
    else
        printf("%s %s\n", s->node, req->is_leading ? "leads and sequences" : "is ready");
}

int ctl_wait_ready(const struct ctl_request *req)
{
    uint64_t begin_ms = clock_mono_ms();
    uint64_t timeout_s = req->timeout != NULL ? strtoull(req->timeout, NULL, 10) : TIMEOUT_DEFAULT_S;
    char why[WHY_SIZE] = "", last_printed[WHY_SIZE] = "";
    struct turn turn = {0};
    for (;;) {
        struct conductor_status *status = NULL;
        int code = ctl_ask_status(NULL, req, CALL_TIMEOUT_MS, &status);
        /* Waiting cannot help if the token is missing or wrong, so a second refusal is printed and ends the command. */
        if (code == CTL_REFUSED)
            code = ctl_ask_status(stderr, req, CALL_TIMEOUT_MS, &status);
        if (code == CTL_REFUSED)
            return code;
        if (code != CTL_OK)
            snprintf(why, sizeof why, "%.200s does not answer",
                     req->node != NULL ? req->node : REDACTED(SECRET_IN_URL, req->rpc));
        const bool is_done = code == CTL_OK && is_reached(req, status, &turn, why);
        const bool is_replaced = turn.term != 0 && status->has_leader && !status->leader->is_self;
        if (is_done)
            print_success(req, status);
        else if (is_replaced)
            fprintf(stderr,
                    "conductorctl: %s lost leadership to %s before another member received its blocks by gossip\n",
                    status->node, status->leader_id);
        ctl_status_free(status);
        if (is_done || is_replaced)
            return is_done ? CTL_OK : CTL_UNMET;
        uint64_t waited_ms = clock_mono_ms() - begin_ms;
        if (waited_ms / 1000 >= timeout_s) {
            fprintf(stderr, "conductorctl: gave up after %" PRIu64 " s: %s\n", timeout_s, why);
            return code == CTL_UNREACHABLE ? CTL_UNREACHABLE : CTL_UNMET;
        }
        if (waited_ms > QUIET_MS && strcmp(why, last_printed) != 0) {
            fprintf(stderr, "waiting: %s\n", why);
            memcpy(last_printed, why, sizeof last_printed);
        }
        ctl_sleep_ms(POLL_PERIOD_MS);
    }
}
