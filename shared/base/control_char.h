/* Detects and replaces the characters with which untrusted text can forge or reorder output: C0 controls (including tab
 * and newline), DEL, C1 controls, bidirectional controls, and the Unicode line and paragraph separators. */
#ifndef OC_SHARED_BASE_CONTROL_CHAR_H
#define OC_SHARED_BASE_CONTROL_CHAR_H

#include <stddef.h>

/* Returns the length in bytes of the control character at the start of the UTF-8 text, or 0 if the text does not start
 * with one. */
size_t control_char_length(const char *text, size_t len);

/* Returns the length of the ANSI colour sequence at the start of the text, or 0 if there is none. */
size_t control_char_colour_length(const char *text, size_t len);

/* Replaces each control character with one `substitute`, in place. Returns the new length, and does not append a
 * NUL. */
size_t control_char_replace(char *text, size_t len, char substitute);

#endif
