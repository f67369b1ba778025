#include "consensus/state/acknowledgements.h"

#include <string.h>

/* Returns the block's slot, or ACKNOWLEDGEMENTS_MAX if the block is not tracked in `term`. */
static unsigned find(const struct acknowledgements *a, uint64_t term, const uint8_t hash[HASH_SIZE])
{
    for (unsigned i = 0; a->term == term && i < ACKNOWLEDGEMENTS_MAX; i++)
        if (a->blocks[i].state != ACK_YES && memcmp(a->blocks[i].hash, hash, HASH_SIZE) == 0)
            return i;
    return ACKNOWLEDGEMENTS_MAX;
}

void acknowledgements_add(struct acknowledgements *a, uint64_t term, const uint8_t hash[HASH_SIZE])
{
    if (a->term != term)
        *a = (struct acknowledgements){.term = term};
    if (find(a, term, hash) == ACKNOWLEDGEMENTS_MAX) {
        /* The new block takes the oldest slot. The block that was in that slot is no longer tracked, and so counts as
         * acknowledged. */
        a->blocks[a->next].waiting = 0;
        a->blocks[a->next].may_be_gossiped = false;
        a->blocks[a->next].state = ACK_PENDING;
        memcpy(a->blocks[a->next].hash, hash, HASH_SIZE);
        a->next = (a->next + 1) % ACKNOWLEDGEMENTS_MAX;
    }
    acknowledgements_add_caller(a, term, hash);
}

void acknowledgements_add_caller(struct acknowledgements *a, uint64_t term, const uint8_t hash[HASH_SIZE])
{
    unsigned i = find(a, term, hash);
    if (i == ACKNOWLEDGEMENTS_MAX)
        return;
    a->blocks[i].waiting++;
    a->blocks[i].state = ACK_PENDING;
}

void acknowledgements_answer(struct acknowledgements *a, uint64_t term, const uint8_t hash[HASH_SIZE], bool success)
{
    /* A failed commit call is recorded only in the term in which the block was proposed. A successful one is recorded
     * in any term, because op-node may retry its call after the term has changed. */
    unsigned i = find(a, success ? a->term : term, hash);
    if (i == ACKNOWLEDGEMENTS_MAX)
        return;
    if (a->blocks[i].waiting > 0)
        a->blocks[i].waiting--;
    if (success)
        a->blocks[i].state = ACK_YES;
    else
        a->blocks[i].state = a->blocks[i].waiting > 0 ? ACK_PENDING : ACK_NEVER;
}

enum acknowledgement acknowledgements_get(const struct acknowledgements *a, uint64_t term,
                                          const uint8_t hash[HASH_SIZE])
{
    unsigned i = find(a, term, hash);
    return i < ACKNOWLEDGEMENTS_MAX ? a->blocks[i].state : ACK_YES;
}

void acknowledgements_note_gossip(struct acknowledgements *a, const uint8_t hash[HASH_SIZE])
{
    unsigned i = find(a, a->term, hash);
    if (i < ACKNOWLEDGEMENTS_MAX)
        a->blocks[i].may_be_gossiped = true;
}

void acknowledgements_note_head(struct acknowledgements *a, uint64_t index, uint64_t term)
{
    a->head_index = term == a->term ? index : 0;
}

void acknowledgements_note_entry(struct acknowledgements *a, uint64_t term, bool is_commit_barrier)
{
    /* The barrier with which libraft opens a term looks like that of a commit. But the first entry of a term never
     * answers a commit call, because a leader accepts none until it has applied an entry of its term. */
    if (is_commit_barrier && term != a->term && term == a->applied_term)
        a->head_index = 0;
    a->applied_term = term;
}

uint64_t acknowledgements_find_failed(const struct acknowledgements *a, const uint8_t hash[HASH_SIZE])
{
    unsigned i = find(a, a->term, hash);
    if (i == ACKNOWLEDGEMENTS_MAX || a->blocks[i].state != ACK_NEVER || a->blocks[i].may_be_gossiped)
        return 0;
    return a->head_index;
}
