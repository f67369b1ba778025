/* The HTTP server against good, slow, huge and hostile clients. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "http_fixture.h"
#include "tests/unit/rpcd/http_helper.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* ---- requests on one connection ---- */

struct exchange_case {
    const char *name;
    const char *request;
    int status;       /* 0: closed without an answer */
    const char *body; /* NULL: any */
    int is_open;      /* the connection goes on */
};

static const struct exchange_case cases[] = {
    {"body", "POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nhello", 200, "hello", 1},
    {"empty body", "POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n", 200, "", 1},
    {"no body", "GET /echo HTTP/1.1\r\nHost: a\r\n\r\n", 200, "", 1},
    {"blank lines first", "\r\n\r\nGET /echo HTTP/1.1\r\nHost: a\r\n\r\n", 200, "", 1},
    {"chunked",
     "POST /echo HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n2;x=y\r\nde\r\n0\r\n\r\n", 200,
     "abcde", 1},
    {"chunked with trailer",
     "POST /echo HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\nX: y\r\n\r\n", 200, "abc",
     0},
    {"path and query", "GET /none?a=b HTTP/1.1\r\nHost: a\r\n\r\n", 404, "/none", 1},
    {"absolute form", "GET http://a/none HTTP/1.1\r\nHost: a\r\n\r\n", 404, "/none", 1},
    {"empty header", "GET /echo HTTP/1.1\r\nHost: a\r\nX-Empty:\r\nX-Y: z\r\n\r\n", 200, "", 1},
    {"upgrade is ignored", "GET /echo HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n", 200,
     "", 1},
    {"close", "GET /echo HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n", 200, "", 0},
    {"HTTP/1.0", "GET /echo HTTP/1.0\r\n\r\n", 200, "", 0},
    {"HTTP/1.0 keep-alive", "GET /echo HTTP/1.0\r\nConnection: keep-alive\r\n\r\n", 200, "", 1},
    {"aborted", "GET /never HTTP/1.1\r\nHost: a\r\n\r\n", 0, NULL, 0},
    {"no host", "GET /echo HTTP/1.1\r\n\r\n", 400, NULL, 0},
    {"two hosts", "GET /echo HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n", 400, NULL, 0},
    {"length and chunked", "POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n",
     400, NULL, 0},
    {"two lengths", "POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\nContent-Length: 6\r\n\r\n", 400, NULL, 0},
    {"unknown encoding", "POST /echo HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: xchunked\r\n\r\n", 501, NULL, 0},
    {"two encodings",
     "POST /echo HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: identity\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
     501, NULL, 0},
    {"space before colon", "POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length : 5\r\n\r\nhello", 400, NULL, 0},
    {"bare LF", "GET /echo HTTP/1.1\nHost: a\n\n", 400, NULL, 0},
    {"bare CR hides a header", "POST /echo HTTP/1.1\r\nHost: a\r\nX:\rTransfer-Encoding: chunked\r\n\r\n", 400, NULL,
     0},
    {"continued line", "GET /echo HTTP/1.1\r\nHost: a\r\nX: a\r\n b\r\n\r\n", 400, NULL, 0},
    {"not HTTP", "\x16\x03\x01 garbage\r\n\r\n", 400, NULL, 0},
    {"HTTP/2", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", 400, NULL, 0},
    {"other expectation", "POST /echo HTTP/1.1\r\nHost: a\r\nExpect: tea\r\nContent-Length: 1\r\n\r\n", 417, NULL, 0},
    {"length above the limit", "POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 1048577\r\n\r\n", 413,
     "content length too large (1048577>1048576)\n", 0},
    {"length above all integers", "POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 99999999999999999999\r\n\r\n", 400,
     NULL, 0},
    {"negative length", "POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length: -1\r\n\r\n", 400, NULL, 0},
    {"bad chunk size", "POST /echo HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n", 400, NULL, 0},
    {"huge chunk", "POST /echo HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\nffffffffffffffffff\r\n", 400,
     NULL, 0},
};

static void check_case(const struct exchange_case *c, int fd)
{
    struct http_answer a = helper_read(fd, 0);
    if (a.status != c->status || (c->body != NULL && (a.body == NULL || strcmp(a.body, c->body) != 0)))
        fail_msg("%s: status %d, body '%s'", c->name, a.status, a.body != NULL ? a.body : "");
    helper_free(&a);
    if (c->is_open) {
        helper_send_text(fd, "GET /again HTTP/1.1\r\nHost: a\r\n\r\n");
        a = helper_read(fd, 0);
        if (a.status != 404 || strcmp(a.body, "/again") != 0)
            fail_msg("%s: the connection is not in step: status %d", c->name, a.status);
        helper_free(&a);
    } else if (c->status != 0 && helper_drain(fd) != 0) {
        fail_msg("%s: more came after the answer", c->name);
    }
    close(fd);
}

static void test_exchanges(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        int fd = helper_connect(http_fixture.port);
        helper_send_text(fd, cases[i].request);
        check_case(&cases[i], fd);
    }
}

