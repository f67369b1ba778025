#include "rpcd/conductorctl/terminal.h"

#include "rpcd/conductorctl/conductorctl.h"
#include "shared/base/wrap.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

/* A serial console, or the terminal of a container that has just started, reports no size. */
#define COLUMNS_DEFAULT 80
#define ROWS_DEFAULT 24

struct terminal terminal_measure(FILE *out, bool is_verbose)
{
    struct winsize size = {0};
    if (!isatty(fileno(out)))
        return TERMINAL_NONE;
    (void)ioctl(fileno(out), TIOCGWINSZ, &size);
    return (struct terminal){.columns = size.ws_col > 0 ? size.ws_col : COLUMNS_DEFAULT,
                             .rows = size.ws_row > 0 ? size.ws_row : ROWS_DEFAULT,
                             .is_brief = !is_verbose};
}

void terminal_print(FILE *out, struct terminal t, unsigned indent, const char *text)
{
    if (t.columns == 0)
        fprintf(out, "%s", text);
    else
        wrap_print_hanging(out, text, indent, t.columns);
}

void terminal_printf(FILE *out, struct terminal t, unsigned indent, const char *format, ...)
{
    struct draft draft;
    va_list args;
    va_start(args, format);
    vfprintf(draft_open(&draft), format, args);
    va_end(args);
    char *text = draft_close(&draft);
    terminal_print(out, t, indent, text);
    free(text);
}

/* Moves *text to its next line, and returns the rows of the line that it has left. */
static unsigned pass_line(struct terminal t, const char **text)
{
    const size_t len = strcspn(*text, "\n");
    *text += (*text)[len] == '\n' ? len + 1 : len;
    return t.columns > 0 && len > 0 ? (unsigned)((len - 1) / t.columns) + 1 : 1;
}

unsigned terminal_count_rows(struct terminal t, const char *text)
{
    unsigned rows = 0;
    while (*text != '\0')
        rows += pass_line(t, &text);
    return rows;
}

size_t terminal_fit_rows(struct terminal t, const char *text, unsigned rows)
{
    const char *end = text, *next = text;
    for (unsigned used = 0; *next != '\0'; end = next) {
        used += pass_line(t, &next);
        if (used > rows)
            break;
    }
    return (size_t)(end - text);
}

static void exit_without_memory(void)
{
    fprintf(stderr, "conductorctl: out of memory\n");
    exit(CTL_REFUSED);
}

FILE *draft_open(struct draft *ret)
{
    *ret = (struct draft){0};
    ret->out = open_memstream(&ret->text, &ret->len);
    if (ret->out == NULL)
        exit_without_memory();
    return ret->out;
}

char *draft_close(struct draft *d)
{
    if (fclose(d->out) != 0 || d->text == NULL)
        exit_without_memory();
    return d->text;
}
