/* Builds the table of message specifications from messages.def, and checks the sizes of the bodies. */
#include "shared/proto/proto.h"

/* The abbreviations that messages.def uses. */
#define SUP ROLE_SUPERVISOR
#define CONS ROLE_CONSENSUS
#define HEALTH ROLE_HEALTHD
#define RPC ROLE_RPCD
#define RELAY ROLE_RELAY
#define WORKERS (ROLE_CONSENSUS | ROLE_HEALTHD | ROLE_RPCD | ROLE_RELAY)
#define H PHASE_HANDSHAKE
#define S PHASE_STARTING
#define R PHASE_RUNNING
#define FD_NONE MSG_FD_NONE
#define FD_MUST MSG_FD_MUST
#define FD_MAY MSG_FD_MAY

static const struct msg_spec specs[MSG_COUNT] = {
#define X(name_, from, to, phases_, body, fd, answer_)                                                                 \
    [MSG_##name_] = {.name = #name_,                                                                                   \
                     .from_roles = (from),                                                                             \
                     .to_roles = (to),                                                                                 \
                     .phases = (phases_),                                                                              \
                     .body_bytes = sizeof(struct body),                                                                \
                     .fd_rule = (fd),                                                                                  \
                     .answer = (answer_)},
#include "shared/proto/messages.def"
#undef X
};

#define X(name_, from, to, phases_, body, fd, answer_)                                                                 \
    _Static_assert(sizeof(struct body) > 0 && sizeof(struct body) % 8 == 0, #body ": whole 64-bit words");             \
    _Static_assert(sizeof(struct body) <= MSG_BODY_MAX_BYTES, #body ": too large for a message");
#include "shared/proto/messages.def"
#undef X

const struct msg_spec *msg_spec_get(unsigned type)
{
    if (type == MSG_INVALID || type >= MSG_COUNT)
        return NULL;
    return &specs[type];
}

const char *proc_role_name(enum proc_role role)
{
    switch (role) {
    case ROLE_SUPERVISOR:
        return "supervisor";
    case ROLE_CONSENSUS:
        return "consensus";
    case ROLE_HEALTHD:
        return "healthd";
    case ROLE_RPCD:
        return "rpcd";
    case ROLE_RELAY:
        return "relay";
    }
    return "unknown";
}
