/* Finds settings that are valid but probably mistakes, such as a comment that became part of a value. --check rejects
 * them. A normal startup only warns, so that an installation that has such a setting still starts after an upgrade. */
#include "supervisor/config/options_internal.h"

#include "shared/base/url.h"
#include "supervisor/config/env.h"
#include "supervisor/config/flags_and_defaults.h"

#include <string.h>

#define NO_BREAK_SPACE "\xc2\xa0"
#define EN_DASH "\xe2\x80\x93"
#define EM_DASH "\xe2\x80\x94"

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static const char *find_mistake_in_word(const char *word)
{
    if (starts_with(word, ENV_PREFIX) && strchr(word, '=') != NULL)
        return "continues into the next setting: remove the backslash at the end of its last line";
    if (*word == '#')
        return "has a comment, which op-node would get as arguments: remove it";
    if (strstr(word, NO_BREAK_SPACE "-") != NULL || starts_with(word, NO_BREAK_SPACE) || starts_with(word, EN_DASH) ||
        starts_with(word, EM_DASH))
        return "has a no-break space or a Unicode dash, perhaps pasted from a web page: replace it with ASCII";
    return NULL;
}

static const char *find_mistake_in_value(const struct flag *flag, const char *text)
{
    const enum secrecy secrecy = flag_secrecy(flag);
    /* The flags with SECRET_ALWAYS are not checked here. One is --l1.rpc, which options_read_l1 validates. The others
     * hold shell commands, which may contain any text. */
    if (secrecy == SECRET_ALWAYS || (flag->traits & FLAG_UNUSED) != 0)
        return NULL;
    if (strstr(text, " #") != NULL || strstr(text, "\t#") != NULL)
        return "has a comment, which counts as a part of the value: put it on a line of its own";
    if (secrecy == SECRET_IN_URL && starts_with(text, "http") && url_find_server(text).port == 0)
        return "has no valid host and port (in a password, write %40 for @ and %2F for /)";
    return NULL;
}

static void record_first_mistake(struct options *opts, const char *flag_name, const char *mistake)
{
    if (mistake == NULL || opts->mistaken_flag != NULL)
        return;
    opts->mistaken_flag = flag_name;
    opts->mistake = mistake;
}

void options_find_likely_mistake(struct options *opts, const struct given *given)
{
    for (char *const *word = opts->command_words; word != NULL && *word != NULL; word++)
        record_first_mistake(opts, "node.command", find_mistake_in_word(*word));
    for (unsigned i = 0; i < flag_count; i++)
        if (given->text[i] != NULL)
            record_first_mistake(opts, flag_table[i].name, find_mistake_in_value(&flag_table[i], given->text[i]));
}
