/* A silent name server. libcurl takes this getaddrinfo instead of the C library's.
 */
#include "../testing.h"

#include "shared/base/clock.h"
#include "shared/curl/name_lookups.h"
#include "shared/outbound/outbound.h"
#include "tests/outbound_loop.h"

#include <netdb.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Then even a silent look-up ends, so that a client that waits for it fails the test and does not hang. */
#define PATIENCE_MS 10000

static atomic_bool is_silent;
/* Look-ups of other names fail at once. A thread of an earlier case may start late, and must not count for this one. */
static const char *_Atomic tested_name;
/* From 8.20, libcurl makes a second call for the IPv6 addresses of each look-up. */
static atomic_uint waiting_count, waiting_ipv6_count, other_count;
static struct outbound *client;
static bool is_done;

int getaddrinfo(const char *name, const char *service, const struct addrinfo *req, struct addrinfo **pai)
{
    const uint64_t end_ms = clock_mono_ms() + PATIENCE_MS;
    atomic_uint *count = req->ai_family == AF_INET6 ? &waiting_ipv6_count : &waiting_count;
    (void)service;
    (void)pai;
    if (!is_silent || strcmp(name, tested_name) != 0) {
        other_count++;
        return EAI_NONAME;
    }
    ++*count;
    while (is_silent && clock_mono_ms() < end_ms)
        (void)usleep(20000);
    --*count;
    return EAI_AGAIN;
}

static void on_reply(void *ctx, struct outbound_reply *reply)
{
    (void)ctx;
    assert_true(reply->rc < 0);
    is_done = true;
}

static void ask(const char *url, uint32_t timeout_ms)
{
    is_done = false;
    assert_int_equal(test_outbound_post(client, url, NULL, "{}", 2, timeout_ms, on_reply, NULL), 0);
    uv_run(uv_default_loop(), UV_RUN_DEFAULT);
    assert_true(is_done);
}

/* Each case has its own `other_url`, because libcurl caches failed look-ups from 8.16. */
static void run_case(const char *url, const char *other_url)
{
    const uint64_t end_ms = clock_mono_ms() + PATIENCE_MS;
    tested_name = strstr(url, "//") + 2;
    is_silent = true;
    for (int i = 0; i < 4 * NAME_LOOKUPS_BATCH; i++) {
        ask(url, 3);
        assert_true(clock_mono_ms() < end_ms);
    }
    assert_in_range(waiting_count, 1, 2 * NAME_LOOKUPS_BATCH + 1);
    assert_in_range(waiting_ipv6_count, 0, 2 * NAME_LOOKUPS_BATCH);
    other_count = 0;
    ask(other_url, PATIENCE_MS);
    assert_true(other_count > 0);
    assert_true(clock_mono_ms() < end_ms); /* it did not wait for a thread of the silent name */
    is_silent = false;
    for (other_count = 0; other_count == 0 || waiting_count + waiting_ipv6_count > 0;
         ask(url, PATIENCE_MS)) /* it asks again */
        assert_true(clock_mono_ms() < end_ms + PATIENCE_MS);
}

static void nothing_blocks_and_threads_are_limited(void **state)
{
    (void)state;
    client = test_outbound_new(NULL);
    run_case("http://a.invalid", "http://not-a.invalid");
    run_case("ws://b.invalid", "http://not-b.invalid");
    test_outbound_free(client);
}

static void the_client_is_freed_while_a_lookup_hangs(void **state)
{
    const uint64_t end_ms = clock_mono_ms() + PATIENCE_MS;
    (void)state;
    client = test_outbound_new(NULL);
    tested_name = "c.invalid";
    is_silent = true;
    while (waiting_count == 0) {
        ask("http://c.invalid", 20);
        assert_true(clock_mono_ms() < end_ms);
    }
    test_outbound_free(client);
    assert_true(waiting_count > 0);
    is_silent = false;
    while (waiting_count + waiting_ipv6_count > 0)
        (void)usleep(1000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(nothing_blocks_and_threads_are_limited),
                                       cmocka_unit_test(the_client_is_freed_while_a_lookup_hangs)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
