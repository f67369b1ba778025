/* When a real op-conductor-rpcd tells a client that its commit has failed. */
#include "fixture.h"
#include "http_helper.h"

#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "tests/unit/testing.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PAUSE_MS 240 /* a little less than the real one */

static struct fixture f;

static int setup(void **state)
{
    (void)state;
    fixture_start(&f);
    return 0;
}

static int setup_with_tokens(void **state)
{
    static const uint8_t secret[JWT_SECRET_BYTES] = {1};
    (void)state;
    fixture_start_with_secret(&f, secret);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    return fixture_stop(&f);
}

static void simulate_commit_result(int commit_rc, bool kills_node_on_refusal)
{
    pthread_mutex_lock(&f.lock);
    f.commit_rc = commit_rc;
    f.body_sup.kills_node_on_refusal = kills_node_on_refusal;
    pthread_mutex_unlock(&f.lock);
    fixture_publish_supervisor(&f);
}

static void simulate_client(bool hangs, bool fails)
{
    pthread_mutex_lock(&f.lock);
    f.upstream_hangs = hangs;
    f.upstream_fails = fails;
    pthread_mutex_unlock(&f.lock);
}

static uint64_t end_request(void)
{
    pthread_mutex_lock(&f.lock);
    const uint64_t id = f.end_request;
    pthread_mutex_unlock(&f.lock);
    return id;
}

static void send_commit(int fd, uint64_t number)
{
    char request[4096];
    size_t len;
    char *body = fixture_commit_body(number, 1, &len);
    snprintf(request, sizeof request,
             "POST / HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: %zu\r\n\r\n%s", len,
             body);
    helper_send_text(fd, request);
    free(body);
}

static void expect_answer(int fd, const char *part)
{
    struct http_answer a = helper_read(fd, 0);
    assert_int_equal(a.status, 200);
    if (strstr(a.body, part) == NULL)
        fail_msg("no '%s' in %s", part, a.body);
    helper_free(&a);
}

/* Returns the connection. */
static int send_until_held(void (*send_request)(int fd, uint64_t number), uint64_t number)
{
    const uint64_t before = end_request(), limit_ms = clock_mono_ms() + 20000;
    struct pollfd p = {.fd = helper_connect(f.rpc_port), .events = POLLIN};
    send_request(p.fd, number);
    while (end_request() == before) {
        assert_true(clock_mono_ms() < limit_ms);
        assert_int_equal(poll(&p, 1, 2), 0);
    }
    assert_int_equal(poll(&p, 1, 100), 0);
    return p.fd;
}

static void report_the_exit(void)
{
    pthread_mutex_lock(&f.lock);
    const int rc = chan_send(f.sup, MSG_ADMIN_RESULT, f.end_request, &(struct msg_admin_result){0}, -1);
    pthread_mutex_unlock(&f.lock);
    assert_int_equal(rc, 0);
}

static void test_the_refusal_waits_for_the_supervisor(void **state)
{
    (void)state;
    simulate_commit_result(OC_ECONFLICT, true);
    simulate_client(true, false);
    int fd = send_until_held(send_commit, 7);
    report_the_exit();
    expect_answer(fd, "the block conflicts");
    close(fd);
    /* Usually the caller is gone by then. */
    fixture_set_raft(&f, RAFT_ROLE_FOLLOWER, false, "seq-1");
    simulate_client(false, true); /* an error does not show that the client is outside a commit */
    close(send_until_held(send_commit, 8));
    report_the_exit();
    simulate_commit_result(0, false);
    fd = helper_connect(f.rpc_port);
    send_commit(fd, 9);
    expect_answer(fd, "not the leader");
    close(fd);
}

static void test_refusals_that_kill_no_client(void **state)
{
    static const struct {
        int commit_rc;
        bool kills_node_on_refusal;
        const char *answer;
    } rows[] = {{0, true, "\"result\":null"}, {OC_EGAP, true, "failed to apply"}, {OC_ECONFLICT, false, "conflicts"}};
    int fd = helper_connect(f.rpc_port);
    (void)state;
    simulate_client(true, false);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        simulate_commit_result(rows[i].commit_rc, rows[i].kills_node_on_refusal);
        send_commit(fd, 7 + i);
        expect_answer(fd, rows[i].answer);
    }
    assert_int_equal(end_request(), 0);
    close(fd);
}

static void test_a_client_that_answers_is_not_the_caller(void **state)
{
    int fd = helper_connect(f.rpc_port);
    (void)state;
    simulate_commit_result(OC_ECONFLICT, true);
    send_commit(fd, 7);
    expect_answer(fd, "conflicts");
    assert_int_equal(end_request(), 0);
    close(fd);
}

/* The token identifies the client only if rpcd has a secret. */
static void send_unreadable(int fd, uint64_t id)
{
    char body[128], request[512];
    const int len = snprintf(
        body, sizeof body,
        "{\"jsonrpc\":\"2.0\",\"id\":%u,\"method\":\"conductor_commitUnsafePayload\",\"params\":[{}]}", (unsigned)id);
    snprintf(request, sizeof request,
             "POST / HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer " FIXTURE_NODE_TOKEN
             "\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s",
             len, body);
    helper_send_text(fd, request);
}

static void test_a_client_is_killed_for_its_own_unreadable_commit(void **state)
{
    (void)state;
    simulate_commit_result(0, true);
    int fd = send_until_held(send_unreadable, 1);
    report_the_exit();
    expect_answer(fd, "-32602");
    close(fd);
}

static void test_an_unreadable_commit_of_an_unknown_caller_kills_no_client(void **state)
{
    int fd = helper_connect(f.rpc_port);
    (void)state;
    simulate_commit_result(0, true);
    simulate_client(true, false);
    send_unreadable(fd, 1);
    expect_answer(fd, "-32602");
    assert_int_equal(end_request(), 0);
    close(fd);
}

static uint64_t refuse_ms(int fd, uint64_t number)
{
    const uint64_t begun_ms = clock_mono_ms();
    send_commit(fd, number);
    expect_answer(fd, "conflicts");
    return clock_mono_ms() - begun_ms;
}

/* A busy machine may delay a repeat, which then does not count, or an answer. So these look for a pattern. */
static void test_only_a_commit_that_comes_back_at_once_is_slowed_down(void **state)
{
    int fd = helper_connect(f.rpc_port);
    unsigned slow = 0;
    (void)state;
    simulate_commit_result(OC_ECONFLICT, false);
    for (unsigned i = 0; i < 500 && slow < 3; i++)
        slow = refuse_ms(fd, 7) >= PAUSE_MS ? slow + 1 : 0;
    assert_int_equal(slow, 3);
    slow = 0;
    for (unsigned i = 0; i < 16; i++) { /* at op-node's pace */
        usleep(40000);
        slow += refuse_ms(fd, 7) >= PAUSE_MS;
    }
    assert_in_range(slow, 0, 4);
    slow = 0;
    for (unsigned i = 0; i < 16; i++)
        slow += refuse_ms(fd, 8 + i) >= PAUSE_MS;
    assert_in_range(slow, 0, 4);
    close(fd);
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(test_the_refusal_waits_for_the_supervisor),
        T(test_refusals_that_kill_no_client),
        T(test_a_client_that_answers_is_not_the_caller),
        cmocka_unit_test_setup_teardown(test_a_client_is_killed_for_its_own_unreadable_commit, setup_with_tokens,
                                        teardown),
        T(test_an_unreadable_commit_of_an_unknown_caller_kills_no_client),
        T(test_only_a_commit_that_comes_back_at_once_is_slowed_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
