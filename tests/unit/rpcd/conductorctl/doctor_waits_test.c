/* What people see of a node that waits, and of the ranking. Each case goes from the pages through conductor_status. */
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/conductorctl/doctor/doctor.h"
#include "rpcd/findings/verdict.h"
#include "rpcd/metrics/node_metrics.h"
#include "rpcd/status/status.h"
#include "shared/base/clock.h"
#include "shared/proto/wait_reason.h"
#include "tests/unit/shared/testing.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define L1_TIME_S 1700000000

static struct page_consensus page;
static struct page_supervisor own;
static struct page_health health;
static struct page_server *const a = &page.servers[0], *const b = &page.servers[1], *const c = &page.servers[2];
static struct doctor_report report;
static struct failed_commits failed;
static struct verdict verdict;
static char *json, *metrics, *printed;

/* Three voters as "a" sees them. It leads and sequences. */
static int make_cluster(void **state)
{
    (void)state;
    page = (struct page_consensus){
        .state = RAFT_ROLE_LEADER, .leader_ready = 1, .lease_end_ms = UINT64_MAX, .server_count = 3, .leader_id = "a"};
    own = (struct page_supervisor){0};
    failed = (struct failed_commits){0};
    for (unsigned i = 0; i < CHILD_COUNT; i++)
        own.children[i].state = LIFE_RUNNING;
    health = (struct page_health){
        .last = {.node_reachable = 1, .conductor_enabled = NODE_YES, .unsafe_head = {90, {1}}, .safe_head = {50, {2}}}};
    for (unsigned i = 0; i < 3; i++) {
        page.servers[i].id[0] = (char)('a' + i);
        page.servers[i].is_connected = 1;
        page.servers[i].report.rank_inputs =
            (struct rank_inputs){.eligibility = ELIGIBILITY_FULL, .l1_timestamp = L1_TIME_S};
    }
    a->report.sequencing = 1;
    return 0;
}

static int free_texts(void **state)
{
    (void)state;
    free(json);
    free(metrics);
    free(printed);
    json = metrics = printed = NULL;
    return 0;
}

static char *finish(struct text *out)
{
    size_t len;
    text_add(out, "", 1);
    return text_finish(out, &len);
}

static void share(struct status *s, enum proc_role owner, const void *body, size_t bytes)
{
    struct page_writer *shared = page_create(owner, 1, bytes);
    assert_int_equal(status_set_page(s, &(struct msg_page){.owner_role = owner, .incarnation = 1}, page_fd(shared)), 0);
    page_publish(shared, body, UINT64_MAX / 2); /* so that it never gets stale */
    page_free(shared);
}

static void look(void)
{
    static const struct config_common config = {.server_id = "a"};
    struct status s = {.config = &config, .failed_commits = failed};
    struct text answer = {0}, numbers = {0};
    size_t len;
    (void)free_texts(NULL);
    share(&s, ROLE_CONSENSUS, &page, sizeof page);
    share(&s, ROLE_SUPERVISOR, &own, sizeof own);
    share(&s, ROLE_HEALTHD, &health, sizeof health);
    status_put_json(&s, &answer);
    json = finish(&answer);
    metrics_put_pages(&s, &(struct metrics_cpu){0}, &numbers);
    metrics = finish(&numbers);
    struct conductor_status *status = ctl_status_from_json(cJSON_Parse(json));
    assert_true(status->has_answered);
    report.count = 0;
    doctor_check_halt(&report, status);
    doctor_check_node(&report, status);
    doctor_check_cluster(&report, status);
    doctor_check_l1(&report, status);
    doctor_check_links(&report, status);
    verdict_summarize(status, &report, &verdict);
    FILE *out = open_memstream(&printed, &len);
    ctl_print_status(out, TERMINAL_NONE, status);
    fclose(out);
    ctl_status_free(status);
    for (unsigned owner = 0; owner <= ROLE_RELAY; owner++)
        page_close(s.pages[owner]);
}

