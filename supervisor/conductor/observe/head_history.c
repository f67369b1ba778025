#include "supervisor/conductor/observe/head_history.h"

#include "shared/base/min_max.h"

#include <string.h>

void head_history_note(struct head_history *h, uint64_t number, uint64_t at_ns)
{
    if (h->count > 0 && h->changes[0].number == number)
        return;
    memmove(h->changes + 1, h->changes, sizeof h->changes - sizeof h->changes[0]);
    h->changes[0] = (struct head_change){.at_ns = at_ns, .number = number};
    if (h->count < HEAD_HISTORY_MAX)
        h->count++;
}

uint64_t head_history_find(const struct head_history *h, uint64_t at_ns)
{
    uint64_t number = UINT64_MAX;
    for (unsigned i = 0; i < h->count; i++) {
        number = min_u64(number, h->changes[i].number);
        if (h->changes[i].at_ns <= at_ns)
            break;
    }
    return number;
}
