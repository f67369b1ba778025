/* Calls over WebSocket and IPC. The test is the server, in the same thread. */
#include "../testing.h"

#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/outbound/outbound.h"
#include "shared/websocket/frames.h"
#include "shared/websocket/handshake.h"
#include "tests/listen.h"
#include "tests/outbound_loop.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define PATIENCE_MS 20000
#define REQUEST "{\"id\":1}"
#define STEP_UNTIL(condition)                                                                                          \
    for (const uint64_t end_ms = clock_mono_ms() + PATIENCE_MS; !(condition); test_loop_step(1))                       \
    assert_true(clock_mono_ms() < end_ms)

struct outcome {
    bool is_done;
    int rc;
    long status;
    size_t len;
    uint64_t retry_after_ms;
    char body[128], text[256];
};

static struct outbound *http;
static bool is_websocket;
static char url[128], head[HANDSHAKE_HEAD_SIZE];
static int listener, open_fds;
static unsigned lost_count;

static void on_lost(void *ctx)
{
    (void)ctx;
    lost_count++;
}

static int set_up(void **state)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    uint16_t port = 0;
    assert_non_null(uv_default_loop());
    open_fds = count_open_fds();
    is_websocket = *state != NULL;
    if (is_websocket) {
        listener = listen_on_ipv4("127.0.0.1", 0, &port);
        snprintf(url, sizeof url, "ws://user:hush%%21@127.0.0.1:%u/path?key", port);
    } else {
        snprintf(address.sun_path, sizeof address.sun_path, "/tmp/pool_test.%d.ipc", getpid());
        snprintf(url, sizeof url, "%s", address.sun_path);
        listener = socket(AF_UNIX, SOCK_STREAM, 0);
        assert_int_equal(bind(listener, (struct sockaddr *)&address, sizeof address), 0);
    }
    assert_int_equal(listen(listener, 2 * OUTBOUND_CONNECTIONS_MAX), 0);
    assert_int_equal(fcntl(listener, F_SETFL, O_NONBLOCK), 0);
    http = test_outbound_new(NULL);
    lost_count = 0;
    outbound_watch(http, on_lost, NULL);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    test_outbound_free(http);
    (void)close(listener);
    if (!is_websocket)
        (void)unlink(url);
    return count_open_fds() != open_fds;
}

static void on_reply(void *ctx, struct outbound_reply *reply)
{
    struct outcome *o = ctx;
    assert_false(o->is_done);
    *o = (struct outcome){.is_done = true,
                          .rc = reply->rc,
                          .status = reply->status,
                          .len = reply->body_len,
                          .retry_after_ms = reply->retry_after_ms};
    snprintf(o->body, sizeof o->body, "%s", reply->body != NULL ? reply->body : "");
    snprintf(o->text, sizeof o->text, "%.255s", reply->text);
}

static struct outbound_call *ask(struct outcome *o, const char *body, uint64_t timeout_ms)
{
    *o = (struct outcome){0};
    const struct outbound_request request = {.url = url,
                                             .body = body != NULL ? strdup(body) : NULL,
                                             .body_len = body != NULL ? strlen(body) : 0,
                                             .timeout_ms = timeout_ms};
    struct outbound_call *call = NULL;
    assert_int_equal(outbound_start(http, &request, on_reply, o, &call), 0);
    return call;
}

static void expect(const struct outcome *o, int rc, long status, const char *body)
{
    STEP_UNTIL(o->is_done);
    assert_int_equal(o->rc, rc);
    assert_int_equal(o->status, status);
    assert_string_equal(o->body, body);
}

/* ---- the server ---- */

static void read_bytes(int fd, void *ret, size_t len)
{
    for (ssize_t n = 0; len > 0; len -= (size_t)n, ret = (char *)ret + n) {
        STEP_UNTIL((n = read(fd, ret, len)) >= 0);
        assert_true(n > 0);
    }
}

/* Stops if the client hangs up. */
static void write_bytes(int fd, const void *data, size_t len)
{
    for (ssize_t n = 0; len > 0 && n >= 0; len -= (size_t)n, data = (const char *)data + n)
        STEP_UNTIL((n = write(fd, data, len)) >= 0 || errno != EAGAIN);
}

static int accept_silently(void)
{
    int fd;
    STEP_UNTIL((fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK)) >= 0);
    memset(head, 0, sizeof head);
    for (size_t len = 0; is_websocket && strstr(head, "\r\n\r\n") == NULL; len++)
        read_bytes(fd, head + len, 1);
    return fd;
}

