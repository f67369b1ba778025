/* L1 origins read from real deposits of each layout, and from damaged ones. */
#include "shared/payload/l1_origin.h"
#include "support.h"
#include "tests/l1_attributes.h"

#include <endian.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define TRANSACTION_MAX 512
enum { ROOT = 32, FIXED = 508, TIME_AT = 428, EXTRA_AT = 436, TRANSACTIONS_AT = 504 }; /* of a payload before Canyon */

struct real {
    const char *transaction, *hash;
    uint64_t number;
    bool is_epoch_start;
};

#define FROM_TO                                                                                                        \
    "94deaddeaddeaddeaddeaddeaddeaddeaddead0001"                                                                       \
    "944200000000000000000000000000000000000015"
#define ZEROS_8 "0000000000000000"
#define ZEROS_24 ZEROS_8 ZEROS_8 ZEROS_8

static const struct real reals[] = {
    /* Bedrock, before and after Regolith */
    {"7ef9015aa044bae9d41b8380d781187b426c6fe43df5fb2fb57bd4466ef6a701e1f01e0156" FROM_TO "8080"
     "8408f0d18001b90104015d8eb9" ZEROS_24 "0000000000805765" ZEROS_24 "0000000063d96d10" ZEROS_24 "000000000009f352"
     "73d89754a1e0387b89520d989d3be9c37c1f32495a88faf1ea05c61121ab0d19" ZEROS_24 "0000000000000001"
     "0000000000000000000000002d679b567db6187c0c8323fa982cfb88b74dbcc7" ZEROS_24 "0000000000000834" ZEROS_24
     "00000000000f4240",
     "73d89754a1e0387b89520d989d3be9c37c1f32495a88faf1ea05c61121ab0d19", 0x805765, false},
    {"7ef90159a0ec677ebcdc68441150dad4d485af314aaeb8a06d200e873d0ea1484ac47ce331" FROM_TO "8080"
     "830f424080b90104015d8eb9" ZEROS_24 "0000000000000057" ZEROS_24 "00000000651f0495" ZEROS_24 "0000000000002335"
     "79d0a6b649ad11c53645d2115d7912695401b73a35306642cbae97032b31b22b" ZEROS_24 ZEROS_8
     "0000000000000000000000003c44cdddb6a900fa2b585dd299e03d12fa4293bc" ZEROS_24 "0000000000000834" ZEROS_24
     "00000000000f4240",
     "79d0a6b649ad11c53645d2115d7912695401b73a35306642cbae97032b31b22b", 0x57, true},
    /* Ecotone */
    {"7ef8f8a0683079df94aa5b9cf86687d739a60a9b4f0835e520ec4d664e2e415dca17a6df" FROM_TO "8080"
     "830f424080b8a4440a5e200000146b000f79c500000000000000040000000066d052e700000000013ad8a3" ZEROS_24
     "000000003ef12787" ZEROS_24 "0000000000000001"
     "2fdf87b89884a61e74b322bbcf60386f543bfae7827725efaaf0ab1de2294a59"
     "0000000000000000000000006887246668a3b87f54deb3b94ba47a6f63f32985",
     "2fdf87b89884a61e74b322bbcf60386f543bfae7827725efaaf0ab1de2294a59", 0x13ad8a3, false},
    /* Isthmus */
    {"7ef90104a06c0c775b6b492bab9d7e81abdf27f77cafb698551226455a82f559e0f93fea37" FROM_TO "8080"
     "830f424080b8b0098999be000008dd00101c1200000000000000020000000068869d6300000000015f277f" ZEROS_24
     "000000000d42ac29" ZEROS_24 "0000000000000001"
     "abf52777e63959936b1bf633a2a643f0da38d63deffe49452fed1bf8a44975d5"
     "0000000000000000000000005050f69a9786f081509234f1a7f4684b5e5b76c9000000000000000000000000",
     "abf52777e63959936b1bf633a2a643f0da38d63deffe49452fed1bf8a44975d5", 0x15f277f, false},
};

static size_t decode(const char *text, uint8_t *ret)
{
    size_t len = strlen(text) / 2;
    for (size_t i = 0; i < len; i++) {
        const char digits[3] = {text[2 * i], text[2 * i + 1], '\0'};
        char *end;
        ret[i] = (uint8_t)strtoul(digits, &end, 16);
        assert_true(*end == '\0');
    }
    return len;
}

