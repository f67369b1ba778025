/* Calls over HTTP. The test is the server, in the same thread. */
#include "../testing.h"

#include "shared/base/clock.h"
#include "shared/base/err.h"
#include "shared/outbound/reply.h"
#include "tests/listen.h"
#include "tests/outbound_loop.h"

#include <stdio.h>
#include <unistd.h>

#define PATIENCE_MS 20000
#define NEVER_MS 1000000
#define STEP_UNTIL(condition)                                                                                          \
    for (const uint64_t end_ms = clock_mono_ms() + PATIENCE_MS; !(condition); test_loop_step(1))                       \
    assert_true(clock_mono_ms() < end_ms)
#define SEND(fd, bytes) assert_int_equal(send(fd, bytes, sizeof(bytes) - 1, MSG_NOSIGNAL), sizeof(bytes) - 1)
#define OK "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}"
#define REDIRECT "HTTP/1.1 302 Found\r\nLocation: /moved\r\nContent-Length: 0\r\n\r\n"
#define GZIP_HEAD "HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\n"

static struct outbound *client;
static char node_url[64], provider_url[64], proxied_url[64], no_proxy[64], received[2048], body[128];
static int listener, open_fds;
static uint16_t port;
static unsigned reply_count, lost_count;
static struct outbound_reply last;

static void on_lost(void *ctx)
{
    (void)ctx;
    lost_count++;
}

static int set_up(void **state)
{
    const struct outbound_options options = {
        .reply_max_bytes = 100,
        .endpoints = {{.url = provider_url, .is_provider = true},
                      {.url = proxied_url, .proxy = node_url, .no_proxy = no_proxy}},
    };
    (void)state;
    assert_non_null(uv_default_loop());
    open_fds = count_open_fds();
    listener = listen_on_ipv4("127.0.0.1", 0, &port);
    assert_int_equal(listen(listener, OUTBOUND_CALLS_MAX), 0);
    assert_int_equal(fcntl(listener, F_SETFL, O_NONBLOCK), 0);
    snprintf(node_url, sizeof node_url, "http://127.0.0.1:%u", port);
    snprintf(provider_url, sizeof provider_url, "http://127.0.0.1:%u/key", port);
    client = outbound_new(uv_default_loop(), &options);
    outbound_watch(client, on_lost, NULL);
    reply_count = lost_count = 0;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    test_outbound_free(client);
    (void)close(listener);
    return count_open_fds() != open_fds;
}

static void on_reply(void *ctx, struct outbound_reply *reply)
{
    (void)ctx;
    last = *reply;
    snprintf(body, sizeof body, "%s", reply->body != NULL ? reply->body : "");
    reply_count++;
}

static struct outbound_call *ask(const char *url, uint64_t timeout_ms)
{
    const struct outbound_request request = {
        .url = url, .body = strdup("[1]"), .body_len = 3, .timeout_ms = timeout_ms};
    struct outbound_call *call = NULL;
    assert_int_equal(outbound_start(client, &request, on_reply, NULL, &call), 0);
    return call;
}

static void expect(int rc, int status)
{
    STEP_UNTIL(reply_count > 0);
    assert_int_equal(reply_count--, 1);
    assert_int_equal(last.rc, rc);
    assert_int_equal(last.status, status);
}

static int read_request(int fd)
{
    memset(received, 0, sizeof received);
    STEP_UNTIL(read(fd, received, sizeof received - 1) > 0);
    return fd;
}

static int accept_request(void)
{
    int fd;
    STEP_UNTIL((fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK)) >= 0);
    return read_request(fd);
}

static void expect_close(int fd)
{
    STEP_UNTIL(read(fd, received, sizeof received) == 0);
    (void)close(fd);
}

static int make_idle_connection(const char *url)
{
    ask(url, NEVER_MS);
    const int fd = accept_request();
    SEND(fd, OK);
    expect(0, 200);
    return fd;
}

static void an_abandoned_call_closes_its_connection(void **state)
{
    (void)state;
    int fd = make_idle_connection(node_url);
    ask(node_url, 200);
    read_request(fd);
    expect(-ETIMEDOUT, 0);
    assert_true(last.was_sent);
    expect_close(fd);
    struct outbound_call *call = ask(node_url, NEVER_MS);
    fd = accept_request();
    outbound_cancel(call);
    expect_close(fd);
    assert_int_equal(reply_count + lost_count, 0);
}

