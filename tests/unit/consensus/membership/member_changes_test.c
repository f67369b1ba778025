/* What an operator is told of a change of members: only the driver, the peers and the clock are made up. */
#include "consensus/backfill/count_copies.h"
#include "consensus/core/core.h"
#include "consensus/entries/feature_level.h"
#include "consensus/entries/identity.h"
#include "consensus/membership/member_changes.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define SELF 1
#define HEARTBEAT_NS UINT64_C(5000000)
#define SECOND_NS UINT64_C(1000000000)

static struct {
    struct {
        struct core core;
        struct member_changes member_changes;
        struct last_blocks last_blocks;
    } node;
    struct membership latest, committed; /* committed.index 0: the latest one is committed */
    peer_probe_fn on_probe;
    uint64_t term, late_ms;
    bool leads, transfers;
    uint64_t replica_id;
    uint32_t silent;    /* by place */
    uint64_t needed_id; /* The member whose payloads the others lack. */
    unsigned submitted, answers;
    struct msg_member_result answer;
} f;

/* ---- stubs for the core, the driver and the peers ---- */

struct driver_view core_view(const struct core *core)
{
    (void)core;
    return (struct driver_view){.state = f.leads ? RAFT_ROLE_LEADER : RAFT_ROLE_FOLLOWER,
                                .term = f.term,
                                .transferring = f.transfers,
                                .membership = &f.latest,
                                .committed_membership = f.committed.index != 0 ? &f.committed : &f.latest};
}

const struct membership *core_membership(const struct core *core)
{
    return core_view(core).membership;
}

int core_check_leader(const struct core *core)
{
    (void)core;
    return f.leads ? 0 : OC_ENOTLEADER;
}

bool core_is_replica(const struct core *core, uint64_t id)
{
    (void)core;
    return id == f.replica_id;
}

unsigned core_level(const struct core *core)
{
    (void)core;
    return LEVEL_HIGHEST;
}

void core_explain_level(const struct core *core, unsigned level, char ret_text[TEXT_SIZE])
{
    (void)core, (void)level;
    ret_text[0] = '\0';
}

const struct storage_identity *storage_identity(const struct storage *s)
{
    static const struct storage_identity NOBODY;
    (void)s;
    return &NOBODY;
}

int driver_member_remove(struct driver *d, uint64_t now_ms, uint64_t id)
{
    (void)d, (void)now_ms, (void)id;
    if (f.transfers)
        return OC_ETRANSFER;
    f.submitted++;
    f.latest.index = 20;
    return 0;
}

int driver_member_set_role(struct driver *d, uint64_t now_ms, uint64_t id, enum member_role role)
{
    (void)role;
    return driver_member_remove(d, now_ms, id);
}

int driver_member_add(struct driver *d, uint64_t now_ms, const struct member *added, uint64_t old_id)
{
    (void)added;
    return driver_member_remove(d, now_ms, old_id);
}

int driver_member_swap(struct driver *d, uint64_t now_ms, uint64_t demoted_id, uint64_t non_voter_id)
{
    (void)non_voter_id;
    return driver_member_remove(d, now_ms, demoted_id);
}

void driver_catch_up_cancel(struct driver *d)
{
    (void)d;
}

int driver_renew_address(struct driver *d, uint64_t now_ms)
{
    (void)d, (void)now_ms;
    return -EEXIST;
}

int driver_catch_up_start(struct driver *d, uint64_t now_ms, uint64_t id)
{
    (void)d, (void)now_ms, (void)id;
    return 0;
}

enum catch_up_state driver_catch_up_state(const struct driver *d, uint64_t now_ms, uint64_t id)
{
    (void)d, (void)now_ms, (void)id;
    return CATCH_UP_FINISHED;
}

int copies_check_departure(const struct core *core, const struct backfill *backfill, uint64_t id, bool is_demotion,
                           char ret_text[TEXT_SIZE])
{
    (void)core, (void)backfill, (void)is_demotion;
    ret_text[0] = '\0';
    return id == f.needed_id ? OC_ERANGE : 0;
}

uint64_t peers_contact_ms(const struct peers *p, uint64_t id)
{
    (void)p, (void)id;
    return clock_mono_ms();
}

bool peers_get_status_report(const struct peers *p, uint64_t id, uint64_t now_ms, struct msg_status_report *ret_record,
                             uint64_t *ret_age_ms)
{
    (void)p, (void)id, (void)now_ms;
    *ret_record = (struct msg_status_report){.sequencing = 1, .late_ms = f.late_ms};
    *ret_age_ms = 0;
    return true;
}

