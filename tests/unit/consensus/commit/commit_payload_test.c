/* Tests which reply a commit gets, and when. The log, the leader's view and the channels are stubs. */
#include "consensus/commit/commit_payload.h"
#include "consensus/core/core.h"
#include "consensus/core/leader_view.h"
#include "consensus/core/log_wait.h"
#include "consensus/rewind/move_head.h"
#include "consensus/rewind/rewind.h"
#include "consensus/shadow/switch_control.h"
#include "consensus/transfer/last_block.h"
#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "tests/unit/consensus/state/make_history.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

enum { TERM = 5, INDEX = 11, HEAD = 100, REQUEST = 77 };
#define MINUTE_NS UINT64_C(60000000000)

static struct {
    struct driver_view view;
    unsigned proposals, answers, last_blocks;
    bool is_relay_closed; /* by the page, before any answer */
    struct msg_commit_result answer;
    uint64_t peer_wall_ms, round_trip_age_ms; /* of both followers */
} stub;
static struct {
    struct core core;
    struct commits commits;
    struct last_blocks last_blocks;
    struct rewind rewind;
} node;
static struct block_index *history;

/* ---- in place of the rest of the worker ---- */

struct driver_view core_view(const struct core *core)
{
    (void)core;
    return stub.view;
}

bool core_is_in_doubt(const struct core *core)
{
    (void)core;
    return false;
}

const struct orders *core_find_newest_orders(const struct core *core, struct orders *ret_scratch)
{
    (void)ret_scratch;
    return state_orders(core->state);
}

const struct storage_identity *storage_identity(const struct storage *s)
{
    static const struct storage_identity RESUMED;
    (void)s;
    return &RESUMED;
}

unsigned core_level(const struct core *core)
{
    (void)core;
    return 5;
}

struct shadow_state shadow_find_state(const struct core *core, const struct shadow *shadow, uint64_t *ret_go_number)
{
    (void)core, (void)shadow;
    *ret_go_number = 0;
    return (struct shadow_state){SHADOW_OFF, 0};
}

int core_check_leader(const struct core *core)
{
    (void)core;
    return stub.view.state == RAFT_ROLE_LEADER ? 0 : OC_ENOTLEADER;
}

int core_propose(struct core *core, struct entry *e, struct proposal *p, uint64_t *ret_index, uint64_t *ret_term)
{
    (void)core;
    (void)p;
    entry_unref(e);
    stub.proposals++;
    *ret_index = INDEX;
    *ret_term = TERM;
    return 0;
}

void leader_view_build(const struct core *core, struct leader_view *ret)
{
    (void)core;
    pending_chain_init(&ret->chain, history);
    ret->members = (struct member_reports){.count = 3, .voters = 3};
    for (unsigned i = 0; i < 3; i++)
        ret->members.of[i] = (struct member_report){.id = i, .is_voter = true, .is_head_known = true};
    ret->is_halted = false;
}

uint64_t peers_voter_held_up_ms(const struct peers *p)
{
    (void)p;
    return 0;
}

bool peers_get_status_report(const struct peers *p, uint64_t id, uint64_t now_ms, struct msg_status_report *ret_record,
                             uint64_t *ret_age_ms)
{
    (void)p, (void)id, (void)now_ms;
    *ret_record = (struct msg_status_report){.wall_ms = stub.peer_wall_ms};
    *ret_age_ms = 0;
    return true;
}

uint64_t driver_round_trip_age_ms(const struct driver *d, uint64_t now_ms, uint64_t id)
{
    (void)d, (void)now_ms, (void)id;
    return stub.round_trip_age_ms;
}

int driver_commit_barrier(struct driver *d, uint64_t now_ms, uint64_t *ret_index, uint64_t *ret_term)
{
    (void)d, (void)now_ms;
    *ret_index = INDEX;
    *ret_term = TERM;
    return 0;
}

void move_head_on_rejected_block(struct core *core, struct rewind *rewind, const struct leader_view *v,
                                 const struct block_id *refused, const struct rebuilt_block *block,
                                 uint64_t received_ns)
{
    (void)core, (void)rewind, (void)v, (void)refused, (void)block, (void)received_ns;
}