/* The same, one byte at a time: no state may depend on where a read ends. */
static void test_byte_by_byte(void **state)
{
    (void)state;
    for (size_t i = 0; i < 8; i++) {
        int fd = helper_connect(http_fixture.port);
        for (const char *p = cases[i].request; *p != '\0'; p++)
            helper_send(fd, p, 1);
        check_case(&cases[i], fd);
    }
}

static void test_pipelined_in_order(void **state)
{
    (void)state;
    char expect[32];
    int fd = helper_connect(http_fixture.port);
    for (int i = 0; i < 20; i++) {
        char text[128];
        snprintf(text, sizeof text,
                 "GET %s HTTP/1.1\r\nHost: a\r\n\r\nPOST /n%d HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\nxy",
                 i % 7 == 0 ? "/later" : "/echo", i);
        helper_send_text(fd, text);
    }
    for (int i = 0; i < 20; i++) {
        struct http_answer a = helper_read(fd, 0);
        assert_int_equal(a.status, 200);
        assert_string_equal(a.body, i % 7 == 0 ? "later" : "");
        helper_free(&a);
        a = helper_read(fd, 0);
        snprintf(expect, sizeof expect, "/n%d", i);
        assert_string_equal(a.body, expect);
        helper_free(&a);
    }
    close(fd);
}

static void test_pipelined_half_closed(void **state)
{
    (void)state;
    int fd = helper_connect(http_fixture.port);
    helper_send_text(fd, "GET /later HTTP/1.1\r\nHost: a\r\n\r\nGET /x HTTP/1.1\r\nHost: a\r\n\r\n");
    shutdown(fd, SHUT_WR);
    struct http_answer a = helper_read(fd, 0);
    assert_int_equal(a.status, 200);
    helper_free(&a);
    a = helper_read(fd, 0);
    assert_int_equal(a.status, 404);
    helper_free(&a);
    assert_true(helper_drain(fd) == 0);
    close(fd);
}

static void test_large_bodies(void **state)
{
    (void)state;
    char *body = malloc(MAX_BODY);
    for (size_t i = 0; i < MAX_BODY; i++)
        body[i] = (char)('a' + i % 23);
    for (int i = 0; i < 5; i++) {
        struct http_answer a = helper_post(http_fixture.port, "/echo", "x/y", body, MAX_BODY - (size_t)i);
        assert_int_equal(a.status, 200);
        assert_true(a.body_len == MAX_BODY - (size_t)i);
        assert_memory_equal(a.body, body, a.body_len);
        assert_non_null(strstr(a.head, "Content-Type: x/y\r\n"));
        helper_free(&a);
    }
    free(body);
}

static void test_chunked_above_limit(void **state)
{
    (void)state;
    char chunk[65536];
    int fd = helper_connect(http_fixture.port);
    helper_send_text(fd, "POST /echo HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n");
    memset(chunk, 'x', sizeof chunk);
    for (int i = 0; i < 17; i++) {
        helper_send_text(fd, "10000\r\n");
        helper_send(fd, chunk, sizeof chunk);
        helper_send_text(fd, "\r\n");
    }
    struct http_answer a = helper_read(fd, 0);
    assert_int_equal(a.status, 413);
    helper_free(&a);
    close(fd);
}

