/* The file `former`, which lists the members that force-new-cluster has dropped. It exists until the forced cluster
 * commits its first block. The Raft log cannot serve instead, because a snapshot replaces the old configuration. */
#ifndef OC_CONSENSUS_DISK_FORMER_MEMBERS_FILE_H
#define OC_CONSENSUS_DISK_FORMER_MEMBERS_FILE_H

#include "consensus/entries/identity.h"
#include "shared/config/member_list.h"

#define FORMER_MEMBERS_FILE "former"

struct former_members {
    uint64_t forced_index; /* The log index of the forced cluster's first configuration, or 0 if there is no file. */
    struct member_list list;
};

/* Adds the members of `m` other than `own_name`, as far as they fit and are not listed yet. */
void former_members_add(struct former_members *f, const struct membership *m, const char *own_name);
/* Returns 0 or -errno. */
int former_members_write(const struct former_members *f, int dir_fd, const uint8_t cluster_id[CLUSTER_ID_BYTES]);
/* Returns 0, OC_ECORRUPT or -errno. *ret is all zero unless the file is valid and was written for this cluster. */
int former_members_read(int dir_fd, const uint8_t cluster_id[CLUSTER_ID_BYTES], struct former_members *ret);

#endif
