/* The checks of `conductorctl doctor` that compare several conductors. The checks are pure, and doctor.c makes the RPC
 * calls for them. The checks of a single status are in rpcd/findings/. */
#ifndef OC_RPCD_CONDUCTORCTL_DOCTOR_DOCTOR_H
#define OC_RPCD_CONDUCTORCTL_DOCTOR_DOCTOR_H

#include "rpcd/conductorctl/call.h"
#include "rpcd/conductorctl/terminal.h"
#include "rpcd/findings/findings.h"

#include <stdio.h>

/* Adds the findings for another conductor's status, `peer`, including whether that conductor is in the same cluster as
 * the one that returned `status`. */
void doctor_check_peer(struct doctor_report *r, const struct conductor_status *status, const char *url,
                       const struct conductor_status *peer);

/* One member's response to conductor_settings. */
struct doctor_settings {
    bool is_replica;
    const char *name;
    cJSON *answer;     /* The result, or NULL if the member did not answer or was not asked. */
    char problem[256]; /* The reason why `answer` is NULL. */
    enum reason_code reason;
};

/* Adds findings for the settings and JWT secrets that differ between members, and for the members that did not
 * answer. */
void doctor_check_settings(struct doctor_report *r, const struct doctor_settings *members, unsigned count);

/* Prints the findings as text, beginning with the one to fix first. Advice has its own label here, although its
 * severity in JSON is "ok". */
void doctor_print_report(FILE *out, struct terminal t, const struct doctor_report *r);
int doctor_exit_code(enum doctor_severity worst);

#endif
