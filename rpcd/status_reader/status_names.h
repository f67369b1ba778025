/* The JSON names of the enumerated values in conductor_status, for both the encoder and the decoder. The names are
 * public, so some differ from the C identifiers. */
#ifndef OC_RPCD_STATUS_READER_STATUS_NAMES_H
#define OC_RPCD_STATUS_READER_STATUS_NAMES_H

#include <stdint.h>

enum status_enum {
    NAMES_OF_ROLE,            /* The names of enum raft_role. */
    NAMES_OF_READINESS,       /* The names of enum ready_reason. */
    NAMES_OF_WAIT,            /* The names of enum wait_reason. */
    NAMES_OF_HEALTH,          /* The names of enum health_reason. */
    NAMES_OF_ELIGIBILITY,     /* The names of enum eligibility. */
    NAMES_OF_ENDPOINT,        /* The names of enum l1_endpoint. */
    NAMES_OF_CLIENT_FAULT,    /* The names of enum client_fault. */
    NAMES_OF_ENGINE,          /* The names of enum engine_state. */
    NAMES_OF_TXPOOL,          /* The names of enum txpool_state. */
    NAMES_OF_RECOVERY,        /* The names of enum recovery_state. */
    NAMES_OF_GOSSIP,          /* The names of enum gossip_state. */
    NAMES_OF_ATTEMPT,         /* The names of enum attempt_result. */
    NAMES_OF_SHADOW_MODE,     /* The names of enum shadow_mode. */
    NAMES_OF_GO_STATE,        /* The names of enum go_state. */
    NAMES_OF_VETO,            /* The names of enum start_veto. */
    NAMES_OF_FORK_READINESS,  /* The names of enum fork_readiness. */
    NAMES_OF_MEMBER_FAULT,    /* The names of enum member_fault. */
    NAMES_OF_LIFECYCLE,       /* The names of enum lifecycle_state. */
    NAMES_OF_POSTING,         /* The names of enum posting_state. */
    NAMES_OF_BATCHER_REASON,  /* The names of enum batcher_reason. */
    NAMES_OF_BATCHER_FITNESS, /* The names of enum batcher_fitness. */
    NAMES_OF_BATCHER_PROCESS, /* The names of enum batcher_state. */
    NAMES_OF_BATCHER_REFUSAL, /* The names of enum batcher_refusal. */
    NAMES_OF_UNMANAGED,       /* The names of enum unmanaged_state. */
    NAMES_OF_FUNDS,           /* The names of enum batcher_funds. */
};

/* Returns the JSON name of an enum value, or "unknown" if the value has none. */
const char *status_name_of(enum status_enum type, uint64_t value);
unsigned status_value_of(enum status_enum type, const char *name, unsigned fallback);

#endif
