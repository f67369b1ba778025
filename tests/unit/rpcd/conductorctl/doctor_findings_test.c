/* What doctor says of halts, drains, nodes outside the cluster and settings, and which finding it puts first. */
#include "rpcd/conductorctl/conductorctl.h"
#include "rpcd/conductorctl/doctor/doctor.h"
#include "rpcd/findings/verdict.h"
#include "shared/proto/reason_codes.h"
#include "tests/unit/shared/testing.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The JSON in this file has ' for ". */
#define VOTER(id, more, record)                                                                                        \
    "{'id':'" id "','suffrage':0,'contact_age_ms':1" more ",'record':{'age_ms':1," record "}}"
#define READY(id) VOTER(id, "", "'ready_reason':'ready'")
#define PAUSED(id) VOTER(id, "", "'ready_reason':'paused'")
#define DRAINED(id) VOTER(id, ",'drained':true", "'ready_reason':'drained'")
#define FAILING(id, what) VOTER(id, "", "'ready_reason':'unhealthy','fitness':{'failing':[" what "]}")
#define SEQUENCING(id, reason) VOTER(id, "", "'ready_reason':'" reason "','sequencing':true")
#define SILENT(id) "{'id':'" id "','suffrage':0,'contact_age_ms':9000,'record':{'age_ms':9000}}"
#define SERVERS(a, b, c) "'servers':[" a "," b "," c "]"
#define FOLLOWS "'node':'a','role':'follower','leader':{'id':'b'},'node_head':{'number':7},"
#define WELL FOLLOWS "'health_reason':'ok',"
#define OLD FOLLOWS "'health_reason':'unsafe_lag','flashblocks':{'state':'silent'},"
#define HALT "'halt':{'kind':'ordered','reason':'an\\u001bexploit','by':'ann','wall_ms':1700000000000},"
#define PAUSE "'paused':true,'halt':{'kind':'paused','wall_ms':1700000000000},"

static struct doctor_report report;

static cJSON *parse(const char *text)
{
    char json[4096];
    assert_true((size_t)snprintf(json, sizeof json, "%s", text) < sizeof json);
    for (char *c = json; (c = strchr(c, '\'')) != NULL;)
        *c = '"';
    cJSON *parsed = cJSON_Parse(json);
    assert_non_null(parsed);
    return parsed;
}

static void expect_part(const char *text, const char *part)
{
    if (strstr(text, part) == NULL)
        fail_msg("\"%s\" is not in: %s", part, text);
}

/* problems: the checks of all findings that are not "ok". next: a part of "TEXT; FIX" of the next step. */
static void expect(const char *json, const char *problems, const char *next)
{
    struct conductor_status *status = ctl_status_from_json(parse(json));
    char found[2048] = "";
    report.count = 0;
    struct doctor_report *all = doctor_check_status(status);
    assert_non_null(all);
    for (; all != NULL && report.count < all->count; report.count++)
        report.findings[report.count] = all->findings[report.count];
    free(all);
    const bool may_be_halted = status->halt.kind != HALT_NONE || status->non_member_reason != REASON_NONE;
    ctl_status_free(status);
    for (const struct doctor_finding *f = report.findings; f < report.findings + report.count; f++) {
        assert_true(strlen(f->fix) < sizeof f->fix - 1); /* it is not cut */
        if (may_be_halted && strstr(f->fix, "resume") != NULL && strstr(f->text, "halt") == NULL)
            expect_part(f->fix, "halt");
        if (f->severity != DOCTOR_OK)
            snprintf(found + strlen(found), sizeof found - strlen(found), "%s%s", found[0] ? " " : "", f->check);
    }
    assert_string_equal(found, problems);
    const struct doctor_finding *step = doctor_next_step(&report);
    assert_int_equal(step == NULL, problems[0] == '\0');
    snprintf(found, sizeof found, "%s; %s", step != NULL ? step->text : "", step != NULL ? step->fix : "");
    expect_part(found, next);
}

