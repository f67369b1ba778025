/* Transports a forwarded RPC call to another member, and its response back. Both are opaque bytes here, which the rpcd
 * on each side produces and checks. This module uses no clock and no socket.
 *
 *   caller                       called member
 *   OPEN                    ->           reserves a slot
 *                           <-   READY
 *   ASK with the request    ->           sent only once; rpcd starts to execute the request
 *   POLL                    ->           repeated until the call ends
 *                           <-   WORKING with the size of the response, once there is one
 *                           <-   PIECE   the first piece of the response, sent unprompted
 *   MORE from an offset     ->
 *                           <-   PIECE   up to CALLS_WINDOW_PIECES further pieces
 *   CLOSE                   ->
 *
 * The called member may send FAILED at any time. The request is sent only after READY. Otherwise it could wait in the
 * socket of a suspended member, which would execute it on resuming, long after the caller had given up. These frames
 * share a connection with votes and heartbeats, so a caller fetches only one response at a time from each member, a few
 * pieces at a time. */
#ifndef OC_CONSENSUS_CALLS_CALLS_H
#define OC_CONSENSUS_CALLS_CALLS_H

#include "consensus/peers/frame.h"

#define CALLS_POLL_MS 250
#define CALLS_SILENCE_MS 2000 /* The caller fails a call after this long without a frame for it. */
#define CALLS_FORGET_MS 3000  /* The called member drops a call after this long without a frame for it. */
#define CALLS_WINDOW_PIECES 4
#define CALLS_WINDOW_BYTES (CALLS_WINDOW_PIECES * FRAME_SMALL_MAX_BYTES)
#define CALLS_INCOMING_MAX (2 * CALLS_IN_FLIGHT_MAX) /* The most incoming calls, from all callers together. */

/* These callbacks must not call any function of this header. */
struct calls_io {
    void *ctx;
    /* Sends a frame to a member. Delivery is not guaranteed. */
    void (*send)(void *ctx, uint64_t member, const struct frame_call *frame);
    /* Reports the end of an outgoing call. With CALL_ANSWERED, `fd` is a borrowed, sealed memfd with the response. */
    void (*finish)(void *ctx, uint64_t request_id, enum call_outcome outcome, int fd);
    /* Passes an incoming request to rpcd. The response must later be given to calls_answer, together with `ticket`,
     * which identifies the call. Returns false if no rpcd is connected. */
    bool (*serve)(void *ctx, uint64_t ticket, uint64_t member, const uint8_t *request, size_t len);
};

struct calls {
    struct calls_io io;
    /* The last number issued as the ID of an outgoing call or as the ticket of an incoming one. It must start above the
     * numbers that any earlier consensus process issued. */
    uint64_t last_id;
    struct outgoing_call *outgoing;
    struct incoming_call *incoming;
};

/* ---- outgoing calls (outgoing_calls.c) ---- */

/* Forwards a request to a member. The call ends with exactly one io.finish, unless outgoing_calls_drop_all comes first.
 * `len` must be between 1 and CALL_REQUEST_MAX_BYTES. */
void calls_start(struct calls *c, uint64_t request_id, uint64_t member, const uint8_t *request, size_t len,
                 uint64_t now_ms);
int outgoing_calls_on_frame(struct calls *c, uint64_t member, const struct frame_call *f, uint64_t now_ms);
uint64_t outgoing_calls_tick(struct calls *c, uint64_t now_ms);
void outgoing_calls_drop_all(struct calls *c);

/* ---- incoming calls (incoming_calls.c) ---- */

/* Delivers rpcd's response to the incoming call that io.serve passed on with this ticket. Takes ownership of `fd`,
 * which is a sealed memfd, or -1 if rpcd could not create one. */
void calls_answer(struct calls *c, uint64_t ticket, int fd);
int incoming_calls_on_frame(struct calls *c, uint64_t member, const struct frame_call *f, uint64_t now_ms);
uint64_t incoming_calls_tick(struct calls *c, uint64_t now_ms);
void incoming_calls_drop_all(struct calls *c);

/* ---- both directions (calls.c) ---- */

/* Initializes the state. Calls are numbered upwards from `last_id`, which must exceed every number that an earlier
 * consensus process used, so that a late message cannot be mistaken for part of a new call. */
void calls_init(struct calls *c, const struct calls_io *io, uint64_t last_id);
/* Handles a frame that the peer layer has validated. Returns 0, or OC_EPROTO if it contradicts an earlier frame of the
 * call. */
int calls_on_frame(struct calls *c, uint64_t member, const struct frame_call *f, uint64_t now_ms);
/* Sends the POLL frames that are due, and ends the calls that have timed out. Returns the time at which to call this
 * function again, or UINT64_MAX if there are no calls. */
uint64_t calls_tick(struct calls *c, uint64_t now_ms);
/* Ends and frees all calls, and notifies the other members. Call it when rpcd disconnects or this process exits. */
void calls_drop_all(struct calls *c);

#endif
