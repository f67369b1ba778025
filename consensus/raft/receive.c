/* Passes the peers' messages to libraft. Messages that libraft would mishandle are adjusted or dropped first. */
#include "consensus/entries/identity.h"
#include "consensus/raft/driver_internal.h"
#include "shared/base/err.h"

#include <errno.h>
#include <string.h>

void wire_msg_clear(struct wire_msg *m)
{
    if (m->kind == WIRE_APPEND)
        entry_unref(m->append.entry);
    if (m->kind == WIRE_INSTALL_SNAPSHOT)
        snapshot_unref(m->install.snapshot);
    memset(m, 0, sizeof *m);
}

static bool is_step_down_notice(const struct wire_msg *m)
{
    return m->kind == WIRE_TIMEOUT_NOW && m->timeout_now.last_log_index == 0;
}

/* Returns whether a valid message must be dropped instead of being passed to libraft. */
static bool is_ignored(const struct driver *d, uint64_t from, const struct wire_msg *m)
{
    switch (m->kind) {
    case WIRE_VOTE_RESULT:
        /* A vote result is dropped unless this server is a candidate, because libraft would read its candidate state in
         * any role. */
        return d->raft.state != RAFT_CANDIDATE || driver_lacks_log_tail(d) || driver_disturbs_election(d, m);
    case WIRE_REQUEST_VOTE:
        if (!driver_trusts_log(d, m->request_vote.last_log_term, m->request_vote.last_log_index) ||
            driver_disturbs_election(d, m))
            return true;
        return !m->request_vote.pre_vote && d->relaxed_vote.term == m->term &&
               d->relaxed_vote.candidate != m->request_vote.candidate_id;
    case WIRE_APPEND:
        return d->copy.state == COPY_UNCHECKED || driver_is_unreadable(d, m);
    case WIRE_INSTALL_SNAPSHOT:
        if (d->copy.state == COPY_UNCHECKED)
            return true;
        /* libraft answers a snapshot from an old term with success and uninitialized values. The sender would trust
         * that answer if it had since been re-elected. libraft also leaks a snapshot that arrives while another is
         * being installed. */
        return d->snapshot.installing != NULL || m->term < raft_current_term(&d->raft) || driver_is_unreadable(d, m);
    case WIRE_TIMEOUT_NOW:
        return driver_lacks_log_tail(d) || is_step_down_notice(m);
    case WIRE_APPEND_RESULT:
        if (m->term != raft_current_term(&d->raft))
            return false;
        if (m->append_result.rejected == 0) /* Drop an acknowledgement of entries that this leader never had. */
            return m->append_result.last_log_index > d->log.last;
        /* Drop a rejection of entries that the member has already acknowledged. It is either delayed, or the member has
         * lost those entries, which resend_if_lost handles. libraft would move the member's next index below its match
         * index, and then either stop sending or repeat entries that the member cannot accept yet. */
        return m->append_result.rejected <= driver_match_index(d, from) ||
               m->append_result.last_log_index < driver_match_index(d, from);
    default:
        return false;
    }
}

/* Resends entries that a member has acknowledged and then lost. A rejection reveals the loss and triggers the first
 * batch. The acknowledgement of a batch's last entry triggers the next batch. Any other result below the match index is
 * only a delayed message. */
static void resend_if_lost(struct driver *d, struct driver_peer *p, const struct wire_msg *m)
{
    uint64_t last = m->append_result.last_log_index, match = driver_match_index(d, p->id);
    const bool is_rejection = m->append_result.rejected > 0;
    const bool is_batch_stored = p->resent_index > 0 && p->resent_index == last;
    if (m->term == raft_current_term(&d->raft) && last < match && (is_rejection || is_batch_stored))
        driver_resend_lost(d, p, last, match);
}

/* Handles a peer's rejection of an AppendEntries by forgetting which entries are in flight, so that they are sent
 * again. If one entry is lost in transit, the peer rejects every later entry, and only the first of those rejections
 * may trigger a resend. If the peer's log conflicts with the leader's instead, every rejection triggers one, because
 * libraft goes back one entry each time. */
