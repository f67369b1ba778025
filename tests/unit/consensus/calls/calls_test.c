/* Both sides of a call, with a wire between them that the test controls. */
#include "consensus/calls/calls.h"
#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "tests/unit/shared/testing.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#define CALLER 1
#define MEMBER 2
#define WIRE_MAX 256
#define REQUEST (const uint8_t *)"ask", 3

static struct side {
    struct calls calls;
    struct {
        struct frame_call frame;
        uint8_t bytes[FRAME_SMALL_MAX_BYTES];
    } wire[WIRE_MAX]; /* what it has sent */
    unsigned sent;
    bool is_deaf; /* what is sent to it waits */
} caller, member;

static struct {
    uint64_t now_ms, random, tickets[2 * CALLS_INCOMING_MAX];
    unsigned served, finished, outcomes[CALL_OUTCOME_COUNT], loses_one_in;
    size_t answer_bytes, most_on_wire;
    bool lacks_rpcd;
    int fds;
} t;

static uint8_t byte_at(size_t i)
{
    return (uint8_t)(i * 7 + i / 251);
}

static void on_send(void *ctx, uint64_t to, const struct frame_call *f)
{
    struct side *s = ctx;
    (void)to;
    if (t.loses_one_in > 0 && next_random(&t.random) % t.loses_one_in == 0)
        return;
    assert_true(s->sent < WIRE_MAX);
    s->wire[s->sent].frame = *f;
    s->wire[s->sent].frame.bytes = s->wire[s->sent].bytes;
    if (f->len > 0)
        memcpy(s->wire[s->sent].bytes, f->bytes, f->len);
    s->sent++;
}

static void on_finish(void *ctx, uint64_t request_id, enum call_outcome outcome, int fd)
{
    uint64_t bytes = 0;
    (void)ctx;
    assert_int_equal(request_id, 9);
    t.finished++;
    t.outcomes[outcome]++;
    assert_int_equal(fd >= 0, outcome == CALL_ANSWERED);
    if (fd < 0)
        return;
    assert_int_equal(fd_check_sealed(fd, FD_SEALS_FINAL, &bytes), 0);
    assert_int_equal(bytes, t.answer_bytes);
    uint8_t *got = malloc(bytes);
    assert_int_equal(fd_pread_all(fd, got, bytes, 0), 0);
    size_t same = 0;
    while (same < bytes && got[same] == byte_at(same))
        same++;
    free(got);
    assert_int_equal(same, bytes);
}

static bool on_serve(void *ctx, uint64_t ticket, uint64_t from, const uint8_t *request, size_t len)
{
    (void)ctx;
    (void)from;
    assert_true(len == 3 && memcmp(request, "ask", 3) == 0);
    if (!t.lacks_rpcd)
        t.tickets[t.served++] = ticket;
    return !t.lacks_rpcd;
}

static void answer(uint64_t ticket, size_t bytes)
{
    uint8_t *data = malloc(bytes + 1);
    int fd = fd_make_memfd("answer", 0);
    for (size_t i = 0; i < bytes; i++)
        data[i] = byte_at(i);
    assert_true(fd_write_all(fd, data, bytes) == 0 && fd_seal(fd, FD_SEALS_FINAL) == 0);
    free(data);
    t.answer_bytes = bytes;
    calls_answer(&member.calls, ticket, fd);
}

static void deliver(struct side *from, uint64_t from_id, struct side *to)
{
    size_t bytes = 0;
    if (to->is_deaf)
        return;
    for (unsigned i = 0; i < from->sent; i++) {
        bytes += from->wire[i].frame.len;
        assert_int_equal(calls_on_frame(&to->calls, from_id, &from->wire[i].frame, t.now_ms), 0);
    }
    t.most_on_wire = bytes > t.most_on_wire ? bytes : t.most_on_wire;
    from->sent = 0;
}

/* One round trip takes 1 ms. */
static void run_for(uint64_t ms)
{
    for (const uint64_t end = t.now_ms + ms; t.now_ms < end; t.now_ms++) {
        if (!caller.is_deaf)
            (void)calls_tick(&caller.calls, t.now_ms);
        deliver(&caller, CALLER, &member);
        if (!member.is_deaf)
            (void)calls_tick(&member.calls, t.now_ms);
        deliver(&member, MEMBER, &caller);
    }
}

static void ask(void)
{
    calls_start(&caller.calls, 9, MEMBER, REQUEST, t.now_ms);
}

