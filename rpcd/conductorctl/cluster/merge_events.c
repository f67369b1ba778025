#include "rpcd/conductorctl/cluster/merge_events.h"

#include "rpcd/status_reader/json_field.h"

#include <string.h>

/* Returns the index of the list whose first event is the earliest, or `count` if all lists are empty. */
static unsigned find_earliest(cJSON *const *lists, unsigned count)
{
    unsigned best = count;
    for (unsigned i = 0; i < count; i++) {
        if (!cJSON_IsArray(lists[i]) || lists[i]->child == NULL)
            continue;
        if (best == count || field_number(lists[i]->child, "time_ms") < field_number(lists[best]->child, "time_ms"))
            best = i;
    }
    return best;
}

cJSON *merge_events(cJSON *const *lists, const char *const *names, unsigned count)
{
    cJSON *merged = cJSON_CreateArray();
    for (unsigned i; merged != NULL && (i = find_earliest(lists, count)) < count;) {
        cJSON *event = cJSON_DetachItemFromArray(lists[i], 0);
        if (!cJSON_IsObject(event)) {
            cJSON_Delete(event);
            continue;
        }
        /* A member must not be able to attribute its events to another node. */
        cJSON_DeleteItemFromObjectCaseSensitive(event, "node");
        (void)cJSON_AddStringToObject(event, "node", names[i]);
        (void)cJSON_AddItemToArray(merged, event);
    }
    return merged;
}

static bool is_stall(const cJSON *event, bool is_ongoing)
{
    return strcmp(field_text(event, "kind"), "stall") == 0 &&
           (strcmp(field_text(event, "subject"), "ongoing") == 0) == is_ongoing;
}

static bool is_followed_by_end(const cJSON *ongoing)
{
    const uint64_t time_ms = field_number(ongoing, "time_ms");
    for (const cJSON *e = ongoing->next; e != NULL; e = e->next)
        if (is_stall(e, false) && field_number(e, "time_ms") <= time_ms + field_number(e, "duration_us") / 1000)
            return true;
    return false;
}

void merge_stall_events(cJSON *events, struct stall_filter *filter)
{
    for (cJSON *event = events != NULL ? events->child : NULL, *next; event != NULL; event = next) {
        next = event->next;
        if (is_stall(event, false))
            filter->shown = 0;
        if (!is_stall(event, true))
            continue;
        const uint64_t number = field_number(field_get(event, "head"), "number");
        const bool has_moved_on = filter->head != 0 && filter->head != number;
        if (number == filter->shown || has_moved_on || is_followed_by_end(event))
            cJSON_Delete(cJSON_DetachItemViaPointer(events, event));
        else
            filter->shown = number;
    }
}
