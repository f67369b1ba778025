/* Checks rules that decide_next() must follow for every combination of its inputs, and the eight cases of the Go
 * op-conductor. */
#include "supervisor/conductor/decide/decide.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define NOW UINT64_C(100000000000)
#define FUTURE (NOW + 700)
#define WORK_DEADLINE (NOW + 900)

/* Takes the next value, below `n`, from the number of a combination. */
static unsigned take(uint64_t *code, unsigned n)
{
    unsigned v = (unsigned)(*code % n);
    *code /= n;
    return v;
}

static const enum ready_reason reasons[] = {
    READY_OK,        READY_UNKNOWN,    READY_NODE_DOWN, READY_CONDUCTOR_DISABLED,
    READY_UNHEALTHY, READY_EL_SYNCING, READY_LAGGING,   READY_HELD_DOWN,
    READY_NO_RPC,    READY_WITNESS,
};
#define REASONS (sizeof reasons / sizeof reasons[0])

/* Makes the combination with that number. Of each time, it only matters whether it has passed. Returns 0 while the
 * number is that of a combination. */
static uint64_t make_input(uint64_t code, struct decide_input *in)
{
    static const unsigned failures[] = {0, 1, DECIDE_START_FAILURES};
    static const uint64_t progress[] = {NOW - 1, NOW - DECIDE_PROGRESS_NS, NOW - DECIDE_STRANDED_NS};
    *in = (struct decide_input){.now_ns = NOW};
    in->standing = (enum decide_standing)take(&code, STANDING_COUNT);
    in->order = (enum decide_order)take(&code, ORDER_COUNT);
    in->sequencer = (enum sequencer_state)take(&code, SEQUENCER_STATE_COUNT);
    in->work = (enum sequencer_work)take(&code, WORK_COUNT);
    in->work_deadline_ns = in->work != WORK_NONE ? WORK_DEADLINE : 0;
    in->reason = reasons[take(&code, REASONS)];
    in->remedy = (enum decide_remedy)take(&code, REMEDY_COUNT);
    in->permit = (enum decide_permit)take(&code, DECIDE_PERMIT_COUNT);
    in->target = (enum choose_class)take(&code, CHOOSE_CLASS_COUNT);
    in->healthd_up = take(&code, 2);
    in->is_ahead = take(&code, 2);
    in->start_failures = failures[take(&code, 3)];
    in->standing_since_ns = take(&code, 2) ? NOW - 1 : NOW - DECIDE_STRANDED_NS;
    in->progress_ns = in->head_moved_ns = progress[take(&code, 3)];
    in->node_moved_ns =
        in->healthd_up ? NOW - 1 : 0; /* tied to healthd_up to save combinations: no decision uses both */
    in->grace_until_ns = take(&code, 2) * FUTURE;
    in->is_target_ahead = in->grace_until_ns != 0; /* tied likewise */
    in->not_before_ns[DECIDE_START] = in->not_before_ns[DECIDE_ADOPT] = take(&code, 2) * FUTURE;
    in->not_before_ns[DECIDE_STOP] = in->not_before_ns[DECIDE_PERMIT] = take(&code, 2) * FUTURE;
    in->not_before_ns[DECIDE_TRANSFER] = take(&code, 2) * FUTURE;
    return code;
}

static bool leads(const struct decide_input *in)
{
    return in->standing == STANDING_LEADER || in->standing == STANDING_NAMED;
}

