/* Implements json_field.h. */
#include "rpcd/fields/json_field.h"

const cJSON *field_get(const cJSON *object, const char *key)
{
    return cJSON_GetObjectItemCaseSensitive(object, key);
}

void field_make_plain(char *text, bool has_lines)
{
    char *to = text;
    while (*text != '\0') {
        const unsigned char *c = (const unsigned char *)text;
        /* U+0080 to U+009F: some terminals treat them like an escape sequence. */
        bool is_wide = c[0] == 0xc2 && c[1] >= 0x80 && c[1] <= 0x9f;
        bool is_kept = c[0] == '\t' || (has_lines && c[0] == '\n');
        *to++ = (c[0] < 0x20 && !is_kept) || c[0] == 0x7f || is_wide ? '?' : *text;
        text += is_wide ? 2 : 1;
    }
    *to = '\0';
}

static const char *clean(const cJSON *object, const char *key, bool has_lines)
{
    char *s = cJSON_GetStringValue(field_get(object, key));
    if (s == NULL)
        return "";
    field_make_plain(s, has_lines);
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
    return cJSON_IsNumber(item) && item->valuedouble > 0 ? (uint64_t)item->valuedouble : 0;
}

bool field_is(const cJSON *object, const char *key)
{
    return cJSON_IsTrue(field_get(object, key)) != 0;
}
