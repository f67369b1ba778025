/* Reads L1, and resets op-node when that contradicts its blocks (see derivation.h). */
#include "tests/op_node_simulator/derivation.h"

#include "shared/base/clock.h"
#include "shared/base/log.h"
#include "tests/op_node_simulator/gossip.h"
#include "tests/op_node_simulator/head.h"
#include "tests/op_node_simulator/sequencer.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A shorter step would make this timer the main cost of an idle simulator, and tests run dozens of them at once. */
#define STEP_MS 50
#define FINALIZED_LAG_BLOCKS 20 /* behind the safe head */
#define LOSS_NOTICED_MS 5000

enum reset_state {
    RESET_NONE,
    RESET_ASKED, /* waits for an event */
    RESET_DUE,   /* waits for the sequencer's commit to end: op-node does one thing at a time */
    RESET_RUNNING,
};

struct derivation {
    struct sim *s;
    uv_timer_t timer;
    enum reset_state state;
    uint64_t reset_began_ms;    /* monotonic, like the others */
    struct l1 l1;               /* as derivation last saw it, without later reorgs */
    uint64_t l1_number;         /* how far it has read */
    uint64_t l1_head;           /* when it last looked */
    uint64_t l1_reorged_at_ms;  /* the newest reorg */
    uint64_t safe;              /* number */
    struct block_ref lost_head; /* what op-node takes for the head, slot_ms 0: the client's */
    uint64_t lost_at_ms;
    bool is_starting; /* the sequencer has not been told that the first resets are over */
    uint64_t started_ms;
    uint64_t first_resets; /* how many follow each other from started_ms on */
};

static bool are_first_resets_over(const struct derivation *d, uint64_t count)
{
    const struct sim *s = d->s;
    return !s->cfg.like->restarts_first_reset ||
           clock_mono_ms() >= d->started_ms + count * (uint64_t)s->mis.value[SW_first_reset_ms];
}

bool derivation_is_resetting(const struct derivation *d)
{
    return d->state >= RESET_DUE || !are_first_resets_over(d, d->first_resets);
}

bool derivation_knows_safe_head(const struct derivation *d)
{
    return are_first_resets_over(d, 1);
}

void derivation_on_admin_call(struct derivation *d)
{
    if (are_first_resets_over(d, d->first_resets))
        return;
    d->first_resets++;
    journal_write(&d->s->journal, "reset_queued", chain_head(d->s->chain), NULL);
}

bool derivation_is_stuck(const struct derivation *d)
{
    return d->lost_head.slot_ms != 0;
}

bool derivation_knows_heads(const struct derivation *d)
{
    return d->state != RESET_RUNNING || d->s->cfg.like->resets_at_once;
}

const struct block_ref *derivation_unsafe_head(const struct derivation *d)
{
    return derivation_is_stuck(d) ? &d->lost_head : head_get(d->s->head);
}

static uint64_t clamp_to_chain(const struct chain *c, uint64_t number)
{
    uint64_t oldest = chain_oldest(c)->number, head = chain_head(c)->number;
    return number < oldest ? oldest : number > head ? head : number;
}

const struct block_ref *derivation_safe_head(const struct derivation *d)
{
    return chain_by_number(d->s->chain, clamp_to_chain(d->s->chain, d->safe));
}

const struct block_ref *derivation_finalized_head(const struct derivation *d)
{
    uint64_t number = d->safe < FINALIZED_LAG_BLOCKS ? 0 : d->safe - FINALIZED_LAG_BLOCKS;
    return chain_by_number(d->s->chain, clamp_to_chain(d->s->chain, number));
}

const struct l1 *derivation_l1(const struct derivation *d, uint64_t *ret_number)
{
    *ret_number = d->l1_number;
    return &d->l1;
}

/* The stand-in for op-batcher posts block n by writing its hash to the nth 32 bytes of a file that all nodes read. */
static bool is_posted(const struct sim *s, const struct block_ref *b)
{
    uint8_t hash[32];
    return pread(s->batches_fd, hash, sizeof hash, (off_t)(b->number * sizeof hash)) == sizeof hash &&
           memcmp(hash, b->hash, sizeof hash) == 0;
}

/* With a batch for an invalid block, real nodes would derive their own version of it. That is what l1_replace plays. */
static bool has_batch(const struct sim *s, const struct block_ref *b, uint64_t now)
{
    if (b->is_invalid && s->mis.value[SW_refuse_invalid])
        return false;
    if (s->mis.value[SW_last_batched] > 0 && b->number > (uint64_t)s->mis.value[SW_last_batched])
        return false;
    if (s->batches_fd >= 0 && !is_posted(s, b))
        return false;
    return b->slot_ms + (uint64_t)s->mis.value[SW_safe_after_blocks] * s->cfg.block_time_ms <= now;
}

