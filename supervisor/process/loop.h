/* The supervisor's event loop: level-triggered epoll with a deadline. */
#ifndef OC_SUPERVISOR_PROCESS_LOOP_H
#define OC_SUPERVISOR_PROCESS_LOOP_H

#include "shared/base/time_limits.h"

#include <stdint.h>
#include <sys/epoll.h>

struct loop;

/* One watched fd. Set fd to -1 before the first use. */
struct loop_source {
    int fd;
    uint32_t events;
    void (*fn)(void *ctx, uint32_t events);
    void *ctx;
};

/* NULL on failure, errno set. */
struct loop *loop_new(void);
void loop_free(struct loop *l); /* accepts NULL */

/* Watches `fd` (borrowed). Returns 0 or -errno. */
int loop_add(struct loop *l, struct loop_source *s, int fd, uint32_t events, void (*fn)(void *ctx, uint32_t events),
             void *ctx);
/* Changes the watched events. */
void loop_set_events(struct loop *l, struct loop_source *s, uint32_t events);
/* Stops watching and drops events that have not been delivered yet. Call it before the fd is closed; callbacks may call
 * it. No effect on a source that is not watched. */
void loop_remove(struct loop *l, struct loop_source *s);

/* Waits for events until `deadline_ns` (CLOCK_MONOTONIC) and calls their callbacks. Returns 0 or -errno. */
int loop_turn(struct loop *l, uint64_t now_ns, uint64_t deadline_ns);

#endif
