/* A channel between two processes of this conductor: the messages of proto/messages.def over a non-blocking
 * SOCK_SEQPACKET socket. The owner polls chan_fd() for chan_want() and calls chan_step(). Not thread-safe.
 *
 * A channel ends when it receives a message that proto/messages.def does not allow, because of its type, size, sender,
 * phase or fd. Then chan_step returns OC_EPROTO, and the owner must call chan_close.
 *
 * A full queue rejects one message, and never ends the channel. If either process has no descriptor left, a message
 * whose fd is optional (FD_MAY) arrives without it, so that only its own request fails. */
#ifndef OC_SHARED_IPC_CHAN_H
#define OC_SHARED_IPC_CHAN_H

#include "shared/proto/proto.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct chan;

/* A received message. `body` is aligned for any struct, and valid until the handler returns. The handler can take over
 * `fd` (-1: none) by setting it to -1; otherwise the channel closes it. */
struct chan_msg {
    enum msg_type type;
    uint32_t incarnation; /* of the sender */
    uint64_t request_id;  /* an answer has that of its request; 0: neither a request nor an answer */
    const void *body;
    size_t body_len;
    int fd;
};

/* Returns a negative code to end the channel; chan_step returns the same code. The handler may send messages and set
 * the phase, but must not close the channel. */
typedef int (*chan_handler_fn)(void *ctx, struct chan_msg *msg);

/* Takes over fd, also on failure. When the socket is full, up to `queue_cap_bytes` are queued; an fd counts as
 * CHAN_QUEUED_FD_BYTES. Returns NULL when out of memory. */
#define CHAN_QUEUED_FD_BYTES 4096
struct chan *chan_open(int fd, enum proc_role self, uint32_t self_incarnation, enum proc_role peer,
                       size_t queue_cap_bytes);
/* Closes the fd and all queued fds; accepts NULL. */
void chan_close(struct chan *c);

int chan_fd(const struct chan *c);
/* POLLIN, and POLLOUT while something is queued. */
short chan_want(const struct chan *c);
/* The phase decides which messages are legal. A channel to the supervisor starts in PHASE_HANDSHAKE, one between two
 * workers in PHASE_RUNNING. */
void chan_set_phase(struct chan *c, enum msg_phase phase);

/* Sends or queues a message. Copies the body and borrows `fd` (-1: none). Returns 0, OC_EFULL (the peer does not read),
 * OC_ECLOSED, or OC_EPROTO (the message is not legal here, which is a bug). Logs a rejected message. */
int chan_send(struct chan *c, enum msg_type type, uint64_t request_id, const void *body, int fd);

/* Sends queued messages, then receives at most CHAN_BATCH messages and calls the handler for each. More may be left, so
 * the fd must be polled level-triggered. Returns 0, OC_ECLOSED, OC_EPROTO, the handler's error, or -EMFILE if a
 * required fd could not be received. */
#define CHAN_BATCH 64
int chan_step(struct chan *c, chan_handler_fn handler, void *ctx);

#endif
