/* Looks up a user's IDs, groups and home directory, so that a child process can run as that user. */
#ifndef OC_SUPERVISOR_PROCESS_FIND_USER_H
#define OC_SUPERVISOR_PROCESS_FIND_USER_H

#include <stddef.h>
#include <sys/types.h>

#define USER_GROUPS_MAX 64
#define USER_HOME_SIZE 256

struct user {
    uid_t uid;
    gid_t gid;
    gid_t groups[USER_GROUPS_MAX];
    size_t group_count;
    char home[USER_HOME_SIZE];
};

/* Finds a user by name or number in /etc/passwd and /etc/group. Does not use name services, which may block. Returns 0,
 * -ENOENT, or another -errno. */
int user_find(const char *name, struct user *ret);

#endif
