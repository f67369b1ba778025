/* Rules that every decision must follow, over all inputs. */
#include "supervisor/conductor/decide/decide.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define NOW (100000 * MS_NS)
#define LATER (NOW + MS_NS)

static unsigned take(unsigned *code, unsigned count)
{
    unsigned value = *code % count;
    *code /= count;
    return value;
}

/* Returns false for a code above the last. */
static bool make_input(unsigned code, struct decide_input *in)
{
    static const enum wait_reason steps[] = {WAIT_NONE, WAIT_START, WAIT_STOP, WAIT_BLOCK_END, WAIT_TRANSFER};
    static const struct failover failovers[] = {
        {.why = ""},
        {.outranked = 1, .why = "outranked", .wait = {WAIT_FAILOVER_DELAY, LATER}},
        {.outranked = 1, .why = "outranked"}};
    *in = (struct decide_input){.now_ns = NOW};
    in->leadership = take(&code, LEADERSHIP_COUNT);
    in->leadership_since_ns = take(&code, 2) != 0 ? NOW : 0;
    in->mode = take(&code, MODE_COUNT);
    in->sequencer = take(&code, SEQUENCER_STATE_COUNT);
    in->step = steps[take(&code, 5)];
    in->may_command = take(&code, 2);
    in->recovery = take(&code, RECOVER_BY_COUNT);
    const unsigned harm = take(&code, 3);
    in->must_stop = harm == 1;
    in->lacks_recover_mode = harm == 2 && in->sequencer == SEQUENCER_RUNS;
    in->permit = take(&code, PERMIT_STATUS_COUNT);
    in->start = take(&code, 2) != 0 ? (struct wait){WAIT_QUIET, LATER} : (struct wait){0};
    in->stop = (struct wait){WAIT_RETRY, take(&code, 2) != 0 ? LATER : NOW};
    in->block = take(&code, 2) != 0 ? (struct wait){WAIT_BLOCK, LATER} : (struct wait){WAIT_NONE, NOW};
    in->failover = failovers[take(&code, 3)];
    return code == 0;
}

static bool forbids_sequencing(const struct decide_input *in)
{
    return in->mode == MODE_HALT || in->mode == MODE_REPLICA;
}

static bool builds_harmful_blocks(const struct decide_input *in)
{
    return in->must_stop || in->lacks_recover_mode;
}

static bool is_allowed(const struct decide_input *in, enum decide_action action)
{
    bool leads = in->leadership == LEADERSHIP_HERE && in->mode != MODE_SHUT_DOWN;
    bool commands = in->mode != MODE_MANUAL && in->mode != MODE_SHUT_DOWN && in->may_command;
    bool may_start = leads && commands && in->step == WAIT_NONE && in->start.until_ns <= NOW;
    if (leads && forbids_sequencing(in) && action != DECIDE_TRANSFER && action != DECIDE_NOTHING)
        return action == DECIDE_STOP && commands && in->stop.until_ns <= NOW &&
               (in->step == WAIT_START || (in->step == WAIT_NONE && in->sequencer >= SEQUENCER_MAY_RUN));
    switch (action) {
    case DECIDE_START:
        return may_start && in->mode == MODE_SEQUENCE && in->sequencer != SEQUENCER_RUNS &&
               recovery_method_replays(in->recovery);
    case DECIDE_ACCEPT_RUNNING:
        return may_start && in->sequencer == SEQUENCER_RUNS && in->recovery == RECOVER_BY_REPLAY &&
               in->permit == PERMIT_STATUS_NONE;
    case DECIDE_START_ON_OWN_HEAD:
        return may_start && in->mode == MODE_SEQUENCE && in->sequencer < SEQUENCER_MAY_RUN &&
               in->recovery == RECOVER_BY_OWN_HEAD_START;
    case DECIDE_STOP:
        if (!leads && in->step == WAIT_START)
            return commands && in->stop.until_ns <= NOW;
        return commands && in->stop.until_ns <= NOW && in->step == WAIT_NONE && in->sequencer >= SEQUENCER_MAY_RUN &&
               (leads ? builds_harmful_blocks(in) ||
                            (in->recovery != RECOVER_BY_REPLAY && in->permit != PERMIT_STATUS_HELD)
                      : in->leadership != LEADERSHIP_UNKNOWN);
    case DECIDE_TRANSFER:
        return leads && failover_is_due(&in->failover) && in->step != WAIT_BLOCK_END && in->step != WAIT_TRANSFER;
    case DECIDE_PERMIT:
        return leads && in->step == WAIT_NONE && in->sequencer == SEQUENCER_RUNS &&
               in->permit == PERMIT_STATUS_GRANTABLE;
    default:
        return true;
    }
}