/* Returns the rule that is broken, or NULL. */
static const char *check(const struct decide_input *in, const struct decide_output *out)
{
    enum decide_action a = out->action;
    bool paused = in->order == ORDER_PAUSE || in->order == ORDER_NEW_CLUSTER, leaving = in->order == ORDER_SHUT_DOWN;
    bool starting = in->work == WORK_EXPORT || in->work == WORK_START;
    bool node_up = in->sequencer != SEQUENCER_DOWN, witness = in->reason == READY_WITNESS;
    bool is_silent = in->sequencer == SEQUENCER_UNKNOWN || in->sequencer == SEQUENCER_MAY_RUN;
    bool is_idle = in->sequencer == SEQUENCER_IDLE;
    if (a >= DECIDE_ACTION_COUNT || (a != DECIDE_NOTHING && *out->why == '\0'))
        return "no such action, or no reason for it";
    if ((a == DECIDE_START || a == DECIDE_ADOPT || a == DECIDE_TRANSFER) && !leads(in))
        return "acts as a leader without leading";
    if (!paused && a == DECIDE_PERMIT && in->not_before_ns[DECIDE_PERMIT] > in->now_ns)
        return "a permit while the execution client has lost its head";
    if (a == DECIDE_PERMIT && !(leads(in) && in->sequencer == SEQUENCER_RUNS && in->permit == PERMIT_EARNED))
        return "a permit without equal heads, a leader and a running sequencer";
    if (in->work != WORK_NONE && a != DECIDE_NOTHING && !(a == DECIDE_STOP && starting))
        return "two operations at a time";
    if (in->work != WORK_NONE && leads(in) && a != DECIDE_NOTHING)
        return "a leader begins something during an operation";
    if (paused && (a == DECIDE_START || a == DECIDE_ADOPT || a == DECIDE_STOP))
        return "touches the sequencer while paused";
    if (paused && a == DECIDE_TRANSFER && in->sequencer == SEQUENCER_RUNS &&
        (in->reason == READY_OK || NOW < in->progress_ns + DECIDE_PROGRESS_NS ||
         NOW < in->node_moved_ns + DECIDE_PROGRESS_NS))
        return "takes leadership from a paused node that still builds blocks";
    if (leaving && a != DECIDE_NOTHING)
        return "acts during a shutdown";
    if (!in->healthd_up && (a == DECIDE_START || a == DECIDE_ADOPT || a == DECIDE_STOP))
        return "commands op-node without healthd";
    if (!node_up && (a == DECIDE_START || a == DECIDE_ADOPT))
        return "starts an op-node that is down";
    if (witness && (a == DECIDE_START || a == DECIDE_ADOPT))
        return "a witness sequences";
    if (a == DECIDE_START && (in->sequencer == SEQUENCER_RUNS || (is_silent && in->permit == PERMIT_GIVEN)))
        return "starts a sequencer that runs";
    if (a == DECIDE_ADOPT && is_idle)
        return "adopts a sequencer that does not run";
    if (a == DECIDE_START && in->reason == READY_CONDUCTOR_DISABLED)
        return "starts an op-node that asks no conductor";
    if (a == DECIDE_STOP && leads(in))
        return "a leader stops its sequencer without handing over";
    if (a == DECIDE_STOP && in->standing == STANDING_OUTSIDER && !starting)
        return "stops a live sequencer although nobody else is known to lead";
    if (a == DECIDE_TRANSFER && (in->target == CHOOSE_NONE || in->not_before_ns[DECIDE_TRANSFER] > NOW))
        return "transfers to nobody, or a second time";
    if (a == DECIDE_TRANSFER && in->target == CHOOSE_LAST && NOW < in->head_moved_ns + DECIDE_PROGRESS_NS)
        return "gives leadership to a node on another branch without need";
    if (a == DECIDE_TRANSFER && in->target <= CHOOSE_FALLBACK && node_up && !paused && in->reason == READY_OK &&
        in->start_failures == 0 && (!in->is_ahead || in->is_target_ahead))
        return "gives leadership to a node that is not ready although this one is";
    if (a == DECIDE_TRANSFER && in->standing == STANDING_NAMED &&
        NOW < in->standing_since_ns + DECIDE_START_BUDGET_NS && !witness && is_idle && in->start_failures == 0 &&
        !in->is_ahead && in->reason != READY_NODE_DOWN && in->reason != READY_CONDUCTOR_DISABLED)
        return "a leader that an operator named does not use its time";
    if (a == DECIDE_TRANSFER && in->reason == READY_OK && in->permit == PERMIT_GIVEN && in->sequencer == SEQUENCER_RUNS)
        return "a good sequencing leader gives up";
    if (a == DECIDE_NOTHING && in->work != WORK_NONE && out->wake_ns > WORK_DEADLINE && !leaving && !paused)
        return "does not look at an operation's deadline";
    if (a == DECIDE_NOTHING && out->wake_ns <= in->now_ns)
        return "would spin";
    /* A leader that does not act must decide again later, unless it sequences with a permit or only an event can help.
     */
    if (a == DECIDE_NOTHING && leads(in) && in->order == ORDER_SEQUENCE && in->work == WORK_NONE && node_up &&
        !witness && in->healthd_up && in->permit != PERMIT_GIVEN && in->reason != READY_CONDUCTOR_DISABLED &&
        out->wake_ns == DECIDE_NEVER)
        return "a leader that does not sequence sleeps for ever";
    /* A sequencer that runs beside another leader is stopped, now or soon. */
    if (a == DECIDE_NOTHING && !leads(in) && in->order == ORDER_SEQUENCE && in->work == WORK_NONE && in->healthd_up &&
        in->sequencer == SEQUENCER_RUNS && in->standing != STANDING_OUTSIDER && out->wake_ns == DECIDE_NEVER)
        return "a sequencer runs on beside another leader";
    return NULL;
}

