/* Shared by the files of this folder. */
#ifndef OC_CONSENSUS_PEERS_PEERS_INTERNAL_H
#define OC_CONSENSUS_PEERS_PEERS_INTERNAL_H

#include "consensus/peers/peers.h"
#include "consensus/tls/tls_stream.h"

#define HELLO_TIMEOUT_MS 2000
#define REPORT_PERIOD_MS LIMIT_REPORT_INTERVAL_MS
#define REPORT_REPEAT_MS LIMIT_REPORT_REPEAT_MS
#define TLS_READ_BYTES ((size_t)128 << 10)

struct conn;
/* `up`: the hellos were exchanged. `down`: the connection ended, or was refused with a text. It is closed already. */
typedef void (*conn_up_fn)(struct conn *c);
typedef void (*conn_down_fn)(struct conn *c, int rc, const char *refusal);

struct conn {
    struct peers *peers;
    struct conn *next;
    uv_tcp_t tcp;
    uv_connect_t connect;
    struct frame_ip ip;                                 /* of the other side */
    char address[64];                                   /* of the other side, for the log */
    struct tls_stream *tls;                             /* NULL: without TLS, or not started yet */
    struct unencrypted *unencrypted, *last_unencrypted; /* what waits to be sent with TLS */
    size_t unencrypted_bytes;
    bool is_encrypting; /* a caller is doing it, or the socket is full */
    struct frame_receiver *receiver;
    struct frame_hello hello; /* of the other side */
    enum frame_purpose purpose;
    struct peer *dialed_peer; /* the member that was dialed; NULL: accepted, or a probe */
    bool dialed, is_closed;
    bool uses_tls;     /* dialed with TLS */
    bool has_tcp;      /* the other side accepted the connection */
    bool is_connected; /* frames can be sent: with TLS, the handshake is done */
    bool has_begun;    /* accepted, and the first bytes have arrived */
    bool is_proven;    /* accepted, and the other side proved to be the member in its hello */
    bool is_up;        /* the hellos were exchanged */
    uint64_t opened_ms, received_ms, progress_ms;
    conn_up_fn up;
    conn_down_fn down;
    void *owner;
    /* The snapshot that is being sent, in chunks. */
    struct snapshot *snapshot;
    struct frame_cursor snapshot_at;
    unsigned chunks_in_flight;
    bool is_pumping;
};

enum dial_state { DIAL_WAIT, DIAL_LOOKUP, DIAL_HELLO, DIAL_UP };

struct dialer {
    struct peer *peer;
    enum frame_purpose purpose;
    enum dial_state state;
    uint64_t deadline_ms; /* in the states WAIT and HELLO */
    bool is_suspect;      /* a control connection broke: if this dial fails, the peer counts as gone */
    uint64_t backoff_ms;
    unsigned attempt;
    uint64_t nonce; /* of the process it reached last */
    struct name_lookup *lookup;
    struct conn *conn;
    struct sockaddr_storage addr; /* of the last dial */
    bool addr_known;              /* the next dial needs no look-up */
    struct sockaddr_storage hint; /* dialed instead of addr; AF_UNSPEC: this dial follows no hint */
    int last_rc;
};

/* The TLS handshakes that one host, or all strangers together, began in the current period. */
struct handshake_budget {
    uint64_t period;
    unsigned count;
};

struct peer {
    struct peer *next;
    struct peers *peers;
    uint64_t id;
    bool is_plain;                      /* dial without TLS next */
    struct handshake_budget handshakes; /* of its host */
    char name[SERVER_ID_SIZE];
    char host_port[SERVER_ADDR_SIZE];
    struct frame_challenge challenge;       /* sent to its address; it has to send this back */
    struct frame_challenge their_challenge; /* the last token that it sent, to be sent back */
    struct dialer control, log;
    struct frame_report report;
    uint64_t report_ms, received_ms;
    char version[VERSION_SIZE]; /* from the last hello at its address, as is proposal_level */
    uint32_t proposal_level;    /* 0: it was never connected */
    bool timeout_warned;
    bool refuses_us;         /* it gave `refusal` as its reason, or is in another cluster */
    char refusal[TEXT_SIZE]; /* the last one logged */
};

struct address_hint {
    char host_port[SERVER_ADDR_SIZE];
    struct frame_ip ip;
    uint64_t received_ms;
};

