/* Connections to the other conductors. This server dials two connections to each member. The control connection carries
 * urgent messages: votes, heartbeats, results and self records. The log connection carries entries, snapshots and kept
 * blocks, so that large payloads delay nothing urgent. A server that is not in the configuration yet gets its answers
 * on the connection that it dialed.
 *
 * Queues have a size limit. Messages that do not fit are dropped; Raft sends them again. Nothing is accepted before a
 * valid hello. A connection under a member's name also needs a proof (address_challenge.c). */
#ifndef OC_CONSENSUS_PEERS_PEERS_H
#define OC_CONSENSUS_PEERS_PEERS_H

#include "consensus/peers/frame.h"
#include "consensus/raft/driver.h"
#include "shared/config/member_list.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

struct certificates;
struct member_names;
struct peers;

struct peers_events {
    void *ctx;
    /* Takes over msg's entry or snapshot. A negative code closes the connection. */
    int (*receive)(void *ctx, uint64_t from_id, struct wire_msg *msg);
    void (*connected)(void *ctx, uint64_t id); /* a new log connection to it is up */
    /* Its process has ended: the control connection broke, and a new one failed or reached another process. */
    void (*gone)(void *ctx, uint64_t id);
    /* While this server announces no cluster id: another server claims to lead a cluster with this server as a
     * member. */
    void (*added_elsewhere)(void *ctx);
    void (*progress)(void *ctx, uint64_t id); /* it is sending a large payload, or receiving ours */
    void (*block_requested)(void *ctx, uint64_t from_id,
                            const struct block_id *block); /* a member asks for a kept block */
    /* A member's answer, maybe to no question. Borrows e; NULL: it lacks the block. A negative code closes the
     * connection. */
    int (*block_received)(void *ctx, uint64_t from_id, uint64_t number, struct entry *e);
    /* A server has probed this one. Without TLS, its hello is only a claim. May be NULL. */
    void (*probed)(void *ctx, const struct frame_hello *hello);
    /* A step of a call that is passed on. A negative code closes the connection. May be NULL. */
    int (*call)(void *ctx, uint64_t from_id, const struct frame_call *call);
};

/* Copies self and ignores its purpose. window_bytes, the limit of this node's own window, also limits the memory for
 * payloads that arrive. NULL: out of memory. */
struct peers *peers_new(uv_loop_t *loop, const struct frame_hello *self, uint64_t window_bytes,
                        const struct peers_events *events);
/* Closes all connections. Cancel the probes before, and run the loop once more to release handles. Accepts NULL. */
void peers_free(struct peers *p);

/* Returns 0 or a negative errno. ret_text gets the address in any case. */
int peers_listen(struct peers *p, const char *host, uint16_t port, uint16_t *ret_port, char *ret_text,
                 size_t text_size);
void peers_set_address(struct peers *p, const char *host_port);
void peers_set_formation(struct peers *p, const struct frame_formation *formation);
/* Uses TLS from now on, and takes over the certificates. Can be called again with new ones: then all members are dialed
 * again, and connections end if these do not vouch for the other side. allows_plain: also accepts and dials connections
 * without TLS. */
void peers_set_certificates(struct peers *p, struct certificates *certificates, bool allows_plain);
/* Borrows the list. No certificate may be for two of these servers either. */
void peers_set_listed(struct peers *p, const struct member_list *listed);
/* The names of this server, of the members, and of the listed servers. */
void peers_find_names(const struct peers *p, struct member_names *ret);
/* Whether the names in new certificates let every connected member stay connected. If not, `text` says why. */
bool peers_check_renewal(const struct peers *p, const struct certificates *certificates, char *text, size_t text_size);
/* How many connections were refused because of TLS. */
uint64_t peers_tls_refused_total(const struct peers *p);
/* is_announced: hellos contain the cluster id. */
void peers_set_cluster_id(struct peers *p, const uint8_t cluster_id[CLUSTER_ID_BYTES], bool is_announced);
/* Dials new members and drops removed ones. is_uncommitted: m may never be committed, so it is no reason to refuse a
 * server. */