static void a_slow_provider_does_not_hide_a_crash(void **state)
{
    (void)state;
    ask(provider_url, NEVER_MS);
    const int provider = accept_request(), node = make_idle_connection(node_url);
    test_loop_step(1);
    assert_int_equal(lost_count, 0);
    (void)close(node);
    STEP_UNTIL(lost_count == 1);
    SEND(provider, OK);
    expect(0, 200);
    (void)close(provider);
    test_loop_step(1);
    assert_int_equal(lost_count, 1);
}

static void a_new_call_does_not_hide_a_crash(void **state)
{
    (void)state;
    (void)close(make_idle_connection(node_url));
    ask(node_url, NEVER_MS); /* libcurl finds the connection closed before the loop polls it */
    const int fd = accept_request();
    assert_true(lost_count > 0);
    SEND(fd, OK);
    expect(0, 200);
    lost_count = 0;
    ask(node_url, NEVER_MS); /* the connection closes only after libcurl has reused it */
    (void)close(read_request(fd));
    (void)close(accept_request());
    expect(-ECONNRESET, 0);
    assert_true(lost_count > 0);
}

static void an_announced_close_is_no_crash(void **state)
{
    (void)state;
    const int fd = make_idle_connection(node_url);
    ask(node_url, NEVER_MS);
    read_request(fd);
    SEND(fd, "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n");
    (void)close(fd);
    expect(0, 200);
    test_loop_step(1);
    assert_int_equal(lost_count, 0);
}

/* The kernel drops a SYN while the accept queue is full, as a firewall would. */
static void an_abandoned_connection_attempt_leaves_nothing_behind(void **state)
{
    (void)state;
    assert_int_equal(listen(listener, 0), 0);
    for (int i = 0; i < 3; i++) {
        ask(node_url, 200);
        expect(-ETIMEDOUT, 0);
    }
    assert_false(last.was_sent);
    struct outbound_call *call = ask(node_url, NEVER_MS);
    test_loop_step(1);
    outbound_cancel(call);
    test_loop_step(1);
    expect_close(accept_request());
    const int fd = make_idle_connection(node_url);
    assert_int_equal(lost_count, 0);
    (void)close(fd);
    STEP_UNTIL(lost_count == 1);
}

static void an_unsolicited_reply_closes_its_connection(void **state)
{
    const char *const urls[] = {provider_url, node_url};
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        const int fd = make_idle_connection(urls[i]);
        SEND(fd, "HTTP/1.1 408 Request Timeout\r\nContent-Length: 0\r\n\r\n");
        expect_close(fd);
        test_loop_step(1);
        assert_int_equal(lost_count, i);
    }
}

static void only_a_provider_may_compress_and_redirect(void **state)
{
    (void)state;
    ask(node_url, NEVER_MS);
    const int fd = accept_request();
    assert_null(strstr(received, "Accept-Encoding"));
    SEND(fd, REDIRECT);
    expect(0, 302);

    ask(provider_url, NEVER_MS);
    SEND(read_request(fd), REDIRECT);
    read_request(fd);
    assert_non_null(strstr(received, "POST /moved "));
    assert_non_null(strstr(received, "Accept-Encoding: gzip"));
    assert_non_null(strstr(received, "\r\n\r\n[1]"));
    SEND(fd, GZIP_HEAD "Content-Length: 22\r\n\r\n"
                       "\x1f\x8b\x08\x00\x00\x00\x00\x00\x02\x03\xab\xae\x05\x00\x43\xbf\xa6\xa3\x02\x00\x00\x00");
    expect(0, 200);
    assert_string_equal(body, "{}");

    ask(provider_url, NEVER_MS); /* the reply expands to 1,000 bytes */
    SEND(read_request(fd), GZIP_HEAD "Content-Length: 29\r\n\r\n"
                                     "\x1f\x8b\x08\x00\x00\x00\x00\x00\x02\x03\x53\x50\x18\x05\xa3\x60\x14\x0c\x77\x00"
                                     "\x00\x82\xe3\x93\xcd\xe8\x03\x00\x00");
    expect(OC_ERANGE, 0);
    (void)close(fd);
}