struct peers {
    uv_loop_t *loop;
    uv_tcp_t listener;
    bool has_unaccepted; /* memory was lacking. libuv reports no further connection until this one is accepted */
    struct peers_events events;
    struct certificates *certificates; /* NULL: no TLS */
    const struct member_list *listed;  /* borrowed; NULL: none */
    bool allows_plain;                 /* connections without TLS as well */
    uint64_t tls_refused_total;
    struct handshake_budget handshakes; /* of hosts where no member is */
    uint8_t tls_bytes[TLS_READ_BYTES];  /* encrypted bytes that have just arrived */
    struct frame_hello self;
    uint8_t cluster_id[CLUSTER_ID_BYTES]; /* with its key, even while `self` does not announce it */
    struct membership membership;
    bool is_uncommitted; /* `membership` is not known to be committed */
    struct peer *list;
    struct conn *conns;
    size_t buffered_max_bytes; /* limit for all payloads that are arriving */
    uint64_t refusal_logged_ms;
    bool has_joined; /* this server has been in a configuration */
    struct frame_report report;
    uint64_t report_ms, next_report_ms, last_report_due_ms; /* when it was set, is due, and was due last */
    uint64_t other_cluster_ms; /* when another cluster of these servers last sent a hello; 0: never */
    bool is_other_cluster_newer;
    uint64_t
        dialed_by_other_cluster_ms; /* when a server of another cluster last dialed this one as its member; 0: never */
    const struct conn *sender;      /* during events.receive */
    struct address_hint hints[2 * CLUSTER_SERVERS_MAX];
};

struct peer *peers_find(const struct peers *p, uint64_t id);

/* ---- connection.c ---- */
struct conn *conn_new(struct peers *p, bool dialed); /* NULL: out of memory */
/* Sends the hello on a dialed connection that has just been established. */
void conn_start_hello(struct conn *c);
/* Processes n new bytes in the receiver's buffer. After a negative code the caller ends the connection. */
int conn_process_bytes(struct conn *c, size_t n);
/* Closes a connection that failed or that the other side closed. Calls `down`. */
void conn_end(struct conn *c, int rc);
/* Closes a dialed connection that was refused, by this side or the other. Calls `down`. */
void conn_fail(struct conn *c, const char *reason);
/* Closes a connection without calling `down`. What was written before still goes out. */
void conn_close(struct conn *c);
void conn_send_small(struct conn *c, const struct frame_out *out);
/* Checks a hello against the configuration. Returns false, with the reason in text, if the server must be refused. */
bool conn_check_hello(const struct peers *p, const struct frame_hello *h, char *text, size_t text_size);
/* Limits how often refusals are logged, because a refused conductor tries again and again. */
bool conn_may_log_refusal(const struct conn *c);

/* ---- address_challenge.c ---- */
/* Returns false when there are no random numbers. */
bool peer_make_challenge(struct peer *peer);
/* Sends back all tokens that came under the dialed member's name. */
void conn_echo_challenges(struct conn *c);
/* Sends back a new token on the dialed connections that still wait for a hello. */
void peer_echo_challenge(const struct peer *peer, const struct frame_challenge *challenge);
/* Whether the connection was accepted under a member's name and still lacks the proof. */
bool conn_must_prove(const struct conn *c);
bool conn_check_proof(struct conn *c, const struct frame_challenge *challenge);
/* Whether the connection was accepted from a server that is not a proven member and does not know the cluster's key. */
bool conn_is_non_member(const struct conn *c);
/* Reports a stranger that leads another cluster with this server as a member. */
void conn_check_added_elsewhere(const struct conn *c, unsigned kind);
/* After a change of the configuration: closes connections that now need a proof. The other side will dial again. */
void peers_close_unproven(struct peers *p);

/* ---- encryption.c ---- */
/* Returns 0 or a negative code. */
int conn_start_tls(struct conn *c);
/* For an accepted connection: takes its first n bytes, in the receiver's buffer, with or without TLS. Returns like
 * conn_process_bytes. */
int conn_choose_tls(struct conn *c, const uint8_t *at, size_t n);
/* Like conn_process_bytes, for n new bytes in the peers' tls_bytes. */
int conn_process_encrypted(struct conn *c, size_t n);
/* Checks that the server in the hello shows its own certificate. Returns false with the reason in text. */
bool conn_check_certificate(const struct conn *c, char *text, size_t text_size);
/* Ends the connections whose certificate is no longer for the server in their hello. */
void peers_close_misnamed(struct peers *p);
/* Whether a dialed connection failed because of TLS, and may be tried again without. */
bool conn_lacks_tls(const struct conn *c);