static void send_supervisor(void *ctx, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    (void)ctx, (void)request_id, (void)body, (void)fd;
    stub.last_blocks += type == MSG_LAST_BLOCK_DONE;
}

static void publish_page(void *ctx)
{
    (void)ctx;
    stub.is_relay_closed =
        stub.answers == 0 && last_block_relay_opens_ms(&node.last_blocks.for_transfer, TERM) > clock_mono_ms();
}

static void send_rpcd(void *ctx, enum msg_type type, uint64_t request_id, const void *body, int fd)
{
    (void)ctx;
    (void)fd;
    assert_int_equal(type, MSG_COMMIT_RESULT);
    assert_int_equal(request_id, REQUEST);
    memcpy(&stub.answer, body, sizeof stub.answer);
    stub.answers++;
}

/* ---- the tests ---- */

static struct state_machine *the_window;
static uint64_t deadline_ns;

static int setup(void **state)
{
    memset(&stub, 0, sizeof stub);
    memset(&node, 0, sizeof node);
    node.core.state = the_window;
    node.core.io =
        (struct core_io){.send_supervisor = send_supervisor, .send_rpcd = send_rpcd, .publish_page = publish_page};
    node.commits.last_blocks = &node.last_blocks;
    node.commits.rewind = &node.rewind;
    stub.view = (struct driver_view){.state = RAFT_ROLE_LEADER, .term = TERM, .leader_ready = true};
    deadline_ns = clock_mono_ns() + MINUTE_NS;
    (void)state;
    return 0;
}

static void request_number(uint64_t number)
{
    struct block_id block = make_block(number, 1);
    uint8_t record[4096];
    const struct ring_view ring = {.base = record, .bytes = sizeof record};
    const struct msg_commit body = {.len = make_record_len(10), .deadline_mono_ns = deadline_ns, .block = block};
    struct chan_msg msg = {.type = MSG_COMMIT, .request_id = REQUEST, .body = &body, .body_len = sizeof body, .fd = -1};
    make_record(record, block.number, block.hash, make_block(number - 1, 1).hash, 10);
    commit_request(&node.core, &node.commits, &msg, &ring);
}

static void request(void)
{
    request_number(HEAD + 1);
}

static void assert_answer(int rc)
{
    assert_int_equal(stub.answers, 1);
    assert_int_equal(stub.answer.rc, rc);
}

static void a_commit_succeeds_when_its_entry_is_applied(void **state)
{
    (void)state;
    request();
    assert_int_equal(stub.proposals, 1);
    commit_on_durable(&node.commits, INDEX); /* here, not on the others' disks */
    log_wait_on_applied(&node.core, INDEX - 1, TERM, PROPOSAL_ACCEPTED, 0);
    assert_int_equal(stub.answers, 0);
    log_wait_on_applied(&node.core, INDEX, TERM, PROPOSAL_ACCEPTED, 0);
    assert_answer(0);
    assert_int_equal(node.commits.ok_total, 1);
}

static void another_leaders_entry_is_no_success(void **state)
{
    (void)state;
    request();
    log_wait_on_applied(&node.core, INDEX, TERM + 1, PROPOSAL_ACCEPTED, 0);
    assert_answer(OC_ELOST);
}

static void a_head_that_moved_is_no_success(void **state)
{
    (void)state;
    request();
    log_wait_on_applied(&node.core, INDEX, TERM, PROPOSAL_REFUSED, 0);
    assert_answer(OC_ECONFLICT);
}

static void enter_next_term(enum raft_role role)
{
    stub.view = (struct driver_view){.state = role, .term = TERM + 1};
    log_wait_on_view(&node.core, &stub.view);
}

static enum acknowledgement get_acknowledgement(void)
{
    const struct block_id block = make_block(HEAD + 1, 1);
    return acknowledgements_get(&node.commits.acknowledgements, TERM, block.hash);
}

