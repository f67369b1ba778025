/* Asks --l1.rpc whether L1 still has the chain's origins. A check costs two requests: the newest block, and the block
 * at the newest origin's number. Only if that is another one, a bisection finds the first origin that is lost.
 * The next check begins there. */
#ifndef OC_HEALTHD_L1_L1_WATCH_H
#define OC_HEALTHD_L1_L1_WATCH_H

#include "shared/outbound/outbound.h"

#include "shared/proto/chain_facts.h"

/* A check follows each piece of news about L1, but not sooner than the pause. Without news, the period counts. */
#define L1_WATCH_PAUSE_MS 200
#define L1_WATCH_PERIOD_MS 6000
/* While it has found a lost origin, and lacks only the newest block. */
#define L1_WATCH_AGAIN_MS 500
/* How long a result stays valid if the next checks fail. */
#define L1_WATCH_VALID_MS 15000

struct l1_watch;

/* Called when the result changes. */
typedef void (*l1_watch_fn)(void *ctx, enum l1_endpoint state, uint64_t chain_id, const struct l1_view *view);

/* outbound and url must stay valid. Returns NULL if out of memory. */
struct l1_watch *l1_watch_new(struct outbound *h, const char *url, l1_watch_fn changed, void *ctx);
void l1_watch_free(struct l1_watch *w); /* accepts NULL */

void l1_watch_ask(struct l1_watch *w, const struct msg_question *question);
/* Does what is due. Returns the time by which it must be called again. */
uint64_t l1_watch_tick(struct l1_watch *w, uint64_t now_ns);

#endif
