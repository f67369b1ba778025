#include "healthd/l1/l1_heads.h"

const uint8_t *question_origin(const struct msg_question *q, uint64_t number)
{
    uint64_t i = number - q->first_origin;
    return number >= q->first_origin && i < q->origin_count && i < ORIGINS_ASKED_MAX ? q->origins[i] : NULL;
}

static const uint8_t *find(const struct l1_heads *h, uint64_t number)
{
    return number >= h->first && number < h->end ? h->hashes[number % ORIGINS_ASKED_MAX] : NULL;
}

static bool is_same(const uint8_t *a, const uint8_t *b)
{
    return a != NULL && b != NULL && memcmp(a, b, HASH_SIZE) == 0;
}

static struct block_id block_of(uint64_t number, const uint8_t hash[HASH_SIZE])
{
    struct block_id block = {.number = number};
    memcpy(block.hash, hash, HASH_SIZE);
    return block;
}

bool l1_heads_note(struct l1_heads *h, const struct block_id *head, const uint8_t parent_hash[HASH_SIZE])
{
    const uint8_t *there = find(h, head->number), *below = find(h, head->number - 1);
    if (head->number == 0 || is_same(there, head->hash))
        return false;
    bool builds_on = is_same(below, parent_hash);
    if (!builds_on)
        h->first = head->number - hash_is_known(parent_hash);
    h->end = head->number + 1;
    if (h->end - h->first > ORIGINS_ASKED_MAX)
        h->first = h->end - ORIGINS_ASKED_MAX;
    memcpy(h->hashes[(head->number - 1) % ORIGINS_ASKED_MAX], parent_hash, HASH_SIZE);
    memcpy(h->hashes[head->number % ORIGINS_ASKED_MAX], head->hash, HASH_SIZE);
    return there != NULL || (below != NULL && !builds_on && hash_is_known(parent_hash));
}

struct l1_view l1_heads_view(const struct l1_heads *h, const struct msg_question *q)
{
    struct l1_view view = {0};
    if (h->first == h->end)
        return view;
    view.head = block_of(h->end - 1, find(h, h->end - 1));
    if (find(h, h->end - 2) != NULL)
        memcpy(view.parent_hash, find(h, h->end - 2), HASH_SIZE);
    for (uint64_t number = h->end; number-- > h->first;) {
        const uint8_t *next = question_origin(q, number + 1);
        if (!is_same(find(h, number), question_origin(q, number)))
            continue;
        view.confirmed = block_of(number, find(h, number));
        if (next != NULL && number + 1 < h->end) {
            view.lost = block_of(number + 1, next);
            memcpy(view.instead, find(h, number + 1), HASH_SIZE);
        }
        break;
    }
    return view;
}
