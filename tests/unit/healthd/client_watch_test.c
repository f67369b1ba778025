/* What healthd concludes about the client from its answers. */
#include "healthd/checks/op_node_faults.h"
#include "shared/base/time_limits.h"
#include "shared/clients/client_kinds.h"
#include "tests/unit/testing.h"

#define THEN (5000 * MS_NS)

static const struct node_status BLANK, RESETTING = {.finalized_head = {60, {1}}};

static struct node_status at(uint64_t number)
{
    return (struct node_status){.unsafe_head = {number, {1}}, .unsafe_timestamp = 1};
}

static uint64_t needs_with(const struct node_status *s, struct client_watch *w, struct client_report *r, uint64_t ms)
{
    client_watch_note_status(w, s, THEN + ms * MS_NS, r);
    client_watch_note_el(w, 70, false, THEN + ms * MS_NS, r);
    return r->needs_from;
}

static uint64_t needs_after(struct client_watch *w, struct client_report *r, uint64_t ms)
{
    return needs_with(&BLANK, w, r, ms);
}

static void test_a_restart_between_two_checks_is_no_reset(void **state)
{
    const struct node_status head = at(71);
    struct client_watch w = {0};
    struct client_report r = {.kind = CLIENT_OP_NODE};
    (void)state;
    assert_int_equal(needs_with(&head, &w, &r, 0), 0);
    assert_int_equal(needs_after(&w, &r, 1000), 0);
    assert_int_equal(needs_after(&w, &r, 1000 + CLIENT_BLANK_MS), 71);
    r.kind = CLIENT_UNKNOWN; /* It may empty every field in a reset. */
    assert_int_equal(needs_with(&head, &w, &r, 3000), 0);
    assert_int_equal(needs_after(&w, &r, 4000), 0);
    assert_int_equal(needs_after(&w, &r, 4000 + CLIENT_BLANK_MS), 0);
}

static void test_only_a_process_that_never_had_a_head_needs_a_block(void **state)
{
    const struct node_status head = at(71);
    struct client_watch w = {0};
    struct client_report r = {.kind = CLIENT_OP_NODE};
    (void)state;
    assert_int_equal(needs_after(&w, &r, 0), 0);
    assert_int_equal(needs_after(&w, &r, CLIENT_BLANK_MS - 1), 0);
    assert_int_equal(needs_after(&w, &r, CLIENT_BLANK_MS), 71);
    assert_int_equal(r.fault, CLIENT_FAULT_NONE);
    assert_int_equal(needs_after(&w, &r, CLIENT_NO_HEAD_MS), 71);
    assert_int_equal(r.fault, CLIENT_FAULT_NO_HEAD);
    client_watch_note_status(&w, &head, THEN + 20000 * MS_NS, &r);
    assert_int_equal(r.needs_from, 0);
    assert_int_equal(needs_with(&RESETTING, &w, &r, 30000), 0);
    assert_int_equal(needs_with(&RESETTING, &w, &r, 90000), 0);
    client_watch_note_possible_restart(&w);
    assert_int_equal(needs_after(&w, &r, 100000), 0);
    assert_int_equal(needs_after(&w, &r, 100000 + CLIENT_BLANK_MS), 71);
    r.kind = CLIENT_KONA; /* it only hides its head */
    assert_int_equal(needs_after(&w, &r, 200000), 0);
}

static void test_missing_blocks_are_requested_only_if_replay_can_help(void **state)
{
    static const struct {
        enum client_kind kind;
        bool has_engine, el_lacks;
        uint64_t el_number, needs_from;
    } rows[] = {
        {CLIENT_OP_NODE, false, true, 70, 0}, {CLIENT_OP_NODE, true, true, 70, 71},
        {CLIENT_OP_NODE, true, false, 70, 0}, {CLIENT_OP_NODE, true, true, UINT64_MAX, 0},
        {CLIENT_UNKNOWN, false, true, 70, 0}, {CLIENT_BASE, false, true, 70, 0},
        {CLIENT_KONA, false, true, 70, 71},   {CLIENT_KONA, false, true, 0, 1},
        {CLIENT_KONA, false, false, 70, 0},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct client_report r = {.kind = rows[i].kind, .has_engine = rows[i].has_engine, .needs_from = 5};
        client_watch_note_el(&(struct client_watch){.has_had_head = true}, rows[i].el_number, rows[i].el_lacks, THEN,
                             &r);
        if (r.needs_from != rows[i].needs_from)
            fail_msg("row %zu", i);
    }
}

