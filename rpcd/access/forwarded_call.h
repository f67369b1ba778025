/* The encoding and authentication of a call that one member's rpcd forwards to another's (conductor_onMember). All
 * functions are pure.
 *
 * The forwarding rpcd authenticates the caller, and sends the caller's permissions instead of the token. It signs the
 * call with keys derived from the JWT secrets, so a member that lacks the secret cannot command one that has it. The
 * layout, with byte offsets, is:
 *
 *   0 signature | 32 signature | 64 JSON text
 *
 *   {"to":NAME,"access":BITS,"by":WHO,"command":TYPED,"time_ms":N,"number":N,"call":JSON-RPC REQUEST}
 *
 * Each signature is the HMAC-SHA256 of the JSON text, or all zero if it is unused. There are two because two secrets
 * are valid during a rotation, and one match is enough. Unknown JSON keys are ignored, so later releases can add some.
 *
 * Three checks keep a recorded call from being replayed. It names its recipient, it expires after 60 s, and the
 * recipient remembers the latest commands. A recipient without a JWT secret checks only the name, and relies on the
 * forwarding node to limit its remote callers (rpc/remote_callers.h). */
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
    unsigned access; /* The caller's permissions, as bits of enum access. */
    char who[WHO_SIZE];
    char command[COMMAND_SIZE]; /* See caller_copy_command(). */
    uint64_t wall_ms;
    uint64_t nonce;        /* Distinguishes otherwise identical calls. Its JSON key is "number". */
    struct json_span call; /* The JSON-RPC request. The text is borrowed. */
    bool has_wrong_secret; /* Set when forwarded_call_decode rejects the signatures. */
};

/* A ring of the digests of the latest signed commands (forwarded calls that change something). It keeps a command from
 * running twice if somebody records the command and sends it again. The struct must start zeroed. */
struct forwarded_history {
    uint8_t digests[FORWARDED_CALLS_REMEMBERED][16];
    unsigned next;
};

/* Encodes the call and signs it with each of `keys`. Returns the length, or OC_ERANGE if the call does not fit. */
int forwarded_call_encode(const struct forwarded_call *p, const struct call_keys *keys,
                          uint8_t ret[CALL_REQUEST_MAX_BYTES]);
/* Verifies and decodes a call that the member named `self` has received. If `keys` is empty, no signature is required.
 * Returns NULL on success, and otherwise the reason for the refusal, as a phrase that follows the member's name. */
const char *forwarded_call_decode(const uint8_t *data, size_t len, const struct call_keys *keys, const char *self,
                                  uint64_t wall_ms, struct forwarded_call *ret);
/* Returns whether a call that forwarded_call_decode has accepted is missing from the history `h`, and adds it if so. If
 * `keys` is empty, calls are not signed, and every call counts as new. */
bool forwarded_call_is_new(struct forwarded_history *h, const uint8_t *data, size_t len, const struct call_keys *keys);

#endif
