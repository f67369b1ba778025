#include "supervisor/output/node_log.h"

#include <string.h>

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

void node_log_add(struct node_log *l, uint64_t wall_ms, enum node_log_kind kind, const char *text, size_t len)
{
    while (len > 0 && (text[len - 1] == '\n' || text[len - 1] == '\r'))
        len--;
    len = smaller(len, NODE_LOG_RESULT_BYTES);
    while (l->dropped < l->added &&
           (l->added - l->dropped == NODE_LOG_LINES ||
            l->added_bytes + len - l->slots[l->dropped % NODE_LOG_LINES].position > NODE_LOG_BYTES))
        l->dropped++;
    l->slots[l->added++ % NODE_LOG_LINES] =
        (struct node_log_slot){.line = {wall_ms, kind, (uint32_t)len}, .position = l->added_bytes};
    size_t at = l->added_bytes % NODE_LOG_BYTES, before_end = smaller(len, NODE_LOG_BYTES - at);
    memcpy(l->text + at, text, before_end);
    memcpy(l->text, text + before_end, len - before_end);
    l->added_bytes += len;
}

/* Returns how many lines, including evicted ones, precede the first line of the answer to `ask`. */
static uint64_t count_skipped(const struct node_log *l, const struct msg_node_log *ask)
{
    if (ask->is_newest != 0)
        return l->added - smaller(ask->line_limit, l->added - l->dropped);
    return ask->after < l->dropped ? l->dropped : ask->after < l->added ? ask->after : l->added;
}

void node_log_answer(const struct node_log *l, const struct msg_node_log *ask, struct msg_node_log_result *ret)
{
    const uint64_t skipped = count_skipped(l, ask);
    const size_t limit = smaller(ask->line_limit, NODE_LOG_RESULT_LINES);
    size_t used = 0;
    *ret = (struct msg_node_log_result){
        .instance = l->instance, .first_sequence = skipped + 1, .next_sequence = l->added + 1};
    for (uint64_t i = skipped; i < l->added && ret->line_count < limit; i++) {
        const struct node_log_slot *s = &l->slots[i % NODE_LOG_LINES];
        if (s->line.len > sizeof ret->text - used)
            return;
        size_t at = s->position % NODE_LOG_BYTES, before_end = smaller(s->line.len, NODE_LOG_BYTES - at);
        memcpy(ret->text + used, l->text + at, before_end);
        memcpy(ret->text + used + before_end, l->text, s->line.len - before_end);
        used += s->line.len;
        ret->lines[ret->line_count++] = s->line;
    }
}
