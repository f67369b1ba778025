#include "rpcd/access/forwarded_call.h"

#include "rpcd/status_reader/member_name.h"
#include "shared/base/err.h"
#include "shared/base/utf8.h"
#include "shared/json/json_text.h"

#include <inttypes.h>
#include <openssl/crypto.h>
#include <stdio.h>
#include <string.h>

#define TEXT_MAX_BYTES (CALL_REQUEST_MAX_BYTES - FORWARDED_CALL_SIGNATURES_BYTES)
#define ESCAPE_MAX_BYTES 6

_Static_assert(JWT_SECRETS_MAX *(size_t)JWT_MAC_BYTES == FORWARDED_CALL_SIGNATURES_BYTES, "one for each secret");

static void sign(const uint8_t key[JWT_MAC_BYTES], const uint8_t *data, size_t len, uint8_t ret[JWT_MAC_BYTES])
{
    jwt_sign(key, (const char *)data + FORWARDED_CALL_SIGNATURES_BYTES, len - FORWARDED_CALL_SIGNATURES_BYTES, ret);
}

/* JSON cannot carry a name that is not UTF-8, so such a name is masked. */
static const char *name_for_json(const char *name, char buffer[SERVER_ID_SIZE])
{
    if (utf8_is_valid(name, strlen(name)))
        return name;
    snprintf(buffer, SERVER_ID_SIZE, "%s", name);
    member_name_mask(buffer);
    return buffer;
}

int forwarded_call_encode(const struct forwarded_call *p, const struct call_keys *keys,
                          uint8_t ret[CALL_REQUEST_MAX_BYTES])
{
    char to[ESCAPE_MAX_BYTES * SERVER_ID_SIZE + 2], who[ESCAPE_MAX_BYTES * WHO_SIZE + 2];
    if (p->call.len > TEXT_MAX_BYTES)
        return OC_ERANGE;
    char name[SERVER_ID_SIZE];
    const size_t to_len = json_string_encode(name_for_json(p->to, name), to, sizeof to);
    const size_t who_len = json_string_encode(p->who, who, sizeof who);
    char command[COMMAND_SIZE];
    caller_copy_command(p->command, command); /* The copy needs no escapes. */
    const int n = snprintf((char *)ret + FORWARDED_CALL_SIGNATURES_BYTES, TEXT_MAX_BYTES,
                           "{\"to\":%.*s,\"access\":%u,\"by\":%.*s,\"command\":\"%s\",\"time_ms\":%" PRIu64
                           ",\"number\":%" PRIu64 ",\"call\":%.*s}",
                           (int)to_len, to, p->access, (int)who_len, who, command, p->wall_ms, p->nonce,
                           (int)p->call.len, p->call.at);
    if (n < 0 || (size_t)n >= TEXT_MAX_BYTES)
        return OC_ERANGE;
    const size_t len = FORWARDED_CALL_SIGNATURES_BYTES + (size_t)n;
    memset(ret, 0, FORWARDED_CALL_SIGNATURES_BYTES);
    for (size_t i = 0; i < keys->count; i++)
        sign(keys->key[i], ret, len, ret + i * JWT_MAC_BYTES);
    return (int)len;
}

static const char *check_signatures(const uint8_t *data, size_t len, const struct call_keys *keys)
{
    static const uint8_t NONE[FORWARDED_CALL_SIGNATURES_BYTES];
    uint8_t mac[JWT_MAC_BYTES];
    if (memcmp(data, NONE, sizeof NONE) == 0)
        return "needs a token, and the node that passed the call on has no --rpc.jwt-secret: give all members the same "
               "secret, or ask this member directly";
    for (size_t i = 0; i < keys->count; i++) {
        sign(keys->key[i], data, len, mac);
        for (size_t at = 0; at < FORWARDED_CALL_SIGNATURES_BYTES; at += sizeof mac)
            if (CRYPTO_memcmp(mac, data + at, sizeof mac) == 0)
                return NULL;
    }
    return "does not have the secret that this call was made with: give all members the same --rpc.jwt-secret, or ask "
           "this member directly";
}

