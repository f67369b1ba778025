#include "rpcd/status/batcher_json.h"

#include "rpcd/status/fork_outlook.h"
#include "rpcd/status_reader/status_names.h"
#include "shared/payload/hex.h"
#include "shared/shm/batcher_overview.h"
#include "shared/shm/page_members.h"

#include <inttypes.h>

/* An op-batcher that has missed a fork stops loading at once. After a day, the sequencing window has expired. */
#define RECENT_FORK_S 86400

static void put_name(struct text *o, const char *key, enum status_enum type, uint64_t value)
{
    text_put(o, ",\"%s\":\"%s\"", key, status_name_of(type, value));
}

static void put_flag(struct text *o, const char *key, bool value)
{
    text_put(o, ",\"%s\":%s", key, value ? "true" : "false");
}

static void put_duration(struct text *o, const char *key, uint64_t seconds)
{
    if (seconds == BATCHER_AGE_UNKNOWN)
        text_put(o, ",\"%s\":null", key);
    else
        text_put(o, ",\"%s\":%" PRIu64, key, seconds);
}

static void put_account(struct text *o, const struct batcher_account *a)
{
    char hex[2 * BATCHER_ADDRESS_BYTES];
    if (a->funds == FUNDS_UNKNOWN) {
        text_put(o, ",\"account\":null");
        return;
    }
    hex_encode(a->address, sizeof a->address, hex);
    text_put(o, ",\"account\":{\"address\":\"0x%.*s\",\"balance_gwei\":%" PRIu64, (int)sizeof hex, hex,
             a->balance_gwei);
    put_name(o, "funds", NAMES_OF_FUNDS, a->funds);
    put_duration(o, "left_s", batcher_overview_funds_left_s(a));
    text_put(o, "}");
}

static void put_member(struct text *o, const struct page_server *s)
{
    const struct batcher_report *r = &s->report.batcher;
    const uint64_t started_s = batcher_is_running(r) ? r->process.started_s : 0;
    text_put(o, "{\"id\":");
    text_add_json(o, s->id);
    put_name(o, "fitness", NAMES_OF_BATCHER_FITNESS, r->fitness);
    put_name(o, "process", NAMES_OF_BATCHER_PROCESS, r->process.state);
    put_name(o, "refusal", NAMES_OF_BATCHER_REFUSAL, r->refusal);
    put_duration(o, "uptime_s", batcher_overview_age_s(s, started_s));
    text_put(o, ",\"starts\":%" PRIu32 ",\"channel_duration\":%" PRIu64 ",\"failure\":", r->process.starts,
             r->process.channel_duration);
    text_add_json(o, r->process.failure);
    text_put(o, "}");
}

void batcher_put_json(struct text *o, const struct page_consensus *p, const char *self_id, uint64_t now_s)
{
    const struct batcher_overview b = batcher_overview_find(p, self_id);
    if (b.state == POSTING_UNKNOWN && !b.is_refused) {
        text_put(o, ",\"batcher\":null");
        return;
    }
    const struct hard_fork *fork = fork_outlook_last(p, now_s);
    text_put(o, ",\"batcher\":{\"holder\":");
    text_add_json(o, b.is_managed ? b.assignment.holder : "");
    put_name(o, "state", NAMES_OF_POSTING, b.state);
    put_flag(o, "managed", b.is_managed);
    put_name(o, "reason", NAMES_OF_BATCHER_REASON, b.assignment.reason);
    put_name(o, "unmanaged", NAMES_OF_UNMANAGED, b.unmanaged);
    put_flag(o, "duplicated", b.is_duplicated);
    put_flag(o, "lacks_spare", b.lacks_spare);
    text_put(o, ",\"failed_moves\":%" PRIu32 ",\"loaded_number\":%" PRIu64, b.assignment.failed_moves, b.loaded_number);
    put_duration(o, "loaded_age_s", b.loaded_age_s);
    put_duration(o, "posted_age_s", b.posted_age_s);
    text_put(o, ",\"safe_number\":%" PRIu64 ",\"unsafe_blocks\":%" PRIu64 ",\"recent_fork\":", b.safe_number,
             b.unsafe_blocks);
    text_add_json(o, fork != NULL && now_s - fork->time_s <= RECENT_FORK_S ? fork->name : "");
    put_account(o, &b.account);
    text_put(o, ",\"members\":[");
    FOR_EACH_PAGE_SERVER (s, p) {
        text_put(o, "%s", s > p->servers ? "," : "");
        put_member(o, s);
    }
    text_put(o, "]}");
}
