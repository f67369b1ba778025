/* Initializes a libuv event loop that works inside a worker's sandbox. */
#ifndef OC_SHARED_LOOP_LOOP_INIT_H
#define OC_SHARED_LOOP_LOOP_INIT_H

#include <uv.h>

/* Opens the spare fd that libuv needs when the process runs out of fds: libuv closes the spare in order to accept and
 * reject waiting clients. Call this before sandbox_enter, which forbids opening it. Returns the fd, or -1 on
 * failure. */
int loop_open_reserve(void);

/* Calls uv_loop_init, and gives the loop the spare fd from loop_open_reserve. Call this after sandbox_enter. If called
 * earlier, libuv would set up an io_uring, and the sandbox would then deny the system calls that use it. */
int loop_init(uv_loop_t *loop, int reserve_fd);

#endif
