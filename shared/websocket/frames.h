/* Encodes and decodes WebSocket frames (RFC 6455). This module does no I/O. */
#ifndef OC_SHARED_WEBSOCKET_FRAMES_H
#define OC_SHARED_WEBSOCKET_FRAMES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <wslay/wslay.h>

#define FRAMES_HEADER_MAX_BYTES 14
#define FRAMES_CONTROL_MAX_BYTES 125

/* Which end of a connection a codec serves. A client masks the frames that it sends. A server discards the data
 * messages that it receives, because the conductor's WebSocket server only broadcasts. */
enum websocket_side { WEBSOCKET_CLIENT, WEBSOCKET_SERVER };

struct frames;

/* A handler receives each complete message, ping, pong and close frame. The payload is valid only during the call. */
typedef void (*frames_handler_fn)(void *ctx, enum wslay_opcode opcode, const uint8_t *payload, size_t len);

/* Creates the frame codec for one side of a connection. Returns NULL if out of memory. */
struct frames *frames_new(enum websocket_side side, size_t message_max_bytes);
void frames_free(struct frames *f);

/* Decodes the next received bytes, and calls `handler` for everything that they complete. Returns 0, OC_EPROTO,
 * -EMSGSIZE or -ENOMEM. After an error, the connection must be closed. */
int frames_read(struct frames *f, const uint8_t *data, size_t len, frames_handler_fn handler, void *ctx);
bool frames_is_inside_message(const struct frames *f);
/* Passes ownership of the current message's payload to the caller, who must free it. The buffer has space for one more
 * byte. Call this only from a handler that has received a data message. */
uint8_t *frames_detach_message(struct frames *f);

/* Encodes one frame into `ret`, which needs len + FRAMES_HEADER_MAX_BYTES bytes. Returns the frame's length. */
size_t frames_write(struct frames *f, enum wslay_opcode opcode, const uint8_t *payload, size_t len, uint8_t *ret);

#endif
