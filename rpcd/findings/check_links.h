/* Tells whether the network holds up the Raft log. A slow commit also makes blocks late and heads stale, so the checks
 * for those symptoms ask here before they point at the clients. */
#ifndef OC_RPCD_FINDINGS_CHECK_LINKS_H
#define OC_RPCD_FINDINGS_CHECK_LINKS_H

#include "rpcd/findings/findings.h"
#include "shared/base/manual.h"

#define LINKS_FIX                                                                                                      \
    "check the bandwidth and packet loss between these hosts, and that they have the kernel module tcp_bbr. "          \
    "Otherwise limit the size of blocks, or move the hosts closer together: see " MANUAL_DIR "planning.md"

/* Returns whether commits are slow or fail, and the leader's links to the voters explain that. */
bool links_delay_commits(const struct conductor_status *s);
/* Appends a clause that names those links, each with its round trip and loss. */
void links_describe_delay(const struct conductor_status *s, char ret[DOCTOR_TEXT_SIZE]);

#endif
