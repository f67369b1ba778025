/* Keeps the consensus client's head apart from the execution client's (see head.h). */
#include "tests/op_node_simulator/head.h"

#include "shared/base/log.h"
#include "tests/op_node_simulator/derivation.h"
#include "tests/op_node_simulator/sequencer.h"

#include <stdlib.h>
#include <string.h>

enum head_state {
    HEAD_SHOWN,
    HEAD_UNKNOWN, /* waits for a payload */
    HEAD_SYNCING, /* has had only those that the execution client could not execute at once */
    HEAD_HIDDEN,  /* the status says zero */
    HEAD_STALE,   /* the status says `stale` */
};

struct head {
    struct sim *s;
    enum head_state state;
    bool is_apart; /* the head is `own` */
    bool is_choked;
    struct block_ref own, stale;
};

struct head *head_new(struct sim *s)
{
    static const enum head_state FIRST[] = {[FIRST_HEAD_AT_ONCE] = HEAD_SHOWN,
                                            [FIRST_HEAD_FROM_PAYLOAD] = HEAD_UNKNOWN,
                                            [FIRST_HEAD_AFTER_WORK] = HEAD_HIDDEN};
    struct head *h = calloc(1, sizeof *h);
    if (h == NULL)
        abort();
    h->s = s;
    h->state = FIRST[s->cfg.like->first_head];
    return h;
}

const struct block_ref *head_get(const struct head *h)
{
    return h->is_apart ? &h->own : chain_head(h->s->chain);
}

const struct block_ref *head_shown(const struct head *h)
{
    if (h->state == HEAD_UNKNOWN || h->state == HEAD_HIDDEN)
        return NULL;
    return h->state == HEAD_STALE ? &h->stale : head_get(h);
}

bool head_is_syncing(const struct head *h)
{
    return h->state == HEAD_UNKNOWN || h->state == HEAD_SYNCING;
}

bool head_is_lacked(const struct head *h)
{
    return h->is_apart && !chain_has(h->s->chain, h->own.number, h->own.hash);
}

bool head_is_choked(const struct head *h)
{
    return h->is_choked;
}

void head_align(struct head *h)
{
    h->is_apart = false;
}

void head_raise(struct head *h, const struct block_ref *ref)
{
    if (head_get(h)->number >= ref->number)
        return;
    h->own = *ref;
    h->is_apart = ref->number < chain_head(h->s->chain)->number;
}

void head_on_work(struct head *h)
{
    if (h->state == HEAD_HIDDEN || h->state == HEAD_STALE)
        h->state = HEAD_SHOWN;
}

void head_on_reset(struct head *h)
{
    if (h->state == HEAD_SHOWN && h->s->cfg.like->first_head == FIRST_HEAD_AFTER_WORK) {
        h->stale = *head_get(h);
        h->state = HEAD_STALE;
    }
}

/* Gives the execution client a block, and leaves the consensus client on `own`. */
static int execute(struct head *h, const struct block_ref *ref, const uint8_t *record, size_t len, const char *via,
                   struct block_ref own)
{
    struct sim *s = h->s;
    int rc = 0;
    if (!chain_has(s->chain, ref->number, ref->hash) && ref->number <= chain_head(s->chain)->number &&
        chain_has(s->chain, ref->number - 1, ref->parent))
        rc = sim_rewind(s, ref->number - 1, "rewind");
    h->own = own;
    h->is_apart = true; /* adopting calls back */
    if (rc == 0)
        rc = chain_add(s->chain, ref, record, len, via);
    /* op-node tries the payloads in its queue again and again, and so finds that they fit now. */
    const bool has_queue = s->cfg.like->takes == TAKES_NEXT && !s->cfg.like->forgets_early_blocks;
    if (has_queue && rc == CHAIN_ADOPTED && chain_head(s->chain)->number > ref->number)
        own = *chain_head(s->chain);
    h->is_apart = memcmp(chain_head(s->chain)->hash, own.hash, 32) != 0;
    return rc;
}

int head_move(struct head *h, const struct block_ref *ref, const uint8_t *record, size_t len, const char *via)
{
    head_on_work(h);
    return execute(h, ref, record, len, via, *ref);
}

int head_move_client(struct head *h, const struct block_ref *ref, const uint8_t *record, size_t len, const char *via)
{
    return execute(h, ref, record, len, via, *head_get(h));
}

static bool takes(const struct head *h, const struct block_ref *ref)
{
    switch (h->s->cfg.like->takes) {
    case TAKES_NEXT:
        return ref->number > head_get(h)->number && chain_has(h->s->chain, ref->number - 1, ref->parent);
    case TAKES_HIGHER:
        return ref->number > (h->state == HEAD_UNKNOWN ? 0 : head_get(h)->number);
    case TAKES_ANY:
        break;
    }
    return true;
}

int head_take(struct head *h, const struct block_ref *ref, const uint8_t *record, size_t len, const char *via)
{
    struct sim *s = h->s;
    const bool stays_aligned = !h->is_apart && !(s->cfg.like->forgets_early_blocks && takes(h, ref));
    if (s->cfg.like->takes == TAKES_NEXT && (stays_aligned || ref->number > chain_head(s->chain)->number + 1))
        return chain_add(s->chain, ref, record, len, via);
    if (!takes(h, ref))
        return chain_has(s->chain, ref->number, ref->hash) ? CHAIN_KNOWN : CHAIN_CONFLICT;
    if (h->state == HEAD_UNKNOWN)
        h->state = HEAD_SYNCING;
    else if (ref->number < head_get(h)->number)
        journal_write_text(&s->journal, "went_back", ref, "via", via);
    int rc = head_move(h, ref, record, len, via);
    if (h->state == HEAD_SYNCING && !head_is_lacked(h)) {
        h->state = HEAD_SHOWN;
        derivation_start(s->derivation);
    }
    sequencer_wake(s->sequencer);
    return head_is_lacked(h) ? CHAIN_QUEUED : rc;
}

void head_take_invalid(struct head *h)
{
    if (!h->s->cfg.like->chokes_on_invalid || h->is_choked)
        return;
    h->is_choked = true;
    LOG_WARN("Tries an invalid block again and again");
    sequencer_wake(h->s->sequencer);
}
