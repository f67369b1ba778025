/* Invalid messages from other members are not stored, and do not stop the driver. */
#include "consensus/entries/configuration.h"
#include "consensus/raft/driver.h"
#include "shared/base/err.h"
#include "tests/unit/consensus/raft/driver_rig.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

enum { LEADER = 2, TERM = 2 };

static struct entry *entry_of(enum entry_type type, size_t len)
{
    struct entry *e = entry_new(type, TERM, len);
    assert_non_null(e);
    memset(entry_payload(e), 0, len);
    return e;
}

static struct entry *change_to(const struct membership *m)
{
    struct entry *e = configuration_to_entry(m, TERM);
    assert_non_null(e);
    return e;
}

/* From the leader, behind the newest entry. */
static int receive_entry(struct world *w, struct entry *e)
{
    uint64_t last = driver_view(w->driver).last_index;
    return receive(w, LEADER, append(TERM, last, last == 1 ? 1 : TERM, e));
}

static void an_unreadable_command_is_left_out(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    assert_int_equal(receive(w, LEADER, append(TERM, 1, 1, NULL)), 0);
    for (unsigned i = 0; i < 2; i++) {
        w->refusal = i == 0 ? OC_ECORRUPT : OC_EVERSION;
        /* The connection stays: the leader may be honest, and would send it again at once. */
        assert_int_equal(receive_entry(w, entry_of(ENTRY_COMMAND, 40)), 0);
        assert_int_equal(driver_view(w->driver).last_index, 1);
        assert_int_equal(w->durable, 0);
    }
    /* It is behind, but it follows. */
    for (unsigned i = 0; i < 20; i++) {
        advance(w, ET / 6);
        assert_int_equal(receive(w, LEADER, append(TERM, 1, 1, NULL)), 0);
    }
    assert_int_equal(driver_view(w->driver).leader_id, LEADER);
    assert_int_equal(driver_view(w->driver).elections, 0);
    /* Only commands are the state machine's business. */
    assert_int_equal(receive_entry(w, entry_of(ENTRY_BARRIER, 8)), 0);
    assert_int_equal(driver_view(w->driver).last_index, 2);
    w->refusal = 0;
    assert_int_equal(receive_entry(w, entry_of(ENTRY_COMMAND, 40)), 0);
    assert_int_equal(driver_view(w->driver).last_index, 3);
    assert_int_equal(w->failures, 0);
    end(w);
}

static void a_strange_barrier_is_refused(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    const size_t lens[] = {0, 7, 9, 4096};
    for (unsigned i = 0; i < sizeof lens / sizeof lens[0]; i++)
        assert_int_equal(receive_entry(w, entry_of(ENTRY_BARRIER, lens[i])), OC_EPROTO);
    assert_int_equal(driver_view(w->driver).last_index, 1);
    end(w);
}

static void a_useless_configuration_is_refused(void **state)
{
    static const char *const addresses[] = {"n4", "n4@", "n4@host", "@host:4", "n4@host:0", "n4@host:99999", "n4@:4"};
    (void)state;
    struct world *w = start(3, 0);
    struct membership m = members(4);
    m.members[3].role = MEMBER_SPARE;
    for (unsigned i = 0; i < sizeof addresses / sizeof addresses[0]; i++) {
        snprintf(m.members[3].address, MEMBER_ADDRESS_SIZE, "%s", addresses[i]);
        if (receive_entry(w, change_to(&m)) != OC_EPROTO)
            fail_msg("a member at \"%s\"", addresses[i]);
    }
    m = members(1);
    m.members[0].role = MEMBER_NON_VOTER; /* nobody votes */
    assert_int_equal(receive_entry(w, change_to(&m)), OC_EPROTO);
    assert_int_equal(driver_view(w->driver).membership->count, 3);
    assert_int_equal(w->failures, 0);
    end(w);
}

