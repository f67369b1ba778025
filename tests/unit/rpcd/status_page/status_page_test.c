/* What the status page says of a cluster, and the commits that it has. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "rpcd/findings/verdict.h"
#include "rpcd/status/status.h"
#include "rpcd/status_page/display.h"
#include "shared/base/clock.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Three voters, "a" leads and sequences, all is well. */
static void make_cluster(struct page_consensus *c)
{
    static const char *const names[] = {"a", "b", "c"};
    memset(c, 0, sizeof *c);
    c->state = RAFT_ROLE_LEADER;
    c->leader_ready = 1;
    c->lease_end_ms = UINT64_MAX;
    c->server_count = 3;
    c->head_valid = 1;
    c->head_changed_ms = clock_mono_ms();
    c->head.number = 100;
    snprintf(c->leader_id, sizeof c->leader_id, "a");
    for (unsigned i = 0; i < 3; i++) {
        snprintf(c->servers[i].id, sizeof c->servers[i].id, "%s", names[i]);
        snprintf(c->servers[i].addr, sizeof c->servers[i].addr, "10.0.0.%u:50050", i + 1);
        c->servers[i].report.unsafe_head.number = 99;
        c->servers[i].report.facts.endpoint_state = L1_ENDPOINT_OK;
        c->servers[i].is_connected = 1;
    }
    c->servers[0].report.sequencing = 1;
}

static cJSON *json;
static struct conductor_status decoded;

static void share(struct status *s, enum proc_role owner, const void *body, size_t bytes)
{
    struct page_writer *shared = page_create(owner, 1, bytes);
    assert_int_equal(status_set_page(s, &(struct msg_page){.owner_role = owner, .incarnation = 1}, page_fd(shared)), 0);
    page_publish(shared, body, UINT64_MAX / 2); /* so that it never gets stale */
    page_free(shared);
}

/* Goes from the pages through conductor_status and the findings. */
static void summarize(const struct page_consensus *c, const struct page_supervisor *supervisor, struct verdict *ret)
{
    static const struct config_common config = {.server_id = "a"};
    static const struct page_health health = {.last.conductor_enabled = NODE_YES,
                                              .last.client = {.kind = CLIENT_OP_NODE, .has_engine = 1}};
    struct page_supervisor running = *supervisor;
    struct status s = {.config = &config};
    struct text out = {0};
    for (unsigned i = 0; i < CHILD_COUNT; i++)
        running.children[i].state = LIFE_RUNNING;
    if (c != NULL)
        share(&s, ROLE_CONSENSUS, c, sizeof *c);
    share(&s, ROLE_SUPERVISOR, &running, sizeof running);
    share(&s, ROLE_HEALTHD, &health, sizeof health);
    status_put_json(&s, &out);
    cJSON_Delete(json);
    json = cJSON_ParseWithLength(out.at, out.len);
    conductor_status_decode(json, &decoded);
    struct doctor_report *report = doctor_check_status(&decoded);
    verdict_summarize(&decoded, report, ret);
    assert_true(ret->level != VERDICT_GOOD || doctor_worst(report) == DOCTOR_OK);
    assert_true(ret->level != VERDICT_BAD || doctor_worst(report) == DOCTOR_ERROR);
    free(report);
    free(out.at);
    for (unsigned owner = 0; owner <= ROLE_RELAY; owner++)
        page_close(s.pages[owner]);
}

