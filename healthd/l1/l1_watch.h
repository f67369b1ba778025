/* Asks --l1.rpc whether L1 still has the chain's origins. A check requests the newest block. That is enough if the
 * parent hashes of the heads seen so far lead to the newest origin. Otherwise it requests the block at that origin's
 * number. If that is another block, a bisection finds the first lost origin, and the next check begins there. */
#ifndef OC_HEALTHD_L1_L1_WATCH_H
#define OC_HEALTHD_L1_L1_WATCH_H

#include "shared/outbound/outbound.h"

#include "shared/proto/chain_facts.h"

/* How long a result stays valid beyond the period, if the next checks fail. */
#define L1_WATCH_GRACE_MS 9000

struct l1_watch;

/* Called when the result changes. */
typedef void (*l1_watch_fn)(void *ctx, enum l1_endpoint state, uint64_t chain_id, const struct l1_view *view,
                            const struct endpoint_report *report);

/* outbound and url must stay valid. Returns NULL if out of memory. */
struct l1_watch *l1_watch_new(struct outbound *h, const char *url, l1_watch_fn changed, void *ctx);
void l1_watch_free(struct l1_watch *w); /* accepts NULL */

void l1_watch_set_query(struct l1_watch *w, const struct msg_question *query);
/* Does what is due. Returns the time by which it must be called again. */
uint64_t l1_watch_tick(struct l1_watch *w, uint64_t now_ns);

#endif
