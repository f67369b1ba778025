/* Carries an operator's call to another member, and its answer back. Both are only bytes here: the two rpcds write and
 * check them. Uses no clock and no socket.
 *
 *   caller                       member
 *   OPEN                    ->           has it room, and is it awake?
 *                           <-   READY
 *   ASK with the request    ->           sent only once; its rpcd begins
 *   POLL                    ->           repeated until the call ends
 *                           <-   WORKING, with the size of the answer once there is one
 *                           <-   PIECE   the first one, unasked
 *   MORE from an offset     ->
 *                           <-   PIECE   up to CALLS_WINDOW_PIECES
 *   CLOSE                   ->
 *
 * The member may say FAILED at any time. OPEN comes first so that a member that hangs finds no old commands when it
 * wakes up. The frames share a connection with votes and heartbeats. So a caller fetches one answer at a time from each
 * member, and little of it at once. */
#ifndef OC_CONSENSUS_CALLS_CALLS_H
#define OC_CONSENSUS_CALLS_CALLS_H

#include "consensus/peers/frame.h"

#define CALLS_POLL_MS 250
#define CALLS_SILENCE_MS 2000 /* a caller gives up after this long without a word */
#define CALLS_FORGET_MS 3000  /* a member forgets a call after this long without a word */
#define CALLS_WINDOW_PIECES 4
#define CALLS_WINDOW_BYTES (CALLS_WINDOW_PIECES * FRAME_SMALL_MAX_BYTES)
#define CALLS_INCOMING_MAX (2 * CALLS_IN_FLIGHT_MAX) /* of all callers together */

/* None of these may call back into this folder. */
struct calls_io {
    void *ctx;
    void (*send)(void *ctx, uint64_t member, const struct frame_call *frame); /* may drop the frame */
    /* One of this node's calls has ended. With CALL_ANSWERED, fd is a sealed memfd with the answer. Borrowed. */
    void (*finish)(void *ctx, uint64_t request_id, enum call_outcome outcome, int fd);
    /* Gives a member's request to rpcd, whose answer goes to calls_answer. Returns false if there is no rpcd. */
    bool (*serve)(void *ctx, uint64_t ticket, uint64_t member, const uint8_t *request, size_t len);
};

struct calls {
    struct calls_io io;
    uint64_t last_id; /* of calls and tickets. It must start above all that an earlier process has used */
    struct outgoing_call *outgoing;
    struct incoming_call *incoming;
};

/* ---- this node calls (outgoing_calls.c) ---- */

/* Ends with exactly one io.finish, unless outgoing_calls_drop_all comes first. len: 1 to CALL_REQUEST_MAX_BYTES. */
void calls_start(struct calls *c, uint64_t request_id, uint64_t member, const uint8_t *request, size_t len,
                 uint64_t now_ms);
int outgoing_calls_on_frame(struct calls *c, uint64_t member, const struct frame_call *f, uint64_t now_ms);
uint64_t outgoing_calls_tick(struct calls *c, uint64_t now_ms);
void outgoing_calls_drop_all(struct calls *c);

/* ---- this node is called (serve_member.c) ---- */

/* Takes over fd, a sealed memfd with the answer. -1: rpcd could not make one. */
void calls_answer(struct calls *c, uint64_t ticket, int fd);
int incoming_calls_on_frame(struct calls *c, uint64_t member, const struct frame_call *f, uint64_t now_ms);
uint64_t incoming_calls_tick(struct calls *c, uint64_t now_ms);
void incoming_calls_drop_all(struct calls *c);

/* ---- both (calls.c) ---- */

/* Takes a frame that frame_receiver has checked. Returns 0, or OC_EPROTO if it contradicts an earlier one. */
int calls_on_frame(struct calls *c, uint64_t member, const struct frame_call *f, uint64_t now_ms);
/* Does what is due. Returns when to call it again; UINT64_MAX: there is no call. */
uint64_t calls_tick(struct calls *c, uint64_t now_ms);
/* rpcd has ended, or this process ends: tells the other members, and frees everything. */
void calls_drop_all(struct calls *c);

#endif
