#include "supervisor/conductor/observe/window_expiry.h"

#include "shared/base/min_max.h"

bool window_expiry_needs_recover_mode(bool was_needed, const struct sequencing_window *w, const struct msg_health *h,
                                      bool is_near_head)
{
    if (w->has_expired)
        return true;

    /* A node that has just started decides on its first health check, before any status report is on the page. */
    const uint64_t size = w->size != 0 ? w->size : rollup_rules_get_number(&h->outlook.rules, ROLLUP_WINDOW_SIZE);
    if (size == 0 || !is_near_head || !hash_is_known(h->unsafe_origin.hash) || h->l1_head.number == 0)
        return was_needed;
    const uint64_t used_by_head = saturating_sub(h->l1_head.number, h->unsafe_origin.number);
    if (used_by_head >= size)
        return true;

    const bool has_recovered = w->used < w->size && size - used_by_head > size / 3;
    return was_needed && !has_recovered;
}