/* Looks, and returns the only finding of that check that is not "ok". NULL: there is none. */
static const struct doctor_finding *find(const char *check)
{
    const struct doctor_finding *found = NULL;
    look();
    for (const struct doctor_finding *f = report.findings; f < report.findings + report.count; f++) {
        if (strcmp(f->check, check) != 0 || f->severity == DOCTOR_OK)
            continue;
        assert_null(found);
        found = f;
    }
    return found;
}

static const struct doctor_finding *expect(const char *check)
{
    const struct doctor_finding *found = find(check);
    assert_non_null(found);
    return found != NULL ? found : report.findings; /* clang-tidy does not know that an assertion ends the test */
}

static void expect_part(const char *text, const char *part)
{
    if (strstr(text, part) == NULL)
        fail_msg("\"%s\" is not in: %s", part, text);
}

static void test_a_leader_that_commits_waits_for_nothing(void **state)
{
    (void)state;
    assert_null(find("waits"));
    expect_part(json, "\"waits_for\":null,\"waits_for_text\":\"\"");
    expect_part(metrics, "op_conductor_waits_for{reason=\"nothing\"} 1\n");
    expect_part(printed, "leads, ready, sequencing\n");
    assert_null(strstr(printed, "waits"));
    assert_int_equal(verdict.level, VERDICT_GOOD);
}

static void test_every_reason_is_shown(void **state)
{
    (void)state;
    a->report.sequencing = 0;
    for (own.wait_reason = WAIT_NONE + 1; own.wait_reason < WAIT_REASON_COUNT; own.wait_reason++) {
        const uint64_t reason = own.wait_reason;
        const struct wait_reason_texts *words = wait_reason_texts(reason);
        const bool passes = reason == WAIT_START || reason == WAIT_STOP || reason == WAIT_BLOCK_END ||
                            reason == WAIT_TRANSFER || reason == WAIT_BLOCK;
        char part[256];
        own.paused = reason == WAIT_OPERATOR;
        page.halt.kind = reason == WAIT_HALT ? HALT_ORDERED : HALT_NONE;
        const struct doctor_finding *f = find(own.paused ? "paused" : reason == WAIT_HALT ? "halt" : "waits");
        if ((f == NULL) != passes || (f != NULL && f->fix[0] == '\0'))
            fail_msg("%s: a reason has a finding with a fix unless it passes by itself", words->name);
        if (f != NULL && strcmp(f->check, "waits") == 0 && reason != WAIT_BETTER_VOTER)
            expect_part(f->text, words->phrase);
        assert_int_equal(verdict.level, f != NULL && f->severity == DOCTOR_ERROR ? VERDICT_BAD : VERDICT_WARN);
        expect_part(verdict.text, reason == WAIT_HALT ? "The chain is halted: " : "No block is being committed: ");
        snprintf(part, sizeof part, "\"waits_for\":\"%s\",\"waits_for_text\":\"%s\"", words->name, words->phrase);
        expect_part(json, part);
        snprintf(part, sizeof part, "op_conductor_waits_for{reason=\"%s\"} 1\n", words->name);
        expect_part(metrics, part);
        expect_part(metrics, "op_conductor_waits_for{reason=\"nothing\"} 0\n");
        expect_part(printed, "leads, ready, not sequencing\n");
        assert_null(strchr(strstr(printed, "3 voters"), '_'));
        snprintf(part, sizeof part, "\nwaits for      %s\n", words->phrase);
        expect_part(printed, part);
    }
}