static void note_rejection(const struct driver *d, struct driver_peer *p, uint64_t rejected, uint64_t last_index)
{
    if (last_index < rejected && last_index <= p->rejected_last && d->now_ms - p->rejected_ms < ENTRY_RESEND_MS)
        return;
    p->rejected_last = last_index;
    p->rejected_ms = d->now_ms;
    p->sent_index = 0;
}

/* Converts a control message, which is any message other than an AppendEntries or a snapshot, to libraft's struct. */
static void convert_control(const struct wire_msg *m, struct raft_message *rm)
{
    switch (m->kind) {
    case WIRE_REQUEST_VOTE:
        rm->type = RAFT_REQUEST_VOTE;
        rm->request_vote = (struct raft_request_vote){.version = m->version,
                                                      .term = m->term,
                                                      .candidate_id = m->request_vote.candidate_id,
                                                      .last_log_index = m->request_vote.last_log_index,
                                                      .last_log_term = m->request_vote.last_log_term,
                                                      .disrupt_leader = m->request_vote.disrupt_leader != 0,
                                                      .pre_vote = m->request_vote.pre_vote != 0};
        break;
    case WIRE_VOTE_RESULT:
        rm->type = RAFT_REQUEST_VOTE_RESULT;
        rm->request_vote_result = (struct raft_request_vote_result){.version = m->version,
                                                                    .term = m->term,
                                                                    .vote_granted = m->vote_result.granted != 0,
                                                                    .pre_vote = m->vote_result.pre_vote != 0,
                                                                    .features = (uint16_t)m->vote_result.features,
                                                                    .capacity = m->vote_result.capacity};
        break;
    case WIRE_APPEND_RESULT:
        rm->type = RAFT_APPEND_ENTRIES_RESULT;
        rm->append_entries_result =
            (struct raft_append_entries_result){.version = m->version,
                                                .term = m->term,
                                                .rejected = m->append_result.rejected,
                                                .last_log_index = m->append_result.last_log_index,
                                                .features = (uint16_t)m->append_result.features,
                                                .capacity = m->append_result.capacity};
        break;
    default:
        rm->type = RAFT_TIMEOUT_NOW;
        rm->timeout_now = (struct raft_timeout_now){.version = m->version,
                                                    .term = m->term,
                                                    .last_log_index = m->timeout_now.last_log_index,
                                                    .last_log_term = m->timeout_now.last_log_term};
        break;
    }
}

/* If the message carries a new configuration, tells libraft that the previous configuration is committed. A leader
 * starts a membership change only after the previous one is committed, but libraft does not infer this. If the new
 * change were later truncated, libraft would fall back to the configuration before both changes. */
static void confirm_change_before(struct driver *d, const struct wire_msg *m)
{
    const uint64_t uncommitted = d->raft.configuration_uncommitted_index, prev = m->append.prev_log_index;
    if (m->append.entry == NULL || entry_type(m->append.entry) != ENTRY_CHANGE)
        return;
    if (uncommitted == 0 || uncommitted > prev)
        return;
    if (m->term < raft_current_term(&d->raft) || driver_term_of(d, prev) != m->append.prev_log_term)
        return;
    driver_confirm_membership(d, &d->latest);
}

/* Returns whether an AppendEntries from the current leader continues from an entry that this server has compacted. */
static bool is_covered_by_snapshot(const struct driver *d, const struct wire_msg *m)
{
    const uint64_t prev = m->append.prev_log_index;
    if (m->term < raft_current_term(&d->raft) || d->snapshot.installing != NULL)
        return false;
    if (m->append.entry == NULL && prev == 0)
        return false;
    return prev <= d->raft.trail.offset && driver_term_of(d, prev) == 0 && prev < d->snapshot.index;
}

