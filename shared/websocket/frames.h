/* Turns bytes into WebSocket messages, and messages into bytes (RFC 6455). No input or output. */
#ifndef OC_SHARED_WEBSOCKET_FRAMES_H
#define OC_SHARED_WEBSOCKET_FRAMES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <wslay/wslay.h>

#define FRAMES_HEADER_MAX_BYTES 14
#define FRAMES_CONTROL_MAX_BYTES 125

/* A client masks what it sends. Our servers only send, so they skip the messages that they read. */
enum websocket_side { WEBSOCKET_CLIENT, WEBSOCKET_SERVER };

struct frames;

/* Gets each whole message, ping, pong and close. Borrows the payload. */
typedef void (*frames_handler_fn)(void *ctx, enum wslay_opcode opcode, const uint8_t *payload, size_t len);

/* Returns NULL if out of memory. */
struct frames *frames_new(enum websocket_side side, size_t message_max_bytes);
void frames_free(struct frames *f);

/* Takes the next bytes of the stream. Returns 0, OC_EPROTO, -EMSGSIZE or -ENOMEM. An error ends the stream. */
int frames_read(struct frames *f, const uint8_t *data, size_t len, frames_handler_fn handler, void *ctx);
bool frames_is_inside_message(const struct frames *f);
/* For a handler that has got a message: takes over the payload, which has room for one more byte. free() it. */
uint8_t *frames_detach_message(struct frames *f);

/* Writes one frame to `ret`, which has room for FRAMES_HEADER_MAX_BYTES more than the payload. Returns its length. */
size_t frames_write(struct frames *f, enum wslay_opcode opcode, const uint8_t *payload, size_t len, uint8_t *ret);

#endif
