/* The bodies of the messages between the supervisor and any worker: handshake, pings, shared resources and shutdown. */
#ifndef OC_SHARED_PROTO_MESSAGES_SUPERVISOR_WORKERS_H
#define OC_SHARED_PROTO_MESSAGES_SUPERVISOR_WORKERS_H

#include "shared/proto/messages_common.h"

#include <stdint.h>

struct msg_hello {
    char build_id[BUILD_ID_SIZE];
    uint32_t role;
    uint32_t incarnation;
};

struct msg_start {
    uint32_t log_level;
    uint32_t reserved;
};

struct msg_ping {
    uint64_t sequence;
};

/* Asks a worker to shut down. This is unrelated to the operator's drain command. */
struct msg_drain {
    uint64_t deadline_mono_ns;
};

/* Announces that a channel to another worker was opened or has ended. `role` and `incarnation` identify that worker. */
struct msg_peer {
    uint32_t role;
    uint32_t incarnation;
    /* The channel's serial number, with which a late report about an earlier channel can be recognized. */
    uint64_t serial;
};

struct msg_peer_state {
    uint64_t serial;
    uint64_t is_open;
};

struct msg_page {
    uint32_t owner_role;
    uint32_t incarnation;
};

enum listener_kind { LISTENER_RPC = 1, LISTENER_METRICS, LISTENER_ADMIN, LISTENER_FLASHBLOCKS };
struct msg_listener {
    uint32_t kind;
    uint32_t port; /* The bound port, or 0 for a Unix socket. */
};

/* The result of an operator's request or of a settings change: 0 or an error code, and a message. */
struct msg_admin_result {
    int32_t rc;
    uint32_t reserved;
    char text[TEXT_SIZE];
};

#endif
