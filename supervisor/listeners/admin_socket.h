/* The admin socket: the Unix socket that local operators use without a token. The supervisor keeps the socket open and
 * passes it to rpcd, which checks the user of each connecting process. */
#ifndef OC_SUPERVISOR_LISTENERS_ADMIN_SOCKET_H
#define OC_SUPERVISOR_LISTENERS_ADMIN_SOCKET_H

#include "shared/base/log_repeat.h"
#include "supervisor/config/options.h"

#include <stddef.h>
#include <sys/types.h>

struct admin_socket {
    int fd; /* The listening socket, or -1 if there is none. */
    char path[OPTIONS_SOCKET_SIZE];
    /* The device and inode identify the socket's file, so that another file at the same path is never removed. */
    dev_t device;
    ino_t inode;
    uint64_t next_check_ns;
    struct log_repeat repair_log;
};

/* Writes the socket's path to `ret`, or "" if there should be no socket. The path is --rpc.admin-socket if that flag is
 * given. Otherwise it is admin.sock in $RUNTIME_DIRECTORY, which systemd sets, or in /run/op-conductor if that
 * directory belongs to this user. */
void admin_socket_choose_path(const struct options *opts, char *const envp[], char *ret, size_t ret_size);

/* Listens at `path`, replacing a socket file that no process uses any more. This process's user and group may connect.
 * Returns 0, or a negative code with a message in `error`. */
int admin_socket_open(struct admin_socket *s, const char *path, char *error, size_t error_size);

/* Creates the socket again if its file has been deleted, for example by a job that cleans /tmp. Returns true if s->fd
 * is now a new socket. Call this in every turn of the event loop. */
bool admin_socket_repair(struct admin_socket *s, uint64_t now_ns);

/* Closes the socket and removes its file, unless another process has replaced the file. Does nothing if s->fd is -1. */
void admin_socket_close(struct admin_socket *s);

#endif
