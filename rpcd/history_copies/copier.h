/* Copies the other members' history records, so that the history outlives any member and never has to wait for one.
 * When a status report names a record that this member lacks, rpcd fetches the new records (fetch.h), and passes them
 * to the supervisor, which owns the ring of copies. */
#ifndef OC_RPCD_HISTORY_COPIES_COPIER_H
#define OC_RPCD_HISTORY_COPIES_COPIER_H

#include <stdbool.h>

struct history_copier;
struct rpcd;

/* Returns NULL when out of memory. */
struct history_copier *history_copier_new(struct rpcd *app);

/* A caller's place in the queue of history_copier_await(). Each connection makes one call at a time, which bounds that
 * queue. */
struct copier_waiter {
    void (*done)(struct copier_waiter *waiter);
    struct copier_waiter *next;
    unsigned polls_left;
};

/* Calls waiter->done once the records of all reachable members are here, which is usually at once, or after a second.
 */
void history_copier_await(struct history_copier *c, struct copier_waiter *waiter);

#endif
