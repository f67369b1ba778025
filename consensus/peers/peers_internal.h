/* The structures and functions that only the files of consensus/peers/ share. */
#ifndef OC_CONSENSUS_PEERS_PEERS_INTERNAL_H
#define OC_CONSENSUS_PEERS_PEERS_INTERNAL_H

#include "consensus/peers/link_estimate.h"
#include "consensus/peers/peers.h"
#include "consensus/tls/tls_stream.h"
#include "shared/base/time_limits.h"

#define HELLO_TIMEOUT_MS 2000
#define REPORT_PERIOD_MS LIMIT_REPORT_INTERVAL_MS
#define REPORT_REPEAT_MS LIMIT_REPORT_REPEAT_MS
#define TLS_READ_BYTES ((size_t)128 << 10)

struct conn;
/* The `up` callback runs when the hellos have been exchanged. The `down` callback runs after the connection has been
 * closed, and `refusal` is the reason if the connection was refused, or NULL otherwise. */
typedef void (*conn_up_fn)(struct conn *c);
typedef void (*conn_down_fn)(struct conn *c, int rc, const char *refusal);

struct conn {
    struct peers *peers;
    struct conn *next;
    uv_tcp_t tcp;
    uv_connect_t connect;
    struct frame_ip ip;                                 /* The peer's IP address. */
    char address[64];                                   /* The peer's address as text, for log messages. */
    struct tls_stream *tls;                             /* The TLS state, or NULL if TLS is unused or not started. */
    struct unencrypted *unencrypted, *last_unencrypted; /* The queue of messages that are waiting for encryption. */
    size_t unencrypted_bytes;
    bool is_encrypting; /* Encryption is in progress, or is waiting for the socket to drain. */
    struct frame_receiver *receiver;
    struct frame_hello hello; /* The hello that the peer sent. */
    enum frame_purpose purpose;
    struct peer *dialed_peer; /* The dialed member, or NULL for an accepted connection or PURPOSE_PROBE. */
    bool dialed, is_closed;
    bool uses_tls;     /* The connection was dialed with TLS. */
    bool has_tcp;      /* The TCP connect has succeeded. */
    bool is_connected; /* On a dialed connection, the TCP connect and any TLS handshake are complete. */
    bool has_begun;    /* The first bytes have arrived on an accepted connection. */
    bool is_proven;    /* The peer of an accepted connection has proven to be the member that its hello names. */
    bool is_up;        /* The hellos have been exchanged. */
    uint64_t opened_ms, received_ms, progress_ms;
    conn_up_fn up;
    conn_down_fn down;
    void *owner;
    /* The snapshot that is being sent in chunks, or NULL, and the progress of sending it. */
    struct snapshot *snapshot;
    struct frame_cursor snapshot_at;
    unsigned chunks_in_flight;
    bool is_pumping;
    uint64_t queued_term; /* The term of the last queued entry or snapshot, or 0 once that term is known to be over. */
    /* Only distant_links.c writes this, on a dialed log connection. */
    struct {
        struct tcp_sample last_sample;
        bool is_distant;                            /* BBR has been requested. */
        char host_congestion[CONGESTION_NAME_SIZE]; /* The congestion control that was in use before. */
        uint64_t keep_window_ms;                    /* When the next FRAME_KEEP_WINDOW is due. */
    } link;
};

enum dial_state { DIAL_WAIT, DIAL_LOOKUP, DIAL_HELLO, DIAL_UP };

struct dialer {
    struct peer *peer;
    enum frame_purpose purpose;
    enum dial_state state;
    uint64_t deadline_ms; /* When to dial in DIAL_WAIT, or when to time out in DIAL_HELLO. */
    /* The control connection to the member has just broken. If the next dial fails too, the member's process is
     * reported as exited. */
    bool is_suspect;
    uint64_t backoff_ms;
    unsigned attempt;
    uint64_t nonce; /* The process_nonce in the member's last hello. A new value shows that the member restarted. */
    struct name_lookup *lookup;
    struct conn *pending; /* The connection of the dial in DIAL_HELLO. */
    /* The connection that carries messages, or NULL. Outside DIAL_UP, it is the one that dialer_renew is replacing. */
    struct conn *established;
    struct sockaddr_storage addr; /* The member's last resolved or working address. */
    bool addr_known;              /* The next dial needs no DNS lookup. */
    /* An alternative address to dial instead of `addr` (address_hints.c), or AF_UNSPEC for none. */
    struct sockaddr_storage hint;
    int last_rc;
};