static void a_non_voter_is_named_when_it_would_help(void **state)
{
#define WITH_NON_VOTER(a, c, reason)                                                                                   \
    "{" WELL SERVERS(a, SEQUENCING("b", "ready"),                                                                      \
                     c ",{'id':'d','suffrage':1,'contact_age_ms':1,'record':{'age_ms':1,'ready_reason':'" reason       \
                       "'}}") "}"
#define SLOW_STANDBY                                                                                                   \
    "{'id':'d','suffrage':1,'catching_up':true,'contact_age_ms':1,'record':{'age_ms':1,'ready_reason':'ready'}}"
#define WITNESS(id) VOTER(id, "", "'ready_reason':'witness'")
    static const char *const rows[][2] = {
        {WITH_NON_VOTER(READY("a"), READY("c"), "ready"), ""},
        {WITH_NON_VOTER(WITNESS("a"), PAUSED("c"), "ready"), ""},
        {WITH_NON_VOTER(READY("a"), PAUSED("c"), "ready"), ""},
        {WITH_NON_VOTER(READY("a"), SILENT("c"), "el_syncing"), ""},
        {WITH_NON_VOTER(WITNESS("a"), SILENT("c"), "witness"), ""},
        {"{" WELL SERVERS(READY("a"), SEQUENCING("b", "ready"), SILENT("c") "," SLOW_STANDBY) "}", "is too slow"},
        {"{" WELL SERVERS(READY("a"), SEQUENCING("b", "ready"), READY("c") "," SLOW_STANDBY) "}", ""},
        {WITH_NON_VOTER(READY("a"), SILENT("c"), "witness"), "demote c && conductorctl add-voter d"},
        {WITH_NON_VOTER(WITNESS("a"), FAILING("c", "'peers'"), "ready"), "add-voter d && conductorctl demote c"},
        {WITH_NON_VOTER(READY("a"), READY("c") "," READY("e"), "ready"), "add-voter d"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct conductor_status *status = ctl_status_from_json(parse(rows[i][0]));
        report.count = 0;
        doctor_check_non_voters(&report, status);
        ctl_status_free(status);
        assert_int_equal(report.count, rows[i][1][0] != '\0');
        expect_part(report.findings[0].fix, rows[i][1]);
    }
}

static void the_feature_level_is_not_assessed_without_a_leader(void **state)
{
#define AT_LEVEL_2 "'level':2,'highest_level':5," SERVERS(READY("a"), SILENT("b"), SILENT("c")) "}"
    static const char *const rows[] = {"{'node':'a','role':'follower'," AT_LEVEL_2, "{" WELL AT_LEVEL_2};
    (void)state;
    for (size_t has_leader = 0; has_leader < 2; has_leader++) {
        struct conductor_status *status = ctl_status_from_json(parse(rows[has_leader]));
        bool is_assessed = false;
        report.count = 0;
        doctor_check_cluster(&report, status);
        ctl_status_free(status);
        for (unsigned i = 0; i < report.count; i++)
            is_assessed |= strstr(report.findings[i].text, "stays at level 2") != NULL;
        assert_int_equal(is_assessed, has_leader);
    }
}

static void a_halt_is_named_and_nobody_is_blamed(void **state)
{
    (void)state;
    expect("{" WELL "'halt':null," SERVERS(READY("a"), SEQUENCING("b", "ready"), READY("c")) "}", "", "");
    expect("{" OLD HALT "'waits_for':'halt'," SERVERS(READY("a"), READY("b"), FAILING("c", "'safe_lag'")) "}", "halt",
           "halted since 2023-11-14 22:13:20 UTC, by ann: an?exploit; when the chain may continue, run conductorctl "
           "resume");
    assert_int_equal(doctor_worst(&report), DOCTOR_WARNING);
    expect("{" OLD PAUSE SERVERS(PAUSED("a"), PAUSED("b"), PAUSED("c")) "}", "halt", "unpause --all");
    expect("{" OLD SERVERS(READY("a"), READY("b"), FAILING("c", "'safe_lag'")) "}", "health flashblocks leader ready",
           "stale unsafe head");
}

static void a_halt_hides_no_other_fault(void **state)
{
    (void)state;
    expect("{" OLD HALT SERVERS(FAILING("a", "'unsafe_lag','peers'"), READY("b"), READY("c")) "}", "halt health",
           "not healthy: too few peers");
    expect("{" OLD HALT SERVERS(READY("a"), FAILING("b", "'peers'"), PAUSED("c")) "}", "halt successor ready ready",
           "an?exploit");
    expect("{" OLD HALT SERVERS(READY("a"), READY("b"), SILENT("c")) "}", "halt quorum contact", "unreachable for 9 s");
    expect("{" OLD HALT "'paused':true," SERVERS(PAUSED("a"), READY("b"), READY("c")) "}", "halt paused", "an?exploit");
    for (const struct doctor_finding *f = report.findings; f < report.findings + report.count; f++)
        if (strcmp(f->check, "paused") == 0)
            expect_part(f->fix, "the pause, run conductorctl unpause");
    /* A sequencer that was started by hand makes blocks due. */
    expect("{" WELL PAUSE SERVERS(PAUSED("a"), SEQUENCING("b", "paused"), PAUSED("c")) "}", "halt",
           "b sequences without them");
    expect("{" OLD PAUSE SERVERS(PAUSED("a"), SEQUENCING("b", "paused"), PAUSED("c")) "}", "halt health flashblocks",
           "stale unsafe head");
}

static void drained_members_are_named(void **state)
{
    (void)state;
    expect("{" WELL SERVERS(READY("a"), SEQUENCING("b", "ready"), DRAINED("c")) "}", "drained", "undrain c");
    expect("{" WELL SERVERS(DRAINED("a"), SEQUENCING("b", "ready"), DRAINED("c")) "}", "drained drained",
           "No failover target is left");
    assert_int_equal(doctor_worst(&report), DOCTOR_WARNING);
    expect("{" OLD SERVERS(DRAINED("a"), DRAINED("b"), VOTER("c", "", "'ready_reason':'witness'")) "}",
           "drained drained", "the chain is stalled");
    assert_int_equal(doctor_worst(&report), DOCTOR_ERROR);
    expect("{" WELL SERVERS(DRAINED("a"), VOTER("b", ",'drained':true", "'ready_reason':'drained','sequencing':true"),
                            DRAINED("c")) "}",
           "drained drained drained", "a is drained, so");
    expect_part(report.findings[1].text, "b is drained, but sequences");
}

static void what_holds_the_chain_is_the_next_step(void **state)
{
    (void)state;
    expect("{" WELL
           "'waits_for':'op_node'," SERVERS(DRAINED("a"), VOTER("b", "", "'ready_reason':'witness'"), SILENT("c")) "}",
           "drained waits quorum contact", "is stalled; when its maintenance is over, run conductorctl undrain a");
    expect("{'node':'a','health_reason':'ok'," SERVERS(DRAINED("a"), SILENT("b"), SILENT("c")) "}",
           "drained leader quorum contact contact", "1 of 3 voters");
    expect("{" OLD SERVERS(PAUSED("a"), PAUSED("b"), PAUSED("c")) "}",
           "all-paused health flashblocks successor ready ready", "unpause --all");
    expect("{" WELL SERVERS(READY("a"), SEQUENCING("b", "ready"), PAUSED("c")) "}", "ready", "unpause --node c");
    expect("{" WELL "'level':4,'highest_level':4," SERVERS(READY("a"), SEQUENCING("b", "ready"),
                                                           VOTER("c", ",'level':2", "'ready_reason':'ready'")) "}",
           "level", "c supports only feature level 2, but the cluster already uses level 4");
}

static void the_cause_comes_first(void **state)
{
    (void)state;
    expect("{'node':'a','health_reason':'unsafe_lag'," SERVERS(READY("a"), SILENT("b"), SILENT("c")) "}",
           "health leader quorum contact contact", "1 of 3 voters");
    expect("{" OLD "'waits_for':'safe_head'," SERVERS(READY("a"), SEQUENCING("b", "ready"), READY("c")) "}",
           "health waits", "op-batcher");
}

#define AGED(id, rank_inputs)                                                                                          \
    VOTER(id, "", "'ready_reason':'unhealthy','fitness':{" rank_inputs "'ability':'full','failing':['unsafe_lag']}")
#define CATCHES_UP(a, leader)                                                                                          \
    "{" FOLLOWS "'health_reason':'unsafe_lag'," SERVERS(AGED("a", a), AGED("b", leader), AGED("c", "")) "}"

static void catching_up_is_no_error_unless_it_makes_no_progress(void **state)
{
    static const char *const faults[] = {
        CATCHES_UP("", "'is_behind':true,"),
        CATCHES_UP("", "'ability':'tried',"),
        CATCHES_UP("", "'failing':['unsafe_lag','safe_lag'],"),
    };
    (void)state;
    expect(CATCHES_UP("'is_behind':true,", ""), "health", "the chain is behind the clock");
    assert_int_equal(doctor_worst(&report), DOCTOR_WARNING);
    for (size_t i = 0; i < sizeof faults / sizeof faults[0]; i++)
        expect(faults[i], "health successor ready ready", "not healthy: stale unsafe head");
    expect(CATCHES_UP("'failing':['unsafe_lag','peers'],", ""), "health", "not healthy: too few peers");
    /* The leader has caught up, but this node has not. */
    expect(CATCHES_UP("'is_behind':true,", "'failing':[],"), "health successor ready",
           "not healthy: stale unsafe head");
}

#define UNCHANGED(more, leader)                                                                                        \
    "{" WELL more "'head_unchanged_ms':20000," SERVERS(READY("a"), AGED("b", leader), READY("c")) "}"

static void a_follower_sees_a_stall(void **state)
{
    (void)state;
    expect(UNCHANGED("", "'failing':['unsafe_lag','safe_lag'],"), "leader ready", "check op-batcher");
    expect(UNCHANGED("", "'ability':'tried','failing':[],"), "leader ready", "the chain is stalled for 20 s");
    assert_non_null(doctor_find_outage(&report));
    expect(UNCHANGED("'head_unchanged_ms':900,", "'is_behind':true,"), "ready",
           "b leads, but is not ready"); /* only slow */
    expect(UNCHANGED(HALT, "'ability':'tried',"), "halt", "halted");
    expect(UNCHANGED("", ""), "", ""); /* the moment after a resume */
}

#define TRIED(id, reason, attempt)                                                                                     \
    VOTER(id, "", "'ready_reason':'" reason "','fitness':{'ability':'full'},'failover':{'attempt':'" attempt "'}")
#define FAILED(id) TRIED(id, "held_down", "stalled")
/* This node has just restarted, so its head_unchanged_ms is 0. */
#define IN_ROUND(more, leader, c)                                                                                      \
    "{" more "'health_reason':'ok','stall_ms':153000,'leader':{'id':'b'}," SERVERS(FAILED("a"), leader, c) "}"

static void a_stall_is_described_with_its_round(void **state)
{
    (void)state;
    expect(IN_ROUND("'node':'c',", TRIED("b", "unhealthy", "none"), TRIED("c", "ready", "none")),
           "leader successor ready ready",
           "for 153 s: b leads, but its sequencer is not running; the leader's attempt is in progress; yet to try in "
           "this round: c");
    for (unsigned i = 0; i < report.count; i++)
        if (report.findings[i].id == FINDING_NO_FAILOVER_TARGET)
            expect_part(report.findings[i].text, "only c is ready");
    expect(IN_ROUND(
               "'node':'c',", TRIED("b", "unhealthy", "none"),
               VOTER("c", "", "'ready_reason':'ready','fitness':{'ability':'full'},'failover':{'lacks_quorum':true}")),
           "leader successor ready ready", "is in progress; not tried, because they reach no quorum: c");
    expect(IN_ROUND("'node':'b','role':'leader','leader_ready':true,'waits_for':'better_voter',",
                    TRIED("b", "unhealthy", "stalled"), FAILED("c")),
           "waits successor ready ready", "no other voter is left to try, and another round follows");
}

#define FAULTY(id, reason, check)                                                                                      \
    VOTER(id, "", "'ready_reason':'" reason "','sequencing':true,'fitness':{'failing':['" check "']}")
#define HUNG(id) FAULTY(id, "node_down", "node_hangs")
#define NO_EL(id) FAULTY(id, "unhealthy", "el_gone")
#define BUILDS SERVERS(READY("a"), SEQUENCING("b", "ready"), READY("c"))
#define STALLED "The chain is stalled for 26 s"

/* Each row is checked on the leader, which waits for a failover, and on a follower. Both must say the same. */
static void the_headline_states_the_impact_and_then_the_cause(void **state)
{
    static const char *const views[] = {"'node':'a','role':'follower'",
                                        "'node':'b','role':'leader','leader_ready':true,'waits_for':'better_voter'"};
    static const char *const rows[][2] = {
        {SERVERS(HUNG("a"), HUNG("b"), HUNG("c")), STALLED ": no op-node responds."},
        {SERVERS(HUNG("a"), HUNG("b"), WITNESS("c")), STALLED ": no op-node responds."},
        {SERVERS(HUNG("a"), HUNG("b"), SILENT("c")), STALLED ": b leads, but its op-node does not respond."},
        {SERVERS(NO_EL("a"), NO_EL("b"), NO_EL("c")), STALLED ": no execution client responds."},
        {SERVERS(PAUSED("a"), NO_EL("b"), PAUSED("c")),
         STALLED ": b leads, but its execution client does not respond."},
        {SERVERS(PAUSED("a"), PAUSED("b"), READY("c")), STALLED ": b leads, but is not ready (paused)."},
        {SERVERS(DRAINED("a"), DRAINED("b"), DRAINED("c")), STALLED ": every voter that could sequence is drained."},
        {BUILDS, STALLED ": b leads, but its sequencer delivers no blocks."},
        {SERVERS(READY("a"), FAULTY("b", "unhealthy", "safe_lag"), READY("c")),
         STALLED ": b leads, but its sequencer delivers no blocks, and its safe head is stale."},
        {"'stopped':true," BUILDS, STALLED ": b leads, but its sequencer delivers no blocks."},
        {"'stall_ms':4000," BUILDS, "The chain is stalled for 4 s: b leads, but its sequencer delivers no blocks."},
        {"'recovery':{'state':'lost'}," BUILDS, STALLED ": no op-node has the newest committed blocks."},
        {"'unsafe_head':{'number':9},'recovery':{'state':'catching_up','head':{'number':5}}," BUILDS,
         STALLED ": the op-nodes are catching up, and have reached block 5 of 9."},
        {SERVERS(READY("a"), READY("b"), SILENT("c") "," SILENT("d")),
         STALLED ", as far as this node can tell: it reaches 2 of 4 voters, and a quorum needs 3."},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        for (size_t view = 0; view < 2; view++) {
            char json[2048];
            struct verdict verdict;
            snprintf(json, sizeof json, "{%s,%s,'leader':{'id':'b'},'stall_ms':26000}", views[view], rows[i][0]);
            struct conductor_status *status = ctl_status_from_json(parse(json));
            struct doctor_report *all = doctor_check_status(status);
            verdict_summarize(status, all, &verdict);
            free(all);
            ctl_status_free(status);
            assert_string_equal(verdict.text, rows[i][1]);
        }
    }
}

#define FORKED(discarded)                                                                                              \
    "{" WELL "'discarded':[" discarded                                                                                 \
    "]," SERVERS(READY("a"), SEQUENCING("b", "ready"),                                                                 \
                 VOTER("c", ",'forked':true", "'ready_reason':'other_branch','unsafe_head':{'number':64}")) "}"

static void a_fork_is_not_blamed_on_l1(void **state)
{
    (void)state;
    expect(FORKED("{'first':40,'last':64}"), "ready branch", "blocks 40 to 64, which the cluster has discarded");
    assert_null(strstr(doctor_next_step(&report)->fix, "L1"));
    expect(FORKED("{'first':4,'last':6}"), "ready branch", "invalid blocks or an L1 reorg");
}

static void a_release_before_0_6_0_is_the_first_finding(void **state)
{
#define REFUSED(id)                                                                                                    \
    "{'id':'" id "','suffrage':0,'connected':false,'refusal':'x','refusal_reason':'incompatible_release'}"
#define RUNS(id, version) VOTER(id, ",'version':'" version "'", "'ready_reason':'ready'")
    (void)state;
    /* This node was upgraded too early. */
    expect("{'node':'a','role':'follower','health_reason':'ok'," SERVERS(READY("a"), REFUSED("b"), REFUSED("c")) "}",
           "version version leader quorum contact contact",
           "b runs a release before 0.6.0, so this node refuses its connections; upgrade every member to 0.6.0 first. "
           "If a node already has a later release, install 0.6.0 there, and keep its storage");
    /* A node with 0.6.0 still accepts such a member. */
    expect("{" WELL SERVERS(READY("a"), SEQUENCING("b", "ready"), RUNS("c", "v0.5.0+1f442c2")) "}", "version",
           "c runs v0.5.0+1f442c2, so the cluster must pass through 0.6.0");
    expect("{" WELL SERVERS(RUNS("a", "v0.6.0"), SEQUENCING("b", "ready"), RUNS("c", "v0.10.0")) "}", "", "");
    /* Nothing else is concluded from an old status. */
    expect("{'version':'v0.5.0'," OLD SERVERS(READY("a"), SILENT("b"), SILENT("c")) "}", "version",
           "this node runs v0.5.0, so the cluster must pass through 0.6.0");
}

static void each_wait_outside_has_its_step(void **state)
{
    static const char *const rows[][2] = {
        {"storage_lost", "delete that file"},
        {"awaiting_rejoin", "--raft.auto-rejoin=false"},
        {"cluster_lost", "move its storage directory away"},
        {"not_listed", "--consensus.advertised"},
        {"discovering", "resolve"},
        {"too_few_members", "start the other initial members"},
        {"awaiting_bootstrap", "NAME.joined"},
        {"awaiting_join", "restart this conductor"},
        {"catching_up", "it gets its vote"},
        {"removed", "to add it again"},
        {"other_cluster", "move its storage directory away"},
        {"incompatible_release", "to 0.6.0 first"},
        {"something_new", "look at conductorctl status"},
    };
    char json[512];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        snprintf(json, sizeof json, "{'health_reason':'unsafe_lag','outside':'why','outside_reason':'%s'}", rows[i][0]);
        expect(json, "health member", rows[i][1]);
    }
    expect("{'health_reason':'ok','servers':[]}", "cluster", "NAME.joined");
}