/* Returns the rule that the decision breaks, or NULL. */
static const char *find_broken_rule(const struct decide_input *in, const struct decide_output *out)
{
    bool leads = in->leadership == LEADERSHIP_HERE && in->mode != MODE_SHUT_DOWN;
    bool builds = in->sequencer > SEQUENCER_IDLE && in->permit == PERMIT_STATUS_HELD && in->block.reason == WAIT_NONE;
    bool is_deposed = in->leadership == LEADERSHIP_ELSEWHERE || in->leadership == LEADERSHIP_ENDED ||
                      (in->leadership == LEADERSHIP_ENDED_WITH_WORKER && in->leadership_since_ns == 0);
    if (!is_allowed(in, out->action))
        return "the action is not allowed";
    if (is_allowed(in, DECIDE_TRANSFER) && out->action != DECIDE_TRANSFER)
        return "a handover that is due comes first";
    if (!leads && is_allowed(in, DECIDE_STOP) && (is_deposed || in->step == WAIT_START) != (out->action == DECIDE_STOP))
        return "a sequencer is stopped when its node is known not to lead";
    if (leads && (builds_harmful_blocks(in) || forbids_sequencing(in)) && is_allowed(in, DECIDE_STOP) &&
        out->action != DECIDE_STOP && out->action != DECIDE_TRANSFER)
        return "a sequencer whose blocks do harm is stopped";
    if (out->action == DECIDE_PERMIT && in->lacks_recover_mode && in->mode != MODE_MANUAL)
        return "a sequencer without the recover mode that it needs gets no permit";
    if (out->action != DECIDE_NOTHING)
        return *out->why == '\0' ? "an action says why" : NULL;
    if (out->wait.until_ns <= NOW)
        return "a wait ends in the future";
    if (leads && !builds && out->wait.reason == WAIT_NONE)
        return "a leader that does not build names what it waits for";
    if (leads && (in->failover.wait.until_ns == LATER || in->block.until_ns == LATER) && out->wait.until_ns != LATER)
        return "a leader wakes when its block or its handover is due";
    return NULL;
}

static void test_every_input(void **state)
{
    struct decide_input in;
    (void)state;
    for (unsigned code = 0; make_input(code, &in); code++) {
        const struct decide_output out = decide_next(&in);
        const char *rule = find_broken_rule(&in, &out);
        if (rule != NULL)
            fail_msg("input %u, action %d: %s", code, (int)out.action, rule);
    }
}

/* An unhealthy leader is outranked here. */
static void test_the_eight_cases_of_the_go_conductor(void **state)
{
    static const enum decide_action actions[2][2][2] = {
        /* by leader, healthy, active */
        {{DECIDE_NOTHING, DECIDE_STOP}, {DECIDE_NOTHING, DECIDE_STOP}},
        {{DECIDE_TRANSFER, DECIDE_TRANSFER}, {DECIDE_START, DECIDE_NOTHING}},
    };
    (void)state;
    for (unsigned i = 0; i < 8; i++) {
        unsigned leader = i / 4, healthy = i / 2 % 2, active = i % 2;
        const struct decide_input in = {.now_ns = NOW,
                                        .leadership = leader ? LEADERSHIP_HERE : LEADERSHIP_ELSEWHERE,
                                        .sequencer = active ? SEQUENCER_RUNS : SEQUENCER_IDLE,
                                        .may_command = true,
                                        .permit = leader && active ? PERMIT_STATUS_HELD : PERMIT_STATUS_NONE,
                                        .failover = {.outranked = leader && !healthy, .why = "unhealthy"}};
        assert_int_equal(decide_next(&in).action, actions[leader][healthy][active]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_input),
        cmocka_unit_test(test_the_eight_cases_of_the_go_conductor),
    };
    return cmocka_run_group_tests_name("decide", tests, NULL, NULL);
}
