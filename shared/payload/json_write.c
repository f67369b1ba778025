/* Converts a payload record to the JSON that op-node expects. */
#include "shared/payload/hex.h"
#include "shared/payload/json.h"

#include "shared/json/json_scan.h"
#include "shared/payload/json_fields.h"
#include "shared/payload/record_ssz.h"

#include <stdlib.h>

/* Extra buffer space for field names, punctuation and PAYLOAD_WITHDRAWALS_MAX withdrawals. Everything else needs at
 * most two JSON characters per byte of SSZ. */
#define JSON_OVERHEAD_BYTES 8192

static char *put_text(char *p, const char *text)
{
    while (*text != '\0')
        *p++ = *text++;
    return p;
}

static char *put_key(char *p, const char *name)
{
    *p++ = '"';
    p = put_text(p, name);
    return put_text(p, "\":");
}

static char *put_bytes(char *p, const uint8_t *src, size_t len)
{
    p = put_text(p, "\"0x");
    hex_encode(src, len, p);
    p += 2 * len;
    *p++ = '"';
    return p;
}

static char *put_quantity(char *p, const uint8_t *little_endian, size_t bytes)
{
    uint8_t big_endian[32];
    char digits[64];
    size_t first = 0;
    for (size_t i = 0; i < bytes; i++)
        big_endian[i] = little_endian[bytes - 1 - i];
    hex_encode(big_endian, bytes, digits);
    while (first + 1 < 2 * bytes && digits[first] == '0')
        first++;
    p = put_text(p, "\"0x");
    memcpy(p, digits + first, 2 * bytes - first);
    p += 2 * bytes - first;
    *p++ = '"';
    return p;
}

static char *put_value(char *p, const struct field_spec *spec, const uint8_t *base)
{
    const uint8_t *src = base + spec->offset;
    return spec->kind == FIELD_QUANTITY ? put_quantity(p, src, spec->bytes) : put_bytes(p, src, spec->bytes);
}

static char *put_transactions(char *p, const uint8_t *ssz, const struct ssz_parts *parts)
{
    *p++ = '[';
    for (uint32_t i = 0; i < parts->transaction_count; i++) {
        uint32_t len;
        const uint8_t *tx = ssz_transaction(ssz, parts, i, &len);
        if (i > 0)
            *p++ = ',';
        p = put_bytes(p, tx, len);
    }
    *p++ = ']';
    return p;
}

static char *put_withdrawals(char *p, const uint8_t *ssz, const struct ssz_parts *parts)
{
    const uint8_t *list = ssz + parts->withdrawals;
    *p++ = '[';
    for (uint32_t at = 0; at < parts->withdrawals_bytes; at += SSZ_WITHDRAWAL_BYTES) {
        p = put_text(p, at > 0 ? ",{" : "{");
        for (int f = 0; f < WITHDRAWAL_FIELD_COUNT; f++) {
            if (f > 0)
                *p++ = ',';
            p = put_key(p, json_withdrawal_fields[f].name);
            p = put_value(p, &json_withdrawal_fields[f], list + at);
        }
        *p++ = '}';
    }
    *p++ = ']';
    return p;
}

static char *close_object(char *p, const uint8_t *unknown_fields, size_t len)
{
    if (len > 0) {
        *p++ = ',';
        memcpy(p, unknown_fields, len);
        p += len;
    }
    *p++ = '}';
    return p;
}

static char *put_payload(char *p, const struct payload_view *view, const struct ssz_parts *parts)
{
    for (int f = 0; f < FIELD_COUNT; f++) {
        const struct field_spec *spec = &json_fields[f];
        if (spec->since > view->header.payload_version)
            continue;
        *p++ = f == 0 ? '{' : ',';
        p = put_key(p, spec->name);
        if (spec->kind == FIELD_EXTRA_DATA)
            p = put_bytes(p, view->ssz + parts->extra_data, parts->extra_data_bytes);
        else if (spec->kind == FIELD_TRANSACTIONS)
            p = put_transactions(p, view->ssz, parts);
        else if (spec->kind == FIELD_WITHDRAWALS)
            p = put_withdrawals(p, view->ssz, parts);
        else
            p = put_value(p, spec, view->ssz);
    }
    return close_object(p, view->payload_unknown, view->header.payload_unknown_bytes);
}

static char *put_envelope(char *p, const struct payload_view *view, const struct ssz_parts *parts)
{
    const struct payload_record_header *h = &view->header;
    *p++ = '{';
    if ((h->flags & PAYLOAD_HAS_BEACON_ROOT) != 0) {
        p = put_key(p, "parentBeaconBlockRoot");
        p = put_bytes(p, h->parent_beacon_root, sizeof h->parent_beacon_root);
        *p++ = ',';
    }
    p = put_key(p, "executionPayload");
    p = put_payload(p, view, parts);
    return close_object(p, view->envelope_unknown, h->envelope_unknown_bytes);
}

size_t payload_json_content_bytes(const struct payload_view *view)
{
    /* Each SSZ byte is counted as two hex digits. A transaction needs five more characters: two quotes, "0x" and a
     * comma. Those are covered by the eight characters counted for the transaction's 4-byte SSZ offset, which does not
     * appear in JSON. */
    return 2 * (size_t)view->header.ssz_bytes + payload_record_unknown_bytes(&view->header);
}

typedef char *(*put_fn)(char *p, const struct payload_view *view, const struct ssz_parts *parts);

static char *write_json(const struct payload_view *view, put_fn put, size_t *ret_len)
{
    struct ssz_parts parts;
    const struct payload_record_header *h = &view->header;
    if (ssz_check(view->ssz, h->ssz_bytes, h->payload_version, true, &parts) != 0 ||
        !json_is_member_list((const char *)view->payload_unknown, h->payload_unknown_bytes) ||
        !json_is_member_list((const char *)view->envelope_unknown, h->envelope_unknown_bytes))
        return NULL;
    char *text = malloc(payload_json_content_bytes(view) + JSON_OVERHEAD_BYTES);
    if (text == NULL)
        return NULL;
    char *end = put(text, view, &parts);
    *end = '\0';
    *ret_len = (size_t)(end - text);
    return text;
}

char *payload_record_to_json(const struct payload_view *view, size_t *ret_len)
{
    return write_json(view, put_envelope, ret_len);
}

char *payload_record_to_bare_json(const struct payload_view *view, size_t *ret_len)
{
    return write_json(view, put_payload, ret_len);
}
