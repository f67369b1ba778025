/* Word wrapping for help texts. */
#ifndef OC_SHARED_BASE_WRAP_H
#define OC_SHARED_BASE_WRAP_H

#include <stdio.h>

/* Prints `text` as indented lines of at most `columns` bytes. Newlines in the text are kept, and a word that is longer
 * than a line is not split. */
void wrap_print(FILE *out, const char *text, unsigned indent, unsigned columns);

#endif
