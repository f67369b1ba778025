/* Helpers for file descriptors. -1 means "none". All descriptors made here are close-on-exec. */
#ifndef OC_SHARED_BASE_FD_H
#define OC_SHARED_BASE_FD_H

#include <stddef.h>
#include <stdint.h>

/* Closes *fd unless it is -1, and sets it to -1. Preserves errno. */
void fd_close(int *fd);

/* Opens /dev/null in that mode for each of the descriptors 0 to 2 that is closed. Otherwise a socket could become
 * stdout, and libuv aborts when it closes such a number. Returns 0 or -errno. */
int fd_fill_standard(int mode);

/* Return 0 or -errno. */
int fd_set_nonblocking(int fd);
int fd_set_cloexec(int fd);

/* Makes a pair of non-blocking SOCK_SEQPACKET sockets. Returns 0 or -errno. */
int fd_make_socketpair(int ret_fds[2]);

/* Makes a sealable memfd of `bytes` bytes. Returns the fd or -errno. */
int fd_make_memfd(const char *name, size_t bytes);

/* Seals for a memfd whose contents are final, such as an exported payload or a configuration. */
#define FD_SEALS_FINAL (F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE | F_SEAL_SEAL)
/* Seals for a memfd that only its creator may write, through a mapping made before sealing. */
#define FD_SEALS_LIVE (F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_FUTURE_WRITE | F_SEAL_SEAL)

/* Adds seals: F_SEAL_* or a set above (include <fcntl.h>). Returns 0 or -errno. */
int fd_seal(int fd, int seals);

/* Checks that a memfd from another process has at least these seals, and gets its size. Call it before mapping the
 * memfd: without F_SEAL_SHRINK, the other process could shrink it and crash this one (SIGBUS). Returns 0, OC_EPROTO if
 * fd is not a memfd or lacks a seal, or -errno. */
int fd_check_sealed(int fd, int seals, uint64_t *ret_bytes);

/* Writes the whole buffer. The fd must be blocking. Returns 0 or -errno. */
int fd_write_all(int fd, const void *data, size_t len);

/* Reads exactly `len` bytes at `offset`. Returns 0, OC_ERANGE if the file ends too early, or -errno. */
int fd_pread_all(int fd, void *buf, size_t len, uint64_t offset);

#endif