static void a_redirect_loop_ends(void **state)
{
    (void)state;
    const int fd = make_idle_connection(provider_url);
    ask(provider_url, NEVER_MS);
    for (int i = 0; i < 4; i++)
        SEND(read_request(fd), REDIRECT);
    expect(-EIO, 0);
    assert_non_null(strstr(last.text, "redirect"));
    (void)close(fd);
}

static void retry_after_is_reported(void **state)
{
    (void)state;
    ask(provider_url, NEVER_MS);
    const int fd = accept_request();
    SEND(fd, "HTTP/1.1 429 Too Many Requests\r\nRetry-After: 60\r\nContent-Length: 0\r\n\r\n");
    expect(0, 429);
    assert_int_equal(last.retry_after_ms, 60000);
    ask(provider_url, NEVER_MS);
    SEND(read_request(fd), "HTTP/1.1 429 Too Many Requests\r\nRetry-After: 7.5\r\nContent-Length: 9\r\n\r\ncut");
    (void)close(fd);
    expect(-ECONNRESET, 0);
    assert_int_equal(last.retry_after_ms, 7000);
    assert_int_equal(reply_parse_retry_after("01 Jan 1970 00:01:00 GMT", 20000), 40000);
    assert_int_equal(reply_parse_retry_after("1970-01-01T00:00:10Z", 20000), 0);
    assert_int_equal(reply_parse_retry_after("Thu, 01 Jan 1970 00:01:00 GMT\r\nA: b", 20000), 40000);
    assert_int_equal(reply_parse_retry_after("Thu, 01 Jan 1970 00:01:00 GMT", 90000), 0);
    assert_int_equal(reply_parse_retry_after("-5", 20000), 0);
    assert_int_equal(reply_parse_retry_after("99999999999999999999999", 0), UINT32_MAX * UINT64_C(1000));
}

/* The listener is both the proxy and the server. 0.0.0.0 reaches it, but does not count as loopback. */
static void no_proxy_has_the_syntax_of_go(void **state)
{
    char with_port[32];
    (void)state;
    snprintf(proxied_url, sizeof proxied_url, "http://0.0.0.0:%u", port);
    snprintf(with_port, sizeof with_port, "*.a, 0.0.0.0:%u", port);
    const char *const rows[][2] = {{"", "CONNECT"}, {"0.0.0.0:1,*.a", "CONNECT"}, {with_port, "POST"}, {"a,*", "POST"}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        snprintf(no_proxy, sizeof no_proxy, "%s", rows[i][0]);
        struct outbound_call *call = ask(proxied_url, NEVER_MS);
        const int fd = accept_request();
        assert_memory_equal(received, rows[i][1], strlen(rows[i][1]));
        outbound_cancel(call);
        expect_close(fd);
    }
}

static void a_hung_server_delays_no_other(void **state)
{
    int fds[OUTBOUND_CONNECTIONS_MAX];
    (void)state;
    for (size_t i = 0; i < OUTBOUND_CONNECTIONS_MAX; i++) {
        ask(node_url, NEVER_MS);
        fds[i] = accept_request();
    }
    ask(node_url, 10);
    expect(-ETIMEDOUT, 0);
    assert_false(last.was_sent);
    for (size_t i = OUTBOUND_CONNECTIONS_MAX; i < OUTBOUND_CALLS_MAX; i++)
        ask(node_url, NEVER_MS);
    assert_int_equal(test_outbound_post(client, node_url, NULL, "", 0, NEVER_MS, on_reply, NULL), OC_EFULL);
    (void)close(make_idle_connection(provider_url));
    SEND(fds[3], OK);
    expect(0, 200);
    read_request(fds[3]);
    for (size_t i = 0; i < OUTBOUND_CONNECTIONS_MAX; i++)
        (void)close(fds[i]);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_abandoned_call_closes_its_connection),
        TEST(a_slow_provider_does_not_hide_a_crash),
        TEST(a_new_call_does_not_hide_a_crash),
        TEST(an_announced_close_is_no_crash),
        TEST(an_abandoned_connection_attempt_leaves_nothing_behind),
        TEST(an_unsolicited_reply_closes_its_connection),
        TEST(only_a_provider_may_compress_and_redirect),
        TEST(a_redirect_loop_ends),
        TEST(retry_after_is_reported),
        TEST(no_proxy_has_the_syntax_of_go),
        TEST(a_hung_server_delays_no_other),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