/* The record of a payload that ends with this transaction, in a buffer that ends there, too. */
static uint8_t *make_record(const uint8_t *transaction, size_t len, size_t *ret_len)
{
    uint8_t envelope[ROOT + FIXED + 4 + TRANSACTION_MAX] = {0}, *ssz = envelope + ROOT;
    const uint32_t fixed = htole32(FIXED), first = htole32(4);
    const uint64_t time_s = htole64(1800000000); /* after all real origins */
    int64_t rc;
    memcpy(ssz + TIME_AT, &time_s, sizeof time_s);
    memcpy(ssz + EXTRA_AT, &fixed, sizeof fixed);
    memcpy(ssz + TRANSACTIONS_AT, &fixed, sizeof fixed);
    memcpy(ssz + FIXED, &first, sizeof first);
    memcpy(ssz + FIXED + 4, transaction, len);
    uint8_t *record = record_from_ssz(envelope, ROOT + FIXED + 4 + len, ret_len, &rc);
    assert_non_null(record);
    return record;
}

static struct l1_origin read_origin(const uint8_t *transaction, size_t transaction_len)
{
    struct payload_view view;
    size_t len;
    uint8_t *record = make_record(transaction, transaction_len, &len);
    assert_int_equal(payload_view_open(record, len, &view), 0);
    struct l1_origin origin = l1_origin_read(&view);
    free(record);
    return origin;
}

static void real_deposits_are_read(void **state)
{
    uint8_t transaction[TRANSACTION_MAX], hash[32];
    (void)state;
    for (size_t i = 0; i < sizeof reals / sizeof reals[0]; i++) {
        struct l1_origin origin = read_origin(transaction, decode(reals[i].transaction, transaction));
        (void)decode(reals[i].hash, hash);
        assert_true(origin.is_known);
        assert_int_equal(origin.number, reals[i].number);
        assert_memory_equal(origin.hash, hash, sizeof hash);
        assert_int_equal(origin.is_epoch_start, reals[i].is_epoch_start);
    }
}

static void a_new_selector_is_read_only_if_the_fields_are_in_place(void **state)
{
    enum { ISTHMUS_BYTES = 176 };
    /* Swaps of eight bytes in the call's data. */
    static const struct {
        size_t from, to;
        bool is_known;
    } rows[] = {
        {4, 4, true},      {60, 92, true}, /* the fees */
        {100, 144, false},                 /* the hash */
        {4, 12, false},                    /* the sequence number */
        {20, 28, false},                   /* the time and the number */
        {4, 20, false},                    /* the time */
    };
    uint8_t transaction[TRANSACTION_MAX], moved[8];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const size_t len = decode(reals[3].transaction, transaction);
        uint8_t *data = transaction + len - ISTHMUS_BYTES;
        data[0] ^= 0xff;
        memcpy(moved, data + rows[i].from, sizeof moved);
        memmove(data + rows[i].from, data + rows[i].to, sizeof moved);
        memcpy(data + rows[i].to, moved, sizeof moved);
        const struct l1_origin origin = read_origin(transaction, len);
        assert_int_equal(origin.is_known, rows[i].is_known);
        assert_int_equal(origin.number, rows[i].is_known ? reals[3].number : 0);
    }
}

/* Mantle has one more number before the calldata, an optional one after it, and a selector of its own. */
static void mantles_deposits_are_read(void **state)
{
    enum { DATA_ITEM_BYTES = 2 + 176 };
    static const uint8_t selector[] = {0x49, 0xe7, 0x23, 0x83};
    uint8_t transaction[TRANSACTION_MAX];
    (void)state;
    for (uint8_t after = 0; after <= 1; after++) {
        const size_t len = decode(reals[3].transaction, transaction);
        uint8_t *item = transaction + len - DATA_ITEM_BYTES;
        memcpy(item + 2, selector, sizeof selector);
        memmove(item + 1, item, DATA_ITEM_BYTES);
        item[0] = transaction[len + 1] = 0x80;
        transaction[3] = (uint8_t)(transaction[3] + 1 + after); /* This is the low byte of the list's length. */
        const struct l1_origin origin = read_origin(transaction, len + 1 + after);
        assert_true(origin.is_known);
        assert_int_equal(origin.number, reals[3].number);
    }
}