static void test_a_stall_is_explained(void **state)
{
    (void)state;
    own.wait_reason = WAIT_SAFE_HEAD;
    expect_part(expect("waits")->fix, "op-batcher");
    expect_part(expect("waits")->text, "The safe head is 40 blocks behind");
    expect_part(verdict.text, ": op-node has reached --sequencer.max-safe-lag");
    own.wait_reason = WAIT_BETTER_VOTER;
    health.last.reason = HEALTH_UNSAFE_LAG;
    failed.count = 7;
    a->report.rank_inputs.eligibility = ELIGIBILITY_BACKOFF;
    b->report.rank_inputs.eligibility = ELIGIBILITY_UNREPORTED;
    c->report_age_ms = LIMIT_UNREACHABLE_MS + 1;
    expect_part(expect("waits")->fix, "--sequencer.max-safe-lag, give the conductor that flag too");
    expect_part(expect("waits")->text, "40 blocks behind. Health: stale unsafe head. Failed commits: 7. Voters: "
                                       "a (failed to commit as leader), b (unknown), c (not reporting)");
    page.server_count = CLUSTER_SERVERS_MAX;
    for (unsigned i = 1; i < CLUSTER_SERVERS_MAX; i++)
        memset(page.servers[i].id, 'x', sizeof page.servers[i].id - 1);
    assert_int_equal(strlen(expect("waits")->text), sizeof report.findings[0].text - 1);
}

static void test_an_unreadable_commit(void **state)
{
    const uint64_t now_ms = clock_mono_ms();
    (void)state;
    page.head_valid = 1;
    page.head = health.last.unsafe_head;
    page.head_changed_ms = now_ms - 100;
    assert_null(find("commits"));
    failed_commits_add_unreadable(&failed, "127.0.0.1", "a \"reason\"", now_ms);
    assert_int_equal(expect("commits")->severity, DOCTOR_WARNING);
    expect_part(metrics, "\nop_conductor_commits_failed_total 1\n");
    page.head_changed_ms = now_ms - LIMIT_RECOVERY_MS - 1;
    assert_int_equal(expect("commits")->severity, DOCTOR_ERROR);
    expect_part(verdict.text, "unreadable commit from 127.0.0.1");
    expect_part(expect("commits")->text, "a \"reason\"");
    failed.unreadable_ms = now_ms - 120000; /* it cannot explain a stall that began later */
    assert_null(find("commits"));
}

static void test_a_new_cluster_gets_one_advice_about_split_brain(void **state)
{
    (void)state;
    own.wait_reason = WAIT_OTHER_SEQUENCER;
    own.ready_reason = READY_SPLIT_BRAIN;
    assert_null(find("waits"));
    expect_part(expect("readiness")->fix, "add-voter");
}

static void test_a_reason_of_a_later_release(void **state)
{
    struct conductor_status *status =
        ctl_status_from_json(cJSON_Parse("{\"waits_for\":\"new\",\"waits_for_text\":\"some\\u001bthing\"}"));
    (void)state;
    report.count = 0;
    doctor_check_waits(&report, status);
    assert_int_equal(report.count, 1);
    assert_string_equal(report.findings[0].text, "this node waits for some?thing");
    ctl_status_free(status);
}

static void test_a_follower_sees_that_the_leader_does_not_sequence(void **state)
{
    (void)state;
    page.state = RAFT_ROLE_FOLLOWER;
    page.leader_id[0] = 'b';
    a->report.sequencing = 0;
    own.wait_reason = WAIT_STOP; /* that is not the leader's reason */
    expect_part(expect("leader")->text, "b leads, but does not sequence");
    expect_part(printed, "leads, ready, not sequencing\n");
    expect_part(verdict.text, "b leads, but its sequencer is not running");
    b->report.sequencing = 1;
    assert_null(find("leader"));
}

