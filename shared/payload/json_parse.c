/* Converts a JSON envelope to a payload record in two passes. The first pass locates the fields. The set of fields
 * determines the payload version, and therefore each field's offset in the SSZ payload. The second pass decodes each
 * hex string directly to its offset. Unknown fields, such as those of a future fork, are preserved as JSON text. */
#include "shared/payload/hex.h"
#include "shared/payload/json.h"

#include "shared/base/err.h"
#include "shared/payload/json_value.h"
#include "shared/payload/record_ssz.h"
#include "shared/payload/size_limits.h"

#define TRANSACTIONS "executionPayload.transactions"
#define WITHDRAWALS "executionPayload.withdrawals"

/* The location and total size of the unknown fields of one JSON object. */
struct unknown_fields {
    const char *start, *end; /* From the first unknown field to the end of the last. Known fields may lie between. */
    size_t bytes;            /* The length of the unknown fields when joined as "name":value,… */
};

struct envelope {
    bool has_root, has_payload;
    uint32_t seen; /* The fields found so far, with one bit per enum field. */
    struct json_span beacon_root;
    struct json_span fields[FIELD_COUNT]; /* A string's span excludes its quotes. An array's includes its brackets. */
    size_t transaction_count;
    size_t transaction_bytes; /* The total size of the transactions after hex decoding. */
    size_t withdrawal_count;
    struct unknown_fields payload_unknown, envelope_unknown;
};

static const struct field_spec root_spec = {
    "parentBeaconBlockRoot", "parentBeaconBlockRoot", FIELD_BYTES, 0, 32, PAYLOAD_V3};

size_t payload_json_record_bound(size_t json_len)
{
    /* Each JSON character yields at most one byte of the record. The exceptions are SSZ's fixed-size fields and the
     * withdrawals, which take their full size however short their JSON is, so their maximum size is added
     * separately. */
    size_t most = PAYLOAD_SSZ_MAX_BYTES;
    size_t body =
        (size_t)SSZ_FIXED_V4 + PAYLOAD_EXTRA_DATA_MAX_BYTES + (size_t)PAYLOAD_WITHDRAWALS_MAX * SSZ_WITHDRAWAL_BYTES;
    body = json_len > most - body ? most : body + json_len;
    return PAYLOAD_RECORD_HEADER_BYTES + body;
}

/* ---- first pass: locating the fields ---- */

static bool is_next(struct json_cursor *c, char ch)
{
    json_skip_space(c);
    return c->at < c->end && *c->at == ch;
}

/* Consumes a value that does not have the expected type. A null is accepted, and treated as a missing field. Any other
 * value is an error, whose message consists of `path` followed by `what`. */
static int consume_null(struct payload_reader *r, const char *path, const char *what)
{
    struct json_span value;
    if (!json_consume_value(&r->c, &value))
        return reader_fail_syntax(r);
    return json_span_is(value, "null") ? 0 : reader_fail(r, OC_ESYNTAX, "%s %s", path, what);
}

/* Consumes a string value, and sets *ret to the text between its quotes. A JSON null leaves *ret unchanged. */
static int consume_string_member(struct payload_reader *r, const char *path, struct json_span *ret)
{
    if (!is_next(&r->c, '"'))
        return consume_null(r, path, "is not a string");
    return json_consume_hex_string(&r->c, ret) ? 0 : reader_fail_syntax(r);
}

static int fail_transaction(struct payload_reader *r, size_t index, struct json_span tx)
{
    const char *problem = hex_find_problem(tx);
    return reader_fail(r, OC_ESYNTAX, TRANSACTIONS "[%zu] %s", index,
                       problem != NULL ? problem : "is an invalid hex string");
}

static int index_transaction(struct payload_reader *r, struct envelope *env)
{
    struct json_span tx;
    if (!is_next(&r->c, '"') && r->c.at < r->c.end)
        return reader_fail(r, OC_ESYNTAX, TRANSACTIONS " has an element that is not a string");
    if (!json_consume_hex_string(&r->c, &tx))
        return reader_fail_syntax(r);
    if (hex_find_problem(tx) != NULL)
        return fail_transaction(r, env->transaction_count, tx);
    if (++env->transaction_count > PAYLOAD_TRANSACTIONS_MAX)
        return reader_fail(r, OC_ERANGE, TRANSACTIONS " has too many elements, expected at most %d",
                           PAYLOAD_TRANSACTIONS_MAX);
    env->transaction_bytes += (tx.len - 2) / 2;
    return 0;
}

