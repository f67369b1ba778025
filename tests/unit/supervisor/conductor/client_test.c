/* How the conductor makes up for what a client lacks: kills, stops, and blocks that lead it. The consensus head is 10.
 */
#include "fixture.h"

#include "supervisor/conductor/decide/restart_policy.h"
#include "supervisor/conductor/sequencer/sequencer_internal.h"
#include "tests/unit/testing.h"

#include <unistd.h>

static void lead_with(enum client_kind kind)
{
    f->opts.node_accepts_reorgs = true;
    fake_workers_up(f);
    fake_become_sequencing_leader(f);
    f->more.client.kind = kind;
    fake_heads(f, 10, 10, NODE_YES);
    f->sent_count = 0;
}

static void follow_with(enum client_kind kind)
{
    f->opts.node_accepts_reorgs = true;
    fake_workers_up(f);
    fake_set_head(f, 10);
    struct page_server *leader = fake_add_server(f, "b", READY_OK);
    leader->report.unsafe_head = leader->report.acknowledged = fake_block(10);
    f->consensus.replay_depth = 10;
    fake_publish(f);
    fake_leadership(f, 1, false, "b");
    f->more.client.kind = kind;
    fake_heads(f, 10, 10, NODE_NO);
    f->sent_count = 0;
}

static unsigned count_commands(enum node_verb verb)
{
    unsigned count = 0;
    for (size_t i = 0; i < f->sent_count; i++)
        count += f->sent[i].type == MSG_NODE_CMD && f->sent[i].body.node_cmd.verb == verb;
    return count;
}

/* Returns the command that brings the blocks. */
static struct msg_node_cmd answer_export(uint64_t above, uint64_t up_to)
{
    const struct fake_sent s = fake_take(f, MSG_EXPORT);
    const struct msg_export_result found = {.head_valid = 1, .head = fake_block(up_to), .record_count = up_to - above};
    struct chan_msg msg = {.type = MSG_EXPORT_RESULT,
                           .request_id = s.request_id,
                           .body = &found,
                           .body_len = sizeof found,
                           .fd = STDIN_FILENO};
    assert_int_equal(s.body.export.above_number, above);
    assert_int_equal(s.body.export.up_to.number, up_to);
    assert_int_equal(conductor_on_message(f->c, f->now_ns, &msg), 0);
    return expect_command(NODE_CMD_FOLLOW).body.node_cmd;
}

/* ---- a refused commit ---- */

static void request_kill(uint64_t request_id)
{
    struct chan_msg msg = {.type = MSG_KILL_NODE,
                           .request_id = request_id,
                           .body = &(struct msg_empty){0},
                           .body_len = sizeof(struct msg_empty),
                           .fd = -1};
    assert_int_equal(conductor_on_message(f->c, f->now_ns, &msg), 0);
}

static void test_a_commit_error_waits_until_the_client_has_exited(void **state)
{
    (void)state;
    lead_with(CLIENT_KONA);
    assert_true(f->page.kills_node_on_refusal);
    request_kill(7);
    request_kill(8);
    fake_run_ms(f, 5000);
    assert_int_equal(f->node_kills, 1);
    fake_expect_none(f, MSG_ADMIN_RESULT);
    conductor_on_node(f->c, f->now_ns, false, 1);
    assert_int_equal(fake_take(f, MSG_ADMIN_RESULT).request_id, 8);
    assert_int_equal(fake_take(f, MSG_ADMIN_RESULT).request_id, 7);
    request_kill(9); /* nothing runs that could gossip */
    assert_int_equal(fake_take(f, MSG_ADMIN_RESULT).request_id, 9);
    assert_int_equal(f->node_kills, 1);
}

static void test_a_new_rpcd_gets_no_answer_of_the_old_one(void **state)
{
    (void)state;
    lead_with(CLIENT_KONA);
    request_kill(7);
    fake_worker(f, ROLE_RPCD, false);
    fake_worker(f, ROLE_RPCD, true);
    conductor_on_node(f->c, f->now_ns, false, 1);
    fake_expect_none(f, MSG_ADMIN_RESULT);
}

static void test_other_clients_get_a_commit_error_at_once(void **state)
{
    (void)state;
    lead_with(CLIENT_OP_NODE);
    assert_false(f->page.kills_node_on_refusal);
    request_kill(7);
    assert_int_equal(fake_take(f, MSG_ADMIN_RESULT).request_id, 7);
    assert_int_equal(f->node_kills, 0);
}

