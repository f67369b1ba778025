/* The bounds on the recovery after a quorum and one sequencer were healed. They are stated here and nowhere else, and
 * they know nothing of the failover policy: only what the simulator broke and repaired, and what a replica gets. */
#include "tests/conductor_simulator/opnode_internal.h"

#include <inttypes.h>

#define VISIBLE_REPAIR_MS 15000
#define NO_BLOCKS_MS 60000 /* on top of twice the outage so far */
#define ALWAYS_MS 300000   /* on top of one attempt for each sequencer */
#define ATTEMPT_MS 30000

#define LOOK_MS 50
/* An exception that lasts this long ends the wait. The safety checks go on meanwhile, so some runs wait much longer
 * for a conductor that loses its patience. */
#define EXCEPTED_MS 15000
#define EXCEPTED_LONG_MS 200000
#define WATCH_LONG_MS 90000

/* The end of one of these may look like a repair to the other members. */
#define FLAWS_VISIBLE                                                                                                  \
    (FLAW(CONSENSUS) | FLAW(WORKER) | FLAW(LINK) | FLAW(FORBIDDEN) | FLAW(GONE) | FLAW(CLIENT) | FLAW(RESET) |         \
     FLAW(PEERS) | FLAW(BUILDER_PARTIAL) | FLAW(BUILDER_DOWN) | FLAW(OLD_SAFE_HEAD))

/* The wait for the end of one outage. */
struct wait {
    uint64_t begin_ms, served_ms; /* the latter is when the outage began */
    bool is_first_visible_repair, has_other_helped;
    /* The head, and the newest block on L1, at the beginning. The client catches up with these. If it keeps lacking
     * later blocks, its conductor is not bringing them. */
    uint32_t head, batched;
    uint64_t waited_ms, client_ms; /* the latter is what the healed client needs, and is not part of the former */
    uint64_t credit_ms; /* the time of blocks that have reduced the lag, as far as it is not yet part of client_ms */
    /* Since the replica last got any block, or since the beginning: the wait, and the outage until then. */
    uint64_t silent_ms, outage_ms;
    uint64_t run_waited_ms; /* waited_ms at the first of the current timely blocks */
    unsigned run_blocks;    /* how many of those have come since the beginning */
};

/* ---- repairs ---- */

static void note_repair(const struct world *w, struct repairs *r)
{
    if (r->last_ms <= w->replica.settled_ms)
        r->first_ms = w->now_ms;
    r->last_ms = w->now_ms;
}

void check_liveness_note_repair(const struct host *h, unsigned flaws)
{
    struct world *w = h->world;
    if ((flaws & FLAWS_VISIBLE) != 0)
        note_repair(w, &w->liveness.repairs[h->index]);
    if ((flaws & FLAW(GONE)) != 0)
        note_repair(w, &w->liveness.restarts[h->index]);
}

/* The other sequencers whose first visible repair came at about the same time. If several op-nodes restart together and
 * all but one build nothing, only an attempt tells them apart. Four attempts at 2 s blocks take over 15 s even at the
 * normal deadline, so no product could meet that bound for whichever voter it tries last. */
static unsigned count_rivals(const struct world *w, const struct wait *wait)
{
    const struct liveness *l = &w->liveness;
    unsigned count = 0;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        const uint64_t first_ms = later(l->repairs[h->index].first_ms, l->restarts[h->index].first_ms);
        const bool has_had_attempt = h->truth.led_ms > first_ms && h->truth.led_ms + LOOK_MS < wait->begin_ms;
        if (h != l->healed && world_is_voter(h) && !h->witness && first_ms > wait->served_ms &&
            first_ms + VISIBLE_REPAIR_MS > wait->begin_ms && !has_had_attempt)
            count++;
    }
    return count;
}

/* ---- the bounds ---- */

uint64_t check_liveness_longest_ms(const struct world *w)
{
    uint64_t bound_ms = ALWAYS_MS;
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if (world_is_voter(h) && !h->witness)
            bound_ms += ATTEMPT_MS;
    return bound_ms;
}

static uint64_t find_bound_ms(const struct world *w, const struct wait *wait, enum liveness_bound bound)
{
    switch (bound) {
    case BOUND_VISIBLE_REPAIR:
        if (!wait->is_first_visible_repair || wait->has_other_helped)
            return NEVER;
        return VISIBLE_REPAIR_MS + (uint64_t)ATTEMPT_MS * count_rivals(w, wait);
    case BOUND_NO_BLOCKS:
        return 2 * wait->outage_ms + NO_BLOCKS_MS;
    default:
        return check_liveness_longest_ms(w);
    }
}

static enum liveness_bound find_tightest(const struct world *w, const struct wait *wait, bool is_silent)
{
    enum liveness_bound tightest = BOUND_ALWAYS;
    if (is_silent && find_bound_ms(w, wait, BOUND_NO_BLOCKS) < find_bound_ms(w, wait, tightest))
        tightest = BOUND_NO_BLOCKS;
    if (find_bound_ms(w, wait, BOUND_VISIBLE_REPAIR) < find_bound_ms(w, wait, tightest))
        tightest = BOUND_VISIBLE_REPAIR;
    return tightest;
}

