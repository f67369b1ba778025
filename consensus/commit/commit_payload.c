#include "consensus/commit/commit_payload.h"

#include "consensus/core/core.h"
#include "consensus/core/leader_view.h"
#include "consensus/entries/feature_level.h"
#include "consensus/rewind/move_head.h"
#include "consensus/rewind/rewind.h"
#include "consensus/rules/quorum_clock.h"
#include "consensus/rules/safe_mark.h"
#include "consensus/transfer/last_block.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/log.h"
#include "shared/payload/size_limits.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define WARNING_PERIOD_MS 60000

static void send_result(struct core *core, struct commits *commits, const struct commit *p, int rc, const char *text)
{
    struct msg_commit_result result = {.rc = rc, .index = rc ? 0 : p->wait.index, .stamps = p->stamps};
    const struct block_id *head = state_head(core->state);
    if (head != NULL) {
        result.head_valid = 1;
        result.head = *head;
    }
    if (rc != 0) {
        snprintf(result.text, sizeof result.text, "%s", text != NULL ? text : err_text(rc));
        commits->failed_total++;
    }
    core_send_rpcd(core, MSG_COMMIT_RESULT, p->wait.request_id, &result, -1);
}

/* Records a successful commit of the current term. The supervisor takes these figures as progress in that term, so a
 * late acknowledgement must stay out of them. Otherwise a former leader would credit its successor with one block too
 * many, and a leader that is elected again would seem to have committed its first block already. */
static void note_progress(struct commits *commits, const struct commit *p)
{
    commits->ok_total++;
    commits->last_number = p->block.number;
    commits->last_timestamp = p->timestamp;
    commits->last_us = (p->stamps.applied - p->stamps.copied) / 1000;
}

/* Returns whether the commit's block is on the committed chain, now that the commit's log entry has been applied. For a
 * block that the chain already had, that entry is only a Raft barrier, so the block index decides. */
static bool is_block_committed(const struct core *core, const struct commit *p)
{
    if (p->is_duplicate)
        return block_index_has(state_block_index(core->state), &p->block);
    return p->wait.result == PROPOSAL_ACCEPTED;
}

static void note_duration(const struct core *core, struct commits *commits, const struct commit *p, int rc)
{
    const struct ended_commit ended = {.began_ms = p->stamps.copied / MS_NS,
                                       .ended_ms = p->stamps.applied / MS_NS,
                                       .held_up_ms = peers_voter_held_up_ms(core->peers),
                                       .has_timed_out = rc == OC_EDEADLINE};
    slow_commits_note(&commits->slow, &ended);
}

/* Returns whether another cluster may have a different block at the height of a block that this one has committed. That
 * happens if the commit was in flight when this node froze, or if op-node retries such a commit. */
static bool may_have_rival(const struct core *core)
{
    struct orders scratch;
    return core_is_in_doubt(core) || halt_is_of_superseded_cluster(&core_find_newest_orders(core, &scratch)->halt);
}

static void finish(struct core *core, struct log_wait *w, int rc)
{
    struct commits *commits = w->ctx;
    struct commit *p = (struct commit *)w;
    const char *text = rc == OC_EDEADLINE ? "the payload was not committed before its deadline" : NULL;
    p->stamps.quorum = w->quorum_ns;
    p->stamps.applied = clock_mono_ns();
    note_duration(core, commits, p, rc);
    if (rc == 0 && !is_block_committed(core, p)) {
        rc = OC_ECONFLICT;
        text = "the unsafe head moved before the payload was applied";
    }
    if (rc == 0 && may_have_rival(core)) {
        rc = core_is_in_doubt(core) ? OC_ENOTYET : OC_EHALTED;
        text = "the payload is not acknowledged, because another cluster may have continued the chain";
    }
    acknowledgements_answer(&commits->acknowledgements, w->term, p->block.hash, rc == 0);
    if (rc == 0 && core_view(core).term == w->term) {
        last_block_on_commit(core, commits->last_blocks, w->term);
        note_progress(commits, p);
    } else if (rc == 0) {
        LOG_INFO("Acknowledging a block that was committed after this node's term had ended",
                 LOG_U("number", p->block.number), LOG_HASH("hash", p->block.hash), LOG_U("term", w->term));
    }
    send_result(core, commits, p, rc, text);
}

void commit_drop_callers(struct core *core, struct commits *commits)
{
    for (struct commit *p = commits->in_flight; p < commits->in_flight + COMMITS_IN_FLIGHT_MAX; p++)
        if (p->wait.is_waiting) {
            log_wait_cancel(core, &p->wait);
            acknowledgements_answer(&commits->acknowledgements, p->wait.term, p->block.hash, false);
        }
}