static void test_an_unmanaged_client_that_can_fork_is_stopped(void **state)
{
    (void)state;
    lead_with(CLIENT_KONA);
    f->opts.node_accepts_reorgs = false;
    fake_heads(f, 10, 10, NODE_YES);
    assert_int_equal(f->record.reason, READY_CLIENT_CAN_FORK);
    assert_int_equal(count_commands(NODE_CMD_STOP), 1);
}

static void test_which_client_is_killed_before_a_commit_error(void **state)
{
    static struct facts facts;
    (void)state;
    for (enum client_kind kind = CLIENT_AUTO; kind < CLIENT_KIND_COUNT; kind++)
        for (unsigned i = 0; i < 4; i++) {
            facts.node.health.client.kind = kind;
            facts.node.sequencer = SEQUENCER_RUNS;
            facts.node.is_managed = i % 2;
            facts.controls.overridden = i / 2;
            assert_int_equal(restart_policy_kills_on_failed_commit(&facts), kind == CLIENT_KONA && i == 1);
        }
}

/* ---- client faults that a restart cures ---- */

static void test_which_fault_gets_a_restart(void **state)
{
    enum twist { PLAIN, FOREIGN, STALE_REPORT, PAUSED, STOPPED, FOLLOWS, OWN_MODE };
    static const struct {
        enum client_fault fault;
        enum twist twist;
        bool is_killed, disables_el_sync;
    } rows[] = {
        {CLIENT_FAULT_NONE, PLAIN, false, false},       {CLIENT_FAULT_TOO_LARGE, PLAIN, false, false},
        {CLIENT_FAULT_WEDGED, PLAIN, true, false},      {CLIENT_FAULT_WEDGED, FOLLOWS, true, false},
        {CLIENT_FAULT_WEDGED, FOREIGN, false, false},   {CLIENT_FAULT_WEDGED, STALE_REPORT, false, false},
        {CLIENT_FAULT_WEDGED, PAUSED, false, false},    {CLIENT_FAULT_WEDGED, STOPPED, false, false},
        {CLIENT_FAULT_BLOCK_UNSEEN, PLAIN, true, true}, {CLIENT_FAULT_BLOCK_UNSEEN, OWN_MODE, true, false},
        {CLIENT_FAULT_NO_HEAD, PLAIN, true, true},      {CLIENT_FAULT_NO_HEAD, OWN_MODE, false, false},
        {CLIENT_FAULT_NO_HEAD, FOLLOWS, false, false},  {CLIENT_FAULT_STUCK, FOLLOWS, true, false},
        {CLIENT_FAULT_GAP, PLAIN, true, true},          {CLIENT_FAULT_GAP, OWN_MODE, true, false},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const enum twist twist = rows[i].twist;
        (void)teardown(state);
        f = fake_new("a", twist != FOREIGN);
        f->opts.node_uses_el_sync = twist != OWN_MODE;
        (twist == FOLLOWS || twist == STOPPED ? follow_with : lead_with)(CLIENT_UNKNOWN);
        if (twist == STALE_REPORT) {
            conductor_on_node(f->c, f->now_ns, false, 1);
            conductor_on_node(f->c, f->now_ns, true, 2);
        }
        if (twist == PAUSED || twist == STOPPED)
            fake_admin(f, 1, twist == PAUSED ? ADMIN_PAUSE : ADMIN_STOP, "");
        f->consensus.replay_depth = 10;
        fake_publish(f);
        f->more.client.fault = rows[i].fault;
        fake_heads(f, 10, 10, NODE_NO);
        fake_run_ms(f, 1000);
        if (f->node_kills != rows[i].is_killed || f->disables_el_sync != rows[i].disables_el_sync)
            fail_msg("row %zu: %u kills", i, f->node_kills);
    }
}

/* The new process may just need time. */
static void test_a_restart_that_has_not_helped_is_not_repeated_soon(void **state)
{
    static struct facts facts;
    struct client_report *client = &facts.node.health.client;
    struct last_restart tried = {.block = fake_block(7), .at_ns = f->now_ns};
    (void)state;
    facts_init(&facts, &f->opts, f->now_ns);
    facts.node.is_managed = true;
    *client = (struct client_report){.fault = tried.fault = CLIENT_FAULT_STUCK, .block = tried.block};
    facts.now_ns += LIMIT_BACKOFF_MAX_MS * MS_NS - 1;
    assert_null(restart_policy_for_fault(&facts, &tried).why);
    client->block = fake_block(8);
    assert_non_null(restart_policy_for_fault(&facts, &tried).why);
    *client = (struct client_report){.fault = tried.fault = CLIENT_FAULT_WEDGED, .block = tried.block};
    assert_non_null(restart_policy_for_fault(&facts, &tried).why); /* that one always helps */
    client->fault = tried.fault = CLIENT_FAULT_STUCK;
    facts.now_ns++;
    assert_non_null(restart_policy_for_fault(&facts, &tried).why);
}