/* More rules, for a leader with nothing under way. */
static const char *check_leader(const struct decide_input *in, enum decide_action a)
{
    bool can = in->reason != READY_WITNESS && in->sequencer != SEQUENCER_DOWN && in->reason != READY_CONDUCTOR_DISABLED;
    bool sequences = can && in->sequencer == SEQUENCER_RUNS;
    bool is_idle = in->sequencer == SEQUENCER_IDLE;
    bool unfit = in->reason == READY_UNHEALTHY || in->reason == READY_NODE_DOWN || in->reason == READY_EL_SYNCING ||
                 in->reason == READY_UNKNOWN || in->reason == READY_NO_RPC;
    bool may_pass_on = in->target == CHOOSE_READY && in->not_before_ns[DECIDE_TRANSFER] == 0;
    if (may_pass_on && (!can || (sequences && unfit && (in->grace_until_ns == 0 || in->remedy == REMEDY_NONE))) &&
        a != DECIDE_TRANSFER)
        return "a leader that cannot sequence well does not hand over to a ready voter";
    if (!can && in->target != CHOOSE_NONE && in->not_before_ns[DECIDE_TRANSFER] == 0 &&
        NOW >= in->progress_ns + DECIDE_PROGRESS_NS && a != DECIDE_TRANSFER)
        return "a leader that cannot sequence lets nobody else try";
    if (can && is_idle && in->permit != PERMIT_GIVEN && in->healthd_up && in->target == CHOOSE_NONE &&
        in->not_before_ns[DECIDE_START] == 0 && in->reason != READY_UNKNOWN && a != DECIDE_START)
        return "a leader that can start, and cannot hand over, does not try";
    if (sequences && (a == DECIDE_START || a == DECIDE_STOP))
        return "a sequencer that runs is started a second time, or stopped without a handover";
    return NULL;
}

static void test_every_combination(void **state)
{
    uint64_t actions[DECIDE_ACTION_COUNT] = {0};
    struct decide_input in;
    (void)state;
    for (uint64_t code = 0; make_input(code, &in) == 0; code++) {
        struct decide_output out = decide_next(&in);
        const char *broken = check(&in, &out);

        if (broken == NULL && leads(&in) && in.order == ORDER_SEQUENCE && in.work == WORK_NONE)
            broken = check_leader(&in, out.action);
        if (broken != NULL)
            fail_msg("combination %llu: %s (action %d)", (unsigned long long)code, broken, (int)out.action);
        actions[out.action]++;
    }
    for (unsigned a = 0; a < DECIDE_ACTION_COUNT; a++) /* test_the_other_ways has the restarts */
        assert_int_equal(actions[a] > 0, a != DECIDE_RESTART);
}

/* A way only takes the place of a start or an adoption. So it never delays a handover. */
static void test_the_other_ways(void **state)
{
    uint64_t restarts = 0;
    struct decide_input in;
    (void)state;
    for (uint64_t code = 0; make_input(code, &in) == 0; code += 101) {
        in.not_before_ns[DECIDE_RESTART] = in.not_before_ns[DECIDE_STOP] = in.not_before_ns[DECIDE_START];
        enum decide_action usual = decide_next(&in).action;
        bool joins = usual == DECIDE_START || usual == DECIDE_ADOPT;
        in.way = WAY_WAIT;
        assert_int_equal(decide_next(&in).action, joins ? DECIDE_NOTHING : usual);
        in.way = WAY_OWN_HEAD;
        enum decide_action own = decide_next(&in).action;
        assert_int_equal(own, !joins ? usual : in.sequencer >= SEQUENCER_MAY_RUN ? DECIDE_STOP : DECIDE_RESTART);
        restarts += own == DECIDE_RESTART;
    }
    assert_true(restarts > 0);
}

