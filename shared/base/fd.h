/* Helpers for file descriptors. The value -1 means "no descriptor". Every descriptor created here is close-on-exec. */
#ifndef OC_SHARED_BASE_FD_H
#define OC_SHARED_BASE_FD_H

#include <stddef.h>
#include <stdint.h>

/* Closes *fd unless it is -1, and sets it to -1. Preserves errno. */
void fd_close(int *fd);

/* Opens /dev/null, with the open(2) flags in `mode`, as each of the descriptors 0 to 2 that is closed. Without this, a
 * socket opened later could get one of those numbers. It would then act as stdout, for example, and libuv would abort
 * when closing it. Returns 0 or -errno. */
int fd_fill_standard(int mode);

/* These two functions set O_NONBLOCK and FD_CLOEXEC respectively. Both return 0 or -errno. */
int fd_set_nonblocking(int fd);
int fd_set_cloexec(int fd);

/* Makes a pair of non-blocking SOCK_SEQPACKET sockets. Returns 0 or -errno. */
int fd_make_socketpair(int ret_fds[2]);

/* Makes a sealable memfd of `bytes` bytes. Returns the fd or -errno. */
int fd_make_memfd(const char *name, size_t bytes);

/* Seals for a memfd whose contents are final, such as an exported payload or a configuration. */
#define FD_SEALS_FINAL (F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE | F_SEAL_SEAL)
/* Seals for a memfd that only its creator can still write, through a mapping that was made before sealing. */
#define FD_SEALS_LIVE (F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_FUTURE_WRITE | F_SEAL_SEAL)

/* Adds seals to a memfd. `seals` is a combination of F_SEAL_* flags, such as FD_SEALS_FINAL, which need <fcntl.h>.
 * Returns 0 or -errno. */
int fd_seal(int fd, int seals);

/* Checks that a memfd from another process has at least the given seals, and stores its size in *ret_bytes. Call this
 * before mapping the memfd: without F_SEAL_SHRINK, the sender could truncate the file and crash the reader with SIGBUS.
 * Returns 0, OC_EPROTO if fd is not a memfd or lacks a seal, or -errno. */
int fd_check_sealed(int fd, int seals, uint64_t *ret_bytes);

/* Writes the whole buffer. The fd must be blocking. Returns 0 or -errno. */
int fd_write_all(int fd, const void *data, size_t len);

/* Reads exactly `len` bytes at `offset`. Returns 0, OC_ERANGE if the file ends too early, or -errno. */
int fd_pread_all(int fd, void *buf, size_t len, uint64_t offset);

#endif
