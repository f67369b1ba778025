/* Encodes and decodes WebSocket frames with the low-level frame API of the wslay library. wslay's higher-level event
 * API would copy each message for each client, and would queue pongs without a limit. */
#include "shared/websocket/frames.h"

#include "shared/base/err.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A message buffer up to this size is reused for the next message. A larger one is freed. */
#define REUSED_BUFFER_MAX_BYTES ((size_t)1 << 20)

struct frames {
    wslay_frame_context_ptr wslay;
    enum websocket_side side;
    size_t message_max_bytes;

    const uint8_t *input; /* The unread input, valid only during frames_read. */
    size_t input_len;
    uint8_t *output; /* The write position, valid only during frames_write. */

    size_t frame_read_bytes;          /* How many payload bytes of the current frame have been read. */
    enum wslay_opcode message_opcode; /* WSLAY_CONTINUATION_FRAME if no message is in progress. */
    uint8_t *message;
    size_t message_len, message_size;
    uint8_t control[FRAMES_CONTROL_MAX_BYTES];
};

static ssize_t on_wslay_recv(uint8_t *buf, size_t len, int flags, void *ctx)
{
    struct frames *f = ctx;
    (void)flags;
    len = len < f->input_len ? len : f->input_len;
    memcpy(buf, f->input, len);
    f->input += len;
    f->input_len -= len;
    return (ssize_t)len;
}

static ssize_t on_wslay_send(const uint8_t *data, size_t len, int flags, void *ctx)
{
    struct frames *f = ctx;
    (void)flags;
    f->output = mempcpy(f->output, data, len);
    return (ssize_t)len;
}

static int make_mask(uint8_t *buf, size_t len, void *ctx)
{
    (void)ctx;
    return getentropy(buf, len);
}

struct frames *frames_new(enum websocket_side side, size_t message_max_bytes)
{
    static const struct wslay_frame_callbacks callbacks = {on_wslay_send, on_wslay_recv, make_mask};
    struct frames *f = calloc(1, sizeof *f);
    if (f == NULL || wslay_frame_context_init(&f->wslay, &callbacks, f) != 0) {
        free(f);
        return NULL;
    }
    f->side = side;
    f->message_max_bytes = message_max_bytes;
    return f;
}

void frames_free(struct frames *f)
{
    if (f == NULL)
        return;
    wslay_frame_context_free(f->wslay);
    free(f->message);
    free(f);
}

bool frames_is_inside_message(const struct frames *f)
{
    return f->message_opcode != WSLAY_CONTINUATION_FRAME;
}

/* Checks the rules that wslay does not enforce: reserved bits, masking, opcodes, fragmentation and the message size. */
static int check_header(const struct frames *f, const struct wslay_frame_iocb *frame)
{
    if (frame->rsv != 0 || (frame->mask != 0) != (f->side == WEBSOCKET_SERVER))
        return OC_EPROTO;
    if (wslay_is_ctrl_frame(frame->opcode))
        return frame->opcode <= WSLAY_PONG ? 0 : OC_EPROTO;
    if (frame->opcode > WSLAY_BINARY_FRAME ||
        (frame->opcode == WSLAY_CONTINUATION_FRAME) != frames_is_inside_message(f))
        return OC_EPROTO;
    return frame->payload_length > f->message_max_bytes - f->message_len ? -EMSGSIZE : 0;
}

/* Appends data to the current message. The buffer grows with the bytes that actually arrive, not with the length that a
 * frame header declares. */
static int append_piece(struct frames *f, const uint8_t *data, size_t len)
{
    if (f->message_len + len >= f->message_size) {
        size_t size = 2 * (f->message_len + len) + 1;
        uint8_t *message = realloc(f->message, size);
        if (message == NULL)
            return -ENOMEM;
        f->message = message;
        f->message_size = size;
    }
    memcpy(f->message + f->message_len, data, len);
    return 0;
}

uint8_t *frames_detach_message(struct frames *f)
{
    uint8_t *message = f->message;
    f->message = NULL;
    f->message_size = 0;
    return message;
}

static void reset_message(struct frames *f)
{
    f->message_opcode = WSLAY_CONTINUATION_FRAME;
    f->message_len = 0;
    if (f->message_size > REUSED_BUFFER_MAX_BYTES) {
        free(f->message);
        f->message = NULL;
        f->message_size = 0;
    }
}

/* Processes one piece of a frame. wslay delivers a frame's payload in several pieces if it arrives in several reads. */
static int process_piece(struct frames *f, const struct wslay_frame_iocb *piece, frames_handler_fn handler, void *ctx)
{
    const size_t offset = f->frame_read_bytes;
    const bool ends_frame = offset + piece->data_length == piece->payload_length;
    int rc = offset == 0 ? check_header(f, piece) : 0;
    if (rc < 0)
        return rc;
    f->frame_read_bytes = ends_frame ? 0 : offset + piece->data_length;
    if (wslay_is_ctrl_frame(piece->opcode)) {
        /* This fits, because wslay rejects control frames above FRAMES_CONTROL_MAX_BYTES. */
        memcpy(f->control + offset, piece->data, piece->data_length);
        if (ends_frame)
            handler(ctx, piece->opcode, f->control, piece->payload_length);
        return 0;
    }
    if (piece->opcode != WSLAY_CONTINUATION_FRAME)
        f->message_opcode = piece->opcode;
    if (f->side == WEBSOCKET_CLIENT && append_piece(f, piece->data, piece->data_length) < 0)
        return -ENOMEM;
    f->message_len += piece->data_length;
    if (ends_frame && piece->fin != 0) {
        if (f->side == WEBSOCKET_CLIENT)
            handler(ctx, f->message_opcode, f->message, f->message_len);
        reset_message(f);
    }
    return 0;
}

int frames_read(struct frames *f, const uint8_t *data, size_t len, frames_handler_fn handler, void *ctx)
{
    f->input = data;
    f->input_len = len;
    for (;;) {
        struct wslay_frame_iocb piece;
        ssize_t n = wslay_frame_recv(f->wslay, &piece);
        if (n < 0)
            return n == WSLAY_ERR_WANT_READ ? 0 : OC_EPROTO;
        int rc = process_piece(f, &piece, handler, ctx);
        if (rc < 0)
            return rc;
    }
}

size_t frames_write(struct frames *f, enum wslay_opcode opcode, const uint8_t *payload, size_t len, uint8_t *ret)
{
    struct wslay_frame_iocb frame = {
        .fin = 1,
        .opcode = (uint8_t)opcode,
        .payload_length = len,
        .mask = f->side == WEBSOCKET_CLIENT,
        .data = payload,
        .data_length = len,
    };
    f->output = ret;
    (void)wslay_frame_send(f->wslay, &frame);
    return (size_t)(f->output - ret);
}
