/* Splits the value of --node.command into words, as a POSIX shell would. */
#include "supervisor/config/options_internal.h"

#include "shared/base/err.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static bool is_blank(char c)
{
    return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

/* Returns the length of the line continuation (backslash and newline) at `text`, or 0 if there is none. Blanks may
 * precede the newline, because editors and web pages add them. */
static size_t continuation_len(const char *text)
{
    const size_t len = *text == '\\' ? 1 + strspn(text + 1, " \t\r") : 0;
    return len > 0 && text[len] == '\n' ? len + 1 : 0;
}

static const char *skip_gap(const char *text)
{
    while (is_blank(*text) || continuation_len(text) > 0)
        text += is_blank(*text) ? 1 : continuation_len(text);
    return text;
}

/* Copies the next word of *text to *dst without its quotes, and advances both. */
static int split_word(const char **text, char **dst)
{
    const char *p = *text;
    char *out = *dst;
    char quote = '\0';
    for (; *p != '\0' && (quote != '\0' || !is_blank(*p)); p++) {
        if (quote == '\0' && (*p == '\'' || *p == '"')) {
            quote = *p;
        } else if (quote != '\0' && *p == quote) {
            quote = '\0';
        } else if (quote != '\'' && continuation_len(p) > 0) {
            if (quote == '\0' && (p[1] == ' ' || p[1] == '\t')) /* Unquoted blanks after the backslash end the word. */
                break;
            p += continuation_len(p) - 1;
        } else if (*p == '\\' && quote != '\'') {
            if (p[1] == '\0')
                return OC_ESYNTAX;
            /* Within double quotes, a backslash escapes only ", \, $ and `. Before any other character, the backslash
             * is kept. */
            if (quote == '"' && strchr("\"\\$`", p[1]) == NULL)
                *out++ = '\\';
            *out++ = *++p;
        } else {
            *out++ = *p;
        }
    }
    if (quote != '\0')
        return OC_ESYNTAX;
    *out++ = '\0';
    *text = p;
    *dst = out;
    return 0;
}

int command_words_split(const char *text, char ***ret_argv)
{
    size_t len = strlen(text);
    /* Each word takes at least one character and one separating blank, which bounds the number of words. */
    size_t max_words = len / 2 + 1;
    char **words = calloc(1, (max_words + 1) * sizeof *words + len + 2);
    if (words == NULL)
        return -ENOMEM;
    char *next = (char *)(words + max_words + 1);
    for (size_t n = 0;; n++) {
        text = skip_gap(text);
        if (*text == '\0')
            break;
        words[n] = next;
        if (split_word(&text, &next) != 0) {
            free(words);
            return OC_ESYNTAX;
        }
    }
    *ret_argv = words;
    return 0;
}
