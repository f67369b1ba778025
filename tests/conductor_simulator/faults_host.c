/* The faults of one host that last for a time. */
#include "tests/conductor_simulator/opnode_internal.h"

#include <inttypes.h>
#include <stddef.h>

#define WRITE_MIN_MS 100
#define WRITE_MAX_MS 700
/* Among other faults, a leader may lack a quorum of clocks. The chain then waits for the length of the jump. */
#define JUMP_MAX_MS 20000
#define DAY_MS 86400000

#define UNTIL(field) offsetof(struct host, field)

static const struct {
    const char *name;
    size_t until;
} FAULTS[HOST_FAULT_COUNT] = {
    [HOST_OP_NODE_HANGS] = {"op-node hangs", UNTIL(opnode.hang_until_ms)},
    [HOST_REFUSES_START] = {"op-node refuses to start", UNTIL(opnode.refuse_until_ms)},
    [HOST_STOP_HANGS] = {"op-node hangs on stop", UNTIL(opnode.stop_hangs_until_ms)},
    [HOST_SYNCS] = {"the client is syncing", UNTIL(opnode.syncing_until_ms)},
    [HOST_ADOPTS_NOTHING] = {"op-node adopts nothing", UNTIL(opnode.deaf_until_ms)},
    [HOST_CLIENT_HANGS] = {"the client hangs", UNTIL(opnode.client_hang_until_ms)},
    [HOST_BUILDS_NOTHING] = {"op-node builds nothing", UNTIL(opnode.idle_until_ms)},
    [HOST_COMMITS_REFUSED] = {"op-node builds blocks that are refused", UNTIL(opnode.spoiled_until_ms)},
    [HOST_NO_L1] = {"op-node has no L1", UNTIL(opnode.blind_until_ms)},
    [HOST_CLOCK_JUMPS] = {"op-node's clock jumps", UNTIL(jump.until_ms)},
    [HOST_NO_PEERS] = {"op-node has no peers", UNTIL(opnode.lonely_until_ms)},
    [HOST_BUILDER_PARTIAL] = {"the builder is down", UNTIL(builder.partial_until_ms)},
    [HOST_BUILDER_DOWN] = {"rollup-boost is unhealthy", UNTIL(builder.down_until_ms)},
    [HOST_BUILDER_OVERLOADED] = {"the builder fails while it leads", UNTIL(builder.overloaded_until_ms)},
    [HOST_SIGNER_FAILS] = {"the signer fails", UNTIL(opnode.unsigned_until_ms)},
    [HOST_RECEIVES_NO_GOSSIP] = {"op-node receives no gossip", UNTIL(opnode.no_gossip_until_ms)},
    [HOST_SLOW_BLOCKS] = {"blocks are slow", UNTIL(opnode.heavy.until_ms)},
    [HOST_LOSES_LARGE_PACKETS] = {"the link loses large packets", UNTIL(loses_large_until_ms)},
    [HOST_SLOW_DISK] = {"the disk is slow", UNTIL(storage.slow_until_ms)},
    [HOST_DISK_HANGS] = {"the disk hangs", UNTIL(storage.hangs_until_ms)},
    [HOST_CONSENSUS_FREEZES] = {"consensus stands still", UNTIL(cons.frozen_until_ms)},
    [HOST_SUPERVISOR_FREEZES] = {"the supervisor stands still", UNTIL(sup.frozen_until_ms)},
};

static uint64_t *find_until(struct host *h, unsigned fault)
{
    return (uint64_t *)(void *)((char *)h + FAULTS[fault].until);
}

const char *faults_name(enum host_fault fault)
{
    return FAULTS[fault].name;
}

void faults_slow_down(struct host *h, struct slowdown slowdown, uint64_t until_ms)
{
    struct opnode *o = &h->opnode;
    bool overlaps = h->truth.last_ms[FLAW_SLOW_BLOCKS] >= h->world->last_acked_ms;
    world_log(h->world, h,
              "block %" PRIu64 " (period %" PRIu64 ") takes %" PRIu64 " ms to build and %" PRIu64 " ms to import",
              slowdown.first, slowdown.period, slowdown.build_ms, slowdown.import_ms);
    o->heavy.slowdown = slowdown;
    o->heavy.until_ms = until_ms;
    o->heavy.longest_ms = later(overlaps ? o->heavy.longest_ms : 0, slowdown.build_ms + slowdown.import_ms);
}

static struct slowdown draw_slowdown(struct world *w)
{
    static const uint64_t PERIODS[] = {0, 1, 10};
    struct slowdown s = {.first = w->blocks[w->chain_head].id.number + 2, .period = PERIODS[dice_below(&w->dice, 3)]};
    s.build_ms = dice_chance(&w->dice, 70) ? dice_below(&w->dice, 4 * w->block_time_ms) : 0;
    s.import_ms = s.build_ms == 0 || dice_chance(&w->dice, 30) ? dice_below(&w->dice, 4 * w->block_time_ms) : 0;
    return s;
}