static void test_base_consensus_gets_time_for_a_slow_import(void **state)
{
    (void)teardown(state);
    f = fake_new("a", true);
    follow_with(CLIENT_BASE);
    f->more.client.fault = CLIENT_FAULT_STUCK;
    stay(29000, 10, NODE_NO);
    assert_int_equal(f->node_kills, 0);
    stay(2000, 10, NODE_NO);
    assert_int_equal(f->node_kills, 1);
}

static void test_which_unmanaged_client_is_reset_for_a_gap(void **state)
{
    static const struct {
        enum client_kind kind;
        uint64_t replay_depth;
        bool is_paused;
        unsigned resets;
    } rows[] = {{CLIENT_OP_NODE, 10, false, 1},
                {CLIENT_OP_NODE, 10, true, 0},
                {CLIENT_OP_NODE, 2, false, 0},
                {CLIENT_KONA, 10, false, 0}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        (void)teardown(state);
        f = fake_new("a", false);
        follow_with(rows[i].kind);
        if (rows[i].is_paused)
            fake_admin(f, 1, ADMIN_PAUSE, "");
        f->consensus.replay_depth = rows[i].replay_depth;
        fake_publish(f);
        f->more.client.fault = CLIENT_FAULT_GAP;
        fake_heads(f, 10, 10, NODE_NO);
        fake_run_ms(f, 1000);
        if (count_commands(NODE_CMD_RESET) != rows[i].resets)
            fail_msg("row %zu", i);
    }
}

/* ---- a client that hangs ---- */

static void test_which_hang_gets_a_restart(void **state)
{
    enum twist { PLAIN, SHORT, DISABLED, UNMANAGED, STARTING, COMMITS, PAUSED, OVERRIDDEN, TWIST_COUNT };
    for (enum twist twist = PLAIN; twist < TWIST_COUNT; twist++) {
        (void)teardown(state);
        f = fake_new("a", twist != UNMANAGED);
        f->opts.node_hang_timeout_ms = twist == DISABLED ? 0 : 60000;
        follow_with(CLIENT_OP_NODE);
        if (twist == STARTING) {
            conductor_on_node(f->c, f->now_ns, false, 1);
            conductor_on_node(f->c, f->now_ns, true, 2);
        }
        if (twist == PAUSED)
            fake_admin(f, 1, ADMIN_PAUSE, "");
        if (twist == OVERRIDDEN)
            fake_deliver(f, MSG_ADMIN, &(struct msg_admin){.verb = ADMIN_OVERRIDE, .flag = 1});
        f->consensus.commits_total += twist == COMMITS;
        fake_publish(f);
        const struct msg_health silent = {.reason = HEALTH_NODE_UNREACHABLE,
                                          .sequencer_active = NODE_DONT_KNOW,
                                          .node_incarnation = twist == STARTING ? 2 : 1,
                                          .is_full_check = 1,
                                          .checked_mono_ns = f->now_ns,
                                          .client.silent_ms = twist == SHORT ? 59999 : 60000};
        fake_deliver(f, MSG_HEALTH, &silent);
        fake_run_ms(f, 1000);
        if (f->node_kills != (twist == PLAIN) || f->node_dumps != f->node_kills)
            fail_msg("twist %d: %u kills, %u dumps", twist, f->node_kills, f->node_dumps);
    }
}

static void test_restarts_for_hangs_back_off(void **state)
{
    static const uint64_t pauses_s[] = {0, 120, 240, 300, 300};
    static struct facts facts;
    struct hang_restarts restarts = {0};
    (void)state;
    f->opts.node_hang_timeout_ms = 60000;
    facts_init(&facts, &f->opts, f->now_ns);
    facts.node.is_managed = facts.node.has_answered = true;
    facts.node.health.client.silent_ms = 60000;
    for (size_t i = 0; i < sizeof pauses_s / sizeof pauses_s[0]; i++) {
        uint64_t waited_s = 0;
        for (; waited_s < 1000 && restart_policy_for_hang(&facts, &restarts).why == NULL; waited_s++)
            facts.now_ns += 1000 * MS_NS;
        assert_int_equal(waited_s, pauses_s[i]);
        restarts = restart_policy_count_hang(restarts, facts.now_ns);
    }
    assert_int_equal(restart_policy_count_hang(restarts, facts.now_ns + 3600000 * MS_NS).count, 1);
}

