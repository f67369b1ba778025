#include "rpcd/conductorctl/cluster/merge_events.h"

#include "rpcd/status_reader/json_field.h"

#include <stdio.h>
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

static cJSON *find_end(const cJSON *ongoing)
{
    const uint64_t time_ms = field_number(ongoing, "time_ms");
    for (cJSON *e = ongoing->next; e != NULL; e = e->next)
        if (is_stall(e, false) && field_number(e, "time_ms") <= time_ms + field_number(e, "duration_us") / 1000)
            return e;
    return NULL;
}

static void set_text(cJSON *event, const char *key, const char *text)
{
    cJSON *item = cJSON_CreateString(text);
    if (item != NULL && !cJSON_ReplaceItemInObjectCaseSensitive(event, key, item))
        cJSON_Delete(item);
}

static bool has_specific_cause(const cJSON *stall)
{
    const char *cause = field_text(stall, "detail");
    return strcmp(cause, "unknown") != 0 && strcmp(cause, "leader_late") != 0;
}

/* A leader that was suspended with another voter can commit its next block before it hears from the third, which is the
 * only one to have seen the cause. */
static void take_over_cause(cJSON *end, const cJSON *ongoing)
{
    char what[1024];
    const char *old_what = field_text(end, "what");
    const size_t len = strlen(old_what), why_len = strlen(field_text(end, "why"));
    /* A member that was cut off earlier has an older head. One block may have been in flight. */
    const bool is_same_stall =
        field_number(field_get(ongoing, "head"), "number") + 1 >= field_number(field_get(end, "head"), "number");
    if (!is_same_stall || has_specific_cause(end) || !has_specific_cause(ongoing) || why_len > len)
        return;
    /* The sentence ends with the cause. */
    snprintf(what, sizeof what, "%.*s%s", (int)(len - why_len), old_what, field_text(ongoing, "why"));
    set_text(end, "what", what);
    set_text(end, "why", field_text(ongoing, "why"));
    set_text(end, "detail", field_text(ongoing, "detail"));
}

/* Returns whether a later event is the end of this stall, and gives it the better of the two causes. */
static bool merge_into_stall_end(const cJSON *ongoing)
{
    cJSON *end = find_end(ongoing);
    if (end != NULL)
        take_over_cause(end, ongoing);
    return end != NULL;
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
        if (merge_into_stall_end(event) || number == filter->shown || has_moved_on)
            cJSON_Delete(cJSON_DetachItemViaPointer(events, event));
        else
            filter->shown = number;
    }
}
