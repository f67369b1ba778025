/* Recovers a cluster that has permanently lost its quorum. One stopped server becomes the only member of a new cluster,
 * which continues from that server's log. A configuration entry is appended to the log, in a new term. A new cluster ID
 * keeps the old members out if they return. */
#ifndef OC_CONSENSUS_OFFLINE_FORCE_NEW_CLUSTER_H
#define OC_CONSENSUS_OFFLINE_FORCE_NEW_CLUSTER_H

#include "consensus/offline/offline.h"

/* Makes the stopped server whose storage directory is `dir` the only member of a new cluster. Prints what it finds and
 * does to stdout, and errors to stderr. Returns the exit code: 0 if done or not needed, 1 on failure, and 2 for wrong
 * usage or a missing confirmation. */
int force_new_cluster(const char *dir, enum offline_mode mode);

#endif