void commit_on_durable(struct commits *commits, uint64_t index)
{
    uint64_t now = clock_mono_ns();
    for (struct commit *p = commits->in_flight; p < commits->in_flight + COMMITS_IN_FLIGHT_MAX; p++)
        if (p->wait.is_waiting && p->wait.index <= index && !p->stamps.leader_durable)
            p->stamps.leader_durable = now;
}

void commit_on_status_report(struct commits *commits, const struct msg_status_report *report)
{
    commits->is_idle = !report->paused && !report->sequencing;
    commits->is_sequencing = report->sequencing != 0;
    commits->client_commits_first = report->commits_first != 0;
}

void commit_set_permit(struct commits *commits, const struct msg_permit *permit)
{
    commits->permit = (struct granted_permit){
        .granted = permit->is_granted != 0, .term = permit->term, .granted_ns = clock_mono_ns()};
}

/* Copies the payload record into a new entry. Only the copy may be validated, because rpcd can still write to the
 * shared memory. */
static int copy_record(struct chan_msg *msg, const struct msg_commit *req, const struct ring_view *ring,
                       struct entry **ret_entry)
{
    uint64_t bytes;
    if (req->len < PAYLOAD_RECORD_HEADER_BYTES || req->len > ENTRY_PAYLOAD_MAX_BYTES)
        return OC_ERANGE;
    struct entry *e = *ret_entry = proposal_entry_new(req->len);
    if (e == NULL)
        return -ENOMEM;
    if (msg->fd < 0 && req->offset == COMMIT_IN_FD)
        return OC_EFULL; /* This process had no free descriptor to receive the memfd, so rpcd must resend. */
    if (msg->fd < 0)
        return ring != NULL ? ring_view_copy(ring, req->offset, req->len, proposal_entry_record(e)) : OC_EPROTO;
    int rc = fd_check_sealed(msg->fd, F_SEAL_SHRINK, &bytes);
    return rc ? rc : fd_pread_all(msg->fd, proposal_entry_record(e), req->len, 0);
}

/* Converts a payload record from version 2 to version 1 if the cluster's feature level is below LEVEL_RECORD_V2,
 * because some member may then be unable to read version 2. Version 1 cannot hold unknown JSON fields of the envelope,
 * so they are dropped. It limits the size of unknown fields in the execution payload, so a block that exceeds that
 * limit is rejected. The function may replace `*e` and reopen `*view`. */
static int fit_record_to_level(struct core *core, struct commits *commits, struct entry **e, struct payload_view *view,
                               struct payload_verdict *verdict)
{
    if (view->header.record_version == PAYLOAD_RECORD_V1 || core_level(core) >= LEVEL_RECORD_V2)
        return 0;
    if (view->header.payload_unknown_bytes > PAYLOAD_RECORD_V1_UNKNOWN_MAX_BYTES) {
        snprintf(verdict->text, sizeof verdict->text,
                 "the payload has %" PRIu32 " bytes of unknown fields, and feature level %u allows %zu. Level %d lifts "
                 "this limit: upgrade and start every member, and remove --raft.max-level",
                 view->header.payload_unknown_bytes, core_level(core), PAYLOAD_RECORD_V1_UNKNOWN_MAX_BYTES,
                 LEVEL_RECORD_V2);
        verdict->rc = OC_EVERSION;
        return verdict->rc;
    }
    const uint64_t now_ms = clock_mono_ms();
    if (now_ms >= commits->next_level_warning_ms) {
        commits->next_level_warning_ms = now_ms + WARNING_PERIOD_MS;
        LOG_WARN("Dropping unknown fields of payload envelopes, because the feature level is too low. Upgrade and "
                 "start every member, and remove --raft.max-level",
                 LOG_U("feature_level", core_level(core)), LOG_U("needed", LEVEL_RECORD_V2));
    }
    struct entry *shorter = proposal_entry_new(proposal_entry_record_len(*e) - view->header.envelope_unknown_bytes);
    if (shorter == NULL)
        return -ENOMEM;
    payload_view_copy_without_envelope_unknown(view, proposal_entry_record(shorter));
    entry_unref(*e);
    *e = shorter;
    return payload_view_open(proposal_entry_record(shorter), proposal_entry_record_len(shorter), view);
}

/* Reports a rejected block that conflicts with the chain or leaves a gap. The supervisor is told, so that it can
 * correct op-node's head. The block also goes to move_head.c, as possible evidence for moving the consensus head. */
