/* Decides who may use the admin socket, by the peer credentials that the kernel reports. The socket file's permissions
 * express the same rule, but rpcd does not rely on them because they are easily changed. */
#ifndef OC_RPCD_ACCESS_ADMIN_CREDENTIALS_H
#define OC_RPCD_ACCESS_ADMIN_CREDENTIALS_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* Returns whether the peer is root, is the socket's owner, or has the socket's group as `gid` or among `groups`. */
bool admin_peer_is_allowed(uid_t uid, gid_t gid, const gid_t *groups, size_t group_count, uid_t owner,
                           gid_t owner_group);

/* Records the user and group that own the admin socket. They are the supervisor's, and may differ from rpcd's. Returns
 * 0 or -errno. */
int admin_set_socket_owner(int listener_fd);

/* Checks the peer of a connected Unix socket. Returns NULL if it is allowed, else the error message for the peer. */
const char *admin_check_peer(int fd);

#endif
