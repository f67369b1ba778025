#include "rpcd/status/commit_history.h"

#include <inttypes.h>

void commit_history_add(struct commit_history *h, uint64_t number, uint64_t wall_ms, uint64_t took_us, bool ok)
{
    h->commits[h->count++ % COMMIT_HISTORY_MAX] = (struct answered_commit){number, wall_ms, took_us, ok};
}

void commit_history_put_json(const struct commit_history *h, const uint64_t *since, struct text *out)
{
    uint64_t first = h->count > COMMIT_HISTORY_MAX ? h->count - COMMIT_HISTORY_MAX : 0;
    if (since != NULL && *since > first)
        first = *since;
    text_put(out, "[");
    for (uint64_t at = first; at < h->count; at++) {
        const struct answered_commit *c = &h->commits[at % COMMIT_HISTORY_MAX];
        text_put(out, "%s[", at > first ? "," : "");
        if (since != NULL)
            text_put(out, "%" PRIu64 ",", at + 1);
        text_put(out, "%" PRIu64 ",%" PRIu64 ",%" PRIu64 ",%s]", c->number, c->wall_ms, c->took_us,
                 c->ok ? "true" : "false");
    }
    text_put(out, "]");
}