/* Every optional object is present, so that every key that the decoder reads must exist with the right type. */
static void test_the_decoder_reads_only_keys_that_exist(void **state)
{
    struct page_consensus c;
    struct verdict v;
    (void)state;
    make_cluster(&c);
    c.halt.kind = HALT_ORDERED;
    c.chain = c.servers[0].report.facts.chain = (struct chain_id){1, 10, {0xab}};
    c.recovery.state = RECOVERY_STUCK;
    c.quarantines[0].index = 1;
    c.servers[0].report.rank_inputs.eligibility = ELIGIBILITY_FULL;
    c.non_member_reason = REASON_REMOVED;
    snprintf(c.non_member_text, sizeof c.non_member_text, "a sentence that nobody matches");
    summarize(&c, &(struct page_supervisor){.relay_port = 1}, &v);
    assert_true(decoded.flashblocks.is_configured && decoded.halt.kind == HALT_ORDERED && decoded.chain.is_known);
    assert_true(decoded.recovery.state == RECOVERY_STUCK && decoded.discarded_count == 1);
    assert_true(decoded.client.kind == CLIENT_OP_NODE && decoded.self->eligibility == ELIGIBILITY_FULL);
    assert_int_equal(decoded.non_member_reason, REASON_REMOVED);
    if (decoded.missing_key != NULL || decoded.invalid_key != NULL)
        fail_msg("%s", decoded.missing_key != NULL ? decoded.missing_key : decoded.invalid_key);
    cJSON_DeleteItemFromObject(json, "term");
    assert_true(cJSON_ReplaceItemInObject(json, "paused", cJSON_CreateString("true")));
    conductor_status_decode(json, &decoded);
    assert_string_equal(decoded.missing_key, "term");
    assert_string_equal(decoded.invalid_key, "paused");
}

#define LOST UINT64_MAX

static void test_verdict(void **state)
{
    static const struct {
        const char *says; /* a part of it */
        enum verdict_level level;
        struct {
            const char *leader; /* NULL: "a" */
            bool no_consensus, no_cluster, transferring, idle_leader, witness_c, non_voter_b;
            uint32_t reason_a, reason_b, reason_c;
            uint64_t contact_b, contact_c;
            uint32_t stopped, overridden;
            uint64_t halt;
            bool drained_c;
            unsigned servers;
            uint64_t leader_head; /* 0: 99, one below the cluster's */
        } in;
    } rows[] = {
        {"a leads and sequences; 2 others could take over.", VERDICT_GOOD, {0}},
        {"1 other could take over, but not c (paused).", VERDICT_WARN, {.reason_c = READY_PAUSED}},
        {"1 other could take over, but not b (unreachable).", VERDICT_WARN, {.contact_b = LOST}},
        {"no other node could take over: b (lagging), c (unhealthy).",
         VERDICT_WARN,
         {.reason_b = READY_LAGGING, .reason_c = READY_UNHEALTHY}},
        {"this node can tell: it reaches 1 of 3 voters", VERDICT_BAD, {.contact_b = LOST, .contact_c = 2001}},
        {"2 others could take over.", VERDICT_GOOD, {.contact_c = 2000}},
        {"1 other could take over.", VERDICT_GOOD, {.reason_c = READY_WITNESS}},
        {"1 other could take over.", VERDICT_WARN, {.non_voter_b = true, .contact_b = LOST}},
        {"it is the only voter", VERDICT_WARN, {.servers = 1}},
        {"No block is being committed: a leads, but its sequencer is not running.",
         VERDICT_WARN,
         {.idle_leader = true}},
        {"d leads, but is not a member", VERDICT_WARN, {.leader = "d"}},
        {"2 others could take over.", VERDICT_GOOD, {.leader_head = 105}},
        {"Consensus does not protect the chain: a sequences without the cluster.", VERDICT_BAD, {.leader_head = 106}},
        {"on another branch", VERDICT_BAD, {.leader_head = 106, .reason_a = READY_OTHER_BRANCH}},
        {"The chain is halted: an operator", VERDICT_WARN, {.halt = HALT_ORDERED, .idle_leader = true}},
        {"The chain is halted: all conductors are paused", VERDICT_WARN, {.halt = HALT_PAUSED, .idle_leader = true}},
        {"a leads and sequences, but no other",
         VERDICT_WARN,
         {.halt = HALT_PAUSED, .reason_b = READY_PAUSED, .reason_c = READY_PAUSED}},
        {"The chain is halted, and could not continue",
         VERDICT_BAD,
         {.halt = HALT_ORDERED, .contact_b = LOST, .contact_c = LOST}},
        {"1 other could take over, but not c (drained).", VERDICT_WARN, {.drained_c = true}},
        {"No block is being committed, as far as this node can tell: it knows no leader.", VERDICT_BAD, {.leader = ""}},
        {"transfer is in progress", VERDICT_WARN, {.transferring = true}},
        {"This node can neither vote nor lead: its consensus process is down.", VERDICT_BAD, {.no_consensus = true}},
        {"not in a cluster yet", VERDICT_BAD, {.no_cluster = true, .leader = ""}},
        {"override is on", VERDICT_WARN, {.overridden = 1}},
        {"stopped by an operator", VERDICT_WARN, {.stopped = 1, .no_consensus = true}},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct page_consensus c;
        struct page_supervisor s = {.stopped = rows[i].in.stopped, .overridden = rows[i].in.overridden};
        struct verdict v;
        make_cluster(&c);
        if (rows[i].in.leader != NULL)
            snprintf(c.leader_id, sizeof c.leader_id, "%s", rows[i].in.leader);
        c.halt.kind = rows[i].in.halt;
        c.servers[2].is_drained = rows[i].in.drained_c;
        c.transferring = rows[i].in.transferring;
        for (unsigned k = 0; k < 3 && rows[i].in.leader_head != 0; k++)
            c.servers[k].report.unsafe_head.number = rows[i].in.leader_head;
        c.servers[0].report.sequencing = !rows[i].in.idle_leader;
        c.servers[0].report.reason = rows[i].in.reason_a;
        c.servers[1].report.reason = rows[i].in.reason_b;
        c.servers[2].report.reason = rows[i].in.reason_c;
        c.servers[1].contact_age_ms = rows[i].in.contact_b;
        c.servers[2].contact_age_ms = rows[i].in.contact_c;
        c.servers[1].suffrage = rows[i].in.non_voter_b ? SUFFRAGE_NONVOTER : SUFFRAGE_VOTER;
        if (rows[i].in.servers != 0 || rows[i].in.no_cluster)
            c.server_count = rows[i].in.servers;
        summarize(rows[i].in.no_consensus ? NULL : &c, &s, &v);
        if (v.level != rows[i].level || strstr(v.text, rows[i].says) == NULL)
            fail_msg("%s: %s\n  expected %s: %s", verdict_level_name(v.level), v.text,
                     verdict_level_name(rows[i].level), rows[i].says);
    }
}