static int index_withdrawal(struct payload_reader *r, struct envelope *env)
{
    if (!is_next(&r->c, '{') && r->c.at < r->c.end)
        return reader_fail(r, OC_ESYNTAX, WITHDRAWALS " has an element that is not an object");
    if (!json_consume_value(&r->c, NULL))
        return reader_fail_syntax(r);
    if (++env->withdrawal_count > PAYLOAD_WITHDRAWALS_MAX)
        return reader_fail(r, OC_ERANGE, WITHDRAWALS " has too many elements, expected at most %d",
                           PAYLOAD_WITHDRAWALS_MAX);
    return 0;
}

typedef int (*index_fn)(struct payload_reader *r, struct envelope *env);

/* Calls `fn` for each element of the array or member of the object at the cursor. `brackets` is "[]" or "{}". */
static int index_all(struct payload_reader *r, struct envelope *env, const char *brackets, index_fn fn)
{
    (void)json_consume(&r->c, brackets[0]);
    if (json_consume(&r->c, brackets[1]))
        return 0;
    do {
        int rc = fn(r, env);
        if (rc != 0)
            return rc;
    } while (json_consume(&r->c, ','));
    return json_consume(&r->c, brackets[1]) ? 0 : reader_fail_syntax(r);
}

static int index_array(struct payload_reader *r, struct envelope *env, const char *path, index_fn fn,
                       struct json_span *ret)
{
    if (!is_next(&r->c, '['))
        return consume_null(r, path, "is not an array");
    const char *const start = r->c.at;
    int rc = index_all(r, env, "[]", fn);
    *ret = (struct json_span){start, (size_t)(r->c.at - start)};
    return rc;
}

/* Returns whether a field name is printable ASCII without escapes. An unknown field may be stored only if its name
 * passes this test, because Go's JSON decoder resolves escapes in names and ignores case, even for non-ASCII letters.
 * For example, the unknown name "block\u0048ash" would be a second blockHash to op-node when the payload is
 * replayed. */
static bool is_plain_name(struct json_span name)
{
    for (size_t i = 0; i < name.len; i++)
        if (name.at[i] < 0x20 || name.at[i] > 0x7e || name.at[i] == '\\')
            return false;
    return true;
}

/* Returns the enum field with this name, or FIELD_COUNT if the name is unknown. */
static int find_field(struct json_span name)
{
    int f = 0;
    while (f < FIELD_COUNT && !json_name_is(name, json_fields[f].name))
        f++;
    return f;
}

static bool is_unknown_payload_field(struct json_span name)
{
    return find_field(name) == FIELD_COUNT;
}

/* Returns whether this is an unknown envelope field that the payload record must preserve. A field whose name has
 * escapes or is not printable ASCII (see is_plain_name) is dropped. The envelope is not rejected for such a field,
 * because earlier releases accept it. */
static bool is_unknown_envelope_field(struct json_span name)
{
    return !json_name_is(name, root_spec.name) && !json_name_is(name, "executionPayload") && is_plain_name(name);
}

static int index_unknown(struct payload_reader *r, struct unknown_fields *fields, struct json_span name)
{
    const char *const start = name.at - 1; /* The field starts at the opening quote of its name. */
    if (!json_consume_value(&r->c, NULL))
        return reader_fail_syntax(r);
    if (fields->bytes == 0)
        fields->start = start;
    else
        fields->bytes++; /* One byte for the separating comma. */
    fields->bytes += (size_t)(r->c.at - start);
    fields->end = r->c.at;
    return 0;
}

static int index_field(struct payload_reader *r, struct envelope *env)
{
    struct json_span name;
    if (!json_consume_name(&r->c, &name))
        return reader_fail_syntax(r);
    const int f = find_field(name);
    if (f == FIELD_COUNT && !is_plain_name(name))
        return reader_fail(r, OC_ESYNTAX, "executionPayload has an unknown field whose name is not plain ASCII");
    if (f == FIELD_COUNT)
        return index_unknown(r, &env->payload_unknown, name);
    const struct field_spec *spec = &json_fields[f];
    if ((env->seen & 1u << f) != 0)
        return reader_fail(r, OC_ESYNTAX, "%s is given twice", spec->path);
    env->seen |= 1u << f;
    if (spec->kind == FIELD_TRANSACTIONS) {
        env->fields[f] = name; /* This marks the field as present even if its value is null, which means []. */
        return index_array(r, env, spec->path, index_transaction, &env->fields[f]);
    }
    if (spec->kind == FIELD_WITHDRAWALS)
        return index_array(r, env, spec->path, index_withdrawal, &env->fields[f]);
    return consume_string_member(r, spec->path, &env->fields[f]);
}