static int setup(void **state)
{
    (void)state;
    memset(&t, 0, sizeof t);
    t.fds = count_open_fds();
    caller.calls = (struct calls){.io = {&caller, on_send, on_finish, on_serve}};
    member.calls = (struct calls){.io = {&member, on_send, on_finish, on_serve}};
    caller.sent = member.sent = 0;
    caller.is_deaf = member.is_deaf = false;
    return 0;
}

/* Whatever has happened, nothing is left after the longest call. */
static int teardown(void **state)
{
    (void)state;
    caller.is_deaf = member.is_deaf = false;
    run_for(CALL_LONGEST_MS + 1);
    assert_int_equal(calls_tick(&caller.calls, t.now_ms), UINT64_MAX);
    assert_int_equal(calls_tick(&member.calls, t.now_ms), UINT64_MAX);
    assert_int_equal(count_open_fds(), t.fds);
    return 0;
}

static void answers_of_all_sizes_arrive(void **state)
{
    static const size_t sizes[] = {1, FRAME_SMALL_MAX_BYTES, FRAME_SMALL_MAX_BYTES + 1,
                                   FRAME_SMALL_MAX_BYTES + CALLS_WINDOW_BYTES, CALL_ANSWER_MAX_BYTES};
    (void)state;
    for (unsigned i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        ask();
        run_for(2);
        assert_int_equal(t.served, i + 1);
        answer(t.tickets[i], sizes[i]);
        run_for(2 + sizes[i] / CALLS_WINDOW_BYTES + 1);
        assert_int_equal(t.outcomes[CALL_ANSWERED], i + 1);
        assert_null(member.calls.incoming);
    }
}

static void large_answers_take_turns(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 8; i++)
        ask();
    run_for(2);
    for (unsigned i = 0; i < 8; i++)
        answer(t.tickets[i], 300000);
    run_for(1); /* the first pieces */
    t.most_on_wire = 0;
    run_for(100);
    assert_int_equal(t.outcomes[CALL_ANSWERED], 8);
    assert_int_equal(t.most_on_wire, CALLS_WINDOW_BYTES);
}

static void a_slow_method_is_waited_for_but_not_for_ever(void **state)
{
    (void)state;
    ask();
    ask();
    run_for(25000);
    assert_int_equal(t.finished, 0);
    answer(t.tickets[0], 10);
    run_for(CALL_LONGEST_MS - 25000 + 1);
    assert_true(t.outcomes[CALL_ANSWERED] == 1 && t.outcomes[CALL_LOST] == 1);
    answer(t.tickets[1], 10);
}

static void a_suspended_member_executes_no_stale_call(void **state)
{
    (void)state;
    for (unsigned rounds = 0; rounds < 2; rounds++) { /* it hangs before OPEN, and between READY and ASK */
        ask();
        run_for(rounds);
        member.is_deaf = true;
        run_for(CALLS_SILENCE_MS + 1);
        assert_int_equal(t.outcomes[rounds == 0 ? CALL_UNREACHABLE : CALL_LOST], 1);
        run_for(CALLS_FORGET_MS);
        member.is_deaf = false;
        run_for(10);
        assert_int_equal(t.served, 0);
    }
}

static void a_suspended_caller_sends_no_stale_request(void **state)
{
    (void)state;
    ask();
    caller.is_deaf = true;
    run_for(CALLS_SILENCE_MS);
    caller.is_deaf = false;
    deliver(&member, MEMBER, &caller);
    run_for(10);
    assert_true(t.served == 0 && t.outcomes[CALL_UNREACHABLE] == 1);
}

static void a_restart_is_noticed_at_the_next_poll(void **state)
{
    (void)state;
    ask();
    run_for(2);
    calls_drop_all(&member.calls);
    member.sent = 0;
    run_for(CALLS_POLL_MS);
    assert_true(t.served == 1 && t.outcomes[CALL_LOST] == 1);
}

static void a_member_without_rpcd_says_so(void **state)
{
    (void)state;
    t.lacks_rpcd = true;
    ask();
    run_for(2);
    assert_int_equal(t.outcomes[CALL_NO_RPCD], 1);
}

static void unusable_answers_of_rpcd_end_the_call(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4; i++)
        ask();
    run_for(2);
    answer(t.tickets[0], 0);
    answer(t.tickets[1], CALL_ANSWER_MAX_BYTES + 1);
    calls_answer(&member.calls, t.tickets[2], -1);
    calls_answer(&member.calls, t.tickets[3], fd_make_memfd("not sealed", 10));
    run_for(1);
    assert_int_equal(t.outcomes[CALL_LOST], 4);
}

