#include "shared/config/env_file.h"

#include "shared/base/err.h"
#include "shared/base/fd.h"
#include "shared/base/utf8.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define BLANKS " \t"
#define LINE_ENDS "\r\n"
#define DIGITS "0123456789"
#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_" DIGITS

struct reader {
    const char *at, *end;
    unsigned line;
    char *out; /* The write position. The output is never longer than the input, apart from a final NUL. */
    struct env_file *file;
    /* NULL unless the previous entry ends with a backslash that looks like a line continuation but is not one, for
     * example because blanks follow it. The text describes that mistake, and is reported if the next line turns out to
     * be malformed. */
    const char *broken_end;
    unsigned end_line; /* The line on which the previous entry ends. */
};

static bool is_at(const struct reader *r, const char *characters)
{
    return r->at < r->end && strchr(characters, *r->at) != NULL;
}

static bool is_line_over(const struct reader *r)
{
    return r->at == r->end || is_at(r, LINE_ENDS);
}

static char next_char(struct reader *r)
{
    if (*r->at == '\n')
        r->line++;
    return *r->at++;
}

static void skip(struct reader *r, const char *characters)
{
    while (is_at(r, characters))
        next_char(r);
}

static void report_problem(struct env_file *file, unsigned line, const char *problem)
{
    if (file->bad_line != 0)
        return;
    file->bad_line = line;
    file->problem = problem;
}

static bool is_at_text(const struct reader *r, const char *text)
{
    return (size_t)(r->end - r->at) >= strlen(text) && memcmp(r->at, text, strlen(text)) == 0;
}

static bool sets_a_variable(struct reader ahead)
{
    skip(&ahead, BLANKS);
    const bool has_name = is_at(&ahead, NAME_CHARACTERS) && !is_at(&ahead, DIGITS);
    skip(&ahead, NAME_CHARACTERS);
    skip(&ahead, BLANKS);
    return has_name && is_at(&ahead, "=");
}

/* Skips a comment. In systemd 252, a final backslash continues the comment onto the next line, but from systemd 254 on
 * it does not. A variable on that next line is therefore reported as a mistake. */
static void skip_comment(struct reader *r)
{
    while (!is_line_over(r)) {
        const unsigned line = r->line;
        if (next_char(r) != '\\' || r->at == r->end)
            continue;
        const bool is_continued = strchr(LINE_ENDS, next_char(r)) != NULL;
        if (is_continued && sets_a_variable(*r))
            report_problem(
                r->file, line,
                "the comment ends with a backslash, so systemd before 254 ignores the next line: remove the backslash");
    }
}

/* Checks whether a backslash looks like a line continuation but is not one. Returns a description of the mistake if so,
 * and otherwise NULL. `ahead` must be positioned just after the backslash. */
static const char *find_broken_end(struct reader ahead)
{
    if (is_at_text(&ahead, "\r\n"))
        return "before CRLF, a backslash continues the line only in quotes: put the value in quotes";
    const bool has_blanks = is_at(&ahead, BLANKS);
    skip(&ahead, BLANKS);
    return has_blanks && is_line_over(&ahead) ? "blanks follow the backslash at its end: remove them" : NULL;
}

/* Copies a quoted string without its quotes and escapes. Returns whether the closing quote was found. */
static bool copy_quoted(struct reader *r)
{
    const char quote = next_char(r);
    while (r->at < r->end) {
        const char c = next_char(r);
        if (c == quote)
            return true;
        const bool may_escape = c == '\\' && quote != '\'';
        const bool is_escape = may_escape && (r->at == r->end || is_at(r, "\"\\`$\n"));
        if (!is_escape)
            *r->out++ = c;
        else if (is_at(r, "\n"))
            next_char(r);
        else if (r->at < r->end)
            *r->out++ = next_char(r);
    }
    return false;
}

/* Copies the unquoted rest of a value, without trailing blanks. Quote characters are copied literally here. */
static void copy_bare(struct reader *r)
{
    char *trimmed_end = r->out;
    while (!is_line_over(r)) {
        const bool is_blank = is_at(r, BLANKS);
        const char c = next_char(r);
        if (c == '\\')
            r->broken_end = find_broken_end(*r);
        if (c != '\\')
            *r->out++ = c;
        else if (is_at(r, LINE_ENDS))
            next_char(r);
        else if (r->at < r->end)
            *r->out++ = next_char(r);
        if (!is_blank)
            trimmed_end = r->out;
    }
    r->out = trimmed_end;
}

/* Copies a variable's name, which ends at the first '=', without trailing blanks. Returns false if the line has no
 * '='. */
static bool copy_name(struct reader *r)
{
    char *trimmed_end = r->out;
    do {
        const bool is_blank = is_at(r, BLANKS);
        *r->out++ = next_char(r);
        if (!is_blank)
            trimmed_end = r->out;
    } while (!is_line_over(r) && !is_at(r, "="));
    r->out = trimmed_end;
    return is_at(r, "=");
}

