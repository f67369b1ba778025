/* A small file that holds for one cluster only, and that Raft does not need. Earlier releases ignore such files, and
 * leave them as they are when they force a new cluster. The layout is a magic whose last character is the version, the
 * cluster ID, a body of fixed size, and the CRC-32C of all that. */
#ifndef OC_CONSENSUS_DISK_CLUSTER_NOTE_H
#define OC_CONSENSUS_DISK_CLUSTER_NOTE_H

#include "consensus/entries/identity.h"
#include "shared/config/member_list.h"

#define FORMER_MEMBERS_FILE "former"

/* The members that force-new-cluster has dropped. The file exists until the forced cluster commits its first block. The
 * Raft log cannot serve instead, because a snapshot replaces the old configuration. */
struct former_members {
    uint64_t forced_index; /* The log index of the forced cluster's first configuration, or 0 if there is no file. */
    struct member_list list;
};

/* Adds the members of `m` other than `own_name`, as far as they fit and are not listed yet. */
void former_members_add(struct former_members *f, const struct membership *m, const char *own_name);

/* The write returns 0 or -errno. The read returns 0, OC_ECORRUPT or -errno, and its result is all zero unless the file
 * is valid and was written for this cluster. */
int former_members_write(int dir_fd, const uint8_t cluster_id[CLUSTER_ID_BYTES], const struct former_members *f);
int former_members_read(int dir_fd, const uint8_t cluster_id[CLUSTER_ID_BYTES], struct former_members *ret);

#endif
