/* For a cluster that has lost its majority for good: makes one stopped server the only member of a new cluster, which
 * continues from that server's data. This appends a configuration to its log, in a new term. A new cluster id keeps the
 * old members out if they come back. */
#ifndef OC_CONSENSUS_OFFLINE_FORCE_NEW_CLUSTER_H
#define OC_CONSENSUS_OFFLINE_FORCE_NEW_CLUSTER_H

#include "consensus/offline/offline.h"

/* dir is the server's own storage directory. Prints what it finds and does to
 * stdout, and errors to stderr. Returns an exit code: 0 done (or nothing to do), 1 failed, 2 wrong usage or not
 * confirmed. */
int force_new_cluster(const char *dir, enum offline_mode mode);

#endif