bool peers_is_connected(const struct peers *p, uint64_t id)
{
    (void)p;
    return (f.silent >> (id - 1) & 1) == 0;
}

struct peer_probe *peer_probe_start(struct peers *p, const char *host_port, uint64_t timeout_ms, peer_probe_fn done,
                                    void *ctx)
{
    (void)p, (void)host_port, (void)timeout_ms, (void)ctx;
    f.on_probe = done;
    return (struct peer_probe *)&f; /* anything but NULL */
}

void peer_probe_cancel(struct peer_probe *probe)
{
    (void)probe;
}

static void send_rpcd(void *ctx, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    (void)ctx, (void)request_id, (void)fd;
    assert_int_equal(type, MSG_MEMBER_RESULT);
    f.answers++;
    memcpy(&f.answer, body, sizeof f.answer);
}

static void ignore_page(void *ctx)
{
    (void)ctx;
}

/* ---- the tests ---- */

static int setup(void **state)
{
    (void)state;
    memset(&f, 0, sizeof f);
    f.node.core.raft_id = SELF;
    f.node.core.io = (struct core_io){.send_rpcd = send_rpcd, .publish_page = ignore_page};
    f.node.member_changes.last_blocks = &f.node.last_blocks;
    f.term = 7;
    f.late_ms = 10000;
    f.leads = true;
    f.latest = (struct membership){.index = 10, .count = 3};
    for (unsigned i = 0; i < 3; i++) {
        f.latest.members[i] = (struct member){.id = i + 1, .role = MEMBER_VOTER};
        snprintf(f.latest.members[i].address, sizeof f.latest.members[i].address, "%c@host:%u", 'a' + (int)i, i + 1);
    }
    return 0;
}

static void ask(enum member_verb verb, const char *id, bool is_forced)
{
    struct msg_member_op op = {
        .verb = verb, .is_forced = is_forced, .deadline_mono_ns = clock_mono_ns() + 60 * SECOND_NS};
    struct chan_msg msg = {.type = MSG_MEMBER_OP, .request_id = 1, .body = &op, .body_len = sizeof op, .fd = -1};
    snprintf(op.id, sizeof op.id, "%s", id);
    snprintf(op.addr, sizeof op.addr, "host:%d", id[0] - 'a' + 1);
    member_changes_request(&f.node.core, &f.node.member_changes, &msg);
    for (uint64_t end = clock_mono_ns() + HEARTBEAT_NS; clock_mono_ns() < end;) /* the others must be heard once more */
        member_changes_tick(&f.node.core, &f.node.member_changes, clock_mono_ns());
    member_changes_tick(&f.node.core, &f.node.member_changes,
                        clock_mono_ns()); /* The process may have been suspended during the loop. */
}

static void run_s(unsigned seconds)
{
    for (uint64_t end = clock_mono_ns() + seconds * SECOND_NS; clock_mono_ns() < end && f.answers == 0;)
        member_changes_tick(&f.node.core, &f.node.member_changes, clock_mono_ns());
}

static void a_change_succeeds_when_it_is_committed(void **state)
{
    (void)state;
    ask(MEMBER_REMOVE, "b", false);
    assert_int_equal(f.submitted, 1);
    log_wait_on_applied(&f.node.core, 19, 7, PROPOSAL_ACCEPTED, 0);
    member_changes_on_view(&f.node.core, &f.node.member_changes);
    assert_int_equal(f.answers, 0);
    log_wait_on_applied(&f.node.core, 20, 7, PROPOSAL_ACCEPTED, 0);
    member_changes_on_view(&f.node.core, &f.node.member_changes);
    assert_int_equal(f.answers, 1);
    assert_int_equal(f.answer.rc, 0);
}

/* It hung, others elected a leader, whose entry stands in that place; and it leads again already. */
static void a_lost_change_is_no_success(void **state)
{
    (void)state;
    ask(MEMBER_REMOVE, "b", false);
    f.term = 9;
    f.latest.index = 21;
    log_wait_on_applied(&f.node.core, 20, 8, PROPOSAL_ACCEPTED, 0);
    log_wait_on_applied(&f.node.core, 21, 8, PROPOSAL_ACCEPTED, 0);
    member_changes_on_view(&f.node.core, &f.node.member_changes);
    assert_int_equal(f.answers, 1);
    assert_int_equal(f.answer.rc, OC_ELOST);
}

