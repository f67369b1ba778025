#include "rpcd/status/failed_commits.h"

#include "shared/base/log.h"

#include <inttypes.h>
#include <stdio.h>

#define LOG_PERIOD_MS 10000
#define LOG_LINES_PER_PERIOD 5

/* Returns whether the rate limit allows another log line. If so, *ret_unlogged receives the number of lines suppressed
 * since the previous one. */
static bool may_log(struct commit_log_budget *b, uint64_t now_ms, uint64_t *ret_unlogged)
{
    if (now_ms >= b->until_ms) {
        b->until_ms = now_ms + LOG_PERIOD_MS;
        b->left = LOG_LINES_PER_PERIOD;
    }
    if (b->left == 0) {
        b->unlogged++;
        return false;
    }
    b->left--;
    *ret_unlogged = b->unlogged;
    b->unlogged = 0;
    return true;
}

void failed_commits_add(struct failed_commits *f, const struct block_id *block, const char *reason, uint64_t now_ms)
{
    uint64_t unlogged;
    f->count++;
    if (may_log(&f->block_lines, now_ms, &unlogged))
        LOG_WARN("Commit failed", LOG_U("number", block->number), LOG_HASH("hash", block->hash),
                 LOG_S("reason", reason), LOG_U("more", unlogged));
}

void failed_commits_add_unreadable(struct failed_commits *f, const char *from, const char *reason, uint64_t now_ms)
{
    uint64_t unlogged;
    f->count++;
    f->unreadable_ms = now_ms;
    snprintf(f->from, sizeof f->from, "%s", from);
    snprintf(f->reason, sizeof f->reason, "%s", reason);
    /* The reason is sanitized, because it may quote the request and is shown on an operator's terminal. */
    for (char *p = f->reason; *p != '\0'; p++)
        if (*p < ' ' || *p > '~')
            *p = '?';
    if (may_log(&f->unreadable_lines, now_ms, &unlogged))
        LOG_WARN("Commit failed", LOG_S("from", from), LOG_S("reason", reason), LOG_U("more", unlogged));
}

void failed_commits_put_json(const struct failed_commits *f, uint64_t now_ms, struct text *out)
{
    text_put(out, ",\"commits_failed\":%" PRIu64 ",\"unreadable_commit\":", f->count);
    if (f->unreadable_ms == 0) {
        text_put(out, "null");
        return;
    }
    text_put(out, "{\"age_ms\":%" PRIu64 ",\"from\":", now_ms - f->unreadable_ms);
    text_add_json(out, f->from);
    text_put(out, ",\"reason\":");
    text_add_json(out, f->reason);
    text_put(out, "}");
}
