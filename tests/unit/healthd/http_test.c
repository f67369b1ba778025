/* healthd's HTTP calls, against a server whose every step the test makes itself. */
#include "healthd/http.h"
#include "shared/base/clock.h"

#include <curl/curl.h>
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#define PATIENCE_MS 20000

static int listen_on_loopback(char *ret_url, size_t size)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    assert_true(fd >= 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&address, len), 0);
    assert_int_equal(listen(fd, 1), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &len), 0);
    snprintf(ret_url, size, "http://127.0.0.1:%u", ntohs(address.sin_port));
    return fd;
}

/* Returns the connection on which a request has come. */
static int take_request(struct outbound *h, int listener)
{
    const uint64_t end_ms = clock_mono_ms() + PATIENCE_MS;
    char request[1024];
    int fd = -1;
    while (fd < 0 || recv(fd, request, sizeof request, MSG_DONTWAIT) <= 0) {
        assert_true(clock_mono_ms() < end_ms);
        http_step(h, -1, 0, 1);
        if (fd < 0)
            fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    }
    return fd;
}

static void take_status(void *ctx, const struct http_reply *reply)
{
    *(long *)ctx = reply->http_status;
}

/* The callback may have planned something sooner than the timeout that the caller has passed. */
static void no_wait_follows_an_answer_that_was_there_already(void **state)
{
    static const char ANSWER[] = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}";
    char url[64];
    long status = 0;
    (void)state;
    const int listener = listen_on_loopback(url, sizeof url);
    struct outbound *h = http_new();
    assert_non_null(h);
    assert_non_null(http_start(h, url, NULL, 0, PATIENCE_MS, take_status, &status));
    const int fd = take_request(h, listener);
    assert_int_equal(send(fd, ANSWER, sizeof ANSWER - 1, MSG_NOSIGNAL), sizeof ANSWER - 1);
    const uint64_t start_ms = clock_mono_ms();
    http_step(h, -1, 0, PATIENCE_MS);
    assert_int_equal(status, 200);
    assert_in_range(clock_mono_ms() - start_ms, 0, PATIENCE_MS / 2);
    http_free(h);
    (void)close(fd);
    (void)close(listener);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(no_wait_follows_an_answer_that_was_there_already)};
    curl_global_init(CURL_GLOBAL_DEFAULT);
    int failed = cmocka_run_group_tests_name("HTTP calls", tests, NULL, NULL);
    curl_global_cleanup();
    return failed;
}