static void test_the_ranking(void **state)
{
    (void)state;
    b->report.rank_inputs = (struct rank_inputs){ELIGIBILITY_RECENTLY_FAILED, 2,
                                                 1u << HEALTH_PEERS | 1u << HEALTH_EL_LOST | 1u << 31, 1, 5};
    b->report.disk_ms = 300;
    c->report.rank_inputs.eligibility = ELIGIBILITY_UNREPORTED;
    look();
    expect_part(json, "\"fitness\":{\"ability\":\"doubted\",\"failures\":2,\"failing\":[\"peers\",\"el_lost\"],"
                      "\"is_behind\":true,\"l1_timestamp\":5},\"disk_ms\":300");
    expect_part(json, "\"fitness\":null,\"disk_ms\":null");
    expect_part(printed,
                "eligibility    a: eligible, disk write 0 ms\n"
                "               b: in hold-down, gave up leadership 2 times, behind, too few peers, execution client "
                "lost blocks, disk write 300 ms\nconsensus head");
    for (c->report.rank_inputs.eligibility++; c->report.rank_inputs.eligibility < ELIGIBILITY_COUNT;
         c->report.rank_inputs.eligibility++) {
        look();
        assert_null(strstr(json, "(null)"));
    }
}

static void test_a_member_that_is_behind_on_l1(void **state)
{
    (void)state;
    b->report.rank_inputs.l1_timestamp -= LIMIT_L1_NOTICE_MS / 1000;
    assert_null(find("l1-behind"));
    c->report.rank_inputs.l1_timestamp++;
    assert_string_equal(expect("l1-behind")->text, "the L1 head of op-node on b is 31 s behind that on c");
    c->suffrage = SUFFRAGE_NONVOTER;
    assert_null(find("l1-behind"));
    c->suffrage = SUFFRAGE_VOTER;
    c->report.reason = READY_OTHER_CHAIN;
    assert_null(find("l1-behind"));
    c->report.reason = READY_OK;
    b->report_age_ms = LIMIT_UNREACHABLE_MS + 1;
    assert_null(find("l1-behind"));
    b->report_age_ms = b->report.rank_inputs.l1_timestamp = 0; /* as of a witness */
    assert_null(find("l1-behind"));
}

static void test_a_node_that_is_held_back(void **state)
{
    (void)state;
    own.ready_reason = READY_HELD_DOWN;
    a->report.rank_inputs.failures = 3;
    expect_part(expect("readiness")->text, "gave up leadership 3 times in a row");
    expect_part(expect("readiness")->fix, "blocks are timely again");
}

static void follow_b(void)
{
    page.state = RAFT_ROLE_FOLLOWER;
    page.leader_id[0] = 'b';
    a->report.sequencing = 0;
    b->report.sequencing = 1;
}

static void test_unpublished_blocks(void **state)
{
    (void)state;
    a->report.failover = b->report.failover = c->report.failover = (struct failover_report){.gossip = GOSSIP_MISSING};
    assert_string_equal(expect("gossip")->code, "blocks_not_published");
    expect_part(metrics, "\nop_conductor_gossip_missing 0\n");
    follow_b();
    expect_part(expect("gossip")->text, "signer");
    assert_int_equal(verdict.level, VERDICT_BAD);
    assert_string_equal(verdict.text,
                        "New blocks are not published: b commits them, but no follower receives them by gossip.");
    expect_part(metrics, "\nop_conductor_blocks_not_published 1\n");
    page.term++; /* the reports are about the previous leader */
    assert_null(find("gossip"));
    expect_part(metrics, "\nop_conductor_blocks_not_published 0\n");
}

static void test_one_member_with_bad_gossip(void **state)
{
    (void)state;
    follow_b();
    a->report.failover.gossip = GOSSIP_MISSING;
    assert_string_equal(expect("gossip")->code, "gossip_missing");
    assert_int_equal(verdict.level, VERDICT_WARN);
    expect_part(metrics, "\nop_conductor_gossip_missing 1\n");
    a->report.failover = (struct failover_report){.gossip = GOSSIP_RECEIVED};
    a->report.has_published_nothing = 1;
    assert_string_equal(expect("gossip")->code, "publishing_suspected");
    assert_int_equal(verdict.level, VERDICT_WARN);
    expect_part(metrics, "\nop_conductor_publishing_suspected 1\n");
}

