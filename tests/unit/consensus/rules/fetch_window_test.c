/* Runs the window against a link in virtual time. The source sends as serve_payloads.c does. */
#include "consensus/rules/fetch_window.h"
#include "shared/base/min_max.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

enum { PAYLOADS = 20000 };

struct link {
    uint64_t round_trip_us, bytes_per_s, payload_bytes;
};

struct outcome {
    uint64_t bytes_per_s, median_queue_us;
};

static int compare(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    if (x == y)
        return 0;
    return x < y ? -1 : 1;
}

/* The queue is what a commit would wait for when an acknowledgement has arrived at the source. */
static struct outcome fetch(struct link link)
{
    static uint64_t arrival_us[PAYLOADS], queue_us[PAYLOADS];
    const uint64_t one_way_us = link.round_trip_us / 2, sending_us = link.payload_bytes * 1000000 / link.bytes_per_s;
    struct fetch_window w;
    uint64_t now_us = 0, free_us = 0;
    unsigned sent = 0;
    fetch_window_begin(&w, 0);
    for (unsigned received = 0; received < PAYLOADS; received++) {
        const uint64_t window_bytes = fetch_window_grant(&w, now_us);
        assert_true(window_bytes <= FETCH_WINDOW_MAX_BYTES);
        queue_us[received] = saturating_sub(free_us, now_us + one_way_us);
        while (sent < PAYLOADS && (sent == received || (sent + 1 - received) * link.payload_bytes <= window_bytes)) {
            free_us = max_u64(free_us, now_us + one_way_us) + sending_us;
            arrival_us[sent++] = free_us + one_way_us;
        }
        now_us = arrival_us[received];
        fetch_window_note_payload(&w, link.payload_bytes, now_us);
    }
    qsort(queue_us, PAYLOADS, sizeof queue_us[0], compare);
    return (struct outcome){PAYLOADS * link.payload_bytes * 1000000 / now_us, queue_us[PAYLOADS / 2]};
}

static void the_window_fills_the_link_and_builds_no_queue(void **state)
{
    static const struct link links[] = {{80000, 12500000, 12288}, {80000, 12500000, 4096}, {80000, 12500000, 102400},
                                        {250000, 2500000, 12288}, {20000, 625000, 12288},  {40000, 100000000, 200704},
                                        {200, 500000000, 12288},  {20000, 625000, 102400}, {80000, 12500000, 2002944}};
    (void)state;
    for (size_t i = 0; i < sizeof links / sizeof links[0]; i++) {
        const struct link l = links[i];
        const struct outcome o = fetch(l);
        const uint64_t one_payload_us = l.payload_bytes * 1000000 / l.bytes_per_s;
        if (o.bytes_per_s < l.bytes_per_s * 6 / 10 ||
            o.median_queue_us > max_u64(max_u64(l.round_trip_us / 5, 10000), one_payload_us))
            fail_msg("link %zu: %lu bytes a second, and a queue of %lu us", i, (unsigned long)o.bytes_per_s,
                     (unsigned long)o.median_queue_us);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_window_fills_the_link_and_builds_no_queue)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
