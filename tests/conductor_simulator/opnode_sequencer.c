/* The sequencer of the modelled op-node, after rollup/sequencing/sequencer.go and origin_selector.go. */
#include "shared/base/err.h"
#include "tests/conductor_simulator/answers.h"
#include "tests/conductor_simulator/opnode_internal.h"

#include <inttypes.h>

#define COMMIT_TIMEOUT_MS 1000
#define COMMIT_TRIES 2
#define TRY_GAP_MS 50
#define BACKOFF_MS 1000
#define BUILD_MS 5
#define LOOK_AGAIN_MS 100
#define GOSSIP_AGE_MAX_MS 60000
#define GOSSIP_AHEAD_MAX_MS 5000
#define BY_HAND_MS 5000

static void try_stops(struct opnode *o, bool is_head_set);

static uint64_t now_ms(const struct opnode *o)
{
    return o->host->world->now_ms;
}

/* When the wall clock shows that, or now. */
static uint64_t when_wall_is(const struct opnode *o, uint64_t wall_ms)
{
    uint64_t own_ms = world_op_node_ms(o->host), true_ms = world_true_ms(o->host->world);
    uint64_t at_ms = now_ms(o) + later(wall_ms, own_ms) - own_ms, corrected_ms = o->host->jump.until_ms;
    return at_ms < corrected_ms ? at_ms : later(corrected_ms, now_ms(o) + later(wall_ms, true_ms) - true_ms);
}

bool opnode_is_committing(const struct opnode *o)
{
    return o->state == OPNODE_COMMIT || o->state == OPNODE_RETRY;
}

bool opnode_holds_refused(const struct opnode *o)
{
    return o->host->world->like->after_failed_commit == FAILED_REPEATS && opnode_is_committing(o) && o->is_refused;
}

/* ---- origins ---- */

static void recall_origins(struct opnode *o)
{
    if (o->origin == opnode_head(o)->origin)
        return;
    o->origin = opnode_head(o)->origin;
    o->next_origin = L1_NONE;
}

/* The next origin is fetched once, by its number. It stays, also when L1 has lost it since. */
void opnode_note_forkchoice(struct opnode *o)
{
    const struct l1 *l = &o->host->world->l1;
    recall_origins(o);
    uint64_t number = l->blocks[o->origin].number + 1;
    if (o->next_origin == L1_NONE &&
        (l->confirmations == 0 || number + l->confirmations <= l->blocks[o->l1_head].number))
        o->next_origin = opnode_l1_block(o, number);
    if (o->host->world->like->keeps_lost_origins && o->next_origin != L1_NONE &&
        l->blocks[o->next_origin].parent != o->origin)
        o->next_origin = L1_NONE;
    try_stops(o, true);
}

/* ---- building ---- */

void opnode_schedule(struct opnode *o)
{
    if (opnode_has_actor(o) && opnode_is_committing(o))
        return;
    o->built = 0;
    o->state = o->active ? OPNODE_BEGIN : OPNODE_IDLE;
    if (o->active)
        o->wake_ms = later(when_wall_is(o, opnode_head(o)->slot_ms), now_ms(o) + 1);
}

bool opnode_is_at_safe_lag(const struct opnode *o)
{
    uint64_t lag = o->host->options.max_safe_lag;
    return lag > 0 && o->host->world->blocks[o->safe].id.number + lag <= opnode_head(o)->id.number;
}

/* It stays active all the same. A start overrides the limit on the safe lag for one block. Without L1, only a sequencer
 * that already runs has an origin. A client that inserts first cannot seal a block that fits nowhere. */
static bool builds_nothing(const struct opnode *o)
{
    bool inserts_first = o->host->world->like->after_failed_commit == FAILED_GOES_ON;
    return later(o->idle_until_ms, inserts_first ? o->spoiled_until_ms : 0) > now_ms(o) ||
           (o->is_just_started ? o->blind_until_ms > now_ms(o) : opnode_is_at_safe_lag(o));
}