/* A client may write byte by byte, but not much in that way. */
static void test_chunks_of_one_byte(void **state)
{
    static const struct {
        unsigned chunks;
        int status;
    } bodies[] = {{1000, 200}, {100000, 400}};
    (void)state;
    for (size_t i = 0; i < sizeof bodies / sizeof bodies[0]; i++) {
        int fd = helper_connect(http_fixture.port);
        char *const text = malloc(bodies[i].chunks * 6 + 1), *p = text;
        for (unsigned k = 0; k < bodies[i].chunks; k++)
            p = stpcpy(p, "1\r\n \r\n");
        helper_send_text(fd, "POST /echo HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n");
        helper_send_text(fd, text);
        helper_send_text(fd, "0\r\n\r\n");
        struct http_answer a = helper_read(fd, 0);
        assert_int_equal(a.status, bodies[i].status);
        helper_free(&a);
        free(text);
        close(fd);
    }
}

static void test_expect_continue(void **state)
{
    (void)state;
    int fd = helper_connect(http_fixture.port);
    helper_send_text(fd, "POST /echo HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 3\r\n\r\n");
    struct http_answer a = helper_read(fd, 1);
    assert_int_equal(a.status, 100);
    helper_free(&a);
    helper_send_text(fd, "abc");
    a = helper_read(fd, 1);
    assert_int_equal(a.status, 200);
    helper_free(&a);
    close(fd);
    /* Too large: refused before the body is sent. */
    fd = helper_connect(http_fixture.port);
    helper_send_text(fd, "POST /echo HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 2000000\r\n\r\n");
    a = helper_read(fd, 1);
    assert_int_equal(a.status, 413);
    helper_free(&a);
    close(fd);
}

static void test_header_limits(void **state)
{
    (void)state;
    char line[64];
    int fd = helper_connect(http_fixture.port);
    helper_send_text(fd, "GET /echo HTTP/1.1\r\nHost: a\r\n");
    for (int i = 0; i < 25; i++) {
        snprintf(line, sizeof line, "X-%d: y\r\n", i);
        helper_send_text(fd, line);
    }
    struct http_answer a = helper_read(fd, 0);
    assert_int_equal(a.status, 431);
    helper_free(&a);
    close(fd);
    fd = helper_connect(http_fixture.port);
    helper_send_text(fd, "GET /echo HTTP/1.1\r\nHost: a\r\nX: ");
    for (int i = 0; i < 100; i++)
        helper_send_text(fd, "0123456789012345678901234567890123456789012345678901234567890123456789");
    a = helper_read(fd, 0);
    assert_int_equal(a.status, 431);
    helper_free(&a);
    close(fd);
}

static void test_slow_clients_are_dropped(void **state)
{
    (void)state;
    int head = helper_connect(http_fixture.port), body = helper_connect(http_fixture.port),
        idle = helper_connect(http_fixture.port);
    helper_send_text(head, "GET /echo HTTP/1.1\r\nHo");
    helper_send_text(body, "POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 10\r\n\r\nabc");
    struct http_answer a = helper_read(head, 0);
    assert_int_equal(a.status, 408);
    helper_free(&a);
    a = helper_read(body, 0);
    assert_int_equal(a.status, 408);
    helper_free(&a);
    assert_true(helper_drain(idle) == 0); /* ends, by the server's doing */
    close(head);
    close(body);
    close(idle);
}

static void test_reader_that_does_not_read(void **state)
{
    (void)state;
    int fd = helper_connect(http_fixture.port);
    for (int i = 0; i < 50; i++)
        helper_send_text(fd, "GET /big?8000000 HTTP/1.1\r\nHost: a\r\n\r\n");
    usleep(1500 * 1000); /* the write timeout is 500 ms */
    size_t got = helper_drain(fd);
    assert_true(got < (size_t)30 * 8000000); /* cut off long before all answers */
    close(fd);
}