static int index_object(struct payload_reader *r, struct envelope *env, const char *path, index_fn fn)
{
    if (is_next(&r->c, '{'))
        return index_all(r, env, "{}", fn);
    if (!json_consume_value(&r->c, NULL))
        return reader_fail_syntax(r);
    return reader_fail(r, OC_ESYNTAX, "%s is not an object", path);
}

static int index_member(struct payload_reader *r, struct envelope *env)
{
    struct json_span name;
    if (!json_consume_name(&r->c, &name))
        return reader_fail_syntax(r);
    bool is_root = json_name_is(name, root_spec.name), is_payload = json_name_is(name, "executionPayload");
    if ((is_root && env->has_root) || (is_payload && env->has_payload))
        return reader_fail(r, OC_ESYNTAX, "%s is given twice", is_root ? root_spec.path : "executionPayload");
    if (is_root) {
        env->has_root = true;
        return consume_string_member(r, root_spec.path, &env->beacon_root);
    }
    if (is_payload) {
        env->has_payload = true;
        return index_object(r, env, "executionPayload", index_field);
    }
    if (is_unknown_envelope_field(name))
        return index_unknown(r, &env->envelope_unknown, name);
    return json_consume_value(&r->c, NULL) ? 0 : reader_fail_syntax(r);
}

static int index_envelope(struct payload_reader *r, struct envelope *env)
{
    int rc = index_object(r, env, "execution payload envelope", index_member);
    if (rc != 0)
        return rc;
    json_skip_space(&r->c);
    if (r->c.at != r->c.end)
        return reader_fail(r, OC_ESYNTAX, "execution payload envelope is followed by more text");
    return env->has_payload ? 0 : reader_fail(r, OC_ESYNTAX, "executionPayload is missing");
}

/* Determines the payload version from the newest field that is present, and checks that no field of that version is
 * missing. */
static int choose_version(struct payload_reader *r, const struct envelope *env, unsigned *ret_version)
{
    unsigned version = PAYLOAD_V1;
    for (int f = 0; f < FIELD_COUNT; f++)
        if (env->fields[f].at != NULL && json_fields[f].since > version)
            version = json_fields[f].since;
    for (int f = 0; f < FIELD_COUNT; f++)
        if (env->fields[f].at == NULL && json_fields[f].since <= version)
            return reader_fail(r, OC_ESYNTAX, "%s is missing", json_fields[f].path);
    if (version >= PAYLOAD_V3 && env->beacon_root.at == NULL)
        return reader_fail(r, OC_ESYNTAX, "%s is missing: execution payload envelope is missing data", root_spec.path);
    *ret_version = version;
    return 0;
}

/* ---- second pass: writing the record ---- */

static struct json_cursor enter_array(struct json_span array)
{
    struct json_cursor c = {.at = array.at, .end = array.at + array.len};
    (void)json_consume(&c, '[');
    return c;
}

static int write_transactions(struct payload_reader *r, const struct envelope *env, uint8_t *list)
{
    struct json_cursor c = enter_array(env->fields[FIELD_TXS]);
    uint32_t offset = (uint32_t)env->transaction_count * 4;
    for (size_t i = 0; i < env->transaction_count; i++) {
        struct json_span tx;
        (void)json_consume_hex_string(&c, &tx);
        (void)json_consume(&c, ',');
        ssz_put_u32(list + i * 4, offset);
        if (hex_decode(tx.at + 2, tx.len - 2, list + offset) != 0)
            return fail_transaction(r, i, tx);
        offset += (uint32_t)(tx.len - 2) / 2;
    }
    return 0;
}