/* Only here does a sequencer look at L1. */
static void begin_block(struct opnode *o)
{
    const struct world *w = o->host->world;
    uint64_t slot_ms = opnode_head(o)->slot_ms + w->block_time_ms;
    if (builds_nothing(o)) {
        o->wake_ms = now_ms(o) + LOOK_AGAIN_MS;
        return;
    }
    recall_origins(o);
    bool has_next = o->next_origin != L1_NONE;
    if (has_next && w->l1.blocks[o->next_origin].parent != o->origin) {
        opnode_begin_reset(o, "its sequencer finds the origin lost");
        return;
    }
    o->job_origin = has_next && w->l1.blocks[o->next_origin].time_ms <= slot_ms ? o->next_origin : o->origin;
    o->job = builder_begin_block(o->host);
    o->is_just_started = false;
    opnode_note_work(o);
    o->state = OPNODE_BUILD;
    o->wake_ms = later(when_wall_is(o, slot_ms - OPNODE_SEALING_MS), now_ms(o) + BUILD_MS + w->fill_ms);
    if (opnode_is_next_heavy(o)) {
        o->wake_ms += o->heavy.slowdown.build_ms;
        o->heavy.busy_until_ms = o->wake_ms;
    }
    opnode_note_forkchoice(o);
}

/* The publisher and each receiver validate the timestamp against their own clock, in whole seconds (p2p/gossip.go). */
static bool is_valid_at(const struct sim_block *b, uint64_t wall_ms)
{
    return b->slot_ms + GOSSIP_AGE_MAX_MS >= wall_ms && b->slot_ms / 1000 <= (wall_ms + GOSSIP_AHEAD_MAX_MS) / 1000;
}

static bool passes_validation(const struct host *h, uint32_t block)
{
    return is_valid_at(&h->world->blocks[block], world_op_node_ms(h));
}

static bool reaches_replica(const struct opnode *o, uint32_t block)
{
    const struct world *w = o->host->world;
    return later(o->lonely_until_ms, o->host->loses_large_until_ms) <= w->now_ms && w->gossip_loss_percent < 100 &&
           is_valid_at(&w->blocks[block], world_true_ms(w));
}

static void gossip(struct opnode *o, uint32_t block)
{
    struct world *w = o->host->world;
    bool is_published = o->unsigned_until_ms <= w->now_ms && passes_validation(o->host, block), is_received = false;
    for (struct host *h = w->hosts; is_published && h < w->hosts + w->machine_count; h++) {
        if (!opnode_are_peers(o, &h->opnode) || w->network.cut[o->host->index][h->index] ||
            h->opnode.no_gossip_until_ms > w->now_ms || !passes_validation(h, block) ||
            dice_chance(&w->dice, w->gossip_loss_percent))
            continue;
        opnode_hear(&h->opnode, block, now_ms(o) + 2 + dice_below(&w->dice, 30));
        is_received |= (h->truth.flaws & FLAWS_UNABLE & ~FLAW(BEHIND)) == 0 && world_member(h) != NULL &&
                       !h->options.raft_replica && world_is_connected(w, o->host->index, h->index);
    }
    if (w->blocks[block].slot_ms + GOSSIP_AGE_MAX_MS >= world_true_ms(w))
        truth_note_gossip(o->host, is_received);
    if (w->liveness.is_on)
        replica_note_block(o->host, block, is_published && reaches_replica(o, block));
}

/* Its engine has gone on meanwhile, and may have another head. */
static void end_actors_commit(struct opnode *o)
{
    const struct world *w = o->host->world;
    bool must_insert = w->like->after_failed_commit == FAILED_REPEATS && w->blocks[o->built].parent == o->head;
    o->state = OPNODE_IDLE;
    if (must_insert && opnode_is_executed(o))
        opnode_import(o, o->built);
    else
        opnode_schedule(o);
    opnode_resume_actor(o);
}

static void commit_done(struct opnode *o)
{
    o->committed = o->built;
    o->is_started_off_head = false;
    if (o->host->powered || o->host->sup.up) /* else the loss of power has ended the commit */
        gossip(o, o->built);
    if (opnode_has_actor(o))
        end_actors_commit(o);
    else if (o->client_head == o->head)
        opnode_import(o, o->built);
    else
        opnode_schedule(o);
    try_stops(o, false);
}

static void try_commit(struct opnode *o)
{
    struct world *w = o->host->world;
    if (o->overridden) {
        w->last_sent = o->built;
        commit_done(o);
        return;
    }
    o->tries++;
    o->state = OPNODE_COMMIT;
    o->caller += HOSTS_MAX;
    if (opnode_has_actor(o))
        o->commit_deadline_ms = w->like->waits_without_limit ? NEVER : now_ms(o) + COMMIT_TIMEOUT_MS;
    o->wake_ms = o->commit_deadline_ms;
    rpc_commit(o->host, o->caller, o->built, dice_below(&w->dice, 3));
    if (w->late_duplicates && w->like->after_failed_commit != FAILED_GOES_ON && dice_chance(&w->dice, 5))
        rpc_commit(o->host, 0, o->built, dice_below(&w->dice, 4000));
}

