/* Converts payload envelopes between op-node's JSON and payload records. */
#ifndef OC_SHARED_PAYLOAD_JSON_H
#define OC_SHARED_PAYLOAD_JSON_H

#include "shared/payload/record.h"

#include <stddef.h>
#include <stdint.h>

/* Returns an upper bound on the size of the payload record for a JSON envelope of this length. */
size_t payload_json_record_bound(size_t json_len);

/* Converts `{"parentBeaconBlockRoot":…,"executionPayload":{…}}` to a payload record in `dst`, which should have
 * payload_json_record_bound(len) bytes. Returns the record's length, OC_ESYNTAX, or OC_ERANGE if a limit is exceeded or
 * `dst` is too small. On failure, `ret_text` receives the message for the JSON-RPC error, which starts with "invalid
 * argument 0: ". */
int64_t payload_record_from_json(const char *json, size_t len, uint8_t *dst, size_t dst_size, char *ret_text,
                                 size_t text_size);

/* Returns the envelope as NUL-terminated JSON, which the caller must free, and stores its length in *ret_len. Returns
 * NULL if out of memory, or if the record has corruption that payload_view_open does not check for. */
char *payload_record_to_json(const struct payload_view *view, size_t *ret_len);
/* Like payload_record_to_json, but returns only the executionPayload object, without the envelope. */
char *payload_record_to_bare_json(const struct payload_view *view, size_t *ret_len);
/* Returns an upper bound on the length of the payload's JSON envelope. The bound excludes the names and punctuation of
 * the fields that this release knows, which add a nearly constant amount. */
size_t payload_json_content_bytes(const struct payload_view *view);

#endif
