#include "consensus/peers/link_estimate.h"
#include "tests/unit/testing.h"

static void only_a_steady_round_trip_is_distance(void **state)
{
    static const struct {
        const char *name;
        uint32_t round_trip_us, deviation_us;
        bool is_distant;
    } steps[] = {
        {"another zone", 1800, 100, false},          {"a busy peer", 9000, 12000, false},
        {"another region", 12000, 500, true},        {"a queue fills on the way", 40000, 45000, true},
        {"a slightly shorter route", 4000, 0, true}, {"the member has moved closer", 300, 50, false},
    };
    struct link_estimate e = {0};
    (void)state;
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        const struct tcp_sample sample = {.round_trip_us = steps[i].round_trip_us,
                                          .deviation_us = steps[i].deviation_us};
        link_estimate_note_round_trip(&e, &sample);
        if (e.is_distant != steps[i].is_distant)
            fail_msg("%s", steps[i].name);
    }
}

static void send_for(struct link_estimate *e, struct tcp_sample *total, unsigned seconds, uint32_t sent,
                     uint32_t resent)
{
    for (unsigned i = 0; i < seconds; i++) {
        const struct tcp_sample before = *total;
        total->sent += sent;
        total->resent += resent;
        link_estimate_note_packets(e, &before, total, e->counted_ms + 1000);
    }
}

static void loss_is_recent_and_survives_a_wrapped_counter(void **state)
{
    struct link_estimate e = {0};
    struct tcp_sample total = {.sent = UINT32_MAX - 5000, .resent = UINT32_MAX - 50};
    (void)state;
    send_for(&e, &total, 60, 1000, 20);
    assert_in_range(link_estimate_quality(&e).loss_per_10000, 199, 200);
    send_for(&e, &total, 180, 1000, 0);
    assert_int_equal(link_estimate_quality(&e).loss_per_10000, 0);
}

static void loss_never_separates_near_from_distant_members(void **state)
{
    struct link_estimate e = {0};
    struct tcp_sample total = {.round_trip_us = 200};
    (void)state;
    send_for(&e, &total, 60, 1000, 300);
    link_estimate_note_round_trip(&e, &total);
    assert_false(e.is_distant);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_steady_round_trip_is_distance),
        cmocka_unit_test(loss_is_recent_and_survives_a_wrapped_counter),
        cmocka_unit_test(loss_never_separates_near_from_distant_members),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
