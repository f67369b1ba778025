/* Which campaign delay a status report leads to. The driver and the peers are made up. */
#include "consensus/core/core.h"
#include "consensus/election/election_preference.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static enum campaign_delay delay;

struct driver_view core_view(const struct core *core)
{
    static const struct membership nobody;
    (void)core;
    return (struct driver_view){.membership = &nobody};
}

bool peers_get_status_report(const struct peers *p, uint64_t id, uint64_t now_ms, struct msg_status_report *ret_record,
                             uint64_t *ret_age_ms)
{
    (void)p, (void)id, (void)now_ms;
    *ret_record = (struct msg_status_report){0};
    *ret_age_ms = UINT64_MAX;
    return false;
}

void driver_set_campaign_delay(struct driver *d, uint64_t now_ms, enum campaign_delay campaign_delay)
{
    (void)d, (void)now_ms;
    delay = campaign_delay;
}

void driver_set_preferred(struct driver *d, uint64_t id)
{
    (void)d;
    assert_int_equal(id, 0);
}

static enum campaign_delay find_delay(const struct msg_status_report *report)
{
    static struct core core;
    election_preference_update(&core, report);
    return delay;
}

static void a_stalled_voter_campaigns_after_a_witness_while_another_has_not_tried(void **state)
{
    const struct msg_status_report witness = {.reason = READY_WITNESS, .campaigns_later = 1};
    struct msg_status_report stalled = {.campaigns_later = 1, .attempt.result = ATTEMPT_STALLED};
    (void)state;
    assert_int_equal(find_delay(&stalled), find_delay(&witness));
    stalled.attempt.untried_voters = 1;
    assert_true(find_delay(&stalled) > find_delay(&witness));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stalled_voter_campaigns_after_a_witness_while_another_has_not_tried),
    };
    return cmocka_run_group_tests_name("election_preference", tests, NULL, NULL);
}
