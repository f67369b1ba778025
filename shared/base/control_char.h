#ifndef OC_SHARED_BASE_CONTROL_CHAR_H
#define OC_SHARED_BASE_CONTROL_CHAR_H

#include <stddef.h>

/* Returns the length in bytes of the control character at the start of a UTF-8 text, or 0 if there is none. These are
 * the characters with which untrusted text can forge or reorder output: C0 (including tab and newline), DEL, C1, the
 * bidirectional controls, and the line and paragraph separators. */
size_t control_char_length(const char *text, size_t len);

/* Replaces each control character with one `substitute`, in place. Returns the new length; adds no NUL. */
size_t control_char_replace(char *text, size_t len, char substitute);

#endif