static void report_conflict_or_gap(struct core *core, struct commits *commits, const struct payload_input *in,
                                   const struct leader_view *leader, bool is_gap, const struct payload_view *payload)
{
    const struct block_id *head = pending_chain_head(in->chain);
    const struct l1_origin origin = l1_origin_read(payload);
    struct rebuilt_block rebuilt = {.parent.number = in->block.number - 1, .origin.number = origin.number};
    const struct msg_head_event event = {.term = in->term,
                                         .kind = is_gap ? HEAD_AHEAD : HEAD_CONFLICT,
                                         .from_number = is_gap ? head->number : in->block.number,
                                         .head = *head,
                                         .block = in->block};
    LOG_WARN(is_gap ? "op-node is ahead of the consensus head" : "op-node diverged from the committed chain",
             LOG_U("head", head->number), LOG_U("refused", in->block.number), LOG_HASH("hash", in->block.hash));
    memcpy(rebuilt.parent.hash, in->parent_hash, HASH_SIZE);
    memcpy(rebuilt.origin.hash, origin.hash, HASH_SIZE);
    core_send_supervisor(core, MSG_HEAD_EVENT, 0, &event, -1);
    move_head_on_rejected_block(core, commits->rewind, leader, &in->block, &rebuilt, in->received_ns);
}

/* Whether this is a new cluster that no operator has resumed yet. Only the member that formed the cluster has
 * `fresh_bootstrap` set. Any other leader assumes a new cluster if it is paused and there is no consensus head. */
static bool is_new_cluster(const struct core *core)
{
    return storage_identity(core->storage)->fresh_bootstrap || (core->is_paused && state_head(core->state) == NULL);
}

static struct voter_clock read_clock(const struct core *core, uint64_t id, uint64_t now_ms)
{
    struct msg_status_report report;
    uint64_t age_ms;
    if (id == core->raft_id)
        return (struct voter_clock){.wall_ms = clock_wall_ms()};
    if (!peers_get_status_report(core->peers, id, now_ms, &report, &age_ms))
        return (struct voter_clock){.age_ms = UINT64_MAX};
    /* Two equally slow clocks would otherwise outvote a correct leader, and its successor would wait for the offset. */
    if (status_report_has_slow_clock(&report))
        return (struct voter_clock){.age_ms = age_ms};
    return (struct voter_clock){report.wall_ms, age_ms, driver_round_trip_age_ms(core->driver, now_ms, id),
                                report.attempt.has_confirmed_clock != 0};
}

/* Rejects a block whose timestamp is ahead of the clocks of a quorum. This check runs last, because a rejection for the
 * timestamp causes a failover, and a rejection for a conflict with the chain does not. A block with both faults must be
 * rejected for the conflict. */
static void check_timestamp(struct core *core, struct commits *commits, const struct member_reports *members,
                            const struct payload_view *payload, struct payload_verdict *verdict)
{
    const uint64_t now_ms = clock_mono_ms();
    struct voter_clock voters[CLUSTER_SERVERS_MAX] = {0};
    unsigned count = 0;
    for (unsigned i = 0; i < members->count; i++)
        if (members->of[i].is_voter)
            voters[count++] = read_clock(core, members->of[i].id, now_ms);
    const uint64_t quorum_ms = quorum_clock_find_ms(voters, count);
    if (quorum_ms == 0 && now_ms >= commits->next_clock_warning_ms) {
        commits->next_clock_warning_ms = now_ms + WARNING_PERIOD_MS;
        LOG_WARN("Accepting blocks without checking their timestamps, because no quorum of voters has reported clocks "
                 "that agree. Check time synchronization on all voters");
    }
    /* A set-up script may commit the genesis block long before its time. That block is never gossiped. */
    if (payload->header.block_number == 0 || !quorum_clock_is_future(quorum_ms, payload->header.timestamp))
        return;
    *verdict = (struct payload_verdict){.action = PAYLOAD_REJECT, .rc = OC_ERANGE};
    snprintf(verdict->text, sizeof verdict->text,
             "the timestamp of payload %" PRIu64 " is %" PRIu64
             " s ahead of the clocks of a quorum: check the clock of op-node's machine",
             payload->header.block_number, payload->header.timestamp - quorum_ms / 1000);
    commits->future_total++;
    core_mark_dirty(core);
}

