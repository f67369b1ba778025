/* The protocol between conductors. A frame is a header and at most one payload, with checksums, little-endian. Each
 * kind limits the size of its payload. Frames with an unknown kind, a value out of range, or an unused field that is
 * set are refused. Pure.
 *
 * A snapshot is sent part by part, and each part in chunks {a: snapshot index, b: bytes sent before, c: part, d: bytes
 * of the part}. A chunk's payload checksum includes the part's chunks before it, so the last one is the part's
 * checksum.
 *
 * docs/formats.md says what may change between releases. HELLO and RECORD may grow at their end, and a receiver ignores
 * what it does not know. It reads an unknown reason for not being ready as READY_UNKNOWN.
 *
 *   0 magic u32 | 4 version u8 | 5 kind u8 | 6 flags u8 | 7 library message version u8
 *   8 payload bytes u32 | 12 payload crc u32 | 16 term u64 | 24 a | 32 b | 40 c | 48 d (u64 each)
 *  56 e u32 | 60 f u16 | 62 entry type u8 | 63 zero u8 | 64 zero u32 | 68 header crc u32 */
#ifndef OC_CONSENSUS_PEERS_FRAME_H
#define OC_CONSENSUS_PEERS_FRAME_H

#include "consensus/entries/identity.h"
#include "consensus/raft/driver.h"
#include "shared/proto/forwarded_calls.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define FRAME_HEADER_BYTES 72
#define FRAME_MAGIC 0x3157434fu /* "OCW1" */
#define FRAME_VERSION 1
#define FRAME_CHUNK_BYTES ((size_t)256 << 10)   /* the largest chunk of a snapshot */
#define FRAME_SMALL_MAX_BYTES ((size_t)8 << 10) /* the largest payload that is neither an entry nor a chunk */

/* Kinds 1 to 6 are those of enum wire_kind. */
enum frame_kind {
    FRAME_SNAPSHOT = WIRE_INSTALL_SNAPSHOT, /* announces a snapshot; chunks follow */
    FRAME_CHUNK = 16,
    FRAME_HELLO,
    FRAME_REFUSE,
    FRAME_STATUS_REPORT,
    FRAME_PROGRESS,      /* the sender is still receiving a payload from the other side */
    FRAME_PROOF,         /* the token that the other side sent to this server's address */
    FRAME_BLOCK_REQUEST, /* level 3: asks for a kept block {a: number}; the payload is its hash */
    FRAME_BLOCK, /* level 3: the answer {a: number}; the payload is its entry, or empty if the sender lacks it */
    FRAME_CALL,  /* FEATURE_CALLS: {a: id, b: offset, c: total, e: step, f: failure}; see struct frame_call */
};

/* What a server can do whatever the cluster's level. Unknown bits are ignored. */
enum frame_feature { FEATURE_CALLS = 1 };

/* The steps of a call that is passed on (consensus/calls/calls.h). The caller sends those up to CLOSE. */
enum call_step {
    CALL_STEP_OPEN = 1,
    CALL_STEP_ASK,
    CALL_STEP_POLL,
    CALL_STEP_MORE,
    CALL_STEP_CLOSE,
    CALL_STEP_READY,
    CALL_STEP_WORKING,
    CALL_STEP_PIECE,
    CALL_STEP_FAILED,
};

enum call_failure { CALL_FAILURE_NONE, CALL_FAILURE_BUSY, CALL_FAILURE_NO_RPCD, CALL_FAILURE_LOST };

struct frame_call {
    enum call_step step;
    enum call_failure failure; /* FAILED */
    uint64_t id;               /* chosen by the caller */
    uint64_t offset;           /* MORE, PIECE: in the answer */
    uint64_t total;            /* WORKING, PIECE: bytes of the answer; 0: there is none yet */
    const uint8_t *bytes;      /* ASK, PIECE. Borrowed: from a receiver, until it gets more bytes */
    size_t len;
};

/* 128 random bits. All zero: no token. */
struct frame_challenge {
    uint64_t half[2];
};

/* What a connection is for: urgent messages, entries and snapshots, or only asking an address which server uses it. */
enum frame_purpose { PURPOSE_CONTROL = 1, PURPOSE_LOG, PURPOSE_PROBE };

/* What a server tells those that look for a cluster (see consensus/formation/). All zero from an older version. */
struct frame_formation {
    uint64_t list_id;    /* a checksum of its --raft.initial-members; 0: it has none */
    uint64_t founder_id; /* the raft id of the server that it wants to form the cluster; 0: nobody */
    uint64_t height;     /* rises with its unsafe head; 0: it has no block */
};

/* IPv4 is written as ::ffff:10.0.0.1. */
struct frame_ip {
    uint8_t bytes[16];
};