static void test_a_wedged_client_cannot_lead(void **state)
{
    (void)state;
    follow_with(CLIENT_BASE);
    stay(1000, 10, NODE_NO); /* A new conductor cannot rule it out yet, which must not delay an election. */
    assert_int_equal(f->record.reason, READY_UNKNOWN);
    assert_int_equal(f->record.rank_inputs.eligibility, ELIGIBILITY_FULL);
    stay(2000, 10, NODE_NO);
    assert_int_equal(f->record.reason, READY_OK);
    assert_int_equal(f->record.rank_inputs.eligibility, ELIGIBILITY_FULL);
    f->more.failing = HEALTH_BIT(HEALTH_WEDGED);
    stay(1000, 10, NODE_NO);
    assert_int_equal(f->record.rank_inputs.eligibility, ELIGIBILITY_NONE);
    assert_int_not_equal(f->record.reason, READY_OK);
}

/* ---- a sequencer that would go on ---- */

static void test_who_is_stopped_at_a_gap(void **state)
{
    for (enum client_kind kind = CLIENT_UNKNOWN; kind < CLIENT_KIND_COUNT; kind++) {
        (void)teardown(state);
        (void)setup(state);
        lead_with(kind);
        fake_conflict(f, 10, true);
        for (uint64_t head = 12; head < 15; head++) {
            fake_run_ms(f, 300);
            fake_heads(f, head, head, NODE_YES);
            if (fake_count(f, MSG_EXPORT) == 0)
                continue;
            fake_export_result(f, fake_take(f, MSG_EXPORT).request_id, 0);
            struct fake_sent adopt = expect_command(NODE_CMD_ACCEPT_RUNNING);
            adopt.body.node_cmd.head = fake_block(head);
            fake_node_result(f, &adopt, NODE_AHEAD, NODE_YES);
        }
        if (count_commands(NODE_CMD_STOP) != !client_has(kind, QUIRK_DROPS_REFUSED))
            fail_msg("%s: %u stops", client_of(kind)->name, count_commands(NODE_CMD_STOP));
    }
}

static void test_a_leader_on_orphaned_blocks_is_stopped_and_rewound(void **state)
{
    (void)state;
    lead_with(CLIENT_KONA);
    f->consensus.replay_depth = 10;
    f->consensus.last_good = fake_block(7);
    fake_set_position(f, POSITION_ON_ORPHANED, 10);
    stay(250, 10, NODE_YES);
    const struct fake_sent stop = expect_command(NODE_CMD_STOP);
    assert_int_equal(stop.body.node_cmd.client_kind, CLIENT_KONA);
    fake_expect_none(f, MSG_EXPORT);
    fake_node_result(f, &stop, NODE_OK, NODE_NO);
    stay(250, 10, NODE_NO);
    assert_true(answer_export(5, 7).may_rewind);
    assert_int_equal(count_commands(NODE_CMD_RESET) + count_commands(NODE_CMD_TAKEOVER), 0);
}

/* It was killed after it had inserted block 11, and before it could gossip that. */
static void test_a_leader_is_rewound_from_a_block_only_if_nobody_else_can_have_it(void **state)
{
    static const struct {
        uint64_t own, other;
        bool is_managed, may_go_back;
    } rows[] = {{11, 10, true, true}, {11, 11, true, false}, {11, 10, false, false}, {12, 10, true, false}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        (void)teardown(state);
        f = fake_new("a", rows[i].is_managed);
        follow_with(CLIENT_KONA);
        f->consensus.servers[1].report.unsafe_head = fake_block(rows[i].other);
        stay(LIMIT_LAST_GOSSIP_MS + 500, rows[i].own, NODE_NO);
        f->consensus.term = 2;
        fake_publish(f);
        fake_leadership(f, 2, true, "a");
        fake_export_result(f, fake_take(f, MSG_EXPORT).request_id, 0);
        if (expect_command(NODE_CMD_TAKEOVER).body.node_cmd.may_rewind != rows[i].may_go_back)
            fail_msg("row %zu", i);
    }
}

static void test_a_pause_leaves_it_running(void **state)
{
    (void)state;
    lead_with(CLIENT_KONA);
    fake_admin(f, 1, ADMIN_PAUSE, "");
    fake_set_position(f, POSITION_ON_ORPHANED, 10);
    stay(2000, 10, NODE_YES);
    assert_int_equal(count_commands(NODE_CMD_STOP), 0);
}

/* ---- blocks that gossip cannot bring ---- */

