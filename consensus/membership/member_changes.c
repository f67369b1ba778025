#include "consensus/membership/member_changes.h"

#include "consensus/dispatch_messages.h"
#include "consensus/entries/identity.h"
#include "consensus/membership/quorum_check.h"
#include "consensus/node.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/log.h"
#include "shared/base/min_max.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* A step returns 0 if the job goes on, JOB_DONE, or a negative code if it failed. */
#define JOB_DONE 1

#define DIAL_TIMEOUT_MS 5000                            /* as in the Go op-conductor */
#define QUEUED_TOO_LONG "timed out enqueuing operation" /* likewise */
#define POLL_NS UINT64_C(5000000)                       /* how often a job that waits is checked */
/* How long to wait for silent voters before a change is refused: they may just have been restarted. */
#define QUORUM_WAIT_MS 2000
#define REPAIR_REACH_MS 3000 /* other repairs wait meanwhile */

/* ---- answers ---- */

static const char *verb_text(uint32_t verb)
{
    static const char *const texts[] = {[MEMBER_ADD_VOTER] = "voter added",
                                        [MEMBER_ADD_NONVOTER] = "standby added",
                                        [MEMBER_REMOVE] = "removed",
                                        [MEMBER_DEMOTE] = "demoted to standby"};
    return texts[verb];
}

void core_reply(struct node *n, uint64_t request_id, int rc, const char *text)
{
    struct msg_member_result result = {.rc = rc, .version = node_membership(n)->index};
    snprintf(result.text, sizeof result.text, "%s", rc == 0 ? "" : text != NULL && *text ? text : err_text(rc));
    channels_send_rpcd(n->channels, MSG_MEMBER_RESULT, request_id, &result, -1);
}

__attribute__((format(printf, 3, 4))) static int fail(struct node *n, int rc, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    vsnprintf(n->members.text, sizeof n->members.text, fmt, args);
    va_end(args);
    return rc;
}

static void drop(struct member_changes *m, unsigned i)
{
    memmove(&m->jobs[i], &m->jobs[i + 1], (--m->count - i) * sizeof m->jobs[0]);
}

static void finish(struct node *n, int rc)
{
    struct member_changes *m = &n->members;
    const struct member_job *job = m->jobs;
    if (rc < 0)
        LOG_WARN("Membership change failed", LOG_S("server", job->op.id),
                 LOG_S("reason", m->text[0] ? m->text : err_text(rc)));
    else
        LOG_INFO("Membership change done", LOG_S("server", job->op.id), LOG_S("change", verb_text(job->op.verb)),
                 LOG_U("version", node_membership(n)->index));
    if (job->request_id)
        core_reply(n, job->request_id, rc < 0 ? rc : 0, m->text);
    peer_probe_cancel(m->probe);
    driver_catch_up_cancel(n->driver);
    log_wait_cancel(&n->waits, &m->change);
    n->is_dirty |= m->last_block.committed_ms != 0; /* the relay opens again if the change has failed */
    m->last_block = (struct last_block){0};
    m->probe = NULL;
    m->is_committed = false;
    m->text[0] = '\0';
    drop(m, 0);
}

/* ---- which step comes next ---- */

static bool is_alive(const struct node *n, uint64_t id)
{
    uint64_t heard = peers_contact_ms(n->peers, id);
    return peers_is_connected(n->peers, id) || (heard && clock_mono_ms() - heard < LIMIT_EVIDENCE_MS);
}

/* The server is in the configuration already, with the same identity. */
static int decide_known(struct node *n, const struct member *known)
{
    struct member_job *job = n->members.jobs;
    bool has_new_address = strcmp(known->address, job->added.address) != 0;
    if (has_new_address && job->target_id == n->raft_id)
        return fail(n, OC_ECONFLICT,
                    "the leader's own address cannot be changed: transfer leadership first. (The only voter "
                    "takes its address from --consensus.advertised when it starts)");
    if (!has_new_address &&
        (known->role == MEMBER_VOTER || (known->role == MEMBER_NON_VOTER && job->op.verb == MEMBER_ADD_NONVOTER)))
        return JOB_DONE;
    job->old_id = job->target_id;
    job->step = has_new_address ? STEP_ADD : job->replaced_id != 0 ? STEP_SWAP : STEP_CONNECT;
    return 0;
}