/* Batches whose blocks have a dead origin are invalid, and so is all that builds on them. */
static void derive_safe_blocks(struct derivation *d)
{
    const struct sim *s = d->s;
    uint64_t now = clock_wall_ms();
    const struct block_ref *next;
    d->safe = clamp_to_chain(s->chain, d->safe);
    while ((next = chain_by_number(s->chain, d->safe + 1)) != NULL && has_batch(s, next, now) &&
           !l1_contradicts(&s->l1, &next->l1, now)) {
        d->safe++;
        head_on_work(s->head);
        if (d->safe > head_get(s->head)->number) /* it derives the blocks that it had left, or not heard of */
            head_align(s->head);
    }
}

/* Returns whether the window of the block after the safe head has ended, and an empty block is safe in its place. */
static bool derive_empty_block(struct derivation *d)
{
    struct sim *s = d->s;
    const struct block_ref parent = *derivation_safe_head(d), *next = chain_by_number(s->chain, parent.number + 1);
    uint64_t seed = parent.number, slot_ms = parent.slot_ms + s->cfg.block_time_ms;
    const struct block_plan plan = {.fork = s->cfg.fork, .l1 = l1_next_origin(&s->l1, &parent, slot_ms, 0, slot_ms)};
    struct block b;
    if (d->l1_number < plan.l1.number + (uint64_t)s->mis.value[SW_seq_window] ||
        block_build(&parent, slot_ms, &plan, &seed, &b) != 0)
        return false;
    int rc = next != NULL && memcmp(next->hash, b.ref.hash, 32) != 0 ? sim_rewind(s, parent.number, "rewind") : 0;
    journal_write_sealed(&s->journal, &b.ref);
    if (rc == 0)
        rc = chain_add(s->chain, &b.ref, b.record, b.len, "l1");
    free(b.record);
    if (rc != CHAIN_ADOPTED && rc != CHAIN_KNOWN)
        return false;
    d->safe = b.ref.number;
    return true;
}

static void derive_empty_blocks(struct derivation *d)
{
    const struct sim *s = d->s;
    bool goes_on = s->mis.value[SW_seq_window] > 0 && sim_is_moving(s) && !sequencer_is_committing(s->sequencer);
    while (goes_on)
        goes_on = derive_empty_block(d);
}

uint64_t derivation_wanted_block(const struct derivation *d)
{
    const struct sim *s = d->s;
    uint64_t now = clock_wall_ms();
    const struct block_ref *next = chain_by_number(s->chain, d->safe + 1);
    bool is_dead = next != NULL && has_batch(s, next, now) && l1_contradicts(&d->l1, &next->l1, now);
    return is_dead && sim_is_moving(s) && !sequencer_is_committing(s->sequencer) ? next->number : 0;
}

void derivation_derive(struct derivation *d, const struct block_ref *ref)
{
    struct sim *s = d->s;
    uint64_t now = clock_wall_ms();
    if (ref->number == derivation_wanted_block(d) && has_batch(s, ref, now) && !l1_contradicts(&d->l1, &ref->l1, now) &&
        memcmp(ref->parent, derivation_safe_head(d)->hash, 32) == 0 && sim_rewind(s, ref->number - 1, "l1_rewind") == 0)
        sequencer_drop_block(s->sequencer);
}

/* The last block before any that L1 contradicts. */
static uint64_t find_start(const struct sim *s)
{
    uint64_t number = chain_oldest(s->chain)->number, now = clock_wall_ms();
    const struct block_ref *next;
    while ((next = chain_by_number(s->chain, number + 1)) != NULL && !l1_contradicts(&s->l1, &next->l1, now))
        number++;
    return number;
}

void derivation_start(struct derivation *d)
{
    struct sim *s = d->s;
    uint64_t start = find_start(s), head = chain_head(s->chain)->number;
    head_align(s->head);
    d->state = RESET_NONE;
    d->lost_head.slot_ms = 0;
    d->l1 = s->l1;
    d->l1_number = l1_head(&s->l1, clock_wall_ms());
    d->safe = d->safe < start ? d->safe : start;
    if (start < head && !s->cfg.like->keeps_lost_origins && sim_rewind(s, start, "l1_rewind") != 0)
        LOG_ERROR("Cannot rewind", LOG_U("number", start));
}

static void begin_reset(struct derivation *d)
{
    d->state = RESET_RUNNING;
    d->reset_began_ms = clock_mono_ms();
    LOG_WARN("Derivation pipeline is reset", LOG_U("number", chain_head(d->s->chain)->number));
    sequencer_drop_block(d->s->sequencer);
}

static void end_reset(struct derivation *d)
{
    head_on_reset(d->s->head);
    derivation_start(d);
    journal_write(&d->s->journal, "reset", chain_head(d->s->chain), NULL);
    gossip_delay_sync(d->s->gossip);
    sequencer_wake(d->s->sequencer);
}

/* Something is wrong that derivation finds by itself. */
static bool has_noticed(const struct derivation *d, uint64_t now)
{
    int64_t delay_ms = d->s->mis.value[SW_l1_notice_ms];
    return (d->l1.n_changes != d->s->l1.n_changes && delay_ms >= 0 &&
            now >= d->l1_reorged_at_ms + (uint64_t)delay_ms) ||
           (derivation_is_stuck(d) && d->s->mis.value[SW_loss_unnoticed] == 0 &&
            now >= d->lost_at_ms + LOSS_NOTICED_MS);
}