#define SETTING(name, value, matters) "{'name':'" name "','value':'" value "','should_match':" matters "}"
#define ANSWER(settings, secrets) "{'settings':[" settings "],'secret_fingerprints':[" secrets "]}"

/* Of the members a, b and c; NULL: no answer. Returns the texts of the findings, a line for each. */
static const char *compare(const char *a, const char *b, const char *c)
{
    static char lines[4096];
    struct doctor_settings members[] = {{.name = "a", .answer = a != NULL ? parse(a) : NULL, .problem = "unreachable"},
                                        {.name = "b", .answer = b != NULL ? parse(b) : NULL, .problem = "unreachable"},
                                        {.name = "c", .answer = c != NULL ? parse(c) : NULL, .problem = "unreachable"}};
    report.count = 0;
    lines[0] = '\0';
    doctor_check_settings(&report, members, 3);
    for (unsigned i = 0; i < 3; i++)
        cJSON_Delete(members[i].answer);
    assert_int_equal(doctor_worst(&report), DOCTOR_OK);
    for (unsigned i = 0; i < report.count; i++)
        snprintf(lines + strlen(lines), sizeof lines - strlen(lines), "%s\n", report.findings[i].text);
    return lines;
}

static void differing_settings_are_advice(void **state)
{
    static const char one[] = ANSWER(SETTING("x", "1", "true") "," SETTING("id", "a", "false"), "");
    (void)state;
    assert_string_equal(compare(one, ANSWER(SETTING("x", "1", "true") "," SETTING("id", "b", "false"), ""),
                                ANSWER(SETTING("new", "1", "true"), "")),
                        "3 of 3 members were asked, and agree in the settings that matter\n");
    assert_string_equal(compare(one, ANSWER(SETTING("x", "", "true"), ""), one),
                        "the members differ in --x: 1 on a, c; not set on b\n");
    assert_string_equal(compare(NULL, one, NULL), "the settings of a, c were not compared: unreachable\n");
    expect_part(compare("7", "{'settings':[7,{'should_match':true}],'secret_fingerprints':7}", one), "agree");
}