static void test_a_follower_sees_empty_blocks(void **state)
{
    (void)state;
    follow_b();
    b->report.failover.empty_blocks = 31;
    expect_part(expect("empty-blocks")->text, "b has built about 31 consecutive empty blocks");
    assert_int_equal(verdict.level, VERDICT_WARN);
    expect_part(metrics, "\nop_conductor_empty_blocks 31\n");
    b->report_age_ms = LIMIT_UNREACHABLE_MS + 1;
    assert_null(find("empty-blocks"));
    expect_part(metrics, "\nop_conductor_empty_blocks 0\n");
}

static void test_a_stall_within_the_progress_deadline(void **state)
{
    (void)state;
    own.progress_deadline_ms = 36800;
    page.head_valid = 1;
    page.head_changed_ms = clock_mono_ms() - 13000;
    assert_string_equal(expect("leader")->code, "chain_stalled");
    expect_part(json, "\"progress_deadline_ms\":36800");
    expect_part(metrics, "\nop_conductor_progress_deadline_seconds 36.8\n");
    health.last.block_time_ms = 20000;
    assert_null(find("leader"));
    health.last.block_time_ms = 2000;
    a->report.sequencing = 0; /* as just after a halt */
    assert_null(find("leader"));
    a->report.failover.deadline.timeouts = 4;
    assert_string_equal(expect("leader")->code, "chain_stalled");
    expect_part(metrics, "\nop_conductor_progress_timeouts 4\n");
}

static void test_clocks_that_disagree(void **state)
{
    (void)state;
    a->report.wall_ms = b->report.wall_ms = 1000000;
    c->report.wall_ms = 1300000;
    page.future_blocks_total = 2;
    expect_part(expect("clock")->text, "the clock of c is 300.0 s ahead");
    expect_part(metrics, "\nop_conductor_future_blocks_rejected_total 2\n");
}

static void test_every_state_is_put_into_words(void **state)
{
    (void)state;
    for (uint32_t reason = 0; reason < READY_REASON_COUNT; reason++) {
        own.ready_reason = b->report.reason = reason;
        b->report.rank_inputs.failing = HEALTH_BIT(HEALTH_REASON_COUNT) - 1;
        look();
        assert_null(strchr(strstr(printed, "3 voters"), '_'));
        assert_null(strstr(printed, ", unknown,"));
        for (const struct doctor_finding *f = report.findings; f < report.findings + report.count; f++)
            assert_null(strchr(f->text, '_'));
    }
}

static void test_a_dead_execution_client_is_named(void **state)
{
    (void)state;
    a->report.unsafe_head = c->report.unsafe_head = (struct block_id){90, {1}};
    b->report.unsafe_head = (struct block_id){70, {1}};
    b->report.reason = READY_UNHEALTHY;
    b->report.rank_inputs.failing = HEALTH_BIT(HEALTH_UNSAFE_LAG) | HEALTH_BIT(HEALTH_EL_GONE);
    assert_string_equal(expect("ready")->text, "b is not ready to take over: execution client down");
    assert_string_equal(expect("lag")->fix, "start or restart its execution client");
    expect_part(verdict.text, "but not b (execution client down)");
}

static void test_the_health_text_has_no_prefix_for_alerts(void **state)
{
    (void)state;
    health.last.reason = HEALTH_PEERS;
    snprintf(health.last.text, sizeof health.last.text, "sequencer is not healthy: 0 peers are connected");
    assert_string_equal(expect("health")->text, "this node is not healthy: 0 peers are connected");
    expect_part(printed, " (0 peers are connected)\n");
    expect_part(json, "\"health_text\":\"sequencer is not healthy: 0 peers are connected\"");
}

