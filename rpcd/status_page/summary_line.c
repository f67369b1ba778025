#include "rpcd/status_page/summary_line.h"

#include "shared/proto/ready_reason.h"
#include "shared/proto/wait_reason.h"

#include <stdio.h>
#include <string.h>

const char *verdict_level_name(enum verdict_level level)
{
    static const char *const names[] = {[VERDICT_GOOD] = "good", [VERDICT_WARN] = "warn", [VERDICT_BAD] = "bad"};
    return names[level];
}

static const char *reported_state(const struct page_server *s)
{
    if (s->contact_age_ms > VERDICT_CONTACT_MS)
        return "no contact";
    const uint32_t reason = s->record_age_ms == UINT64_MAX ? READY_UNKNOWN : s->record.reason;
    return ready_reason_words(reason == READY_OK && s->is_drained != 0 ? READY_DRAINED : reason)->state;
}

struct voters {
    unsigned count, heard;
    /* Without the leader: */
    unsigned ready;
    char not_ready[512]; /* "a (paused), b (no contact)" */
};

static void count_voters(const struct page_consensus *c, struct voters *ret)
{
    size_t len = 0;
    memset(ret, 0, sizeof *ret);
    for (uint64_t i = 0; i < c->server_count; i++) {
        const struct page_server *s = &c->servers[i];
        if (s->suffrage != SUFFRAGE_VOTER)
            continue;
        bool is_heard = s->contact_age_ms <= VERDICT_CONTACT_MS;
        bool is_known = is_heard && s->record_age_ms != UINT64_MAX;
        ret->count++;
        ret->heard += is_heard;
        if (strcmp(s->id, c->leader_id) == 0)
            continue;
        if (is_known && s->record.reason == READY_OK && s->is_drained == 0) {
            ret->ready++;
        } else if (!is_known || s->record.reason != READY_WITNESS) {
            int n = snprintf(ret->not_ready + len, sizeof ret->not_ready - len, "%s%s (%s)", len > 0 ? ", " : "", s->id,
                             reported_state(s));
            len = n > 0 && len + (size_t)n < sizeof ret->not_ready ? len + (size_t)n : sizeof ret->not_ready - 1;
        }
    }
}

static bool hears_majority(const struct page_consensus *c)
{
    unsigned count = 0, heard = 0;
    for (const struct page_server *s = c->servers; s < c->servers + c->server_count; s++) {
        count += s->suffrage == SUFFRAGE_VOTER;
        heard += s->suffrage == SUFFRAGE_VOTER && s->contact_age_ms <= VERDICT_CONTACT_MS;
    }
    return heard * 2 > count;
}

/* The lease ends long before the silence of the others counts as lost contact. */
static bool leads_unconfirmed(const struct page_consensus *c)
{
    return c->state == RAFT_ROLE_LEADER && c->leader_ready == 0 && c->transferring == 0;
}

const char *summary_member_state(const struct page_consensus *c, const struct page_server *s)
{
    const bool looks_well = s->contact_age_ms <= VERDICT_CONTACT_MS && s->record_age_ms != UINT64_MAX &&
                            (s->record.reason == READY_OK || s->record.reason == READY_WITNESS);
    if (looks_well && (!hears_majority(c) || leads_unconfirmed(c)))
        return "no majority";
    return looks_well && c->leader_id[0] == '\0' ? "no leader" : reported_state(s);
}

static const struct page_server *find_leader(const struct page_consensus *c)
{
    for (uint64_t i = 0; i < c->server_count; i++)
        if (strcmp(c->servers[i].id, c->leader_id) == 0)
            return &c->servers[i];
    return NULL;
}

/* After admin_overrideLeader, op-node sends no commits until it is restarted. */
static bool is_uncommitted(const struct page_consensus *c, const struct page_server *leader)
{
    return c->head_valid != 0 && leader->record.unsafe_head.number > c->head.number + VERDICT_AHEAD_BLOCKS;
}

/* Whether the chain stands still, and will until somebody acts. */
static bool is_stuck(uint64_t wait)
{
    return wait == WAIT_OP_NODE || wait == WAIT_OTHER_SEQUENCER || wait == WAIT_SAFE_HEAD || wait == WAIT_BETTER_VOTER;
}