/* ---- encrypted_writes.c ---- */
/* Like conn_write, with TLS. */
void conn_write_encrypted(struct conn *c, const void *head, size_t head_len, const void *payload, size_t payload_len,
                          void (*release)(void *arg), void *arg);
/* Sends what TLS itself has to say, such as its part of the handshake. */
void conn_flush_encrypted(struct conn *c);
/* Releases what is not sent yet. */
void conn_drop_unencrypted(struct conn *c);

/* ---- connection_limits.c ---- */
/* Whether the server at this address may begin a TLS handshake now. A handshake takes much more time than to refuse it,
 * so strangers get few. */
bool peers_allow_handshake(struct peers *p, const struct sockaddr *from, uint64_t now_ms);
/* Closes another connection if there are too many like this one. Call it after accept, hello and proof. */
void conn_enforce_limit(struct conn *c);
/* Limits the memory for payloads that are arriving. OC_EFULL: the caller has to close this connection. */
int conn_limit_buffered(const struct conn *c);
/* Closes accepted connections that sent no hello or have gone silent. */
void peers_close_idle(struct peers *p, uint64_t now_ms);

/* ---- send_queue.c ---- */
/* Whether a message belongs on the log connection: entries and snapshots do. */
bool conn_is_log_msg(const struct wire_msg *msg);
void conn_send_msg(struct conn *c, const struct wire_msg *msg);
void conn_send_block(struct conn *c, uint64_t number, struct entry *e);
void conn_forget_snapshot(struct conn *c);

/* ---- socket_io.c ---- */
/* Accepts the connection that libuv has reported. */
void peers_accept(struct peers *p);
/* is_plain: without TLS, although there are certificates. NULL: it has failed at once, with *ret_rc. */
struct conn *conn_dial(struct peers *p, const struct sockaddr *addr, bool is_plain, enum frame_purpose purpose,
                       conn_up_fn up, conn_down_fn down, void *owner, int *ret_rc);
/* Sends head, which is copied, and then payload, which must stay valid until release(arg) is called. That happens
 * exactly once, also on failure. release may be NULL. */
void conn_write(struct conn *c, const void *head, size_t head_len, const void *payload, size_t payload_len,
                void (*release)(void *arg), void *arg);
size_t conn_queued_bytes(const struct conn *c);

/* ---- name_lookup.c ---- */
/* `addr` is NULL when rc is not 0. `count`: how many addresses the name has. */
typedef void (*name_lookup_fn)(void *ctx, int rc, const struct sockaddr *addr, unsigned count);
/* `attempt` selects one of the name's addresses. Returns a handle to cancel, or NULL if `done` was called already. */
struct name_lookup *name_lookup_start(uv_loop_t *loop, const char *host, uint16_t port, unsigned attempt,
                                      name_lookup_fn done, void *ctx);
void name_lookup_cancel(struct name_lookup *l); /* accepts NULL; no callback follows */

/* ---- address_hints.c ---- */
/* How long a dial waits for TCP if there is a hint to try instead. */
#define HINT_CONNECT_TIMEOUT_MS 500
struct frame_ip hint_ip_of(const struct sockaddr *addr);
/* Notes where an accepted connection comes from, if its hello can be believed. */
void hint_note_caller(const struct conn *c);
void hint_put_reached(const struct peers *p, struct frame_report *report);
void hint_note_reached(struct peers *p, const struct frame_report *report, uint64_t now_ms);
/* Gets another address than `tried` at which the server may be. Returns false if none is known. */
bool hint_find(const struct peers *p, const char *host_port, const struct sockaddr_storage *tried, uint64_t now_ms,
               struct sockaddr_storage *ret_addr);

/* ---- dial.c ---- */
void dialer_close(struct dialer *d);
/* Ends the wait for the next dial. With is_suspect, the peer counts as gone if that dial fails. */
void dialer_retry_now(struct dialer *d, bool is_suspect);
/* Replaces the connection. This is no sign that the peer is gone. */
void dialer_renew(struct dialer *d);
void dialer_tick(struct dialer *d, uint64_t now_ms);
uint64_t dialer_deadline_ms(const struct dialer *d);

#endif