/* The first frame in each direction. */
struct frame_hello {
    uint32_t purpose; /* enum frame_purpose */
    uint32_t election_timeout_ms;
    uint64_t raft_id;
    uint64_t process_nonce;    /* random, new with every start of the process */
    uint64_t membership_index; /* of the newest configuration in its log; 0: none */
    uint32_t proposal_level;   /* the highest level that it is willing to use (see level.h); at least 1 */
    uint8_t storage_uuid[STORAGE_UUID_BYTES];
    uint8_t cluster_id[CLUSTER_ID_BYTES]; /* all zero: none yet */
    char name[SERVER_ID_SIZE];
    char address[SERVER_ADDR_SIZE];   /* host:port, as advertised */
    char version[VERSION_SIZE];       /* of its op-conductor, for people */
    struct frame_challenge challenge; /* for the server at the dialed address (see address_challenge.c) */
    struct frame_formation formation;
    uint32_t features; /* enum frame_feature; 0 from an older version */
    bool lacks_proof;  /* not a field: the hello has ended before the token */
};

#define FRAME_LACKS_PROOF_TEXT                                                                                         \
    "runs release 0.1.0-alpha, which cannot share a cluster with later ones: upgrade it, and keep its storage"

/* A member's self record, sent about five times a second. It also shows that a control connection is alive. */
struct frame_report {
    bool valid; /* false: its supervisor has not sent one yet */
    uint32_t age_ms;
    struct msg_status_report report;
    struct {
        uint64_t id; /* 0: unused */
        struct frame_ip ip;
    } reached[CLUSTER_SERVERS_MAX]; /* where it reaches the other members (see address_hints.c) */
};

/* ---- sending ---- */

/* One frame to send. The payload is borrowed from the message or stored in `small`. */
struct frame_out {
    uint8_t header[FRAME_HEADER_BYTES];
    const uint8_t *payload;
    size_t payload_len;
    uint8_t small[FRAME_SMALL_MAX_BYTES];
};

/* Writes a Raft message, of a snapshot only the announcement. Returns 0, or OC_ERANGE if the snapshot is too large. */
int frame_put_msg(struct frame_out *out, const struct wire_msg *msg);

/* How far a snapshot has been sent. Starts as all zero. */
struct frame_cursor {
    unsigned part; /* part_count: everything was sent */
    size_t in_part, total;
    uint32_t crc; /* of the part so far */
};
/* Writes the next chunk, which must exist, and advances the cursor. */
void frame_put_chunk(struct frame_out *out, const struct snapshot *s, struct frame_cursor *at);
void frame_put_hello(struct frame_out *out, const struct frame_hello *hello);
void frame_put_refuse(struct frame_out *out, const char *text);
void frame_put_report(struct frame_out *out, const struct frame_report *report);
void frame_put_progress(struct frame_out *out);
void frame_put_proof(struct frame_out *out, const struct frame_challenge *challenge);
void frame_put_block_request(struct frame_out *out, const struct block_id *block);
void frame_put_block(struct frame_out *out, uint64_t number, struct entry *e); /* e may be NULL */
void frame_put_call(struct frame_out *out, const struct frame_call *call);

/* ---- receiving ---- */

struct frame {
    unsigned kind;       /* enum wire_kind or enum frame_kind */
    struct wire_msg msg; /* kinds 1 to 6; the receiver owns the entry or snapshot */
    union {
        struct frame_hello hello;
        struct frame_report report;
        char text[TEXT_SIZE];             /* of REFUSE */
        struct frame_challenge challenge; /* of PROOF */
        struct block_id block;            /* of WANT. BLOCK has only the number */
        struct frame_call call;
    };
    struct entry *retained; /* of BLOCK, or NULL; the receiver owns it */
};

/* Puts frames together from a byte stream. Payloads go straight to their final buffer. */
struct frame_receiver;
struct frame_receiver *frame_receiver_new(void); /* NULL: out of memory */
void frame_receiver_free(struct frame_receiver *r);
/* Sets which frames may come next. Others are refused by their header, before their payload takes memory. */
enum frame_scope { FRAMES_ALL, FRAMES_HELLO, FRAMES_SMALL };
void frame_receiver_limit(struct frame_receiver *r, enum frame_scope scope);
/* Returns where the next bytes go, and how many fit there: never 0. */
uint8_t *frame_receiver_buffer(struct frame_receiver *r, size_t *ret_capacity);
/* Processes n bytes that were put there. Returns 1 with a frame, 0 if more bytes are needed, or a negative code, after
 * which the stream is unusable. A snapshot becomes one frame, which is complete with its last chunk. */
int frame_receiver_advance(struct frame_receiver *r, size_t n, struct frame *ret_frame);
/* After OC_EVERSION: the protocol version of the other side. */
unsigned frame_receiver_version(const struct frame_receiver *r);
/* The memory that an incomplete entry or snapshot takes. */
size_t frame_receiver_buffered_bytes(const struct frame_receiver *r);

#endif