static void validate(struct core *core, struct commits *commits, const struct block_id *block,
                     const struct payload_view *payload, uint64_t received_ns, struct payload_verdict *verdict)
{
    struct driver_view view = core_view(core);
    struct leader_view leader;
    struct payload_input in = {
        .term = view.term,
        .leader_ready = view.leader_ready,
        .transferring = view.transferring,
        .is_new_cluster = is_new_cluster(core),
        .chain = &leader.chain,
        .acknowledgements = &commits->acknowledgements,
        .members = &leader.members,
        .permit = commits->permit,
        .block = *block,
        .received_ns = received_ns,
        .is_idle = commits->is_idle,
        .is_sequencing = commits->is_sequencing,
    };
    memcpy(in.parent_hash, payload->header.parent_hash, HASH_SIZE);
    in.shadow = (enum shadow_mode)shadow_find_state(core, commits->shadow, &in.go_number).mode;
    leader_view_build(core, &leader);
    in.is_halted = leader.is_halted;
    /* A paused or stopped conductor would not restart the sequencer. */
    if (block_id_equal(&leader.chain.head, &commits->rewind->derived_head) && !core->is_paused && !core->is_stopped)
        in.derived_ns = commits->rewind->derived_ns;
    validate_payload(&in, verdict);
    if (verdict->action == PAYLOAD_EXTEND || verdict->action == PAYLOAD_REPLACE)
        check_timestamp(core, commits, &leader.members, payload, verdict);
    safe_marks_attach(&leader.chain, &leader.members, core_level(core), &verdict->proposal);
    if (verdict->action == PAYLOAD_CONFLICT || verdict->action == PAYLOAD_GAP)
        report_conflict_or_gap(core, commits, &in, &leader, verdict->action == PAYLOAD_GAP, payload);
}

/* Proposes the block's entry, or a Raft barrier if the chain already has the block. Also records that a commit call for
 * the block is unanswered. */
static int propose(struct core *core, struct commits *commits, struct commit *p, struct payload_verdict *verdict,
                   struct entry **e)
{
    struct log_wait *w = &p->wait;
    int rc;
    p->is_duplicate = verdict->action == PAYLOAD_DUPLICATE;
    if (p->is_duplicate) {
        rc = driver_commit_barrier(core->driver, clock_mono_ms(), &w->index, &w->term);
        if (rc == 0)
            acknowledgements_add_caller(&commits->acknowledgements, w->term, p->block.hash);
        return rc;
    }
    rc = core_propose(core, *e, &verdict->proposal, &w->index, &w->term);
    if (rc == 0) {
        *e = NULL; /* The log now owns the entry. */
        acknowledgements_add(&commits->acknowledgements, w->term, p->block.hash);
        if (!commits->client_commits_first)
            acknowledgements_note_gossip(&commits->acknowledgements, p->block.hash);
    }
    return rc;
}

static struct commit *find_free_slot(struct commits *commits)
{
    for (struct commit *p = commits->in_flight; p < commits->in_flight + COMMITS_IN_FLIGHT_MAX; p++)
        if (!p->wait.is_waiting)
            return p;
    return NULL;
}

void commit_request(struct core *core, struct commits *commits, struct chan_msg *msg, const struct ring_view *ring)
{
    const struct msg_commit *req = msg->body;
    struct commit p = {
        .wait = {.request_id = msg->request_id, .deadline_ns = req->deadline_mono_ns, .done = finish, .ctx = commits},
        .stamps = req->stamps};
    struct commit *slot = find_free_slot(commits);
    struct entry *e = NULL;
    struct payload_view view;
    struct payload_verdict verdict = {.rc = 0};
    uint64_t now = clock_mono_ns(), first_byte = req->stamps.first_byte;
    int rc = core_check_leader(core);
    if (rc == 0 && !core_view(core).leader_ready)
        rc = OC_ETRANSFER; /* This leader is new, and can commit shortly. OC_ETRANSFER makes rpcd wait and retry. */
    if (rc == 0 && slot == NULL)
        rc = OC_EFULL;
    if (rc == 0 && now >= req->deadline_mono_ns)
        rc = OC_EDEADLINE;
    if (rc == 0)
        rc = copy_record(msg, req, ring, &e);
    if (rc == 0)
        rc = payload_view_parse(proposal_entry_record(e), proposal_entry_record_len(e), &view);
    if (rc == 0)
        rc = fit_record_to_level(core, commits, &e, &view, &verdict);
    if (rc != 0)
        goto out;
    p.stamps.copied = now;
    p.block.number = view.header.block_number;
    p.timestamp = view.header.timestamp;
    memcpy(p.block.hash, view.header.block_hash, HASH_SIZE);
    const uint64_t received_ns = first_byte != 0 && first_byte < now ? first_byte : now;
    validate(core, commits, &p.block, &view, received_ns, &verdict);
    rc = verdict.rc;
    if (rc == 0)
        rc = propose(core, commits, &p, &verdict, &e);
    if (rc != 0)
        goto out;
    p.stamps.proposed = clock_mono_ns();
    p.wait.outlives_term = !p.is_duplicate;
    *slot = p;
    log_wait_start(core, &slot->wait);
out:
    entry_unref(e);
    fd_close(&msg->fd);
    if (rc != 0)
        send_result(core, commits, &p, rc, verdict.rc ? verdict.text : NULL);
}