static int write_withdrawal(struct payload_reader *r, uint8_t *dst)
{
    struct json_cursor *const c = &r->c;
    uint32_t seen = 0;
    memset(dst, 0, SSZ_WITHDRAWAL_BYTES);
    (void)json_consume(c, '{');
    if (json_consume(c, '}'))
        return reader_fail(r, OC_ESYNTAX, WITHDRAWALS " has an element without index");
    do {
        struct json_span name, value = {NULL, 0};
        uint32_t f = 0;
        (void)json_consume_name(c, &name);
        while (f < WITHDRAWAL_FIELD_COUNT && !json_name_is(name, json_withdrawal_fields[f].name))
            f++;
        if (f == WITHDRAWAL_FIELD_COUNT)
            return reader_fail(r, OC_ESYNTAX, WITHDRAWALS " has an unknown field");
        const struct field_spec *spec = &json_withdrawal_fields[f];
        if ((seen & 1u << f) != 0)
            return reader_fail(r, OC_ESYNTAX, WITHDRAWALS " has a field that is given twice");
        seen |= 1u << f;
        int rc = consume_string_member(r, spec->path, &value);
        if (rc == 0 && value.at == NULL)
            rc = reader_fail(r, OC_ESYNTAX, "%s is missing", spec->path);
        if (rc == 0)
            rc = reader_decode(r, spec, value, dst + spec->offset);
        if (rc != 0)
            return rc;
    } while (json_consume(c, ','));
    (void)json_consume(c, '}');
    if (seen != (1u << WITHDRAWAL_FIELD_COUNT) - 1)
        return reader_fail(r, OC_ESYNTAX, WITHDRAWALS " has an element with missing fields");
    return 0;
}

static int write_withdrawals(struct payload_reader *r, const struct envelope *env, uint8_t *list)
{
    int rc = 0;
    r->c = enter_array(env->fields[FIELD_WDS]);
    for (size_t i = 0; i < env->withdrawal_count && rc == 0; i++) {
        rc = write_withdrawal(r, list + i * SSZ_WITHDRAWAL_BYTES);
        (void)json_consume(&r->c, ',');
    }
    return rc;
}

/* Copies the unknown fields of one object to `dst`, separated by commas. Call this only after the known fields have
 * been decoded, which proves that their strings hold only hex digits. The first pass skipped those strings without
 * handling escapes, whereas this scan handles them. With an escaped quote in such a string, the two could disagree
 * about where the fields are. */
static void write_unknown(const struct unknown_fields *fields, bool (*is_wanted)(struct json_span name), uint8_t *dst)
{
    /* The envelope's unknown fields may lie on both sides of executionPayload, so this scan may have to skip that whole
     * object. The first pass applied the default depth limit to each of the object's fields, and the object itself is
     * one level deeper, so the limit is raised here. */
    struct json_cursor c = {.at = fields->start, .end = fields->end, .depth_max = JSON_DEPTH_MAX};
    struct json_span name;
    size_t used = 0;
    while (used < fields->bytes && json_consume_name(&c, &name) && json_consume_value(&c, NULL)) {
        if (is_wanted(name)) {
            const char *const start = name.at - 1;
            if (used > 0)
                dst[used++] = ',';
            memcpy(dst + used, start, (size_t)(c.at - start));
            used += (size_t)(c.at - start);
        }
        (void)json_consume(&c, ',');
    }
}

static int write_payload(struct payload_reader *r, const struct envelope *env, const struct ssz_parts *parts,
                         unsigned version, uint8_t *ssz)
{
    ssz_put_u32(ssz + SSZ_EXTRA_DATA_OFFSET, parts->extra_data);
    ssz_put_u32(ssz + SSZ_TRANSACTIONS_OFFSET, parts->transactions);
    if (version >= PAYLOAD_V2)
        ssz_put_u32(ssz + SSZ_WITHDRAWALS_OFFSET, parts->withdrawals);
    for (int f = 0; f < FIELD_COUNT; f++) {
        const struct field_spec *spec = &json_fields[f];
        const bool is_fixed_size = spec->bytes != 0;
        if (env->fields[f].at == NULL || !is_fixed_size)
            continue;
        int rc = reader_decode(r, spec, env->fields[f], ssz + spec->offset);
        if (rc != 0)
            return rc;
    }
    const struct json_span extra_data = env->fields[FIELD_EXTRA];
    if (hex_decode(extra_data.at + 2, extra_data.len - 2, ssz + parts->extra_data) != 0)
        return reader_fail(r, OC_ESYNTAX, "%s is an invalid hex string", json_fields[FIELD_EXTRA].path);
    int rc = write_transactions(r, env, ssz + parts->transactions);
    if (rc == 0 && version >= PAYLOAD_V2)
        rc = write_withdrawals(r, env, ssz + parts->withdrawals);
    return rc;
}

