/* How much the HTTP server reads in one turn of its loop, and from whom. The test itself turns the loop. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "shared/http/server.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define CROWD 16
/* What a Unix socket holds for sure. */
#define BODY_BYTES 100000
/* Sixteen such bodies are far more. */
#define TURN_BODIES_MAX 4
#define TURNS_MAX 100

static uv_loop_t loop;
static struct http_server *server;
static struct sockaddr_un address;
static socklen_t address_len;
static int crowd[CROWD], other;
static unsigned handled, others_handled;

static void handle(void *ctx, struct http_request *req)
{
    (void)ctx;
    if (strncmp(http_request_path(req), "/other", 6) == 0)
        others_handled++;
    else
        handled++;
    http_respond(req, 200, NULL, "", 0);
}

static bool has_priority(void *ctx, struct http_request *req)
{
    (void)ctx;
    return strcmp(http_request_path(req), "/other/first") == 0;
}

static void turn(void)
{
    uv_run(&loop, UV_RUN_NOWAIT);
}

static int join(void)
{
    uint32_t before = http_server_connection_count(server);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&address, address_len), 0);
    for (int i = 0; i < TURNS_MAX && http_server_connection_count(server) == before; i++)
        turn();
    assert_int_equal(http_server_connection_count(server), before + 1);
    return fd;
}

static void begin(int fd, const char *path, unsigned length)
{
    char head[128];
    const int len =
        snprintf(head, sizeof head, "POST %s HTTP/1.1\r\nHost: a\r\nContent-Length: %u\r\n\r\n", path, length);
    assert_int_equal(send(fd, head, (size_t)len, MSG_NOSIGNAL), len);
}

static void post(int fd, const char *path)
{
    static const char body[BODY_BYTES];
    begin(fd, path, sizeof body);
    assert_int_equal(send(fd, body, sizeof body, MSG_NOSIGNAL), sizeof body);
}

static int setup(void **state)
{
    struct http_server_options o;
    (void)state;
    (void)signal(SIGPIPE, SIG_IGN); /* as every worker does */
    handled = others_handled = 0;
    http_server_options_init(&o);
    o.handler = handle;
    o.has_priority = has_priority;
    assert_int_equal(uv_loop_init(&loop), 0);
    server = http_server_new(&loop, &o);
    assert_non_null(server);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    address = (struct sockaddr_un){.sun_family = AF_UNIX};
    address_len = sizeof address;
    assert_int_equal(bind(fd, (struct sockaddr *)&address, sizeof address.sun_family), 0); /* the kernel finds a name */
    assert_int_equal(listen(fd, CROWD), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &address_len), 0);
    assert_int_equal(http_server_add_listener(server, fd, NULL), 0);
    for (int i = 0; i < CROWD; i++)
        crowd[i] = join();
    other = join();
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    for (int i = 0; i < CROWD; i++)
        close(crowd[i]);
    close(other);
    http_server_close(server);
    uv_run(&loop, UV_RUN_DEFAULT);
    return uv_loop_close(&loop);
}

/* Much that has arrived from many is read in pieces, and all of it in the end. */
static void test_many_bodies_take_many_turns(void **state)
{
    (void)state;
    for (int i = 0; i < CROWD; i++)
        post(crowd[i], "/");
    for (unsigned turns = 1; turns <= TURNS_MAX && handled < CROWD; turns++) {
        turn();
        assert_in_range(handled, 0, turns * TURN_BODIES_MAX);
    }
    assert_int_equal(handled, CROWD);
}

/* Who has had an answer before does not wait for those who have had none. */
static void test_established_connections_do_not_wait(void **state)
{
    (void)state;
    post(other, "/other");
    for (int i = 0; i < TURNS_MAX && others_handled == 0; i++)
        turn();
    for (int i = 0; i < CROWD; i++)
        post(crowd[i], "/");
    post(other, "/other");
    for (int i = 0; i < TURNS_MAX && others_handled == 1; i++)
        turn();
    assert_int_equal(others_handled, 2);
    assert_int_equal(handled, 0);
}

static void test_request_with_priority_takes_one_turn(void **state)
{
    (void)state;
    post(other, "/other/first");
    for (int i = 0; i < CROWD; i++)
        post(crowd[i], "/");
    for (int i = 0; i < TURNS_MAX && handled < CROWD; i++)
        turn();
    for (int i = 0; i < CROWD; i++)
        post(crowd[i], "/");
    post(other, "/other/first");
    turn();
    assert_int_equal(others_handled, 2);
    assert_int_equal(handled, CROWD);
}

static void fill(int fd)
{
    static const char blanks[16384];
    while (send(fd, blanks, sizeof blanks, MSG_NOSIGNAL) > 0)
        ;
    assert_int_equal(errno, EAGAIN);
}

/* Bodies without an end, of which more has always arrived already, leave room for another client of the same line. */
static void check_share(void)
{
    unsigned before = others_handled;
    for (int i = 0; i < CROWD; i++)
        begin(crowd[i], "/", 60000000);
    for (int i = 0; i < TURNS_MAX && others_handled == before; i++) {
        for (int k = 0; k < CROWD; k++)
            fill(crowd[k]);
        if (i == CROWD)
            post(other, "/other");
        turn();
    }
    assert_int_equal(others_handled, before + 1);
}

static void test_new_connections_get_their_share(void **state)
{
    (void)state;
    check_share();
}

static void test_established_connections_get_their_share(void **state)
{
    (void)state;
    for (int i = 0; i < CROWD; i++)
        post(crowd[i], "/");
    post(other, "/other");
    for (int i = 0; i < TURNS_MAX && handled + others_handled <= CROWD; i++)
        turn();
    check_share();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_many_bodies_take_many_turns, setup, teardown),
        cmocka_unit_test_setup_teardown(test_established_connections_do_not_wait, setup, teardown),
        cmocka_unit_test_setup_teardown(test_request_with_priority_takes_one_turn, setup, teardown),
        cmocka_unit_test_setup_teardown(test_new_connections_get_their_share, setup, teardown),
        cmocka_unit_test_setup_teardown(test_established_connections_get_their_share, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
