/* An operator who restarts a client that the conductor does not manage, and only when doctor says so. */
#include "tests/conductor_simulator/world.h"

#define REACT_MS 3000
#define RESTART_MS 500

static bool is_asked_for(const struct host *h)
{
    const struct world *w = h->world;
    if (h->managed || !h->health.up || !h->opnode.up || h->asks != &h->opnode)
        return false;
    /* While blocks come, one of them must give it a head. */
    return h->trouble == TROUBLE_WEDGED || h->trouble == TROUBLE_STUCK ||
           (h->trouble == TROUBLE_NO_HEAD && h->opnode.sight == SIGHT_AWAITS_BLOCK &&
            w->now_ms > w->last_acked_ms + REACT_MS);
}

void operator_restart_clients(struct world *w)
{
    for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
        if (!is_asked_for(h)) {
            h->trouble_ms = 0;
        } else if (h->trouble_ms == 0) {
            h->trouble_ms = w->now_ms;
        } else if (w->now_ms >= h->trouble_ms + REACT_MS) {
            world_log(w, h, "operator restarts op-node, as doctor says");
            h->opnode.finds_own_head = h->trouble == TROUBLE_NO_HEAD;
            h->trouble_ms = 0;
            opnode_kill(&h->opnode, RESTART_MS, 0);
        }
    }
}
