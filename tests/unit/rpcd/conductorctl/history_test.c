/* The lines and the verdict of conductorctl history, and the times that --since takes. */
#include "rpcd/conductorctl/history/review.h"
#include "rpcd/conductorctl/since.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#define NOW_MS 100000

struct outcome {
    cJSON *events;
    struct history_lines lines;
    struct review review;
};

static const struct member_records WHOLE[] = {{.node = "a", .is_first_start = true},
                                              {.node = "b", .is_first_start = true},
                                              {.node = "c", .is_first_start = true}};

/* `text` is JSON with single quotes. */
static struct outcome review_events(const char *text, const struct member_records members[3], uint64_t since_ms)
{
    static const struct conductor_status running;
    struct outcome o = {0};
    char *json = strdup(text);
    assert_non_null(json);
    for (char *at = json; (at = strchr(at, '\'')) != NULL;)
        *at = '"';
    o.events = cJSON_Parse(json);
    free(json);
    assert_non_null(o.events);
    assert_true(history_make_lines(o.events, &running, NOW_MS, &o.lines));
    review_make(&(struct review_input){&o.lines, members, 3, since_ms, .knows_members = true}, &o.review);
    return o;
}

static void release(struct outcome *o)
{
    free(o->lines.at);
    cJSON_Delete(o->events);
}

#define CHANGE(time, from, to, gap_us)                                                                                 \
    "{'kind':'sequencer_change','time_ms':" #time ",'subject':'" from "','node':'" to "','duration_us':" #gap_us       \
    ",'head':{'number':9},'count':10,'detail':'transfer'}"
#define STALL(time, node, subject, cause)                                                                              \
    "{'kind':'stall','time_ms':" #time ",'node':'" node "','subject':'" subject "','duration_us':9000000"              \
    ",'head':{'number':9},'detail':'" cause "','why':'" cause "','what':'stalled: " cause "'}"
#define REWIND(time, node, subject)                                                                                    \
    "{'kind':'unsafe_head','time_ms':" #time ",'node':'" node "','subject':'" subject "','count':5"                    \
    ",'blocks':{'first':5,'last':7}}"
#define ORDER(time, node, subject, index)                                                                              \
    "{'kind':'order','time_ms':" #time ",'node':'" node "','subject':'" subject "','count':" #index "}"

