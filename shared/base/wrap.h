/* Word wrapping of text for people. */
#ifndef OC_SHARED_BASE_WRAP_H
#define OC_SHARED_BASE_WRAP_H

#include <stdio.h>

/* Prints `text` as indented lines of at most `columns` bytes. Newlines in the text are kept, and a word that is longer
 * than a line is not split. */
void wrap_print(FILE *out, const char *text, unsigned indent, unsigned columns);
/* Prints `label`, and `text` in a column to its right. */
void wrap_print_labelled(FILE *out, const char *label, const char *text, unsigned columns);
/* Wraps each line of `text`, and indents only its continuations. */
void wrap_print_hanging(FILE *out, const char *text, unsigned indent, unsigned columns);

#endif