static struct decide_input base(bool leader, bool healthy, bool active)
{
    return (struct decide_input){
        .now_ns = NOW,
        .standing = leader ? STANDING_LEADER : STANDING_FOLLOWER,
        .standing_since_ns = NOW - 50,
        .progress_ns = NOW - 50,
        .head_moved_ns = NOW - 50,
        .healthd_up = true,
        .reason = healthy ? READY_OK : READY_UNHEALTHY,
        .sequencer = active ? SEQUENCER_RUNS : SEQUENCER_IDLE,
        .permit = leader && active ? PERMIT_GIVEN : NO_PERMIT,
        .target = CHOOSE_READY,
    };
}

static enum decide_action decide(const struct decide_input *in)
{
    return decide_next(in).action;
}

static void test_the_eight_cases(void **state)
{
    static const enum decide_action want[2][2][2] = {
        {{DECIDE_NOTHING, DECIDE_STOP}, {DECIDE_NOTHING, DECIDE_STOP}},
        {{DECIDE_TRANSFER, DECIDE_TRANSFER}, {DECIDE_START, DECIDE_NOTHING}},
    };
    (void)state;
    for (unsigned i = 0; i < 8; i++) {
        struct decide_input in = base(i & 4, i & 2, i & 1);

        assert_int_equal(decide(&in), want[i >> 2][i >> 1 & 1][i & 1]);
    }
}

static void test_no_other_can(void **state)
{
    struct decide_input in = base(true, false, false);
    (void)state;
    /* While no voter is ready, the leader tries to start, and keeps leadership while the head moves. */
    in.target = CHOOSE_FALLBACK;
    assert_int_equal(decide(&in), DECIDE_START);
    in.start_failures = DECIDE_START_FAILURES;
    assert_int_equal(decide(&in), DECIDE_TRANSFER);
    in.target = CHOOSE_NONE;
    assert_int_equal(decide(&in), DECIDE_START);
    in = base(true, false, true);
    in.target = CHOOSE_FALLBACK;
    assert_int_equal(decide(&in), DECIDE_NOTHING);
    assert_int_equal(decide_next(&in).wake_ns, in.progress_ns + DECIDE_PROGRESS_NS);
    in.progress_ns = NOW - DECIDE_PROGRESS_NS;
    assert_int_equal(decide(&in), DECIDE_TRANSFER);
}

static void test_at_most_one_transfer(void **state)
{
    struct decide_input in = base(true, false, false);
    (void)state;
    in.not_before_ns[DECIDE_TRANSFER] = NOW + 1000; /* it gave leadership away, and won it again */
    assert_int_equal(decide(&in), DECIDE_START);
    in.not_before_ns[DECIDE_START] = NOW + 5000;
    assert_int_equal(decide_next(&in).wake_ns, NOW + 1000);
}

static void test_a_started_sequencer_has_time(void **state)
{
    struct decide_input in = base(true, false, true);
    (void)state;
    in.grace_until_ns = NOW + 40;
    assert_int_equal(decide(&in), DECIDE_NOTHING);
    assert_int_equal(decide_next(&in).wake_ns, NOW + 40);
    in.grace_until_ns = NOW;
    assert_int_equal(decide(&in), DECIDE_TRANSFER);
}

/* After a start, an op-node may be slow or behind for a while, but not gone. */
static void test_a_death_after_a_start(void **state)
{
    static const struct {
        enum ready_reason reason;
        bool dead;
        enum choose_class target;
        enum decide_action want;
    } rows[] = {
        {READY_NODE_DOWN, false, CHOOSE_READY, DECIDE_NOTHING},
        {READY_NODE_DOWN, true, CHOOSE_READY, DECIDE_TRANSFER},
        {READY_NODE_DOWN, true, CHOOSE_FALLBACK, DECIDE_NOTHING},
        {READY_NODE_DOWN, true, CHOOSE_NONE, DECIDE_NOTHING},
        {READY_UNHEALTHY, false, CHOOSE_READY, DECIDE_NOTHING},
        {READY_UNHEALTHY, true, CHOOSE_READY, DECIDE_TRANSFER}, /* the execution client is gone */
        {READY_EL_SYNCING, false, CHOOSE_READY, DECIDE_NOTHING},
        {READY_UNKNOWN, false, CHOOSE_READY, DECIDE_NOTHING},
        {READY_CONDUCTOR_DISABLED, false, CHOOSE_READY, DECIDE_TRANSFER},
        {READY_OK, false, CHOOSE_READY, DECIDE_NOTHING},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        for (unsigned s = SEQUENCER_MAY_RUN; s <= SEQUENCER_RUNS; s++) {
            struct decide_input in = base(true, false, true);

            in.sequencer = (enum sequencer_state)s;
            in.reason = rows[i].reason;
            in.remedy = rows[i].dead ? REMEDY_NONE : REMEDY_TIME;
            in.target = rows[i].target;
            in.grace_until_ns = NOW + 40;
            if (decide(&in) != rows[i].want)
                fail_msg("row %zu, sequencer %u: action %d", i, s, (int)decide(&in));
        }
    }
}