static void a_majority_stays_alive(void **state)
{
    (void)state;
    f.silent = 1 << 2;
    ask(MEMBER_REMOVE, "b", false);
    assert_int_equal(f.answers, 0); /* who was just restarted has a moment */
    run_s(5);
    assert_int_equal(f.answers, 1);
    assert_int_equal(f.answer.rc, OC_ERANGE);
    assert_non_null(strstr(f.answer.text, "remove c"));
    f.answers = 0;
    ask(MEMBER_DEMOTE, "b", false);
    f.silent = 0; /* it is back */
    for (uint64_t end = clock_mono_ns() + HEARTBEAT_NS; clock_mono_ns() < end;)
        member_changes_tick(&f.node.core, &f.node.member_changes, clock_mono_ns());
    assert_int_equal(f.submitted, 1);
}

static void a_replacement_needs_a_quorum_without_the_replaced_voter(void **state)
{
    const struct msg_member_op op = {
        .verb = MEMBER_ADD_VOTER, .deadline_mono_ns = UINT64_MAX, .id = "d", .addr = "host:4"};
    (void)state;
    f.latest.members[f.latest.count++] = (struct member){.id = 4, .role = MEMBER_NON_VOTER, .address = "d@host:4"};
    f.silent = 1 << 1;
    member_changes_start_repair(&f.node.member_changes, &op, 4, 3);
    run_s(1);
    assert_int_equal(f.submitted, 0);
    f.silent = 1 << 2;
    member_changes_tick(&f.node.core, &f.node.member_changes, clock_mono_ns());
    assert_int_equal(f.submitted, 1);
}

static void a_removal_waits_for_a_short_fetch(void **state)
{
    (void)state;
    f.needed_id = 2;
    ask(MEMBER_REMOVE, "b", false);
    assert_int_equal(f.submitted, 0);
    f.needed_id = 0;
    member_changes_tick(&f.node.core, &f.node.member_changes, clock_mono_ns());
    assert_int_equal(f.submitted, 1);
}

static void a_forced_change_skips_the_quorum_check(void **state)
{
    (void)state;
    f.needed_id = 2;
    f.silent = 1 << 2;
    ask(MEMBER_REMOVE, "b", true);
    assert_int_equal(f.submitted, 1);
}

/* An earlier request has made "c" a voter, but no majority has stored that yet. */
static void add_a_voter_again(void)
{
    f.committed = f.latest;
    f.committed.members[2].role = MEMBER_SPARE;
    f.latest.index = 15;
    ask(MEMBER_ADD_VOTER, "c", false);
    assert_non_null(f.on_probe);
    f.on_probe(&f.node.member_changes, 0, &(struct frame_hello){.raft_id = 3, .name = "c"}, NULL);
    member_changes_tick(&f.node.core, &f.node.member_changes, clock_mono_ns());
    assert_int_equal(f.answers, 0);
}

static void a_job_waits_for_the_change_before_it(void **state)
{
    (void)state;
    add_a_voter_again();
    f.committed = f.latest;
    member_changes_on_view(&f.node.core, &f.node.member_changes);
    assert_int_equal(f.answers, 1);
    assert_int_equal(f.answer.rc, 0);
    assert_int_equal(f.submitted, 0);
}

static void a_job_fails_if_the_previous_change_is_not_committed_in_time(void **state)
{
    (void)state;
    add_a_voter_again();
    member_changes_tick(&f.node.core, &f.node.member_changes, clock_mono_ns() + 60 * SECOND_NS);
    assert_int_equal(f.answers, 1);
    assert_int_equal(f.answer.rc, OC_EDEADLINE);
    assert_string_equal(f.answer.text, "timed out enqueuing operation");
}

static void run_until_submitted(void)
{
    for (uint64_t end = clock_mono_ns() + 5 * SECOND_NS; clock_mono_ns() < end && f.submitted == 0;)
        member_changes_tick(&f.node.core, &f.node.member_changes, clock_mono_ns());
    assert_int_equal(f.submitted, 1);
}

static void the_leader_leaves_after_its_block(void **state)
{
    (void)state;
    ask(MEMBER_DEMOTE, "a", true);
    assert_int_equal(f.submitted, 0);
    assert_int_equal(f.node.last_blocks.for_membership.term, f.term);
    f.node.last_blocks.for_membership.committed_ms = clock_mono_ms();
    run_until_submitted();
}