static int accept_one(void)
{
    char answer[HANDSHAKE_ANSWER_SIZE];
    const int fd = accept_silently();
    if (is_websocket)
        write_bytes(fd, answer, handshake_write_answer(strstr(head, "-Key: ") + 6, answer));
    return fd;
}

static void send_message(int fd, enum wslay_opcode opcode, const char *text)
{
    struct frames *frames = frames_new(WEBSOCKET_SERVER, 0);
    uint8_t *frame = malloc(strlen(text) + FRAMES_HEADER_MAX_BYTES);
    if (is_websocket)
        write_bytes(fd, frame, frames_write(frames, opcode, (const uint8_t *)text, strlen(text), frame));
    else
        write_bytes(fd, text, strlen(text));
    free(frame);
    frames_free(frames);
}

static void answer(int fd, const char *text)
{
    send_message(fd, WSLAY_TEXT_FRAME, text);
}

static void expect_message(int fd, enum wslay_opcode opcode, const char *text)
{
    const size_t len = strlen(text), header_len = !is_websocket ? 0 : len < 126 ? 6 : len < 65536 ? 8 : 14;
    uint8_t header[FRAMES_HEADER_MAX_BYTES] = {0}, *got = malloc(len + 1);
    read_bytes(fd, header, header_len);
    read_bytes(fd, got, len + !is_websocket);
    for (size_t i = 0; is_websocket && i < len; i++)
        got[i] ^= header[header_len - 4 + i % 4];
    assert_true(is_websocket ? header[0] == (0x80 | opcode) : got[len] == '\n');
    assert_int_equal(memcmp(got, text, len), 0);
    free(got);
}

static int read_request(int fd, const char *text)
{
    expect_message(fd, WSLAY_TEXT_FRAME, text);
    return fd;
}

static void expect_end(int fd)
{
    char byte;
    ssize_t n;
    STEP_UNTIL((n = read(fd, &byte, 1)) >= 0 || errno == ECONNRESET);
    assert_true(n <= 0);
    (void)close(fd);
}

/* Returns a connection that has had one call. */
static int make_idle_one(void)
{
    struct outcome o;
    ask(&o, REQUEST, PATIENCE_MS);
    const int fd = read_request(accept_one(), REQUEST);
    answer(fd, "{}");
    expect(&o, 0, 200, "{}");
    return fd;
}

static char *make_large(size_t len)
{
    char *text = calloc(1, len + 1);
    memset(text, 'x', len);
    text[0] = '[';
    text[1] = text[len - 2] = '"';
    text[len - 1] = ']';
    return text;
}

/* ---- the tests ---- */

static void calls_do_not_wait_for_each_other(void **state)
{
    static const char tricky[] = "{\"result\":[\"}]\\\"}\\\\\",{}]}";
    struct outcome slow, quick;
    (void)state;
    const int first = make_idle_one();
    ask(&slow, "[1]", PATIENCE_MS);
    read_request(first, "[1]");
    ask(&quick, "[2]", PATIENCE_MS);
    const int second = read_request(accept_one(), "[2]");
    answer(second, "{\"method\":\"eth_subscription\",\"params\":{}}");
    answer(second, "[22]");
    expect(&quick, 0, 200, "[22]");
    assert_false(slow.is_done);
    if (is_websocket)
        write_bytes(first, (uint8_t[]){0x81, sizeof tricky - 1}, 2);
    else
        write_bytes(first, "\r\n", 2);
    for (const char *c = tricky; *c != '\0'; c++) {
        write_bytes(first, c, 1);
        test_loop_step(0);
    }
    expect(&slow, 0, 200, tricky);
    answer(second, "[\"unasked\"]");
    expect_end(second);
    assert_int_equal(lost_count, 0);
    (void)close(first);
}

static void an_abandoned_call_closes_its_connection(void **state)
{
    struct outcome o;
    (void)state;
    int fd = make_idle_one();
    const uint64_t start_ms = clock_mono_ms();
    ask(&o, REQUEST, 50);
    while (!o.is_done)
        uv_run(uv_default_loop(), UV_RUN_DEFAULT);
    assert_in_range(clock_mono_ms() - start_ms, 50, PATIENCE_MS / 2);
    assert_int_equal(o.rc, -ETIMEDOUT);
    expect_end(read_request(fd, REQUEST));
    struct outbound_call *call = ask(&o, REQUEST, PATIENCE_MS);
    fd = read_request(accept_one(), REQUEST);
    outbound_cancel(call);
    expect_end(fd);
    assert_false(o.is_done);
    assert_int_equal(lost_count, 0);
    ask(&o, REQUEST, PATIENCE_MS); /* for outbound_free */
    test_loop_step(0);
}