/* Counts the TLS handshakes in the current rate-limit period, either for one member's host or for all other hosts
 * together. */
struct handshake_budget {
    uint64_t period;
    unsigned count;
};

struct peer {
    struct peer *next;
    struct peers *peers;
    uint64_t id;
    bool is_plain;                      /* The next dial uses plaintext. */
    struct handshake_budget handshakes; /* The recent TLS handshakes from the member's host, for rate limiting. */
    char name[SERVER_ID_SIZE];
    char host_port[SERVER_ADDR_SIZE];
    /* The address challenge that this server sends to the member's address, and that the member must echo. */
    struct frame_challenge challenge;
    struct frame_challenge their_challenge; /* The member's last address challenge, which this server echoes. */
    struct dialer control, log;
    struct link_estimate link;
    struct frame_report report;
    uint64_t report_ms, received_ms;
    char version[VERSION_SIZE]; /* The version in the member's last hello on a dialed connection. */
    uint32_t proposal_level;    /* The feature level in the member's last hello, or 0 if it was never connected. */
    uint32_t features;          /* The feature bits in that hello. */
    bool timeout_warned;
    bool refuses_us;         /* The member refused this server's last dial, or is in another cluster. */
    char refusal[TEXT_SIZE]; /* The last refusal reason that was logged. */
};

struct address_hint {
    char host_port[SERVER_ADDR_SIZE];
    struct frame_ip ip;
    uint64_t received_ms;
};

struct peers {
    uv_loop_t *loop;
    uv_tcp_t listener;
    /* A connection could not be accepted for lack of memory. libuv reports no further connections until that one is
     * accepted. */
    bool has_unaccepted;
    struct peers_events events;
    struct certificates *certificates; /* This server's certificates, or NULL if TLS is off. */
    const struct member_list *listed;  /* The initial and optional members (borrowed), or NULL. */
    bool allows_plain;                 /* Plaintext connections are allowed although TLS is on. */
    uint64_t tls_refused_total;
    struct handshake_budget handshakes; /* The recent TLS handshakes from all hosts that run no member. */
    uint8_t tls_bytes[TLS_READ_BYTES];  /* The read buffer for ciphertext, which all connections share. */
    struct frame_hello self;
    /* The full cluster ID, including its secret half. It is set even while this server's hello (`self`) omits it. */
    uint8_t cluster_id[CLUSTER_ID_BYTES];
    struct membership membership;
    bool is_uncommitted; /* `membership` is not known to be committed. */
    struct peer *list;
    struct conn *conns;
    size_t buffered_max_bytes; /* The memory limit for all partially received payloads together. */
    uint64_t refusal_logged_ms;
    bool has_joined; /* This server has appeared in a configuration. */
    struct frame_report report;
    /* When this server's status report was last set, is next due, and was last due. */
    uint64_t report_ms, next_report_ms, last_report_due_ms;
    uint64_t link_sample_ms;   /* When the links were last measured. */
    uint64_t other_cluster_ms; /* When a peer's hello last showed another cluster, or 0 if none has. */
    bool is_other_cluster_newer;
    /* When a server of another cluster last opened a log connection to this one, or 0 if none has. */
    uint64_t dialed_by_other_cluster_ms;
    uint64_t sought_ms; /* When another, forced cluster with blocks last probed this server, or 0 if none has. */
    /* While the callback events.receive runs, the connection on which its message arrived. Otherwise NULL. */
    const struct conn *sender;
    struct address_hint hints[2 * CLUSTER_SERVERS_MAX];
};

struct peer *peers_find(const struct peers *p, uint64_t id);

/* ---- connection.c ---- */
struct conn *conn_new(struct peers *p, bool dialed); /* Returns NULL if out of memory. */
/* Sends the hello on a dialed connection that has just been established. */
void conn_start_hello(struct conn *c);
/* Processes n new bytes in the frame receiver's buffer. After a negative code, the caller must end the connection. */
int conn_process_bytes(struct conn *c, size_t n);
/* Closes a connection that failed or that the peer closed, and calls its `down` callback. */
void conn_end(struct conn *c, int rc);
/* Closes a dialed connection that either side has refused, and passes the reason to its `down` callback. */
void conn_fail(struct conn *c, const char *reason);
/* Closes a connection without calling its `down` callback. Data that the socket has already accepted is still sent. */
void conn_close(struct conn *c);
void conn_send_small(struct conn *c, const struct frame_out *out);
/* Checks a hello against the configuration. Returns false, with the reason in text, if the server must be refused. */
bool conn_check_hello(const struct peers *p, const struct frame_hello *h, char *text, size_t text_size);
/* Returns whether a refusal may be logged now. The messages are rate-limited, because a refused conductor keeps
 * retrying. */
