#include "rpcd/access/refusals.h"

#include "shared/base/log.h"

/* Refused clients keep retrying, so at most one refusal is logged per period. */
#define LOG_PERIOD_MS 10000

const char *refusal_name(enum refusal refusal)
{
    static const char *const names[REFUSAL_COUNT] = {
        [REFUSED_TOKEN] = "token", [REFUSED_ACCESS] = "access", [REFUSED_WEB_PAGE] = "web_page"};
    return names[refusal];
}

void refusals_add(struct refusals *r, enum refusal refusal, const char *from, const char *problem, uint64_t now_ms)
{
    r->count[refusal]++;
    if (r->logged_ms != 0 && now_ms - r->logged_ms < LOG_PERIOD_MS) {
        r->unlogged++;
        return;
    }
    LOG_WARN("Refused an RPC request", LOG_S("from", from), LOG_S("reason", problem), LOG_U("more", r->unlogged));
    r->logged_ms = now_ms;
    r->unlogged = 0;
}
