/* A member whose stall measurement stall_test.c drives, and the steps that its cases share. */
#ifndef OC_TESTS_UNIT_SUPERVISOR_CONDUCTOR_STALL_FIXTURE_H
#define OC_TESTS_UNIT_SUPERVISOR_CONDUCTOR_STALL_FIXTURE_H

#include "supervisor/conductor/incident/stall.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define WALL_S INT64_C(1800000000) /* at the monotonic time 0 */

static struct stall s;
static struct stall_input in;
static struct head_runs runs;
static uint64_t log_index, head;
static struct stall_result last;
static unsigned counts[STALL_ENDED_BY_HALT + 1];
static int64_t clock_error_ms, whole_ms;

static void note(struct stall_result result)
{
    counts[result.news]++;
    if (result.news != STALL_NO_NEWS)
        last = result;
}

static void update(void)
{
    in.wall_ms = WALL_S * 1000 + in.now_ms + clock_error_ms;
    for (const struct head_run *run = runs.at; run < runs.at + HEAD_RUNS_MAX; run++) {
        if (!stall_is_news(&s, run))
            continue;
        note(stall_follow_run(&s, &in, run));
        whole_ms += s.whole_length_ms;
    }
    note(stall_update(&s, &in));
}

/* Consensus applies an entry, whose block is `age_s` old. The supervisor does not look yet. */
static void apply(enum head_source source, uint64_t number, int64_t age_s)
{
    struct head_run change = {.source = source, .term = in.term - (source == HEAD_SOURCE_OLD ? 1 : 0)};
    change.first_index = change.last_index = ++log_index;
    change.first_ms = change.last_ms = (uint64_t)in.now_ms;
    change.first_number = change.last.number = head = number;
    if (source != HEAD_SOURCE_MOVE)
        change.first_timestamp = change.last_timestamp = (uint64_t)(WALL_S + in.now_ms / 1000 - age_s);
    head_runs_add(&runs, &change, 1000);
}

static void run_ms(int64_t ms)
{
    for (; ms > 0; ms -= 100) {
        in.now_ms += 100;
        update();
    }
}

static void set_head(uint64_t number)
{
    apply(number < head ? HEAD_SOURCE_MOVE : HEAD_SOURCE_LEADER, number, 0);
    update();
}

static void commit(void)
{
    apply(HEAD_SOURCE_OWN, head + 1, 0);
    update();
}

static void lose_leader(enum election_cause cause, enum leader_reason reason)
{
    in.knows_leader = in.is_elected = in.is_leader = false;
    in.leader = (struct cause){0};
    in.election = (struct cause){"a", cause, {.reason = reason}};
    update();
}

static void be_elected(void)
{
    in.term++;
    in.knows_leader = in.is_elected = true;
    in.lacks_quorum = false;
    in.leader = (struct cause){.leader = "b"};
}

/* This node, b, wins the election, and applies its log up to a block that is `age_s` old. */
static void win_with(uint64_t number, int64_t age_s)
{
    be_elected();
    if (number != head) {
        apply(HEAD_SOURCE_OLD, number, age_s);
        update();
    }
    in.is_leader = true;
    update();
}

static void win(uint64_t number)
{
    win_with(number, 0);
}

static int start(void **state)
{
    (void)state;
    s = (struct stall){0};
    runs = (struct head_runs){0};
    in = (struct stall_input){
        .now_ms = 5000, .block_time_ms = 1000, .is_wall_confirmed = true, .is_consensus_up = true, .term = 2};
    head = 0;
    clock_error_ms = whole_ms = 0;
    memset(counts, 0, sizeof counts);
    update();
    return 0;
}

/* This node follows a, which has just committed block 10. */
static int follow(void **state)
{
    (void)start(state);
    in.knows_leader = true;
    in.leader = (struct cause){.leader = "a"};
    for (uint64_t number = 8; number <= 10; number++) {
        run_ms(1000);
        set_head(number);
    }
    return 0;
}

static void expect_end(int64_t length_ms, const char *text)
{
    char cause[CAUSE_TEXT_SIZE];
    assert_int_equal(counts[STALL_ENDED_BY_BLOCK], 1);
    assert_int_equal(last.length_ms, length_ms);
    cause_describe(&last.gap.cause, cause);
    assert_non_null(strstr(cause, text));
}

#endif
