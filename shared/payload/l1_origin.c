#include "shared/payload/l1_origin.h"

#include "shared/payload/keccak.h"
#include "shared/payload/record_ssz.h"

#define DEPOSIT_TYPE 0x7e
/* The lowest index of the calldata among the RLP fields of a deposit transaction. It follows sourceHash, from, to,
 * mint, value, gas and isSystemTx. Mantle has one more number before it, and may have another after it. No number is as
 * long as the calldata, which is therefore recognized by its length. */
#define DATA_ITEM_MIN 7
#define DATA_ITEM_MAX 32

/* The calldata of the L1 attributes deposit starts with a function selector. Before Ecotone, the arguments were
 * ABI-encoded. Since Ecotone they are packed, and later forks have only appended fields. All numbers are big-endian. */
static const uint8_t BEDROCK_SELECTOR[4] = {0x01, 0x5d, 0x8e, 0xb9};
static const uint8_t PACKED_SELECTORS[][4] = {
    {0x44, 0x0a, 0x5e, 0x20}, /* The selector of setL1BlockValuesEcotone(). */
    {0x09, 0x89, 0x99, 0xbe}, /* The selector of setL1BlockValuesIsthmus(). */
    {0x3d, 0xb6, 0xbe, 0x2b}, /* The selector of setL1BlockValuesJovian(). */
};
enum { BEDROCK_NUMBER = 28, BEDROCK_HASH = 100, BEDROCK_SEQUENCE = 156, BEDROCK_BYTES = 260 };
enum { PACKED_SEQUENCE = 12, PACKED_TIME = 20, PACKED_NUMBER = 28, PACKED_HASH = 100, PACKED_BYTES = 164 };

static uint64_t get_big_endian(const uint8_t *p, size_t len)
{
    uint64_t value = 0;
    for (size_t i = 0; i < len; i++)
        value = value << 8 | p[i];
    return value;
}

struct bytes {
    const uint8_t *at;
    size_t len;
};

/* Consumes one RLP item from the front of `from`, and stores the item's content in *ret_content. Returns false if the
 * item is truncated. */
static bool consume_rlp_item(struct bytes *from, struct bytes *ret_content)
{
    if (from->len == 0)
        return false;
    uint8_t tag = *from->at;
    /* In RLP, a tag below 0x80 is itself a one-byte string. Any other tag is a number plus 0x80 for a string, or plus
     * 0xc0 for a list. Up to 55, that number is the content's length. The number 55 + n means that the length follows
     * the tag, in n bytes. */
    size_t skip = 0, len = 1;
    if (tag >= 0x80) {
        const bool is_list = tag >= 0xc0;
        skip = 1;
        len = (size_t)tag - (is_list ? 0xc0 : 0x80);
    }
    if (len > 55) {
        size_t digits = len - 55;
        if (digits > sizeof(uint32_t) || from->len < 1 + digits)
            return false;
        len = (size_t)get_big_endian(from->at + 1, digits);
        skip += digits;
    }
    if (len > from->len - skip)
        return false;
    *ret_content = (struct bytes){from->at + skip, len};
    from->at += skip + len;
    from->len -= skip + len;
    return true;
}

static bool read_deposit(const uint8_t *transaction, size_t len, struct bytes *ret_source_hash, struct bytes *ret_data)
{
    struct bytes rest = {transaction + 1, len - 1}, fields;
    if (len == 0 || *transaction != DEPOSIT_TYPE || !consume_rlp_item(&rest, &fields) ||
        !consume_rlp_item(&fields, ret_source_hash))
        return false;
    for (int i = 1; i <= DATA_ITEM_MAX && consume_rlp_item(&fields, ret_data); i++)
        if (i >= DATA_ITEM_MIN && ret_data->len >= PACKED_BYTES)
            return true;
    return false;
}

/* Returns whether the calldata of an L1 attributes deposit has Ecotone's packed layout. A known selector proves that.
 *
 * An unknown selector means a future fork, which may have moved the fields. A misread L1 origin would not be found on
 * L1, and would count as evidence of an L1 reorg. But rejecting every unknown selector would disable automatic reorg
 * recovery after most forks. The layout is therefore verified. The deposit's source hash is derived from the origin's
 * hash and the sequence number, so recomputing it proves that these two fields are still in place. The origin's
 * timestamp and number, which lie between them, can only be checked for plausibility. */
static bool has_packed_layout(const uint8_t data[PACKED_BYTES], struct bytes source_hash, uint64_t block_time_s)
{
    static const uint8_t L1_INFO_DOMAIN[32] = {[31] = 1};
    for (size_t i = 0; i < sizeof PACKED_SELECTORS / sizeof PACKED_SELECTORS[0]; i++)
        if (memcmp(data, PACKED_SELECTORS[i], sizeof PACKED_SELECTORS[i]) == 0)
            return true;
    const uint64_t time_s = get_big_endian(data + PACKED_TIME, 8), number = get_big_endian(data + PACKED_NUMBER, 8);
    uint8_t sequence[32] = {0}, hash[32];
    memcpy(sequence + 24, data + PACKED_SEQUENCE, 8);
    keccak_hash_pair(data + PACKED_HASH, sequence, hash);
    keccak_hash_pair(L1_INFO_DOMAIN, hash, hash);
    return source_hash.len == sizeof hash && memcmp(source_hash.at, hash, sizeof hash) == 0 && number < time_s &&
           time_s <= block_time_s;
}

struct l1_origin l1_origin_read(const struct payload_view *payload)
{
    struct l1_origin origin = {0};
    struct ssz_parts parts;
    struct bytes source_hash, data;
    uint32_t len;
    if (ssz_check(payload->ssz, payload->header.ssz_bytes, payload->header.payload_version, false, &parts) != 0 ||
        parts.transaction_count == 0)
        return origin;
    const uint8_t *first = ssz_transaction(payload->ssz, &parts, 0, &len);
    size_t at = (size_t)(first - (payload->ssz + parts.transactions));
    if (at > parts.transactions_bytes ||
        len > parts.transactions_bytes - at) /* payload_view_open does not check the transaction offsets. */
        return origin;
    if (!read_deposit(first, len, &source_hash, &data))
        return origin;
    bool is_packed = memcmp(data.at, BEDROCK_SELECTOR, sizeof BEDROCK_SELECTOR) != 0;
    if (is_packed && !has_packed_layout(data.at, source_hash, payload->header.timestamp))
        return origin;
    if (!is_packed && data.len < BEDROCK_BYTES)
        return origin;
    origin.is_known = true;
    origin.is_epoch_start = get_big_endian(data.at + (is_packed ? PACKED_SEQUENCE : BEDROCK_SEQUENCE), 8) == 0;
    origin.number = get_big_endian(data.at + (is_packed ? PACKED_NUMBER : BEDROCK_NUMBER), 8);
    memcpy(origin.hash, data.at + (is_packed ? PACKED_HASH : BEDROCK_HASH), sizeof origin.hash);
    return origin;
}
