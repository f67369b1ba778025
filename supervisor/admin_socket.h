/* The Unix socket for local operators. The supervisor keeps it open and passes it to rpcd, which checks the user at the
 * other end of each connection. */
#ifndef OC_SUPERVISOR_ADMIN_SOCKET_H
#define OC_SUPERVISOR_ADMIN_SOCKET_H

#include "shared/base/log_repeat.h"
#include "supervisor/config/options.h"

#include <stddef.h>
#include <sys/types.h>

struct admin_socket {
    int fd; /* -1: none */
    char path[OPTIONS_SOCKET_SIZE];
    dev_t device; /* device and inode identify our file, so that no other is removed */
    ino_t inode;
    uint64_t next_check_ns;
    struct log_repeat repair_log;
};

/* Chooses the path: --rpc.admin-socket if given, else admin.sock in $RUNTIME_DIRECTORY, which systemd sets, else in
 * /run/op-conductor if that directory belongs to this user. Writes "" if there should be no socket. */
void admin_socket_choose_path(const struct options *opts, char *const envp[], char *ret, size_t ret_size);

/* Listens at `path`. User and group may connect. Replaces a socket that no process uses any more. Returns 0, or a
 * negative code with a message in `error`. */
int admin_socket_open(struct admin_socket *s, const char *path, char *error, size_t error_size);

/* Listens anew if the socket's file has been deleted, for example by a cleaner of /tmp. Returns whether s->fd is a new
 * socket. Call it in every turn of the loop. */
bool admin_socket_repair(struct admin_socket *s, uint64_t now_ns);

/* Closes the socket and removes its file, unless another process has replaced it. No effect if fd is -1. */
void admin_socket_close(struct admin_socket *s);

#endif
