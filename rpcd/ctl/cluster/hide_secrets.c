/* Implements hide_secrets.h. */
#include "rpcd/ctl/cluster/hide_secrets.h"

#include "rpcd/fields/json_field.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HIDDEN "(hidden)"
/* Deeper than any answer of ours. */
#define DEPTH_MAX 32

/* `url` is what follows "://". */
static void put_server(FILE *out, const char *url, size_t len)
{
    const char *end = url + len, *at = memrchr(url, '@', len), *path = url + strcspn(url, "/?#");
    if (path > end)
        path = end;
    if (at != NULL && at > path) { /* a password with a slash, or a key with an @ */
        fputs(HIDDEN, out);
        return;
    }
    const char *host = at != NULL ? at + 1 : url;
    fprintf(out, "%.*s%s", (int)(path - host), host, end - path > 1 ? "/" HIDDEN : "");
}

char *hide_secrets_in_text(const char *text)
{
    char *copy = NULL;
    size_t copy_len;
    FILE *out = open_memstream(&copy, &copy_len);
    if (out == NULL)
        return NULL;
    for (const char *url; (url = strstr(text, "://")) != NULL;) {
        url += strlen("://");
        const size_t len = strcspn(url, " \t\r\n\"");
        fprintf(out, "%.*s", (int)(url - text), text);
        put_server(out, url, len);
        text = url + len;
    }
    fputs(text, out);
    if (fclose(out) == 0)
        return copy;
    free(copy);
    return NULL;
}

static bool hide_in_item(const cJSON *parent, cJSON *item)
{
    if (!cJSON_IsString(item) || item->valuestring[0] == '\0')
        return true;
    if (item->string != NULL && strcmp(item->string, "detail") == 0 &&
        strcmp(field_text(parent, "kind"), "process_down") == 0)
        return cJSON_SetValuestring(item, HIDDEN) != NULL;
    if (strstr(item->valuestring, "://") == NULL)
        return true;
    char *copy = hide_secrets_in_text(item->valuestring);
    const bool is_set = copy != NULL && cJSON_SetValuestring(item, copy) != NULL;
    free(copy);
    return is_set;
}

bool hide_secrets(cJSON *tree)
{
    cJSON *parents[DEPTH_MAX] = {tree};
    unsigned depth = 1;
    for (cJSON *item = tree != NULL ? tree->child : NULL; item != NULL || depth > 1;) {
        if (item == NULL) {
            item = parents[--depth]->next;
        } else if (item->child == NULL) {
            if (!hide_in_item(parents[depth - 1], item))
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