static void each_period_gets_its_verdict(void **state)
{
    static const struct {
        const char *events;
        size_t line_count;
        enum review_verdict verdict;
        const char *text;
    } cases[] = {
        {"[]", 0, REVIEW_HARMLESS, "no change of sequencer, no stall, no halt and no sign of a hole"},
        {"[" CHANGE(20000, "a", "b", 1000000) "]", 1, REVIEW_HARMLESS, "1 change of sequencer, no stall"},
        {"[" STALL(20000, "b", "ended", "x") "," CHANGE(20000, "a", "b", 9000000) "]", 1, REVIEW_INTERRUPTED,
         "1 change of sequencer, 1 stall (9.0 s)"},
        /* This stall ended before the period, and that one began before it. */
        {"[" STALL(9999, "b", "ended", "x") "]", 1, REVIEW_HARMLESS, "no stall"},
        {"[" STALL(10001, "b", "ended", "x") "]", 1, REVIEW_INTERRUPTED, "1 stall"},
        {"[{'kind':'stall','subject':'repeated','time_ms':20000,'repeats':12,'blocks':{'first':3,'last':30}}]", 1,
         REVIEW_INTERRUPTED, "12 stalls"},
        {"[{'kind':'hole','time_ms':20000,'count':4,'blocks':{'first':4}},"
         "{'kind':'hole_end','time_ms':30000,'count':4,'blocks':{'first':4,'last':8}}]",
         1, REVIEW_INTERRUPTED, "probably 1 hole"},
        {"[" REWIND(20000, "a", "withdrawn") "]", 1, REVIEW_HARMLESS, "No block was lost"},
        {"[" REWIND(20000, "a", "rewound") "," REWIND(90000, "b", "rewound") "]", 1, REVIEW_BLOCKS_LOST,
         "lost 3 blocks"},
        {"[" REWIND(20000, "a", "rewound") "," REWIND(20001, "b", "rewound") "," REWIND(
             30000, "b", "rewound") "," REWIND(30001, "a", "rewound") "]",
         2, REVIEW_BLOCKS_LOST, "lost 6 blocks"},
        {"[" ORDER(20000, "a", "halt", 7) "," ORDER(25000, "a", "resume", 8) "," ORDER(90000, "b", "halt", 7) "," ORDER(
             90000, "b", "resume", 8) "]",
         1, REVIEW_INTERRUPTED, "1 halt (5.0 s)"},
        {"[{'kind':'operator','subject':'conductor_acceptLoss','time_ms':20000}]", 1, REVIEW_UNKNOWN,
         "can lose blocks without a record"},
        {"[" ORDER(20000, "a", "in_charge", 7) "]", 1, REVIEW_UNKNOWN, "while the Go op-conductor is in charge"},
        /* The member "gone" was removed, and "c" has no record of how it followed "b". */
        {"[" CHANGE(20000, "gone", "b", 1000000) "]", 1, REVIEW_UNKNOWN, "incomplete"},
        {"[" CHANGE(20000, "a", "b", 1000000) "," CHANGE(30000, "c", "a", 1000000) "]", 2, REVIEW_UNKNOWN,
         "incomplete"},
        /* The sequencer "b" has crashed before it recorded the end of a stall, whereas "c" was only cut off. */
        {"[" CHANGE(20000, "a", "b", 1000000) "," STALL(50000, "b", "ongoing", "x") "]", 2, REVIEW_INTERRUPTED,
         "1 stall"},
        {"[" CHANGE(20000, "a", "b", 1000000) "," STALL(50000, "c", "ongoing", "x") "]", 1, REVIEW_HARMLESS,
         "no stall"},
        /* "b" has restarted, and continues its own blocks. */
        {"[" CHANGE(20000, "a", "b", 1000000) "," CHANGE(30000, "", "b", 1000000) "]", 1, REVIEW_HARMLESS, "1 change"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct outcome o = review_events(cases[i].events, WHOLE, 10000);
        if (o.lines.count != cases[i].line_count || o.review.verdict != cases[i].verdict ||
            strstr(o.review.text, cases[i].text) == NULL)
            fail_msg("case %zu has %zu lines: %s", i, o.lines.count, o.review.text);
        release(&o);
    }
}

static void a_stall_takes_its_cause_from_any_member(void **state)
{
    struct outcome o = review_events(
        "[" STALL(15000, "c", "ongoing", "quorum_lost") "," STALL(20000, "a", "ended", "leader_late") "]", WHOLE, 0);
    (void)state;
    assert_int_equal(o.lines.count, 1);
    assert_string_equal(o.lines.at[0].cause, "quorum_lost");
    assert_string_equal(cJSON_GetStringValue(cJSON_GetObjectItem(o.events->child, "what")), "stalled: quorum_lost");
    release(&o);
}

static void missing_records_prevent_a_clean_verdict(void **state)
{
    static const struct {
        struct member_records third;
        unsigned missing_count;
        enum review_verdict verdict;
    } cases[] = {
        {{.node = "c", .problem = "could not be reached"}, 1, REVIEW_UNKNOWN},
        {{.node = "c", .problem = "could not be reached", .is_replica = true}, 1, REVIEW_HARMLESS},
        {{.node = "c", .begin_ms = 10001}, 1, REVIEW_UNKNOWN},
        {{.node = "c", .begin_ms = 9999}, 0, REVIEW_HARMLESS},
        {{.node = "c", .begin_ms = 10001, .is_first_start = true}, 0, REVIEW_HARMLESS},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct member_records members[] = {WHOLE[0], WHOLE[1], cases[i].third};
        struct outcome o = review_events("[]", members, 10000);
        assert_int_equal(o.review.missing_count, cases[i].missing_count);
        assert_int_equal(o.review.verdict, cases[i].verdict);
        release(&o);
    }
}

static void since_takes_ages_and_dates(void **state)
{
    const uint64_t noon_s = 1799150400; /* 2027-01-05 12:00 UTC */
    static const struct {
        const char *text;
        uint64_t age_s;
    } good[] = {
        {"90s", 90},
        {"12h", 43200},
        {"1h30m", 5400},
        {"2w1d", 1296000},
        {"2027-01-05", 50400},
        {"2027-01-05 13:30", 1800},
        {"2027-01-05 13:59:58.123", 2},
        {"2027-01-05T11:00:00Z", 3600},
        {"2027-01-05T06:00-05:00", 3600},
        {"2027-01-05 11:00:00 UTC", 3600},
        {"2027-01-05 13:00:00 EET", 3600},
    };
    static const char *const bad[] = {"",        "20",         "h",          "12 h",        "-1h",
                                      "1m1h",    "1.5h",       "27-01-05",   "2026-02-30",  "2027-01-05 25:00",
                                      "2027-01", "2027-01-06", "1969-01-01", "2027-01-05x", "99999999999999999999d"};
    uint64_t since_ms;
    (void)state;
    assert_int_equal(setenv("TZ", "EET-2", 1), 0);
    tzset();
    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
        assert_null(since_parse(good[i].text, noon_s * 1000, &since_ms));
        assert_int_equal(since_ms, (noon_s - good[i].age_s) * 1000);
    }
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        if (since_parse(bad[i], noon_s * 1000, &since_ms) == NULL)
            fail_msg("'%s' was accepted", bad[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_period_gets_its_verdict),
        cmocka_unit_test(a_stall_takes_its_cause_from_any_member),
        cmocka_unit_test(missing_records_prevent_a_clean_verdict),
        cmocka_unit_test(since_takes_ages_and_dates),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
