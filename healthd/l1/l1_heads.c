#include "healthd/l1/l1_heads.h"

static const uint8_t *find(const struct l1_heads *h, uint64_t number)
{
    return number >= h->first && number < h->end ? h->hashes[number % L1_HEADS_MAX] : NULL;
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

static size_t count_older(const struct msg_evidence_query *q)
{
    return q->older_count < ORIGINS_OLDER_MAX ? q->older_count : ORIGINS_OLDER_MAX;
}

struct block_id query_origin_at(const struct msg_evidence_query *q, size_t position)
{
    const size_t older = count_older(q);
    return position < older ? q->older[position]
                            : block_of(q->first_origin + position - older, q->origins[position - older]);
}

size_t query_count_up_to(const struct msg_evidence_query *q, uint64_t number)
{
    size_t low = 0,
           end = count_older(q) + (q->origin_count < ORIGINS_NEWEST_MAX ? q->origin_count : ORIGINS_NEWEST_MAX);
    while (low < end) {
        const size_t middle = low + (end - low) / 2;
        if (query_origin_at(q, middle).number <= number)
            low = middle + 1;
        else
            end = middle;
    }
    return low;
}

const uint8_t *query_origin_hash(const struct msg_evidence_query *q, uint64_t number)
{
    const uint64_t i = number - q->first_origin;
    if (number >= q->first_origin)
        return i < q->origin_count && i < ORIGINS_NEWEST_MAX ? q->origins[i] : NULL;
    const size_t count = query_count_up_to(q, number);
    if (count == 0 || count > count_older(q))
        return NULL;
    return q->older[count - 1].number == number ? q->older[count - 1].hash : NULL;
}

bool l1_heads_has(const struct l1_heads *h, const struct block_id *block)
{
    return is_same(find(h, block->number), block->hash);
}

bool l1_heads_note(struct l1_heads *h, const struct block_id *head, const uint8_t parent_hash[HASH_SIZE])
{
    const uint8_t *there = find(h, head->number), *below = find(h, head->number - 1);
    if (head->number == 0 || is_same(there, head->hash))
        return false;
    bool builds_on = is_same(below, parent_hash);
    if (!builds_on)
        h->first = hash_is_known(parent_hash) ? head->number - 1 : head->number;
    h->end = head->number + 1;
    if (h->end - h->first > L1_HEADS_MAX)
        h->first = h->end - L1_HEADS_MAX;
    memcpy(h->hashes[(head->number - 1) % L1_HEADS_MAX], parent_hash, HASH_SIZE);
    memcpy(h->hashes[head->number % L1_HEADS_MAX], head->hash, HASH_SIZE);
    const bool replaces_head = there != NULL;
    const bool contradicts_parent = below != NULL && !builds_on && hash_is_known(parent_hash);
    return replaces_head || contradicts_parent;
}

struct l1_view l1_heads_view(const struct l1_heads *h, const struct msg_evidence_query *q)
{
    struct l1_view view = {0};
    if (h->first == h->end)
        return view;
    view.head = block_of(h->end - 1, find(h, h->end - 1));
    if (find(h, h->end - 2) != NULL)
        memcpy(view.parent_hash, find(h, h->end - 2), HASH_SIZE);
    for (uint64_t number = h->end; number-- > h->first;) {
        const uint8_t *next = query_origin_hash(q, number + 1);
        if (!is_same(find(h, number), query_origin_hash(q, number)))
            continue;
        view.confirmed = block_of(number, find(h, number));
        if (next != NULL && number + 1 < h->end) {
            view.replaced = block_of(number + 1, next);
            memcpy(view.replacement_hash, find(h, number + 1), HASH_SIZE);
        }
        break;
    }
    return view;
}
