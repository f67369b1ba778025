#include "rpcd/ctl/cluster/merge_events.h"

#include "rpcd/fields/json_field.h"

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
