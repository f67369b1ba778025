#include "rpcd/history_copies/fetch.h"

#include <stdlib.h>
#include <string.h>

/* Reads the records after the cursor, and moves it. With `repeats_last`, they begin with the one at the cursor. */
static size_t read_after(const struct event_reader *ring, const char *author, bool repeats_last,
                         struct fetch_cursor *cursor, size_t max, struct event_record *ret)
{
    struct event_record last;
    const bool is_valid = history_records_read(ring, author, cursor->sequence, 1, &last) == 1 &&
                          last.sequence == cursor->sequence && last.origin.key == cursor->key;
    const uint64_t from = is_valid ? cursor->sequence + (repeats_last ? 0 : 1) : 0;
    const size_t count = history_records_read(ring, author, from, max, ret);
    if (count > 0)
        *cursor = (struct fetch_cursor){ret[count - 1].sequence, ret[count - 1].origin.key};
    return count;
}

struct fetch_answer *fetch_serve(const struct status *s, const uint8_t *request, size_t *ret_bytes)
{
    const size_t max = HISTORY_RECORDS_PER_FETCH;
    struct fetch_answer *a =
        s->history != NULL && s->copies != NULL ? malloc(sizeof *a + max * EVENT_RECORD_BYTES) : NULL;
    if (a == NULL)
        return NULL;
    memcpy(&a->next, request, sizeof a->next);
    /* The caller needs this member's newest record even if it has fetched and overwritten it before. */
    size_t count = read_after(s->history, s->config->server_id, true, &a->next.history, max, a->records);
    count += read_after(s->copies, NULL, false, &a->next.copies, max - count, a->records + count);
    a->has_more = count == max;
    *ret_bytes = sizeof *a + count * EVENT_RECORD_BYTES;
    return a;
}