static const char *describe_outage(const struct world *w)
{
    const struct replica *r = &w->replica;
    const struct host *sequencer = w->truth.sequencer;
    const uint64_t recent_ms = w->block_time_ms + TIMELY_MS;
    if (!block_is_good(w, w->chain_head))
        return "the head is orphaned";
    if (r->committed_ms + recent_ms < w->now_ms &&
        !(sequencer->opnode.active && sequencer->opnode.state == OPNODE_BUILD))
        return "the chain stalls";
    if (r->is_lag_shrinking)
        return "the lag shrinks slowly";
    if ((sequencer->truth.flaws & (FLAW(SLOW_BLOCKS) | FLAW(SLOW_DISK))) != 0)
        return "a slow leader falls behind";
    return r->published_ms < r->committed_ms ? "blocks are not published" : "blocks are late";
}

/* The message sorts the failed seeds by bound, symptom, and what keeps the healed sequencer from building. */
static void fail(struct world *w, enum liveness_bound bound, uint64_t bound_ms)
{
    static const char *const BOUNDS[BOUND_COUNT] = {
        [BOUND_VISIBLE_REPAIR] = "a visible repair",
        [BOUND_NO_BLOCKS] = "twice the outage",
        [BOUND_ALWAYS] = "five minutes",
    };
    const struct host *healed = w->liveness.healed;
    const unsigned flaws = healed->truth.flaws & FLAWS_UNABLE;
    describe(w);
    world_fail(w, "the bound of %s (%" PRIu64 " ms) is exceeded: %s; the healed %s has %s", BOUNDS[bound], bound_ms,
               describe_outage(w), healed->options.server_id,
               flaws != 0 ? truth_name_flaw((enum flaw)__builtin_ctz(flaws)) : "no flaw");
}

static void check_bounds(struct world *w, const struct wait *wait)
{
    /* Whether the first timely block has ended the outage shows only some blocks later. */
    const bool may_be_over =
        wait->run_blocks > 0 && w->now_ms <= w->replica.published_ms + w->block_time_ms + TIMELY_MS;
    const uint64_t waited_ms = may_be_over ? wait->run_waited_ms : wait->waited_ms;
    for (unsigned bound = 0; bound < BOUND_COUNT; bound++) {
        const uint64_t bound_ms = find_bound_ms(w, wait, (enum liveness_bound)bound);
        const uint64_t used_ms = bound == BOUND_NO_BLOCKS ? wait->silent_ms : waited_ms;
        uint64_t *worst = &w->liveness.counts.worst_percent[bound];
        if (used_ms > bound_ms)
            fail(w, (enum liveness_bound)bound, bound_ms);
        *worst = later(*worst, 100 * used_ms / bound_ms);
    }
    /* Reading again all that has ever happened takes a client less time than this. */
    if (wait->client_ms > wait->begin_ms + check_liveness_longest_ms(w)) {
        describe(w);
        world_fail(w, "the healed client never ends its resets or its catching up");
    }
}

/* ---- the wait ---- */

static struct wait begin_wait(const struct world *w, bool is_first_visible_repair)
{
    return (struct wait){.begin_ms = w->now_ms,
                         .served_ms = w->replica.settled_ms,
                         .head = w->chain_head,
                         .batched = w->l1.blocks[w->l1.head].batched,
                         .is_first_visible_repair = is_first_visible_repair,
                         .outage_ms = w->now_ms - w->replica.settled_ms};
}