/* The source has left what L1 lost. The unsafe head stays. */
static void follow_source(struct derivation *d)
{
    if (d->l1.n_changes == d->s->l1.n_changes)
        return;
    uint64_t start = find_start(d->s);
    d->l1 = d->s->l1;
    d->safe = d->safe < start ? d->safe : start;
}

static void on_timer(uv_timer_t *timer)
{
    struct derivation *d = timer->data;
    const struct sim *s = d->s;
    uint64_t now = clock_mono_ms(), number = l1_head(&s->l1, clock_wall_ms());
    if (s->mis.value[SW_hang] || s->mis.value[SW_freeze_head] || s->mis.value[SW_el_hang] || s->mis.value[SW_no_l1] ||
        s->mis.value[SW_loop_waits] || head_is_syncing(s->head) || head_is_choked(s->head))
        return;
    if (!are_first_resets_over(d, d->first_resets))
        return;
    if (d->is_starting) {
        d->is_starting = false;
        sequencer_wake(s->sequencer);
    }
    if (d->state == RESET_RUNNING) {
        /* The switch is read anew, so that a test can hold a reset for as long as it looks at it. */
        if (now >= d->reset_began_ms + (uint64_t)s->mis.value[SW_reset_ms])
            end_reset(d);
        return;
    }
    if (s->mis.value[SW_follow])
        follow_source(d);
    if (has_noticed(d, now))
        d->state = RESET_DUE;
    if (number != d->l1_head)
        derivation_on_event(d);
    d->l1_head = number;
    if (d->l1.n_changes == s->l1.n_changes) {
        d->l1_number = number;
        derive_safe_blocks(d);
        derive_empty_blocks(d);
    }
    if (d->state == RESET_DUE && !sequencer_is_committing(s->sequencer))
        begin_reset(d);
}

struct derivation *derivation_new(struct sim *s)
{
    struct derivation *d = calloc(1, sizeof *d);
    if (d == NULL)
        abort();
    d->s = s;
    d->is_starting = s->cfg.like->restarts_first_reset;
    d->started_ms = clock_mono_ms();
    d->first_resets = 2;
    d->timer.data = d;
    uv_timer_init(s->loop, &d->timer);
    uv_timer_start(&d->timer, on_timer, STEP_MS, STEP_MS);
    return d;
}

void derivation_ask_reset(struct derivation *d)
{
    journal_write(&d->s->journal, "reset_asked", chain_head(d->s->chain), NULL);
    if (d->s->mis.value[SW_follow] || head_is_syncing(d->s->head))
        return;
    if (d->s->cfg.like->resets_at_once)
        end_reset(d);
    else if (d->state == RESET_NONE)
        d->state = RESET_ASKED;
}

void derivation_reset(struct derivation *d)
{
    if (!derivation_is_resetting(d))
        d->state = RESET_DUE;
}

void derivation_on_event(struct derivation *d)
{
    if (d->state == RESET_ASKED)
        d->state = RESET_DUE;
}

int derivation_reorg_l1(struct derivation *d, int64_t value)
{
    struct sim *s = d->s;
    uint64_t now = clock_wall_ms(), head = l1_head(&s->l1, now),
             first = (uint64_t)(value < 0 ? -value : (int64_t)head + 1 - value);
    int rc = l1_reorg(&s->l1, first, now);
    if (rc != 0)
        return rc;
    d->l1_reorged_at_ms = clock_mono_ms();
    char extra[32];
    snprintf(extra, sizeof extra, "\"first\":%" PRIu64, first);
    journal_write(&s->journal, "l1_reorg", chain_head(s->chain), extra);
    return 0;
}

int derivation_return_l1(struct derivation *d)
{
    int rc = l1_return(&d->s->l1);
    if (rc != 0)
        return rc;
    d->l1_reorged_at_ms = clock_mono_ms();
    journal_write(&d->s->journal, "l1_return", chain_head(d->s->chain), NULL);
    return 0;
}

void derivation_lose_blocks(struct derivation *d, uint64_t n)
{
    struct sim *s = d->s;
    uint64_t head = chain_head(s->chain)->number;
    struct block_ref lost_head = *chain_head(s->chain);
    if (n == 0 || sim_rewind(s, clamp_to_chain(s->chain, head > n ? head - n : 0), "lost") != 0)
        return;
    d->lost_head = lost_head;
    d->lost_at_ms = clock_mono_ms();
    sequencer_drop_block(s->sequencer);
}

/* op-node keeps no record of a loss. Its head has stayed where it was, and the next payload on that head succeeds as
 * soon as the execution client has the parent again (insertUnsafePayload in op-node's engine_controller.go). */
void derivation_on_import(struct derivation *d)
{
    if (!derivation_is_stuck(d) || !chain_has(d->s->chain, d->lost_head.number, d->lost_head.hash))
        return;
    head_raise(d->s->head, &d->lost_head);
    d->lost_head.slot_ms = 0;
}