static void expect_state(const struct page_consensus *c, const char *state, enum verdict_level level)
{
    struct verdict v;
    summarize(c, &(struct page_supervisor){0}, &v);
    assert_string_equal(verdict_member_state(&decoded, &decoded.members[0]).text, state);
    assert_int_equal(v.level, level);
}

/* The node's own report says "ready" all the time. */
static void test_each_moment_of_a_lost_quorum(void **state)
{
    struct page_consensus c;
    (void)state;
    make_cluster(&c);
    expect_state(&c, "ready", VERDICT_GOOD);
    c.leader_ready = 0;
    c.transferring = 1;
    expect_state(&c, "ready", VERDICT_WARN);
    c.transferring = 0;
    expect_state(&c, "no quorum", VERDICT_BAD);
    c.state = RAFT_ROLE_FOLLOWER;
    c.leader_id[0] = '\0';
    expect_state(&c, "no leader", VERDICT_BAD);
    c.servers[1].contact_age_ms = c.servers[2].contact_age_ms = LIMIT_UNREACHABLE_MS + 1;
    expect_state(&c, "no quorum", VERDICT_BAD);
    assert_string_equal(verdict_member_state(&decoded, &decoded.members[1]).text, "unreachable");
}

/* The longest names everywhere must be cut, not overrun. */
static void test_verdict_of_long_names(void **state)
{
    struct page_consensus c;
    struct verdict v;
    (void)state;
    make_cluster(&c);
    c.server_count = CLUSTER_SERVERS_MAX;
    for (unsigned i = 0; i < CLUSTER_SERVERS_MAX; i++) {
        memset(c.servers[i].id, 'x', sizeof c.servers[i].id - 1);
        c.servers[i].report.reason = READY_CONDUCTOR_DISABLED;
        c.servers[i].is_connected = 1;
    }
    memcpy(c.leader_id, c.servers[0].id, sizeof c.leader_id);
    c.leader_id[0] = 'y';
    summarize(&c, &(struct page_supervisor){0}, &v);
    assert_true(strlen(v.text) < sizeof v.text && v.level == VERDICT_WARN);
}