static void the_applied_log_decides_a_commit_that_outlives_its_term(void **state)
{
    static const struct {
        const char *name;
        enum raft_role role;
        uint64_t index, term;
        int rc;
        enum acknowledgement recorded;
    } cases[] = {
        {"the successor commits the entry", RAFT_ROLE_FOLLOWER, INDEX, TERM, 0, ACK_YES},
        {"this node is elected again and commits it", RAFT_ROLE_LEADER, INDEX, TERM, 0, ACK_YES},
        {"the successor overwrites the entry", RAFT_ROLE_FOLLOWER, INDEX, TERM + 1, OC_ELOST, ACK_NEVER},
        {"the next term begins below the entry", RAFT_ROLE_LEADER, INDEX - 1, TERM + 1, OC_ELOST, ACK_NEVER},
        {"a snapshot has skipped the entry", RAFT_ROLE_FOLLOWER, INDEX + 1, TERM, OC_ELOST, ACK_NEVER},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        setup(state);
        request();
        enter_next_term(cases[i].role);
        log_wait_on_applied(&node.core, INDEX - 2, TERM, PROPOSAL_ACCEPTED, 0);
        if (stub.answers != 0 || get_acknowledgement() != ACK_PENDING)
            fail_msg("%s: the commit did not wait", cases[i].name);
        log_wait_on_applied(&node.core, cases[i].index, cases[i].term, PROPOSAL_ACCEPTED, 0);
        if (stub.answers != 1 || stub.answer.rc != cases[i].rc || get_acknowledgement() != cases[i].recorded)
            fail_msg("%s: %u answers, code %d", cases[i].name, stub.answers, stub.answer.rc);
    }
}

static void a_former_leader_keeps_the_deadline(void **state)
{
    (void)state;
    request();
    enter_next_term(RAFT_ROLE_FOLLOWER);
    log_wait_tick(&node.core, deadline_ns);
    log_wait_on_applied(&node.core, INDEX, TERM, PROPOSAL_ACCEPTED, 0);
    assert_answer(OC_EDEADLINE);
    assert_int_equal(get_acknowledgement(), ACK_NEVER);
}

static void a_stop_of_raft_fails_the_commit_at_once(void **state)
{
    (void)state;
    request();
    enter_next_term(RAFT_ROLE_STOPPED);
    assert_answer(OC_ESHUTDOWN);
}

static void a_retry_fails_when_its_term_ends(void **state)
{
    (void)state;
    request_number(HEAD);
    log_wait_on_view(&node.core, &stub.view);
    assert_int_equal(stub.answers, 0);
    enter_next_term(RAFT_ROLE_FOLLOWER);
    assert_answer(OC_ELOST);
}

static void a_late_acknowledgement_is_no_progress_of_the_new_term(void **state)
{
    (void)state;
    last_block_request(&node.core, &node.last_blocks, &(struct msg_last_block){.term = TERM, .is_wanted = 1});
    request();
    enter_next_term(RAFT_ROLE_LEADER);
    log_wait_on_applied(&node.core, INDEX, TERM, PROPOSAL_ACCEPTED, 0);
    assert_answer(0);
    assert_int_equal(node.commits.ok_total, 0);
    assert_int_equal(node.commits.failed_total, 0);
    assert_int_equal(stub.last_blocks, 0);
}

static void every_commit_is_answered_by_its_deadline(void **state)
{
    (void)state;
    request();
    assert_int_equal(log_wait_deadline_ns(&node.core), deadline_ns);
    log_wait_tick(&node.core, deadline_ns - 1);
    assert_int_equal(stub.answers, 0);
    log_wait_tick(&node.core, deadline_ns);
    assert_answer(OC_EDEADLINE);
    log_wait_on_applied(&node.core, INDEX, TERM, PROPOSAL_ACCEPTED, 0); /* nobody waits any more */
    assert_int_equal(stub.answers, 1);
}

static void an_expired_commit_is_not_proposed(void **state)
{
    (void)state;
    deadline_ns = clock_mono_ns() - 1;
    request();
    assert_answer(OC_EDEADLINE);
    assert_int_equal(stub.proposals, 0);
}

static void only_a_leader_accepts_commits(void **state)
{
    (void)state;
    stub.view.state = RAFT_ROLE_FOLLOWER;
    stub.view.leader_ready = false;
    request();
    assert_answer(OC_ENOTLEADER);
    assert_int_equal(stub.proposals, 0);
}