/* Answers that nobody reads share one limit, however many ask for them; who reads is served all the same. */
static void test_readers_that_do_not_read(void **state)
{
    enum { READERS = 6, BYTES = 8000000 };
    (void)state;
    int fds[READERS];
    unsigned whole = 0;
    for (int i = 0; i < READERS; i++) {
        fds[i] = helper_connect(http_fixture.port);
        helper_send_text(fds[i], "GET /big?8000000 HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
    }
    while (atomic_load(&http_fixture.handled) < READERS)
        usleep(500);
    int fd = helper_connect(http_fixture.port);
    helper_send_text(fd, "GET /x HTTP/1.1\r\nHost: a\r\n\r\n");
    struct http_answer a = helper_read(fd, 0);
    assert_int_equal(a.status, 404);
    helper_free(&a);
    close(fd);
    for (int i = 0; i < READERS; i++) {
        whole += helper_drain(fds[i]) >= BYTES;
        close(fds[i]);
    }
    assert_true(whole <= 1); /* the budget has room for one */
}

static void test_disconnect_before_answer(void **state)
{
    (void)state;
    unsigned before = atomic_load(&http_fixture.handled);
    for (int i = 0; i < 20; i++) {
        int fd = helper_connect(http_fixture.port);
        const struct linger hard = {.l_onoff = 1};
        helper_send_text(fd, "GET /held HTTP/1.1\r\nHost: a\r\n\r\n");
        if (i % 2 == 0)
            setsockopt(fd, SOL_SOCKET, SO_LINGER, &hard, sizeof hard);
        while (atomic_load(&http_fixture.handled) <= before + (unsigned)i)
            usleep(500);
        close(fd);
    }
    for (int i = 0; i < 1000 && atomic_load(&http_fixture.gone) < 20; i++)
        usleep(10000);
    assert_int_equal(atomic_load(&http_fixture.gone), 20);
}

static void test_connection_cap(void **state)
{
    (void)state;
    int fds[30];
    /* Idle ones make room for new ones, so that a crowd of them keeps nobody out. */
    for (int i = 0; i < 30; i++)
        fds[i] = helper_connect(http_fixture.port);
    int fd = helper_connect(http_fixture.port);
    helper_send_text(fd, "GET /x HTTP/1.1\r\nHost: a\r\n\r\n");
    struct http_answer a = helper_read(fd, 0);
    assert_int_equal(a.status, 404);
    helper_free(&a);
    close(fd);
    for (int i = 0; i < 30; i++)
        close(fds[i]);
}

/* Nor does a crowd of clients that begin a request and do not end it, long before their time is up. */
static void test_incomplete_requests_are_evicted(void **state)
{
    (void)state;
    static const char *const parts[] = {"POST /echo HTTP/1.1\r\nHo",
                                        "POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\na"};
    int fds[8];
    for (int i = 0; i < 8; i++) {
        fds[i] = helper_connect(http_fixture.port);
        helper_send_text(fds[i], parts[i % 2]);
    }
    usleep(100 * 1000);
    int fd = helper_connect(http_fixture.port);
    helper_send_text(fd, "GET /x HTTP/1.1\r\nHost: a\r\n\r\n");
    struct http_answer a = helper_read(fd, 0);
    assert_int_equal(a.status, 404);
    helper_free(&a);
    close(fd);
    for (int i = 0; i < 8; i++)
        close(fds[i]);
}

/* A client that comes back keeps its connection, whatever floods do: half a request, none, answers that are not read.
 */
static void test_established_connections_survive_a_flood(void **state)
{
    static const char *const floods[] = {
        "POST /echo HTTP/1.1\r\nHo",
        "POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\na",
        "",
        "GET /big?4000000 HTTP/1.1\r\nHost: a\r\n\r\n",
    };
    (void)state;
    int established = helper_connect(http_fixture.port);
    for (size_t i = 0; i < sizeof floods / sizeof floods[0]; i++) {
        int fds[20];
        helper_send_text(established, "GET /x HTTP/1.1\r\nHost: a\r\n\r\n");
        struct http_answer a = helper_read(established, 0);
        assert_int_equal(a.status, 404);
        helper_free(&a);
        usleep(20 * 1000); /* idle for longer than any of them */
        for (int k = 0; k < 20; k++) {
            fds[k] = helper_connect(http_fixture.port);
            helper_send_text(fds[k], floods[i]);
        }
        usleep(20 * 1000);
        for (int k = 0; k < 20; k++)
            close(fds[k]);
    }
    close(established);
}

/* Large bodies that stop short of their end do not use up the room of those that arrive whole. */
static void test_incomplete_bodies_are_evicted(void **state)
{
    static char part[MAX_BODY - 1];
    char head[128];
    int fds[6];
    (void)state;
    snprintf(head, sizeof head, "POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length: %u\r\n\r\n", MAX_BODY);
    for (int i = 0; i < 6; i++) {
        fds[i] = helper_connect(http_fixture.port);
        helper_send_text(fds[i], head);
        helper_send(fds[i], part, sizeof part);
    }
    usleep(50 * 1000); /* until all of it has arrived */
    struct http_answer a = helper_post(http_fixture.port, "/echo", "text/plain", part, sizeof part);
    assert_int_equal(a.status, 200);
    assert_int_equal(a.body_len, sizeof part);
    helper_free(&a);
    for (int i = 0; i < 6; i++)
        close(fds[i]);
}

/* Its body is the oldest, and its connection the one that has been idle longest. */
static void test_request_with_priority_keeps_its_budget(void **state)
{
    static char part[MAX_BODY - 1];
    static const char format[] = "POST /echo%s HTTP/1.1\r\nHost: a\r\nContent-Length: %u\r\n\r\n";
    char head[128];
    int fds[20], first = helper_connect(http_fixture.port);
    (void)state;
    snprintf(head, sizeof head, format, "?priority", MAX_BODY);
    helper_send_text(first, head);
    helper_send(first, part, sizeof part);
    snprintf(head, sizeof head, format, "", MAX_BODY);
    usleep(200 * 1000); /* until it has arrived */
    for (size_t i = 0; i < sizeof fds / sizeof fds[0]; i++) {
        fds[i] = helper_connect(http_fixture.port);
        helper_send_text(fds[i], head);
        helper_send(fds[i], part, sizeof part);
    }
    usleep(200 * 1000);
    helper_send_text(first, "x");
    struct http_answer a = helper_read(first, 0);
    assert_int_equal(a.status, 200);
    helper_free(&a);
    close(first);
    for (size_t i = 0; i < sizeof fds / sizeof fds[0]; i++)
        close(fds[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_exchanges, http_fixture_setup, http_fixture_teardown),
        cmocka_unit_test_setup_teardown(test_byte_by_byte, http_fixture_setup, http_fixture_teardown),
        cmocka_unit_test_setup_teardown(test_pipelined_in_order, http_fixture_setup, http_fixture_teardown),
        cmocka_unit_test_setup_teardown(test_pipelined_half_closed, http_fixture_setup, http_fixture_teardown),
        cmocka_unit_test_setup_teardown(test_large_bodies, http_fixture_setup, http_fixture_teardown),
        cmocka_unit_test_setup_teardown(test_chunked_above_limit, http_fixture_setup, http_fixture_teardown),
        cmocka_unit_test_setup_teardown(test_chunks_of_one_byte, http_fixture_setup, http_fixture_teardown),
        cmocka_unit_test_setup_teardown(test_expect_continue, http_fixture_setup, http_fixture_teardown),
        cmocka_unit_test_setup_teardown(test_header_limits, http_fixture_setup, http_fixture_teardown),
        cmocka_unit_test_setup_teardown(test_slow_clients_are_dropped, http_fixture_setup_hasty_reads,
                                        http_fixture_teardown),
        cmocka_unit_test_setup_teardown(test_reader_that_does_not_read, http_fixture_setup_hasty_writes,
                                        http_fixture_teardown),
        cmocka_unit_test_setup_teardown(test_readers_that_do_not_read, http_fixture_setup, http_fixture_teardown),
        cmocka_unit_test_setup_teardown(test_disconnect_before_answer, http_fixture_setup, http_fixture_teardown),
        cmocka_unit_test_setup_teardown(test_connection_cap, http_fixture_setup, http_fixture_teardown),
        cmocka_unit_test_setup_teardown(test_incomplete_requests_are_evicted, http_fixture_setup,
                                        http_fixture_teardown),
        cmocka_unit_test_setup_teardown(test_established_connections_survive_a_flood, http_fixture_setup,
                                        http_fixture_teardown),
        cmocka_unit_test_setup_teardown(test_request_with_priority_keeps_its_budget, http_fixture_setup,
                                        http_fixture_teardown),
        cmocka_unit_test_setup_teardown(test_incomplete_bodies_are_evicted, http_fixture_setup, http_fixture_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
