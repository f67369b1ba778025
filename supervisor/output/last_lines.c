#include "supervisor/output/last_lines.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define VALUE_BYTES LAST_LINE_BYTES
#define LINE_BYTES 200 /* The limit for each line in last_lines.tail. */

/* ---- storing lines ---- */

/* Appends a line to the tail, dropping the oldest lines if space is short. */
static void add_to_tail(struct last_lines *w, const char *line, size_t len)
{
    if (len >= LINE_BYTES)
        len = LINE_BYTES - 1;
    while (w->tail_len + len + 1 > sizeof w->tail) {
        const char *nl = memchr(w->tail, '\n', w->tail_len);
        size_t gone = nl != NULL ? (size_t)(nl + 1 - w->tail) : w->tail_len;

        w->tail_len -= gone;
        memmove(w->tail, w->tail + gone, w->tail_len);
    }
    memcpy(w->tail + w->tail_len, line, len);
    w->tail_len += len;
    w->tail[w->tail_len++] = '\n';
}

static void remember_crash_line(struct last_lines *w, const char *line, size_t len)
{
    static const char *const prefixes[] = {"panic: ", "fatal error: ", "unexpected fault address ", "crashed: "};

    for (size_t i = 0; i < sizeof prefixes / sizeof prefixes[0]; i++) {
        if (len >= strlen(prefixes[i]) && memcmp(line, prefixes[i], strlen(prefixes[i])) == 0)
            snprintf(w->crash_line, sizeof w->crash_line, "%.*s", (int)len, line);
    }
}

void last_lines_add(struct last_lines *w, const char *line, size_t len)
{
    while (len > 0 && (line[len - 1] == '\n' || line[len - 1] == '\r'))
        len--;
    if (len == 0)
        return;
    add_to_tail(w, line, len);
    remember_crash_line(w, line, len);
    snprintf(w->last, sizeof w->last, "%.*s", (int)len, line);
}

void last_lines_copy(const struct last_lines *w, char *ret, size_t size)
{
    size_t crash_line_len = strlen(w->crash_line);
    bool is_in_tail = crash_line_len == 0 || memmem(w->tail, w->tail_len, w->crash_line, crash_line_len) != NULL;
    int n = snprintf(ret, size, "%s%s%.*s", is_in_tail ? "" : w->crash_line, is_in_tail ? "" : "\n", (int)w->tail_len,
                     w->tail);
    size_t len = 0;
    if (n >= 0)
        len = (size_t)n < size ? (size_t)n : size - 1;
    while (len > 0 && ret[len - 1] == '\n')
        len--;
    ret[len] = '\0';
}

/* ---- extracting the message from a log line ---- */

/* One field of a log line: key=value in logfmt, or "key":value in JSON. */
struct pair {
    char key[32];
    char value[VALUE_BYTES];
};

static void put(char *ret, size_t size, size_t *len, char c)
{
    if (*len + 1 < size)
        ret[(*len)++] = c;
}

/* Copies a word up to a character of `stop`, or a quoted string without its quotes and escapes. The closing quote may
 * be missing, because the line may be cut. Returns the rest of the line. */
static const char *read_word(const char *at, const char *stop, char *ret, size_t size)
{
    bool quoted = *at == '"';
    size_t len = 0;
    if (quoted)
        at++;
    while (*at != '\0' && (quoted ? *at != '"' : strchr(stop, *at) == NULL)) {
        if (quoted && *at == '\\' && at[1] != '\0') {
            at++;
            put(ret, size, &len, *at == 'n' || *at == 't' || *at == 'r' ? ' ' : *at);
        } else {
            put(ret, size, &len, *at);
        }
        at++;
    }
    ret[len] = '\0';
    return quoted && *at == '"' ? at + 1 : at;
}

/* Reads the next key and value of a log line. Returns the rest of the line, or NULL if no field follows. */
static const char *read_pair(const char *at, struct pair *p)
{
    at += strspn(at, " {,");
    if (*at == '\0' || *at == '}')
        return NULL;
    at = read_word(at, "=: ", p->key, sizeof p->key);
    if (*at != '=' && *at != ':')
        return NULL;
    return read_word(at + 1, " ,}", p->value, sizeof p->value);
}

/* Copies the message from a line in the terminal format, "LVL [time] the message   key=value". Returns the rest of the
 * line, or NULL if the line has another format. */
static const char *read_terminal_message(const char *line, char *ret, size_t size)
{
    const char *at = line;
    while (isupper((unsigned char)*at))
        at++;
    at += strspn(at, " ");
    if (at == line || *at != '[' || (at = strstr(at, "] ")) == NULL)
        return NULL;
    at += 2;
    const char *gap = strstr(at, "  ");
    if (gap == NULL)
        gap = at + strlen(at);
    snprintf(ret, size, "%.*s", (int)(gap - at), at);
    return gap;
}

/* Copies a line without its ANSI colour codes, and replaces line breaks with spaces. */
static void copy_plain(const char *line, char *ret, size_t size)
{
    size_t len = 0;
    while (*line != '\0') {
        if (line[0] == '\033' && line[1] == '[') {
            line += 2 + strcspn(line + 2, "m");
            if (*line == 'm')
                line++;
            continue;
        }
        put(ret, size, &len, *line == '\n' || *line == '\r' ? ' ' : *line);
        line++;
    }
    ret[len] = '\0';
}

void last_lines_extract_message(const char *line, char *ret, size_t size)
{
    static const char *const causes[] = {"reason", "message", "err"};
    char plain[2 * VALUE_BYTES] = "", msg[VALUE_BYTES] = "", cause[VALUE_BYTES] = "";
    size_t best = sizeof causes / sizeof causes[0];
    struct pair p;

    copy_plain(line, plain, sizeof plain);
    const char *at = read_terminal_message(plain, msg, sizeof msg);
    if (at == NULL)
        at = plain;
    while ((at = read_pair(at, &p)) != NULL) {
        if (strcmp(p.key, "msg") == 0 && msg[0] == '\0')
            snprintf(msg, sizeof msg, "%s", p.value);
        for (size_t i = 0; i < best; i++) {
            if (strcmp(p.key, causes[i]) == 0) {
                best = i;
                snprintf(cause, sizeof cause, "%s", p.value);
            }
        }
    }
    if (msg[0] == '\0')
        snprintf(ret, size, "%s", plain);
    else
        snprintf(ret, size, "%s%s%s", msg, cause[0] != '\0' ? ": " : "", cause);
}
