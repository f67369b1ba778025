/* A block as op-node sends it. The first byte: 'S' as SSZ, 'R' a record of ours, 'P' a proposal of the log,
 * 'T' JSON for a buffer that may be too small, otherwise JSON. */
#include "consensus/state/proposal.h"
#include "shared/payload/json.h"
#include "shared/payload/record.h"
#include "tests/fuzz/target.h"

/* Below feature level 5, the leader stores this copy instead. Its payload must be the same. */
static void check_without_envelope_extra(const struct payload_view *view, size_t len, const char *json)
{
    struct payload_view shorter;
    size_t bare_len;
    len -= view->header.envelope_unknown_bytes;
    uint8_t *record = malloc(len);
    payload_view_copy_without_envelope_unknown(view, record);
    if (payload_view_parse(record, len, &shorter) != 0)
        fail("a record is invalid without its envelope's unknown fields", len, 0);
    char *bare = payload_record_to_bare_json(&shorter, &bare_len);
    if (bare == NULL || strstr(json, bare) == NULL)
        fail("the payload has changed with its envelope", len, 0);
    free(bare);
    free(record);
}

/* What is accepted must come back the same from its JSON. */
static void check_record(const uint8_t *record, size_t len)
{
    struct payload_view view;
    size_t json_len;
    char text[512];
    if (payload_view_parse(record, len, &view) != 0)
        return;
    (void)l1_origin_read(&view);
    (void)payload_view_has_field(&view, "blockAccessList");
    char *json = payload_record_to_json(&view, &json_len);
    if (json == NULL || strlen(json) != json_len)
        fail("an accepted record has no JSON", len, 0);
    check_without_envelope_extra(&view, len, json);
    size_t bound = payload_json_record_bound(json_len);
    uint8_t *again = malloc(bound);
    char *exact = copy_exact(json, json_len);
    int64_t rc = payload_record_from_json(exact, json_len, again, bound, text, sizeof text);
    if (rc != (int64_t)len || memcmp(again, record, len) != 0) {
        fprintf(stderr, "%s\n%s\n", rc < 0 ? text : "another record", json);
        fail("an accepted record does not come back from its JSON", len, (uint64_t)rc);
    }
    free(exact);
    free(again);
    free(json);
}

static void check_copy(const uint8_t *from, int64_t len)
{
    if (len <= 0)
        return;
    uint8_t *exact = copy_exact(from, (size_t)len);
    struct payload_view view;
    if (payload_view_parse(exact, (size_t)len, &view) != 0)
        fail("the parser has written an invalid record", (uint64_t)len, 0);
    check_record(exact, (size_t)len);
    free(exact);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 1)
        return 0;
    const uint8_t mode = *data++;
    size--;
    size_t bound = mode == 'S'   ? PAYLOAD_RECORD_HEADER_BYTES + size
                   : mode == 'T' ? size / 2 + size / 16
                                 : payload_json_record_bound(size);
    uint8_t *in = copy_exact(data, size), *out = malloc(bound + 1);
    char text[300];
    if (mode == 'S')
        check_copy(out, payload_record_from_ssz(in, size, out, bound));
    else if (mode == 'R')
        check_record(in, size);
    else if (mode == 'P')
        (void)proposal_check(in, size);
    else
        check_copy(out, payload_record_from_json((char *)in, size, out, bound, text, sizeof text));
    free(out);
    free(in);
    return 0;
}