static int decide_add(struct node *n, const struct membership *conf)
{
    struct member_job *job = n->members.jobs;
    const struct member *named = identity_find_name(conf, job->op.id);
    const struct member *same = identity_find_id(conf, job->target_id);
    const struct member *there = identity_find_host_port(conf, job->op.addr);
    job->added.id = job->target_id;
    job->added.role = job->op.verb == MEMBER_ADD_VOTER ? MEMBER_SPARE : MEMBER_NON_VOTER;
    if (identity_format_address(job->op.id, job->op.addr, job->added.address, sizeof job->added.address))
        return OC_ERANGE;
    if (same != NULL && same != named)
        return fail(n, OC_ECONFLICT, "found duplicate ID in configuration: %.100s", job->op.id);
    if (named == NULL && there != NULL && identity_is_placeholder(there))
        named = there; /* the list had a wrong name */
    if (there != NULL && there != named)
        return fail(n, OC_ECONFLICT, "found duplicate address in configuration: %.200s", job->op.addr);
    if (same != NULL)
        return decide_known(n, same);
    if (named != NULL && named->id == n->raft_id)
        return fail(n, OC_ECONFLICT, "the leader has the same name, %.100s: rename the new server", job->op.id);
    if (named != NULL && is_alive(n, named->id))
        return 0; /* the server with the old storage was heard from a moment ago: wait until it is silent */
    if (named != NULL) {
        job->old_id = named->id; /* its disk was emptied, or the machine was replaced */
        job->step = STEP_ADD;
        return 0;
    }
    if (conf->count >= CLUSTER_SERVERS_MAX)
        return fail(n, OC_ERANGE, "the cluster already has %u servers, which is the maximum", conf->count);
    job->step = STEP_ADD;
    return 0;
}

/* Compares the running job with the configuration, and chooses its next step. */
static int decide(struct node *n)
{
    struct member_job *job = n->members.jobs;
    struct driver_view view = node_view(n);
    const struct member *known = identity_find_name(view.membership, job->op.id);
    int rc = node_check_leader(n);
    if (rc != 0)
        return rc;
    if (view.membership->index != view.committed_membership->index)
        return 0; /* that change may still be lost, so it must not make this job look done */
    if (job->op.version && job->op.version != view.membership->index)
        return fail(n, OC_ECONFVERSION, "configuration changed since %" PRIu64 " (latest is %" PRIu64 ")",
                    job->op.version, view.membership->index);
    job->term = view.term;
    if (job->op.verb == MEMBER_ADD_VOTER || job->op.verb == MEMBER_ADD_NONVOTER)
        return decide_add(n, view.membership);
    if (known == NULL && job->op.verb == MEMBER_DEMOTE)
        return fail(n, OC_EUNKNOWN, "no server %.100s in the configuration", job->op.id);
    if (known == NULL || (job->op.verb == MEMBER_DEMOTE && known->role == MEMBER_NON_VOTER))
        return JOB_DONE;
    if (job->op.verb == MEMBER_REMOVE && member_list_is_optional(&n->config.listed, job->op.id) &&
        (known->id == n->raft_id || peers_is_connected(n->peers, known->id)))
        return fail(n, OC_ECONFLICT, "%.100s is in --raft.optional-members, and would join again: stop it instead",
                    job->op.id);
    job->target_id = known->id;
    job->step = STEP_LAST_BLOCK;
    return 0;
}

/* ---- asking the address ---- */

static int take_hello(struct node *n, const struct frame_hello *hello)
{
    struct member_job *job = n->members.jobs;
    if (strcmp(hello->name, job->op.id) != 0)
        return fail(n, OC_ERANGE, "the server at %.100s is %.60s, not %.60s", job->op.addr, hello->name, job->op.id);
    if (hello->lacks_proof)
        return fail(n, OC_EVERSION, "server %.100s " FRAME_LACKS_PROOF_TEXT, hello->name);
    if (identity_has_cluster(hello->cluster_id) &&
        !identity_is_same_cluster(hello->cluster_id, storage_identity(n->storage)->cluster_id))
        return fail(n, OC_ECONFLICT,
                    "server %.100s belongs to another cluster: if that one sequences, add this server there. Only if "
                    "not, stop that server and empty its storage directory",
                    hello->name);
    job->target_id = hello->raft_id;
    job->step = STEP_DECIDE;
    n->members.next_poll_ns = 0; /* member_changes_tick goes on */
    return 0;
}

