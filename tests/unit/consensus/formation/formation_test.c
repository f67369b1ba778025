/* The decisions of consensus/formation/. Servers a, b and c are initial members, d and e optional ones. A case gives
 * one letter for each, which says how it is seen. */
#include "consensus/formation/auto_bootstrap.h"
#include "consensus/formation/repair.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define COUNT(array) (sizeof(array) / sizeof *(array))
enum { A = 1, B, C, D, E, NEW_ID = 10, OURS = 7, THEIRS = 8, LIST_ID = 9 };

static const struct member_list LIST = {5, 3, {{"a", "h:1"}, {"b", "h:2"}, {"c", "h:3"}, {"d", "h:4"}, {"e", "h:5"}}};
static const struct membership FIVE = {.count = 5,
                                       .members = {{A, MEMBER_VOTER, "a@h:1"},
                                                   {B, MEMBER_VOTER, "b@h:2"},
                                                   {C, MEMBER_VOTER, "c@h:3"},
                                                   {D, MEMBER_VOTER, "d@h:4"},
                                                   {E, MEMBER_VOTER, "e@h:5"}}};

static struct probe_result probe_result_of(char letter, uint64_t id)
{
    static const struct probe_result table[] = {
        ['?'] = {.kind = PROBED_UNKNOWN},
        ['-'] = {.kind = PROBED_ABSENT},
        ['~'] = {.kind = PROBED_ABSENT, .announced = {LIST_ID, 0, 5}}, /* it had blocks */
        ['0'] = {.kind = PROBED_EMPTY, .announced = {LIST_ID, 0, 0}},  /* supports nobody */
        ['a'] = {.kind = PROBED_EMPTY, .announced = {LIST_ID, A, 0}},  /* supports a */
        ['b'] = {.kind = PROBED_EMPTY, .announced = {LIST_ID, B, 0}},
        ['x'] = {.kind = PROBED_EMPTY, .announced = {LIST_ID + 1, B, 0}},
        ['n'] = {.kind = PROBED_EMPTY, .raft_id = NEW_ID, .announced = {LIST_ID, 0, 0}},
        ['u'] = {.kind = PROBED_EMPTY, .raft_id = NEW_ID}, /* has no list */
        ['1'] = {.kind = PROBED_ALONE, .raft_id = NEW_ID},
        ['o'] = {.kind = PROBED_MEMBER, .cluster_id = {OURS}, .announced = {LIST_ID, 0, 0}},
        ['O'] = {.kind = PROBED_MEMBER, .cluster_id = {OURS}, .announced = {LIST_ID, 0, 5}},
        ['R'] = {.kind = PROBED_MEMBER, .cluster_id = {OURS}, .raft_id = NEW_ID, .announced = {LIST_ID, 0, 5}},
        ['t'] = {.kind = PROBED_MEMBER, .cluster_id = {THEIRS}, .raft_id = NEW_ID, .announced = {LIST_ID, 0, 0}},
        ['T'] = {.kind = PROBED_MEMBER, .cluster_id = {THEIRS}, .announced = {LIST_ID, 0, 5}},
    };
    struct probe_result s = table[(unsigned char)letter];
    s.raft_id += id;
    return s;
}

static const struct bootstrap_view *view_of_b(const char *letters)
{
    static struct probe_result seen[5];
    static struct bootstrap_view v = {.list = &LIST, .self = &seen[1]};
    for (unsigned i = 0; i < COUNT(seen); i++) {
        seen[i] = probe_result_of(letters[i], A + i);
        v.probed[i] = &seen[i];
    }
    return &v;
}

static void a_bootstrap_needs_an_empty_majority_and_no_cluster(void **state)
{
    static const struct {
        const char *seen;
        uint64_t bootstrap_node_id;
    } cases[] = {{"a00--", A}, {"000--", B}, {"-0b--", B}, {"-0---", 0}, {"-0-00", 0}, {"x0x--", 0},
                 {"a0?--", 0}, {"a0t--", 0}, {"a01--", 0}, {"a0~--", 0}, {"a0a-T", 0}, {"a0a?-", 0}};
    struct reason why;
    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++)
        if (bootstrap_choose_node(view_of_b(cases[i].seen), &why) != cases[i].bootstrap_node_id)
            fail_msg("%s: %s", cases[i].seen, why.text);
}

static void a_majority_waits_a_moment_for_the_rest(void **state)
{
    static const char *const never[] = {"aba--", "-b-bb", "xbx--", "b0b--"};
    struct membership m;
    (void)state;
    assert_true(bootstrap_is_due(view_of_b("bbb--"), 1000, 1000));
    assert_false(bootstrap_is_due(view_of_b("-bb--"), 1000, 2000));
    assert_true(bootstrap_is_due(view_of_b("-bb--"), 1000, 5000));
    for (size_t i = 0; i < COUNT(never); i++)
        assert_false(bootstrap_is_due(view_of_b(never[i]), 1000, 99000));
    bootstrap_make_membership(view_of_b("-bb00"), &m);
    assert_int_equal(configuration_count_voters(&m), 3);
    assert_true(identity_is_placeholder(&m.members[0]));
    assert_int_equal(m.members[2].id, C);
}