static void test_a_follower_on_discarded_blocks_gets_a_replay_and_no_reset(void **state)
{
    (void)state;
    follow_with(CLIENT_KONA);
    fake_set_position(f, POSITION_ON_DISCARDED, 10);
    stay(250, 10, NODE_NO);
    assert_int_equal(f->record.reason, READY_OTHER_BRANCH);
    assert_true(answer_export(8, 10).may_rewind);
    assert_int_equal(count_commands(NODE_CMD_RESET), 0);
}

static void test_a_follower_whose_execution_client_lacks_blocks_gets_them(void **state)
{
    (void)state;
    follow_with(CLIENT_OP_NODE);
    f->more.client.needs_from = 7;
    stay(250, 10, NODE_NO);
    assert_int_equal(f->record.rank_inputs.eligibility, ELIGIBILITY_MAYBE);
    const struct msg_node_cmd cmd = answer_export(6, 10);
    assert_true(cmd.needs_blocks && !cmd.may_rewind);
}

static void test_which_blocks_are_replayed(void **state)
{
    static const struct {
        const char *what;
        uint64_t own, needs_from, kept, failures, above;
        enum client_kind kind;
        enum head_position position;
    } rows[] = {
        {"those above its head", 97, 0, 64, 3, 97, CLIENT_OP_NODE, POSITION_ON_CHAIN},
        {"no old one without a need", 97, 0, 64, 3, 97, CLIENT_KONA, POSITION_ON_CHAIN},
        {"those that its client lacks", 100, 91, 64, 3, 90, CLIENT_OP_NODE, POSITION_ON_CHAIN},
        {"at least the head", 0, 101, 64, 0, 99, CLIENT_OP_NODE, POSITION_ON_CHAIN},
        {"it cannot be led", 100, 0, 64, 3, 100, CLIENT_OP_NODE, POSITION_ON_DISCARDED},
        {"one more", 97, 0, 64, 0, 96, CLIENT_KONA, POSITION_ON_DISCARDED},
        {"from below the head", 120, 0, 64, 0, 98, CLIENT_KONA, POSITION_DIVERGED},
        {"more after failures", 97, 0, 64, 3, 89, CLIENT_KONA, POSITION_ON_DISCARDED},
        {"up to a limit", 97, 0, 64, 1000, 65, CLIENT_KONA, POSITION_ON_DISCARDED},
        {"only kept ones", 97, 0, 5, 3, 95, CLIENT_KONA, POSITION_ON_DISCARDED},
        {"none below the genesis block", 3, 0, 200, 5, 0, CLIENT_KONA, POSITION_ON_DISCARDED},
    };
    static struct facts facts;
    static struct sequencer q = {.facts = &facts};
    (void)state;
    facts_init(&facts, &f->opts, f->now_ns);
    facts.cluster.view.head = fake_block(100);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        facts.node.health.unsafe_head = fake_block(rows[i].own);
        facts.node.health.client = (struct client_report){.kind = rows[i].kind, .needs_from = rows[i].needs_from};
        facts.cluster.view.replay_depth = rows[i].kept;
        facts.position.kind = rows[i].position;
        q.plan.recovery = recovery_action_of(&facts);
        if (missing_blocks_above(&q, 100, (unsigned)rows[i].failures) != rows[i].above)
            fail_msg("%s", rows[i].what);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TM(test_a_commit_error_waits_until_the_client_has_exited),
        TM(test_a_new_rpcd_gets_no_answer_of_the_old_one),
        TM(test_other_clients_get_a_commit_error_at_once),
        T(test_which_client_is_killed_before_a_commit_error),
        T(test_which_fault_gets_a_restart),
        T(test_a_restart_that_has_not_helped_is_not_repeated_soon),
        T(test_base_consensus_gets_time_for_a_slow_import),
        T(test_an_unmanaged_client_that_can_fork_is_stopped),
        T(test_which_unmanaged_client_is_reset_for_a_gap),
        T(test_which_hang_gets_a_restart),
        T(test_restarts_for_hangs_back_off),
        T(test_a_wedged_client_cannot_lead),
        T(test_who_is_stopped_at_a_gap),
        T(test_a_leader_on_orphaned_blocks_is_stopped_and_rewound),
        T(test_a_leader_is_rewound_from_a_block_only_if_nobody_else_can_have_it),
        T(test_a_pause_leaves_it_running),
        T(test_a_follower_on_discarded_blocks_gets_a_replay_and_no_reset),
        T(test_a_follower_whose_execution_client_lacks_blocks_gets_them),
        T(test_which_blocks_are_replayed),
    };
    return cmocka_run_group_tests_name("client", tests, NULL, NULL);
}