/* No block can be timely before its timestamp, and a write that hung at the repair takes its time. */
static bool must_all_wait(const struct world *w)
{
    for (const struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
        if ((w->liveness.quorum & 1U << h->index) != 0 && h->storage.disk.busy_until_ms > w->now_ms + LOOK_MS)
            return true;
    return w->blocks[w->chain_head].slot_ms > world_true_ms(w) + LOOK_MS;
}

static void wait_a_little(struct world *w, struct wait *wait)
{
    const struct replica before = w->replica;
    const struct host *healed = w->liveness.healed;
    const uint32_t head = healed->opnode.head;
    faults_run_recurring(w, LOOK_MS);
    const bool imports = (healed->truth.flaws & FLAW(BEHIND)) != 0 && healed->opnode.head != head &&
                         !block_is_ancestor(w, wait->head, head);
    /* A client that has missed half an hour reads L1 for minutes, and the chain goes on meanwhile. Until the client
     * reaches a block that the quorum retains, no conductor can make it faster. */
    if (liveness_has_taken_unretained_block(healed, head))
        wait->batched = w->l1.blocks[w->l1.head].batched;
    wait->credit_ms += w->replica.catch_up_ms - before.catch_up_ms;
    uint64_t client_ms = earlier(LOOK_MS, wait->credit_ms);
    wait->credit_ms -= client_ms;
    if (imports || liveness_is_client_busy(healed, wait->batched) || must_all_wait(w))
        client_ms = LOOK_MS;
    wait->client_ms += client_ms;
    wait->waited_ms += LOOK_MS - client_ms;
    wait->silent_ms += LOOK_MS - client_ms;
    if (w->replica.published_ms != before.published_ms) {
        wait->silent_ms = 0;
        wait->outage_ms = w->now_ms - wait->served_ms;
    }
    /* Another leader has caught up, and its attempt has helped. If it fails now, that is a further outage. */
    if (w->replica.run_blocks > 0 && w->replica.helping_blocks >= TIMELY_RUN_BLOCKS && w->truth.sequencer != healed &&
        w->replica.published_ms > wait->begin_ms)
        wait->has_other_helped = true;
    if (w->replica.run_blocks < before.run_blocks)
        wait->run_blocks = 0;
    if (w->replica.run_blocks <= before.run_blocks)
        return;
    if (wait->run_blocks == 0)
        wait->run_waited_ms = wait->waited_ms;
    wait->run_blocks += w->replica.run_blocks - before.run_blocks;
}

/* Returns false if an exception has lasted. */
static bool await_recovery(struct world *w, struct wait *wait)
{
    struct liveness *l = &w->liveness;
    const uint64_t patience_ms = dice_chance(&w->dice, 5) ? EXCEPTED_LONG_MS : EXCEPTED_MS;
    uint64_t excepted_ms = 0;
    while (wait->run_blocks < TIMELY_RUN_BLOCKS) {
        const enum liveness_exception exception = liveness_find_exception(w);
        if (exception != EXCEPTION_NONE && l->counts.delayed[exception] == 0)
            world_log(w, NULL, "the bounds do not apply during %s", liveness_name_exception(exception));
        if (exception != EXCEPTION_NONE) {
            l->counts.delayed[exception] = 1;
            excepted_ms += LOOK_MS;
        }
        if (excepted_ms > patience_ms) {
            l->counts.delayed[exception] = 0;
            l->counts.excepted[exception] = 1;
            return false;
        }
        /* An attempt may have been in vain meanwhile, so the repair is no longer the first. The healing of a client
         * that is not managed ends only with the last restart that doctor asks for. */
        if (exception != EXCEPTION_NONE || operator_restart_client(l->healed)) {
            const struct wait before = *wait;
            *wait = begin_wait(w, false);
            wait->run_blocks = before.run_blocks;
        }
        wait_a_little(w, wait);
        check_bounds(w, wait);
    }
    return true;
}

/* A leader that is a little too slow, or whose op-node restarts again and again, gives timely blocks for a while. */
static bool watch_for_relapse(struct world *w)
{
    const uint64_t for_ms = dice_chance(&w->dice, 3) ? dice_below(&w->dice, WATCH_LONG_MS) : 0;
    const bool is_sound = w->truth.sequencer == w->liveness.healed;
    const uint64_t end_ms = w->now_ms + (is_sound ? for_ms : later(for_ms, UINT64_C(2) * TIMELY_MS));
    while (w->now_ms < end_ms && !replica_has_outage(w))
        faults_run_recurring(w, LOOK_MS);
    return replica_has_outage(w);
}

void check_liveness(struct world *w, bool is_repair_visible)
{
    struct liveness *l = &w->liveness;
    const bool is_first = l->repairs[l->healed->index].last_ms <= w->replica.settled_ms;
    const bool had_outage = replica_has_outage(w);
    const bool was_silent = w->now_ms > w->replica.published_ms + w->block_time_ms + TIMELY_MS;
    struct wait wait = begin_wait(w, had_outage && is_repair_visible && is_first);
    world_log(w, NULL, "the replica has waited for %" PRIu64 " ms, and the repair is %s and %s", wait.outage_ms,
              is_repair_visible ? "visible" : "invisible", is_first ? "the first" : "not the first");
    if (!await_recovery(w, &wait))
        return;
    world_log(w, NULL, "---- the replica gets timely blocks after %" PRIu64 " ms, plus %" PRIu64 " ms for the client",
              wait.run_waited_ms, wait.client_ms);
    const enum liveness_bound tightest = find_tightest(w, &wait, was_silent || !had_outage);
    if (had_outage || wait.run_waited_ms > w->block_time_ms + TIMELY_MS)
        l->counts.judged[tightest] = 1;
    else
        l->counts.undisturbed = 1;
    if (tightest == BOUND_VISIBLE_REPAIR && count_rivals(w, &wait) > 0)
        l->counts.with_rivals = 1;
    if (!watch_for_relapse(w))
        return;
    world_log(w, NULL, "---- a further outage has begun");
    l->counts.relapses = 1;
    wait = begin_wait(w, false);
    if (!await_recovery(w, &wait))
        l->counts.judged[tightest] = l->counts.undisturbed = 0;
}
