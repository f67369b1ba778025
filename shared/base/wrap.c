#include "shared/base/wrap.h"

#include <string.h>

static size_t measure_line(const char *text, size_t width)
{
    size_t len = strcspn(text, " \n");
    while (text[len] == ' ') {
        const size_t longer = len + 1 + strcspn(text + len + 1, " \n");
        if (longer > width)
            break;
        len = longer;
    }
    return len;
}

void wrap_print(FILE *out, const char *text, unsigned indent, unsigned columns)
{
    while (*text != '\0') {
        const size_t len = measure_line(text, columns > indent ? columns - indent : 0);
        fprintf(out, "%*s%.*s\n", len > 0 ? (int)indent : 0, "", (int)len, text);
        text += len;
        if (*text != '\0')
            text++;
    }
}

void wrap_print_labelled(FILE *out, const char *label, const char *text, unsigned columns)
{
    const unsigned indent = (unsigned)strlen(label);
    const size_t len = measure_line(text, columns > indent ? columns - indent : 0);
    fprintf(out, "%s%.*s\n", label, (int)len, text);
    if (text[len] != '\0')
        wrap_print(out, text + len + 1, indent, columns);
}

void wrap_print_hanging(FILE *out, const char *text, unsigned indent, unsigned columns)
{
    size_t margin = 0;
    while (*text != '\0') {
        const size_t len = measure_line(text, columns - margin);
        /* A hash or a path moves to the left rather than beyond the last column. */
        if (margin + len > columns)
            margin = len < columns ? columns - len : 0;
        fprintf(out, "%*s%.*s\n", (int)margin, "", (int)len, text);
        text += len;
        margin = *text == ' ' && indent < columns ? indent : 0;
        text += *text == '\n' ? 1 : strspn(text, " ");
    }
}
