#include "supervisor/conductor/observe/clock_check.h"

#include "shared/base/log.h"
#include "supervisor/conductor/conductor_internal.h"

#include <stdlib.h>
#include <string.h>

/* Longer than one late record counts. */
#define LOG_AFTER_NS (2000 * MS_NS)
/* healthd repeats its check when it hears that the clock is wrong. A result that arrives sooner than this may come from
 * a check that began before. */
#define SETTLE_NS (500 * MS_NS)

static void insert_sorted(int64_t *values, unsigned count, int64_t v)
{
    unsigned at = count;
    for (; at > 0 && values[at - 1] > v; at--)
        values[at] = values[at - 1];
    values[at] = v;
}

bool clock_compare(const struct page_consensus *page, const char *self_id, uint64_t wall_ms, int64_t *ret_offset_ms)
{
    int64_t offsets[CLUSTER_SERVERS_MAX + 1] = {0}; /* the first is this machine's own */
    unsigned count = 1;
    for (unsigned i = 0; i < page->server_count && i < CLUSTER_SERVERS_MAX; i++) {
        const struct page_server *s = &page->servers[i];

        if (strcmp(s->id, self_id) == 0 || s->record_age_ms > RECORD_MAX_AGE_MS || s->record.wall_ms == 0 ||
            s->record.wall_ms > INT64_MAX / 2)
            continue;
        insert_sorted(offsets, count++, (int64_t)wall_ms - (int64_t)(s->record.wall_ms + s->record_age_ms));
    }
    int64_t low = offsets[(count - 1) / 2], high = offsets[count / 2];

    *ret_offset_ms = llabs(low) > llabs(high) ? low : high;
    return count > 1;
}

bool clock_is_trusted(int64_t offset_ms, bool was_trusted)
{
    return llabs(offset_ms) <= (was_trusted ? CLOCK_DISTRUST_MS : CLOCK_TRUST_MS);
}

/* Logs a change only when it lasts. After this machine stood still or was cut off, it reads old records first, and its
 * clock seems to be ahead for a moment. */
static void log_lasting_change(struct conductor *c, int64_t offset_ms)
{
    if (c->clock.is_wrong == c->clock.is_logged || c->now_ns < c->clock.changed_ns + LOG_AFTER_NS)
        return;
    c->clock.is_logged = c->clock.is_wrong;
    if (!c->clock.is_logged)
        LOG_INFO("This machine's clock agrees with its peers again");
    else
        LOG_WARN("This machine's clock disagrees with its peers. Until it is corrected, health checks ignore the age "
                 "of blocks",
                 LOG_I("ahead_ms", offset_ms));
}

void clock_check(struct conductor *c)
{
    struct msg_clock m = {0};
    bool is_wrong = c->clock.is_wrong;
    if (!c->view_valid)
        return;
    if (clock_compare(&c->view, c->opts->server_id, c->io.wall_ms(c->io.ctx), &m.offset_ms))
        is_wrong = !clock_is_trusted(m.offset_ms, !is_wrong);
    else
        c->clock.changed_ns = c->now_ns; /* without peers, nothing confirms the last verdict */
    if (is_wrong != c->clock.is_wrong) {
        c->clock.is_wrong = is_wrong;
        c->clock.healthd_knows = false;
        c->clock.changed_ns = c->now_ns;
    }
    log_lasting_change(c, m.offset_ms);
    if (c->clock.healthd_knows || !c->healthd_up)
        return;
    m.is_trusted = !is_wrong;
    c->clock.healthd_knows = conductor_send(c, ROLE_HEALTHD, MSG_CLOCK, 0, &m, -1) == 0;
    c->clock.told_ns = c->now_ns;
}

void clock_on_healthd(struct conductor *c)
{
    c->clock.healthd_knows = !c->clock.is_wrong;
}

bool clock_misled_healthd(const struct conductor *c)
{
    return c->clock.is_wrong && (!c->clock.healthd_knows || c->now_ns < c->clock.told_ns + SETTLE_NS);
}
