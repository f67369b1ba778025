/* Checks at --l1.rpc whether the chain's L1 origins are still canonical. Consensus lists the origins in a query, and
 * receives this node's view of L1. The view is only an observation: consensus rewinds when a quorum's views agree.
 *
 * One check runs at a time, when l1_schedule_and_backoff.h allows:
 * 1. It reads the chain ID if that is unknown or in doubt. An endpoint on another network is ignored, so that a wrong
 *    URL never looks like a reorg. An endpoint that has none of the listed origins is ignored too.
 * 2. It reads the newest L1 block. Usually this is the only request, because the parent hashes of the heads seen so far
 *    lead to the newest origin (l1_heads.h). Origins above the endpoint's head are not checked.
 * 3. If those parent hashes do not lead to the newest origin, it reads the block at that origin's height. If that block
 *    differs, a bisection finds the first origin that was reorged out. The next check starts at that origin.
 *
 * A load balancer may answer each request from a different branch of L1. An origin is therefore reported as reorged out
 * only if a single header both replaces that origin and names the preceding origin as its parent.
 *
 * A failed check leaves the last view in place, but each view expires. An endpoint that has stopped responding thus
 * cannot keep attesting to an old state of L1.
 */
#ifndef OC_HEALTHD_L1_L1_ORIGIN_REQUESTS_H
#define OC_HEALTHD_L1_L1_ORIGIN_REQUESTS_H

#include "shared/outbound/outbound.h"

#include "healthd/rpc/jsonrpc.h"
#include "shared/proto/chain_facts.h"

/* How long the last view of L1 stays valid after the next routine check was due, if no check succeeds. */
#define L1_WATCH_GRACE_MS 9000

struct l1_watch;

/* Called when the L1 endpoint's state or its view of L1 changes, or when the error with which it reports an exceeded
 * rate limit or quota changes. */
typedef void (*l1_watch_fn)(void *ctx, enum l1_endpoint state, uint64_t chain_id, const struct l1_view *view,
                            const struct endpoint_report *report);

/* Creates a watch on the L1 endpoint at `url`. `h` and `url` must outlive the watch. Returns NULL if out of memory. */
struct l1_watch *l1_watch_new(struct outbound *h, const char *url, l1_watch_fn changed, void *ctx);
void l1_watch_free(struct l1_watch *w); /* Accepts NULL. */

void l1_watch_set_query(struct l1_watch *w, const struct msg_evidence_query *query);
/* Expires an old view of L1, and starts a check if one is due. Returns the monotonic time by which l1_watch_tick must
 * be called again. */
uint64_t l1_watch_tick(struct l1_watch *w, uint64_t now_ns);

/* The endpoint's newest block. */
struct l1_tip {
    uint64_t number;
    uint64_t base_fee_wei; /* 0 if the header has none. */
};

/* Returns whether the endpoint can take a request for another module now. It cannot while a check is in progress, a
 * reorg is suspected or the watch backs off, or if it is on another network. A request that `can_wait` also
 * yields to a tight budget. */
bool l1_watch_is_free(const struct l1_watch *w, bool can_wait, struct l1_tip *ret_tip);
/* Makes such a request, at the expense of the same budget. A rate limit starts the backoff, but no other failure
 * concerns the watch, and no check waits for the answer. */
void l1_watch_ask(struct l1_watch *w, const char *method, const char *params, rpc_done_fn done, void *ctx);

#endif
