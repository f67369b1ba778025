#include "rpcd/commit/commit_decisions.h"

#include "shared/base/err.h"
#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"
#include "shared/proto/messages_supervisor_consensus.h"

#include <stdio.h>
#include <string.h>

/* The delay before a commit is sent again after a transient error from consensus. */
#define RETRY_NS (5 * MS_NS)
/* Some clients retry a refused commit in a busy loop. A retry counts as a repeat if it arrives within REPEAT_SOON_NS of
 * the refusal, which is sooner than op-node itself would retry. From the REPEATS_BEFORE_DELAY-th consecutive repeat on,
 * rpcd delays each repeat by REPEAT_DELAY_NS. */
#define REPEAT_SOON_NS (25 * MS_NS)
#define REPEAT_DELAY_NS (250 * MS_NS)
#define REPEATS_BEFORE_DELAY 8
/* The least time between two notices of a commit on a follower. */
#define NOTICE_PERIOD_NS (250 * MS_NS)

static struct commit_decision keep_waiting(void)
{
    return (struct commit_decision){.action = COMMIT_WAIT};
}

static struct commit_decision answer(int rc, const char *text)
{
    return (struct commit_decision){COMMIT_ANSWER, rc, text[0] != '\0' ? text : err_text(rc)};
}

/* ---- a new commit ---- */

void commit_begin(struct pending_commit *c, struct recent_commits *recent, const struct commit_arrival *arrival,
                  uint64_t now_ns)
{
    *c = (struct pending_commit){.block = arrival->block,
                                 .deadline_ns = arrival->first_byte_ns + arrival->timeout_ms * MS_NS,
                                 .hold_until_ns = arrival->first_byte_ns + arrival->hold_ms * MS_NS};
    const bool is_repeat =
        block_id_equal(&c->block, &recent->refused) && arrival->first_byte_ns < recent->refused_ns + REPEAT_SOON_NS;
    if (!is_repeat)
        recent->repeats = 0;
    else if (recent->repeats < REPEATS_BEFORE_DELAY)
        recent->repeats++;
    if (recent->repeats == REPEATS_BEFORE_DELAY)
        c->retry_ns = min_u64(now_ns + REPEAT_DELAY_NS, c->hold_until_ns);
}

bool commit_decide_notice(struct recent_commits *recent, const struct page_consensus *consensus, uint64_t now_ns)
{
    const bool leads = consensus != NULL && consensus->state == RAFT_ROLE_LEADER;
    if (leads || now_ns < recent->notified_ns + NOTICE_PERIOD_NS)
        return false;
    recent->notified_ns = now_ns;
    return true;
}

/* ---- a held commit ---- */

static bool accepts_commits(const struct page_consensus *p)
{
    return p->state == RAFT_ROLE_LEADER && p->leader_ready != 0 && p->transferring == 0;
}

static bool is_led_elsewhere(const struct page_consensus *p, const char *self_id)
{
    return p->state != RAFT_ROLE_LEADER && p->leader_id[0] != '\0' && strcmp(p->leader_id, self_id) != 0;
}

static struct commit_decision end_hold(const struct pending_commit *c, const struct page_consensus *consensus)
{
    int rc = c->last_rc != 0 ? c->last_rc : OC_ENOTLEADER;
    if (consensus != NULL && consensus->transferring != 0)
        rc = OC_ETRANSFER;
    return answer(rc, rc == c->last_rc ? c->last_text : "");
}

struct commit_decision commit_decide_held(const struct pending_commit *c, const struct commit_facts *facts,
                                          uint64_t now_ns)
{
    const struct page_consensus *consensus = facts->consensus;
    if (facts->is_caller_gone)
        return answer(OC_ECLOSED, "the caller disconnected");
    if (now_ns < c->retry_ns)
        return keep_waiting();
    if (consensus != NULL) {
        if (consensus->state == RAFT_ROLE_STOPPED)
            return answer(OC_ESHUTDOWN, "");
        if (is_led_elsewhere(consensus, facts->self_id))
            return answer(OC_ENOTLEADER, c->last_rc == OC_ELOST ? err_text(OC_ELOST) : "");
        if (accepts_commits(consensus) && facts->can_send)
            return (struct commit_decision){.action = COMMIT_SEND};
    }
    if (now_ns < c->hold_until_ns && now_ns < c->deadline_ns)
        return keep_waiting();
    return end_hold(c, consensus);
}

/* ---- a sent commit ---- */

void commit_note_sent(struct pending_commit *c)
{
    c->is_sent = true;
}

struct commit_decision commit_decide_sent(const struct pending_commit *c, uint64_t now_ns)
{
    if (c->is_answered || now_ns < c->deadline_ns)
        return keep_waiting();
    return answer(OC_EDEADLINE, "the payload was not committed before its deadline");
}

/* Returns whether an error from consensus is transient, so that another attempt may succeed while the caller waits, for
 * example after an election. */
static bool is_retryable(int rc)
{
    return rc == OC_ECLOSED || rc == OC_ETRANSFER || rc == OC_ENOTLEADER || rc == OC_ELOST || rc == OC_EFULL ||
           rc == OC_ENOTYET;
}

struct commit_decision commit_decide_result(struct pending_commit *c, int rc, const char *text, uint64_t now_ns)
{
    /* A block that consensus itself keeps putting off fails with that reason. Another attempt could end at the
     * deadline, and the caller would learn only of a timeout. */
    const uint64_t last_try_ns = rc == OC_ENOTYET ? c->hold_until_ns : c->deadline_ns;
    if (c->is_answered || !is_retryable(rc) || now_ns >= last_try_ns)
        return answer(rc, text);
    c->is_sent = false;
    c->last_rc = rc == OC_ECLOSED ? 0 : rc;
    snprintf(c->last_text, sizeof c->last_text, "%s", text);
    c->retry_ns = now_ns + RETRY_NS;
    return keep_waiting();
}

/* ---- the answer ---- */

bool commit_note_answer(struct pending_commit *c, struct recent_commits *recent, int rc, uint64_t now_ns)
{
    if (c->is_answered)
        return false;
    c->is_answered = true;
    if (rc != 0) {
        recent->refused = c->block;
        recent->refused_ns = now_ns;
    }
    return true;
}

enum refusal_action commit_decide_refusal(const struct refusal_facts *facts)
{
    /* OC_EGAP means that the block builds on an uncommitted block, which the client has already gossiped. No other node
     * is building, so consensus can adopt both blocks, and the client need not be killed. */
    if (facts->rc == OC_EGAP || facts->is_caller_gone)
        return REFUSAL_ANSWER;
    /* For a malformed payload, the managed client is killed only if the commit carries that client's token. The client
     * itself sends such a payload only after a hard fork that this release does not know, whereas any other caller can
     * send one at any time. */
    if (facts->rc == OC_ESYNTAX && !facts->has_managed_token)
        return REFUSAL_ANSWER;
    if (facts->supervisor != NULL && facts->supervisor->kills_node_on_refusal == 0)
        return REFUSAL_ANSWER;
    /* A commit without the token may still come from the managed client, because the operator may have given that
     * client a conductor URL without the token. */
    return facts->has_managed_token ? REFUSAL_KILL : REFUSAL_PROBE;
}

/* kona-node commits and serves admin calls in the same task, so it answers none while it waits for a commit (see
 * "commit hangs" in tests/contract). If it does answer, the commit came from another caller. */
enum refusal_action commit_decide_after_probe(bool has_answered, bool is_caller_gone)
{
    return has_answered || is_caller_gone ? REFUSAL_ANSWER : REFUSAL_KILL;
}