static void on_probe(void *ctx, int rc, const struct frame_hello *hello, const char *text)
{
    struct node *n = ctx;
    n->members.probe = NULL;
    rc = rc ? fail(n, rc, "%s", text != NULL ? text : "") : take_hello(n, hello);
    if (rc != 0)
        finish(n, rc);
}

static int probe(struct node *n)
{
    struct member_job *job = n->members.jobs;
    uint64_t now = clock_mono_ns();
    uint64_t left_ms = job->op.deadline_mono_ns > now ? (job->op.deadline_mono_ns - now) / 1000000 : 0;
    if (n->members.probe != NULL)
        return 0;
    n->members.probe =
        peer_probe_start(n->peers, job->op.addr, left_ms < DIAL_TIMEOUT_MS ? left_ms : DIAL_TIMEOUT_MS, on_probe, n);
    return n->members.probe != NULL ? 0 : n->is_stopped ? OC_ESHUTDOWN : -ENOMEM;
}

/* ---- changing the configuration ---- */

/* The members that were heard from since then: one bit for each, by its position. */
static uint32_t find_alive(const struct node *n, const struct membership *conf, uint64_t since_ms)
{
    uint32_t alive = 0;
    for (unsigned i = 0; i < conf->count; i++) {
        uint64_t id = conf->members[i].id;
        bool is_heard = peers_is_connected(n->peers, id) && peers_contact_ms(n->peers, id) >= since_ms;
        alive |= (uint32_t)(is_heard || id == n->raft_id) << i;
    }
    return alive;
}

/* Refuses a change after which the voters that are alive would not be a majority. A voter counts as alive only when it
 * is heard from again, which takes a heartbeat. Returns OC_ENOTYET while it waits for that. */
static int check_quorum(struct node *n)
{
    struct member_job *job = n->members.jobs;
    const struct membership *conf = node_membership(n);
    const uint64_t id = job->step == STEP_ADD    ? job->old_id
                        : job->step == STEP_SWAP ? job->replaced_id
                                                 : job->target_id;
    const uint64_t now = clock_mono_ms();
    bool votes_after = job->step == STEP_PROMOTE && job->op.verb == MEMBER_ADD_VOTER;
    char text[TEXT_SIZE];
    if (job->op.is_forced)
        return 0;
    if (!job->quorum_check_ms)
        job->quorum_check_ms = now;
    int rc = quorum_check_change(conf, find_alive(n, conf, job->quorum_check_ms + 1), id, votes_after, text);
    if (rc != 0 && now - job->quorum_check_ms < QUORUM_WAIT_MS)
        return OC_ENOTYET;
    job->quorum_check_ms = 0;
    return rc ? fail(n, rc, "%s", text) : 0;
}

/* How long the block that this change would interrupt may take; 0: there is none. With fewer than three voters, the
 * driver rejects the change. */
static uint64_t find_block_wait_ms(const struct node *n, uint64_t now_ms)
{
    struct msg_status_report self;
    uint64_t age_ms;
    if (n->members.jobs[0].target_id != n->raft_id || configuration_count_voters(node_membership(n)) < 3 ||
        !peers_get_status_report(n->peers, n->raft_id, now_ms, &self, &age_ms) || !self.sequencing)
        return 0;
    return min_u64(self.late_ms, LIMIT_RECOVERY_MS);
}

/* The quorum is checked before the wait, so that a rejected request does not close the relay. submit_change checks it
 * again, because a voter may fail during the wait. */
static int await_last_block(struct node *n)
{
    struct member_changes *m = &n->members;
    struct member_job *job = m->jobs;
    const uint64_t now_ms = clock_mono_ms(), wait_ms = find_block_wait_ms(n, now_ms);
    if (wait_ms != 0 && job->block_due_ms == 0) {
        const int quorum_rc = check_quorum(n);
        if (quorum_rc != 0)
            return quorum_rc == OC_ENOTYET ? 0 : quorum_rc;
        m->last_block.term = job->term;
        job->block_due_ms = now_ms + wait_ms;
    }
    if (wait_ms == 0 || m->last_block.committed_ms != 0 || now_ms >= job->block_due_ms)
        job->step = job->op.verb == MEMBER_REMOVE ? STEP_REMOVE : STEP_DEMOTE;
    return 0;
}

