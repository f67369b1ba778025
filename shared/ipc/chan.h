/* A channel between two processes of this conductor. It carries the messages of shared/proto/messages.def over a
 * non-blocking SOCK_SEQPACKET socket. The owner polls chan_fd() for the events in chan_want(), and then calls
 * chan_step(). A channel is not thread-safe.
 *
 * A channel ends when it receives a message that messages.def does not allow, because of its type, size, sender, phase
 * or fd. chan_step then returns OC_EPROTO, and the owner must call chan_close.
 *
 * A full queue rejects one message, and never ends the channel. If either process has no descriptor left, a message
 * whose fd is optional (FD_MAY) arrives without the fd, so that only that message's request fails. */
#ifndef OC_SHARED_IPC_CHAN_H
#define OC_SHARED_IPC_CHAN_H

#include "shared/proto/proto.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct chan;

/* A received message. `body` is aligned for any struct, and is valid until the handler returns. `fd` is -1 if the
 * message has none. The channel closes the fd after the handler returns, unless the handler takes ownership by setting
 * the field to -1. */
struct chan_msg {
    enum msg_type type;
    uint32_t incarnation; /* The sender's incarnation, which increases with each restart of that process. */
    uint64_t request_id;  /* Matches an answer to its request. It is 0 in messages that are neither. */
    const void *body;
    size_t body_len;
    int fd;
};

/* Handles one received message. A negative result ends the channel, and chan_step returns that result. The handler may
 * send messages and set the phase, but must not close the channel. */
typedef int (*chan_handler_fn)(void *ctx, struct chan_msg *msg);

/* chan_open creates a channel on the socket `fd`, and takes ownership of the socket even on failure. It returns NULL
 * when out of memory. While the socket is full, the channel queues up to `queue_cap_bytes` of messages, and counts each
 * fd attached to a message as CHAN_QUEUED_FD_BYTES. */
#define CHAN_QUEUED_FD_BYTES 4096
struct chan *chan_open(int fd, enum proc_role self, uint32_t self_incarnation, enum proc_role peer,
                       size_t queue_cap_bytes);
/* Closes the socket and the fds of all queued messages, and frees the channel. Accepts NULL. */
void chan_close(struct chan *c);

int chan_fd(const struct chan *c);
/* Returns the poll events to wait for: POLLIN, and also POLLOUT while messages are queued. */
short chan_want(const struct chan *c);
/* Sets the channel's protocol phase. messages.def lists the phases in which each message is legal. A channel to the
 * supervisor starts in PHASE_HANDSHAKE, and a channel between two workers in PHASE_RUNNING. */
void chan_set_phase(struct chan *c, enum msg_phase phase);

/* Sends or queues a message. `body` is copied, and `fd` is borrowed, or -1 for none. Returns 0, OC_EFULL (the peer is
 * not reading), OC_ECLOSED, or OC_EPROTO (messages.def does not allow this message on this channel now, which is a
 * bug). A rejected message is logged. */
int chan_send(struct chan *c, enum msg_type type, uint64_t request_id, const void *body, int fd);

/* chan_step sends the queued messages, then receives at most CHAN_BATCH messages and calls the handler for each. More
 * messages may remain, so the fd must be polled level-triggered. Returns 0, OC_ECLOSED, OC_EPROTO, the handler's error,
 * or -EMFILE if a required fd could not be received. */
#define CHAN_BATCH 64
int chan_step(struct chan *c, chan_handler_fn handler, void *ctx);

#endif