static void test_an_old_head_is_cured_by_starting(void **state)
{
    struct decide_input in = base(true, false, false);
    (void)state;
    in.remedy = REMEDY_START;
    assert_int_equal(decide(&in), DECIDE_START);
    in.start_failures = 1;
    assert_int_equal(decide(&in), DECIDE_TRANSFER);
}

static void test_start_budget(void **state)
{
    struct decide_input in = base(true, true, false);
    (void)state;
    in.start_failures = 1;
    assert_int_equal(decide(&in), DECIDE_START);
    in.standing_since_ns = NOW - DECIDE_START_BUDGET_NS;
    assert_int_equal(decide(&in), DECIDE_TRANSFER);
    in.target = CHOOSE_FALLBACK;
    assert_int_equal(decide(&in), DECIDE_START);
}

/* A node that an operator chose may try to start although it is not ready. */
static void test_an_operators_choice_has_its_time(void **state)
{
    struct decide_input in = base(true, false, false);
    (void)state;
    assert_int_equal(decide(&in), DECIDE_TRANSFER);
    in.standing = STANDING_NAMED;
    assert_int_equal(decide(&in), DECIDE_START);
    in.healthd_up = false;
    assert_int_equal(decide(&in), DECIDE_NOTHING);
    assert_int_equal(decide_next(&in).wake_ns, in.standing_since_ns + DECIDE_START_BUDGET_NS);
    in.standing_since_ns = NOW - DECIDE_START_BUDGET_NS;
    assert_int_equal(decide(&in), DECIDE_TRANSFER);
    /* It does not try if op-node does not answer. */
    in = base(true, false, false);
    in.standing = STANDING_NAMED;
    in.reason = READY_NODE_DOWN;
    assert_int_equal(decide(&in), DECIDE_TRANSFER);
}

/* op-node has other blocks than consensus. The leader waits for a while, then hands over. */
static void test_a_stranded_leader(void **state)
{
    for (unsigned active = 0; active < 2; active++) {
        struct decide_input in = base(true, true, active);

        (void)state;
        in.permit = NO_PERMIT;
        in.is_ahead = true;
        in.progress_ns = NOW - DECIDE_STRANDED_NS + 1;
        assert_int_equal(decide(&in), active ? DECIDE_ADOPT : DECIDE_START);
        in.progress_ns--;
        assert_int_equal(decide(&in), DECIDE_TRANSFER);
        in.target = CHOOSE_FALLBACK; /* not ready, but it can at least try */
        assert_int_equal(decide(&in), active ? DECIDE_ADOPT : DECIDE_TRANSFER);
        in.is_target_ahead = true; /* the others are ahead, too, and would do no better */
        assert_int_equal(decide(&in), active ? DECIDE_ADOPT : DECIDE_START);
        in.is_target_ahead = false;
        in.target = CHOOSE_READY;
        in.permit = active ? PERMIT_GIVEN : NO_PERMIT;
        assert_int_equal(decide(&in), active ? DECIDE_NOTHING : DECIDE_TRANSFER);
    }
}

/* The leader does not try to start an op-node that does not answer if another voter can take over. */
static void test_a_silent_op_node(void **state)
{
    for (unsigned active = 0; active < 2; active++) {
        struct decide_input in = base(true, false, active);

        (void)state;
        in.reason = READY_NODE_DOWN;
        assert_int_equal(decide(&in), DECIDE_TRANSFER);
    }
    struct decide_input in = base(true, false, false);

    in.reason = READY_NODE_DOWN;
    in.target = CHOOSE_FALLBACK;
    assert_int_equal(decide(&in), DECIDE_TRANSFER);
    in.target = CHOOSE_NONE;
    assert_int_equal(decide(&in), DECIDE_START);
}