/* Passes an AppendEntries message to libraft. libraft expects to own an entry's memory, but the entry stays with the
 * driver, so libraft is given a dummy allocation (`batch`) to own instead. libraft frees that allocation itself if it
 * does not append the entry. */
static void receive_append(struct driver *d, struct wire_msg *m, struct raft_message *rm, struct raft_event *event)
{
    struct raft_append_entries *a = &rm->append_entries;
    struct entry *e = m->append.entry;
    struct raft_entry re;
    rm->type = RAFT_APPEND_ENTRIES;
    *a = (struct raft_append_entries){.version = m->version,
                                      .term = m->term,
                                      .prev_log_index = m->append.prev_log_index,
                                      .prev_log_term = m->append.prev_log_term,
                                      .leader_commit = m->append.leader_commit};
    /* The message continues from an entry that this server has already compacted into its snapshot. The snapshot is
     * committed, so the current leader has all of it, and the answer can acknowledge the whole snapshot. libraft would
     * instead append the message's entry at the wrong index, or make the leader go back one entry at a time. */
    if (is_covered_by_snapshot(d, m)) {
        d->covered_index = d->snapshot.index;
        a->prev_log_index = 0;
        a->prev_log_term = 0;
        entry_unref(e);
        e = NULL;
    }
    /* If the message's last log index is below this server's commit index, libraft would lower its commit index to that
     * log index. A leader_commit of 0 prevents that. */
    const uint64_t end_index = e != NULL ? a->prev_log_index + 1 : a->prev_log_index;
    if (end_index < raft_commit_index(&d->raft))
        a->leader_commit = 0;
    /* libraft rejects a message from an old term by echoing its prev_log_index, but an echo of 0 means success. The
     * sender would trust that false success if it had since been re-elected, so replace a 0 with 1. */
    if (m->term < raft_current_term(&d->raft) && a->prev_log_index == 0)
        a->prev_log_index = 1;
    if (e != NULL) {
        void *batch = raft_malloc(8);
        if (batch == NULL) {
            entry_unref(e);
            driver_fail(d, -ENOMEM, "out of memory for an entry");
            return;
        }
        re = (struct raft_entry){.term = entry_term(e),
                                 .type = (enum raft_entry_type)entry_type(e),
                                 .buf = {entry_payload(e), entry_len(e)},
                                 .batch = batch};
        a->entries = &re;
        a->n_entries = 1;
        d->step_entry = e;
        d->step_batch = batch;
    }
    driver_step_or_fail(d, event, "append");
    entry_unref(d->step_entry);
    d->step_entry = NULL;
    d->step_batch = NULL;
    d->covered_index = 0;
}

static void receive_install(struct driver *d, struct wire_msg *m, struct raft_message *rm, struct raft_event *event)
{
    struct snapshot *s = m->install.snapshot;
    rm->type = RAFT_INSTALL_SNAPSHOT;
    rm->install_snapshot = (struct raft_install_snapshot){.version = m->version,
                                                          .term = m->term,
                                                          .last_index = s->index,
                                                          .last_term = s->term,
                                                          .conf_index = s->membership.index};
    void *batch = raft_malloc(8);
    if (batch == NULL || driver_configuration_from(&s->membership, &rm->install_snapshot.conf) != 0) {
        raft_free(batch);
        snapshot_unref(s);
        driver_fail(d, -ENOMEM, "out of memory for a snapshot");
        return;
    }
    rm->install_snapshot.data = (struct raft_buffer){.base = batch, .len = 8};
    d->step_snapshot = s;
    driver_step_or_fail(d, event, "install snapshot");
    snapshot_unref(d->step_snapshot);
    d->step_snapshot = NULL;
}