static void the_relay_closes_before_the_last_block_is_answered(void **state)
{
    (void)state;
    last_block_request(&node.core, &node.last_blocks, &(struct msg_last_block){.term = TERM, .is_wanted = 1});
    request();
    assert_int_equal(last_block_relay_opens_ms(&node.last_blocks.for_transfer, TERM), 0);
    log_wait_on_applied(&node.core, INDEX, TERM, PROPOSAL_ACCEPTED, 0);
    assert_answer(0);
    assert_true(stub.is_relay_closed);
    assert_int_equal(stub.last_blocks, 1);
    assert_int_equal(last_block_relay_opens_ms(&node.last_blocks.for_transfer, TERM + 1), 0);
    last_block_request(&node.core, &node.last_blocks, &(struct msg_last_block){.term = TERM});
    assert_int_equal(last_block_relay_opens_ms(&node.last_blocks.for_transfer, TERM), 0);
}

static void a_refused_block_is_not_the_last(void **state)
{
    (void)state;
    last_block_request(&node.core, &node.last_blocks, &(struct msg_last_block){.term = TERM, .is_wanted = 1});
    request();
    log_wait_on_applied(&node.core, INDEX, TERM, PROPOSAL_REFUSED, 0);
    assert_false(stub.is_relay_closed);
    assert_int_equal(stub.last_blocks, 0);
}

#define EARLY_WALL_MS 1000000 /* 202 s before the timestamp of the block after the head */

static void a_future_block_is_rejected_and_counted(void **state)
{
    (void)state;
    stub.peer_wall_ms = EARLY_WALL_MS;
    request();
    assert_answer(OC_ERANGE);
    assert_non_null(strstr(stub.answer.text, "payload 101 is 202 s ahead"));
    assert_int_equal(stub.proposals, 0);
    assert_int_equal(node.commits.future_total, 1);
}

static void only_a_new_block_that_fits_counts_as_future(void **state)
{
    (void)state;
    stub.peer_wall_ms = EARLY_WALL_MS;
    request_number(HEAD);
    assert_int_equal(stub.answers, 0); /* the retry waits for its barrier */
    request_number(HEAD + 2);
    assert_answer(OC_EGAP);
    assert_int_equal(node.commits.future_total, 0);
}

static void the_genesis_block_may_lie_in_the_future(void **state)
{
    struct block_index *chain = history;
    (void)state;
    history = make_history(HEAD, 0);
    stub.peer_wall_ms = 1000;
    request_number(1);
    assert_answer(OC_ERANGE);
    request_number(0);
    assert_int_equal(stub.proposals, 1);
    block_index_free(history);
    history = chain;
}

static void delayed_reports_reject_no_block(void **state)
{
    (void)state;
    stub.peer_wall_ms = EARLY_WALL_MS;
    stub.round_trip_age_ms = 202000;
    request();
    assert_int_equal(stub.proposals, 1);
    assert_true(node.commits.next_clock_warning_ms > clock_mono_ms());
}

#define T(f) cmocka_unit_test_setup(f, setup)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_commit_succeeds_when_its_entry_is_applied),
        T(another_leaders_entry_is_no_success),
        T(a_head_that_moved_is_no_success),
        T(the_applied_log_decides_a_commit_that_outlives_its_term),
        T(a_former_leader_keeps_the_deadline),
        T(a_stop_of_raft_fails_the_commit_at_once),
        T(a_retry_fails_when_its_term_ends),
        T(a_late_acknowledgement_is_no_progress_of_the_new_term),
        T(every_commit_is_answered_by_its_deadline),
        T(an_expired_commit_is_not_proposed),
        T(only_a_leader_accepts_commits),
        T(the_relay_closes_before_the_last_block_is_answered),
        T(a_refused_block_is_not_the_last),
        T(a_future_block_is_rejected_and_counted),
        T(only_a_new_block_that_fits_counts_as_future),
        T(the_genesis_block_may_lie_in_the_future),
        T(delayed_reports_reject_no_block),
    };
    the_window = state_new(1, 1);
    history = make_history(HEAD, 1);
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    block_index_free(history);
    state_free(the_window);
    return failed;
}
