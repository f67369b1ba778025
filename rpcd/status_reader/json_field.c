#include "rpcd/status_reader/json_field.h"

#include "shared/base/control_char.h"

#include <string.h>

const cJSON *field_get(const cJSON *object, const char *key)
{
    return cJSON_GetObjectItemCaseSensitive(object, key);
}

void field_sanitize(char *text, bool has_lines)
{
    const char *end = text + strlen(text);
    char *to = text;
    while (text < end) {
        const bool is_kept = *text == '\t' || (has_lines && *text == '\n');
        const size_t control = is_kept ? 0 : control_char_length(text, (size_t)(end - text));
        *to++ = control > 0 ? '?' : *text;
        text += control > 0 ? control : 1;
    }
    *to = '\0';
}

static const char *clean(const cJSON *object, const char *key, bool has_lines)
{
    char *s = cJSON_GetStringValue(field_get(object, key));
    if (s == NULL)
        return "";
    field_sanitize(s, has_lines);
    return s;
}

const char *field_text(const cJSON *object, const char *key)
{
    return clean(object, key, false);
}

const char *field_lines(const cJSON *object, const char *key)
{
    return clean(object, key, true);
}

uint64_t field_number(const cJSON *object, const char *key)
{
    const cJSON *item = field_get(object, key);
    if (!cJSON_IsNumber(item) || item->valuedouble <= 0)
        return 0;
    return item->valuedouble < 0x1p64 ? (uint64_t)item->valuedouble : UINT64_MAX;
}

bool field_is_true(const cJSON *object, const char *key)
{
    return cJSON_IsTrue(field_get(object, key)) != 0;
}