/* Its parent is a block that nobody has: beside an old one, or above the head. */
static uint32_t build_spoiled(struct opnode *o)
{
    struct world *w = o->host->world;
    uint32_t block = o->head;
    for (uint64_t back = dice_chance(&w->dice, 50) ? 3 : 0; back > 0; back--)
        block = w->blocks[block].parent;
    for (unsigned i = 0; i < 2; i++)
        block = block_new(w, block, w->blocks[block].slot_ms + w->block_time_ms, w->blocks[block].origin);
    return block;
}

/* After a failed commit it is the same job, and so the same block. */
static void seal(struct opnode *o)
{
    struct world *w = o->host->world;
    if (o->built != 0 &&
        (o->seals_once || (w->blocks[o->built].parent != o->head && o->spoiled_until_ms <= w->now_ms))) {
        opnode_schedule(o);
        o->wake_ms = now_ms(o) + w->block_time_ms;
        return;
    }
    bool inserts_first = w->like->after_failed_commit == FAILED_GOES_ON;
    if (o->built == 0 && o->spoiled_until_ms > w->now_ms && w->has_chain && !inserts_first) {
        o->built = build_spoiled(o);
    } else if (o->built == 0) {
        o->built = block_new(w, o->head, opnode_head(o)->slot_ms + w->block_time_ms, o->job_origin);
        w->blocks[o->built].is_off_consensus_chain = o->is_started_off_head;
        w->blocks[o->built].job = o->job;
    }
    if (inserts_first) {
        o->state = OPNODE_COMMIT;
        opnode_adopt(o, o->built);
    }
    o->tries = 0;
    o->is_refused = o->is_stop_forgotten = false;
    o->commit_deadline_ms = now_ms(o) + COMMIT_TIMEOUT_MS;
    try_commit(o);
}

void opnode_repeat_commit(struct opnode *o)
{
    rpc_forget_caller(o->host, o->caller);
    o->state = OPNODE_RETRY;
    o->wake_ms = now_ms(o) + 1;
}

static void commit_failed(struct opnode *o)
{
    o->is_refused = true;
    switch (o->host->world->like->after_failed_commit) {
    case FAILED_GOES_ON:
        /* Nobody kills an unmanaged client, so replicas may get this block. A leader then waits for its adoption. */
        if (!o->host->managed && o->host->world->leaked_ms < o->host->world->last_acked_ms &&
            world_find_leader(o->host->world) == o->host)
            truth_note_accident(o->host->world);
        o->host->world->leaked_ms = now_ms(o);
        commit_done(o);
        return;
    case FAILED_REPEATS:
        opnode_repeat_commit(o);
        return;
    case FAILED_SEALS_AGAIN:
        break;
    }
    rpc_forget_caller(o->host, o->caller);
    o->state = OPNODE_BACKOFF;
    o->wake_ms = now_ms(o) + BACKOFF_MS;
    try_stops(o, false);
}

void opnode_commit_answer(struct opnode *o, uint64_t caller, int rc)
{
    struct world *w = o->host->world;
    if (!o->up || o->kill_ms != 0 || o->state != OPNODE_COMMIT || caller != o->caller)
        return;
    opnode_wake(o);
    if (rc == 0) {
        commit_done(o);
        return;
    }
    const struct sim_block *b = &w->blocks[o->built];
    world_log(w, o->host, "commit of %" PRIu64 " (%u) on origin %" PRIu64 " (%u) fails: %s", b->id.number, o->built,
              w->l1.blocks[b->origin].number, b->origin, err_text(rc));
    if (!opnode_has_actor(o) && o->tries < COMMIT_TRIES && now_ms(o) + TRY_GAP_MS < o->commit_deadline_ms) {
        o->state = OPNODE_RETRY;
        o->wake_ms = now_ms(o) + TRY_GAP_MS;
    } else {
        commit_failed(o);
    }
}

void opnode_step_sequencer(struct opnode *o)
{
    switch (o->state) {
    case OPNODE_BEGIN:
        begin_block(o);
        break;
    case OPNODE_BUILD:
    case OPNODE_BACKOFF:
        seal(o);
        break;
    case OPNODE_COMMIT:
        commit_failed(o);
        break;
    case OPNODE_RETRY:
        try_commit(o);
        break;
    case OPNODE_IDLE:
        break;
    }
}

/* ---- admin_startSequencer ---- */

unsigned opnode_count_refused_starts(const struct opnode *o)
{
    const bool has_outage_ended = o->host->world->acked_count >= o->acked_at_refusal + TIMELY_RUN_BLOCKS;
    return has_outage_ended ? 0 : o->refused_starts;
}

