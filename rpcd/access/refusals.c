#include "rpcd/access/refusals.h"

#include "shared/base/crc32c.h"
#include "shared/base/log.h"

#include <string.h>

/* Refused clients keep retrying, so each gets one line per period, which leaves room for the other callers. */
#define LOG_PERIOD_MS 10000

const char *refusal_name(enum refusal refusal)
{
    static const char *const names[REFUSAL_COUNT] = {
        [REFUSED_TOKEN] = "token", [REFUSED_ACCESS] = "access", [REFUSED_WEB_PAGE] = "web_page"};
    return names[refusal];
}

/* Returns a free slot, or NULL if this refusal is not to be logged. */
static struct logged_refusal *find_slot(struct refusals *r, uint64_t key, uint64_t now_ms)
{
    struct logged_refusal *slot = NULL;
    for (struct logged_refusal *l = r->logged; l < r->logged + REFUSAL_LOGS_MAX; l++) {
        if (l->logged_ms == 0 || now_ms - l->logged_ms >= LOG_PERIOD_MS)
            slot = l;
        else if (l->key == key)
            return NULL;
    }
    return slot;
}

void refusals_add(struct refusals *r, enum refusal refusal, const char *from, const char *problem, uint64_t now_ms)
{
    r->count[refusal]++;
    const uint64_t key = crc32c(0, from, strlen(from));
    struct logged_refusal *slot = find_slot(r, key, now_ms);
    if (slot == NULL) {
        r->unlogged++;
        return;
    }
    LOG_WARN("Refused an RPC request", LOG_S("from", from), LOG_S("reason", problem), LOG_U("more", r->unlogged));
    *slot = (struct logged_refusal){key, now_ms};
    r->unlogged = 0;
}
