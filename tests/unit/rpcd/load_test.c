/* Clients that ask for much: a commit is served between two pieces of their work. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fixture.h"
#include "http_helper.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define CLIENTS 8
#define TRIES 4
/* With one more a batch is full. */
#define CALLS 999

static struct fixture f;

static int setup(void **state)
{
    (void)state;
    fixture_start(&f);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    return fixture_stop(&f);
}

static char *repeat(const char *before, const char *piece, const char *after)
{
    size_t piece_len = strlen(piece);
    char *const text = malloc(strlen(before) + CALLS * piece_len + strlen(after) + 1), *p = stpcpy(text, before);
    for (int i = 0; i < CALLS; i++)
        p = stpcpy(p, piece);
    (void)stpcpy(p, after);
    return text;
}

static void send_batch(int fd, const char *method)
{
    char piece[128], head[128];
    snprintf(piece, sizeof piece, "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"%s\"},", method);
    char *body = repeat("[", piece, "0]");
    snprintf(head, sizeof head,
             "POST / HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: %zu\r\n\r\n",
             strlen(body));
    helper_send_text(fd, head);
    helper_send_text(fd, body);
    free(body);
}

static void commit(uint64_t number)
{
    size_t len;
    char *body = fixture_commit_body(number, 5000, &len);
    struct http_answer a = helper_post(f.rpc_port, "/", "application/json", body, len);
    assert_non_null(strstr(a.body, "\"result\":null"));
    helper_free(&a);
    free(body);
}

/* How many answers have arrived so far. */
static unsigned count_answers(int fd)
{
    static char buf[8 << 20];
    ssize_t n = recv(fd, buf, sizeof buf - 1, MSG_DONTWAIT | MSG_PEEK);
    unsigned count = 0;
    buf[n > 0 ? n : 0] = '\0';
    for (const char *at = buf; (at = strstr(at, "HTTP/1.1 200")) != NULL; at++)
        count++;
    return count;
}

/* Answers go on arriving while this process stands still, which can only raise a count. So it gets a few tries. */
static unsigned count_again_above(unsigned limit, unsigned (*count)(void))
{
    unsigned done = count();
    for (int i = 1; i < TRIES && done > limit; i++)
        done = count();
    return done;
}

static unsigned count_batches_before_a_commit(void)
{
    static const char *const methods[] = {"conductor_status", "conductor_clusterMembership", "conductor_events"};
    int fds[CLIENTS];
    unsigned done = 0;
    for (size_t i = 0; i < CLIENTS; i++) {
        fds[i] = helper_connect(f.rpc_port);
        send_batch(fds[i], methods[i % 3]);
    }
    commit(1);
    for (int i = 0; i < CLIENTS; i++)
        done += count_answers(fds[i]);
    for (int i = 0; i < CLIENTS; i++) { /* and every batch is answered in the end */
        struct http_answer a = helper_read(fds[i], 0);
        assert_int_equal(a.status, 200);
        helper_free(&a);
        close(fds[i]);
    }
    return done;
}

static void test_batches(void **state)
{
    (void)state;
    assert_in_range(count_again_above(CLIENTS / 2, count_batches_before_a_commit), 0, CLIENTS / 2);
}

static unsigned count_pipelined_before_a_commit(void)
{
    static const char body[] = "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"conductor_clusterMembership\"}";
    char piece[256];
    int fds[CLIENTS];
    unsigned done = 0;
    snprintf(piece, sizeof piece,
             "POST / HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: %zu\r\n\r\n%s",
             strlen(body), body);
    char *requests = repeat("", piece, "");
    for (int i = 0; i < CLIENTS; i++) {
        fds[i] = helper_connect(f.rpc_port);
        helper_send_text(fds[i], requests);
    }
    commit(1);
    for (int i = 0; i < CLIENTS; i++)
        done += count_answers(fds[i]);
    for (int i = 0; i < CLIENTS; i++)
        close(fds[i]);
    free(requests);
    return done;
}

static void test_pipelined(void **state)
{
    (void)state;
    assert_in_range(count_again_above(CLIENTS * CALLS / 8, count_pipelined_before_a_commit), 1, CLIENTS * CALLS / 8);
}

/* Those who leave before their turn cost nothing more. */
static void test_callers_that_disconnect_while_queued(void **state)
{
    const struct linger hard = {.l_onoff = 1};
    (void)state;
    for (int i = 0; i < 50; i++) {
        int fd = helper_connect(f.rpc_port);
        send_batch(fd, "conductor_status");
        setsockopt(fd, SOL_SOCKET, SO_LINGER, &hard, sizeof hard);
        close(fd);
    }
    commit(1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_batches, setup, teardown),
        cmocka_unit_test_setup_teardown(test_pipelined, setup, teardown),
        cmocka_unit_test_setup_teardown(test_callers_that_disconnect_while_queued, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
