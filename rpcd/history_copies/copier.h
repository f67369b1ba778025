/* Copies the other members' history records, so that the history outlives any member and depends on none.
 * When a status report names a record that this member lacks, rpcd fetches the new records (fetch.h), and passes them
 * to the supervisor, which owns the ring of copies. */
#ifndef OC_RPCD_HISTORY_COPIES_COPIER_H
#define OC_RPCD_HISTORY_COPIES_COPIER_H

#include <stdbool.h>
#include <stdint.h>

struct history_copier;
struct rpcd;

/* Returns NULL when out of memory. */
struct history_copier *history_copier_new(struct rpcd *app);

/* A caller's place in the queue of history_copier_await(). Each connection makes one call at a time, which bounds that
 * queue. */
struct copier_waiter {
    void (*done)(struct copier_waiter *waiter);
    struct copier_waiter *next;
    uint64_t asked_ns;
};

/* Fetches from every reachable member, because its status report does not yet name the records of its last moment.
 * Calls waiter->done when those fetches have ended, or after a second. */
void history_copier_await(struct history_copier *c, struct copier_waiter *waiter);
/* Returns whether all that the member had recorded when the waiter came is here. */
bool history_copier_has_fetched(const struct history_copier *c, const struct copier_waiter *waiter, const char *member);

#endif
