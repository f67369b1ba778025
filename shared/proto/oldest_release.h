/* The oldest release that can share a cluster with this one, and whose status conductorctl can judge. Older releases
 * omit fields that failover and the commands' guards depend on. Their storage still opens. */
#ifndef OC_SHARED_PROTO_OLDEST_RELEASE_H
#define OC_SHARED_PROTO_OLDEST_RELEASE_H

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#define OLDEST_RELEASE "0.6.0"
#define OLDEST_RELEASE_MINOR 6

/* Follows a server's name. reason_from_text() recognizes the words "cannot share a cluster". */
#define RELEASE_TOO_OLD_TEXT                                                                                           \
    "runs a release before " OLDEST_RELEASE ", which cannot share a cluster with this one: upgrade every member "      \
    "to " OLDEST_RELEASE " first"

/* `version` has the form "v0.5.0+1f442c2", or is empty if it is unknown. The first release was v0.1.0. */
static inline bool release_is_too_old(const char *version)
{
    const unsigned long minor = strncmp(version, "v0.", 3) == 0 ? strtoul(version + 3, NULL, 10) : 0;
    return minor >= 1 && minor < OLDEST_RELEASE_MINOR;
}

#endif
