/* Converts payload envelopes between op-node's JSON and payload records. */
#ifndef OC_SHARED_PAYLOAD_JSON_H
#define OC_SHARED_PAYLOAD_JSON_H

#include "shared/payload/record.h"

#include <stddef.h>
#include <stdint.h>

/* The largest record that a JSON text of this length can become. */
size_t payload_json_record_bound(size_t json_len);

/* Converts `{"parentBeaconBlockRoot":…,"executionPayload":{…}}` to a record in dst, which should have
 * payload_json_record_bound(len) bytes. Returns the record's length, OC_ESYNTAX, or OC_ERANGE if a limit is exceeded or
 * dst is too small. On failure, ret_text gets the message of the JSON-RPC error: "invalid argument 0: …". */
int64_t payload_record_from_json(const char *json, size_t len, uint8_t *dst, size_t dst_size, char *ret_text,
                                 size_t text_size);

/* Returns the envelope as NUL-terminated JSON, which the caller must free, and its length without the NUL. Returns NULL
 * if out of memory or if the record is corrupt, which payload_view_open does not always notice. */
char *payload_record_to_json(const struct payload_view *view, size_t *ret_len);
/* The same for executionPayload without its envelope. */
char *payload_record_to_bare_json(const struct payload_view *view, size_t *ret_len);
/* An upper bound for the length of the envelope's JSON, apart from the names and punctuation of the known fields. */
size_t payload_json_content_bytes(const struct payload_view *view);

#endif
