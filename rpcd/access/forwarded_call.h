/* A call that one member's rpcd passes on to another's. It has the caller's rights, but not the token: a signature
 * shows that the first member knows the secret. All functions are pure.
 *
 *   0 signature | 32 signature | 64 {"to":NAME,"access":BITS,"by":WHO,"time_ms":N,"number":N,"call":JSON-RPC REQUEST}
 *
 * A signature is HMAC-SHA256 of the JSON text, or all zero. Members that a release does not know are ignored. */
#ifndef OC_RPCD_ACCESS_FORWARDED_CALL_H
#define OC_RPCD_ACCESS_FORWARDED_CALL_H

#include "rpcd/access/caller.h"
#include "shared/json/json_scan.h"
#include "shared/proto/forwarded_calls.h"

#define FORWARDED_CALL_SIGNATURES_BYTES ((size_t)2 * JWT_MAC_BYTES)
#define FORWARDED_CALL_MAX_AGE_MS (JWT_MAX_AGE_S * UINT64_C(1000))
#define FORWARDED_CALLS_REMEMBERED 1024

struct forwarded_call {
    char to[SERVER_ID_SIZE];
    unsigned access; /* enum access */
    char who[WHO_SIZE];
    uint64_t wall_ms;
    uint64_t nonce;        /* tells equal calls apart */
    struct json_span call; /* borrowed */
    bool has_wrong_secret; /* set when forwarded_call_decode rejects the signature */
};

/* The newest signed commands, so that none is carried out twice. Starts as all zero. */
struct forwarded_history {
    uint8_t digests[FORWARDED_CALLS_REMEMBERED][16];
    unsigned next;
};

/* Returns the length, or OC_ERANGE if it does not fit. */
int forwarded_call_encode(const struct forwarded_call *p, const struct call_keys *keys,
                          uint8_t ret[CALL_REQUEST_MAX_BYTES]);
/* For the member `self`, which has these keys; without any, it wants no signature. Returns NULL, or why it refuses the
 * call. That text continues a sentence that begins with the member's name. */
const char *forwarded_call_decode(const uint8_t *data, size_t len, const struct call_keys *keys, const char *self,
                                  uint64_t wall_ms, struct forwarded_call *ret);
/* Takes a call that forwarded_call_decode has accepted. Returns false if it has been here before. */
bool forwarded_call_is_new(struct forwarded_history *h, const uint8_t *data, size_t len, const struct call_keys *keys);

#endif