void opnode_note_refused_start(struct opnode *o)
{
    o->refused_starts = opnode_count_refused_starts(o) + 1;
    o->acked_at_refusal = o->host->world->acked_count;
}

void opnode_ask_start(struct opnode *o, uint64_t id, uint32_t block)
{
    struct world *w = o->host->world;
    if (o->refuse_until_ms > w->now_ms) {
        opnode_note_refused_start(o);
        answer_error(w, id, "the engine does not answer");
        return;
    }
    if (o->start.id != 0) {
        answer_error(w, id, "another start is under way");
        return;
    }
    o->start.id = id;
    o->start.hash_block = block;
    o->start.at_ms = w->now_ms + dice_below(&w->dice, 4);
}

void opnode_activate(struct opnode *o, uint64_t id)
{
    struct world *w = o->host->world;
    world_log(w, o->host, "sequencer starts on %u", (unsigned)opnode_head(o)->id.number);
    check_started(o, &w->hosts[id % HOSTS_MAX]);
    w->starts++;
    check_rate_note(w, &w->start_rate, "starts of a sequencer");
    o->start_count++;
    o->active = o->is_just_started = true;
    opnode_schedule(o);
    health_answer(w, id, "\"result\":null");
}

void opnode_start_as_leader(struct opnode *o)
{
    struct world *w = o->host->world;
    uint64_t id = o->start.id;
    int leader = rpc_leader(o->host);
    o->start.id = 0;
    if (leader < 0) {
        answer_error(w, id, "sequencer leader check failed: connection refused");
    } else if (leader == 0) {
        answer_error(w, id, "sequencer is not the leader, aborting.");
    } else if (o->active) {
        answer_error(w, id, "sequencer already running");
    } else if (o->start.hash_block != o->head) {
        answer_error(w, id, "block hash does not match: head H, received R");
    } else {
        opnode_activate(o, id);
    }
}

/* ---- admin_stopSequencer ---- */

/* While its conductor leads, a stop waits until the head is the last block that this sequencer has committed. So it
 * waits after a start or a reset, until a commit succeeds. It asks again only when the head is set. */
static bool finish_stop(struct opnode *o, const struct opnode_stop *stop)
{
    struct world *w = o->host->world;
    if (stop->id == NEVER ? stop->give_up_ms <= w->now_ms : !health_waits_for(w, stop->id))
        return true;
    if (opnode_has_actor(o)) { /* it has stopped already */
        if (o->stop_hangs_until_ms <= w->now_ms)
            answer_hash(w, stop->id, opnode_head(o)->id.hash);
        return true;
    }
    if (!o->active) {
        answer_error(w, stop->id, "sequencer not running");
        return true;
    }
    if ((o->committed == 0 || o->committed != o->head) && (o->overridden || rpc_leader(o->host) == 1)) {
        if (!stop->awaits_head)
            world_log(w, o->host, "a stop waits for a block of this sequencer");
        return false;
    }
    o->active = false;
    opnode_schedule(o);
    world_log(w, o->host, "sequencer stopped at %u", (unsigned)opnode_head(o)->id.number);
    if (o->stop_hangs_until_ms <= w->now_ms)
        answer_hash(w, stop->id, opnode_head(o)->id.hash);
    return true;
}

static void try_stops(struct opnode *o, bool is_head_set)
{
    unsigned kept = 0;
    if (opnode_is_committing(o))
        return;
    for (unsigned i = 0; i < o->stop_count; i++) {
        if ((is_head_set || !o->stops[i].awaits_head) && finish_stop(o, &o->stops[i]))
            continue;
        o->stops[kept] = o->stops[i];
        o->stops[kept++].awaits_head = true;
    }
    o->stop_count = kept;
}

void opnode_ask_stop(struct opnode *o, uint64_t id)
{
    if (o->stop_count == OPNODE_STOPS_MAX) /* the oldest one was given up long ago */
        memmove(o->stops, o->stops + 1, --o->stop_count * sizeof *o->stops);
    o->stops[o->stop_count++] = (struct opnode_stop){.id = id, .give_up_ms = now_ms(o) + BY_HAND_MS};
    try_stops(o, false);
}

void opnode_stop_by_hand(struct opnode *o)
{
    if (!o->up || o->hang_until_ms > now_ms(o))
        return;
    truth_note_flaw(o->host, FLAW_HIDDEN);
    if (opnode_has_actor(o))
        opnode_call_actor(o, (struct admin_call){.what = CALL_STOP, .id = NEVER});
    else
        opnode_ask_stop(o, NEVER);
    opnode_wake(o);
}