void peers_sync(struct peers *p, const struct membership *m, bool is_uncommitted);
void peers_send(struct peers *p, uint64_t id, const struct wire_msg *msg);
/* Ask a member for a kept block, and answer it; e is NULL if this server lacks the block. Both are dropped if the
 * member is not connected. So is a question to a member below level 3, and an answer that would hold up much else. */
void peers_request_block(struct peers *p, uint64_t id, const struct block_id *block);
void peers_send_block(struct peers *p, uint64_t id, uint64_t number, struct entry *e);
/* Returns 0, OC_ECLOSED if the member is not connected, or OC_EVERSION if it does not know FEATURE_CALLS. */
int peers_check_calls(const struct peers *p, uint64_t id);
/* Dropped if peers_check_calls fails, or if it would hold up votes and heartbeats. */
void peers_send_call(struct peers *p, uint64_t id, const struct frame_call *call);
/* Does what is due now or very soon. Call it before the loop sleeps, which may last until peers_deadline_ms. */
void peers_tick(struct peers *p, uint64_t now_ms);
uint64_t peers_deadline_ms(const struct peers *p);

void peers_set_status_report(struct peers *p, const struct msg_status_report *report);
/* Gets a member's newest self record and its age. Returns false if the member has sent none. */
bool peers_get_status_report(const struct peers *p, uint64_t id, uint64_t now_ms, struct msg_status_report *ret_report,
                             uint64_t *ret_age_ms);
/* Returns the version in a member's last hello, or "" if it was never connected. Works for this node, too. Borrowed. */
const char *peers_version(const struct peers *p, uint64_t id);
/* Returns why a member refuses connections, or connections with TLS, or "". Borrowed. */
const char *peers_refusal(const struct peers *p, uint64_t id);
/* Returns the level in a member's last hello, or 0 if it was never connected. Works for this node, too. */
unsigned peers_announced_level(const struct peers *p, uint64_t id);
/* Returns when something last arrived from a member; 0: never. */
uint64_t peers_contact_ms(const struct peers *p, uint64_t id);
/* Whether both connections to a member are up. */
bool peers_is_connected(const struct peers *p, uint64_t id);
/* Whether another conductor keeps a log connection to this server. It does so if this server is one of its members. */
bool peers_is_dialed(const struct peers *p);
uint64_t peers_queued_bytes(const struct peers *p, uint64_t id);
/* Inside `receive`: gets the sender's cluster id, with its key. Returns false if it has sent none. */
bool peers_get_sender_cluster(const struct peers *p, uint8_t ret_cluster_id[CLUSTER_ID_BYTES]);
/* If at least half of the other members refuse this server, returns the reason of one. Else NULL. Borrowed. */
const char *peers_exclusion_reason(const struct peers *p);
/* Whether a server of another cluster has just dialed this one as its member. */
bool peers_is_dialed_by_other_cluster(const struct peers *p, uint64_t now_ms);
/* Whether some of these servers are in another cluster. That happens when an operator forces a new cluster of one
 * member (conductorctl force-new-cluster), and the other members come back. */
enum other_cluster peers_other_cluster(const struct peers *p, uint64_t now_ms);

/* ---- asking an address which server uses it ---- */

struct peer_probe;
/* Gets rc 0 and the server's hello, or a negative code and a text that is worded like a Go dial error. Never called
 * from inside peer_probe_start. */
typedef void (*peer_probe_fn)(void *ctx, int rc, const struct frame_hello *hello, const char *text);
/* Retries refused connections for 1.5 s, because the conductor may still be starting. NULL: out of memory. */
struct peer_probe *peer_probe_start(struct peers *p, const char *host_port, uint64_t timeout_ms, peer_probe_fn done,
                                    void *ctx);
void peer_probe_cancel(struct peer_probe *probe); /* accepts NULL; no callback follows */

#endif
