#include "rpcd/access/admin_credentials.h"

#include <errno.h>
#include <sys/socket.h>
#include <sys/stat.h>

/* If a peer has more supplementary groups than this, only its user and primary group are checked. */
#define GROUPS_MAX 1024

static uid_t owner_uid; /* The owner of the admin socket. It is root until admin_set_socket_owner is called. */
static gid_t owner_gid;

bool admin_peer_is_allowed(uid_t uid, gid_t gid, const gid_t *groups, size_t group_count, uid_t owner,
                           gid_t owner_group)
{
    if (uid == 0 || uid == owner || gid == owner_group)
        return true;
    for (size_t i = 0; i < group_count; i++)
        if (groups[i] == owner_group)
            return true;
    return false;
}

int admin_set_socket_owner(int listener_fd)
{
    struct stat st;
    if (fstat(listener_fd, &st) < 0)
        return -errno;
    owner_uid = st.st_uid;
    owner_gid = st.st_gid;
    return 0;
}

const char *admin_check_peer(int fd)
{
    gid_t groups[GROUPS_MAX];
    struct ucred peer;
    socklen_t len = sizeof peer, groups_len = sizeof groups;
    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) < 0)
        return "cannot determine which user is connecting";
    if (getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, groups, &groups_len) < 0)
        groups_len = 0;
    if (admin_peer_is_allowed(peer.uid, peer.gid, groups, groups_len / sizeof *groups, owner_uid, owner_gid))
        return NULL;
    return "only root, the conductor's user and members of its group may use this socket";
}
