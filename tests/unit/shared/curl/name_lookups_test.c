/* A silent name server, for the clients of rpcd and healthd. libcurl takes this getaddrinfo instead of the C library's.
 */
#include "../testing.h"

#include "healthd/http.h"
#include "shared/base/clock.h"
#include "shared/curl/name_lookups.h"
#include "shared/http/client.h"

#include <netdb.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Then even a silent look-up ends, so that a client that waits for it fails the test and does not hang. */
#define PATIENCE_MS 10000

static atomic_bool is_silent;
/* Look-ups of other names fail at once. A thread of an earlier play may start late, and must not count for this one. */
static const char *_Atomic played_name;
static atomic_uint waiting_count, other_count;
static uv_loop_t loop;
static struct http_client *client;
static struct outbound *http;
static bool is_done;

int getaddrinfo(const char *name, const char *service, const struct addrinfo *req, struct addrinfo **pai)
{
    const uint64_t end_ms = clock_mono_ms() + PATIENCE_MS;
    (void)service;
    (void)req;
    (void)pai;
    if (!is_silent || strcmp(name, played_name) != 0) {
        other_count++;
        return EAI_NONAME;
    }
    waiting_count++;
    while (is_silent && clock_mono_ms() < end_ms)
        (void)usleep(20000);
    waiting_count--;
    return EAI_AGAIN;
}

static void on_result(void *ctx, struct http_client_result *result)
{
    (void)ctx;
    assert_true(result->rc < 0);
    is_done = true;
    uv_stop(&loop);
}

static void ask_as_rpcd(const char *url, uint32_t timeout_ms)
{
    is_done = false;
    assert_int_equal(http_client_post(client, url, "application/json", "{}", 2, timeout_ms, on_result, NULL), 0);
    while (!is_done)
        uv_run(&loop, UV_RUN_ONCE);
}

static void on_reply(void *ctx, const struct http_reply *reply)
{
    (void)ctx;
    assert_true(reply->rc < 0);
    is_done = true;
}

static void ask_as_healthd(const char *url, uint32_t timeout_ms)
{
    is_done = false;
    assert_non_null(http_start(http, url, strdup("{}"), 2, timeout_ms, on_reply, NULL));
    while (!is_done)
        http_step(http, -1, 0, 1);
}

static void play(void (*ask)(const char *, uint32_t), const char *url)
{
    const uint64_t end_ms = clock_mono_ms() + PATIENCE_MS;
    played_name = strstr(url, "//") + 2;
    is_silent = true;
    for (int i = 0; i < 4 * NAME_LOOKUPS_BATCH; i++) {
        ask(url, 3);
        assert_true(clock_mono_ms() < end_ms);
    }
    assert_in_range(waiting_count, 1, 2 * NAME_LOOKUPS_BATCH + 1);
    other_count = 0;
    ask("http://other.invalid", PATIENCE_MS);
    assert_true(other_count > 0);
    is_silent = false;
    for (other_count = 0; other_count == 0 || waiting_count > 0; ask(url, PATIENCE_MS)) /* it asks again */
        assert_true(clock_mono_ms() < end_ms + PATIENCE_MS);
}

static void nothing_blocks_and_threads_are_limited(void **state)
{
    (void)state;
    assert_int_equal(uv_loop_init(&loop), 0);
    client = http_client_new(&loop, 1000);
    http = http_new();
    play(ask_as_rpcd, "http://a.invalid");
    play(ask_as_rpcd, "ws://b.invalid");
    play(ask_as_healthd, "http://c.invalid");
    play(ask_as_healthd, "ws://d.invalid");
    http_free(http);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(nothing_blocks_and_threads_are_limited)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