static void receive_control(struct driver *d, struct wire_msg *m, struct raft_message *rm, struct raft_event *event)
{
    if (m->kind == WIRE_REQUEST_VOTE && !driver_may_disrupt(d, rm->server_id))
        m->request_vote.disrupt_leader = 0;
    if (m->kind == WIRE_REQUEST_VOTE && m->request_vote.disrupt_leader && m->term > raft_current_term(&d->raft))
        driver_note_election_cause(d, ELECTION_TRANSFER);
    convert_control(m, rm);
    if (m->kind == WIRE_TIMEOUT_NOW)
        driver_note_timeout_now(d, m);
    /* The driver may grant a vote that libraft would reject (a relaxed vote, see votes.c). libraft must still adopt the
     * request's term, and while it remembers a leader it does so only if disrupt_leader is set. */
    if (m->kind == WIRE_REQUEST_VOTE && driver_begin_relaxed_vote(d, m))
        rm->request_vote.disrupt_leader = true;
    driver_step_or_fail(d, event, "message");
    driver_end_relaxed_vote(d);
}

int driver_receive(struct driver *d, uint64_t now_ms, uint64_t from_id, struct wire_msg *m)
{
    if (!driver_enter(d, now_ms)) {
        wire_msg_clear(m);
        return 0;
    }
    int rc = driver_check_message(d, from_id, m);
    if (rc != 0) {
        wire_msg_clear(m);
        return rc;
    }
    /* Lease grants and releases bypass libraft, which would mistake a grant for a log mismatch. */
    const bool is_lease = wire_msg_is_lease(m);
    if (is_lease && m->kind != WIRE_APPEND) {
        driver_receive_lease(d, from_id, m);
        driver_leave(d);
        return 0;
    }
    if (!driver_accepts_sender(d, from_id, m)) {
        wire_msg_clear(m);
        return driver_is_member(d, from_id) ? 0 : OC_EUNKNOWN;
    }
    struct driver_peer *p = driver_peer(d, from_id);
    p->contact_ms = d->now_ms;
    if (m->kind == WIRE_REQUEST_VOTE) {
        driver_note_log_end(d, p, m);
        driver_repeat_vote_request(d, from_id, m);
    }
    if (m->kind == WIRE_APPEND_RESULT) {
        p->follows_term = m->term;
        p->answered_ms = d->now_ms;
        resend_if_lost(d, p, m);
        driver_repeat_timeout_now(d, from_id, m);
    }
    if (is_step_down_notice(m) && m->term == raft_current_term(&d->raft))
        driver_note_leader_lost(d, from_id, ELECTION_STEP_DOWN);
    const bool was_unchecked = d->copy.state == COPY_UNCHECKED;
    driver_check_copy(d, from_id, m);
    if (d->failed || is_ignored(d, from_id, m)) {
        wire_msg_clear(m);
        if (was_unchecked)
            driver_leave(d); /* The check may have raised the term. */
        return 0;
    }
    driver_watch_election(d, m);
    if (m->kind == WIRE_APPEND_RESULT && m->append_result.rejected > 0)
        note_rejection(d, p, m->append_result.rejected, m->append_result.last_log_index);

    const struct member *sender = identity_find_id(&d->latest, from_id);
    struct raft_message rm = {.server_id = from_id, .server_address = sender != NULL ? sender->address : "unknown"};
    struct raft_event event = {.type = RAFT_RECEIVE};
    event.receive.message = &rm;
    if (m->kind == WIRE_APPEND) {
        confirm_change_before(d, m);
        receive_append(d, m, &rm, &event);
    } else if (m->kind == WIRE_INSTALL_SNAPSHOT) {
        receive_install(d, m, &rm, &event);
    } else {
        receive_control(d, m, &rm, &event);
    }
    if ((m->kind == WIRE_APPEND || m->kind == WIRE_INSTALL_SNAPSHOT) && d->raft.state == RAFT_FOLLOWER &&
        d->raft.follower_state.current_leader.id == from_id) {
        driver_note_leader_contact(d, m->term);
        p->led_term = raft_current_term(&d->raft);
        if (is_lease)
            driver_grant_lease(d, p, m);
    }
    driver_leave(d);
    return 0;
}
