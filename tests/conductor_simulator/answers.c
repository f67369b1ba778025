#include "tests/conductor_simulator/answers.h"

#include "shared/payload/hex.h"

#include <stdlib.h>
#include <string.h>

struct block_ref ref_of_l1(const struct world *w, uint32_t block)
{
    const struct l1_block *b = &w->l1.blocks[block];
    struct block_ref ref = {.id.number = b->number, .time_ms = b->time_ms};
    l1_hash(block, ref.id.hash);
    if (b->number > 0)
        l1_hash(b->parent, ref.parent_hash);
    return ref;
}

struct block_ref ref_of_l2(const struct world *w, uint32_t block)
{
    const struct sim_block *b = &w->blocks[block];
    struct block_ref ref = {
        .id = b->id, .time_ms = b->slot_ms, .origin = ref_of_l1(w, b->origin).id, .sequence = b->sequence};
    if (b->id.number > 0)
        memcpy(ref.parent_hash, w->blocks[b->parent].id.hash, HASH_SIZE);
    return ref;
}

static void hash_elsewhere(uint64_t number, uint8_t ret[HASH_SIZE])
{
    memset(ret, 0xee, HASH_SIZE);
    memcpy(ret + sizeof number, &number, sizeof number);
}

struct block_ref ref_of_elsewhere(uint64_t number, uint64_t time_ms)
{
    struct block_ref ref = {.id.number = number, .time_ms = time_ms};
    hash_elsewhere(number, ref.id.hash);
    hash_elsewhere(number - 1, ref.parent_hash);
    return ref;
}

/* ---- requests ---- */

static const char *find_after(const char *body, const char *key)
{
    const char *at = strstr(body, key);
    return at != NULL ? at + strlen(key) : "";
}

const char *request_method(const char *body)
{
    return find_after(body, "\"method\":\"");
}

bool request_is(const char *method, const char *name)
{
    for (; *name != '\0'; name++, method++)
        if (*method != *name)
            return false;
    return *method == '"';
}

uint64_t request_number(const char *body)
{
    const char *digits = find_after(body, "[\"0x");
    return *digits != '\0' ? strtoull(digits, NULL, 16) : NEVER;
}

/* ---- text: each writes `before` and a value, and returns the end ---- */

static char *put_digits(char *at, uint64_t value, unsigned base)
{
    char digits[20];
    unsigned count = 0;
    do
        digits[count++] = "0123456789abcdef"[value % base];
    while ((value /= base) > 0);
    while (count > 0)
        *at++ = digits[--count];
    return at;
}

static char *put_number(char *at, const char *before, uint64_t value)
{
    return put_digits(stpcpy(at, before), value, 10);
}

static char *put_quantity(char *at, const char *before, uint64_t value)
{
    return stpcpy(put_digits(stpcpy(stpcpy(at, before), "\"0x"), value, 16), "\"");
}

static char *put_hash(char *at, const char *before, const uint8_t hash[HASH_SIZE])
{
    at = stpcpy(stpcpy(at, before), "\"0x");
    hex_encode(hash, HASH_SIZE, at);
    return stpcpy(at + (size_t)2 * HASH_SIZE, "\"");
}

static char *put_ref(char *at, const char *before, const struct block_ref *b, bool is_l2)
{
    at = put_hash(stpcpy(at, before), "{\"hash\":", b->id.hash);
    at = put_number(at, ",\"number\":", b->id.number);
    at = put_hash(at, ",\"parentHash\":", b->parent_hash);
    at = put_number(at, ",\"timestamp\":", b->time_ms / 1000);
    if (is_l2) {
        at = put_hash(at, ",\"l1origin\":{\"hash\":", b->origin.hash);
        at = put_number(at, ",\"number\":", b->origin.number);
        at = put_number(at, "},\"sequenceNumber\":", b->sequence);
    }
    return stpcpy(at, "}");
}

/* ---- answers ---- */

void answer_error(struct world *w, uint64_t id, const char *text)
{
    char json[ANSWER_SIZE];
    if (w->like->hides_reasons)
        stpcpy(json, "\"error\":{\"code\":-32603,\"message\":\"Internal error\"}");
    else
        stpcpy(stpcpy(stpcpy(json, "\"error\":{\"code\":-32000,\"message\":\""), text), "\"}");
    health_answer(w, id, json);
}

void answer_bool(struct world *w, uint64_t id, bool value)
{
    health_answer(w, id, value ? "\"result\":true" : "\"result\":false");
}

void answer_quantity(struct world *w, uint64_t id, uint64_t value)
{
    char json[ANSWER_SIZE];
    put_quantity(json, "\"result\":", value);
    health_answer(w, id, json);
}

void answer_hash(struct world *w, uint64_t id, const uint8_t hash[HASH_SIZE])
{
    char json[ANSWER_SIZE];
    put_hash(json, "\"result\":", hash);
    health_answer(w, id, json);
}

void answer_block(struct world *w, uint64_t id, const struct block_ref *b)
{
    char json[ANSWER_SIZE], *at = put_quantity(json, "\"result\":{\"number\":", b->id.number);
    at = put_hash(at, ",\"hash\":", b->id.hash);
    at = put_hash(at, ",\"parentHash\":", b->parent_hash);
    stpcpy(put_quantity(at, ",\"timestamp\":", b->time_ms / 1000), "}");
    health_answer(w, id, json);
}

void answer_status(struct world *w, uint64_t id, const struct sync_status *s)
{
    char json[ANSWER_SIZE], *at = put_ref(json, "\"result\":{\"head_l1\":", &s->head_l1, false);
    at = put_ref(at, ",\"current_l1\":", &s->current_l1, false);
    at = put_ref(at, ",\"unsafe_l2\":", &s->unsafe, true);
    at = put_ref(at, ",\"safe_l2\":", &s->safe, true);
    stpcpy(put_ref(at, ",\"finalized_l2\":", &s->finalized, true), "}");
    health_answer(w, id, json);
}

void answer_rollup_config(struct world *w, uint64_t id, uint64_t l2_id, const uint8_t genesis[HASH_SIZE])
{
    char json[ANSWER_SIZE], *at = put_hash(json, "\"result\":{\"genesis\":{\"l2\":{\"hash\":", genesis);
    at = put_number(at, ",\"number\":0}},\"l1_chain_id\":", L1_CHAIN_ID);
    if (w->batchers.is_modelled)
        at = put_number(at, ",\"seq_window_size\":", BATCHER_WINDOW_BLOCKS);
    stpcpy(put_number(at, ",\"l2_chain_id\":", l2_id), "}");
    health_answer(w, id, json);
}

void answer_self(struct world *w, uint64_t id, unsigned peer)
{
    char json[ANSWER_SIZE], *at = put_number(json, "\"result\":{\"peerID\":\"16Uiu2HAm", peer);
    stpcpy(stpcpy(stpcpy(at, "\",\"userAgent\":\""), w->like->user_agent), "\"}");
    health_answer(w, id, json);
}

void answer_version(struct world *w, uint64_t id)
{
    char json[ANSWER_SIZE];
    stpcpy(stpcpy(stpcpy(json, "\"result\":\""), w->like->version), "\"");
    health_answer(w, id, json);
}

void answer_peers(struct world *w, uint64_t id, unsigned count)
{
    char json[ANSWER_SIZE];
    stpcpy(put_number(json, "\"result\":{\"connected\":", count), "}");
    health_answer(w, id, json);
}