static int submit(struct node *n)
{
    const struct member_job *job = n->members.jobs;
    uint64_t now = clock_mono_ms();
    switch (job->step) {
    case STEP_ADD:
        return driver_member_add(n->driver, now, &job->added, job->old_id);
    case STEP_SWAP:
        return driver_member_swap(n->driver, now, job->replaced_id, job->target_id);
    case STEP_PROMOTE:
    case STEP_DEMOTE:
        return driver_member_set_role(n->driver, now, job->target_id,
                                      job->op.verb == MEMBER_ADD_VOTER ? MEMBER_VOTER : MEMBER_NON_VOTER);
    default:
        return driver_member_remove(n->driver, now, job->target_id);
    }
}

static void on_change(void *ctx, struct log_wait *w, int rc)
{
    struct node *n = ctx;
    (void)w;
    n->members.is_committed = rc == 0;
    if (rc != 0)
        finish(n, rc);
}

static int submit_change(struct node *n)
{
    const struct member_job *job = n->members.jobs;
    int rc = check_quorum(n);
    if (rc != 0)
        return rc == OC_ENOTYET ? 0 : rc;
    rc = submit(n);
    if (rc == OC_ECHANGING)
        return 0; /* another change is not committed yet: try again, until the deadline */
    if (rc == -EEXIST && job->step == STEP_PROMOTE)
        return JOB_DONE; /* a standby has its role from the start */
    if (rc == OC_ERANGE && job->target_id == n->raft_id && configuration_count_voters(node_membership(n)) > 1)
        return fail(n, rc, "a leader can leave only if two other voters stay: transfer leadership first");
    if (rc == OC_ERANGE)
        return fail(n, rc, "need at least one voter in configuration: %.100s is the last one", job->op.id);
    if (rc != 0)
        return rc;
    n->members.change = (struct log_wait){
        .index = node_membership(n)->index, .term = job->term, .deadline_ns = UINT64_MAX, .done = on_change, .ctx = n};
    log_wait_start(&n->waits, &n->members.change);
    return 0;
}

static int catch_up(struct node *n)
{
    struct member_job *job = n->members.jobs;
    enum catch_up_state state = driver_catch_up_state(n->driver, job->target_id);
    if (state == CATCH_UP_FINISHED)
        job->step = STEP_PROMOTE;
    if (state == CATCH_UP_FINISHED || state == CATCH_UP_RUNNING)
        return 0;
    /* Not started yet, or the server was too slow: try again, until the deadline. */
    int rc = driver_catch_up_start(n->driver, clock_mono_ms(), job->target_id);
    return rc == OC_ECHANGING ? 0 : rc;
}

/* ---- the running job ---- */

static int take_step(struct node *n)
{
    struct member_job *job = n->members.jobs;
    struct driver_view view = node_view(n);
    if (job->step == STEP_PROBE)
        return probe(n);
    if (job->step == STEP_DECIDE)
        return decide(n);
    if (n->members.is_committed) {
        n->members.is_committed = false;
        if (job->step != STEP_ADD && job->step != STEP_SWAP)
            return JOB_DONE;
        job->step = STEP_CONNECT;
        return 0;
    }
    if (view.state != RAFT_ROLE_LEADER || view.term != job->term)
        return view.state == RAFT_ROLE_STOPPED ? OC_ESHUTDOWN : OC_ELOST;
    if (job->step < STEP_CONNECT || job->step > STEP_CATCH_UP || peers_is_connected(n->peers, job->target_id))
        job->connected_ms = clock_mono_ms();
    if (job->is_repair && clock_mono_ms() > job->connected_ms + REPAIR_REACH_MS)
        return fail(n, OC_EDEADLINE, "the server is gone again");
    if (job->step == STEP_CATCH_UP)
        return catch_up(n);
    if (job->step == STEP_LAST_BLOCK)
        return await_last_block(n);
    if (job->step != STEP_CONNECT)
        return n->members.change.is_waiting ? 0 : submit_change(n);
    if (peers_is_connected(n->peers, job->target_id))
        job->step = STEP_CATCH_UP;
    return 0;
}

static void run(struct node *n)
{
    while (n->members.count > 0) {
        enum member_step before = n->members.jobs[0].step;
        int rc = take_step(n);
        if (rc != 0)
            finish(n, rc);
        else if (n->members.jobs[0].step == before)
            return;
    }
}

