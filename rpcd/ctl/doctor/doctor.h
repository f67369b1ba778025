/* The checks of conductorctl doctor that need the answers of other conductors. They are pure; doctor.c makes the calls.
 * The checks of one status are in rpcd/findings/. */
#ifndef OC_RPCD_CTL_DOCTOR_DOCTOR_H
#define OC_RPCD_CTL_DOCTOR_DOCTOR_H

#include "rpcd/ctl/call.h"
#include "rpcd/findings/findings.h"

/* Checks another conductor by its own status, and whether it is in this node's cluster. */
void doctor_check_peer(struct doctor_report *r, const struct conductor_status *status, const char *url,
                       const struct conductor_status *peer);

/* What one member has answered to conductor_settings. */
struct doctor_settings {
    const char *name;
    cJSON *answer;     /* NULL: there is none */
    char problem[256]; /* why not */
    enum reason_code reason;
};

/* Names the settings and the token secrets in which the members differ, and those that have not answered. */
void doctor_check_settings(struct doctor_report *r, const struct doctor_settings *members, unsigned count);

int doctor_exit_code(enum doctor_severity worst);

#endif
