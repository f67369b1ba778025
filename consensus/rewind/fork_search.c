#include "consensus/rewind/fork_search.h"

#include "shared/base/min_max.h"
#include "shared/base/time_limits.h"

#include <stdlib.h>

static uint64_t lowest_in_doubt(const struct msg_head_event *move)
{
    return move->from_number - move->uncertain_count;
}

void fork_search_end(struct fork_search *s)
{
    free(s->hashes);
    s->hashes = NULL;
}

void fork_search_begin(struct fork_search *s, const struct block_index *index, const struct msg_head_event *move,
                       uint64_t last_acknowledged, uint64_t now_ms)
{
    /* A move above the blocks in doubt leaves op-node's answers to an earlier search valid. */
    if (move->uncertain_count != 0 || (move->kind == HEAD_REWOUND && move->from_number < s->move.from_number))
        fork_search_end(s);
    const uint64_t first = max_u64(lowest_in_doubt(move), block_index_history_first(index));
    if (first >= move->from_number || move->uncertain_count == 0)
        return;
    uint8_t(*hashes)[HASH_SIZE] = calloc(move->from_number - first, HASH_SIZE);
    if (hashes == NULL) /* The history keeps the upper bound. */
        return;
    for (uint64_t number = first; number < move->from_number; number++) {
        const uint8_t *hash = block_index_history_hash(index, number);
        if (hash != NULL)
            memcpy(hashes[number - first], hash, HASH_SIZE);
    }
    *s = (struct fork_search){.move = *move,
                              .last_acknowledged = last_acknowledged,
                              .first_count = move->acknowledged_count,
                              .hashes = hashes,
                              .first = first,
                              .progress_ms = now_ms};
}

/* Adopted blocks have no hashes, so the nearest block with one stands in for the middle. */
static uint64_t find_middle(const struct fork_search *s)
{
    const uint64_t low = max_u64(max_u64(lowest_in_doubt(&s->move), s->first), 1), high = s->move.from_number;
    if (low >= high)
        return 0;
    const uint64_t middle = low + (high - low) / 2;
    for (uint64_t number = middle; number < high; number++)
        if (hash_is_known(s->hashes[number - s->first]))
            return number;
    for (uint64_t number = middle; number-- > low;)
        if (hash_is_known(s->hashes[number - s->first]))
            return number;
    return 0;
}

uint64_t fork_search_next(const struct fork_search *s)
{
    return s->hashes != NULL && s->is_on_new_branch ? find_middle(s) : 0;
}

static bool is_on_new_branch(const struct fork_search *s, const struct block_index *index, const struct block_id *block)
{
    return block->number >= s->move.block.number && block_index_history_has(index, block);
}

bool fork_search_update(struct fork_search *s, const struct block_index *index, const struct member_report *self,
                        uint64_t now_ms)
{
    struct msg_head_event *move = &s->move;
    if (now_ms > s->progress_ms + LIMIT_HISTORY_MS)
        fork_search_end(s);
    if (s->hashes == NULL || self == NULL)
        return false;
    const struct block_id *answer = &self->facts.ancestor;
    if (answer->number == fork_search_next(s) && answer->number != 0 && hash_is_known(answer->hash)) {
        const bool is_shared = memcmp(answer->hash, s->hashes[answer->number - s->first], HASH_SIZE) == 0;
        const uint64_t lowest = is_shared ? answer->number + 1 : lowest_in_doubt(move);
        move->from_number = is_shared ? move->from_number : answer->number;
        move->uncertain_count = move->from_number - lowest;
        s->progress_ms = now_ms;
    }
    if (!s->is_on_new_branch && (is_on_new_branch(s, index, &self->head) || is_on_new_branch(s, index, answer) ||
                                 is_on_new_branch(s, index, &self->derived))) {
        s->is_on_new_branch = true;
        s->progress_ms = now_ms;
    }
    if (find_middle(s) != 0)
        return false;
    fork_search_end(s);
    move->acknowledged_count = saturating_sub(s->last_acknowledged + 1, move->from_number);
    return true;
}