static void calls_under_way_are_limited(void **state)
{
    (void)state;
    for (unsigned i = 0; i <= CALLS_IN_FLIGHT_MAX; i++)
        ask();
    assert_int_equal(t.outcomes[CALL_BUSY], 1);
    run_for(2);
    /* An abandoned call keeps its slot while rpcd is executing it. */
    calls_drop_all(&caller.calls);
    ask();
    run_for(2);
    assert_true(t.outcomes[CALL_BUSY] == 2 && t.served == CALLS_IN_FLIGHT_MAX);
    answer(t.tickets[0], 1);
    ask();
    run_for(2);
    assert_int_equal(t.served, CALLS_IN_FLIGHT_MAX + 1);
    member.sent = 0;
    for (unsigned i = 0; i <= CALLS_INCOMING_MAX - CALLS_IN_FLIGHT_MAX; i++)
        assert_int_equal(
            calls_on_frame(&member.calls, 100 + i, &(struct frame_call){.step = CALL_STEP_OPEN, .id = 999}, t.now_ms),
            0);
    assert_int_equal(member.wire[member.sent - 2].frame.step, CALL_STEP_READY);
    assert_int_equal(member.wire[member.sent - 1].frame.failure, CALL_FAILURE_BUSY);
}

static void lost_frames_never_run_a_call_twice(void **state)
{
    (void)state;
    t.loses_one_in = 8;
    for (unsigned i = 0; i < 100; i++) {
        const unsigned silent = t.outcomes[CALL_UNREACHABLE];
        t.served = 0;
        ask();
        for (bool is_answered = false; t.finished == i; run_for(10))
            if (t.served > 0 && !is_answered) {
                answer(t.tickets[0], 50000);
                is_answered = true;
            }
        run_for(CALLS_FORGET_MS);
        assert_true(t.served <= (t.outcomes[CALL_UNREACHABLE] > silent ? 0 : 1));
    }
    assert_true(t.outcomes[CALL_ANSWERED] > 70 && t.finished == 100);
}

static void frames_that_contradict_a_call_are_refused(void **state)
{
    struct frame_call f = {.step = CALL_STEP_PIECE, .id = 1, .total = 1, .bytes = (const uint8_t *)"ask", .len = 1};
    (void)state;
    ask();
    assert_int_equal(calls_on_frame(&caller.calls, MEMBER + 1, &f, t.now_ms), 0); /* not its call */
    assert_int_equal(t.finished, 0);
    assert_int_equal(calls_on_frame(&caller.calls, MEMBER, &f, t.now_ms), OC_EPROTO); /* nothing was asked yet */
    ask();
    run_for(2);
    f = (struct frame_call){.step = CALL_STEP_ASK, .id = 2, .bytes = (const uint8_t *)"ask", .len = 3};
    assert_int_equal(calls_on_frame(&member.calls, CALLER, &f, t.now_ms), OC_EPROTO);
    f = (struct frame_call){.step = CALL_STEP_MORE, .id = 2};
    assert_int_equal(calls_on_frame(&member.calls, CALLER, &f, t.now_ms), OC_EPROTO);
    f = (struct frame_call){.step = CALL_STEP_WORKING, .id = 2, .total = 10};
    assert_int_equal(calls_on_frame(&caller.calls, MEMBER, &f, t.now_ms), 0);
    f.total = 11;
    assert_int_equal(calls_on_frame(&caller.calls, MEMBER, &f, t.now_ms), OC_EPROTO);
    assert_true(t.served == 1 && t.finished == 2 && t.outcomes[CALL_ANSWERED] == 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(answers_of_all_sizes_arrive),
        TEST(large_answers_take_turns),
        TEST(a_slow_method_is_waited_for_but_not_for_ever),
        TEST(a_suspended_member_executes_no_stale_call),
        TEST(a_suspended_caller_sends_no_stale_request),
        TEST(a_restart_is_noticed_at_the_next_poll),
        TEST(a_member_without_rpcd_says_so),
        TEST(unusable_answers_of_rpcd_end_the_call),
        TEST(calls_under_way_are_limited),
        TEST(lost_frames_never_run_a_call_twice),
        TEST(frames_that_contradict_a_call_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