static void the_leader_leaves_if_its_block_is_late(void **state)
{
    (void)state;
    f.late_ms = 20;
    ask(MEMBER_REMOVE, "a", false);
    run_until_submitted();
}

static void the_relay_stays_open_without_a_quorum_for_the_change(void **state)
{
    (void)state;
    f.silent = 1 << 2;
    ask(MEMBER_REMOVE, "a", false);
    assert_int_equal(f.node.last_blocks.for_membership.term, 0);
}

static void the_leader_stays_if_a_voter_fails_during_its_block(void **state)
{
    (void)state;
    ask(MEMBER_REMOVE, "a", false);
    f.silent = 1 << 2;
    f.node.last_blocks.for_membership.committed_ms = clock_mono_ms();
    run_s(5);
    assert_int_equal(f.answer.rc, OC_ERANGE);
    assert_int_equal(f.submitted, 0);
    assert_int_equal(f.node.last_blocks.for_membership.committed_ms, 0);
}

static void a_server_that_restarts_as_a_replica_is_not_promoted(void **state)
{
    (void)state;
    f.latest.members[2].role = MEMBER_NON_VOTER;
    ask(MEMBER_ADD_VOTER, "c", false);
    f.on_probe(&f.node.member_changes, 0, &(struct frame_hello){.raft_id = 3, .name = "c"}, NULL);
    f.replica_id = 3;
    run_s(5);
    assert_int_equal(f.answer.rc, OC_ECONFLICT);
    assert_int_equal(f.submitted, 0);
}

static void a_request_to_promote_a_replica_does_not_cancel_a_replacement(void **state)
{
    const struct msg_member_op op = {
        .verb = MEMBER_ADD_VOTER, .deadline_mono_ns = UINT64_MAX, .id = "d", .addr = "host:4"};
    (void)state;
    f.latest.members[f.latest.count++] = (struct member){.id = 4, .role = MEMBER_NON_VOTER, .address = "d@host:4"};
    f.latest.members[f.latest.count++] = (struct member){.id = 5, .role = MEMBER_NON_VOTER, .address = "e@host:5"};
    f.replica_id = 5;
    f.silent = 1 << 2;
    member_changes_start_repair(&f.node.member_changes, &op, 4, 3);
    ask(MEMBER_ADD_VOTER, "e", false);
    assert_int_equal(f.answer.rc, OC_ECONFLICT);
    assert_int_equal(f.submitted, 1);
}

/* The new member is in the configuration by then, so the caller must not be told that nothing has happened. */
static void a_transfer_after_the_first_entry_is_no_refusal(void **state)
{
    (void)state;
    ask(MEMBER_ADD_VOTER, "d", true);
    f.on_probe(&f.node.member_changes, 0, &(struct frame_hello){.raft_id = 4, .name = "d"}, NULL);
    run_until_submitted();
    f.latest.members[f.latest.count++] = (struct member){.id = 4, .role = MEMBER_SPARE, .address = "d@host:4"};
    f.transfers = true;
    log_wait_on_applied(&f.node.core, 20, 7, PROPOSAL_ACCEPTED, 0);
    member_changes_on_view(&f.node.core, &f.node.member_changes);
    assert_int_equal(f.answers, 0);
    f.leads = f.transfers = false;
    member_changes_on_view(&f.node.core, &f.node.member_changes);
    assert_int_equal(f.answer.rc, OC_ELOST);
}

#define T(name) cmocka_unit_test_setup(name, setup)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_change_succeeds_when_it_is_committed),
        T(a_lost_change_is_no_success),
        T(a_transfer_after_the_first_entry_is_no_refusal),
        T(a_majority_stays_alive),
        T(a_removal_waits_for_a_short_fetch),
        T(a_forced_change_skips_the_quorum_check),
        T(a_replacement_needs_a_quorum_without_the_replaced_voter),
        T(the_leader_leaves_after_its_block),
        T(the_leader_leaves_if_its_block_is_late),
        T(the_relay_stays_open_without_a_quorum_for_the_change),
        T(the_leader_stays_if_a_voter_fails_during_its_block),
        T(a_server_that_restarts_as_a_replica_is_not_promoted),
        T(a_request_to_promote_a_replica_does_not_cancel_a_replacement),
        T(a_job_waits_for_the_change_before_it),
        T(a_job_fails_if_the_previous_change_is_not_committed_in_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