/* wait: what the leader waits for. Only its own conductor knows that. */
static void judge_leader(const struct page_consensus *c, uint64_t wait, struct verdict *ret)
{
    struct voters v;
    count_voters(c, &v);
    const struct page_server *leader = find_leader(c);
    bool is_sequencing = leader != NULL && leader->record_age_ms != UINT64_MAX && leader->record.sequencing != 0;
    if (c->halt.kind == HALT_ORDERED) {
        ret->level = VERDICT_WARN;
        snprintf(ret->text, sizeof ret->text, "The chain is halted. %s leads, and waits for %s.", c->leader_id,
                 wait_reason_words(WAIT_HALT)->phrase);
    } else if (c->halt.kind == HALT_PAUSED && !is_sequencing) {
        ret->level = VERDICT_WARN;
        snprintf(ret->text, sizeof ret->text, "The chain is halted. %s leads, but all conductors are paused.",
                 c->leader_id);
    } else if (!is_sequencing && wait == WAIT_NONE) {
        ret->level = VERDICT_WARN;
        snprintf(ret->text, sizeof ret->text, "%s leads, but its sequencer is not running (%s).", c->leader_id,
                 leader != NULL ? reported_state(leader) : "not a member");
    } else if (is_sequencing && leader->record.reason == READY_OTHER_BRANCH) {
        ret->level = VERDICT_BAD;
        snprintf(ret->text, sizeof ret->text, "%s leads, but its op-node is on another branch, and builds no blocks.",
                 c->leader_id);
    } else if (is_sequencing && is_uncommitted(c, leader)) {
        ret->level = VERDICT_BAD;
        snprintf(ret->text, sizeof ret->text,
                 "%s sequences without the cluster: its blocks are not committed. Restart its op-node.", c->leader_id);
    } else if (wait != WAIT_NONE) {
        ret->level = is_stuck(wait) ? VERDICT_BAD : VERDICT_WARN;
        snprintf(ret->text, sizeof ret->text, "%s leads, and waits for %s.", c->leader_id,
                 wait_reason_words(wait)->phrase);
    } else if (v.count == 1) {
        ret->level = VERDICT_WARN;
        snprintf(ret->text, sizeof ret->text, "%s leads and sequences; it is the only voter.", c->leader_id);
    } else if (v.ready == 0) {
        ret->level = VERDICT_WARN;
        snprintf(ret->text, sizeof ret->text, "%s leads and sequences, but no other node could take over: %s.",
                 c->leader_id, v.not_ready[0] != '\0' ? v.not_ready : "the others are witnesses");
    } else {
        ret->level = v.not_ready[0] != '\0' ? VERDICT_WARN : VERDICT_GOOD;
        snprintf(ret->text, sizeof ret->text, "%s leads and sequences; %u other%s could take over%s%s.", c->leader_id,
                 v.ready, v.ready == 1 ? "" : "s", v.not_ready[0] != '\0' ? ", but not " : "", v.not_ready);
    }
}

static void judge_minority(const struct page_consensus *c, struct verdict *ret)
{
    struct voters v;
    count_voters(c, &v);
    ret->level = VERDICT_BAD;
    snprintf(ret->text, sizeof ret->text,
             "This node hears only %u of %u voters. Without a majority, no block can be committed%s%s.", v.heard,
             v.count, v.not_ready[0] != '\0' ? "; not ready: " : "", v.not_ready);
}

static void set(struct verdict *v, enum verdict_level level, const char *text)
{
    v->level = level;
    snprintf(v->text, sizeof v->text, "%s", text);
}

void summary_judge(const struct page_consensus *c, const struct page_supervisor *s, struct verdict *ret)
{
    if (s != NULL && s->stopped != 0)
        set(ret, VERDICT_WARN, "This node was stopped by an operator: it still votes, but does not sequence.");
    else if (c == NULL)
        set(ret, VERDICT_BAD, "This node's consensus process does not answer, so the leader is unknown.");
    else if (s != NULL && s->overridden != 0)
        set(ret, VERDICT_WARN, "Leadership is overridden here: this node claims to lead, whatever the others say.");
    else if (c->outside[0] != '\0')
        set(ret, VERDICT_BAD, "This node is not a member of the cluster.");
    else if (c->server_count == 0)
        set(ret, VERDICT_BAD, "This node is not in a cluster yet: bootstrap it, or add it to one.");
    else if (!hears_majority(c))
        judge_minority(c, ret);
    else if (leads_unconfirmed(c))
        set(ret, VERDICT_BAD, "No majority confirms that this node leads, so it cannot commit blocks.");
    else if (c->leader_id[0] == '\0')
        set(ret, VERDICT_BAD, "This node knows no leader, so it cannot commit blocks.");
    else if (c->recovery.state == RECOVERY_UNPROVEN)
        set(ret, VERDICT_BAD, "The chain stands still: no majority can tell whether L1 has reorganised.");
    else if (c->recovery.state == RECOVERY_CATCHING_UP)
        set(ret, VERDICT_BAD, "The chain is stalled while the op-nodes catch up.");
    else if (c->recovery.state == RECOVERY_STUCK || c->recovery.state == RECOVERY_LOST)
        set(ret, VERDICT_BAD, "The chain is stalled: no op-node has the newest blocks.");
    else if (c->transferring != 0)
        set(ret, VERDICT_WARN, "Leadership is being handed over.");
    else
        judge_leader(c, s != NULL && c->state == RAFT_ROLE_LEADER ? s->wait_reason : WAIT_NONE, ret);
}