static void the_end_of_the_server_is_noticed(void **state)
{
    struct outcome o;
    (void)state;
    (void)close(make_idle_one());
    STEP_UNTIL(lost_count == 1);

    int fd = make_idle_one(); /* it closes an old connection as the request comes */
    ask(&o, REQUEST, PATIENCE_MS);
    (void)close(read_request(fd, REQUEST));
    fd = read_request(accept_one(), REQUEST);
    answer(fd, "[2]");
    expect(&o, 0, 200, "[2]");

    ask(&o, REQUEST, PATIENCE_MS); /* it has begun to answer, so the request is not repeated */
    write_bytes(read_request(fd, REQUEST), is_websocket ? "\x81\x09{" : "{\"a", 3);
    (void)close(fd);
    expect(&o, -ECONNRESET, 0, "");

    ask(&o, REQUEST, PATIENCE_MS); /* nor on a new connection */
    (void)close(read_request(accept_one(), REQUEST));
    expect(&o, -ECONNRESET, 0, "");

    assert_int_equal(shutdown(listener, SHUT_RDWR), 0);
    ask(&o, REQUEST, PATIENCE_MS);
    expect(&o, -ECONNRESET, 0, "");
    assert_null(strstr(o.text, "hush"));
}

static void large_messages(void **state)
{
    struct outcome o;
    char *request = make_large((size_t)6 << 20), *most = make_large(TEST_REPLY_MAX_BYTES);
    char *too_much = make_large(TEST_REPLY_MAX_BYTES + 1);
    (void)state;
    ask(&o, request, PATIENCE_MS);
    const int fd = read_request(accept_one(), request);
    answer(fd, most);
    STEP_UNTIL(o.is_done);
    assert_int_equal(o.len, TEST_REPLY_MAX_BYTES);
    ask(&o, REQUEST, PATIENCE_MS);
    answer(read_request(fd, REQUEST), too_much);
    expect(&o, OC_ERANGE, 0, "");
    (void)close(fd);
    free(request);
    free(most);
    free(too_much);
}

static void further_calls_wait_for_a_connection(void **state)
{
    struct outcome o[OUTBOUND_CONNECTIONS_MAX + 1];
    int fds[OUTBOUND_CONNECTIONS_MAX];
    (void)state;
    for (size_t i = 0; i <= OUTBOUND_CONNECTIONS_MAX; i++)
        ask(&o[i], i < OUTBOUND_CONNECTIONS_MAX ? REQUEST : "[\"last\"]", PATIENCE_MS);
    for (size_t i = 0; i < OUTBOUND_CONNECTIONS_MAX; i++)
        fds[i] = read_request(accept_one(), REQUEST);
    assert_true(accept(listener, NULL, NULL) < 0);
    answer(fds[3], "{}");
    answer(read_request(fds[3], "[\"last\"]"), "[3]");
    expect(&o[OUTBOUND_CONNECTIONS_MAX], 0, 200, "[3]");
    for (size_t i = 0; i < OUTBOUND_CONNECTIONS_MAX; i++)
        (void)close(fds[i]);
}

static void garbage(void **state)
{
    struct outcome o;
    (void)state;
    ask(&o, REQUEST, PATIENCE_MS);
    const int fd = read_request(accept_one(), REQUEST);
    write_bytes(fd, "HTTP/1.1 400 Bad Request\r\n\r\n", 28);
    expect(&o, -EIO, 0, "");
    if (is_websocket)
        expect_message(fd, WSLAY_CONNECTION_CLOSE, "\x03\xea");
    expect_end(fd);
}