/* What was put out, with a NUL. */
static char *finish(struct text *out)
{
    size_t len = 0;
    text_add(out, "", 1);
    char *text = text_finish(out, &len);
    assert_non_null(text);
    return text;
}

/* Fails unless the page's display of the last summarized status contains `part`. */
static void expect_display(const char *part)
{
    struct doctor_report *report = doctor_check_status(&decoded);
    struct verdict v;
    struct text out = {0};
    verdict_summarize(&decoded, report, &v);
    display_put_json(&decoded, report, v.level, NULL, &out);
    char *text = finish(&out);
    if (strstr(text, part) == NULL)
        fail_msg("%s lacks %s", text, part);
    free(text);
    free(report);
}

static void test_display(void **state)
{
    struct page_consensus c;
    struct verdict v;
    (void)state;
    make_cluster(&c);
    c.servers[1].report.unsafe_head.number = 99 - DOCTOR_LAG_BLOCKS;
    c.servers[2].report.unsafe_head.number = 9;
    summarize(&c, &(struct page_supervisor){0}, &v);
    decoded.block_time_ms = 1000;
    expect_display("{\"block_time_ms\":1000,\"last_block_level\":\"\",\"safe_head_level\":\"\"");
    expect_display("[{\"level\":\"good\",\"role\":\"leader, sequencing\"");
    expect_display("\"lag\":0},{\"level\":\"good\",\"role\":\"voter\"");
    expect_display("\"lag\":90}]");

    decoded.members[1].fault = MEMBER_LOG_LAGS;
    expect_display("{\"level\":\"warn\",\"role\":\"voter\"");

    decoded.safe_head.is_known = true;
    decoded.safe_lag_s = decoded.safe_interval_s + 1;
    expect_display("\"safe_head_level\":\"warn\"");

    decoded.stall_ms = 26000;
    expect_display("{\"block_time_ms\":0,\"last_block_level\":\"bad\"");
    expect_display("[{\"level\":\"warn\",\"role\":\"leader, stalled\"");

    decoded.wait = WAIT_SAFE_HEAD;
    decoded.members[1].eligibility = ELIGIBILITY_RECENTLY_FAILED;
    decoded.members[1].failures = 2;
    decoded.members[1].failing = HEALTH_BIT(HEALTH_PEERS);
    expect_display("\"caption\":\"leader, waiting\"");
    expect_display("in hold-down, gave up leadership 2×, too few peers");

    decoded.op_node = &decoded.processes[0];
    decoded.members[0].failing = HEALTH_BIT(HEALTH_NODE_HANGS);
    expect_display("\"lag\":null");
    expect_display("{\"level\":\"bad\",\"state\":\"not responding\"}");

    /* The lost quorum is the next step, but the halt keeps its own. */
    c.halt.kind = HALT_ORDERED;
    c.servers[0].report.sequencing = 0;
    c.servers[1].contact_age_ms = c.servers[2].contact_age_ms = LOST;
    summarize(&c, &(struct page_supervisor){0}, &v);
    expect_display("run conductorctl resume");
}

/* It keeps the newest ones. */
static void test_history(void **state)
{
    static struct commit_history h;
    static const char begins[] = "[[1004,4,8,true],[1005,5,10,false],", ends[] = ",[1303,303,606,false]]";
    struct text out = {0};
    (void)state;
    for (uint64_t i = 1; i <= COMMIT_HISTORY_MAX + 3; i++)
        commit_history_add(&h, 1000 + i, i, 2 * i, i % 2 == 0);
    commit_history_put_json(&h, NULL, &out);
    char *text = finish(&out);
    assert_int_equal(strncmp(text, begins, sizeof begins - 1), 0);
    assert_string_equal(text + strlen(text) - (sizeof ends - 1), ends);
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_verdict),
        cmocka_unit_test(test_verdict_of_long_names),
        cmocka_unit_test(test_each_moment_of_a_lost_quorum),
        cmocka_unit_test(test_the_decoder_reads_only_keys_that_exist),
        cmocka_unit_test(test_display),
        cmocka_unit_test(test_history),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