static int add_entry(struct env_file *file, char *entry, unsigned line)
{
    const int known = env_file_find(file, entry);
    if (known < 0 && file->count == ENV_FILE_ENTRIES_MAX)
        return OC_ERANGE;
    const size_t index = known < 0 ? file->count++ : (size_t)known;
    file->entries[index] = entry;
    file->lines[index] = line;
    return 0;
}

/* Reports the common mistakes at the start of a line that make systemd ignore the line, such as "export" or a byte
 * order mark. */
static void check_line_start(struct reader *r)
{
    if (is_at_text(r, "\xef\xbb\xbf"))
        report_problem(r->file, r->line, "it begins with a byte order mark (BOM): save the file as UTF-8 without one");
    else if (sets_a_variable(*r))
        return;
    else if (is_at_text(r, "export ") || is_at_text(r, "export\t"))
        report_problem(r->file, r->line, "systemd ignores a line that begins with \"export\": remove that word");
    else if (r->broken_end != NULL)
        report_problem(r->file, r->end_line, r->broken_end);
    else if (is_at(r, "-"))
        report_problem(r->file, r->line, "it looks like a flag: end the line before it with a backslash");
}

static int read_entry(struct reader *r)
{
    const unsigned line = r->line;
    char *entry = r->out;
    check_line_start(r);
    r->broken_end = NULL;
    if (!copy_name(r)) {
        report_problem(r->file, line, "it has no '='");
        return 0;
    }
    const size_t name_len = (size_t)(r->out - entry);
    *r->out++ = next_char(r);
    for (skip(r, BLANKS); is_at(r, "\"'"); skip(r, BLANKS))
        if (!copy_quoted(r))
            report_problem(r->file, line, "a quote is not closed");
    copy_bare(r);
    r->end_line = r->line;
    *r->out++ = '\0';
    if (strspn(entry, NAME_CHARACTERS) != name_len || strspn(entry, DIGITS) > 0) {
        report_problem(r->file, line, "a name may have only letters, digits and '_'");
        return 0;
    }
    if (!utf8_is_valid(entry, strlen(entry)))
        report_problem(r->file, line, "it is not UTF-8");
    return add_entry(r->file, entry, line);
}

int env_file_parse(const char *text, size_t len, struct env_file *ret)
{
    memset(ret, 0, sizeof *ret);
    if (len > ENV_FILE_MAX_BYTES)
        return OC_ERANGE;
    ret->text = malloc(len + 1);
    if (ret->text == NULL)
        return -ENOMEM;
    struct reader r = {.at = text, .end = text + strnlen(text, len), .line = 1, .out = ret->text, .file = ret};
    int rc = 0;
    for (skip(&r, BLANKS LINE_ENDS); rc == 0 && r.at < r.end; skip(&r, BLANKS LINE_ENDS)) {
        if (is_at(&r, "#;"))
            skip_comment(&r);
        else
            rc = read_entry(&r);
    }
    if (r.end != text + len) {
        ret->bad_line = 0; /* Reading ended in mid-line, which may have caused another problem. */
        report_problem(ret, r.line, "it has a zero byte: save the file as UTF-8 text");
    }
    if (rc < 0)
        env_file_free(ret);
    return rc;
}

int env_file_read(const char *path, struct env_file *ret)
{
    struct stat st = {.st_size = 0};
    char *text = NULL;
    int rc = 0;
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    memset(ret, 0, sizeof *ret);
    if (fd < 0 || fstat(fd, &st) < 0)
        rc = -errno;
    else if (!S_ISREG(st.st_mode))
        rc = -EINVAL;
    else if (st.st_size > ENV_FILE_MAX_BYTES)
        rc = OC_ERANGE;
    if (rc < 0)
        goto out;
    text = malloc((size_t)st.st_size + 1);
    rc = text != NULL ? fd_pread_all(fd, text, (size_t)st.st_size, 0) : -ENOMEM;
    if (rc == OC_ERANGE) /* The file shrank after fstat, so another process is rewriting it. */
        rc = -EAGAIN;
    if (rc == 0)
        rc = env_file_parse(text, (size_t)st.st_size, ret);
out:
    free(text);
    fd_close(&fd);
    return rc;
}

void env_file_free(struct env_file *file)
{
    free(file->text);
    memset(file, 0, sizeof *file);
}

int env_file_find(const struct env_file *file, const char *name)
{
    const size_t len = strcspn(name, "=");
    for (size_t i = 0; i < file->count; i++)
        if (strncmp(file->entries[i], name, len) == 0 && file->entries[i][len] == '=')
            return (int)i;
    return -1;
}