static void test_which_status_is_filled_in(void **state)
{
    static const struct {
        const char *what;
        struct block_id el_head;
        uint64_t needs_from;
        enum client_kind kind;
        bool is_blank, gets_unsafe, gets_safe;
    } rows[] = {
        {"a hidden head", {70, {7}}, 0, CLIENT_KONA, true, true, false},
        {"a hidden genesis block", {0, {7}}, 0, CLIENT_KONA, true, true, true},
        {"a head that is shown", {70, {7}}, 0, CLIENT_KONA, false, false, false},
        {"the execution client has not said", {0}, 0, CLIENT_KONA, true, false, false},
        {"op-node may be anywhere", {70, {7}}, 71, CLIENT_OP_NODE, true, false, false},
        {"but not below the genesis block", {0, {7}}, 1, CLIENT_OP_NODE, true, true, true},
        {"it is only starting", {0, {7}}, 0, CLIENT_OP_NODE, true, false, false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct client_report r = {.kind = rows[i].kind, .needs_from = rows[i].needs_from};
        struct node_status s = rows[i].is_blank ? BLANK : at(60);
        client_watch_fill_status(&r, &rows[i].el_head, 99, &s);
        if ((s.unsafe_head.hash[0] == 7) != rows[i].gets_unsafe || (s.unsafe_timestamp == 99) != rows[i].gets_unsafe ||
            (s.safe_head.hash[0] == 7) != rows[i].gets_safe || (s.safe_timestamp == 99) != rows[i].gets_safe)
            fail_msg("%s", rows[i].what);
    }
}

static void test_how_a_result_changes_a_fault(void **state)
{
    static const struct {
        enum client_fault before;
        enum node_verb verb;
        enum node_rc rc;
        enum client_fault after;
    } rows[] = {
        {CLIENT_FAULT_NONE, NODE_CMD_TAKEOVER, NODE_NO_HEAD, CLIENT_FAULT_NO_HEAD},
        {CLIENT_FAULT_NONE, NODE_CMD_FOLLOW, NODE_TOO_LARGE, CLIENT_FAULT_TOO_LARGE},
        {CLIENT_FAULT_NONE, NODE_CMD_FOLLOW, NODE_STUCK, CLIENT_FAULT_STUCK},
        {CLIENT_FAULT_NONE, NODE_CMD_FOLLOW, NODE_TIMEOUT, CLIENT_FAULT_NONE},
        {CLIENT_FAULT_TOO_LARGE, NODE_CMD_FOLLOW, NODE_BLOCK_UNSEEN, CLIENT_FAULT_BLOCK_UNSEEN},
        {CLIENT_FAULT_TOO_LARGE, NODE_CMD_FOLLOW, NODE_TIMEOUT, CLIENT_FAULT_TOO_LARGE},
        {CLIENT_FAULT_TOO_LARGE, NODE_CMD_STOP, NODE_OK, CLIENT_FAULT_TOO_LARGE},
        {CLIENT_FAULT_TOO_LARGE, NODE_CMD_FOLLOW, NODE_OK, CLIENT_FAULT_NONE},
        {CLIENT_FAULT_NO_HEAD, NODE_CMD_TAKEOVER, NODE_OK, CLIENT_FAULT_NONE},
        {CLIENT_FAULT_WEDGED, NODE_CMD_FOLLOW, NODE_OK, CLIENT_FAULT_WEDGED},
        {CLIENT_FAULT_WEDGED, NODE_CMD_FOLLOW, NODE_TOO_LARGE, CLIENT_FAULT_WEDGED},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct client_report r = {.fault = rows[i].before};
        client_watch_note_result(&(struct msg_node_result){.verb = rows[i].verb, .rc = rows[i].rc}, &r);
        if (r.fault != rows[i].after)
            fail_msg("row %zu", i);
    }
}

static void test_an_unsafe_head_alone_is_no_head_to_start_on(void **state)
{
    const struct node_status s = at(7);
    struct client_report r = {.fault = CLIENT_FAULT_NO_HEAD};
    (void)state;
    client_watch_note_status(&(struct client_watch){0}, &s, THEN, &r);
    assert_int_equal(r.fault, CLIENT_FAULT_NO_HEAD);
}

static void test_a_gap_is_a_fault_while_nothing_fills_it(void **state)
{
    const uint64_t limit_ns = LIMIT_NO_BLOCK_MS * MS_NS;
    struct client_watch w = {0};
    struct client_report r = {.kind = CLIENT_OP_NODE};
    (void)state;
    client_watch_note_el(&w, 50, true, THEN, &r);
    client_watch_note_el(&w, 51, true, THEN + limit_ns, &r); /* it syncs */
    assert_int_equal(r.fault, CLIENT_FAULT_NONE);
    client_watch_note_el(&w, 51, true, THEN + 2 * limit_ns, &r);
    assert_int_equal(r.fault, CLIENT_FAULT_GAP);
    assert_int_equal(r.block.number, 51);
    client_watch_note_el(&w, 60, false, THEN + 3 * limit_ns, &r);
    assert_int_equal(r.fault, CLIENT_FAULT_NONE);
}

static void test_how_a_status_changes_a_fault(void **state)
{
    static const struct {
        uint64_t block, head; /* 0: none */
        enum client_fault before;
        bool stays;
    } rows[] = {
        {0, 0, CLIENT_FAULT_NO_HEAD, true},       {0, 1, CLIENT_FAULT_NO_HEAD, false},
        {71, 0, CLIENT_FAULT_BLOCK_UNSEEN, true}, {71, 70, CLIENT_FAULT_TOO_LARGE, true},
        {71, 71, CLIENT_FAULT_TOO_LARGE, false},  {0, 71, CLIENT_FAULT_WEDGED, true},
        {71, 71, CLIENT_FAULT_STUCK, true},       {71, 70, CLIENT_FAULT_STUCK, false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct node_status s = rows[i].head != 0 ? at(rows[i].head) : BLANK;
        s.safe_head = s.unsafe_head;
        struct client_report r = {.fault = rows[i].before, .block = at(rows[i].block).unsafe_head};
        client_watch_note_status(&(struct client_watch){0}, &s, THEN, &r);
        if (r.fault != (rows[i].stays ? rows[i].before : CLIENT_FAULT_NONE))
            fail_msg("row %zu", i);
    }
}

/* An op-node that is slow is ill, and must be found out soon. */
static void test_who_may_take_long_for_a_status(void **state)
{
    static const struct {
        uint64_t status_ms, timeout_ms;
        enum client_kind kind;
        bool is_slow;
    } rows[] = {
        {0, 1000, CLIENT_KONA, true},
        {750, 3000, CLIENT_KONA, true},
        {4000, 5000, CLIENT_BASE, true},
        {900, 1000, CLIENT_OP_NODE, false},
        {CLIENT_SLOW_STATUS_MS, 1000, CLIENT_UNKNOWN, false},
        {500, 2000, CLIENT_UNKNOWN, true},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct client_watch w = {.status_ms = rows[i].status_ms};
        const struct client_report r = {.kind = rows[i].kind};
        assert_int_equal(client_watch_is_slow(&w, &r), rows[i].is_slow);
        assert_int_equal(client_watch_timeout_ms(&w, &r, 1000), rows[i].timeout_ms);
        assert_int_equal(client_watch_timeout_ms(&w, &r, 10000), 10000);
    }
}

static void test_only_silence_that_was_seen_counts(void **state)
{
    static const struct {
        const char *what;
        uint64_t begun_s, ended_s;
        bool is_evidence;
        uint64_t silent_s;
    } checks[] = {
        {"a check times out", 101, 103, true, 3},
        {"a check is refused", 107, 107, true, 7},
        {"healthd has no descriptor left", 108, 109, false, 7},
        {"the machine is suspended during a check", 109, 400, true, 9},
        {"and between two", 900, 902, true, 16},
    };
    struct client_watch w = {0};
    struct client_report r = {0};
    (void)state;
    client_watch_note_answer(&w, 100000 * MS_NS, &r);
    for (size_t i = 0; i < sizeof checks / sizeof checks[0]; i++) {
        const struct unanswered_check check = {checks[i].begun_s * 1000 * MS_NS, 2000, checks[i].is_evidence};
        client_watch_note_silence(&w, &check, checks[i].ended_s * 1000 * MS_NS, &r);
        if (r.silent_ms != checks[i].silent_s * 1000)
            fail_msg("%s: %u ms", checks[i].what, (unsigned)r.silent_ms);
    }
    client_watch_note_answer(&w, 903000 * MS_NS, &r);
    assert_int_equal(r.silent_ms, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_a_process_that_never_had_a_head_needs_a_block),
        cmocka_unit_test(test_a_restart_between_two_checks_is_no_reset),
        cmocka_unit_test(test_missing_blocks_are_requested_only_if_replay_can_help),
        cmocka_unit_test(test_which_status_is_filled_in),
        cmocka_unit_test(test_how_a_result_changes_a_fault),
        cmocka_unit_test(test_an_unsafe_head_alone_is_no_head_to_start_on),
        cmocka_unit_test(test_a_gap_is_a_fault_while_nothing_fills_it),
        cmocka_unit_test(test_how_a_status_changes_a_fault),
        cmocka_unit_test(test_only_silence_that_was_seen_counts),
        cmocka_unit_test(test_who_may_take_long_for_a_status),
    };
    return cmocka_run_group_tests_name("client watch", tests, NULL, NULL);
}
