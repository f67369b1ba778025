/* What a flashblocks source or client may send. Two bytes come first: who sends, and the size of the pieces. The result
 * must not depend on that size. */
#include "shared/websocket/frames.h"
#include "shared/websocket/handshake.h"
#include "tests/fuzz/target.h"

#define MESSAGE_MAX_BYTES 6000

static void on_frame(void *ctx, enum wslay_opcode opcode, const uint8_t *payload, size_t len)
{
    uint64_t *digest = ctx;
    if (len > (wslay_is_ctrl_frame(opcode) ? FRAMES_CONTROL_MAX_BYTES : MESSAGE_MAX_BYTES))
        fail("too long: opcode, bytes", opcode, len);
    *digest = *digest * 31 + opcode;
    for (size_t i = 0; i < len; i++)
        *digest = *digest * 31 + payload[i];
}

static uint64_t read_in_pieces(enum websocket_side side, const uint8_t *data, size_t size, size_t step)
{
    struct frames *f = frames_new(side, MESSAGE_MAX_BYTES);
    uint64_t digest = 0;
    int rc = 0;
    for (size_t at = 0; at < size && rc == 0; at += step)
        rc = frames_read(f, data + at, size - at < step ? size - at : step, on_frame, &digest);
    frames_free(f);
    return digest + (uint64_t)rc;
}

static void read_as_handshake(const uint8_t *data, size_t size)
{
    char out[HANDSHAKE_ANSWER_SIZE], *text = strndup((const char *)data, size), *rest = text;
    struct handshake_request r = {.method = "GET"};
    const char **headers[] = {&r.connection, &r.upgrade, &r.version, &r.key, &r.origin, &r.host};
    (void)handshake_check_answer(text, "dGhlIHNhbXBsZSBub25jZQ==", out, sizeof out);
    for (size_t i = 0; i < sizeof headers / sizeof *headers; i++)
        *headers[i] = strsep(&rest, "\n");
    if (handshake_check_request(&r) == NULL)
        (void)handshake_write_answer(r.key, out);
    free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 3)
        return 0;
    const enum websocket_side side = data[0] % 2 == 0 ? WEBSOCKET_CLIENT : WEBSOCKET_SERVER;
    const uint64_t whole = read_in_pieces(side, data + 2, size - 2, size);
    const uint64_t pieces = read_in_pieces(side, data + 2, size - 2, (size_t)data[1] + 1);
    if (whole != pieces)
        fail("the pieces give another result", whole, pieces);
    read_as_handshake(data + 2, size - 2);
    return 0;
}
