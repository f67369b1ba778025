/* Work for clients in turns: in order, in short pieces, commits apart. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "rpcd/rpc/client_queue.h"
#include "shared/base/clock.h"

#include <string.h>

#define PIECES 200
#define PIECE_NS UINT64_C(100000)

static uv_loop_t loop;
static struct client_queue client_queue;
static unsigned order[PIECES], done, depth, loop_turns;
static uv_prepare_t prepare;

static void on_prepare(uv_prepare_t *handle)
{
    (void)handle;
    loop_turns++;
}

static int setup(void **state)
{
    (void)state;
    done = depth = loop_turns = 0;
    assert_int_equal(uv_loop_init(&loop), 0);
    client_queue_init(&client_queue, &loop);
    uv_prepare_init(&loop, &prepare);
    uv_prepare_start(&prepare, on_prepare);
    return 0;
}

static void close_handle(uv_handle_t *handle, void *arg)
{
    (void)arg;
    uv_close(handle, NULL);
}

static int teardown(void **state)
{
    (void)state;
    uv_walk(&loop, close_handle, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    return uv_loop_close(&loop);
}

static void work(void *ctx)
{
    uint64_t until_ns = clock_mono_ns() + PIECE_NS;
    assert_int_equal(depth++, 0);
    while (clock_mono_ns() < until_ns)
        ;
    order[done++] = *(unsigned *)ctx;
    depth--;
}

static void test_a_line(void **state)
{
    unsigned numbers[PIECES];
    (void)state;
    for (unsigned i = 0; i < PIECES; i++) {
        numbers[i] = i;
        client_queue_add(&client_queue, CLIENT_QUEUE_OTHERS, work, &numbers[i]);
    }
    /* The first at once, no more than the time for one turn allows, the others one turn after the other. */
    assert_in_range(done, 1, CLIENT_QUEUE_BUDGET_US * 1000 / PIECE_NS + 1);
    while (done < PIECES)
        uv_run(&loop, UV_RUN_ONCE); /* does not sleep while somebody waits */
    assert_true(loop_turns >= PIECES / (CLIENT_QUEUE_BUDGET_US * 1000 / PIECE_NS + 1) - 1);
    for (unsigned i = 0; i < PIECES; i++)
        assert_int_equal(order[i], i);
}

static void test_commits_go_first(void **state)
{
    unsigned other = 1, commit = 2;
    (void)state;
    for (unsigned i = 0; i < 50; i++)
        client_queue_add(&client_queue, CLIENT_QUEUE_OTHERS, work, &other);
    unsigned before = done;
    client_queue_add(&client_queue, CLIENT_QUEUE_COMMITS, work, &commit);
    assert_int_equal(done, before + 1);
    assert_int_equal(order[before], commit);
    while (done < 51)
        uv_run(&loop, UV_RUN_ONCE);
}

/* As a pipelined request, which arrives while the one before it is answered. */
static void take_next(void *ctx)
{
    unsigned *left = ctx;
    assert_int_equal(depth++, 0);
    if (--*left > 0)
        client_queue_add(&client_queue, CLIENT_QUEUE_OTHERS, take_next, left);
    depth--;
}

static void test_work_is_never_nested(void **state)
{
    unsigned left = 100000;
    (void)state;
    client_queue_add(&client_queue, CLIENT_QUEUE_OTHERS, take_next, &left);
    while (left > 0)
        uv_run(&loop, UV_RUN_ONCE);
    assert_true(loop_turns > 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_line, setup, teardown),
        cmocka_unit_test_setup_teardown(test_commits_go_first, setup, teardown),
        cmocka_unit_test_setup_teardown(test_work_is_never_nested, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