static void test_no_permit_while_the_head_is_lost(void **state)
{
    struct decide_input in = base(true, true, true);
    (void)state;
    in.permit = NO_PERMIT;
    in.permit = PERMIT_EARNED;
    in.not_before_ns[DECIDE_PERMIT] = NOW + 10;
    assert_int_equal(decide(&in), DECIDE_NOTHING);
    assert_int_equal(decide_next(&in).wake_ns, NOW + 10);
    in.not_before_ns[DECIDE_PERMIT] = NOW;
    assert_int_equal(decide(&in), DECIDE_PERMIT);
}

/* A paused leader leaves its sequencer alone, but gives leadership away if the sequencer does not run. */
static void test_a_paused_leader(void **state)
{
    static const struct {
        enum sequencer_state sequencer;
        enum ready_reason reason;
        enum decide_order order;
        enum decide_standing standing;
        uint64_t not_before_ns; /* for transfers */
        enum choose_class target;
        enum decide_action want;
    } rows[] = {
        {SEQUENCER_RUNS, READY_OK, ORDER_PAUSE, STANDING_LEADER, 0, CHOOSE_READY, DECIDE_NOTHING},
        {SEQUENCER_RUNS, READY_UNHEALTHY, ORDER_PAUSE, STANDING_LEADER, 0, CHOOSE_READY, DECIDE_NOTHING},
        {SEQUENCER_IDLE, READY_OK, ORDER_PAUSE, STANDING_LEADER, 0, CHOOSE_READY, DECIDE_TRANSFER},
        {SEQUENCER_DOWN, READY_OK, ORDER_PAUSE, STANDING_LEADER, 0, CHOOSE_READY, DECIDE_TRANSFER},
        {SEQUENCER_UNKNOWN, READY_OK, ORDER_PAUSE, STANDING_LEADER, 0, CHOOSE_READY, DECIDE_NOTHING},
        {SEQUENCER_UNKNOWN, READY_NODE_DOWN, ORDER_PAUSE, STANDING_LEADER, 0, CHOOSE_READY, DECIDE_TRANSFER},
        /* No other voter is ready, or leadership has just come back. */
        {SEQUENCER_IDLE, READY_OK, ORDER_PAUSE, STANDING_LEADER, 0, CHOOSE_FALLBACK, DECIDE_NOTHING},
        {SEQUENCER_IDLE, READY_OK, ORDER_PAUSE, STANDING_LEADER, 0, CHOOSE_NONE, DECIDE_NOTHING},
        {SEQUENCER_IDLE, READY_OK, ORDER_PAUSE, STANDING_LEADER, FUTURE, CHOOSE_READY, DECIDE_NOTHING},
        /* The operator of a new cluster, or one who chose this node, may be about to start the sequencer. */
        {SEQUENCER_IDLE, READY_OK, ORDER_NEW_CLUSTER, STANDING_LEADER, 0, CHOOSE_READY, DECIDE_NOTHING},
        {SEQUENCER_IDLE, READY_OK, ORDER_PAUSE, STANDING_NAMED, 0, CHOOSE_READY, DECIDE_NOTHING},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        bool runs = rows[i].sequencer == SEQUENCER_RUNS;
        struct decide_input in = base(true, true, runs);

        in.sequencer = rows[i].sequencer;
        in.reason = rows[i].reason;
        in.order = rows[i].order;
        in.standing = rows[i].standing;
        in.not_before_ns[DECIDE_TRANSFER] = rows[i].not_before_ns;
        in.target = rows[i].target;
        if (decide(&in) != rows[i].want)
            fail_msg("row %zu: action %d", i, (int)decide(&in));
        if (rows[i].not_before_ns != 0)
            assert_int_equal(decide_next(&in).wake_ns, FUTURE);
        if (runs) { /* the sequencer runs but builds no blocks */
            in.progress_ns = 0;
            assert_int_equal(decide(&in), rows[i].reason == READY_OK ? DECIDE_NOTHING : DECIDE_TRANSFER);
        }
        if (rows[i].target == CHOOSE_FALLBACK) {
            assert_int_equal(decide_next(&in).wake_ns, in.progress_ns + DECIDE_PROGRESS_NS);
            in.progress_ns = NOW - DECIDE_PROGRESS_NS;
            assert_int_equal(decide(&in), DECIDE_TRANSFER);
        }
        if (in.standing != STANDING_NAMED)
            continue;
        assert_int_equal(decide_next(&in).wake_ns, in.standing_since_ns + DECIDE_START_BUDGET_NS);
        in.standing_since_ns = NOW - DECIDE_START_BUDGET_NS;
        assert_int_equal(decide(&in), DECIDE_TRANSFER);
    }
}