static bool parse(struct json_cursor text, struct forwarded_call *ret)
{
    struct json_walk walk;
    uint64_t access = 0;
    int rc = 0;
    if (!json_walk_start(&walk, text) || walk.closer != '}')
        return false;
    while (rc >= 0 && (rc = json_next(&walk)) > 0) {
        if (json_span_is(walk.name, "to"))
            rc = json_string_decode(walk.value, ret->to, sizeof ret->to);
        else if (json_span_is(walk.name, "by"))
            rc = json_string_decode(walk.value, ret->who, sizeof ret->who);
        else if (json_span_is(walk.name, "command"))
            rc = json_string_decode(walk.value, ret->command, sizeof ret->command);
        else if (json_span_is(walk.name, "access"))
            rc = json_u64_decode(walk.value, &access);
        else if (json_span_is(walk.name, "time_ms"))
            rc = json_u64_decode(walk.value, &ret->wall_ms);
        else if (json_span_is(walk.name, "number"))
            rc = json_u64_decode(walk.value, &ret->nonce);
        else if (json_span_is(walk.name, "call"))
            ret->call = walk.value;
    }
    ret->access = (unsigned)(access & ACCESS_ALL);
    const bool is_fully_parsed = rc == 0 && walk.cursor.at == text.end;
    return is_fully_parsed && ret->access != 0 && ret->call.len > 0 && ret->call.at[0] == '{';
}

const char *forwarded_call_decode(const uint8_t *data, size_t len, const struct call_keys *keys, const char *self,
                                  uint64_t wall_ms, struct forwarded_call *ret)
{
    static const char MALFORMED[] = "cannot read the call: it is malformed, or nested too deeply";
    memset(ret, 0, sizeof *ret);
    if (len <= FORWARDED_CALL_SIGNATURES_BYTES || len > CALL_REQUEST_MAX_BYTES)
        return MALFORMED;
    const char *problem = keys->count > 0 ? check_signatures(data, len, keys) : NULL;
    ret->has_wrong_secret = problem != NULL;
    if (problem != NULL)
        return problem;
    const char *text = (const char *)data;
    if (!parse((struct json_cursor){.at = text + FORWARDED_CALL_SIGNATURES_BYTES,
                                    .end = text + len,
                                    .accepts_invalid_utf8 = true},
               ret))
        return MALFORMED;
    char name[SERVER_ID_SIZE];
    if (strcmp(ret->to, name_for_json(self, name)) != 0)
        return "got a call that is meant for another member";
    const uint64_t age_ms = wall_ms > ret->wall_ms ? wall_ms - ret->wall_ms : ret->wall_ms - wall_ms;
    if (keys->count > 0 && age_ms > FORWARDED_CALL_MAX_AGE_MS)
        return "finds that the call was not made within the last 60 s: compare the clocks of both machines";
    return NULL;
}

bool forwarded_call_is_new(struct forwarded_history *h, const uint8_t *data, size_t len, const struct call_keys *keys)
{
    static const uint8_t NO_KEY[JWT_MAC_BYTES];
    uint8_t digest[JWT_MAC_BYTES];
    if (keys->count == 0)
        return true;
    /* A call is remembered by a digest of its JSON text, without the two signatures that precede the text. One valid
     * signature suffices, so if the digest covered them, an attacker could alter the other one to make a recorded call
     * look new. */
    sign(NO_KEY, data, len, digest);
    for (size_t i = 0; i < FORWARDED_CALLS_REMEMBERED; i++)
        if (memcmp(h->digests[i], digest, sizeof h->digests[i]) == 0)
            return false;
    memcpy(h->digests[h->next], digest, sizeof h->digests[h->next]);
    h->next = (h->next + 1) % FORWARDED_CALLS_REMEMBERED;
    return true;
}