/* Computes the offsets of the SSZ payload's variable-length parts, and the payload's total size. */
static int lay_out(struct payload_reader *r, const struct envelope *env, unsigned version, struct ssz_parts *ret,
                   size_t *ret_bytes)
{
    const struct json_span extra_data = env->fields[FIELD_EXTRA];
    const char *const path = json_fields[FIELD_EXTRA].path, *const problem = hex_find_problem(extra_data);
    if (problem != NULL)
        return reader_fail(r, OC_ESYNTAX, "%s %s", path, problem);
    if (extra_data.len - 2 > 2 * (size_t)PAYLOAD_EXTRA_DATA_MAX_BYTES)
        return reader_fail(r, OC_ERANGE, "%s is too long, expected at most %d bytes", path,
                           PAYLOAD_EXTRA_DATA_MAX_BYTES);
    size_t transactions = ssz_fixed_bytes(version) + (extra_data.len - 2) / 2;
    size_t withdrawals = transactions + env->transaction_count * 4 + env->transaction_bytes;
    size_t total = withdrawals + env->withdrawal_count * SSZ_WITHDRAWAL_BYTES;
    if (total + env->payload_unknown.bytes + env->envelope_unknown.bytes > PAYLOAD_SSZ_MAX_BYTES)
        return reader_fail(r, OC_ERANGE,
                           "executionPayload is too large, expected at most %zu bytes of SSZ and unknown fields",
                           PAYLOAD_SSZ_MAX_BYTES);
    *ret = (struct ssz_parts){
        .extra_data = ssz_fixed_bytes(version),
        .transactions = (uint32_t)transactions,
        .withdrawals = (uint32_t)withdrawals,
    };
    *ret_bytes = total;
    return 0;
}

int64_t payload_record_from_json(const char *json, size_t len, uint8_t *dst, size_t dst_size, char *ret_text,
                                 size_t text_size)
{
    struct payload_reader r = {
        .c = {.at = json, .end = json + len}, .start = json, .text = ret_text, .text_size = text_size};
    struct envelope env = {.seen = 0};
    struct ssz_parts parts = {0};
    unsigned version = 0;
    size_t ssz_bytes = 0;
    if (text_size > 0)
        ret_text[0] = '\0';

    int rc = index_envelope(&r, &env);
    if (rc == 0)
        rc = choose_version(&r, &env, &version);
    if (rc == 0)
        rc = lay_out(&r, &env, version, &parts, &ssz_bytes);
    if (rc != 0)
        return rc;
    size_t total = PAYLOAD_RECORD_HEADER_BYTES + ssz_bytes + env.payload_unknown.bytes + env.envelope_unknown.bytes;
    if (total > dst_size)
        return reader_fail(&r, OC_ERANGE, "executionPayload does not fit the room reserved for it");

    struct payload_record_header h = {
        .magic = PAYLOAD_RECORD_MAGIC,
        .payload_version = (uint16_t)version,
        .ssz_bytes = (uint32_t)ssz_bytes,
        .payload_unknown_bytes = (uint32_t)env.payload_unknown.bytes,
        .envelope_unknown_bytes = (uint32_t)env.envelope_unknown.bytes,
    };
    h.record_version = (uint16_t)payload_record_choose_version(&h);
    uint8_t *ssz = dst + PAYLOAD_RECORD_HEADER_BYTES;
    if (env.beacon_root.at != NULL) {
        rc = reader_decode(&r, &root_spec, env.beacon_root, h.parent_beacon_root);
        h.flags = PAYLOAD_HAS_BEACON_ROOT;
    }
    if (rc == 0)
        rc = write_payload(&r, &env, &parts, version, ssz);
    if (rc != 0)
        return rc;
    write_unknown(&env.payload_unknown, is_unknown_payload_field, ssz + ssz_bytes);
    write_unknown(&env.envelope_unknown, is_unknown_envelope_field, ssz + ssz_bytes + env.payload_unknown.bytes);
    h.block_number = ssz_get_u64(ssz + SSZ_BLOCK_NUMBER);
    h.timestamp = ssz_get_u64(ssz + SSZ_TIMESTAMP);
    memcpy(h.block_hash, ssz + SSZ_BLOCK_HASH, sizeof h.block_hash);
    memcpy(h.parent_hash, ssz + SSZ_PARENT_HASH, sizeof h.parent_hash);
    memcpy(dst, &h, sizeof h);
    return (int64_t)total;
}