static void secrets_are_compared(void **state)
{
    static const char old[] = ANSWER("", "'01'"), both[] = ANSWER("", "'02','01'"), next[] = ANSWER("", "'02'");
    (void)state;
    assert_null(strstr(compare(old, old, old), "secret"));
    expect_part(compare(old, both, both), "matter\ntwo token secrets are still accepted by b, c\n");
    expect_part(compare(both, old, next),
                "b shares no token secret with c. No command is forwarded between them, not even halt");
    expect_part(compare(old, ANSWER("", ""), NULL), "these do not: b\n");
}

static void advice_has_its_own_label(void **state)
{
    char *text = NULL;
    size_t len;
    (void)state;
    report.count = 0;
    doctor_pass(&report, FINDING_NO_LEADER, "a leads");
    doctor_advise(&report, FINDING_BLOCK_TOO_LARGE, "set a flag", "the chain could stall");
    FILE *out = open_memstream(&text, &len);
    doctor_print_report(out, TERMINAL_NONE, &report);
    fclose(out);
    assert_string_equal(text, "No problem was found.\n"
                              "advice   the chain could stall\n"
                              "         suggestion: set a flag\n"
                              "ok       a leads\n"
                              "0 errors, 0 warnings\n");
    free(text);
    cJSON *json = doctor_finding_to_json(&report.findings[1]);
    assert_string_equal(cJSON_GetStringValue(cJSON_GetObjectItem(json, "severity")), "ok");
    cJSON_Delete(json);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_non_voter_is_named_when_it_would_help),
        cmocka_unit_test(the_feature_level_is_not_assessed_without_a_leader),
        cmocka_unit_test(a_halt_is_named_and_nobody_is_blamed),
        cmocka_unit_test(a_halt_hides_no_other_fault),
        cmocka_unit_test(drained_members_are_named),
        cmocka_unit_test(what_holds_the_chain_is_the_next_step),
        cmocka_unit_test(catching_up_is_no_error_unless_it_makes_no_progress),
        cmocka_unit_test(a_follower_sees_a_stall),
        cmocka_unit_test(a_stall_is_described_with_its_round),
        cmocka_unit_test(the_headline_states_the_impact_and_then_the_cause),
        cmocka_unit_test(a_fork_is_not_blamed_on_l1),
        cmocka_unit_test(the_cause_comes_first),
        cmocka_unit_test(each_wait_outside_has_its_step),
        cmocka_unit_test(a_release_before_0_6_0_is_the_first_finding),
        cmocka_unit_test(differing_settings_are_advice),
        cmocka_unit_test(secrets_are_compared),
        cmocka_unit_test(advice_has_its_own_label),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