static void a_swap_changes_only_one_vote(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    struct membership m = members(4);
    m.members[3].role = MEMBER_NON_VOTER;
    assert_int_equal(receive_entry(w, change_to(&m)), 0);
    m.members[2].role = MEMBER_NON_VOTER;
    m.members[3].role = MEMBER_VOTER;
    assert_int_equal(receive_entry(w, change_to(&m)), OC_EPROTO);
    m.members[3].role = m.members[1].role = MEMBER_SPARE;
    assert_int_equal(receive_entry(w, change_to(&m)), OC_EPROTO);
    m.members[1].role = MEMBER_VOTER;
    assert_int_equal(receive_entry(w, change_to(&m)), 0);
    assert_int_equal(configuration_count_voters(driver_view(w->driver).membership), 2);
    end(w);
}

static void servers_come_and_go_one_at_a_time(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    struct membership m = members(5);
    assert_int_equal(receive_entry(w, change_to(&m)), OC_EPROTO); /* two more */
    m = members(3);
    m.members[1].role = m.members[2].role = MEMBER_NON_VOTER; /* two without a vote */
    assert_int_equal(receive_entry(w, change_to(&m)), OC_EPROTO);
    m = members(4);
    m.members[1] = m.members[3]; /* one goes, two come */
    m.members[3].id = 9;
    snprintf(m.members[3].address, MEMBER_ADDRESS_SIZE, "n9@host:9");
    assert_int_equal(receive_entry(w, change_to(&m)), OC_EPROTO);
    m.members[0] = m.members[3]; /* A non-member becomes the only member. */
    m.count = 1;
    assert_int_equal(receive_entry(w, change_to(&m)), OC_EPROTO);
    assert_int_equal(driver_view(w->driver).last_index, 1);
    for (unsigned count = 4; count <= 5; count++) {
        m = members(count);
        assert_int_equal(receive_entry(w, change_to(&m)), 0);
        assert_int_equal(driver_view(w->driver).membership->count, count);
    }
    m = members(1); /* the only one that was left, by force */
    assert_int_equal(receive_entry(w, change_to(&m)), 0);
    /* What is in between is not known here: it may follow. */
    m = members(4);
    assert_int_equal(receive(w, LEADER, append(TERM, 9, TERM, change_to(&m))), 0);
    end(w);
}

static int receive_snapshot(struct world *w, uint64_t index, const struct membership *m)
{
    struct snapshot *s = snapshot_new();
    struct wire_msg msg = {.kind = WIRE_INSTALL_SNAPSHOT, .term = TERM, .version = 2};
    assert_non_null(s);
    s->index = index;
    s->term = TERM;
    s->membership = *m;
    s->membership.index = msg.install.conf_index = 1;
    msg.install.snapshot = s;
    return receive(w, LEADER, msg);
}

static void an_unreadable_snapshot_replaces_nothing(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    struct membership m = members(3), bad = m;
    assert_int_equal(receive_entry(w, entry_of(ENTRY_COMMAND, 40)), 0);
    w->refusal = OC_ECORRUPT;
    assert_int_equal(receive_snapshot(w, 50, &m), 0);
    w->refusal = 0;
    snprintf(bad.members[2].address, MEMBER_ADDRESS_SIZE, "nowhere");
    assert_int_equal(receive_snapshot(w, 50, &bad), OC_EPROTO);
    bad = m;
    for (unsigned i = 0; i < 3; i++)
        bad.members[i].role = MEMBER_NON_VOTER;
    assert_int_equal(receive_snapshot(w, 50, &bad), OC_EPROTO);
    assert_int_equal(receive_snapshot(w, UINT64_C(1) << 61, &m), OC_EPROTO); /* no log gets there */
    assert_null(w->written);
    assert_int_equal(driver_view(w->driver).last_index, 2);
    assert_int_equal(receive_snapshot(w, 50, &m), 0);
    assert_non_null(w->written);
    assert_int_equal(w->failures, 0);
    end(w);
}

/* The message must be rejected before its term, or anything else in it, is stored. */
static void expect_rejected(struct world *w, struct wire_msg m)
{
    assert_int_equal(receive(w, LEADER, m), OC_EPROTO);
    assert_int_equal(w->saves, 0);
    assert_int_equal(w->durable, 0);
    assert_null(w->written);
    assert_int_equal(w->sent_count, 0);
    assert_int_equal(w->failures, 0);
}

