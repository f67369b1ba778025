/* The JSON names of the enumerated values in conductor_status, for both the encoder and the decoder. */
#ifndef OC_RPCD_REPORT_STATUS_NAMES_H
#define OC_RPCD_REPORT_STATUS_NAMES_H

#include <stdint.h>

enum status_enum {
    NAMES_OF_ROLE,         /* enum raft_role */
    NAMES_OF_READINESS,    /* enum ready_reason */
    NAMES_OF_WAIT,         /* enum wait_reason */
    NAMES_OF_HEALTH,       /* enum health_reason */
    NAMES_OF_ELIGIBILITY,  /* enum ability */
    NAMES_OF_ENDPOINT,     /* enum l1_endpoint */
    NAMES_OF_CLIENT_FAULT, /* enum client_fault */
    NAMES_OF_ENGINE,       /* enum engine_state */
    NAMES_OF_RECOVERY,     /* enum recovery_state */
    NAMES_OF_GOSSIP,       /* enum gossip_state */
    NAMES_OF_LIFECYCLE,    /* enum lifecycle_state */
};

/* Returns "unknown" for a value that has no name. */
const char *status_name_of(enum status_enum type, uint64_t value);
unsigned status_value_of(enum status_enum type, const char *name, unsigned fallback);

#endif