static void made_up_deposits_are_read(void **state)
{
    uint8_t transaction[L1_ATTRIBUTES_BYTES];
    (void)state;
    for (uint64_t sequence = 0; sequence < 3; sequence++) {
        const struct l1_attributes l1 = {.sequence = sequence << 56 | sequence, .number = 77, .hash = {5, 6}};
        l1_attributes_encode(&l1, transaction);
        struct l1_origin origin = read_origin(transaction, sizeof transaction);
        assert_true(origin.is_known);
        assert_int_equal(origin.number, 77);
        assert_memory_equal(origin.hash, l1.hash, sizeof l1.hash);
        assert_int_equal(origin.is_epoch_start, sequence == 0);
    }
}

static void cut_deposits_have_no_origin(void **state)
{
    uint8_t transaction[TRANSACTION_MAX];
    (void)state;
    for (size_t i = 0; i < sizeof reals / sizeof reals[0]; i++) {
        size_t len = decode(reals[i].transaction, transaction);
        for (size_t cut = 1; cut < len; cut++)
            assert_false(read_origin(transaction, cut).is_known);
    }
}

/* Any length in it may lie. The sanitizer sees what is read outside. */
static void damaged_deposits_do_no_harm(void **state)
{
    static const uint8_t values[] = {0x00, 0x7f, 0x80, 0xb7, 0xb8, 0xbb, 0xbc, 0xbf, 0xc0, 0xf7, 0xf8, 0xfb, 0xff};
    uint8_t transaction[TRANSACTION_MAX];
    (void)state;
    for (size_t i = 0; i < sizeof reals / sizeof reals[0]; i++) {
        size_t len = decode(reals[i].transaction, transaction);
        for (size_t at = 0; at < len; at++) {
            uint8_t before = transaction[at];
            for (size_t k = 0; k < sizeof values; k++) {
                transaction[at] = values[k];
                struct l1_origin origin = read_origin(transaction, len);
                assert_true(at > 0 || !origin.is_known); /* no deposit */
            }
            transaction[at] = before;
        }
    }
}

/* The place of the transaction may lie, too, if its record is opened without looking at each transaction. */
static void wrong_offsets_do_no_harm(void **state)
{
    uint8_t transaction[TRANSACTION_MAX];
    size_t transaction_len = decode(reals[3].transaction, transaction), len;
    uint8_t *record = make_record(transaction, transaction_len, &len);
    (void)state;
    for (uint32_t shift = 0; shift < 32; shift++)
        for (uint32_t add = 0; add < 8; add++) {
            uint32_t place = htole32((UINT32_C(1) << shift) + add - 4);
            struct payload_view view;
            memcpy(record + PAYLOAD_RECORD_HEADER_BYTES + FIXED, &place, sizeof place);
            if (payload_view_open(record, len, &view) == 0)
                assert_int_equal(l1_origin_read(&view).is_known, place == htole32(4));
        }
    free(record);
}

static void a_payload_without_transactions_has_no_origin(void **state)
{
    uint8_t envelope[ROOT + FIXED] = {0};
    const uint32_t fixed = htole32(FIXED);
    struct payload_view view;
    size_t len;
    int64_t rc;
    (void)state;
    memcpy(envelope + ROOT + EXTRA_AT, &fixed, sizeof fixed);
    memcpy(envelope + ROOT + TRANSACTIONS_AT, &fixed, sizeof fixed);
    uint8_t *record = record_from_ssz(envelope, sizeof envelope, &len, &rc);
    assert_non_null(record);
    assert_int_equal(payload_view_parse(record, len, &view), 0);
    assert_false(l1_origin_read(&view).is_known);
    free(record);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(real_deposits_are_read),
        cmocka_unit_test(mantles_deposits_are_read),
        cmocka_unit_test(made_up_deposits_are_read),
        cmocka_unit_test(cut_deposits_have_no_origin),
        cmocka_unit_test(damaged_deposits_do_no_harm),
        cmocka_unit_test(wrong_offsets_do_no_harm),
        cmocka_unit_test(a_payload_without_transactions_has_no_origin),
        cmocka_unit_test(a_new_selector_is_read_only_if_the_fields_are_in_place),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
