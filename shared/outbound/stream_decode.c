/* Splits the bytes that arrive on a WebSocket or IPC client connection (struct stream) into messages. On a WebSocket,
 * the handshake response comes first. */
#include "shared/outbound/stream.h"

#include "shared/base/clock.h"
#include "shared/base/err.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static size_t max_bytes(const struct stream *s)
{
    return s->transfer.client->options.reply_max_bytes;
}

static void end_with_close_frame(struct stream *s, enum wslay_status_code code)
{
    const uint8_t payload[] = {(uint8_t)(code >> 8), (uint8_t)code};
    if (s->state == STREAM_OPEN && s->frames != NULL)
        stream_queue(s, WSLAY_CONNECTION_CLOSE, payload, sizeof payload);
    s->state = STREAM_ENDED;
}

static void on_frame(void *ctx, enum wslay_opcode opcode, const uint8_t *payload, size_t len)
{
    struct stream *s = ctx;
    if (s->state != STREAM_OPEN || opcode == WSLAY_PONG)
        return;
    if (opcode == WSLAY_PING) {
        stream_queue(s, WSLAY_PONG, payload, len);
    } else if (opcode == WSLAY_CONNECTION_CLOSE) {
        const int code = len >= 2 ? payload[0] << 8 | payload[1] : WSLAY_CODE_NO_STATUS_RCVD;
        end_with_close_frame(s, WSLAY_CODE_NORMAL_CLOSURE);
        s->end.status = code == WSLAY_CODE_MESSAGE_TOO_BIG ? 413 : 0;
        reply_fail(&s->end, s->end.status != 0 ? 0 : -ECONNRESET, "the server closed the WebSocket with code %d", code);
    } else {
        s->owner.on_message(s->owner.ctx, (const char *)payload, len);
    }
}

static void check_handshake(struct stream *s, const char *head)
{
    const int status = handshake_find_status(head);
    if (handshake_check_answer(head, s->key, s->end.text, sizeof s->end.text) == 0) {
        s->state = STREAM_OPEN;
        return;
    }
    s->state = STREAM_ENDED;
    /* If the server rejects the handshake with an HTTP status for an authentication failure, a rate limit or a server
     * error, that status is reported in the reply, as it would be for an HTTP call. */
    if ((status >= 401 && status <= 403) || status >= 429) {
        s->end.status = status;
        s->end.retry_after_ms = reply_parse_retry_after(handshake_find_header(head, "Retry-After"), clock_wall_ms());
    } else {
        s->end.rc = -EIO;
    }
}

static int decode_websocket(struct stream *s, const char *data, size_t len)
{
    /* The handshake response is consumed byte by byte, because the first frame may follow it in the same read. */
    for (; len > 0 && s->state == STREAM_HANDSHAKE; data++, len--) {
        const int rc = reply_buffer_add(&s->input, data, 1, HANDSHAKE_HEAD_SIZE);
        if (rc < 0) {
            stream_fail(s, -EIO, rc == -EMSGSIZE ? "the server's answer to the handshake is too long" : err_text(rc));
        } else if (s->input.len >= 4 && memcmp(s->input.data + s->input.len - 4, "\r\n\r\n", 4) == 0) {
            check_handshake(s, s->input.data);
            free(reply_buffer_detach(&s->input));
        }
    }
    return s->state == STREAM_OPEN ? frames_read(s->frames, (const uint8_t *)data, len, on_frame, s) : 0;
}

static int decode_ipc(struct stream *s, const char *data, size_t len)
{
    for (const char *end = data + len; data < end && s->state == STREAM_OPEN;) {
        if (s->json.depth == 0 && (*data == '\n' || *data == '\r' || *data == ' ' || *data == '\t')) {
            data++;
            continue;
        }
        const ssize_t n = json_stream_consume(&s->json, data, (size_t)(end - data));
        const int rc = n < 0 ? (int)n : reply_buffer_add(&s->input, data, (size_t)n, max_bytes(s));
        if (rc < 0)
            return rc;
        data += n;
        if (s->json.depth == 0) {
            s->owner.on_message(s->owner.ctx, s->input.data, s->input.len);
            free(reply_buffer_detach(&s->input));
        }
    }
    return 0;
}

static enum wslay_status_code close_code_for(int rc)
{
    if (rc == -EMSGSIZE)
        return WSLAY_CODE_MESSAGE_TOO_BIG;
    if (rc == OC_EPROTO)
        return WSLAY_CODE_PROTOCOL_ERROR;
    return WSLAY_CODE_INTERNAL_SERVER_ERROR;
}

void stream_decode(struct stream *s, const char *data, size_t len)
{
    struct memory_budget *budget = s->transfer.client->options.reply_budget;
    int rc = -ENOBUFS;
    if (memory_budget_resize(budget, &s->input_share, s->input_share + len))
        rc = s->frames != NULL ? decode_websocket(s, data, len) : decode_ipc(s, data, len);
    if (!stream_is_inside_message(s))
        memory_budget_release(budget, &s->input_share);
    if (rc == 0 || s->state == STREAM_ENDED)
        return;
    end_with_close_frame(s, close_code_for(rc));
    reply_fail_to_read(&s->end, rc, max_bytes(s));
}

bool stream_is_inside_message(const struct stream *s)
{
    return s->frames != NULL ? frames_is_inside_message(s->frames) : s->json.depth > 0;
}

char *stream_detach_message(struct stream *s, size_t len)
{
    char *message = s->frames != NULL ? (char *)frames_detach_message(s->frames) : reply_buffer_detach(&s->input);
    message[len] = '\0';
    return message;
}
