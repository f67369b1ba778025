#include "rpcd/metrics/batcher_metrics.h"

#include "rpcd/metrics/node_metrics.h"
#include "rpcd/status_reader/status_names.h"
#include "shared/shm/batcher_overview.h"

#include <inttypes.h>

static void put_duration(struct text *out, const char *name, const char *help, uint64_t seconds)
{
    metrics_put_head(out, name, "gauge", help);
    if (seconds == BATCHER_AGE_UNKNOWN)
        text_put(out, "%s NaN\n", name);
    else
        text_put(out, "%s %" PRIu64 "\n", name, seconds);
}

static void put_account(struct text *out, const struct batcher_account *a)
{
    static const char name[] = "op_conductor_batcher_balance_ether";
    metrics_put_head(out, name, "gauge", "Balance of op-batcher's L1 account; NaN if it is unknown.");
    if (a->funds == FUNDS_UNKNOWN)
        text_put(out, "%s NaN\n", name);
    else
        text_put(out, "%s %.9f\n", name, (double)a->balance_gwei / 1e9);
    put_duration(out, "op_conductor_batcher_funds_left_seconds",
                 "Time for which that balance lasts at the observed rate; NaN if it is unknown.",
                 batcher_overview_funds_left_s(a));
}

void metrics_put_batcher(struct text *out, const struct page_consensus *p, const struct page_server *self)
{
    static const char name[] = "op_conductor_batcher_state";
    const struct batcher_overview b = batcher_overview_find(p, self->id);
    const struct batcher_report *own = &self->report.batcher;
    metrics_put_head(out, name, "gauge", "1 for the state of the chain's op-batcher, and 0 for the other states.");
    for (enum posting_state state = POSTING_UNKNOWN; state < POSTING_STATE_COUNT; state++)
        text_put(out, "%s{state=\"%s\"} %d\n", name, status_name_of(NAMES_OF_POSTING, state), state == b.state);
    metrics_put_gauge(out, "op_conductor_batcher_running", "1 if this node runs the managed op-batcher.",
                      batcher_is_running(own));
    metrics_put_head(out, "op_conductor_batcher_starts_total", "counter", "Starts of op-batcher on this node.");
    text_put(out, "op_conductor_batcher_starts_total %" PRIu32 "\n", own->process.starts);
    put_duration(out, "op_conductor_batcher_loaded_age_seconds",
                 "Time since op-batcher last loaded a block; NaN if it is unknown.", b.loaded_age_s);
    put_duration(out, "op_conductor_batcher_posted_age_seconds",
                 "Time since the safe head last advanced; NaN if it is unknown.", b.posted_age_s);
    put_account(out, &b.account);
}