static void test_a_hung_op_node_is_not_running(void **state)
{
    struct conductor_status *status = ctl_status_from_json(
        cJSON_Parse("{\"ready_reason\":\"node_down\",\"children\":[{\"name\":\"op-node\",\"state\":\"running\"}]}"));
    size_t len;
    (void)state;
    FILE *out = open_memstream(&printed, &len);
    ctl_print_status(out, TERMINAL_NONE, status);
    fclose(out);
    expect_part(printed, "op-node      not responding");
    report.count = 0;
    doctor_check_node(&report, status);
    for (const struct doctor_finding *f = report.findings; f < report.findings + report.count; f++)
        assert_null(strstr(f->text, "are running"));
    ctl_status_free(status);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, make_cluster, free_texts)

static void test_a_voter_whose_log_lags_does_not_count(void **state)
{
    (void)state;
    c->replication =
        (struct member_replication){.lag_ms = 10000, .link = {.round_trip_ms = 150, .loss_per_10000 = 120}};
    assert_null(find("link"));
    assert_null(find("quorum"));
    c->replication.lag_ms = 34000;
    expect_part(expect("link")->text, "log of c lags by 34 s");
    expect_part(expect("link")->text, "from a to c has a round trip of 150 ms and 1.2% packet loss");
    expect_part(expect("quorum")->text, "only 2 of 3 voters are reachable with an up-to-date Raft log");
    expect_part(verdict.text, "1 other could take over, but not c (Raft log lags)");
    expect_part(metrics, "op_conductor_peer_log_lag_seconds{server=\"c\"} 34\n");
    c->report.reason = READY_PAUSED;
    assert_non_null(find("quorum"));
    expect_part(json, "\"ready_reason\":\"paused\"");
    b->is_connected = 0;
    expect_part(expect("quorum")->fix, "continues by itself once the lagging voters have caught up");
    c->is_connected = 0;
    assert_null(find("link"));
}

static void test_slow_commits_name_the_links_only_if_those_explain_them(void **state)
{
    (void)state;
    b->replication.link = c->replication.link = (struct link_quality){.round_trip_ms = 80, .loss_per_10000 = 50};
    assert_null(find("link"));
    a->report.replication.slow_commits.took_ms = 700;
    assert_int_equal(expect("link")->severity, DOCTOR_WARNING);
    expect_part(expect("link")->text,
                "from a to b has a round trip of 80 ms and 0.5% packet loss, and the link from a to c");
    a->report.replication.slow_commits.took_ms = 0;
    c->report.replication.slow_commits = (struct slow_commit_report){995, 1}; /* It led before the last failover. */
    own.wait_reason = WAIT_BETTER_VOTER;
    assert_int_equal(expect("link")->severity, DOCTOR_ERROR);
    expect_part(verdict.text, "commits time out");
    expect_part(expect("waits")->fix, "packet loss");
    b->report.disk_ms = c->report.disk_ms = 1300;
    assert_null(find("link"));
    b->report.disk_ms = c->report.disk_ms = 0;
    b->replication.link = (struct link_quality){0};
    assert_null(find("link"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_a_leader_that_commits_waits_for_nothing),
        CASE(test_every_reason_is_shown),
        CASE(test_a_stall_is_explained),
        CASE(test_an_unreadable_commit),
        CASE(test_a_new_cluster_gets_one_advice_about_split_brain),
        CASE(test_a_reason_of_a_later_release),
        CASE(test_a_follower_sees_that_the_leader_does_not_sequence),
        CASE(test_the_ranking),
        CASE(test_a_member_that_is_behind_on_l1),
        CASE(test_a_node_that_is_held_back),
        CASE(test_unpublished_blocks),
        CASE(test_one_member_with_bad_gossip),
        CASE(test_a_follower_sees_empty_blocks),
        CASE(test_a_stall_within_the_progress_deadline),
        CASE(test_clocks_that_disagree),
        CASE(test_every_state_is_put_into_words),
        CASE(test_a_dead_execution_client_is_named),
        CASE(test_the_health_text_has_no_prefix_for_alerts),
        CASE(test_a_hung_op_node_is_not_running),
        CASE(test_a_voter_whose_log_lags_does_not_count),
        CASE(test_slow_commits_name_the_links_only_if_those_explain_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
