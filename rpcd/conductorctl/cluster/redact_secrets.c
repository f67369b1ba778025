#include "rpcd/conductorctl/cluster/redact_secrets.h"

#include "rpcd/status_reader/json_field.h"
#include "shared/base/redact.h"
#include "shared/events/event_record.h"

#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The deepest JSON nesting that redact_secrets accepts. No answer of a conductor is nested this deeply. */
#define DEPTH_MAX 32

/* Matches the line that shared/worker/crash.c writes. It has only numbers and the build ID. */
static const char BACKTRACE_PATTERN[] = "^crashed: signal [0-9]+( at address 0x[0-9a-f]+)?, build [0-9A-Za-z.+-]+, "
                                        "frames( 0x[0-9a-f]+| [?])*$";

/* Reduces the last output of a process to a worker's backtrace. op-node's output is never trusted to be one. */
static bool redact_output(const cJSON *event, cJSON *detail)
{
    char kept[EVENT_DETAIL_SIZE] = REDACTION_MARK;
    regex_t pattern;
    regmatch_t line;
    if (regcomp(&pattern, BACKTRACE_PATTERN, REG_EXTENDED | REG_NEWLINE) != 0)
        return false;
    if (strcmp(field_text(event, "subject"), "op-node") != 0 &&
        regexec(&pattern, detail->valuestring, 1, &line, 0) == 0)
        snprintf(kept, sizeof kept, "%.*s", (int)(line.rm_eo - line.rm_so), detail->valuestring + line.rm_so);
    regfree(&pattern);
    return cJSON_SetValuestring(detail, kept) != NULL;
}

static bool redact_item(const cJSON *parent, cJSON *item)
{
    if (!cJSON_IsString(item) || item->valuestring[0] == '\0')
        return true;
    if (item->string != NULL && strcmp(item->string, "detail") == 0 &&
        strcmp(field_text(parent, "kind"), "process_down") == 0)
        return redact_output(parent, item);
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
