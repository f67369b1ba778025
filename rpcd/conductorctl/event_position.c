#include "rpcd/conductorctl/event_position.h"

enum events_progress event_position_advance(struct event_position *p, const cJSON *result)
{
    const cJSON *event;
    uint64_t next = field_number(result, "next_sequence"), run = field_number(result, "run");
    bool is_restarted = p->is_known && run != p->run;
    p->run = run;
    /* Events that were not yet on disk when the conductor crashed are lost, and their sequence numbers are reused after
     * the restart. To miss none of the new events, ask again from the first event after the restart. */
    if (is_restarted && field_number(result, "run_first_sequence") <= p->last) {
        p->last = field_number(result, "run_first_sequence") - 1;
        return EVENTS_ASK_AGAIN;
    }
    cJSON_ArrayForEach(event, field_get(result, "events")) p->last = field_number(event, "sequence");
    bool is_empty = cJSON_GetArraySize(field_get(result, "events")) == 0;
    if (is_empty && !p->is_known && next > 0)
        p->last = next - 1;
    if (next <= p->last) /* Sequence numbers restart if the conductor's event file was deleted. */
        p->last = 0;
    p->is_known = true;
    return !is_empty && p->last + 1 < next ? EVENTS_MORE : EVENTS_COMPLETE;
}
