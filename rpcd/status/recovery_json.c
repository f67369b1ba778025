#include "rpcd/status/recovery_json.h"

#include "rpcd/status/status.h"
#include "rpcd/status_reader/status_names.h"
#include "shared/base/min_max.h"
#include "shared/payload/hex.h"

#include <inttypes.h>
#include <stdio.h>

static const char *source_text(uint64_t has)
{
    if (has == NODE_YES)
        return "true";
    return has == NODE_NO ? "false" : "null";
}

void recovery_put_cost(struct text *o, const struct discard_cost *c, bool needs_force)
{
    static const char *const bounds[] = {
        [COST_EXACT] = "exact", [COST_AT_LEAST] = "at_least", [COST_AT_MOST] = "at_most", [COST_UNKNOWN] = "unknown"};
    char text[sizeof c->text];
    snprintf(text, sizeof text, "%.*s", (int)sizeof text - 1, c->text);
    text_put(o,
             "{\"bound\":\"%s\",\"first\":%" PRIu64 ",\"blocks\":%" PRIu64 ",\"safe\":%" PRIu64
             ",\"finalized\":%" PRIu64 ",\"recoverable\":%" PRIu64
             ",\"from_l1\":%s,\"from_member\":%s,\"from_retention\":%s,\"needs_force\":%s,\"text\":",
             bounds[min_u64(c->bound, COST_UNKNOWN)], c->first, c->count, c->safe_count, c->finalized_count,
             c->recoverable_count, source_text(c->from_l1), source_text(c->from_member), source_text(c->from_retention),
             needs_force ? "true" : "false");
    text_add_json(o, text);
    text_put(o, "}");
}

static void put_advice(struct text *o, const struct recovery_advice *a)
{
    if (a->state == RECOVERY_NONE || a->state >= RECOVERY_STATE_COUNT) {
        text_put(o, "null");
        return;
    }
    text_put(o,
             "{\"state\":\"%s\",\"current_l1\":%" PRIu64 ",\"target_l1\":%" PRIu64 ",\"eta_s\":%" PRIu64 ",\"head\":",
             status_name_of(NAMES_OF_RECOVERY, a->state), a->current_l1, a->target_l1, a->eta_s);
    status_put_block(o, &a->head);
    text_put(o, ",\"l1_origin\":");
    if (hash_is_known(a->origin.hash))
        status_put_block(o, &a->origin);
    else
        text_put(o, "null");
    text_put(o, ",\"cost\":");
    recovery_put_cost(o, &a->cost, a->is_advised == 0);
    text_put(o, "}");
}

void recovery_put_status(struct text *o, const struct page_consensus *p)
{
    text_put(o, ",\"recovery\":");
    put_advice(o, &p->recovery);
    text_put(
        o, ",\"safe_mark\":%" PRIu64 ",\"finalized_mark\":%" PRIu64 ",\"state_mismatches\":%" PRIu64 ",\"discarded\":[",
        p->marks.safe, p->marks.finalized, p->mismatches_total);
    for (const struct quarantine *q = p->quarantines; q < p->quarantines + QUARANTINES_MAX && q->index != 0; q++) {
        char hex[2 * HASH_SIZE];
        hex_encode(q->last_hash, HASH_SIZE, hex);
        text_put(o, "%s{\"first\":%" PRIu64 ",\"last\":%" PRIu64 ",\"last_hash\":\"0x%.*s\"}",
                 q > p->quarantines ? "," : "", q->blocks.first, q->blocks.last, (int)sizeof hex, hex);
    }
    text_put(o, "]");
}