static void a_log_is_discarded_only_when_its_cluster_has_lost_its_quorum(void **state)
{
    static const struct {
        const char *seen;
        unsigned voters;
        bool gives_way;
    } cases[] = {{"tot--", 3, true},  {"non--", 3, true},  {"to0--", 3, false}, {"to---", 3, false},
                 {"RoR--", 3, false}, {"nOn--", 3, false}, {"tOt--", 3, false}, {"TOT--", 3, false},
                 {"TOn--", 3, false}, {"ToT--", 5, false}, {"ToTT-", 5, true},  {"TOTT-", 5, false}};
    struct membership m = FIVE;
    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        m.count = cases[i].voters;
        if (bootstrap_must_discard_cluster(view_of_b(cases[i].seen), &m) != cases[i].gives_way)
            fail_msg("%s of %u voters", cases[i].seen, m.count);
    }
    assert_true(bootstrap_was_redundant(view_of_b("ooT--")));
    assert_false(bootstrap_was_redundant(view_of_b("oot--")));
    assert_false(bootstrap_was_redundant(view_of_b("OoT--")));
    assert_false(bootstrap_was_redundant(view_of_b("?oT--")));
    assert_false(bootstrap_was_redundant(view_of_b("oOT--")));
    assert_true(bootstrap_has_lost_quorum(view_of_b("TOTT-"), &FIVE));
}

static void a_server_that_is_not_listed_keeps_its_blocks(void **state)
{
    const struct probe_result with_blocks = probe_result_of('O', NEW_ID), without = probe_result_of('o', NEW_ID);
    struct bootstrap_view v = *view_of_b("TTT--");
    (void)state;
    v.self = &with_blocks;
    assert_false(bootstrap_was_redundant(&v));
    assert_false(bootstrap_must_discard_cluster(&v, &FIVE));
    v.self = &without;
    assert_true(bootstrap_was_redundant(&v));
}

static void a_leader_adds_only_listed_servers_and_former_members(void **state)
{
    static const uint8_t cluster_id[CLUSTER_ID_BYTES] = {OURS};
    static const struct {
        uint64_t id;
        unsigned members;
        char seen;
        enum repair repair;
    } cases[] = {{C, 3, 'n', REPAIR_REJOIN}, {C, 3, 'u', REPAIR_REJOIN}, {C, 3, '1', REPAIR_REJOIN},
                 {C, 3, 'R', REPAIR_REJOIN}, {C, 3, 't', REPAIR_NONE},   {C, 3, 'O', REPAIR_NONE},
                 {C, 3, '-', REPAIR_NONE},   {C, 2, 'n', REPAIR_JOIN},   {C, 2, 'O', REPAIR_NONE},
                 {C, 2, 'u', REPAIR_NONE},   {D, 3, 'O', REPAIR_JOIN},   {D, 3, 'T', REPAIR_NONE},
                 {D, 4, '-', REPAIR_LEAVE}};
    struct membership m = FIVE;
    struct probe_result seen;
    struct repair_input in = {.list = &LIST, .membership = &m, .cluster_id = cluster_id, .probed = &seen};
    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        m.count = cases[i].members;
        seen = probe_result_of(cases[i].seen, cases[i].id);
        in.name = LIST.members[cases[i].id - A].name;
        in.auto_rejoin = true;
        if (repair_choose(&in, REPAIR_LEAVE_MS) != cases[i].repair)
            fail_msg("%s, seen as %c, of %u members", in.name, cases[i].seen, m.count);
        in.auto_rejoin = false;
        assert_int_not_equal(repair_choose(&in, REPAIR_LEAVE_MS), REPAIR_REJOIN);
    }
    assert_int_equal(repair_choose(&in, REPAIR_LEAVE_MS - 1), REPAIR_NONE);
    in.has_stopped = true;
    assert_int_equal(repair_choose(&in, 0), REPAIR_LEAVE);
    m.members[3].role = MEMBER_NON_VOTER;
    assert_int_equal(repair_choose(&in, REPAIR_LEAVE_MS), REPAIR_NONE);
    in.is_connected = true;
    m.members[3].role = MEMBER_SPARE;
    assert_int_equal(repair_choose(&in, REPAIR_LEAVE_MS), REPAIR_PROMOTE);
    in.is_replica = true;
    assert_int_equal(repair_choose(&in, REPAIR_LEAVE_MS), REPAIR_KEEP_REPLICA);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_bootstrap_needs_an_empty_majority_and_no_cluster),
        cmocka_unit_test(a_majority_waits_a_moment_for_the_rest),
        cmocka_unit_test(a_log_is_discarded_only_when_its_cluster_has_lost_its_quorum),
        cmocka_unit_test(a_server_that_is_not_listed_keeps_its_blocks),
        cmocka_unit_test(a_leader_adds_only_listed_servers_and_former_members),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
