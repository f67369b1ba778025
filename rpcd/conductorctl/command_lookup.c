#include "rpcd/conductorctl/command_lookup.h"

#include <ctype.h>
#include <string.h>

/* What patronictl, etcdctl and similar tools call our commands. */
static const struct {
    const char *word, *suggestion;
} synonyms[] = {
    {"switchover", "transfer"},  {"failover", "transfer"},     {"move-leader", "transfer"},
    {"list", "status, members"}, {"health", "status, doctor"}, {"version", "--version"},
};

bool command_is_in_group(const struct command *c, const char *group)
{
    const size_t len = strlen(group);
    return strncmp(c->name, group, len) == 0 && c->name[len] == ' ';
}

bool command_is_group(const char *word)
{
    for (size_t i = 0; i < command_count; i++)
        if (command_is_in_group(&command_table[i], word))
            return true;
    return false;
}

const struct command *command_find(char *const *words, unsigned count)
{
    const struct command *found = NULL;
    if (count == 0 || strchr(words[0], ' ') != NULL)
        return NULL;
    for (size_t i = 0; i < command_count; i++) {
        const struct command *c = &command_table[i];
        if (count > 1 && command_is_in_group(c, words[0]) && strcmp(c->name + strlen(words[0]) + 1, words[1]) == 0)
            return c;
        if (found == NULL && strcmp(c->name, words[0]) == 0)
            found = c;
    }
    return found;
}

const struct command *command_next_form(const struct command *c)
{
    return c + 1 < command_table + command_count && strcmp(c[1].name, c->name) == 0 ? c + 1 : NULL;
}

bool command_is_typo(const char *a, const char *b)
{
    while (*a != '\0' && *a == *b) {
        a++;
        b++;
    }
    if (*a == '\0' || *b == '\0')
        return strlen(a) + strlen(b) <= 1;
    const bool has_extra_letter = strcmp(a + 1, b) == 0 || strcmp(a, b + 1) == 0;
    const bool has_wrong_letter = strcmp(a + 1, b + 1) == 0;
    const bool has_swap = a[0] == b[1] && a[1] == b[0] && strcmp(a + 2, b + 2) == 0;
    return has_extra_letter || has_wrong_letter || has_swap;
}

static bool is_similar(const char *name, const char *word)
{
    char first[32];
    const char *space = strchr(name, ' ');
    snprintf(first, sizeof first, "%.*s", (int)strcspn(name, " "), name);
    return strncmp(name, word, strlen(word)) == 0 || command_is_typo(first, word) ||
           (space != NULL && command_is_typo(space + 1, word));
}

void command_suggest(const char *typed, char *ret, size_t size)
{
    char word[64];
    size_t len = 0;
    snprintf(word, sizeof word, "%s", typed);
    for (char *at = word; *at != '\0'; at++)
        *at = (char)tolower((unsigned char)*at);
    ret[0] = '\0';
    for (size_t i = 0; i < sizeof synonyms / sizeof synonyms[0]; i++) {
        if (strcmp(word, synonyms[i].word) == 0) {
            snprintf(ret, size, "%s", synonyms[i].suggestion);
            return;
        }
    }
    for (size_t i = 0; i < command_count && word[0] != '\0' && len < size; i++) {
        const struct command *c = &command_table[i];
        if (command_next_form(c) == NULL && is_similar(c->name, word))
            len += (size_t)snprintf(ret + len, size - len, "%s%s", len > 0 ? ", " : "", c->name);
    }
}