bool conn_may_log_refusal(const struct conn *c);

/* ---- other_clusters.c ---- */
/* Returns whether the sender of the hello and this server both announce a cluster, but not the same. */
bool peers_is_other_cluster(const struct peers *p, const struct frame_hello *h);
/* Notes what the hello that has just arrived on `c` shows about another cluster. */
void conn_note_cluster(const struct conn *c);

/* ---- address_challenge.c ---- */
/* Generates the address challenge for a member. Returns false if no random numbers are available. */
bool peer_make_challenge(struct peer *peer);
/* On a dialed connection, echoes every address challenge that has arrived from a peer claiming to be the dialed member.
 * This server cannot always tell which of them is genuine, and the member ignores the wrong ones. */
void conn_echo_challenges(struct conn *c);
/* Echoes a newly received address challenge on each connection that this server has dialed to the member, and that is
 * still waiting for the member's hello. */
void peer_echo_challenge(const struct peer *peer, const struct frame_challenge *challenge);
/* Returns whether an accepted connection claims a member's ID and has not proven that claim yet. */
bool conn_must_prove(const struct conn *c);
bool conn_check_proof(struct conn *c, const struct frame_challenge *challenge);
/* Returns whether an accepted connection comes from a server that has neither proven that it is a member nor sent the
 * cluster key, which is the secret half of the cluster ID. */
bool conn_is_non_member(const struct conn *c);
/* Handles a frame of the given kind from a non-member. Calls events.added_elsewhere if the frame shows that its sender
 * leads another cluster, which lists this server as a member. */
void conn_check_added_elsewhere(const struct conn *c, unsigned kind);
/* Closes the accepted connections whose peer has become a member without having answered an address challenge. Call it
 * after the configuration has changed. Those peers will redial and answer one. */
void peers_close_unproven(struct peers *p);

/* ---- encryption.c ---- */
/* Starts the TLS handshake. Returns 0 or a negative error code. */
int conn_start_tls(struct conn *c);
/* Detects from the first n bytes of an accepted connection whether it uses TLS, and processes those bytes, which are in
 * the frame receiver's buffer. Returns the same codes as conn_process_bytes. */
int conn_choose_tls(struct conn *c, const uint8_t *at, size_t n);
/* Decrypts and processes n new bytes in peers.tls_bytes. Returns the same codes as conn_process_bytes. */
int conn_process_encrypted(struct conn *c, size_t n);
/* Returns whether a dialed connection failed during the TLS handshake, and may be retried in plaintext. */
bool conn_may_retry_in_plaintext(const struct conn *c);
/* Replaces the plaintext connections to a member. Call it when that member has shown that TLS works. */
void peer_return_to_tls(struct peer *peer);

/* ---- certificate_checks.c ---- */
/* Checks that the peer's certificate is for the server that its hello names. If not, returns false with the reason in
 * `text`. */
bool conn_check_certificate(const struct conn *c, char *text, size_t text_size);
/* Ends each connection whose certificate is no longer valid for the server that its hello names. */
void peers_close_misnamed(struct peers *p);

/* ---- encrypted_writes.c ---- */
/* Queues `head` and `payload` on a TLS connection, to be encrypted and sent. conn_write calls it, and describes the
 * parameters. */
void conn_write_encrypted(struct conn *c, const void *head, size_t head_len, const void *payload, size_t payload_len,
                          void (*release)(void *arg), void *arg);
/* Sends pending TLS protocol messages, such as those of the handshake. */
void conn_flush_encrypted(struct conn *c);
/* Releases the queued messages that have not been encrypted yet. */
void conn_drop_unencrypted(struct conn *c);

/* ---- connection_limits.c ---- */
/* Returns whether the host at this address may start a TLS handshake now, and counts the attempt. Handshakes are
 * rate-limited, because each costs far more CPU time than refusing the connection. Each member's host has its own
 * budget, and all other hosts share one. */
