#include "rpcd/status/proxy_polls.h"

#include "shared/shm/page_members.h"

static bool reports(const struct page_server *s, enum proxy_polls polls)
{
    return s->suffrage == SUFFRAGE_VOTER && s->is_replica == 0 && s->report.reason != READY_WITNESS &&
           s->report_age_ms <= LIMIT_UNREACHABLE_MS && s->report.proxy_polls == polls;
}

bool proxy_polls_omit(const struct page_consensus *c, const struct page_server *member)
{
    if (member->is_drained != 0 || !reports(member, PROXY_POLLS_ABSENT))
        return false;
    FOR_EACH_PAGE_SERVER (s, c)
        if (reports(s, PROXY_POLLS_ARRIVE))
            return true;
    return false;
}