/* A sequencer that waits for a slot plans again by the corrected clock. */
static void correct_clock(struct host *h)
{
    bool was_behind = h->jump.until_ms > h->world->now_ms && h->jump.by_ms < 0;
    h->jump.until_ms = 0;
    if (was_behind && (h->opnode.state == OPNODE_BEGIN || h->opnode.state == OPNODE_BUILD))
        opnode_schedule(&h->opnode);
}

void faults_hit(struct host *h, enum host_fault fault, uint64_t until_ms)
{
    struct world *w = h->world;
    world_log(w, h, "%s until %" PRIu64, FAULTS[fault].name, until_ms);
    if (fault == HOST_NO_L1) {
        until_ms = later(until_ms, h->node_l1.lag_until_ms);
        l1_source_lag(w, &h->node_l1, NEVER, until_ms);
    }
    if (fault == HOST_DISK_HANGS) {
        until_ms = later(until_ms, h->storage.disk.busy_until_ms);
        h->storage.disk.busy_until_ms = until_ms;
    }
    if (fault == HOST_SLOW_DISK) {
        h->storage.slow_write_ms = WRITE_MIN_MS + dice_below(&w->dice, WRITE_MAX_MS - WRITE_MIN_MS + 1);
        world_log(w, h, "a write takes %" PRIu64 " ms", h->storage.slow_write_ms);
    }
    if (fault == HOST_SLOW_BLOCKS)
        faults_slow_down(h, draw_slowdown(w), until_ms);
    if (fault == HOST_CLOCK_JUMPS) {
        correct_clock(h);
        /* Beside a clock that was always wrong, this is a second fault: no quorum of clocks may agree. */
        for (const struct host *other = w->hosts; other < w->hosts + w->host_count; other++)
            if (other != h && other->clock_ms != 0)
                truth_note_accident(w);
        h->jump.by_ms = (int64_t)dice_below(&w->dice, JUMP_MAX_MS);
        h->jump.by_ms *= dice_chance(&w->dice, 70) ? 1 : -1;
        h->jump.includes_conductor = dice_chance(&w->dice, 50);
        world_log(w, h, "it jumps by %" PRId64 " ms, %s the conductor's", h->jump.by_ms,
                  h->jump.includes_conductor ? "with" : "without");
    }
    *find_until(h, fault) = until_ms;
    world_wake(w);
}

void faults_hit_all(struct world *w, enum host_fault fault, uint64_t until_ms)
{
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        faults_hit(h, fault, until_ms);
        if (fault == HOST_SLOW_DISK)
            h->storage.slow_write_ms = w->hosts[0].storage.slow_write_ms;
        if (fault == HOST_SLOW_BLOCKS)
            faults_slow_down(h, w->hosts[0].opnode.heavy.slowdown, until_ms);
    }
}

void faults_make_permanent(const struct world *w, uint64_t *until_ms)
{
    if (*until_ms > w->now_ms)
        *until_ms = NEVER;
}

void faults_make_permanent_on(struct host *h)
{
    const struct world *w = h->world;
    const struct recurring_fault *recurring = &w->liveness.recurring[h->index];
    const bool is_healed = (w->liveness.quorum & 1U << h->index) != 0;
    for (unsigned fault = 0; fault < (is_healed ? HOST_LOSES_LARGE_PACKETS : HOST_FAULT_COUNT); fault++) {
        const bool flaps = recurring->kind == RECURS_CHECK && recurring->check == fault;
        const bool awaits_vote = fault == HOST_CONSENSUS_FREEZES && h->cons.frozen_until_ms <= h->storage.vote_done_ms;
        if (!flaps && !awaits_vote)
            faults_make_permanent(w, find_until(h, fault));
    }
    if (h->storage.hangs_until_ms == NEVER) /* the disk adds to this time, so it must be finite */
        h->storage.disk.busy_until_ms = w->now_ms + DAY_MS;
}

/* Writes that are under way take their time, unless the disk hangs permanently. */
void faults_end_on_conductor(struct host *h)
{
    if (h->jump.includes_conductor)
        correct_clock(h);
    if (h->storage.hangs_until_ms == NEVER) {
        sim_disk_end_slowness(&h->storage.disk, h->world->now_ms);
        h->storage.hangs_until_ms = h->storage.flush_ms = h->cons_wake_ms = 0;
    }
    for (unsigned fault = HOST_LOSES_LARGE_PACKETS; fault < HOST_FAULT_COUNT; fault++)
        if (fault != HOST_DISK_HANGS)
            *find_until(h, fault) = 0;
    h->cons.frozen_until_ms = h->storage.vote_done_ms;
}

void faults_end_on(struct host *h)
{
    correct_clock(h);
    for (unsigned fault = 0; fault < HOST_LOSES_LARGE_PACKETS; fault++)
        *find_until(h, fault) = 0;
    h->node_l1.lag_until_ms = 0;
    faults_end_on_conductor(h);
}