/* ---- events ---- */

static const char *deadline_text(const struct node *n)
{
    const struct member_changes *m = &n->members;
    if (m->change.is_waiting)
        return "timed out waiting for a quorum to store the change; it may still take effect";
    if (node_membership(n)->index != node_view(n).committed_membership->index)
        return QUEUED_TOO_LONG;
    switch (m->jobs[0].step) {
    case STEP_DECIDE:
        return "two servers with this name are running, with different storage: rename one";
    case STEP_CONNECT:
    case STEP_CATCH_UP:
        return "the server did not catch up in time. It stays in the configuration, and a voter gets its vote when it "
               "has caught up";
    default:
        return QUEUED_TOO_LONG;
    }
}

void member_changes_tick(struct node *n, uint64_t now_ns)
{
    struct member_changes *m = &n->members;
    for (unsigned i = m->count; i-- > 1;)
        if (now_ns >= m->jobs[i].op.deadline_mono_ns) {
            core_reply(n, m->jobs[i].request_id, OC_EDEADLINE, QUEUED_TOO_LONG);
            drop(m, i);
        }
    if (m->count > 0 && now_ns >= m->jobs[0].op.deadline_mono_ns)
        finish(n, fail(n, OC_EDEADLINE, "%s", deadline_text(n)));
    run(n);
    m->next_poll_ns = now_ns + POLL_NS;
}

/* If the only voter has moved to another machine, new members must be able to find it. (With other voters, it could not
 * become leader before they know its new address.) */
void member_changes_on_view(struct node *n)
{
    if (driver_renew_address(n->driver, clock_mono_ms()) == 0)
        LOG_WARN("This server is the only voter, and its address has changed", LOG_S("address", n->advertised));
    run(n);
}

uint64_t member_changes_deadline_ns(const struct node *n)
{
    return n->members.count > 0 ? n->members.next_poll_ns : UINT64_MAX;
}

static int check(const struct node *n, const struct msg_member_op *op, const char **ret_text)
{
    bool is_add = op->verb == MEMBER_ADD_VOTER || op->verb == MEMBER_ADD_NONVOTER;
    if (n->is_stopped)
        return OC_ESHUTDOWN;
    if (n->members.count == MEMBER_OPS_MAX)
        return OC_EFULL;
    if (identity_check_name(op->id) || op->verb < MEMBER_ADD_VOTER || op->verb > MEMBER_DEMOTE)
        *ret_text = op->id[0] ? "a server id must be printable and without '@'" : "empty ID in configuration";
    else if (is_add && !op->addr[0])
        *ret_text = "dial tcp: missing address";
    return *ret_text != NULL ? OC_ESYNTAX : 0;
}

void member_changes_request(struct node *n, const struct chan_msg *msg)
{
    struct msg_member_op op;
    const char *text = NULL;
    memcpy(&op, msg->body, sizeof op);
    op.id[SERVER_ID_SIZE - 1] = op.addr[SERVER_ADDR_SIZE - 1] = '\0';
    int rc = check(n, &op, &text);
    if (rc != 0) {
        core_reply(n, msg->request_id, rc, text);
        return;
    }
    if (n->members.count > 0 && n->members.jobs[0].is_repair) /* it begins again later, if it is still needed */
        finish(n, fail(n, OC_ECHANGING, "an operator's request goes first"));
    struct member_job *job = &n->members.jobs[n->members.count];
    *job = (struct member_job){.request_id = msg->request_id, .op = op};
    job->step = op.verb == MEMBER_ADD_VOTER || op.verb == MEMBER_ADD_NONVOTER ? STEP_PROBE : STEP_DECIDE;
    n->members.count++;
    n->members.next_poll_ns = 0;
}

void member_changes_start_repair(struct node *n, const struct msg_member_op *op, uint64_t raft_id, uint64_t replaced_id)
{
    n->members.jobs[0] = (struct member_job){
        .step = STEP_DECIDE, .is_repair = true, .op = *op, .target_id = raft_id, .replaced_id = replaced_id};
    n->members.count = 1;
    n->members.next_poll_ns = 0;
}

void member_changes_drop_callers(struct node *n)
{
    if (n->members.count == 0)
        return;
    n->members.jobs[0].request_id = 0;
    n->members.count = 1;
}
