#include "supervisor/output/node_log.h"

#include "shared/base/min_max.h"

#include <string.h>

/* Returns whether both a free slot and `len` bytes of text are available without evicting a line. */
static bool has_space(const struct node_log *l, size_t len)
{
    if (l->added - l->dropped == NODE_LOG_LINES)
        return false;
    const uint64_t oldest_position = l->slots[l->dropped % NODE_LOG_LINES].position;
    return l->added_bytes + len - oldest_position <= NODE_LOG_BYTES;
}

void node_log_add(struct node_log *l, uint64_t wall_ms, enum node_log_kind kind, const char *text, size_t len)
{
    while (len > 0 && (text[len - 1] == '\n' || text[len - 1] == '\r'))
        len--;
    len = min_u64(len, NODE_LOG_RESULT_BYTES);
    while (l->dropped < l->added && !has_space(l, len))
        l->dropped++;
    l->slots[l->added++ % NODE_LOG_LINES] =
        (struct node_log_slot){.line = {wall_ms, kind, (uint32_t)len}, .position = l->added_bytes};
    size_t at = l->added_bytes % NODE_LOG_BYTES, before_end = min_u64(len, NODE_LOG_BYTES - at);
    memcpy(l->text + at, text, before_end);
    memcpy(l->text, text + before_end, len - before_end);
    l->added_bytes += len;
}

/* Returns the position of the first line to return for the request `ask`, as the number of lines that were logged
 * before it, including evicted ones. */
static uint64_t count_skipped(const struct node_log *l, const struct msg_node_log *ask)
{
    if (ask->is_newest != 0)
        return l->added - min_u64(ask->line_limit, l->added - l->dropped);
    if (ask->after < l->dropped)
        return l->dropped;
    return min_u64(ask->after, l->added);
}

void node_log_answer(const struct node_log *l, const struct msg_node_log *ask, struct msg_node_log_result *ret)
{
    const uint64_t skipped = count_skipped(l, ask);
    const size_t limit = min_u64(ask->line_limit, NODE_LOG_RESULT_LINES);
    size_t used = 0;
    *ret = (struct msg_node_log_result){
        .instance = l->instance, .first_sequence = skipped + 1, .next_sequence = l->added + 1};
    for (uint64_t i = skipped; i < l->added && ret->line_count < limit; i++) {
        const struct node_log_slot *s = &l->slots[i % NODE_LOG_LINES];
        if (s->line.len > sizeof ret->text - used)
            return;
        size_t at = s->position % NODE_LOG_BYTES, before_end = min_u64(s->line.len, NODE_LOG_BYTES - at);
        memcpy(ret->text + used, l->text + at, before_end);
        memcpy(ret->text + used + before_end, l->text, s->line.len - before_end);
        used += s->line.len;
        ret->lines[ret->line_count++] = s->line;
    }
}