static void test_worker_restart(void **state)
{
    struct decide_input in = base(false, true, true);
    (void)state;
    in.standing = STANDING_CUT_OFF;
    assert_int_equal(decide(&in), DECIDE_NOTHING);
    assert_int_equal(decide_next(&in).wake_ns, in.standing_since_ns + DECIDE_REJOIN_NS);
    in.standing_since_ns = NOW - DECIDE_REJOIN_NS;
    assert_int_equal(decide(&in), DECIDE_STOP);
    in.standing_since_ns = NOW;
    in.standing = STANDING_DEPOSED; /* this node stepped down: stop at once */
    assert_int_equal(decide(&in), DECIDE_STOP);
    /* Leadership was won back while the sequencer runs: it is adopted, not stopped. */
    in = base(true, true, true);
    in.permit = NO_PERMIT;
    assert_int_equal(decide(&in), DECIDE_ADOPT);
    in.permit = PERMIT_EARNED;
    assert_int_equal(decide(&in), DECIDE_PERMIT);
}

static void test_waits_for_the_first_check(void **state)
{
    struct decide_input in = base(true, true, false);
    (void)state;
    in.reason = READY_UNKNOWN;
    assert_int_equal(decide(&in), DECIDE_NOTHING);
    assert_int_equal(decide_next(&in).wake_ns, in.standing_since_ns + DECIDE_FIRST_CHECK_NS);
    in.standing_since_ns = NOW - DECIDE_FIRST_CHECK_NS;
    assert_int_equal(decide(&in), DECIDE_TRANSFER);
    in.target = CHOOSE_FALLBACK;
    assert_int_equal(decide(&in), DECIDE_START);
}

static void test_retries(void **state)
{
    struct decide_input in = base(true, true, false);
    (void)state;
    in.not_before_ns[DECIDE_START] = NOW + 10;
    assert_int_equal(decide(&in), DECIDE_NOTHING);
    assert_int_equal(decide_next(&in).wake_ns, NOW + 10);
    in = base(false, true, true);
    in.not_before_ns[DECIDE_STOP] = NOW + 20;
    assert_int_equal(decide(&in), DECIDE_NOTHING);
    assert_int_equal(decide_next(&in).wake_ns, NOW + 20);
    in = base(true, false, true);
    in.not_before_ns[DECIDE_TRANSFER] = NOW + 30;
    assert_int_equal(decide(&in), DECIDE_NOTHING);
    assert_int_equal(decide_next(&in).wake_ns, NOW + 30);
    assert_int_equal(decide_backoff_ms(1, 2000), 100);
    assert_int_equal(decide_backoff_ms(2, 2000), 200);
    assert_int_equal(decide_backoff_ms(5, 2000), 1600);
    assert_int_equal(decide_backoff_ms(6, 2000), 2000);
    assert_int_equal(decide_backoff_ms(UINT32_MAX, 2000), 2000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_combination),
        cmocka_unit_test(test_the_other_ways),
        cmocka_unit_test(test_the_eight_cases),
        cmocka_unit_test(test_no_other_can),
        cmocka_unit_test(test_at_most_one_transfer),
        cmocka_unit_test(test_a_paused_leader),
        cmocka_unit_test(test_worker_restart),
        cmocka_unit_test(test_waits_for_the_first_check),
        cmocka_unit_test(test_retries),
        cmocka_unit_test(test_a_started_sequencer_has_time),
        cmocka_unit_test(test_a_death_after_a_start),
        cmocka_unit_test(test_a_stranded_leader),
        cmocka_unit_test(test_a_silent_op_node),
        cmocka_unit_test(test_no_permit_while_the_head_is_lost),
        cmocka_unit_test(test_start_budget),
        cmocka_unit_test(test_an_operators_choice_has_its_time),
        cmocka_unit_test(test_an_old_head_is_cured_by_starting),
    };
    return cmocka_run_group_tests_name("decide", tests, NULL, NULL);
}
