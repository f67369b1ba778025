#include "supervisor/output/known_secrets.h"

#include "shared/base/hide.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define HEX_DIGITS "0123456789abcdefABCDEF"
#define KEY_CHARACTERS "ghijklmnopqrstuvwxyzGHIJKLMNOPQRSTUVWXYZ_-" HEX_DIGITS
/* A key has 64, unless it was mistyped. Addresses have fewer, and the public keys of peers more. */
#define KEY_DIGITS_MIN 56
#define KEY_DIGITS_MAX 72
/* Shorter texts would also cover harmless words. */
#define URL_KEY_MIN_CHARS 20
#define NAMED_MIN_CHARS 12

void known_secrets_add(struct known_secrets *k, const char *text, size_t len)
{
    for (unsigned i = 0; i < k->count; i++)
        if (k->all[i].len == len && memcmp(k->all[i].text, text, len) == 0)
            return;
    if (len > 0 && k->count < KNOWN_SECRETS_MAX)
        k->all[k->count++] = (struct known_secret){text, len};
}

static void add_rows(struct known_secrets *k, const char *at, const char *characters, size_t min, size_t max)
{
    while (*(at += strcspn(at, characters)) != '\0') {
        const size_t len = strspn(at, characters);
        if (len >= min && len <= max)
            known_secrets_add(k, at, len);
        at += len;
    }
}

static bool names_a_secret(const char *entry)
{
    static const char *const words[] = {"key", "secret", "password", "token", "header", "mnemonic"};
    char name[128];
    snprintf(name, sizeof name, "%.*s", (int)strcspn(entry, "="), entry);
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
        if (strcasestr(name, words[i]) != NULL)
            return true;
    return false;
}

static void find_in_value(struct known_secrets *k, const char *name, const char *value)
{
    const char *url = strstr(value, "://");
    if (url == NULL && hide_looks_like_path(value))
        return;
    if (url == NULL && names_a_secret(name) && strlen(value) >= NAMED_MIN_CHARS)
        known_secrets_add(k, value, strlen(value));
    add_rows(k, value, HEX_DIGITS, KEY_DIGITS_MIN, KEY_DIGITS_MAX);
    if (url != NULL && strncmp(value, "enode:", strlen("enode:")) != 0) {
        url += strlen("://");
        add_rows(k, url + strcspn(url, "/?"), KEY_CHARACTERS, URL_KEY_MIN_CHARS, strlen(url));
    }
}

void known_secrets_find(struct known_secrets *k, char *const entries[])
{
    for (const char *flag = ""; entries != NULL && *entries != NULL; entries++) {
        const char *entry = *entries, *equals = strchr(entry, '=');
        if (*flag != '\0' && *entry != '-')
            find_in_value(k, flag, entry);
        else if (equals != NULL)
            find_in_value(k, entry, equals + 1);
        else if (*entry != '-')
            find_in_value(k, "", entry);
        flag = *entry == '-' && equals == NULL ? entry : "";
    }
}

void known_secrets_cover(const struct known_secrets *k, char *line, size_t len)
{
    const char *end = line + len;
    for (const struct known_secret *s = k->all; s < k->all + k->count; s++)
        for (char *at = line; (at = memmem(at, (size_t)(end - at), s->text, s->len)) != NULL; at += s->len)
            memset(at, 'x', s->len - (at[s->len - 1] == '\n')); /* the line keeps its end */
}