bool peers_allow_handshake(struct peers *p, const struct sockaddr *from, uint64_t now_ms);
/* Limits the number of accepted connections in the class of `c`, such as non-members or one member's connections. If
 * the class is over its limit, closes the other connection in it that has been idle longest. Call it whenever the class
 * of `c` may have changed: after the accept, the TLS handshake, the hello, and the answer to the address challenge. */
void conn_enforce_limit(struct conn *c);
/* Enforces the memory limit for partially received payloads. Returns 0, or OC_EFULL if the caller must close this
 * connection. */
int conn_limit_buffered(const struct conn *c);
/* Closes the accepted connections that have not completed their hello in time, or have been idle for too long. */
void peers_close_idle(struct peers *p, uint64_t now_ms);

/* ---- send_queue.c ---- */
/* Returns whether a message carries an entry or snapshot, and therefore belongs on the log connection. */
bool conn_is_log_msg(const struct wire_msg *msg);
void conn_send_msg(struct conn *c, const struct wire_msg *msg);
void conn_send_block(struct conn *c, uint64_t number, struct entry *e);
void conn_forget_snapshot(struct conn *c);

/* ---- socket_io.c ---- */
/* Accepts the connection that libuv has reported. */
void peers_accept(struct peers *p);
/* Dials an address. With is_plain, the connection uses plaintext even if TLS is on. Returns NULL, with the error in
 * *ret_rc, if the dial fails immediately. */
struct conn *conn_dial(struct peers *p, const struct sockaddr *addr, bool is_plain, enum frame_purpose purpose,
                       conn_up_fn up, conn_down_fn down, void *owner, int *ret_rc);
/* Sends `head`, which is copied, followed by `payload`, which must stay valid until release(arg) is called. `release`
 * is called exactly once, even on failure, and may be NULL. */
void conn_write(struct conn *c, const void *head, size_t head_len, const void *payload, size_t payload_len,
                void (*release)(void *arg), void *arg);
size_t conn_queued_bytes(const struct conn *c);

/* ---- name_lookup.c ---- */
/* Receives a lookup's result. `addr` is NULL if rc is not 0, and `count` is the number of addresses that the name
 * has. */
typedef void (*name_lookup_fn)(void *ctx, int rc, const struct sockaddr *addr, unsigned count);
/* Resolves a host name. `attempt` selects one of the name's addresses, round-robin. Returns a handle for
 * name_lookup_cancel, or NULL if `done` has already been called. */
struct name_lookup *name_lookup_start(uv_loop_t *loop, const char *host, uint16_t port, unsigned attempt,
                                      name_lookup_fn done, void *ctx);
void name_lookup_cancel(struct name_lookup *l); /* Cancels a lookup, which may be NULL, without calling its callback. */

/* ---- address_hints.c ---- */
/* How long a dial waits for the TCP connect if there is another address to try. */
#define HINT_CONNECT_TIMEOUT_MS 500
struct frame_ip hint_ip_of(const struct sockaddr *addr);
/* Remembers the source IP address of an accepted connection as a hint, which is an address to dial if the caller cannot
 * be reached by its host name. Does nothing unless the caller uses TLS or knows the cluster key, or this server has no
 * cluster yet. */
void hint_note_caller(const struct conn *c);
void hint_put_reached(const struct peers *p, struct frame_report *report);
void hint_note_reached(struct peers *p, const struct frame_report *report, uint64_t now_ms);
/* Finds an IP address other than `tried` at which host_port has recently been seen. Returns false if there is none. */
bool hint_find(const struct peers *p, const char *host_port, const struct sockaddr_storage *tried, uint64_t now_ms,
               struct sockaddr_storage *ret_addr);

/* ---- dial.c ---- */
void dialer_close(struct dialer *d);
/* Skips the backoff before the next dial. If is_suspect is true and that dial fails, the peer is reported as exited. */
void dialer_retry_now(struct dialer *d, bool is_suspect);
/* Redials, without reporting the peer as exited. If keeps_established is true, the established connection carries
 * messages until the new one is established or refused. */
void dialer_renew(struct dialer *d, bool keeps_established);
void dialer_tick(struct dialer *d, uint64_t now_ms);
uint64_t dialer_deadline_ms(const struct dialer *d);

#endif
