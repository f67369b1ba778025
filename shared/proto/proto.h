/* Roles, phases and the table of messages. */
#ifndef OC_SHARED_PROTO_PROTO_H
#define OC_SHARED_PROTO_PROTO_H

#include "shared/proto/forwarded_calls.h"
#include "shared/proto/message_bodies.h"
#include "shared/proto/recovery.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Bits, so that a row of messages.def can name several. */
enum proc_role {
    ROLE_SUPERVISOR = 1,
    ROLE_CONSENSUS = 2,
    ROLE_HEALTHD = 4,
    ROLE_RPCD = 8,
    ROLE_RELAY = 16,
};
/* "supervisor", "consensus", "healthd", "rpcd", "relay". */
const char *proc_role_name(enum proc_role role);

enum msg_phase { PHASE_HANDSHAKE = 1, PHASE_STARTING = 2, PHASE_RUNNING = 4 };

enum msg_type {
    MSG_INVALID = 0,
#define X(name, from, to, phases, body, fd, answer) MSG_##name,
#include "shared/proto/messages.def"
#undef X
    MSG_COUNT
};

enum msg_fd_rule { MSG_FD_NONE, MSG_FD_MUST, MSG_FD_MAY };

struct msg_spec {
    const char *name;
    unsigned from_roles;
    unsigned to_roles;
    unsigned phases;
    enum msg_fd_rule fd_rule;
    size_t body_bytes;
    enum msg_type answer; /* MSG_INVALID: none */
};

/* Returns NULL for an unknown type. */
const struct msg_spec *msg_spec_get(unsigned type);

/* Precedes each body. Both processes are on the same machine, so the byte order is native. */
struct msg_header {
    uint32_t body_bytes;
    uint32_t type;
    uint64_t request_id;
    uint32_t incarnation;
    uint32_t reserved;
};
_Static_assert(sizeof(struct msg_header) == 24, "header layout");

/* The kernel's limit for a SEQPACKET message is about 208 KiB. */
#define MSG_BODY_MAX_BYTES 16384

#endif
