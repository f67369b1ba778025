/* Decides who may use the admin socket, by the peer's credentials from the kernel. The permissions of the socket file
 * say the same, but they are easily changed. */
#ifndef OC_RPCD_ADMIN_CREDENTIALS_H
#define OC_RPCD_ADMIN_CREDENTIALS_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* Allows root, the socket's owner, and members of its group (gid or one of `groups`). Pure. */
bool admin_peer_is_allowed(uid_t uid, gid_t gid, const gid_t *groups, size_t group_count, uid_t owner,
                           gid_t owner_group);

/* Remembers whose the admin socket is: the user and group of the supervisor, which may not be rpcd's. Returns 0 or
 * -errno. */
int admin_set_socket_owner(int listener_fd);

/* Checks the peer of a connected Unix socket. Returns NULL if it is allowed, else the error message for the peer. */
const char *admin_check_peer(int fd);

#endif
