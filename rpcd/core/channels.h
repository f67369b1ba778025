/* Owns rpcd's channels to the supervisor and to consensus, and sends messages on them. Incoming messages go to the
 * handlers that are passed to channels_new (rpcd/wiring/dispatch_messages.c).
 *
 * The channel to consensus closes whenever the consensus worker exits. Its pending requests then fail immediately, and
 * rpcd notifies the supervisor, which sends rpcd a new channel.
 */
#ifndef OC_RPCD_CORE_CHANNELS_H
#define OC_RPCD_CORE_CHANNELS_H

#include "rpcd/core/pending_requests.h"
#include "shared/ipc/ring.h"

struct channels;
struct rpcd;

/* The callbacks for incoming messages and for the end of the supervisor's channel. Their `ctx` is the struct rpcd. */
struct channel_handlers {
    chan_handler_fn on_supervisor_message, on_consensus_message;
    void (*on_supervisor_end)(void *ctx, int rc);
};

/* Creates the ring buffer that carries payloads to consensus, and starts polling the supervisor's channel. The caller
 * must store the result in app->channels before the event loop runs. Returns NULL when out of memory. */
struct channels *channels_new(struct rpcd *app, const struct channel_handlers *handlers);

/* ---- sending ---- */

/* Sends a request to ROLE_SUPERVISOR or ROLE_CONSENSUS, and calls `fn` with the answer or the failure. See
 * pending_start (pending_requests.h) for the other parameters and the result. */
int channels_request(struct channels *l, enum proc_role to, enum msg_type type, const void *body, int fd,
                     uint64_t deadline_ns, pending_answer_fn fn, void *ctx);

/* Passes an answer from ROLE_SUPERVISOR or ROLE_CONSENSUS to the callback of its request. */
void channels_handle_answer(struct channels *l, enum proc_role from, struct chan_msg *msg);

/* Answers a request from consensus, or sends it a report that is repeated. `fd` is borrowed, or -1. A failure to send
 * is ignored, because a request then times out in consensus. */
void channels_answer_consensus(struct channels *l, enum msg_type type, uint64_t request_id, const void *body, int fd);

/* Sends the supervisor a message that has no answer. A failure to send is ignored. */
void channels_notify_supervisor(struct channels *l, enum msg_type type, const void *body);

/* ---- the channel to consensus ---- */

/* Returns the ring buffer that carries payloads to consensus. The same ring is reused after consensus restarts. */
struct ring *channels_ring(struct channels *l);
bool channels_have_consensus(const struct channels *l);

/* Replaces the channel to consensus by the one in a MSG_PEER_UP, and sends consensus the payload ring. Returns 0,
 * OC_EPROTO or -ENOMEM. */
int channels_open_consensus(struct channels *l, struct chan_msg *msg);

/* Records that consensus has answered on the new channel, and tells the supervisor that the channel works. */
void channels_confirm_consensus(struct channels *l);

/* Closes the channel to consensus if it is open, fails its pending requests, and notifies the supervisor. */
void channels_close_consensus(struct channels *l);

/* If the channel to consensus is closed, notifies the supervisor of that. The supervisor was already notified when the
 * channel closed, but a full send queue may have dropped that message. */
void channels_report_if_closed(struct channels *l);

#endif
