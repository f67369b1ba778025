/* The protocol between the processes of a conductor: roles, phases, message types and the message header. */
#ifndef OC_SHARED_PROTO_PROTO_H
#define OC_SHARED_PROTO_PROTO_H

#include "shared/proto/forwarded_calls.h"
#include "shared/proto/messages_rpcd_consensus.h"
#include "shared/proto/messages_supervisor_consensus.h"
#include "shared/proto/messages_supervisor_healthd.h"
#include "shared/proto/messages_supervisor_rpcd.h"
#include "shared/proto/messages_supervisor_workers.h"
#include "shared/proto/recovery.h"
#include "shared/proto/status_report.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The roles are bits, so that a row of messages.def can name several. */
enum proc_role {
    ROLE_SUPERVISOR = 1,
    ROLE_CONSENSUS = 2,
    ROLE_HEALTHD = 4,
    ROLE_RPCD = 8,
    ROLE_RELAY = 16,
};
/* Returns "supervisor", "consensus", "healthd", "rpcd" or "relay". */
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
    enum msg_type answer; /* The type of the answer, or MSG_INVALID if there is none. */
};

/* Returns the row of messages.def for a message type, or NULL if the type is unknown. */
const struct msg_spec *msg_spec_get(unsigned type);

/* The header that precedes each body. Both processes run on the same machine, so the byte order is native. */
struct msg_header {
    uint32_t body_bytes;
    uint32_t type;
    uint64_t request_id;
    uint32_t incarnation;
    uint32_t reserved;
};
_Static_assert(sizeof(struct msg_header) == 24, "header layout");

/* The largest body, which is well below the kernel's limit of about 208 KiB for a SEQPACKET message. */
#define MSG_BODY_MAX_BYTES 16384

#endif