static void only_on_websocket(void **state)
{
    static const struct {
        const char *answer;
        int rc, status;
    } rows[] = {
        {"HTTP/1.1 401 Unauthorized\r\n\r\n", 0, 401},
        {"HTTP/1.1 429 Too Many Requests\r\nretry-after: 7\r\n\r\n", 0, 429},
        {"HTTP/1.1 503 Later\r\n\r\n", 0, 503},
        {"HTTP/1.1 200 OK\r\n\r\n", -EIO, 0},
        {"HTTP/1.1 101 Without proof\r\n\r\n", -EIO, 0},
    };
    struct outcome o = {0};
    (void)state;
    ask(&o, NULL, PATIENCE_MS); /* as for rollup-boost's /healthz */
    int fd = accept_silently();
    assert_null(strstr(head, "Upgrade"));
    write_bytes(fd, "HTTP/1.0 206 Partly\r\n\r\n", 23);
    (void)close(fd);
    expect(&o, 0, 206, "");
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        ask(&o, REQUEST, PATIENCE_MS);
        fd = accept_silently();
        write_bytes(fd, rows[i].answer, strlen(rows[i].answer));
        expect(&o, rows[i].rc, rows[i].status, "");
        assert_int_equal(o.retry_after_ms, rows[i].status == 429 ? 7000 : 0);
        expect_end(fd);
    }
    fd = make_idle_one();
    assert_non_null(strstr(head, "GET /path?key "));
    assert_non_null(strstr(head, "\r\nAuthorization: Basic dXNlcjpodXNoIQ==\r\n"));
    send_message(fd, WSLAY_PING, "still there?");
    expect_message(fd, WSLAY_PONG, "still there?");
    ask(&o, REQUEST, PATIENCE_MS);
    send_message(read_request(fd, REQUEST), WSLAY_CONNECTION_CLOSE, "\x03\xf1too big");
    expect(&o, 0, 413, "");
    expect_message(fd, WSLAY_CONNECTION_CLOSE, "\x03\xe8");
    expect_end(fd);
}

static void control_frames_around_a_reply_keep_the_connection(void **state)
{
    /* Each row arrives in one read. 0x89 starts a ping, 0x8a a pong, and 0x01 and 0x80 the fragments of a message. */
    static const char *const rows[] = {"\x89\x01?\x81\x02{}", "\x01\x01{\x89\x01?\x80\x01}", "\x81\x02{}\x89\x01?",
                                       "\x8a\x01!\x01\x01{\x8a\x01!\x89\x01?\x80\x01}\x8a\x01!"};
    struct outcome o;
    (void)state;
    const int fd = make_idle_one();
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        ask(&o, REQUEST, PATIENCE_MS);
        write_bytes(read_request(fd, REQUEST), rows[i], strlen(rows[i]));
        expect(&o, 0, 200, "{}");
        expect_message(fd, WSLAY_PONG, "?");
    }
    (void)close(fd);
}

static void a_reply_to_a_partly_sent_request_ends_the_connection(void **state)
{
    struct outcome o;
    char byte, *request = make_large((size_t)16 << 20); /* more than the socket buffers hold */
    (void)state;
    const int fd = make_idle_one();
    ask(&o, request, PATIENCE_MS);
    read_bytes(fd, &byte, 1);
    answer(fd, "{}");
    expect(&o, 0, 200, "{}");
    (void)close(make_idle_one());
    (void)close(fd);
    free(request);
}

static void a_socket_of_another_user(void **state)
{
    struct outcome o;
    const uid_t own = geteuid();
    (void)state;
    assert_int_equal(chmod(url, 0), 0);
    assert_int_equal(seteuid(own == 0 ? 65534 : own), 0);
    ask(&o, REQUEST, PATIENCE_MS);
    STEP_UNTIL(o.is_done);
    assert_int_equal(seteuid(own), 0);
    assert_int_equal(o.rc, -EIO); /* the server is not gone */
    assert_non_null(strstr(o.text, "may not connect to /tmp/"));
}

#define OVER_WEBSOCKET(test)                                                                                           \
    {                                                                                                                  \
#test " (WebSocket)", test, set_up, tear_down, url                                                             \
    }
#define OVER_BOTH(test)                                                                                                \
    OVER_WEBSOCKET(test),                                                                                              \
    {                                                                                                                  \
#test " (IPC)", test, set_up, tear_down, NULL                                                                  \
    }

int main(void)
{
    const struct CMUnitTest tests[] = {
        OVER_BOTH(calls_do_not_wait_for_each_other),
        OVER_BOTH(an_abandoned_call_closes_its_connection),
        OVER_BOTH(the_end_of_the_server_is_noticed),
        OVER_BOTH(large_messages),
        OVER_BOTH(further_calls_wait_for_a_connection),
        OVER_BOTH(garbage),
        OVER_BOTH(a_reply_to_a_partly_sent_request_ends_the_connection),
        OVER_WEBSOCKET(only_on_websocket),
        OVER_WEBSOCKET(control_frames_around_a_reply_keep_the_connection),
        cmocka_unit_test_setup_teardown(a_socket_of_another_user, set_up, tear_down),
    };
    (void)signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
