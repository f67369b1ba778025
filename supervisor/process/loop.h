/* The supervisor's event loop: level-triggered epoll with a deadline. */
#ifndef OC_SUPERVISOR_PROCESS_LOOP_H
#define OC_SUPERVISOR_PROCESS_LOOP_H

#include "shared/base/time_limits.h"

#include <stdint.h>
#include <sys/epoll.h>

struct loop;

/* One watched file descriptor. Set `fd` to -1 before the source is first used. */
struct loop_source {
    int fd;
    uint32_t events;
    void (*fn)(void *ctx, uint32_t events);
    void *ctx;
};

/* Returns a new event loop, or NULL with errno set. */
struct loop *loop_new(void);
void loop_free(struct loop *l); /* Accepts NULL. */

/* Calls `fn` whenever one of the epoll `events` is ready on `fd`, which is borrowed. Returns 0 or -errno. */
int loop_add(struct loop *l, struct loop_source *s, int fd, uint32_t events, void (*fn)(void *ctx, uint32_t events),
             void *ctx);
/* Replaces the epoll events that the source is watched for. */
void loop_set_events(struct loop *l, struct loop_source *s, uint32_t events);
/* Stops watching a source, and drops its undelivered events. Call this before closing the fd; callbacks may call it
 * too. Does nothing if the source is not watched. */
void loop_remove(struct loop *l, struct loop_source *s);

/* Waits for events until `deadline_ns` (CLOCK_MONOTONIC) and calls their callbacks. Returns 0 or -errno. */
int loop_turn(struct loop *l, uint64_t now_ns, uint64_t deadline_ns);

#endif