static void a_field_out_of_range_changes_nothing(void **state)
{
    const uint64_t huge = UINT64_C(1) << 62;
    const struct wire_msg rows[] = {
        {WIRE_REQUEST_VOTE, TERM, .request_vote = {LEADER, 1, 1, .disrupt_leader = 2}},
        {WIRE_REQUEST_VOTE, TERM, .request_vote = {LEADER, 1, 1, .pre_vote = 2}},
        {WIRE_REQUEST_VOTE, TERM, .request_vote = {LEADER, .last_log_index = 0, .last_log_term = 1}},
        {WIRE_VOTE_RESULT, TERM, .vote_result.granted = 2},
        {WIRE_VOTE_RESULT, TERM, .vote_result.pre_vote = 2},
        {WIRE_APPEND, TERM, .append = {.prev_log_index = 1, .prev_log_term = 1, .leader_commit = huge}},
        {WIRE_APPEND_RESULT, TERM, .append_result.rejected = huge},
        {WIRE_APPEND_RESULT, TERM, .append_result.last_log_index = huge},
        {WIRE_TIMEOUT_NOW, TERM, .timeout_now = {.last_log_index = huge, .last_log_term = 1}},
        {WIRE_TIMEOUT_NOW, TERM, .timeout_now = {.last_log_index = 1, .last_log_term = TERM + 1}},
        {WIRE_INSTALL_SNAPSHOT, TERM, .install.snapshot = NULL},
    };
    (void)state;
    struct world *w = start(3, 0);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        expect_rejected(w, rows[i]);
    expect_rejected(w, append(TERM, 1, 1, entry_of((enum entry_type)0, 8)));
    end(w);
}

/* A joining server accepts any jump of the term, but must leave terms for later elections. */
static void a_joining_server_rejects_the_largest_terms(void **state)
{
    (void)state;
    struct world *w = start(0, 0);
    expect_rejected(w, append(UINT64_C(1) << 63, 0, 0, NULL));
    end(w);
}

/* Installing a snapshot drops the whole log. */
static void an_inconsistent_snapshot_replaces_nothing(void **state)
{
    static const struct {
        uint64_t index, term, membership_index, conf_index;
        unsigned count;
    } rows[] = {
        {UINT64_C(1) << 62, TERM, 1, 1, 3},
        {50, 0, 1, 1, 3},
        {50, TERM, 1, 2, 3},
        {50, TERM, 0, 0, 3},
        {50, TERM, 1, 1, 0},
        {50, TERM, 1, 1, CLUSTER_SERVERS_MAX + 1},
    };
    (void)state;
    struct world *w = start(3, 0);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct snapshot *s = snapshot_new();
        assert_non_null(s);
        s->index = rows[i].index;
        s->term = rows[i].term;
        s->membership = members(3);
        s->membership.index = rows[i].membership_index;
        s->membership.count = rows[i].count;
        expect_rejected(w, (struct wire_msg){WIRE_INSTALL_SNAPSHOT, TERM, .install = {s, rows[i].conf_index}});
    }
    end(w);
}

/* A new ID or address may be a different machine, so two such changes at once could create a disjoint quorum. */
static void two_voters_cannot_be_replaced_at_once(void **state)
{
    (void)state;
    struct world *w = start(3, 0);
    struct membership moved = members(3), replaced = members(3);
    for (unsigned i = 1; i <= 2; i++) {
        snprintf(moved.members[i].address, MEMBER_ADDRESS_SIZE, "n%u@elsewhere:%u", i + 1, i + 1);
        replaced.members[i].id += 10;
    }
    expect_rejected(w, append(TERM, 1, 1, change_to(&moved)));
    expect_rejected(w, append(TERM, 1, 1, change_to(&replaced)));
    end(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_unreadable_command_is_left_out),
        cmocka_unit_test(a_strange_barrier_is_refused),
        cmocka_unit_test(a_useless_configuration_is_refused),
        cmocka_unit_test(a_swap_changes_only_one_vote),
        cmocka_unit_test(servers_come_and_go_one_at_a_time),
        cmocka_unit_test(an_unreadable_snapshot_replaces_nothing),
        cmocka_unit_test(a_field_out_of_range_changes_nothing),
        cmocka_unit_test(a_joining_server_rejects_the_largest_terms),
        cmocka_unit_test(an_inconsistent_snapshot_replaces_nothing),
        cmocka_unit_test(two_voters_cannot_be_replaced_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
