/* Fits text for people to a terminal. Output to a pipe or a file is neither wrapped nor shortened, so that grep finds
 * whole sentences. */
#ifndef OC_RPCD_CONDUCTORCTL_TERMINAL_H
#define OC_RPCD_CONDUCTORCTL_TERMINAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

struct terminal {
    unsigned columns, rows; /* Both are 0 if the output is no terminal. */
    bool is_brief;          /* The output is a terminal, and --verbose was not given. */
};

/* The typed command and the next prompt take a row each. */
#define TERMINAL_SHELL_ROWS 2
#define TERMINAL_NONE ((struct terminal){0})

struct terminal terminal_measure(FILE *out, bool is_verbose);
/* Prints `text`, which consists of whole lines. The continuations of a line that is too long are indented. */
void terminal_print(FILE *out, struct terminal t, unsigned indent, const char *text);
__attribute__((format(printf, 4, 5))) void terminal_printf(FILE *out, struct terminal t, unsigned indent,
                                                           const char *format, ...);
/* Returns how many rows of the terminal the lines of `text` take. */
unsigned terminal_count_rows(struct terminal t, const char *text);
/* Returns the length of the first lines of `text` that fit into `rows`. */
size_t terminal_fit_rows(struct terminal t, const char *text, unsigned rows);

/* Collects output in memory, so that it can be measured or wrapped. It must not be moved while it is open. */
struct draft {
    FILE *out;
    char *text;
    size_t len;
};

/* Returns the stream to print to. The program exits when out of memory, here and in draft_close. */
FILE *draft_open(struct draft *ret);
/* Returns the text, which the caller frees. */
char *draft_close(struct draft *d);

#endif
