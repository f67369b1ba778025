#include "rpcd/ctl/cluster/redact_secrets.h"

#include "rpcd/fields/json_field.h"
#include "shared/base/redact.h"

#include <stdlib.h>
#include <string.h>

/* The deepest JSON nesting that redact_secrets accepts. No answer of a conductor is nested this deeply. */
#define DEPTH_MAX 32

static bool redact_item(const cJSON *parent, cJSON *item)
{
    if (!cJSON_IsString(item) || item->valuestring[0] == '\0')
        return true;
    if (item->string != NULL && strcmp(item->string, "detail") == 0 &&
        strcmp(field_text(parent, "kind"), "process_down") == 0)
        return cJSON_SetValuestring(item, REDACTION_MARK) != NULL;
    if (strstr(item->valuestring, "://") == NULL)
        return true;
    const size_t len = strlen(item->valuestring);
    char *copy = malloc(REDACT_TEXT_SIZE(len));
    if (copy != NULL)
        redact_text(item->valuestring, len, copy, REDACT_TEXT_SIZE(len));
    const bool is_set = copy != NULL && cJSON_SetValuestring(item, copy) != NULL;
    free(copy);
    return is_set;
}

bool redact_secrets(cJSON *tree)
{
    cJSON *parents[DEPTH_MAX] = {tree};
    unsigned depth = 1;
    for (cJSON *item = tree != NULL ? tree->child : NULL; item != NULL || depth > 1;) {
        if (item == NULL) {
            item = parents[--depth]->next;
        } else if (item->child == NULL) {
            if (!redact_item(parents[depth - 1], item))
                return false;
            item = item->next;
        } else if (depth < DEPTH_MAX) {
            parents[depth++] = item;
            item = item->child;
        } else {
            return false;
        }
    }
    return tree != NULL;
}
